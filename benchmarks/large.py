"""Measures external-memory search on two-phase commit without symmetry reduction.

    python benchmarks/large.py [--folder DIR] [--kill SECONDS] [PARTICIPANTS ...]

See benchmarks/README.md.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from rich.console import Console
from rich.table import Table

from quorate.data.errors import Exit
from quorate_reports.text.wording import format_bytes

QUORATE = Path(sys.executable).parent / "quorate"
MEMORY = "2GB"


@contextmanager
def watched(folder: Path) -> Iterator[list[int]]:
    """Sample a folder's size in bytes twice a second."""
    sizes, ended = [0], threading.Event()

    def watch() -> None:
        while not ended.wait(0.5):
            taken = 0
            for path in folder.glob("*"):
                with suppress(FileNotFoundError):
                    taken += path.stat().st_blocks * 512
            sizes.append(taken)

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield sizes
    finally:
        ended.set()
        thread.join()


def run(command: list[str | Path], kill: float | None) -> tuple[dict | None, os.struct_rusage]:
    """Return a command's report (None if it was killed after `kill` seconds) and its resource usage."""
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(command, stdout=output)
        timer = threading.Timer(kill or threading.TIMEOUT_MAX, process.kill)
        timer.start()
        _, status, usage = os.wait4(process.pid, 0)
        timer.cancel()
        if os.WIFSIGNALED(status):
            return None, usage
        if os.waitstatus_to_exitcode(status) != Exit.HOLDS:
            sys.exit(f"{' '.join(map(str, command))} failed")
        output.seek(0)
        return json.load(output), usage


def search(participants: int, folder: Path, kill: float | None) -> list[str]:
    """Return one table row. With `kill`, the search is killed and resumed at that interval in seconds."""
    command = [QUORATE, "check", "two-phase-commit", "-p", f"resource_managers={participants}", "--only", "consistent"]
    command += ["--no-symmetry", "--no-z3", "--max-memory", MEMORY, "--store", folder, "--resume", "--format", "json"]
    began, uses, report = time.perf_counter(), [], None
    with watched(folder) as sizes:
        while report is None:
            report, usage = run(command, kill)
            uses.append(usage)
    wall = time.perf_counter() - began
    states = report["states"]["distinct"]
    kept = sum(path.stat().st_size for path in folder.glob("*"))
    return [
        str(participants),
        f"{states:,}",
        f"{wall:.0f}",
        f"{sum(use.ru_utime + use.ru_stime for use in uses):.0f}",
        format_bytes(max(use.ru_maxrss for use in uses) * 1024),
        format_bytes(max(sizes)),
        f"{kept / states:.1f}",
        str(len(uses) - 1),
    ]


def main() -> None:
    """Search at each size, and print a table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("participants", nargs="*", type=int, default=[10, 11])
    parser.add_argument("--folder", type=Path, help="where there is room; by default the folder for temporary files")
    parser.add_argument("--kill", type=float, metavar="SECONDS", help="kill each search so often, and resume it")
    asked = parser.parse_args()
    table = Table("RMs", "states", "wall s", "CPU s", "memory", "disk", "bytes/state", "killed")
    for participants in asked.participants:
        folder = Path(tempfile.mkdtemp(prefix="quorate-large-", dir=asked.folder))
        try:
            table.add_row(*search(participants, folder, asked.kill))
        finally:
            shutil.rmtree(folder)
    Console().print(table)


if __name__ == "__main__":
    main()
