"""What commands gave when a release was recorded, and whether they still do.

    python tests/released/answers.py tests/released/RELEASE QUORATE

runs each line of `commands.txt` in a copy of `project`, and writes `answers.json`: the exit code, and the JSON if there
is some. Only a release that is new is recorded.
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
    "memory_bytes", "message", "not_said", "place", "reason", "reasons", "reproduce", "says", "seconds", "text",
    "total", "tried", "warnings",
}  # fmt: skip
"""Keys whose values may change: what is said for a reader, and what a machine takes."""


def commands(release: Path) -> list[str]:
    """What was typed."""
    lines = (release / "commands.txt").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def without_words(value: Any, key: str = "") -> Any:
    """JSON without what may change."""
    if key in WORDS:
        return None
    match value:
        case dict():
            return {name: without_words(one, name) for name, one in value.items()}
        case list():
            return [without_words(one) for one in value]
    return value


def lacking(old: Any, new: Any, at: str = "") -> Iterator[str]:
    """What JSON once had and has no longer, or has otherwise. It may have more."""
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
    """Write the answers of a release."""
    found = {}
    for line in commands(release):
        with tempfile.TemporaryDirectory() as folder:
            project = shutil.copytree(release / "project", Path(folder) / "project")
            words = [quorate, *shlex.split(line)]
            done = subprocess.run(words, cwd=project, capture_output=True, text=True, check=False)
        found[line] = {"exit": done.returncode}
        if "--format json" in line:
            found[line]["json"] = without_words(json.loads(done.stdout))
    (release / "answers.json").write_text(json.dumps(found, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    record(Path(sys.argv[1]), sys.argv[2])
