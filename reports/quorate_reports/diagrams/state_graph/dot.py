"""Rendering of a state graph in the Graphviz DOT language."""

import textwrap

from quorate.analyses.show.results import StateGraph
from quorate.data.trace import Trace
from quorate_reports.diagrams.palette import LIGHT
from quorate_reports.diagrams.state_graph.labels import (
    LEGEND,
    STUTTER_LABEL,
    DrawnEdge,
    DrawnNode,
    GraphDrawing,
    GraphStyle,
    build_drawing,
)
from quorate_reports.diagrams.text_spans import escape_html
from quorate_reports.text.wording import VERDICT_MARKS, trace_headline, trace_style

SANS_FACE, MONO_FACE = "DejaVu Sans,Helvetica,Arial,sans-serif", "DejaVu Sans Mono,Menlo,Consolas,monospace"
"""Font lists for Graphviz, which measures text with the first font that is installed."""

MONO_CHAR_POINTS = 6.8
MAX_TITLE_CHARS, MAX_REMARK_CHARS = 60, 100

STYLE_COLORS: dict[GraphStyle, tuple[str, str]] = {
    "plain": (LIGHT.shared, LIGHT.shared_fill),
    "initial": (LIGHT.shared, LIGHT.shared_fill),
    "trace": (LIGHT.node, LIGHT.node_fill),
    "ending": (LIGHT.soft, LIGHT.line),
    "loop": (LIGHT.bad, LIGHT.bad_fill),
    "inevitable": (LIGHT.warn, LIGHT.warn_fill),
    "bad": (LIGHT.bad, LIGHT.bad_fill),
    "fault": (LIGHT.bad, LIGHT.bad_fill),
    "open": (LIGHT.shared, LIGHT.ground),
}
"""The border color and title background for each node style."""


def trace_graph_to_dot(trace: Trace, graph: StateGraph) -> str:
    """Render the state graph around a trace as DOT, titled with the trace's headline."""
    return graph_to_dot(graph, headline=f"{VERDICT_MARKS[trace_style(trace)]} {trace_headline(trace)}")


def graph_to_dot(graph: StateGraph, *, headline: str = "") -> str:
    """Render a state graph as DOT, titled with `headline` or else with the model.

    Node IDs are s1, s2, … for states, g1, … for merged states and f1, … for failed steps; s1_others counts the side
    branches of s1. A node shows the variables that vary, and its tooltip the full state. For further processing, use
    JSON or GraphML instead.
    """
    drawing = build_drawing(graph)
    spacing = "ranksep=0.12, nodesep=0.4" if drawing.is_path else "ranksep=0.4, nodesep=0.35"
    # The states of a path share one width, so that their numbers and side branches line up.
    longest = max((len(text) for node in drawing.nodes for text, _ in node.lines), default=0)
    path_width = round(max(longest, 42) * MONO_CHAR_POINTS) + 10 if drawing.is_path else None
    lines = [
        "// back edges are written from head to tail, with dir=back",
        "digraph states {",
        f"  graph [label=<{_title_table(drawing, headline)}>, labelloc=t, rankdir=TB, {spacing}]",
        f'  graph [fontname="{SANS_FACE}", bgcolor="{LIGHT.ground}", pad=0.2]',
        f'  node [shape=box, margin=0, width=0, height=0, fontname="{MONO_FACE}", fontsize=11]',
        f'  edge [fontname="{MONO_FACE}", fontsize=10, fontcolor="{LIGHT.soft}", arrowsize=0.7]',
        f'  edge [color="{LIGHT.shared}"]',
        "",
        *(_node_statement(node, path_width) for node in drawing.nodes),
        *(_side_branch_statement(node) for node in drawing.nodes if node.omitted_steps),
        "",
        *(_edge_statement(edge, is_path=drawing.is_path) for edge in drawing.edges),
        "}",
        "",
    ]
    return "\n".join(lines)


def _title_table(drawing: GraphDrawing, headline: str) -> str:
    """Return an HTML-like table with the title, the remarks and a legend of the styles in use."""
    cells = "".join(
        f'{_legend_swatch(style)}<TD ALIGN="LEFT">{_escape_html_label(LEGEND[style])}  </TD>'
        for style in drawing.legend_styles
    )
    lines = [drawing.title, *drawing.remarks] if headline else drawing.remarks
    remarks = "<BR/>".join(_wrap_html(remark, MAX_REMARK_CHARS) for remark in lines)
    title = f'<FONT POINT-SIZE="15"><B>{_wrap_html(headline or drawing.title, MAX_TITLE_CHARS)}</B></FONT>'
    small = f'POINT-SIZE="10" COLOR="{LIGHT.soft}"'
    rows = f"<TR><TD>{title}</TD></TR><TR><TD><FONT {small}>{remarks}</FONT></TD></TR>"
    if cells:
        rows += (
            f'<TR><TD><FONT {small}><TABLE BORDER="0" CELLBORDER="0" CELLSPACING="4" CELLPADDING="1">'
            f"<TR><TD></TD>{cells}<TD></TD></TR></TABLE></FONT></TD></TR>"
        )
    return f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="2">{rows}</TABLE>'


def _wrap_html(text: str, width: int) -> str:
    return "<BR/>".join(map(_escape_html_label, textwrap.wrap(text, width, break_on_hyphens=False)))


def _legend_swatch(style: GraphStyle) -> str:
    border, fill = STYLE_COLORS[style]
    dashed = ' STYLE="DASHED"' if style in ("fault", "open") else ""
    size = 'FIXEDSIZE="TRUE" WIDTH="22" HEIGHT="14" CELLPADDING="0"'
    return f'<TD BORDER="{1 if style == "open" else 2}" COLOR="{border}" BGCOLOR="{fill}"{dashed} {size}></TD>'


def _node_statement(node: DrawnNode, path_width: int | None) -> str:
    border, fill = STYLE_COLORS[node.style]
    violated = "".join(f'   <FONT COLOR="{LIGHT.bad}">{_escape_html_label(text)}</FONT>' for text in node.violates)
    title = f'<FONT FACE="{SANS_FACE}"><B>{_escape_html_label(node.title)}{violated}</B></FONT>'
    cell = 'TD ALIGN="LEFT"' if path_width is None else f'TD ALIGN="LEFT" WIDTH="{path_width}"'
    rows = f'<TR><{cell} BGCOLOR="{fill}">{title}</TD></TR>' if node.title or violated else ""
    if node.lines:
        body = "".join(f'{_html_line(*line)}<BR ALIGN="LEFT"/>' for line in node.lines)
        rows += f'<TR><{cell} BALIGN="LEFT">{body}</TD></TR>'
    if path_width is not None and node.step is not None:
        # A number beside the text needs less height than a title row.
        number = f'<TD ROWSPAN="{rows.count("<TR>") or 1}" BGCOLOR="{fill}" WIDTH="26"><B>{node.step}</B></TD>'
        rows = (rows or f"<TR><{cell}></TD></TR>").replace("<TR>", f"<TR>{number}", 1)
    label = f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="4">{rows or "<TR><TD></TD></TR>"}</TABLE>'
    attrs = [f'color="{border}"', f"penwidth={1 if node.style in ('plain', 'initial') else 2}"]
    if path_width is not None:
        attrs += ["group=path", "margin=0.02"]
    if node.style == "fault" or node.has_hidden_steps:
        attrs.append("style=dashed")
    return f"  {node.id} [label=<{label}>, {', '.join(attrs)}, tooltip={_quote_tooltip(node.tooltip)}]"


def _side_branch_statement(node: DrawnNode) -> str:
    """Return a dashed arrow from `node` to a note beside it that counts the steps that are not drawn."""
    total, *actions = map(_escape_html_label, node.omitted_steps)
    text = "".join(f'{line}<BR ALIGN="LEFT"/>' for line in (f"<B>{total}</B>", *actions))
    style = f'shape=plaintext, margin=0.04, fontsize=10, fontcolor="{LIGHT.soft}"'
    note = f"{node.id}_others"
    return f"  {{ rank=same; {note} [label=<{text}>, {style}]; {node.id} -> {note} [style=dashed] }}"


def _edge_statement(edge: DrawnEdge, *, is_path: bool) -> str:
    # Pad with a no-break space, because browsers strip ordinary leading spaces.
    label = '"' + "".join(f"\N{NO-BREAK SPACE}{_escape_dot(line)} \\l" for line in edge.lines) + '"'
    attrs = ["weight=8"] if edge.style == "trace" else []
    # Reverse back edges, so that Graphviz ranks the nodes by depth despite cycles.
    tail, head = (edge.target, edge.source) if edge.is_back else (edge.source, edge.target)
    attrs += ["dir=back"] if edge.is_back else []
    if is_path and (edge.is_back or edge.source == edge.target):
        # Loops go on the left, because the side branches are on the right.
        attrs += ["tailport=w", "headport=w"]
    if edge.style != "plain":
        border = STYLE_COLORS[edge.style][0]
        attrs += [f'color="{border}"', f'fontcolor="{border}"', "penwidth=2"]
    if edge.style == "fault" or edge.lines == (STUTTER_LABEL,):
        attrs.append("style=dashed")
    tooltip = _quote_tooltip(edge.tooltip)
    attr_list = ", ".join([f"label={label}", *attrs, f"tooltip={tooltip}", f"labeltooltip={tooltip}"])
    return f"  {tail} -> {head} [{attr_list}]"


def _html_line(text: str, is_changed: bool) -> str:
    # Ordinary leading spaces would be stripped.
    spaces = len(text) - len(text.lstrip(" "))
    html = "&#160;" * spaces + _escape_html_label(text[spaces:])
    return f"<B>{html}</B>" if is_changed else html


def _escape_html_label(text: str) -> str:
    # Graphviz expands escapes such as \N, the node's name, in HTML-like labels too.
    escaped = escape_html(text).replace("\\", "\\\\")
    # It rejects a label in which a text consists of closing brackets.
    return escaped if escaped.strip("]") else escaped.replace("]", "&#93;")


def _escape_dot(text: str) -> str:
    # Graphviz also decodes HTML entities in quoted strings.
    return escape_html(text, quote=False).replace("\\", "\\\\").replace('"', '\\"')


def _quote_tooltip(text: str) -> str:
    """Return `text` as a DOT string literal. Graphviz processes the backslashes of a tooltip twice."""
    return '"' + _escape_dot(text.replace("\\", "\\\\")).replace("\n", "\\n") + '"'
