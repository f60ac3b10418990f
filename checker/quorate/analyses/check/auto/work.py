"""Estimates of an engine's work from its counts. They are within a factor of about four on the corpus."""

from typing import Any

from quorate.codegen.kernel import Kernel
from quorate.search.bfs import BreadthFirstSearch

SECOND = 10**9
"""A unit of work is about a nanosecond on one core."""
PER_STEP = 40
PER_STEP_AND_WORD = 1
PER_LOOKUP = 30
PER_RUN_IN_PYTHON = 300_000
PER_CANONICAL_FORM = 100
PER_CANONICAL_WORD = 25
MAX_CANONICAL_WORDS = 20
"""A wider state is mostly an empty bitset of messages."""
PER_COVERING_UNIT = 500
GRAPH_FACTOR = 6
"""How much more than its search a state graph costs, with its edges and cycles."""


def work_of_steps(kernel: Kernel, states: float, steps: float) -> float:
    """Return the work of expanding some states. Trying an action costs about as much as a step."""
    attempts = steps + states * len(kernel.system.actions)
    lookup = 0 if kernel.fallback is None else PER_LOOKUP
    return attempts * (PER_STEP + lookup + PER_STEP_AND_WORD * kernel.layout.words)


class SearchMeter:
    """The `total` work of an exact search, which keeps growing when the search restarts with symmetry reduction."""

    def __init__(self, search: BreadthFirstSearch) -> None:
        self.search = search
        self.total = 0.0
        self._expanded = 0
        self._runs = 0

    def read(self) -> float:
        search = self.search
        runs = search.kernel.python_cost.runs
        self.total += PER_RUN_IN_PYTHON * (runs - self._runs)
        self._runs = runs
        states = search.stats.expanded - self._expanded
        # A model can have thousands of tiny levels, and collecting the counters is slow.
        if 0 <= states < search.expander.main.block_size:
            return self.total
        self._expanded = search.stats.expanded
        if states > 0:
            # Both counts include the symmetric copies of a state.
            fan_out = search.generated / sum(search.level_sizes)
            self.total += work_of_steps(search.kernel, states, states * fan_out)
            if search.canonicalizer is not None:
                words = min(search.kernel.layout.words, MAX_CANONICAL_WORDS)
                self.total += states * fan_out * (PER_CANONICAL_FORM + PER_CANONICAL_WORD * words)
        return self.total


class CoverMeter:
    """The `total` work of a leading covering search."""

    def __init__(self, search: Any) -> None:
        self.search = search
        self.total = 0.0

    def read(self) -> float:
        self.total = max(self.total, PER_COVERING_UNIT * self.search.work)
        return self.total
