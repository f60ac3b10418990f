"""`quorate receipt --verify`: check that a saved receipt's files are unchanged and that its results reproduce."""

import json
import shlex
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from quorate.data.errors import Exit, UsageError, join_names
from quorate.data.nouns import pluralize
from quorate.extensions.receipt.file_digests import matches_digest
from quorate.host.input import read_input_text
from quorate.language.loading.finder import installed_model_names
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER
from quorate_reports.extensions.receipt.compare import FORMAT_VERSION, ReceiptVerification, compare_receipts
from quorate_reports.text.console import BAD, DIM, GOOD, TextPage
from quorate_reports.text.values import printable

REQUIRED_FIELDS: dict[str, Any] = {
    "model": str,
    "clean": bool,
    "design": dict,
    "teeth": dict | None,
    "code": list,
    "rows": list,
    "doubts": list,
    "not_said": list,
    "files": dict,
    "exit_code": int,
    "reproduce": str,
}
"""The fields that a receipt of any format has, with their JSON types."""


def find_latest_receipt(filename: str) -> Path:
    """Return the path of the most recently saved receipt. Raise UsageError if there is none."""
    paths = sorted(Path(DEFAULT_OUT_FOLDER).glob(f"*/{filename}"), key=lambda path: path.stat().st_mtime)
    if not paths:
        raise UsageError(f"there is no receipt in {DEFAULT_OUT_FOLDER}", hint="create one with `quorate receipt MODEL`")
    return paths[-1]


def read_receipt(path: Path) -> Mapping[str, Any]:
    """Load a receipt from a JSON file. Raise UsageError if the file is not a receipt."""
    try:
        data = json.loads(read_input_text(path))
    except ValueError, RecursionError:
        data = None
    version = data.get("format") if isinstance(data, dict) else None
    if isinstance(version, int) and version > FORMAT_VERSION:
        message = f"{path} has format {version}, but this version of Quorate reads formats up to {FORMAT_VERSION}"
        raise UsageError(message, hint="upgrade Quorate, or create the receipt again")
    if not isinstance(data, dict) or not _is_well_formed(data):
        hint = "pass the file that `quorate receipt MODEL` saves, or its --format json output"
        raise UsageError(f"{path} is not a receipt", hint=hint)
    return data


def _is_well_formed(data: Mapping[str, Any]) -> bool:
    return (
        all(key in data and isinstance(data[key], kind) for key, kind in REQUIRED_FIELDS.items())
        and all(isinstance(item, dict) for key in ("code", "rows", "doubts") for item in data[key])
        and bool(stored_arguments(data))
    )


def stored_arguments(data: Mapping[str, Any]) -> list[str]:
    """Return the arguments of the `quorate receipt` command that produced a receipt, or [] for any other text."""
    try:
        words = shlex.split(data["reproduce"])
    except ValueError:
        return []
    return words[2:] if words[:2] == ["quorate", "receipt"] and "\0" not in data["reproduce"] else []


def reject_outside_paths(paths: Iterable[str]) -> None:
    """Raise UsageError for a path outside the working directory, other than a bundled model's name. Verification
    executes these files, and the receipt may be untrusted."""
    cwd = Path.cwd()
    for path in paths:
        if path not in installed_model_names() and not (cwd / path).resolve().is_relative_to(cwd):
            hint = "run --verify in the folder where the receipt was created"
            raise UsageError(f"refusing to run {path}: the receipt names a file outside this folder", hint=hint)


def verify_receipt(saved: Mapping[str, Any], rebuild: Callable[[], Mapping[str, Any]]) -> ReceiptVerification:
    """Compare a saved receipt with the result of `rebuild`, which is called only if the files are unchanged."""
    digests = saved["files"].items()
    changed = [name for name, digest in digests if not matches_digest(Path(name.replace("\\", "/")), digest)]
    if changed:
        return ReceiptVerification(wrong=(f"{join_names(changed)} {'has' if len(changed) == 1 else 'have'} changed",))
    return compare_receipts(saved, json.loads(json.dumps(rebuild())))


def write_verdict(
    page: TextPage, path: Path, saved: Mapping[str, Any], result: ReceiptVerification, *, is_json: bool
) -> int:
    """Report whether a receipt is still valid, and return the exit code."""
    if is_json:
        data = {"receipt": str(path), "true": result.passes, "wrong": result.wrong, "outdated": result.outdated}
        page.verbatim(json.dumps(data, indent=2))
    else:
        _write_text(page, printable(str(path)), saved, result)
    return int(Exit.HOLDS if result.passes else Exit.VACUOUS)


def _write_text(page: TextPage, name: str, saved: Mapping[str, Any], result: ReceiptVerification) -> None:
    if result.wrong:
        page.line(("✗ ", BAD), f"{name} is not valid", hang=2)
    elif result.outdated:
        confirmed = "its files, verdict and state count are confirmed, but not the claims below"
        page.line(("✗ ", BAD), f"{name} is outdated: {confirmed}", hang=2)
    else:
        status = "no findings" if saved["clean"] else pluralize(len(saved["doubts"]), "finding")
        page.line(("✓ ", GOOD), f"{name} is still valid for {printable(saved['model'])}: {status}", hang=2)
    for claim in result.wrong:
        page.line(printable(claim), indent=2, hang=2)
    for claim in result.outdated:
        page.line(f"outdated {printable(claim)}", indent=2, hang=2)
    if result.outdated:
        page.line(("help: an earlier version of Quorate used other methods; create the receipt again", DIM), indent=2)
