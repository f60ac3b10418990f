"""The time of a whole command: of a model that was checked before, and after an edit. See README.md beside this
file."""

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
    ("raft", *STOPPED),
    ("raft-membership", *STOPPED),
    ("multi-paxos-smr", *STOPPED),
)


def seconds(*arguments: str | Path, folder: Path) -> float:
    """Those of a command by the clock."""
    began = time.perf_counter()
    subprocess.run(arguments, cwd=folder, env=environment(folder), stdout=subprocess.DEVNULL, check=False)
    return time.perf_counter() - began


def told(found: list[float]) -> tuple[str, str]:
    """The least, which others have not disturbed, and the median."""
    return f"{min(found):.3f}", f"{statistics.median(found):.3f}"


def row(arguments: tuple[str, ...], folder: Path) -> list[str]:
    """An edit leaves of the cache what is not made of the model: the code that all with as wide states share."""
    check, cache = (QUORATE, "check", *arguments), folder / "quorate"
    # a search that ends at once has only that code optimised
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
