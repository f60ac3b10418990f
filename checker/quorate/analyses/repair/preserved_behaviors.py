"""What goes well in a model: the actions that can follow each other as long as every promise is kept."""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from typing import Any, TypeAlias

import numpy as np

from quorate.compiler import ir
from quorate.compiler.ir_walk import parts, rebuilt
from quorate.data.errors import Span
from quorate.search.bfs import Search
from quorate.search.liveness.graph import Graph, packed_states

Kinds: TypeAlias = frozenset[tuple[str, str]]
"""Kinds of runs: an action, and one that is taken later."""
Reached: TypeAlias = frozenset[bytes]
"""Packed states."""
MOST_ROWS = 1 << 18
"""The states that are looked at in one go."""


def well_behaved(system: ir.System) -> ir.System:
    """The model without the steps that break a promise: what each promises is a condition of every step."""
    site = len(system.sites)
    promises = [one for one in system.properties if one.kind in ("invariant", "step_invariant")]
    actions = []
    for action in system.actions:
        kinds, body = action.locals, action.body
        for promise in promises:
            body = (*body, ir.Guard("require", _moved(promise.condition, len(kinds)), site))
            kinds = (*kinds, *promise.locals)
        actions.append(dataclasses.replace(action, body=body, locals=kinds))
    sites = (*system.sites, ir.Site("require", Span("", 0, 0, 0, 0)))
    return dataclasses.replace(system, actions=tuple(actions), properties=(), temporal=(), sites=sites)


def moves(graph: Graph) -> int:
    """The steps in a graph that lead from one state to another."""
    sources, targets, _ = graph.taken()
    return int(np.count_nonzero(sources != targets))


def _moved(part: Any, by: int) -> Any:
    """A part of the IR whose locals and labels have other numbers."""
    moved = rebuilt(part, lambda one: _moved(one, by)) if parts(part) else part
    if isinstance(moved, ir.Local | ir.Loop | ir.Assign | ir.For):
        moved = dataclasses.replace(moved, slot=moved.slot + by)
    if isinstance(moved, ir.For | ir.Block | ir.Leave):
        # those of an action are few
        moved = dataclasses.replace(moved, label=moved.label + 1_000 * (by + 1))
    return moved


def reached(search: Search, mask: Sequence[int]) -> Reached:
    """The states that a search has found, as far as the bits of a mask tell them apart."""
    return frozenset(row.tobytes() for row in packed_states(search) & np.array(mask, np.uint64))


def digest_of(search: Search, mask: Sequence[int]) -> int:
    """A number for the states that a search has found, in whatever order, as far as the bits of a mask tell."""
    rows, found = packed_states(search), 0
    for first in range(0, len(rows), MOST_ROWS):
        mixed = np.uint64(0)
        for column in (rows[first : first + MOST_ROWS] & np.array(mask, np.uint64)).T:
            mixed = (mixed ^ column) * np.uint64(0x9E3779B97F4A7C15)
            mixed ^= mixed >> np.uint64(29)
        found += int(np.sum(mixed, dtype=np.uint64))
    return found


def kinds_of_runs(graph: Graph) -> Kinds:
    """The kinds of the runs in a graph, for each action those that can be taken at any time after it."""
    names = [label.action for label in graph.labelling]
    sources, targets, taken = graph.taken()
    everything, found = np.ones(graph.states, bool), set[tuple[str, str]]()
    for number in np.unique(taken):
        later = graph.reach(everything, np.unique(targets[taken == number]).astype(np.intp))
        found |= {(names[number], names[after]) for after in np.unique(taken[later[sources]])}
    return frozenset(found)
