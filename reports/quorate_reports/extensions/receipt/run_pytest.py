"""Execution of a receipt's conformance tests in a pytest subprocess, as their author would run them."""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.receipt.code_evidence import ConformanceEvidence

START_PYTEST = "import os, sys, pytest; sys.path.insert(0, os.getcwd()); sys.exit(pytest.console_main())"
"""Like `python -m pytest`, but pytest is imported before a project's `random.py` can shadow the standard library."""


def run_conformance_tests(files: Sequence[Path]) -> list[ConformanceEvidence]:
    """Run pytest on `files`. Raise UsageError if it cannot run them, and NothingCheckedError if they have no tests."""
    for file in files:
        if not file.is_file():
            raise UsageError(f"--code {file}: no such file", hint="pass a pytest file")
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        report = Path(folder) / "noted.json"
        command = [sys.executable, "-P", "-c", START_PYTEST]
        command += ["-q", "--tb=short", "--quorate-receipt", str(report), "-W", "ignore"]
        command += map(str, files)
        environment = os.environ | {"PYTHONIOENCODING": "utf-8"}
        process = subprocess.run(
            command, capture_output=True, encoding="utf-8", errors="replace", env=environment, check=False
        )
        records = json.loads(report.read_text(encoding="utf-8")) if report.exists() else {}
    if not records:
        if process.returncode == 5:
            raise NothingCheckedError(f"pytest found no tests in {', '.join(map(str, files))}")
        output = (process.stdout or process.stderr).strip().splitlines()
        raise UsageError(f"pytest cannot run {', '.join(map(str, files))}", hint=output[-1] if output else None)
    return [_parse_test_result(name.rpartition("/")[2], **record) for name, record in records.items()]


def _parse_test_result(test: str, outcome: str, noted: dict[str, Any] | None) -> ConformanceEvidence:
    if noted is None:
        return ConformanceEvidence(test, outcome)
    return ConformanceEvidence(
        test,
        outcome,
        model=noted["model"],
        file=Path(noted["file"]),
        runs=noted["runs"],
        distinct_runs=noted["different"],
        callers=tuple((action, tuple(map(Path, files))) for action, files in noted["callers"].items()),
        unseen=tuple(noted["never"]),
        hidden=tuple(noted["hidden"]),
        scheduled_files=tuple(map(Path, noted["files"])),
        is_reordered=noted["reordered"],
        private_arguments=noted["private"],
    )
