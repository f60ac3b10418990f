"""The steps that are pruned while a temporal property is pending.

If such a step has no fairness, and the author's own `within` prunes it, then the explored graph has the same fair
executions as a model in which the action stops there. `postponed_steps.py` has the rule for `late=`.
Any other pruning leaves the property undecided.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from quorate.codegen.kernel_abi import StateFlags
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.graph import FairnessTable, StateMask, TransitionGraph


class PendingBounds(NamedTuple):
    """The `actions` that bounds other than `late=` prune, and the states in which one cannot be assumed to stop."""

    actions: tuple[str, ...]
    unstoppable: StateMask


def find_pending_bounds(
    graph: TransitionGraph, query: FairCycleQuery, fairness: Sequence[FairnessTable]
) -> PendingBounds:
    states = query.graph.to_state_ids(np.arange(query.graph.state_count))
    is_pending = np.zeros(graph.state_count, bool)
    is_pending[states[query.undecided]] = True
    edges = graph.edges_at_other_bounds()
    sources = graph.sources_of(edges)
    labels = graph.labels[: graph.edge_count][edges]
    is_undecided = (graph.live & np.uint8(StateFlags.RESTRICTED)) != 0
    for table in fairness:
        is_undecided[sources[table.groups[labels] != 0]] = True
    is_pruned = np.zeros(graph.stutter_label, bool)
    is_pruned[labels[is_pending[sources]]] = True
    actions = (own.action for own in graph.label_ranges if is_pruned[own.base : own.base + own.size].any())
    return PendingBounds(tuple(dict.fromkeys(actions)), is_undecided)
