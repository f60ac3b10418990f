"""Compares searches that run one action in CPython with native ones: `python interpreted.py`.

It measures the search alone, in states per second on one thread, without symmetry reduction.
"""

from __future__ import annotations

from collections.abc import Collection

from quorate.compiler.build import ModelBuild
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


def states_per_second(model: Model, interpreted: Collection[str]) -> tuple[int, float]:
    """Return the number of states and the speed of a complete search."""
    build = ModelBuild(model, interpreted=interpreted)
    options = SearchOptions(Limits(), lambda: False, threads=1)
    with Exploration(build, model._meta.model_properties(), options, may_interpret=True) as exploration:
        seconds = exploration.explore().seconds.explore
        count = exploration.search.store.count
    return count, count / seconds


def main() -> None:
    """Print a row for each search."""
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
    main()
