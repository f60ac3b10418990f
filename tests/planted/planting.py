"""Plants bugs in a copy of a shipped protocol, and runs the copy's suite on each.

    python tests/planted/planting.py zab [WORDS]

This prints what the suite reports for each edit in `bugs/zab.toml` whose rule contains WORDS. For a bug without a
`check`, it tries the checks in order, and prints the line to add.
"""

import functools
import json
import subprocess
import sys
import tempfile
import time
import tomllib
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.analyses.suite.checks import CheckOrigin, ProofCheck
from quorate.analyses.suite.design_choices import run_past_departures
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.runner import CheckResources

BUGS = Path(__file__).parent / "bugs"
ANY = "?"
"""Give this as `violated` of a new bug to learn which property catches it first."""


@dataclass(frozen=True)
class Edit:
    """An edit that removes or weakens a `rule`: the first `old` in `file` becomes `new`.

    For a bug, the suite's `check` reports `violated`. For a survivor, the suite reports nothing, and `why` says why
    that is right.
    """

    protocol: str
    rule: str
    file: str
    old: str
    new: str
    violated: str | None = None
    check: str | None = None
    why: str | None = None


def read_edits(protocol):
    """Return the bugs and then the survivors of a protocol. A top-level `file` is the default for both."""
    data = tomllib.loads((BUGS / f"{protocol}.toml").read_text(encoding="utf-8"))
    tables = [*data.get("bug", ()), *data.get("survivor", ())]
    return [Edit(protocol, **{"file": data.get("file"), **table}) for table in tables]


@functools.cache
def _copied_files(protocol):
    from quorate_reports.commands.new.protocol_copy import protocol_files

    return {str(path): text for path, text in protocol_files(protocol).items()}


def edited_files(edit):
    """Return the files that `quorate new --like` writes, with the edit applied."""
    files = dict(_copied_files(edit.protocol))
    assert edit.old in files[edit.file], f"{edit.file} does not contain {edit.old!r}"
    files[edit.file] = files[edit.file].replace(edit.old, edit.new, 1)
    return files


def findings(edit):
    """Return what the suite of the edited copy reports: violations, each with its first check, and other problems."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in edited_files(edit).items():
            path = Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        # A new process, so that no copy sees the modules of another.
        command = [sys.executable, __file__, "--run-suite", edit.violated or "", edit.check or ""]
        return json.loads(subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, check=True).stdout)


def _run_suite(wanted, only):
    """Run the check `only` of the current folder's suite, or else all but its proofs until `wanted` is violated."""
    from quorate.analyses.suite.config import read_suite
    from quorate.analyses.suite.runner import run_check
    from quorate.data.trace import violation_name

    checks = prepare_suite(read_suite(Path("quorate.toml").resolve())).checks
    checks = [check for check in checks if not isinstance(check, ProofCheck) and only in ("", check.name, check.label)]
    assert checks, f"the suite has no check {only}"
    found = {"violations": {}, "problems": []}
    for check in checks:
        origin = CheckOrigin(folder=check.origin.folder, notes=check.origin.notes)
        outcome = run_past_departures(
            replace(check, origin=origin), lambda one: run_check(one, CheckResources(threads=1))
        )
        if outcome.is_unexpected_violation and outcome.counterexample is not None:
            found["violations"].setdefault(violation_name(outcome.counterexample), check.name)
        else:
            found["problems"] += outcome.problems
        if wanted in found["violations"] or (wanted == ANY and found["violations"]):
            break
    return found


def _print_findings(protocol, words=""):
    for edit in read_edits(protocol):
        if words in edit.rule:
            start = time.perf_counter()
            found = findings(edit)
            is_right = edit.violated in found["violations"] if edit.violated else not any(found.values())
            reported = ", ".join(dict.fromkeys([*found["violations"], *found["problems"]])) or "nothing"
            print(
                f"{'ok ' if is_right else 'BAD'} {edit.rule}: {reported} ({time.perf_counter() - start:.0f} s)",
                flush=True,
            )
            if edit.violated and is_right and edit.check is None:
                print(f"    check = {json.dumps(found['violations'][edit.violated])}")


if __name__ == "__main__":
    if sys.argv[1] == "--run-suite":
        print(json.dumps(_run_suite(*sys.argv[2:])))
    else:
        _print_findings(*sys.argv[1:])
