"""`quorate receipt --verify`: is a receipt still true? The files must be as they were, and the answers come again."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from quorate.analyses.receipt.file_digests import digest
from quorate.data.errors import Exit, UsageError, listed
from quorate.host.input import text_of
from quorate.language.loading.finder import shipped_names
from quorate_reports.cli.save_trace import DEFAULT_FOLDER
from quorate_reports.text.console import BAD, GOOD, TextPage
from quorate_reports.text.values import printable

KEYS = {"clean": bool, "design": dict, "doubts": list, "files": dict, "model": str, "reproduce": str}
"""What is read of a receipt, and what it must be."""


def last_receipt(name: str) -> Path:
    """The receipt that was saved last. Raises UsageError if there is none."""
    found = sorted(Path(DEFAULT_FOLDER).glob(f"*/{name}"), key=lambda path: path.stat().st_mtime)
    if not found:
        raise UsageError(f"there is no receipt in {DEFAULT_FOLDER}", hint="quorate receipt MODEL makes one")
    return found[-1]


def read_receipt(path: Path) -> Mapping[str, Any]:
    """The receipt in a file. Raises UsageError for what is none."""
    try:
        data = json.loads(text_of(path))
    except (ValueError, RecursionError):
        data = None
    if not isinstance(data, dict) or not all(isinstance(data.get(key), kind) for key, kind in KEYS.items()):
        hint = "give it what `quorate receipt MODEL` saves, or writes with --format json"
        raise UsageError(f"{path} is no receipt", hint=hint)
    return data


def arguments(data: Mapping[str, Any]) -> list[str]:
    """The words behind `quorate receipt` that made a receipt."""
    return shlex.split(data["reproduce"])[2:]


def refuse_outside(places: Iterable[str]) -> None:
    """Raise UsageError for a file that would be run, and is not in this folder: a receipt may come from a stranger."""
    here = Path.cwd()
    for place in places:
        if place not in shipped_names() and not (here / place).resolve().is_relative_to(here):
            hint = "go to the folder that the receipt was made in"
            raise UsageError(f"the receipt is about {place}, which is not in this folder, and is not run", hint=hint)


def verified(known: Mapping[str, Any], again: Callable[[], Mapping[str, Any]]) -> list[str]:
    """What is no longer true of a receipt. It is made `again` only if its files are as they were."""
    changed = [name for name, before in known["files"].items() if digest(Path(name)) != before]
    if changed:
        return [f"{listed(changed)} {'has' if len(changed) == 1 else 'have'} changed"]
    now, wrong = again(), []
    if known["clean"] != now["clean"]:
        wrong.append(f"it says that there are {'no ' * known['clean']}doubts")
        wrong += [doubt["says"] for doubt in now["doubts"]]
    if known["design"].get("states") != now["design"]["states"]:
        wrong.append(f"there are {now['design']['states']:,} states")
    missing = sorted(now["files"].keys() - known["files"].keys())
    return [*wrong, *([f"it does not mention {listed(missing)}"] if missing else [])]


def write_verified(page: TextPage, path: Path, known: Mapping[str, Any], wrong: list[str], *, is_json: bool) -> int:
    """Say whether a receipt is true; the exit code."""
    if is_json:
        page.verbatim(json.dumps({"receipt": str(path), "true": not wrong, "wrong": wrong}, indent=2))
    elif wrong:
        page.line(("✗ ", BAD), f"{path} is not true: {printable('; '.join(wrong))}")
    else:
        what = "nothing speaks against it" if known["clean"] else f"{len(known['doubts'])} doubts"
        page.line(("✓ ", GOOD), f"{path} is still true of {printable(known['model'])}: {what}")
    return int(Exit.VACUOUS if wrong else Exit.HOLDS)
