"""`quorate show` for models: their states as a graph, whole, merged, or near a trace."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Literal, TypeAlias, assert_never, get_args

from quorate.analyses.show.results import StateGraph
from quorate.analyses.show.state_graph import MOST_STATES, state_graph
from quorate.data.errors import UsageError
from quorate.language.types import NetworkType
from quorate.search.interpreted_search import TooLargeError
from quorate_reports.cli.faults import find_faulty
from quorate_reports.cli.load_trace import read_trace
from quorate_reports.cli.options import command_line
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.quantities import parse_count
from quorate_reports.cli.save_trace import default_folder
from quorate_reports.commands.show.options import ShowOptions, format_of, write_out
from quorate_reports.diagrams.state_graph.dot import graph_to_dot
from quorate_reports.diagrams.state_graph.graphviz import has_graphviz, render
from quorate_reports.diagrams.state_graph.json import graph_to_graphml, graph_to_json
from quorate_reports.diagrams.state_graph.text import write_graph
from quorate_reports.text.console import TextPage
from quorate_reports.text.wording import count

if TYPE_CHECKING:
    from quorate.data.trace import Trace
    from quorate.language.model import Model

MOST_NODES = 200
"""How many nodes are drawn if nothing else is said: a picture of more cannot be read."""

PICTURES = ("svg", "png", "dot")
GraphFormat: TypeAlias = Literal["text", "json", "svg", "png", "dot", "graphml"]
FORMATS: tuple[GraphFormat, ...] = get_args(GraphFormat)


class GraphCommand:
    """Makes the graph that was asked for. It goes to `page`, or into a file, which is then named on `errors`."""

    def __init__(
        self, options: ShowOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)
        self.format = format_of(options, FORMATS)
        self.max_nodes = MOST_NODES if options.max_nodes is None else parse_count(options.max_nodes, "--max-nodes")
        self.max_states = MOST_STATES if options.max_states is None else parse_count(options.max_states, "--max-states")
        if options.radius is not None and options.around is None:
            raise UsageError("--radius is the distance from a trace", hint="name the trace: --around TRACE")

    def run(self) -> int:
        """Make the graph and write it; the exit code."""
        trace = None if self.options.around is None else read_trace(self.options.around)
        instance = self._instance(trace)
        graph = self._graph(instance, trace)
        content = self._content(graph, self._command(instance))
        if self.options.out is None:
            self.page.verbatim(content.decode())
            if self.options.format is None:
                self._draw(graph)
        else:
            write_out(self.options.out, content)
            nodes, edges = count(len(graph.nodes), "node"), count(len(graph.edges), "edge")
            self.errors.verbatim(f"wrote {self.options.out}: {nodes}, {edges}")
        return 0

    def _draw(self, graph: StateGraph) -> None:
        """Save a drawing beside the text, if it is small enough to be read, and name it."""
        self.page.blank()
        if len(graph.nodes) > self.max_nodes:
            self.page.line(f"More than {self.max_nodes} are too many for a picture: --group-by merges states.")
            return
        kind = "svg" if has_graphviz() else "dot"
        path = default_folder(self.options.subject or "") / f"states.{kind}"
        dot = graph_to_dot(graph)
        write_out(path, render(dot, kind) if kind == "svg" else dot.encode(errors="backslashreplace"))
        self.page.verbatim(f"{'As a picture' if kind == 'svg' else 'For graphviz'}:  {path}")

    def _instance(self, trace: Trace | None) -> Model:
        """The model at the parameters that were given, or at those of the trace."""
        model = find_faulty(self.options.subject or "", self.options.faults)
        if trace is None:
            points = parse_points(model, self.options.parameters)
            if points.swept:
                swept = ", ".join(points.swept)
                raise UsageError(f"a graph takes one value of each parameter, not a sweep over {swept}")
            return model(**points.points[0])
        if self.options.parameters:
            raise UsageError("--around has the parameters of its trace", hint="leave out -p")
        return model(**dict(trace.parameters))

    def _graph(self, instance: Model, trace: Trace | None) -> StateGraph:
        """The graph. Raises UsageError, with what can be done, if it is too large."""
        options, is_drawn = self.options, self.format in PICTURES
        radius = 1 if options.radius is None else options.radius
        limit = min(self.max_nodes, self.max_states) if is_drawn and not options.group_by else self.max_states
        try:
            graph = state_graph(
                instance,
                group_by=options.group_by,
                around=trace,
                radius=radius,
                max_states=limit,
                interrupted=self.interrupted,
            )
        except TooLargeError:
            where = "" if trace is None else f" within {count(radius, 'step')} of the trace"
            option = "--max-nodes" if is_drawn and limit == self.max_nodes else "--max-states"
            raise _too_large(f"{limit:,} states{where}", option, instance, trace) from None
        if is_drawn and len(graph.nodes) > self.max_nodes:
            raise _too_large(f"{self.max_nodes:,} nodes", "--max-nodes", instance, trace)
        return graph

    def _content(self, graph: StateGraph, reproduce: str) -> bytes:
        """The graph in the format that was asked for."""
        match self.format:
            case "json":
                text = graph_to_json(graph, reproduce=reproduce)
            case "graphml":
                text = graph_to_graphml(graph)
            case "dot":
                text = graph_to_dot(graph)
            case "text":
                page = TextPage.in_memory(self.page.width)
                write_graph(page, graph, reproduce=reproduce)
                text = page.text()
            case "svg" | "png":
                return render(graph_to_dot(graph), self.format)
            case _:
                assert_never(self.format)
        return text.encode(errors="backslashreplace")

    def _command(self, instance: Model) -> str:
        """The command line that does this again, with the format, which its reader may want to change."""
        # a trace has the parameters
        parameters = instance.parameter_values if self.options.around is None else None
        form = [] if self.format == "text" else ["--format", self.format]
        return " ".join([command_line("show", self.options, parameters), *form])


def _too_large(what: str, option: str, instance: Model, trace: Trace | None) -> UsageError:
    """That a graph is too large, and what can be done about it."""
    variables = [name for name, kind in instance.variables.items() if not isinstance(kind, NetworkType)]
    merge = f"--group-by m.{variables[0]}" if variables else "--group-by EXPR"
    smaller = "smaller parameters (-p), the surroundings of a counterexample (--around TRACE)"
    cures = f"merge states ({merge}), {smaller if trace is None else 'a smaller --radius'}, or more with {option} N"
    return UsageError(f"{type(instance).__name__} has more than {what}", hint=f"try one of these: {cures}")
