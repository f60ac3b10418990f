"""The components of the local graph in which a fair run may cycle.

A node of that graph is a state without its messages. It is *pending* if the property may still await its goal there.
A fair run cannot stay in a component that has a *fair exit*: a fairness group that is enabled in each of its nodes
without any message, and whose steps all leave it. Such a group is enabled in every real state there, whatever was lost,
so it must be taken. A pruned step is no exit, and neither is a send, which stays in its node.
"""

from quorate.codegen.native.tables import has_bit
from quorate.search.cover.convergence.local_graph import LocalGraph, LocalNode, is_send
from quorate.search.cover.engine.parts import NO_MESSAGE, CoverState

NO_GROUP = 0


def nodes_on_cycles(graph: LocalGraph, waiting: list[LocalNode]) -> list[LocalNode]:
    """Return the `waiting` nodes whose component of pending nodes has a cycle and no fair exit."""
    graph.find_components()
    for node in graph.nodes:
        if node.component is node:
            node.may_cycle = _has_inner_edge(node) and not _has_fair_exit(graph, node)
    found: list[LocalNode] = []
    for node in waiting:
        assert node.component is not None
        if node.component.may_cycle:
            found.append(node)
    return found


def is_in_component(graph: LocalGraph, state: CoverState, member: LocalNode) -> bool:
    node = graph.table.item(state.key, graph.parts.code.words).value
    return node is not None and node.component is member.component


def inner_actions(member: LocalNode) -> list[int]:
    """Return the action of each edge within the component of a node."""
    actions: list[int] = []
    node = member.component
    while node is not None:
        for edge in node.edges:
            if edge.target.component is node.component:
                actions.append(edge.step.action)
        node = node.next_member
    return actions


def _has_inner_edge(first: LocalNode) -> bool:
    has_edge = first.next_member is not None
    for edge in first.edges:
        has_edge |= edge.target is first
    return has_edge


def _has_fair_exit(graph: LocalGraph, first: LocalNode) -> bool:
    for edge in first.edges:
        if edge.step.group != NO_GROUP and edge.step.message == NO_MESSAGE:
            node: LocalNode | None = first
            while node is not None and _must_leave(graph, node, edge.step.group):
                node = node.next_member
            if node is None:
                return True
    return False


def _must_leave(graph: LocalGraph, node: LocalNode, group: int) -> bool:
    graph.parts.code.spend(1)
    is_enabled = False
    for edge in node.edges:
        if edge.step.group == group:
            if edge.target.component is node.component or not edge.target.actors:  # it stays, or is pruned
                return False
            is_enabled |= edge.step.message == NO_MESSAGE
    for actor in node.actors:
        for step in actor.steps:
            assert step.effect is not None
            if step.group == group and has_bit(node.possible, step.message) and is_send(actor, step.effect):
                return False
    return is_enabled
