"""Prints the largest size that each strategy finishes in a minute, and compares Quorate with SPIN on the same Raft.

    python benchmarks/covering.py [--max-time TIME] [raft] [terms] [paxos] [gossip] [spin]

Every run has one thread and 8 GB. Quorate's times are the CPU seconds of a whole `quorate check`, which compiles the
model. SPIN's times exclude compilation. `spin` selects the comparison, which has no time limit.
"""

from __future__ import annotations

import argparse
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from measuring import HERE, LargeSearch, command, processor_seconds
from peers import compiled_by_spin

from quorate.data.errors import Exit
from quorate.data.quantities import parse_seconds

STRATEGIES = ("exact", "cover", "auto")
REFUSALS = (Exit.LOAD, Exit.PARAMETER, Exit.USAGE)
TIMED_OUT = "out of time"
PAXOS = HERE.parent / "tests/corpus/full/paxos_single.py"
ROWS = {
    "raft": (LargeSearch("raft-paper", {"max_term": 2, "max_log": 1, "restarts": False}), "servers"),
    "terms": (LargeSearch("raft-paper", {"servers": 3, "max_log": 2, "restarts": False}), "max_term"),
    "paxos": (LargeSearch(str(PAXOS), {"fixed": True, "max_round": 2}), "n"),
    "gossip": (LargeSearch(str(HERE / "rumor.py"), {"max_version": 2}), "nodes"),
}
"""Each row's search, and the parameter that grows."""
COMPARED = LargeSearch("raft-paper", {"servers": 3, "max_term": 1, "max_log": 1, "restarts": True})


@dataclass(frozen=True)
class Finished:
    stored: int
    seconds: float
    memory_bytes: int


class UnfinishedError(Exception):
    """A run without a verdict. The message is the reason."""


def run_quorate(
    search: LargeSearch, folder: Path, strategy: str, max_time: float | None = None, *, every_state: bool = False
) -> Finished:
    options = ["--strategy", strategy, "--threads", "1", "--max-memory", "8GB", "--quiet"]
    if max_time is not None:
        options += ["--max-time", str(max_time)]
    # With a shared cache, a strategy would reuse the model that an earlier one compiled.
    with tempfile.TemporaryDirectory() as cache:
        shutil.copytree(folder, cache, dirs_exist_ok=True)
        run = command(*search.arguments, *options, cache=Path(cache), every_state=every_state, allow=REFUSALS)
    if "error" in run.report:
        raise UnfinishedError(f"refused: {run.report['error']['message']}")
    # --max-time does not limit every phase, so a verdict can arrive too late.
    if max_time is not None and run.processor > max_time:
        raise UnfinishedError(TIMED_OUT)
    if run.report["exit_code"] != Exit.HOLDS:
        reasons = (part["reason"] for part in (run.report, *run.report["properties"]))
        raise UnfinishedError(next(filter(None, reasons)))
    return Finished(run.report["symmetry"]["kept"], run.processor, run.report["memory_bytes"])


def run_spin(search: LargeSearch, folder: Path, max_time: float | None = None) -> Finished:
    macros = (f"-D{name.upper()}={value:d}" for name, value in search.parameters.items())
    pan = compiled_by_spin("raft_paper", folder, *macros)
    if pan is None:
        raise UnfinishedError("SPIN is not installed")
    try:
        seconds, output = processor_seconds(pan, "-w24", "-m10000", "-b", "-n", timeout=max_time)
    except subprocess.TimeoutExpired:
        raise UnfinishedError(TIMED_OUT) from None
    if "reached -DMEMLIM bound" in output:
        raise UnfinishedError("out of memory")
    stored = re.search(r"errors: 0\s+(\d+) states, stored", output)
    assert stored, output
    assert "Search not completed" not in output, output
    megabytes = re.search(r"([\d.]+)\s+total actual memory usage", output)
    assert megabytes, output
    return Finished(int(stored[1]), seconds, int(float(megabytes[1]) * 2**20))


def largest_size(row: str, run: Callable[[LargeSearch], Finished]) -> str:
    """Raise the parameter until a run does not finish. Describe the last finished run, and what stopped the next."""
    search, parameter = ROWS[row]
    largest = "none"
    size = 1 if row == "terms" else 2
    while True:
        try:
            finished = run(replace(search, parameters={**search.parameters, parameter: size}))
        except UnfinishedError as error:
            return largest if str(error) == TIMED_OUT else f"{largest}; at {size}, {error}"
        each = finished.memory_bytes // finished.stored
        largest = f"**{size}** ({finished.stored:,} states of {each:,} bytes, {finished.seconds:.1f} s)"
        size += 1


def describe(search: LargeSearch) -> str:
    return ", ".join([f"`{search.name}`", *(f"{name}={value}" for name, value in search.parameters.items())])


def print_reach(rows: list[str], folder: Path, max_time: float) -> None:
    print(f"| largest size in {max_time:g} s | {' | '.join(STRATEGIES)} | SPIN |")
    print("|---|---|---|---|---|", flush=True)
    for row in rows:
        cells = [describe(ROWS[row][0])]
        for strategy in STRATEGIES:
            run = partial(run_quorate, folder=folder, strategy=strategy, max_time=max_time)
            cells.append(largest_size(row, run))
        spin = partial(run_spin, folder=folder, max_time=max_time)
        cells.append(largest_size(row, spin) if row in ("raft", "terms") else "–")
        print(f"| {' | '.join(cells)} |", flush=True)
    print()


def print_comparison(folder: Path) -> None:
    spin = run_spin(COMPARED, folder)
    exact = run_quorate(COMPARED, folder, "exact", every_state=True)
    cover = run_quorate(COMPARED, folder, "cover")
    assert spin.stored == exact.stored, (spin, exact)
    print(f"| {describe(COMPARED)} | stored states | CPU seconds |")
    print("|---|---:|---:|")
    for title, finished in {"SPIN": spin, "exact, without symmetry": exact, "cover": cover}.items():
        print(f"| {title} | {finished.stored:,} | {finished.seconds:.1f} |")


def main() -> None:
    known = [*ROWS, "spin"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=known, metavar="ROW", help="default: all")
    parser.add_argument("--max-time", default="60s", metavar="TIME", help="default: %(default)s")
    arguments = parser.parse_args()
    if not set(arguments.rows) <= set(known):
        parser.error(f"the rows are {', '.join(known)}")
    if "spin" in arguments.rows and shutil.which("spin") is None:
        parser.error(f"SPIN is not installed: select rows from {', '.join(ROWS)}")
    max_time = parse_seconds(arguments.max_time, "--max-time")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        # Cache the optimized engines, with a model that is not measured.
        warm_up = str(PAXOS.with_name("multi_paxos.py"))
        for strategy in ("exact", "cover"):
            options = ["--strategy", strategy, "--threads", "1", "--no-z3", "--max-time", "5s", "--quiet"]
            command(warm_up, "-p", "fixed=true", *options, cache=folder, every_state=False)
        if rows := [row for row in ROWS if row in arguments.rows]:
            print_reach(rows, folder, max_time)
        if "spin" in arguments.rows:
            print_comparison(folder)


if __name__ == "__main__":
    main()
