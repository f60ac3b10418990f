"""The picture of a state graph in Graphviz' language."""

from __future__ import annotations

from quorate.analyses.show.results import StateGraph
from quorate.data.trace import Trace
from quorate_reports.diagrams.palette import LIGHT
from quorate_reports.diagrams.state_graph.labels import (
    LEGEND,
    WIDEST,
    DrawnEdge,
    DrawnNode,
    GraphDrawing,
    Look,
    drawing,
)
from quorate_reports.diagrams.text_spans import escape, folded
from quorate_reports.text.wording import GOOD_KINDS, claim

FACE, MONO_FACE = "DejaVu Sans,Helvetica,Arial,sans-serif", "DejaVu Sans Mono,Menlo,Consolas,monospace"
"""Graphviz measures its texts with the first font that it has."""

COLOURS: dict[Look, tuple[str, str]] = {
    "plain": (LIGHT.shared, LIGHT.shared_fill),
    "initial": (LIGHT.shared, LIGHT.shared_fill),
    "trace": (LIGHT.node, LIGHT.node_fill),
    "ending": (LIGHT.soft, LIGHT.line),
    "loop": (LIGHT.bad, LIGHT.bad_fill),
    "bad": (LIGHT.bad, LIGHT.bad_fill),
    "fault": (LIGHT.bad, LIGHT.bad_fill),
    "open": (LIGHT.shared, LIGHT.ground),
}
"""The border and the fill of the title of each kind of node."""


def failure_to_dot(trace: Trace, graph: StateGraph) -> str:
    """The state graph around a trace as DOT, under what the trace shows."""
    return graph_to_dot(graph, claim=f"{'✓' if trace.kind in GOOD_KINDS else '✗'} {claim(trace)}")


def graph_to_dot(graph: StateGraph, *, claim: str = "") -> str:
    """A state graph as DOT: nodes s1, s2, … for states, g1, … for merged ones, f1, … for steps that fail.

    A node shows what differs among states, its tooltip all of the state. It is for drawing: programs that want the
    graph itself take JSON or GraphML. The title is the model, or a `claim`.
    """
    drawn = drawing(graph)
    lines = [
        "// an arrow that leads up is written from its head to its tail, with dir=back",
        "digraph states {",
        f"  graph [label=<{_heading(drawn, claim)}>, labelloc=t, rankdir=TB, ranksep=0.4, nodesep=0.35]",
        f'  graph [fontname="{FACE}", bgcolor="{LIGHT.ground}", pad=0.2]',
        f'  node [shape=box, margin=0, width=0, height=0, fontname="{MONO_FACE}", fontsize=11]',
        f'  edge [fontname="{MONO_FACE}", fontsize=10, fontcolor="{LIGHT.soft}", arrowsize=0.7]',
        f'  edge [color="{LIGHT.shared}"]',
        "",
        *(_node(node) for node in drawn.nodes),
        "",
        *(_edge(arrow) for arrow in drawn.arrows),
        "}",
        "",
    ]
    return "\n".join(lines)


def _heading(drawn: GraphDrawing, claim: str) -> str:
    """The title, and under it the legend of what occurs."""
    cells = "".join(f'{_sample(look)}<TD ALIGN="LEFT">{escape(LEGEND[look])}  </TD>' for look in drawn.looks)
    told = [drawn.title, *drawn.remarks] if claim else drawn.remarks
    remarks = "<BR/>".join(escape(remark) for remark in told)
    title = f'<FONT POINT-SIZE="15"><B>{escape(claim or drawn.title)}</B></FONT>'
    small = f'POINT-SIZE="10" COLOR="{LIGHT.soft}"'
    rows = f"<TR><TD>{title}</TD></TR><TR><TD><FONT {small}>{remarks}</FONT></TD></TR>"
    if cells:
        rows += (
            f'<TR><TD><FONT {small}><TABLE BORDER="0" CELLBORDER="0" CELLSPACING="4" CELLPADDING="1">'
            f"<TR><TD></TD>{cells}<TD></TD></TR></TABLE></FONT></TD></TR>"
        )
    return f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="2">{rows}</TABLE>'


def _sample(look: Look) -> str:
    border, fill = COLOURS[look]
    dashed = ' STYLE="DASHED"' if look in ("fault", "open") else ""
    size = 'FIXEDSIZE="TRUE" WIDTH="22" HEIGHT="14" CELLPADDING="0"'
    return f'<TD BORDER="{1 if look == "open" else 2}" COLOR="{border}" BGCOLOR="{fill}"{dashed} {size}></TD>'


def _node(node: DrawnNode) -> str:
    border, fill = COLOURS[node.look]
    broken = "".join(f'   <FONT COLOR="{LIGHT.bad}">{escape(text)}</FONT>' for text in node.violates)
    title = f'<FONT FACE="{FACE}"><B>{escape(node.title)}{broken}</B></FONT>'
    rows = f'<TR><TD ALIGN="LEFT" BGCOLOR="{fill}">{title}</TD></TR>' if node.title or broken else ""
    if node.lines:
        body = "".join(f'{_line(*line)}<BR ALIGN="LEFT"/>' for line in node.lines)
        rows += f'<TR><TD ALIGN="LEFT" BALIGN="LEFT">{body}</TD></TR>'
    if node.others:
        told = "<BR/>".join(escape(line) for line in folded(f"or {', '.join(node.others)}", WIDEST))
        rows += f'<TR><TD ALIGN="LEFT" BALIGN="LEFT"><FONT COLOR="{LIGHT.soft}">{told}</FONT></TD></TR>'
    label = f'<TABLE BORDER="0" CELLBORDER="0" CELLSPACING="0" CELLPADDING="4">{rows or "<TR><TD></TD></TR>"}</TABLE>'
    looks = [f'color="{border}"', f"penwidth={1 if node.look in ('plain', 'initial') else 2}"]
    if node.look == "fault" or node.is_open:
        looks.append("style=dashed")
    return f"  {node.id} [label=<{label}>, {', '.join(looks)}, tooltip={_quoted(node.whole)}]"


def _edge(arrow: DrawnEdge) -> str:
    # spaces that do not break: browsers drop others at the beginning of a text
    label = '"' + "".join(f"\N{NO-BREAK SPACE}{_escaped(line)} \\l" for line in arrow.lines) + '"'
    looks = ["weight=8"] if arrow.look == "trace" else []
    # so that the rows of the picture are in the order of their distance, whatever loops there are
    tail, head = (arrow.target, arrow.source) if arrow.is_back else (arrow.source, arrow.target)
    looks += ["dir=back"] if arrow.is_back else []
    if arrow.look != "plain":
        border = COLOURS[arrow.look][0]
        looks += [f'color="{border}"', f'fontcolor="{border}"', "penwidth=2"]
    if arrow.look == "fault" or arrow.lines == ("for ever",):
        looks.append("style=dashed")
    whole = _quoted(arrow.whole)
    says = ", ".join([f"label={label}", *looks, f"tooltip={whole}", f"labeltooltip={whole}"])
    return f"  {tail} -> {head} [{says}]"


def _line(text: str, is_new: bool) -> str:
    # a space at the beginning of a text would be dropped
    spaces = len(text) - len(text.lstrip(" "))
    inside = "&#160;" * spaces + escape(text[spaces:])
    return f"<B>{inside}</B>" if is_new else inside


def _escaped(text: str) -> str:
    # Graphviz reads entities in quoted texts too
    return escape(text, quote=False).replace("\\", "\\\\").replace('"', '\\"')


def _quoted(text: str) -> str:
    """A text as a DOT string that means just that."""
    return '"' + _escaped(text).replace("\n", "\\n") + '"'
