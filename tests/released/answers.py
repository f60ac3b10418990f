"""Recording of a release's command results, and comparison of current results with them.

    python tests/released/answers.py tests/released/RELEASE QUORATE

This runs each line of `commands.txt` in a copy of `project`, and writes the exit codes and any JSON output to
`answers.json`. Record only new releases.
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

WORDS = {
    "compile", "doc", "event", "explanation", "explore", "files", "finding", "hint", "in_code", "liveness", "load",
    "memory_bytes", "message", "not_said", "place", "reason", "reasons", "reproduce", "says", "seconds", "subject",
    "summary", "text", "total", "tried", "warnings",
}  # fmt: skip
"""JSON keys whose values may change: human-readable text and machine-dependent measurements."""


def commands(release: Path) -> list[str]:
    """Return the command lines in a release's `commands.txt`."""
    lines = (release / "commands.txt").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def without_words(value: Any, key: str = "") -> Any:
    """Replace the JSON values that may change with None."""
    if key in WORDS:
        return None
    match value:
        case dict():
            return {name: without_words(item, name) for name, item in value.items()}
        case list():
            return [without_words(item) for item in value]
    return value


def lacking(old: Any, new: Any, at: str = "") -> Iterator[str]:
    """Yield a message for each value in `old` that is missing or different in `new`. Additions are allowed."""
    match old, new:
        case dict(), dict():
            for name, value in old.items():
                yield from lacking(value, new[name], f"{at}.{name}") if name in new else [f"{at}.{name} is gone"]
        case list(), list() if at.endswith(".variants"):
            # a new variant may be inserted anywhere
            yield from lacking({item["name"]: item for item in old}, {item["name"]: item for item in new}, at)
        case list(), list():
            if len(old) > len(new):
                yield f"{at} had {len(old)}, and has {len(new)}"
            for number, (one, other) in enumerate(zip(old, new, strict=False)):
                yield from lacking(one, other, f"{at}[{number}]")
        case _ if old is not None and old != new:
            yield f"{at} was {old!r}, and is {new!r}"


def record(release: Path, quorate: str) -> None:
    """Run a release's commands and write its `answers.json`."""
    results = {}
    for line in commands(release):
        with tempfile.TemporaryDirectory() as folder:
            project = shutil.copytree(release / "project", Path(folder) / "project")
            words = [quorate, *shlex.split(line)]
            done = subprocess.run(words, cwd=project, capture_output=True, text=True, check=False)
        results[line] = {"exit": done.returncode}
        if "--format json" in line:
            results[line]["json"] = without_words(json.loads(done.stdout))
    (release / "answers.json").write_text(json.dumps(results, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    record(Path(sys.argv[1]), sys.argv[2])
