"""Pairs of candidates, tried when no single one suffices: together the two block every known counterexample."""

from collections.abc import Iterator, Sequence
from heapq import nsmallest
from itertools import combinations, product
from operator import itemgetter

from quorate.extensions.repair.call_samples import CallLog
from quorate.extensions.repair.candidates import Candidate

MAX_PAIRS = 400
MAX_PER_GROUP = 6
"""The number of candidates retained among those that block the same counterexamples."""
PAIR_COST = 1.0
"""The extra cost of a repair that consists of two candidates."""


def best_pairs(priced: Sequence[tuple[float, Candidate]], traces: Sequence[CallLog]) -> list[tuple[float, Candidate]]:
    """Return the cheapest pairs of guard candidates that together block all known counterexamples."""
    by_blocked: dict[frozenset[int], list[tuple[float, Candidate]]] = {}
    for cost, candidate in sorted(priced, key=itemgetter(0)):
        blocked = frozenset(n for n, calls in enumerate(traces) if any(c.blocks(calls) for c in candidate.conditions))
        group = by_blocked.setdefault(blocked, [])
        if blocked and len(group) < MAX_PER_GROUP:
            group.append((cost, candidate))
    return nsmallest(MAX_PAIRS, _covering_pairs(by_blocked, len(traces)), key=itemgetter(0))


def _covering_pairs(
    by_blocked: dict[frozenset[int], list[tuple[float, Candidate]]], failure_count: int
) -> Iterator[tuple[float, Candidate]]:
    for blocked_a, blocked_b in combinations(by_blocked, 2):
        if len(blocked_a | blocked_b) == failure_count:
            for (cost_a, a), (cost_b, b) in product(by_blocked[blocked_a], by_blocked[blocked_b]):
                edits, conditions = (*a.edits, *b.edits), (*a.conditions, *b.conditions)
                size = a.size + b.size + PAIR_COST
                yield cost_a + cost_b + PAIR_COST, Candidate(edits, size, min(a.preserved, b.preserved), conditions)
