"""Rendering of a state graph in the Graphviz DOT language."""

from __future__ import annotations

from quorate.analyses.show.results import StateGraph
from quorate.data.trace import Trace
from quorate_reports.diagrams.palette import LIGHT
from quorate_reports.diagrams.state_graph.labels import (
    LEGEND,
    MAX_LINE_CHARS,
    STUTTER_LABEL,
    DrawnEdge,
    DrawnNode,
    GraphDrawing,
    GraphStyle,
    build_drawing,
)
from quorate_reports.diagrams.text_spans import escape_html, wrap_label
from quorate_reports.text.wording import WITNESS_KINDS, trace_headline

SANS_FACE, MONO_FACE = "DejaVu Sans,Helvetica,Arial,sans-serif", "DejaVu Sans Mono,Menlo,Consolas,monospace"
"""Font lists for Graphviz, which measures text with the first font that is installed."""

STYLE_COLORS: dict[GraphStyle, tuple[str, str]] = {
    "plain": (LIGHT.shared, LIGHT.shared_fill),
    "initial": (LIGHT.shared, LIGHT.shared_fill),
    "trace": (LIGHT.node, LIGHT.node_fill),
    "ending": (LIGHT.soft, LIGHT.line),
    "loop": (LIGHT.bad, LIGHT.bad_fill),
    "bad": (LIGHT.bad, LIGHT.bad_fill),
    "fault": (LIGHT.bad, LIGHT.bad_fill),
    "open": (LIGHT.shared, LIGHT.ground),
}
"""The border color and title background for each node style."""


def trace_graph_to_dot(trace: Trace, graph: StateGraph) -> str:
    """Render the state graph around a trace as DOT, titled with the trace's headline."""
    return graph_to_dot(graph, headline=f"{'✓' if trace.kind in WITNESS_KINDS else '✗'} {trace_headline(trace)}")


def graph_to_dot(graph: StateGraph, *, headline: str = "") -> str:
    """Render a state graph as DOT, titled with `headline` or else with the model.

    Node IDs are s1, s2, … for states, g1, … for merged states and f1, … for failed steps. A node shows the variables
    that vary, and its tooltip the full state. For further processing, use JSON or GraphML instead.
    """
    drawing = build_drawing(graph)
    lines = [
        "// back edges are written from head to tail, with dir=back",
        "digraph states {",
        f"  graph [label=<{_title_table(drawing, headline)}>, labelloc=t, rankdir=TB, ranksep=0.4, nodesep=0.35]",
        f'  graph [fontname="{SANS_FACE}", bgcolor="{LIGHT.ground}", pad=0.2]',
        f'  node [shape=box, margin=0, width=0, height=0, fontname="{MONO_FACE}", fontsize=11]',
        f'  edge [fontname="{MONO_FACE}", fontsize=10, fontcolor="{LIGHT.soft}", arrowsize=0.7]',
        f'  edge [color="{LIGHT.shared}"]',
        "",
        *(_node_statement(node) for node in drawing.nodes),
        "",
        *(_edge_statement(edge) for edge in drawing.edges),
        "}",
        "",
    ]
    return "\n".join(lines)


def _title_table(drawing: GraphDrawing, headline: str) -> str:
    """Return an HTML-like table with the title, the remarks and a legend of the styles in use."""
    cells = "".join(
        f'{_legend_swatch(style)}<TD ALIGN="LEFT">{escape_html(LEGEND[style])}  </TD>'
        for style in drawing.legend_styles
    )
    lines = [drawing.title, *drawing.remarks] if headline else drawing.remarks
    remarks = "<BR/>".join(escape_html(remark) for remark in lines)
    title = f'<FONT POINT-SIZE="15"><B>{escape_html(headline or drawing.title)}</B></FONT>'
    small = f'POINT-SIZE="10" COLOR="{LIGHT.soft}"'
    rows = f"<TR><TD>{title}</TD></TR><TR><TD><FONT {small}>{remarks}</FONT></TD></TR>"
    if cells:
        rows += (
            f'<TR><TD><FONT {small}><TABLE BORDER="0" CELLBORDER="0" CELLSPACING="4" CELLPADDING="1">'
            f"<TR><TD></TD>{cells}<TD></TD></TR></TABLE></FONT></TD></TR>"
        )
    return f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="2">{rows}</TABLE>'


def _legend_swatch(style: GraphStyle) -> str:
    border, fill = STYLE_COLORS[style]
    dashed = ' STYLE="DASHED"' if style in ("fault", "open") else ""
    size = 'FIXEDSIZE="TRUE" WIDTH="22" HEIGHT="14" CELLPADDING="0"'
    return f'<TD BORDER="{1 if style == "open" else 2}" COLOR="{border}" BGCOLOR="{fill}"{dashed} {size}></TD>'


def _node_statement(node: DrawnNode) -> str:
    border, fill = STYLE_COLORS[node.style]
    violated = "".join(f'   <FONT COLOR="{LIGHT.bad}">{escape_html(text)}</FONT>' for text in node.violates)
    title = f'<FONT FACE="{SANS_FACE}"><B>{escape_html(node.title)}{violated}</B></FONT>'
    rows = f'<TR><TD ALIGN="LEFT" BGCOLOR="{fill}">{title}</TD></TR>' if node.title or violated else ""
    if node.lines:
        body = "".join(f'{_html_line(*line)}<BR ALIGN="LEFT"/>' for line in node.lines)
        rows += f'<TR><TD ALIGN="LEFT" BALIGN="LEFT">{body}</TD></TR>'
    if node.omitted_steps:
        others = "<BR/>".join(
            escape_html(line) for line in wrap_label(f"or {', '.join(node.omitted_steps)}", MAX_LINE_CHARS)
        )
        rows += f'<TR><TD ALIGN="LEFT" BALIGN="LEFT"><FONT COLOR="{LIGHT.soft}">{others}</FONT></TD></TR>'
    label = f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="4">{rows or "<TR><TD></TD></TR>"}</TABLE>'
    attrs = [f'color="{border}"', f"penwidth={1 if node.style in ('plain', 'initial') else 2}"]
    if node.style == "fault" or node.has_hidden_steps:
        attrs.append("style=dashed")
    return f"  {node.id} [label=<{label}>, {', '.join(attrs)}, tooltip={_quote_dot(node.tooltip)}]"


def _edge_statement(edge: DrawnEdge) -> str:
    # Pad with a no-break space, because browsers strip ordinary leading spaces.
    label = '"' + "".join(f"\N{NO-BREAK SPACE}{_escape_dot(line)} \\l" for line in edge.lines) + '"'
    attrs = ["weight=8"] if edge.style == "trace" else []
    # Reverse back edges, so that Graphviz ranks the nodes by depth despite cycles.
    tail, head = (edge.target, edge.source) if edge.is_back else (edge.source, edge.target)
    attrs += ["dir=back"] if edge.is_back else []
    if edge.style != "plain":
        border = STYLE_COLORS[edge.style][0]
        attrs += [f'color="{border}"', f'fontcolor="{border}"', "penwidth=2"]
    if edge.style == "fault" or edge.lines == (STUTTER_LABEL,):
        attrs.append("style=dashed")
    tooltip = _quote_dot(edge.tooltip)
    attr_list = ", ".join([f"label={label}", *attrs, f"tooltip={tooltip}", f"labeltooltip={tooltip}"])
    return f"  {tail} -> {head} [{attr_list}]"


def _html_line(text: str, is_changed: bool) -> str:
    # Ordinary leading spaces would be stripped.
    spaces = len(text) - len(text.lstrip(" "))
    html = "&#160;" * spaces + escape_html(text[spaces:])
    return f"<B>{html}</B>" if is_changed else html


def _escape_dot(text: str) -> str:
    # Graphviz also decodes HTML entities in quoted strings.
    return escape_html(text, quote=False).replace("\\", "\\\\").replace('"', '\\"')


def _quote_dot(text: str) -> str:
    """Return `text` as a DOT string literal."""
    return '"' + _escape_dot(text).replace("\n", "\\n") + '"'
