"""Recording of the exit codes, verdicts and counts that a release reports for the files that it stored.

    python tests/released/answers.py tests/released/RELEASE QUORATE

This runs each line of `commands.txt` in a copy of `project`, and writes `answers.json`. Record only new releases.
"""

import json
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

VERDICT_KEYS = {"answer", "conforms", "outcome", "true", "verdict"}
"""The JSON keys that hold a verdict."""
STATE_COUNTS = ("generated", "distinct", "depth")
"""The compared keys of a `states` object."""
COUNTED_LISTS = {"checks", "steps"}
"""The JSON keys of the lists whose length is compared."""


def commands(release: Path) -> list[str]:
    """Return the command lines in a release's `commands.txt`."""
    lines = (release / "commands.txt").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def verdicts_and_counts(report: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Yield each verdict and count of a JSON report with its path, such as `checks[0].verdict`."""
    for key, value in report.items():
        path = prefix + key
        match value:
            case str() | bool() if key in VERDICT_KEYS:
                yield path, value
            case dict() if key == "states":
                yield path, ", ".join(f"{name} {value[name]}" for name in STATE_COUNTS)
            case dict():
                yield from verdicts_and_counts(value, f"{path}.")
            case list() if key == "lost_claims":
                # A later release may find more of them.
                yield f"{prefix}has_lost_claims", bool(value)
            case list():
                if key in COUNTED_LISTS:
                    yield path, len(value)
                # The steps of a trace hold the model's variables, which can have any name.
                if key in ("checks", "properties"):
                    for index, item in enumerate(value):
                        yield from verdicts_and_counts(item, f"{path}[{index}].")


def summarize(line: str, exit_code: int, output: str) -> dict[str, Any]:
    """Return the exit code of a command line and, if it prints JSON, the verdicts and counts."""
    report = json.loads(output) if "--format json" in line else {}
    return {"exit": exit_code, **dict(verdicts_and_counts(report))}


def record(release: Path, quorate: str) -> None:
    """Run a release's commands and write its `answers.json`."""
    answers = {}
    for line in commands(release):
        with tempfile.TemporaryDirectory() as folder:
            project = shutil.copytree(release / "project", Path(folder) / "project")
            words = [quorate, *shlex.split(line)]
            done = subprocess.run(words, cwd=project, capture_output=True, text=True, check=False)
        answers[line] = summarize(line, done.returncode, done.stdout)
    (release / "answers.json").write_text(json.dumps(answers, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    record(Path(sys.argv[1]), sys.argv[2])
