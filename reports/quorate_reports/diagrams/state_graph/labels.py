"""What the picture of a state graph says, before it is drawn: titles and lines of nodes, labels of edges, a legend."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from quorate.analyses.show.results import StateEdge, StateGraph, StateNode
from quorate.data.trace import Data
from quorate_reports.diagrams.text_spans import folded
from quorate_reports.text.steps import assigned
from quorate_reports.text.values import changes, printable, show, show_brief_call, show_parameters
from quorate_reports.text.wording import count

Look = Literal["plain", "initial", "trace", "ending", "loop", "bad", "fault", "open"]

WIDEST = 38
"""The characters in the longest line of a node, and of the label of an edge."""
MOST_LINES = 12
MOST_LABELS = 5

LEGEND: dict[Look, str] = {
    "trace": "on the way to the failure",
    "loop": "in a loop that violates a property",
    "bad": "violates a property",
    "fault": "a step that fails",
    "open": "has more steps",
}
"""What the looks mean that no word in a node explains."""


@dataclass(frozen=True)
class DrawnNode:
    """A node as it is drawn. `lines` say what its variables are, shortened, and whether the way there has just changed
    them; `whole` is all that can be said of it. `others` are the steps that lead to nodes which are not drawn."""

    id: str
    title: str
    violates: tuple[str, ...]
    lines: tuple[tuple[str, bool], ...]
    whole: str
    look: Look
    is_open: bool = False
    others: tuple[str, ...] = ()


@dataclass(frozen=True)
class DrawnEdge:
    """All steps between two nodes as one arrow: the first few as `lines`, and the `whole` list. It `is_back` if it
    leads nearer to where the graph begins."""

    source: str
    target: str
    lines: tuple[str, ...]
    whole: str
    look: Look
    is_back: bool


@dataclass(frozen=True)
class GraphDrawing:
    """A state graph as it is drawn. `remarks` are sentences for the legend, `looks` are those that it explains."""

    title: str
    nodes: tuple[DrawnNode, ...]
    arrows: tuple[DrawnEdge, ...]
    looks: tuple[Look, ...]
    remarks: tuple[str, ...]


def drawing(graph: StateGraph) -> GraphDrawing:
    """The picture of a graph: of states the variables that differ among them, parallel steps as one arrow.

    Steps that lead back to the same node are left out, unless a lasso goes through them.
    """
    graph = _without_hidden(graph)
    varying = _varying(graph.nodes)
    way: dict[int | None, StateNode] = {node.step: node for node in graph.nodes if node.step is not None}
    nodes = tuple(_node(node, graph, varying, way) for node in graph.nodes)
    arrows = tuple(_arrows(graph))
    looks: set[Look] = {node.look for node in nodes} | {arrow.look for arrow in arrows}
    if any(node.is_open for node in nodes):
        looks.add("open")
    return GraphDrawing(
        title_of(graph), nodes, arrows, tuple(look for look in LEGEND if look in looks), _remarks(graph)
    )


def _without_hidden(graph: StateGraph) -> StateGraph:
    if not graph.hidden:
        return graph
    states = ([name for name in node.state or () if name not in graph.hidden] for node in graph.nodes)
    nodes = (
        node if node.state is None else replace(node, state={name: node.state[name] for name in names})
        for node, names in zip(graph.nodes, states, strict=True)
    )
    return replace(graph, nodes=tuple(nodes))


def title_of(graph: StateGraph) -> str:
    """The model with its parameters."""
    parameters = show_parameters(graph.parameters)
    return f"{printable(graph.model)}({parameters})" if parameters else printable(graph.model)


def _varying(nodes: Sequence[StateNode]) -> tuple[str, ...]:
    """The variables that are not the same in all states; if they all are, all."""
    states = [node.state for node in nodes if node.state is not None]
    if not states:
        return ()
    first = states[0]
    found = tuple(name for name in first if any(state[name] != first[name] for state in states))
    return found or tuple(first)


def _node(node: StateNode, graph: StateGraph, varying: Sequence[str], way: Mapping[int | None, StateNode]) -> DrawnNode:
    violates = tuple(f"✗ {printable(name)}" for name in node.violates)
    if node.fault is not None:
        message = printable(node.fault.message)
        lines = [(line, False) for line in _lines(message.split(" "), 6)]
        return DrawnNode(node.id, f"fails: {printable(node.fault.kind)}", (), tuple(lines), message, "fault")
    before = way.get(node.step - 1) if node.step else None
    lines, whole = [], list(violates)
    if node.state is not None:
        if before is not None and before.state is not None and graph.radius == 0:
            # nothing stands beside the way that a state could be compared with
            found = changes(before.state, node.state)
            lines += [(line, False) for change in found for line in _lines(assigned(change).split(" "), 4)]
            varying = ()
        for name in varying:
            is_new = before is not None and before.state is not None and before.state[name] != node.state[name]
            lines += [(line, is_new) for line in _value(name, node.state[name], 4)]
        whole += (f"{printable(name)} = {show(value)}" for name, value in node.state.items())
    for text, value in zip(graph.group_by, node.group or (), strict=False):
        lines += [(line, False) for line in _value("" if len(graph.group_by) == 1 else text, value, 6)]
        whole.append(f"{printable(text)} = {show(value)}")
    if len(lines) > MOST_LINES:
        lines = [*lines[: MOST_LINES - 1], ("…", False)]
    on_the_way = node.step is not None
    others = [
        f"{printable(name)} ×{number:,}" if number > 1 else printable(name) for name, number in node.others.items()
    ]
    return DrawnNode(
        node.id,
        _title(node, around=graph.around is not None),
        violates,
        tuple(lines),
        "\n".join(whole),
        _look(node),
        is_open="hidden" in node.flags and not on_the_way,
        others=tuple(others) if on_the_way and not violates else (),
    )


WORDS = {
    "initial": "start",
    "terminal": "nothing can happen",
    "still": "nothing changes",
    "stays": "a run may stop here",
    "cut": "at a bound",
}


def _title(node: StateNode, *, around: bool) -> str:
    """What a node is; a state on the way to a failure has the number of the step that leads to it."""
    parts = [str(node.step)] if node.step else []
    if node.group is not None:
        parts = [count(node.states, "state")]
    for flag, number in node.flags.items():
        # where a property is violated it does not matter what can happen then
        if flag in WORDS and not (node.violates and flag in ("terminal", "still")) and not (around and flag == "cut"):
            parts.append(WORDS[flag] if node.group is None or number == node.states else f"{number:,} {WORDS[flag]}")
    return " · ".join(parts)


def _look(node: StateNode) -> Look:
    looks: tuple[tuple[str, Look], ...] = (
        ("violating", "bad"), ("loop", "loop"), ("trace", "trace"), ("terminal", "ending"), ("still", "ending"),
        ("initial", "initial"),
    )  # fmt: skip
    for flag, look in looks:
        # of merged states some may end while others go on
        if flag in node.flags and (look != "ending" or node.flags[flag] == node.states):
            return look
    return "plain"


def _arrows(graph: StateGraph) -> Iterable[DrawnEdge]:
    between: dict[tuple[str, str], list[StateEdge]] = {}
    # a step that fails leads on
    farthest = len(graph.nodes)
    places = {n.id: (farthest if n.depth is None else n.depth, at) for at, n in enumerate(graph.nodes)}
    for edge in graph.edges:
        if edge.source != edge.target or edge.flags & {"loop", "trace"}:
            between.setdefault((edge.source, edge.target), []).append(edge)
    for (source, target), edges in between.items():
        if source == target:
            edges = [edge for edge in edges if edge.flags & {"loop", "trace"}]
        flags = frozenset[str]().union(*(edge.flags for edge in edges))
        ordered = sorted(edges, key=lambda edge: not edge.flags)
        labels = [_label(edge) for edge in ordered]
        shown = labels if len(labels) <= MOST_LABELS else labels[: MOST_LABELS - 1]
        lines = [line for label in shown for line in folded(label, WIDEST)]
        if len(shown) < len(labels):
            lines.append(f"and {len(labels) - len(shown)} more")
        is_back = places[target] < places[source]
        yield DrawnEdge(source, target, tuple(lines), "\n".join(labels), _arrow_look(flags), is_back)
    for node in graph.nodes:
        if "stays" in node.flags:
            yield DrawnEdge(node.id, node.id, ("for ever",), "a run may stop here", "loop", is_back=False)


def _label(edge: StateEdge) -> str:
    name = printable(edge.action) if edge.arguments is None else show_brief_call(edge.action, edge.arguments)
    many = f" ×{edge.steps:,}" if edge.steps > 1 else ""
    return f"{name}{many}{''.join(f' ✗ {printable(broken)}' for broken in edge.violates)}"


def _arrow_look(flags: frozenset[str]) -> Look:
    looks: tuple[tuple[str, Look], ...] = (
        ("fault", "fault"), ("violating", "bad"), ("loop", "loop"), ("trace", "trace"),
    )  # fmt: skip
    return next((look for flag, look in looks if flag in flags), "plain")


def _remarks(graph: StateGraph) -> tuple[str, ...]:
    """What else a reader has to know: what is merged, what is not shown."""
    remarks = [f"{count(graph.states, 'state')}, {count(graph.steps, 'step')}"]
    if graph.around is not None:
        near = {0: "and what else could have happened there", 1: "and all states one step away from it"}
        remarks = [f"the way there, {near.get(graph.radius or 0, f'and all states within {graph.radius} steps of it')}"]
    if graph.group_by:
        remarks.append(f"merged by {', '.join(printable(text) for text in graph.group_by)}")
    back = sum(edge.steps for edge in graph.edges if edge.source == edge.target)
    if back:
        where = "inside a group" if graph.group_by else "that change nothing"
        remarks.append(f"{count(back, 'step')} {where} {'is' if back == 1 else 'are'} not drawn")
    same = _constant(graph.nodes) if graph.around is None else []
    if same:
        remarks += folded(f"the same in all states: {', '.join(same)}", 100)
    if graph.around is None:
        remarks += [f"the loop violates {printable(name)}" for name in graph.lassos]
    return (*remarks, *map(printable, graph.notes))


def _constant(nodes: Sequence[StateNode]) -> list[str]:
    states = [node.state for node in nodes if node.state is not None]
    if len(states) < 2:
        return []
    varying = _varying(nodes)
    return [f"{printable(name)} = {show(value)}" for name, value in states[0].items() if name not in varying]


def _value(name: str, value: Data, most: int) -> list[str]:
    """A value with its name as lines, broken between its elements."""
    return _lines([f"{printable(name)} =", *_elements(value)] if name else _elements(value), most)


def _elements(value: Data) -> list[str]:
    """A value as text in pieces: the elements of a collection, each with the comma behind it."""
    match value:
        case {"#map": [first, *others]}:
            inner = [f"{show(key)}: {show(item)}" for key, item in [first, *others]]
        case {"#set": [first, *others]} | {"#bag": [first, *others]} | [first, *others]:
            inner = [show(item) for item in [first, *others]]
        case _:
            return show(value).split(" ")
    whole = show(value)
    inner = [f"{whole[0]}{inner[0]}", *inner[1:]]
    return [*(f"{text}," for text in inner[:-1]), f"{inner[-1]}{whole[-1]}"]


def _lines(words: Sequence[str], most: int) -> list[str]:
    """Words as lines, later ones indented, no more than `most`; what is left out is an ellipsis."""
    lines: list[str] = []
    for word in words:
        if lines and len(lines[-1]) + 1 + len(word) <= WIDEST:
            lines[-1] = f"{lines[-1]} {word}"
            continue
        for start in range(0, len(word), WIDEST - 2) or [0]:
            lines.append(f"{'  ' if lines else ''}{word[start : start + WIDEST - 2]}")
    return lines if len(lines) <= most else [*lines[: most - 1], f"{lines[most - 1][: WIDEST - 2]} …"]
