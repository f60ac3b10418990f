"""Start-up time and search throughput, relative to another installation of Quorate. See benchmarks/README.md."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from measuring import BY_HAND, QUORATE, LargeSearch, environment
from rich.console import Console
from rich.table import Table

from quorate.data.errors import Exit

SMALL_CHECKS = {"jobs.py": Exit.SAFETY, "two-phase-commit": Exit.HOLDS}
"""Models whose check is mostly start-up, with the expected exit code."""
TIMED_SEARCH = """
import json, sys, time, quorate
from importlib.metadata import entry_points

name, parameters, properties = json.loads(sys.argv[1])
model = entry_points(group="quorate.models")[name].load()(**parameters)
options = dict(properties=properties, threads=1, symmetry=False)
quorate.check(model, max_states=10, **options)
start = time.process_time()
result = quorate.check(model, **options)
print(json.dumps([result.states.distinct, time.process_time() - start]))
"""
"""A program that times one search, using only the public API that both installations share. The short check before it
keeps imports out of the measurement."""


def check_seconds(model: str, folder: Path, program: Path) -> float:
    """Return the CPU time of a whole `quorate check`."""
    process = subprocess.Popen(
        [program, "check", model], cwd=folder, env=environment(folder), stdout=subprocess.DEVNULL
    )
    _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) != SMALL_CHECKS[model]:
        sys.exit(f"{program} check {model} failed")
    return usage.ru_utime + usage.ru_stime


def search_seconds(large: LargeSearch, cache: Path, counts: set[int], program: Path) -> float:
    """Return the CPU time of a search under the interpreter of `program`, and add its number of states to `counts`."""
    arguments = json.dumps([large.model, large.parameters, large.only])
    python = program.with_name("python")
    output = subprocess.check_output([python, "-P", "-c", TIMED_SEARCH, arguments], env=environment(cache))
    states, seconds = json.loads(output)
    counts.add(states)
    return float(seconds)


def best(measure: Callable[[Path], float], programs: list[Path], rounds: int) -> list[float]:
    """Return the minimum for each program. They run alternately, after one round that fills the caches."""
    times = [[measure(program) for program in programs] for _ in range(rounds + 1)]
    return [min(column) for column in zip(*times[1:], strict=True)]


def throughputs(large: LargeSearch, cache: Path, programs: list[Path], rounds: int) -> list[float]:
    """Return each program's distinct states per CPU second."""
    counts: set[int] = set()
    times = best(partial(search_seconds, large, cache, counts), programs, rounds)
    if len(counts) != 1:
        sys.exit(f"the state counts of {large.model} differ: {sorted(counts)}")
    [states] = counts
    return [states / seconds for seconds in times]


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
    programs = [QUORATE, Path(other).resolve()]
    if not programs[1].with_name("python").exists():
        parser.error(f"{other} is not in a virtual environment: there is no python beside it")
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
