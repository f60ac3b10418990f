"""`quorate receipt --verify`: check that a saved receipt's files are unchanged and that its results reproduce."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from quorate.analyses.receipt.file_digests import file_sha256
from quorate.data.errors import Exit, UsageError, join_names
from quorate.host.input import read_input_text
from quorate.language.loading.finder import installed_model_names
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER
from quorate_reports.text.console import BAD, GOOD, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import pluralize

REQUIRED_FIELDS = {"clean": bool, "design": dict, "doubts": list, "files": dict, "model": str, "reproduce": str}
"""The fields that verification reads from a receipt, with their JSON types."""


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
    except (ValueError, RecursionError):
        data = None
    if not isinstance(data, dict) or not all(isinstance(data.get(key), kind) for key, kind in REQUIRED_FIELDS.items()):
        hint = "pass the file that `quorate receipt MODEL` saves, or its --format json output"
        raise UsageError(f"{path} is not a receipt", hint=hint)
    return data


def stored_arguments(data: Mapping[str, Any]) -> list[str]:
    """Return the arguments after `quorate receipt` in the command that produced a receipt."""
    return shlex.split(data["reproduce"])[2:]


def reject_outside_paths(paths: Iterable[str]) -> None:
    """Raise UsageError for a path outside the working directory, other than a bundled model's name. Verification
    executes these files, and the receipt may be untrusted."""
    cwd = Path.cwd()
    for path in paths:
        if path not in installed_model_names() and not (cwd / path).resolve().is_relative_to(cwd):
            hint = "run --verify in the folder where the receipt was created"
            raise UsageError(f"refusing to run {path}: the receipt names a file outside this folder", hint=hint)


def find_mismatches(saved: Mapping[str, Any], rebuild: Callable[[], Mapping[str, Any]]) -> list[str]:
    """Return the ways in which a saved receipt is no longer valid. Call `rebuild` only if its files are unchanged."""
    changed = [name for name, digest in saved["files"].items() if file_sha256(Path(name)) != digest]
    if changed:
        return [f"{join_names(changed)} {'has' if len(changed) == 1 else 'have'} changed"]
    current, mismatches = rebuild(), []
    if saved["clean"] != current["clean"]:
        mismatches.append("it omits findings" if saved["clean"] else "it lists findings that no longer occur")
        mismatches += [finding["says"] for finding in current["doubts"]]
    if saved["design"].get("states") != current["design"]["states"]:
        mismatches.append(f"the state count is now {current['design']['states']:,}")
    missing = sorted(current["files"].keys() - saved["files"].keys())
    return [*mismatches, *([f"it does not cover {join_names(missing)}"] if missing else [])]


def write_verdict(page: TextPage, path: Path, saved: Mapping[str, Any], problems: list[str], *, is_json: bool) -> int:
    """Report whether a receipt is still valid, and return the exit code."""
    if is_json:
        page.verbatim(json.dumps({"receipt": str(path), "true": not problems, "wrong": problems}, indent=2))
    elif problems:
        page.line(("✗ ", BAD), f"{path} is not valid: {printable('; '.join(problems))}")
    else:
        status = "no findings" if saved["clean"] else pluralize(len(saved["doubts"]), "finding")
        page.line(("✓ ", GOOD), f"{path} is still valid for {printable(saved['model'])}: {status}")
    return int(Exit.VACUOUS if problems else Exit.HOLDS)
