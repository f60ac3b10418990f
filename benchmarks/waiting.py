"""Measures end-to-end command latency, with a warm cache and after editing the model. See benchmarks/README.md."""

from __future__ import annotations

import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from measuring import QUORATE, environment
from rich.console import Console
from rich.table import Table

TURNS, EDITS = 25, 7
STOPPED = ("--max-states", "100k", "--no-z3")
CHECKS = (
    ("jobs.py",),
    ("two-phase-commit",),
    ("raft", "-p", "values=1", *STOPPED),
    ("raft-membership", *STOPPED),
    ("multi-paxos-smr", *STOPPED),
)


def seconds(*arguments: str | Path, folder: Path) -> float:
    """Return a command's wall-clock seconds."""
    began = time.perf_counter()
    subprocess.run(arguments, cwd=folder, env=environment(folder), stdout=subprocess.DEVNULL, check=False)
    return time.perf_counter() - began


def told(found: list[float]) -> tuple[str, str]:
    """Format the minimum, which is least affected by other load, and the median."""
    return f"{min(found):.3f}", f"{statistics.median(found):.3f}"


def row(arguments: tuple[str, ...], folder: Path) -> list[str]:
    """Time one command. An edit is simulated by keeping only the cached code shared by models of equal state width."""
    check, cache = (QUORATE, "check", *arguments), folder / "quorate"
    # A search that ends immediately optimizes only the shared code.
    seconds(*check[:3], "--max-states", "10", folder=folder)
    shared = set(cache.glob("*.object")) - set(cache.glob("*.quick.object"))
    unchanged = [seconds(*check, folder=folder) for _ in range(TURNS)]
    edited = []
    for _ in range(EDITS):
        for kept in set(cache.glob("*.object")) - shared:
            kept.unlink()
        edited.append(seconds(*check, folder=folder))
    return [" ".join(arguments), *told(unchanged), *told(edited)]


def main() -> None:
    """Print a line for each command."""
    table = Table("quorate check", "unchanged, least", "median", "after an edit, least", "median", box=None)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        seconds(QUORATE, "new", "jobs.py", folder=folder)
        for arguments in CHECKS:
            table.add_row(*row(arguments, folder))
        table.add_row(
            "(Python itself)", *told([seconds(sys.executable, "-c", "", folder=folder) for _ in range(TURNS)])
        )
    Console(width=150).print(table)


if __name__ == "__main__":
    main()
