"""Liveness under `Network(late=N)`, which postpones the actions of a transient state until messages have arrived.

A state is *transient* if more than N messages are in transit. A property is *pending* while it awaits its goal.

A run *stays within the bound* if it takes no action in a transient state. It is also a run of the model without the
bound, and only that model defines whether it is fair. A pass claims, apart from other bounds (`pruned_steps.py`):

1. Every fair run that stays within the bound satisfies the property.
2. No violating cycle is unfair only because steps are postponed. That is, each one starves a fairness group although
   some state on the cycle allows a step of the group.
3. From each state that postpones a step while the property is pending, some fair run stays within the bound, or
   reaches another bound with no goal pending. So the first claim is not vacuous.

It claims nothing about runs with more late messages. If only the second or third claim fails, it is inconclusive.

A postponed step counts as enabled, so a cycle that is fair in the graph is a real violation. The first claim needs the
converse, which fails if a postponed step is really disabled or changes nothing. A step that sends nothing runs to its
end, and has an edge only if it changes the state. Any other stops at its first send, and is *uncertain* if the rest of
its action could disable it or undo the send. Uncertain steps count as disabled in the search for the second claim,
which therefore also finds every cycle that violates the first.

That search has two parts. A strongly fair group is excused if it is postponed wherever the cycle enables it, so its
postponed steps count as disabled. A weakly fair group is starved only if every state of the cycle enables it. It is
excused only if they all postpone it, so its postponed steps count as disabled only on cycles of such states.
"""

import copy
from collections.abc import Sequence
from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel_abi import StateFlags
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.search.liveness.edges_codegen import NO_TARGET, final_late_guard
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.graph import FairnessTable, StateMask, TransitionGraph
from quorate.search.liveness.product import ProductGraph


def postponing_states(graph: TransitionGraph) -> StateMask:
    states: StateMask = (graph.live & np.uint8(StateFlags.POSTPONED)) != 0
    return states


def _postponing_nodes(graph: TransitionGraph, query: FairCycleQuery) -> StateMask:
    """Return the nodes of a query's graph that postpone a step while the property is pending."""
    states = query.graph.to_state_ids(np.arange(query.graph.state_count))
    nodes: StateMask = query.undecided & postponing_states(graph)[states]
    return nodes


def find_excused_cycles(graph: TransitionGraph, query: FairCycleQuery, fairness: Sequence[FairnessTable]) -> StateMask:
    """Return the postponing nodes on violating cycles that are unfair only because steps are postponed. No other bound
    may prune a fair step while the property is pending."""
    postponing = _postponing_nodes(graph, query)
    if not postponing.any():
        return postponing
    every_label = np.ones(graph.stutter_label + 1, bool)
    cycles = _disabling_pruned(graph, replace(query, inside=postponing), every_label).find_fair_states(fairness)
    system = graph.search.kernel.system
    is_uncertain = [_is_uncertain(system, action) for action in system.actions]
    may_be_disabled = np.append(np.repeat(is_uncertain, [own.size for own in graph.label_ranges]), False)
    for table in fairness:
        may_be_disabled |= table.strong[table.groups] != 0
    if may_be_disabled.any() and not cycles.any():
        cycles = _disabling_pruned(graph, query, may_be_disabled).find_fair_states(fairness)
    return cycles & postponing


def find_undecided_nodes(
    graph: TransitionGraph, query: FairCycleQuery, fairness: Sequence[FairnessTable], unstoppable: StateMask
) -> StateMask:
    """Return nodes at which pruning leaves the property undecided, if there are any. In the `unstoppable` states,
    another bound prunes a step that cannot be assumed to stop."""
    states = query.graph.to_state_ids(np.arange(query.graph.state_count))
    nodes: StateMask = query.undecided & unstoppable[states]
    postponing = _postponing_nodes(graph, query)
    if nodes.any() or not postponing.any():
        return nodes
    nodes = find_excused_cycles(graph, query, fairness)
    if not nodes.any():
        # The second claim holds. This tests the third.
        every_state = np.ones(graph.state_count, bool)
        any_cycle = FairCycleQuery(graph, every_state, None, None, 0, ~every_state, meets_bound=False)
        on_fair_cycle = any_cycle.find_fair_states(fairness)
        reaches_fair_cycle, reaches_other_bound = graph.backward_reachable(on_fair_cycle, unstoppable)
        nodes = postponing & ~(reaches_fair_cycle | reaches_other_bound)[states]
    return nodes


def _disabling_pruned(explored: TransitionGraph, query: FairCycleQuery, labels: NDArray[np.bool_]) -> FairCycleQuery:
    """Return the query on a graph in which the pruned steps with these `labels` belong to no fairness group."""
    graph = copy.copy(query.graph)
    graph.reserve(graph.memory_bytes + graph.edge_bytes * graph.edge_count)
    graph.labels = graph.labels[: graph.edge_count].copy()
    # The query of a refinement also removes the targets of steps that no bound prunes.
    targets = graph.targets if isinstance(graph, ProductGraph) else explored.targets
    is_pruned = targets[: graph.edge_count] == NO_TARGET
    graph.labels[is_pruned & labels[graph.labels]] = graph.stutter_label
    return replace(query, graph=graph)


def _is_uncertain(system: ir.System, action: ir.ActionIR) -> bool:
    """Return True if a postponed step of the action may be disabled, or change nothing, without the bound."""

    def is_late(node: object) -> bool:
        return isinstance(node, ir.Guard) and system.sites[node.site].is_late

    if final_late_guard(system, action) is None:
        # This includes an action that CPython runs.
        return any(map(is_late, walk_ir(action.body)))
    nodes = list(walk_ir(action.body[:-1]))
    sends = [position for position, node in enumerate(nodes) if is_late(node)]
    if not sends:
        return False
    # Each send follows its own guard, so any further write to the network removes messages.
    network = next(node.target.variable for node in nodes[sends[0] :] if isinstance(node, ir.Update))
    written = [node.target.variable for node in nodes if isinstance(node, ir.Store | ir.Update)]
    if written.count(network) > len(sends):
        return True
    loops = [node for node in nodes if isinstance(node, ir.For) and any(map(is_late, walk_ir(node)))]
    after_send = (*nodes[sends[0] :], *walk_ir(tuple(loops)))
    return any(isinstance(node, ir.Guard) and node.kind == "require" for node in after_send)
