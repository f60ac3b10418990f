"""Start-up time and search throughput, relative to another installation of Quorate. See README.md beside this file."""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from measuring import BY_HAND, QUORATE, LargeSearch, Run, command, environment
from rich.console import Console
from rich.table import Table

from quorate.data.errors import Exit

SMALL_CHECKS = {"jobs.py": Exit.SAFETY, "two-phase-commit": Exit.HOLDS}
"""Models whose check is mostly start-up, with the expected exit code."""


def check_seconds(model: str, folder: Path, program: Path) -> float:
    """Return the CPU time of a whole `quorate check`."""
    process = subprocess.Popen(
        [program, "check", model], cwd=folder, env=environment(folder), stdout=subprocess.DEVNULL
    )
    _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) != SMALL_CHECKS[model]:
        sys.exit(f"{program} check {model} failed")
    return usage.ru_utime + usage.ru_stime


def search(arguments: list[str], cache: Path, program: Path) -> Run:
    """Run a single-threaded check without symmetry reduction."""
    return command(*arguments, "--threads", "1", cache=cache, program=program)


def best(measure: Callable[[Path], float], programs: list[Path], rounds: int) -> list[float]:
    """Return the minimum for each program. They run alternately, after one round that fills the caches."""
    times = [[measure(program) for program in programs] for _ in range(rounds + 1)]
    return [min(column) for column in zip(*times[1:], strict=True)]


def throughputs(large: LargeSearch, cache: Path, programs: list[Path], rounds: int) -> list[float]:
    """Return each program's distinct states per CPU second.

    The time is the difference between a check that stops just before the last state and one that stops at once, so
    that start-up and reporting cancel out.
    """
    counts = {search(large.arguments, cache, program).report["states"]["distinct"] for program in programs}
    if len(counts) != 1:
        sys.exit(f"the state counts of {large.model} differ: {sorted(counts)}")
    states = counts.pop() * 99 // 100

    def seconds(limit: int, program: Path) -> float:
        return search([*large.arguments, "--max-states", str(limit)], cache, program).processor

    long, short = (best(partial(seconds, limit), programs, rounds) for limit in (states, 10))
    return [states / (total - overhead) for total, overhead in zip(long, short, strict=True)]


def main() -> None:
    """Print both installations' figures and their ratios."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", help="the `quorate` command of the other installation")
    parser.add_argument("--rounds", type=int, default=7, help="runs of each search; start-up gets three times as many")
    options = parser.parse_args()
    other = shutil.which(options.other)
    if other is None:
        parser.error(f"{options.other} is not a command")
    if options.rounds < 1:
        parser.error("--rounds must be positive")
    programs = [QUORATE, Path(other).absolute()]
    table = Table("measurement", "this", "other", "ratio", box=None)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        subprocess.run([QUORATE, "new", "jobs.py"], cwd=folder, stdout=subprocess.DEVNULL, check=True)
        for model in SMALL_CHECKS:
            ours, theirs = best(partial(check_seconds, model, folder), programs, 3 * options.rounds)
            table.add_row(f"warm check of {model}, CPU s", f"{ours:.3f}", f"{theirs:.3f}", f"{ours / theirs:.2f}")
        for large in BY_HAND.values():
            ours, theirs = (rate / 1e6 for rate in throughputs(large, folder, programs, options.rounds))
            table.add_row(f"{large.model}, M states/s", f"{ours:.2f}", f"{theirs:.2f}", f"{ours / theirs:.2f}")
    Console(width=150).print(table)


if __name__ == "__main__":
    main()
