"""The tests of the code, run by pytest in a process of its own, as their author runs them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from quorate.analyses.receipt.code_evidence import TestedCode
from quorate.data.errors import NothingCheckedError, UsageError


def run_tests(files: Sequence[Path]) -> list[TestedCode]:
    """Run the tests in some files. Raises UsageError if pytest cannot, NothingCheckedError if there are none."""
    for file in files:
        if not file.is_file():
            raise UsageError(f"--code {file}: there is no such file", hint="name a file with tests")
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        noted = Path(folder) / "noted.json"
        words = [sys.executable, "-m", "pytest", "-q", "--tb=short", "--quorate-receipt", str(noted), "-W", "ignore"]
        words += map(str, files)
        environment = os.environ | {"PYTHONIOENCODING": "utf-8"}
        done = subprocess.run(
            words, capture_output=True, encoding="utf-8", errors="replace", env=environment, check=False
        )
        found = json.loads(noted.read_text(encoding="utf-8")) if noted.exists() else {}
    if not found:
        if done.returncode == 5:
            raise NothingCheckedError(f"there is no test in {', '.join(map(str, files))}")
        said = (done.stdout or done.stderr).strip().splitlines()
        raise UsageError(f"pytest cannot run {', '.join(map(str, files))}", hint=said[-1] if said else None)
    return [_tested(name.rpartition("/")[2], **about) for name, about in found.items()]


def _tested(test: str, outcome: str, noted: dict[str, object] | None) -> TestedCode:
    if noted is None:
        return TestedCode(test, outcome)
    data: dict[str, object] = noted
    callers: dict[str, list[str]] = data.pop("callers")  # type: ignore[assignment]
    return TestedCode(
        test,
        outcome,
        model=str(data["model"]),
        file=Path(str(data["file"])),
        runs=int(str(data["runs"])),
        different=int(str(data["different"])),
        callers=tuple((action, tuple(map(Path, files))) for action, files in callers.items()),
        never=tuple(data["never"]),  # type: ignore[arg-type]
        hidden=tuple(data["hidden"]),  # type: ignore[arg-type]
    )
