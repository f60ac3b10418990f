"""Construction of the nodes and edges of a state graph: one per state and step, or grouped by expression values."""

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field

from quorate.analyses.show.graph_annotations import GraphAnnotations, step_arguments
from quorate.analyses.show.results import FLAGS, StateEdge, StateNode
from quorate.data.errors import UsageError
from quorate.data.trace import Data, Fault
from quorate.execution.state_expression import StateExpression
from quorate.language.state import State

NodesAndEdges = tuple[tuple[StateNode, ...], tuple[StateEdge, ...]]


def build_ungrouped_graph(annotations: GraphAnnotations) -> NodesAndEdges:
    """Return a node for each state and an edge for each step, in discovery order."""
    space, depths = annotations.space, annotations.compute_depths()
    nodes = [
        StateNode(
            f"s{number + 1}",
            depths.get(number),
            _ordered_flags(Counter(annotations.state_flags[number])),
            state=state.to_data(),
            violates=tuple(annotations.violates.get(number, ())),
            step=annotations.trace_positions.get(number),
            others=dict(space.hidden.get(number, ())),
        )
        for number, state in enumerate(space.states)
    ]
    edges = [
        StateEdge(
            f"s{edge.source + 1}",
            f"s{edge.target + 1}",
            edge.step.action,
            step_arguments(edge),
            flags=frozenset(flags),
            violates=edge.violates,
            title=annotations.step_titles.get(index, ""),
        )
        for index, (edge, flags) in enumerate(zip(space.edges, annotations.step_flags, strict=True))
    ]
    error_nodes = _error_nodes(annotations)
    for number, fault in space.faults:
        node = error_nodes[fault.kind, fault.message]
        edges.append(StateEdge(f"s{number + 1}", node.id, fault.action, fault.arguments, flags=frozenset({"fault"})))
    return (*nodes, *error_nodes.values()), tuple(edges)


@dataclass
class _StateGroup:
    """The states that agree on the values of all grouping expressions."""

    id: str
    values: tuple[Data, ...]
    depth: int | None
    states: int = 0
    flags: Counter[str] = field(default_factory=Counter)
    violates: dict[str, None] = field(default_factory=dict)

    def to_node(self) -> StateNode:
        return StateNode(
            self.id,
            self.depth,
            _ordered_flags(self.flags),
            group=self.values,
            states=self.states,
            violates=tuple(self.violates),
        )


@dataclass
class _EdgeBundle:
    """The steps of one action between two state groups."""

    steps: int = 0
    flags: set[str] = field(default_factory=set)
    violates: dict[str, None] = field(default_factory=dict)


def build_grouped_graph(annotations: GraphAnnotations, keys: Sequence[StateExpression]) -> NodesAndEdges:
    """Return a node per group of states that agree on all `keys`, and an edge per action between two groups. Raises
    UsageError if an expression fails in some state."""
    space, depths = annotations.space, annotations.compute_depths()
    groups: dict[str, _StateGroup] = {}
    group_of: list[_StateGroup] = []
    for number, state in enumerate(space.states):
        values = tuple(_evaluate_key(key, state) for key in keys)
        depth = depths.get(number)
        group = groups.setdefault(json.dumps(values), _StateGroup(f"g{len(groups) + 1}", values, depth))
        group.states += 1
        group.flags.update(annotations.state_flags[number])
        group.violates |= dict.fromkeys(annotations.violates.get(number, ()))
        if depth is not None:
            group.depth = depth if group.depth is None else min(depth, group.depth)
        group_of.append(group)
    errors = _error_nodes(annotations)
    bundles: dict[tuple[str, str, str], _EdgeBundle] = {}
    for edge, flags in zip(space.edges, annotations.step_flags, strict=True):
        ends = group_of[edge.source].id, group_of[edge.target].id, edge.step.action
        bundle = bundles.setdefault(ends, _EdgeBundle())
        bundle.steps += 1
        bundle.flags |= flags
        bundle.violates |= dict.fromkeys(edge.violates)
    for number, fault in space.faults:
        bundle = bundles.setdefault(
            (group_of[number].id, errors[fault.kind, fault.message].id, fault.action), _EdgeBundle()
        )
        bundle.steps += 1
        bundle.flags.add("fault")
    edges = (
        StateEdge(*ends, None, bundle.steps, frozenset(bundle.flags), tuple(bundle.violates))
        for ends, bundle in bundles.items()
    )
    return (*(group.to_node() for group in groups.values()), *errors.values()), tuple(edges)


def _evaluate_key(key: StateExpression, state: State) -> Data:
    """Evaluate a grouping expression in a state. Raises UsageError if it fails."""
    value = key.evaluate(state)
    if isinstance(value, Fault):
        hint = "guard it with a condition: ... if ... else None"
        raise UsageError(f"{key.text} cannot be evaluated in some state: {value.message}", hint=hint)
    return value


def _error_nodes(annotations: GraphAnnotations) -> dict[tuple[str, str], StateNode]:
    """Return a node for each distinct runtime error, keyed by its kind and message."""
    nodes: dict[tuple[str, str], StateNode] = {}
    for _, fault in annotations.space.faults:
        node = StateNode(f"f{len(nodes) + 1}", None, {"fault": 1}, fault=fault, states=0)
        nodes.setdefault((fault.kind, fault.message), node)
    return nodes


def _ordered_flags(counts: Counter[str]) -> dict[str, int]:
    return {flag: counts[flag] for flag in FLAGS if counts[flag]}
