"""A text summary of a state graph: counts of states and steps by flag, group and action."""

from collections import Counter

from quorate.analyses.show.results import StateGraph, StateNode
from quorate.data.nouns import pluralize
from quorate_reports.diagrams.state_graph.labels import describe_inevitability
from quorate_reports.text.console import BAD, DIM, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.trace import write_model_line
from quorate_reports.text.values import format_value, printable

MAX_ROWS = 40

FLAG_DESCRIPTIONS = {
    "initial": "initial",
    "terminal": "terminal: no action is enabled",
    "still": "still: only stuttering steps are enabled",
    "violating": "violating",
    "loop": "in a loop that violates a temporal property",
    "stays": "where a counterexample stutters forever",
    "trace": "in the trace",
    "cut": "with steps pruned by a bound",
    "hidden": "with steps to states that are not shown",
    "fault": "step failures",
}


def write_graph_summary(page: TextPage, graph: StateGraph, *, reproduce: str | None = None) -> None:
    """Write a graph's size and depth, followed by its counts by flag, by group and by action."""
    write_model_line(page, graph.model, graph.parameters)
    page.line(f"{pluralize(graph.states, 'state')}, {pluralize(graph.steps, 'step')}{_format_scope(graph)}")
    depths = [node.depth for node in graph.nodes if node.depth is not None]
    if depths and graph.around is None:
        page.line(f"at most {pluralize(max(depths), 'step')} from an initial state")
    for remark in describe_inevitability(graph):
        page.line(remark)
    page.blank()
    _write_flag_counts(page, graph)
    if graph.group_by:
        _write_group_table(page, graph)
    _write_action_table(page, graph)
    for note in graph.notes:
        page.line((printable(note), WARN))
    if reproduce is not None:
        page.verbatim(f"reproduce: {reproduce}")


def _format_scope(graph: StateGraph) -> str:
    if graph.around is None:
        return " (the whole reachable state space)"
    near = f"within {pluralize(graph.radius or 0, 'step')} of" if graph.radius else "in"
    return f" {near} the trace to {printable(graph.around)}"


def _write_flag_counts(page: TextPage, graph: StateGraph) -> None:
    totals: Counter[str] = Counter()
    for node in graph.nodes:
        totals.update(node.flags)
    for flag, description in FLAG_DESCRIPTIONS.items():
        if totals[flag]:
            names = sorted({name for node in graph.nodes for name in node.violates}) if flag == "violating" else []
            names = list(graph.lassos) if flag == "loop" else names
            label = f"{description} {', '.join(map(printable, names))}" if flag == "violating" else description
            label = f"{label}: {', '.join(map(printable, names))}" if flag == "loop" else label
            page.line(f"{totals[flag]:>9,}  ", (label, BAD if flag in ("violating", "loop", "fault") else ""))
    if totals:
        page.blank()


def _write_group_table(page: TextPage, graph: StateGraph) -> None:
    groups = sorted((node for node in graph.nodes if node.group is not None), key=lambda node: -node.states)
    rows: list[list[Segment]] = [
        [f"{node.states:,}", _format_flags(node), _format_group_values(node)] for node in groups[:MAX_ROWS]
    ]
    page.table(["states", "of which", ", ".join(map(printable, graph.group_by))], rows, indent=2, align="r")
    if len(groups) > MAX_ROWS:
        page.line(
            (f"and {pluralize(len(groups) - MAX_ROWS, 'more group')}; --format json lists them all", DIM), indent=2
        )
    page.blank()


def _format_flags(node: StateNode) -> Segment:
    bad = {"violating", "loop", "stays"} & node.flags.keys()
    text = ", ".join(flag if number == node.states else f"{number:,} {flag}" for flag, number in node.flags.items())
    return (text, BAD) if bad else text


def _write_action_table(page: TextPage, graph: StateGraph) -> None:
    """Write the number of steps of each action, with a column for failed steps if there are any."""
    taken: Counter[str] = Counter()
    failing: Counter[str] = Counter()
    for edge in graph.edges:
        (failing if "fault" in edge.flags else taken)[edge.label or edge.action] += edge.steps
    names = dict.fromkeys(edge.label or edge.action for edge in graph.edges)
    fail_column = ["fail"] if failing else []
    rows = [[printable(n), f"{taken[n]:,}", *(f"{failing[n]:,}" for _ in fail_column)] for n in names]
    if rows:
        page.table(["action", "steps", *fail_column], rows, indent=2, align=" rr")
        page.blank()


def _format_group_values(node: StateNode) -> str:
    return "; ".join(format_value(value) for value in node.group or ())
