"""The format-independent content of a state graph drawing: node text, edge labels and the legend."""

import textwrap
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from quorate.analyses.show.results import StateEdge, StateGraph, StateNode
from quorate.data.nouns import pluralize
from quorate.data.trace import Data
from quorate_reports.diagrams.state_graph.folding import fold_side_branches
from quorate_reports.text.steps import format_assignment
from quorate_reports.text.styled import StyledText, wrap_words
from quorate_reports.text.values import diff_states, format_short_call, format_value, printable
from quorate_reports.text.wording import format_model_call

GraphStyle = Literal["plain", "initial", "trace", "ending", "loop", "bad", "fault", "open", "inevitable"]

MAX_LINE_CHARS = 38
"""The maximum line length of node text and edge labels."""
MAX_PATH_CHARS = 64
"""The same limit for a drawing of only a trace, which has one state per row."""
MAX_NODE_LINES = 12
MAX_EDGE_LABELS = 5
STUTTER_LABEL = "forever"

LEGEND: dict[GraphStyle, str] = {
    "trace": "on the trace",
    "loop": "in a loop that violates a property",
    "inevitable": "violation inevitable",
    "bad": "violates a property",
    "fault": "a step that fails",
    "open": "has successors not shown",
}
"""The legend text for the styles that a node's own text does not explain."""


@dataclass(frozen=True)
class DrawnNode:
    """The displayed content of a graph node. `lines` pairs each line of text with whether the last trace step changed
    it. `omitted_steps` lead to nodes that are not drawn. `step` is its position in the trace."""

    id: str
    title: str
    violates: tuple[str, ...]
    lines: tuple[tuple[str, bool], ...]
    tooltip: str
    style: GraphStyle
    has_hidden_steps: bool = False
    omitted_steps: tuple[str, ...] = ()
    step: int | None = None


@dataclass(frozen=True)
class DrawnEdge:
    """All steps between two nodes, merged into one arrow. `lines` labels the first few steps and `tooltip` lists them
    all. `is_back` marks an edge that leads toward the initial states."""

    source: str
    target: str
    lines: tuple[str, ...]
    tooltip: str
    style: GraphStyle
    is_back: bool


@dataclass(frozen=True)
class GraphDrawing:
    """The displayed content of a state graph. `legend_styles` and `remarks` make up the legend. `is_path` means that
    only the states of a trace are drawn."""

    title: str
    nodes: tuple[DrawnNode, ...]
    edges: tuple[DrawnEdge, ...]
    legend_styles: tuple[GraphStyle, ...]
    remarks: tuple[str, ...]
    is_path: bool = False


def build_drawing(graph: StateGraph) -> GraphDrawing:
    """Build a drawing that shows only varying variables, merges parallel steps and omits self-loops outside traces."""
    graph = _drop_hidden_variables(fold_side_branches(graph) if _is_path(graph) else graph)
    varying = _varying_variables(graph.nodes)
    by_step: dict[int | None, StateNode] = {node.step: node for node in graph.nodes if node.step is not None}
    nodes = tuple(_build_node(node, graph, varying, by_step) for node in graph.nodes)
    edges = tuple(_build_edges(graph))
    styles: set[GraphStyle] = {node.style for node in nodes} | {edge.style for edge in edges}
    if any(node.has_hidden_steps for node in nodes):
        styles.add("open")
    title = format_model_call(graph.model, graph.parameters)
    legend = tuple(style for style in LEGEND if style in styles)
    return GraphDrawing(title, nodes, edges, legend, _legend_remarks(graph), _is_path(graph))


def describe_inevitability(graph: StateGraph) -> list[str]:
    """Return a sentence on when the violation of the trace becomes inevitable, or nothing if that is unknown."""
    step = graph.inevitable_after
    if step is None:
        return []
    if step == 0:
        return ["every execution from the initial state of the trace reaches a violation"]
    return [f"the violation can be avoided until step {step} is taken"]


def _is_path(graph: StateGraph) -> bool:
    return graph.radius == 0 and not graph.group_by


def _drop_hidden_variables(graph: StateGraph) -> StateGraph:
    if not graph.hidden:
        return graph
    visible = ([name for name in node.state or () if name not in graph.hidden] for node in graph.nodes)
    nodes = (
        node if node.state is None else replace(node, state={name: node.state[name] for name in names})
        for node, names in zip(graph.nodes, visible, strict=True)
    )
    return replace(graph, nodes=tuple(nodes))


def _varying_variables(nodes: Sequence[StateNode]) -> tuple[str, ...]:
    """Return the variables that differ between states, or all variables if none differ."""
    states = [node.state for node in nodes if node.state is not None]
    if not states:
        return ()
    first = states[0]
    varying = tuple(name for name in first if any(state[name] != first[name] for state in states))
    return varying or tuple(first)


def _build_node(
    node: StateNode, graph: StateGraph, varying: Sequence[str], by_step: Mapping[int | None, StateNode]
) -> DrawnNode:
    violates = tuple(f"✗ {printable(name)}" for name in node.violates)
    if node.fault is not None:
        message = printable(node.fault.message)
        lines = [(line, False) for line in _limited_lines(message.split(" "), 6)]
        return DrawnNode(node.id, f"fails: {printable(node.fault.kind)}", (), tuple(lines), message, "fault")
    parent = by_step.get(node.step - 1) if node.step else None
    lines, tooltip = [], list(violates)
    width = MAX_PATH_CHARS if _is_path(graph) else MAX_LINE_CHARS
    if node.state is not None:
        if parent is not None and parent.state is not None and _is_path(graph):
            # Only the trace is drawn, with no neighboring states to compare, so show just the step's changes.
            changes = [format_assignment(change) for change in diff_states(parent.state, node.state)]
            lines += [(line, False) for line in _pack_changes(changes)]
            varying = ()
        for name in varying:
            is_changed = parent is not None and parent.state is not None and parent.state[name] != node.state[name]
            lines += [(line, is_changed) for line in _wrap_variable(name, node.state[name], 4, width)]
        tooltip += (f"{printable(name)} = {format_value(value)}" for name, value in node.state.items())
    for expression, value in zip(graph.group_by, node.group or (), strict=False):
        lines += [(line, False) for line in _wrap_variable("" if len(graph.group_by) == 1 else expression, value, 6)]
        tooltip.append(f"{printable(expression)} = {format_value(value)}")
    if len(lines) > MAX_NODE_LINES:
        lines = [*lines[: MAX_NODE_LINES - 1], ("…", False)]
    on_trace = node.step is not None
    return DrawnNode(
        node.id,
        _node_title(node, graph),
        violates,
        tuple(lines),
        "\n".join(tooltip),
        "inevitable" if _is_inevitable(node, graph) else _node_style(node),
        has_hidden_steps="hidden" in node.flags and not on_trace,
        omitted_steps=_format_side_branches(node.others) if on_trace and not violates else (),
        step=node.step,
    )


def _pack_changes(changes: Sequence[str]) -> list[str]:
    """Join assignments into comma-separated lines. An assignment is wrapped only if it exceeds a line by itself."""
    lines: list[str] = []
    for change in changes:
        if lines and len(lines[-1]) + len(change) + 2 <= MAX_PATH_CHARS:
            lines[-1] += f", {change}"
        else:
            lines += _limited_lines(change.split(" "), 4, MAX_PATH_CHARS)
    return lines


def _format_side_branches(others: Mapping[str, int]) -> tuple[str, ...]:
    """Return the number of steps that leave the trace, followed by wrapped lines that count them by action."""
    if not others:
        return ()
    counts = [f"{printable(name)} ×{count:,}" if count > 1 else printable(name) for name, count in others.items()]
    words = [*(f"{text}," for text in counts[:-1]), counts[-1]]
    return (pluralize(sum(others.values()), "other step"), *(line.strip() for line in _limited_lines(words, 3)))


TITLES = {
    "initial": "start",
    "terminal": "no action enabled",
    "still": "only stutters",
    "stays": "may stutter forever",
    "cut": "at a bound",
}


def _node_title(node: StateNode, graph: StateGraph) -> str:
    """Return a graph node's title: its step number in the trace or its count of merged states, plus any flags."""
    around = graph.around is not None
    parts = [str(node.step)] if node.step and not _is_path(graph) else []
    if node.group is not None:
        parts = [pluralize(node.states, "state")]
    for flag, number in node.flags.items():
        # For a violating state, it is irrelevant that the execution cannot continue.
        if flag in TITLES and not (node.violates and flag in ("terminal", "still")) and not (around and flag == "cut"):
            parts.append(TITLES[flag] if node.group is None or number == node.states else f"{number:,} {TITLES[flag]}")
    if node.step == graph.inevitable_after and _is_inevitable(node, graph):
        parts.append("from here on, the violation is inevitable")
    return " · ".join(parts)


def _is_inevitable(node: StateNode, graph: StateGraph) -> bool:
    """Return True for a state of the trace that precedes the violation and from which it cannot be avoided."""
    if node.step is None or graph.inevitable_after is None or node.step < graph.inevitable_after or node.violates:
        return False
    return any(edge.source == node.id and "trace" in edge.flags for edge in graph.edges)


def _node_style(node: StateNode) -> GraphStyle:
    priority: tuple[tuple[str, GraphStyle], ...] = (
        ("violating", "bad"), ("loop", "loop"), ("trace", "trace"), ("terminal", "ending"), ("still", "ending"),
        ("initial", "initial"),
    )  # fmt: skip
    for flag, style in priority:
        # A merged node gets the "ending" style only if all of its states have the flag.
        if flag in node.flags and (style != "ending" or node.flags[flag] == node.states):
            return style
    return "plain"


def _is_edge_drawn(edge: StateEdge) -> bool:
    return edge.source != edge.target or bool(edge.flags & {"loop", "trace"})


def _build_edges(graph: StateGraph) -> Iterable[DrawnEdge]:
    by_endpoints: dict[tuple[str, str], list[StateEdge]] = {}
    # The node of a failed step has no depth. Rank it last, so that its edge points forward.
    max_depth = len(graph.nodes)
    ranks = {n.id: (max_depth if n.depth is None else n.depth, index) for index, n in enumerate(graph.nodes)}
    for edge in graph.edges:
        if _is_edge_drawn(edge):
            by_endpoints.setdefault((edge.source, edge.target), []).append(edge)
    for (source, target), edges in by_endpoints.items():
        flags = frozenset[str]().union(*(edge.flags for edge in edges))
        ordered = sorted(edges, key=lambda edge: not edge.flags)
        labels = [_edge_label(edge) for edge in ordered]
        shown = labels if len(labels) <= MAX_EDGE_LABELS else labels[: MAX_EDGE_LABELS - 1]
        width = MAX_PATH_CHARS if _is_path(graph) else MAX_LINE_CHARS
        wrapper = textwrap.TextWrapper(width, break_long_words=False, break_on_hyphens=False)
        lines = [line for label in shown for line in wrapper.wrap(label)]
        if len(shown) < len(labels):
            lines.append(f"and {len(labels) - len(shown)} more")
        is_back = ranks[target] < ranks[source]
        yield DrawnEdge(source, target, tuple(lines), "\n".join(labels), _edge_style(flags), is_back)
    for node in graph.nodes:
        if "stays" in node.flags:
            yield DrawnEdge(node.id, node.id, (STUTTER_LABEL,), "may stutter forever", "loop", is_back=False)


def _edge_label(edge: StateEdge) -> str:
    action = edge.label or edge.action
    name = printable(action) if edge.arguments is None else format_short_call(action, edge.arguments)
    name = printable(edge.title) or name
    multiplicity = f" ×{edge.steps:,}" if edge.steps > 1 else ""
    return f"{name}{multiplicity}{''.join(f' ✗ {printable(prop)}' for prop in edge.violates)}"


def _edge_style(flags: frozenset[str]) -> GraphStyle:
    priority: tuple[tuple[str, GraphStyle], ...] = (
        ("fault", "fault"), ("violating", "bad"), ("loop", "loop"), ("trace", "trace"),
    )  # fmt: skip
    return next((style for flag, style in priority if flag in flags), "plain")


def _legend_remarks(graph: StateGraph) -> tuple[str, ...]:
    """Return the legend's remarks: the size of the graph, how states were merged and what was omitted."""
    remarks = [f"{pluralize(graph.states, 'state')}, {pluralize(graph.steps, 'step')}"]
    if graph.around is not None:
        near = {0: "with the variables that each step changes", 1: "and all states within one step of it"}
        remarks = [f"the trace {near.get(graph.radius or 0, f'and all states within {graph.radius} steps of it')}"]
    if graph.group_by:
        remarks.append(f"grouped by {', '.join(printable(text) for text in graph.group_by)}")
    self_loops = sum(edge.steps for edge in graph.edges if not _is_edge_drawn(edge))
    if self_loops:
        qualifier = "inside a group" if graph.group_by else "that change nothing"
        remarks.append(f"{pluralize(self_loops, 'step')} {qualifier} {'is' if self_loops == 1 else 'are'} not drawn")
    constants = _format_constants(graph.nodes) if graph.around is None else []
    if constants:
        remark = f"constant in all states: {', '.join(constants)}"
        remarks += textwrap.wrap(remark, 100, break_long_words=False, break_on_hyphens=False)
    remarks += [f"the loop violates {printable(name)}" for name in graph.lassos]
    return (*remarks, *describe_inevitability(graph), *map(printable, graph.notes))


def _format_constants(nodes: Sequence[StateNode]) -> list[str]:
    states = [node.state for node in nodes if node.state is not None]
    if len(states) < 2:
        return []
    varying = _varying_variables(nodes)
    return [f"{printable(name)} = {format_value(value)}" for name, value in states[0].items() if name not in varying]


def _wrap_variable(name: str, value: Data, max_lines: int, width: int = MAX_LINE_CHARS) -> list[str]:
    """Format `name = value` as at most `max_lines` lines, breaking between the elements of a collection."""
    tokens = _value_tokens(value)
    return _limited_lines([f"{printable(name)} =", *tokens] if name else tokens, max_lines, width)


def _value_tokens(value: Data) -> list[str]:
    """Split a formatted value into tokens for wrapping: a collection's elements with their commas, else words."""
    match value:
        case {"#map": [first, *others]}:
            tokens = [f"{format_value(key)}: {format_value(item)}" for key, item in [first, *others]]
        case {"#set": [first, *others]} | {"#bag": [first, *others]} | [first, *others]:
            tokens = [format_value(item) for item in [first, *others]]
        case _:
            return format_value(value).split(" ")
    formatted = format_value(value)
    tokens = [f"{formatted[0]}{tokens[0]}", *tokens[1:]]
    return [*(f"{text}," for text in tokens[:-1]), f"{tokens[-1]}{formatted[-1]}"]


def _limited_lines(words: Sequence[str], limit: int, width: int = MAX_LINE_CHARS) -> list[str]:
    """Wrap words into at most `limit` lines with a hanging indent, ending in an ellipsis if truncated."""
    spaced = (StyledText.of(f"{word} ") for word in words)
    lines = [line.plain for line in wrap_words(spaced, width, hang=2)]
    return lines if len(lines) <= limit else [*lines[: limit - 1], f"{lines[limit - 1][: width - 2]} …"]
