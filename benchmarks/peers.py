"""Compares single-threaded Quorate with specialized C++ and SPIN, if installed. See benchmarks/README.md."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections import defaultdict
from functools import partial
from pathlib import Path

from measuring import BY_HAND, HERE, USERS, again, command, processor_seconds
from raft_full import LARGE, search

TURNS, TURNS_OF_SPIN = 5, 2
SEARCHES = BY_HAND | {name: USERS[name] for name in ("lost_incarnation", "stale_promise")}


def compiled_by_hand(name: str, folder: Path) -> Path | None:
    """Compile a specialized search. Return None if g++ is missing."""
    if shutil.which("g++") is None:
        return None
    subprocess.run(["g++", "-O3", "-march=native", "-o", folder / name, HERE / "by_hand" / f"{name}.cpp"], check=True)
    return folder / name


def compiled_by_spin(name: str, folder: Path, *macros: str) -> Path | None:
    """Compile a Promela model into a verifier, with -D `macros`. Return None if SPIN or the model is missing."""
    model = HERE / "by_hand" / f"{name}.pml"
    if shutil.which("spin") is None or not model.exists():
        return None
    subprocess.run(["spin", *macros, "-a", model], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    options = ["-O3", "-march=native", "-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DMEMLIM=8000"]
    subprocess.run(["cc", *options, "-o", "pan", "pan.c"], cwd=folder, check=True)
    return folder / "pan"


def row(name: str, folder: Path) -> list[str]:
    """Run the programs alternately and report each one's minimum time. All must report the same state count."""
    large = SEARCHES[name]
    depth = [] if large.depth is None else [str(large.depth)]
    check = partial(command, *large.arguments, "--threads", "1", cache=folder)
    by_hand, pan = compiled_by_hand(name, folder), compiled_by_spin(name, folder)
    seconds = defaultdict[str, list[float]](list)
    for turn in range(TURNS):
        run, usual = again(check), again(partial(check, every_state=False))
        states = run.report["states"]
        assert usual.report["states"] == states
        seconds["every state"].append(run.search)
        seconds["with symmetry"].append(usual.search)
        if by_hand:
            spent, output = again(partial(processor_seconds, by_hand, *depth))
            assert output.split() == [str(states["distinct"]), str(states["generated"])], output
            seconds["C++"].append(spent)
        if pan and turn < TURNS_OF_SPIN:
            spent, output = processor_seconds(pan, "-w24", "-m10000")
            assert f"{states['distinct']} states, stored" in output, output
            seconds["SPIN"].append(spent)
    own = min(seconds["every state"])
    with_symmetry = min(seconds["with symmetry"])
    peers = [min(seconds[peer], default=None) for peer in ("C++", "SPIN")]
    speedups = [_speedup(theirs, ours) for ours in (own, with_symmetry) for theirs in peers]
    return [f"`{large.name}`", f"{states['distinct']:,}", f"{own:.2f}", *speedups]


def row_of_raft_full(folder: Path) -> list[str]:
    """Do the same for `raft-full`, whose program also uses symmetry reduction."""
    by_hand = compiled_by_hand("raft_full", folder)
    seconds = defaultdict[str, list[float]](list)
    for _ in range(TURNS):
        run = search("raft-full", LARGE, folder)
        seconds["with symmetry"].append(run.search)
        if by_hand:
            spent, output = again(partial(processor_seconds, by_hand))
            assert output.split() == [str(run.report["symmetry"]["kept"]), str(run.report["states"]["distinct"])], (
                output
            )
            seconds["C++"].append(spent)
    own = min(seconds["with symmetry"])
    speedup = _speedup(min(seconds["C++"], default=None), own)
    return ["`raft-full`", f"{run.report['states']['distinct']:,}", f"{own:.2f}", "–", "–", speedup, "–"]


def _speedup(theirs: float | None, ours: float) -> str:
    if theirs is None:
        return "–"
    ratio = theirs / ours
    return f"{ratio:.2f}" if ratio < 10 else f"{ratio:.0f}"


def main() -> None:
    """Print a Markdown table, each row as it is measured."""
    print("| model | states | seconds | vs. C++ | vs. SPIN | with symmetry, vs. C++ | with symmetry, vs. SPIN |")
    print("|---|---:|---:|---:|---:|---:|---:|", flush=True)
    for name in SEARCHES:
        with tempfile.TemporaryDirectory() as folder:
            print(f"| {' | '.join(row(name, Path(folder)))} |", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        print(f"| {' | '.join(row_of_raft_full(Path(folder)))} |")


if __name__ == "__main__":
    main()
