"""Measures code that runs in CPython, on one thread.

    python benchmarks/interpreted.py                  one action in CPython, against the native search
    python benchmarks/interpreted.py OTHER_QUORATE    first drafts, against another installation

The first table has the states per second of the search alone, without symmetry reduction. The second has the states per
CPU second of a whole exact `quorate check`, for each draft with code in CPython that the other does not finish quickly.
"""

from __future__ import annotations

import statistics
import sys
import tempfile
from collections.abc import Collection
from pathlib import Path

from measuring import HERE, QUORATE, Run, command

from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate.language.model import Model
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

SEARCHES = (
    ("two-phase-commit", {"resource_managers": 7}, "tm_commit"),
    ("paxos", {"ballots": 3}, "accept"),
    ("raft", {"values": 1}, "time_out"),
    ("gossip", {"nodes": 4}, "update"),
)
"""A model, its parameters, and the action that runs in CPython."""
DRAFTS = sorted(path for folder in ("fresh", "drafts") for path in (HERE.parent / "tests/corpus" / folder).glob("*.py"))
MIN_SECONDS, MAX_SECONDS = 5, 10


def states_per_second(model: Model, interpreted: Collection[str]) -> tuple[int, float]:
    """Return the number of states and the speed of a complete search."""
    build = ModelBuild(model, interpreted=interpreted)
    options = SearchOptions(Limits(), lambda: False, threads=1)
    with Exploration(build, model._meta.model_properties(), options, may_interpret=True) as exploration:
        seconds = exploration.explore().seconds.explore
        count = exploration.search.store.count
    return count, count / seconds


def check_draft(program: Path, path: Path, cache: Path) -> Run:
    options = ["-p", "fixed=True", "--threads", "1", "--no-z3", "--max-time", str(MAX_SECONDS)]
    return command(str(path), *options, cache=cache, every_state=False, program=program, allow=tuple(Exit))


def compare_drafts(other: Path) -> None:
    ratios = []
    print(f"{'draft':<24} {'other/s':>10} {'this/s':>12} {'ratio':>6}")
    with tempfile.TemporaryDirectory() as folder:
        for path in DRAFTS:
            before = check_draft(other, path, Path(folder))
            if before.processor < MIN_SECONDS or "in CPython" not in str(before.report):
                continue
            runs = before, check_draft(QUORATE, path, Path(folder))
            old, new = (run.report["states"]["distinct"] / run.processor for run in runs)
            ratios.append(new / old)
            print(f"{path.stem:<24} {old:>10,.0f} {new:>12,.0f} {new / old:>6.1f}", flush=True)
    print(f"geometric mean: {statistics.geometric_mean(ratios):.1f}")


def compare_with_native() -> None:
    print(f"{'model':<18} {'in CPython':<16} {'states':>10} {'native/s':>11} {'mixed/s':>9} {'ratio':>6}")
    for name, parameters, action in SEARCHES:
        model = find_model(name)(**parameters)
        # The first run compiles and caches optimized code.
        states_per_second(model, ())
        count, native = states_per_second(model, ())
        mixed_count, mixed = states_per_second(model, [action])
        assert mixed_count == count
        print(f"{name:<18} {action:<16} {count:>10,} {native:>11,.0f} {mixed:>9,.0f} {native / mixed:>6.1f}")


if __name__ == "__main__":
    if len(sys.argv) > 1:
        compare_drafts(Path(sys.argv[1]))
    else:
        compare_with_native()
