"""Two changes together, where one is not enough: each stops some of the known failures, and both stop all."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from heapq import nsmallest
from itertools import combinations, product
from operator import itemgetter

from quorate.analyses.repair.call_samples import Calls
from quorate.analyses.repair.candidates import Candidate

MOST = 400
"""The pairs that are looked at."""
EACH = 6
"""The candidates that are kept of those that stop the same failures."""
TOGETHER = 1.0
"""What it costs that there are two."""


def pairs(priced: Sequence[tuple[float, Candidate]], failures: Sequence[Calls]) -> list[tuple[float, Candidate]]:
    """The cheapest pairs of conditions that stop all known failures between them."""
    by_stopped: dict[frozenset[int], list[tuple[float, Candidate]]] = {}
    for cost, one in sorted(priced, key=itemgetter(0)):
        stopped = frozenset(n for n, calls in enumerate(failures) if any(c.changes(calls) for c in one.conditions))
        alike = by_stopped.setdefault(stopped, [])
        if stopped and len(alike) < EACH:
            alike.append((cost, one))
    return nsmallest(MOST, _joined(by_stopped, len(failures)), key=itemgetter(0))


def _joined(
    by_stopped: dict[frozenset[int], list[tuple[float, Candidate]]], count: int
) -> Iterator[tuple[float, Candidate]]:
    for one, other in combinations(by_stopped, 2):
        if len(one | other) == count:
            for (cost, a), (more, b) in product(by_stopped[one], by_stopped[other]):
                edits, conditions = (*a.edits, *b.edits), (*a.conditions, *b.conditions)
                size = a.size + b.size + TOGETHER
                yield cost + more + TOGETHER, Candidate(edits, size, min(a.keeps, b.keeps), conditions)
