"""`quorate show MODEL`: the state graph, either complete, grouped by expressions, or limited to a trace's vicinity."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Literal, assert_never, get_args

from quorate.analyses.show.results import StateGraph
from quorate.analyses.show.state_graph import DEFAULT_MAX_STATES, state_graph
from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.data.nouns import pluralize
from quorate.data.quantities import parse_count
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.version_1 import with_current_node_names
from quorate.execution.trace_model import model_for_trace
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate.language.types import NetworkType
from quorate.search.interpreted_search import TooManyStatesError
from quorate_reports.cli.options import shell_command
from quorate_reports.cli.save_trace import default_out_folder
from quorate_reports.commands.show.options import ShowOptions, resolve_format, write_output_file
from quorate_reports.diagrams.state_graph.dot import graph_to_dot
from quorate_reports.diagrams.state_graph.folding import fold_side_branches
from quorate_reports.diagrams.state_graph.graphviz import has_graphviz, render_dot
from quorate_reports.diagrams.state_graph.json import graph_to_graphml, graph_to_json
from quorate_reports.diagrams.state_graph.text import write_graph_summary
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from quorate.data.trace import Trace
    from quorate.language.model import Model

MAX_NODES = 200
"""The default of `--max-nodes`; a drawing with more nodes is unreadable."""

DRAWING_FORMATS = ("svg", "png", "dot")
GraphFormat = Literal["text", "json", "svg", "png", "dot", "graphml"]
GRAPH_FORMATS: tuple[GraphFormat, ...] = get_args(GraphFormat)


class GraphCommand:
    """One invocation of `quorate show MODEL`. The graph goes to `page`, or to a file that is reported on `errors`."""

    def __init__(
        self, options: ShowOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)
        self.format = resolve_format(options, GRAPH_FORMATS)
        self.max_nodes = MAX_NODES if options.max_nodes is None else parse_count(options.max_nodes, "--max-nodes")
        self.max_states = (
            DEFAULT_MAX_STATES if options.max_states is None else parse_count(options.max_states, "--max-states")
        )
        if options.radius is not None and options.around is None:
            raise UsageError("--radius requires --around", hint="add --around TRACE")

    def run(self) -> int:
        trace = None if self.options.around is None else read_trace(self.options.around)
        instance = self._instantiate_model(trace)
        graph = self._build_graph(instance, None if trace is None else with_current_node_names(trace, instance))
        if self.format in DRAWING_FORMATS and graph.radius == 0:
            graph = fold_side_branches(graph)
        content = self._serialize(graph, self._reproduce_command(instance))
        if self.options.out is None:
            self.page.verbatim(content.decode())
            if self.options.format is None:
                self._save_drawing(graph)
        else:
            write_output_file(self.options.out, content)
            nodes, edges = pluralize(len(graph.nodes), "node"), pluralize(len(graph.edges), "edge")
            self.errors.verbatim(f"wrote {self.options.out}: {nodes}, {edges}")
        return 0

    def _save_drawing(self, graph: StateGraph) -> None:
        """Save the graph as SVG (or DOT without Graphviz) and print its path, unless it is too large to read."""
        self.page.blank()
        if self.options.radius is None:
            graph = fold_side_branches(graph)
        if len(graph.nodes) > self.max_nodes:
            self.page.line(f"Too large to draw (more than {self.max_nodes} nodes); merge states with --group-by.")
            return
        suffix = "svg" if has_graphviz() else "dot"
        path = default_out_folder(self.options.subject or "") / f"states.{suffix}"
        dot = graph_to_dot(graph)
        write_output_file(path, render_dot(dot, suffix) if suffix == "svg" else dot.encode(errors="backslashreplace"))
        self.page.verbatim(f"{'Diagram' if suffix == 'svg' else 'Graphviz source'}:  {path}")

    def _instantiate_model(self, trace: Trace | None) -> Model:
        """Instantiate the model with the `-p` values, or with the parameters of the `--around` trace."""
        model = load_with_faults(self.options.subject or "", self.options.faults)
        if trace is None:
            grid = parse_parameters(model, self.options.parameters)
            if grid.swept:
                swept = ", ".join(grid.swept)
                raise UsageError(f"a state graph needs one value per parameter, not a sweep over {swept}")
            return model(**grid.points[0])
        if self.options.parameters:
            raise UsageError("-p cannot be used with --around, which uses the trace's parameters", hint="remove -p")
        return model_for_trace(model(**dict(trace.parameters)), trace)

    def _build_graph(self, instance: Model, trace: Trace | None) -> StateGraph:
        """Build the state graph. Raises UsageError, with suggestions, if it exceeds a size limit."""
        options, is_drawn = self.options, self.format in DRAWING_FORMATS
        draws_states = is_drawn and not options.group_by
        radius = (0 if draws_states else 1) if options.radius is None else options.radius
        # Around a trace, the limit also bounds the search for the inevitable step, whose states are not drawn.
        limit = min(self.max_nodes, self.max_states) if draws_states and trace is None else self.max_states
        build = ModelBuild(instance)
        try:
            graph = state_graph(
                build,
                group_by=options.group_by,
                around=trace,
                radius=radius,
                max_states=limit,
                interrupted=self.interrupted,
            )
        except TooManyStatesError:
            scope = "" if trace is None else f" within {pluralize(radius, 'step')} of the trace"
            option = "--max-nodes" if is_drawn and limit == self.max_nodes else "--max-states"
            raise _too_large_error(f"{limit:,} states{scope}", option, instance, trace) from None
        if is_drawn and len(graph.nodes) > self.max_nodes:
            raise _too_large_error(f"{self.max_nodes:,} nodes", "--max-nodes", instance, trace)
        return graph

    def _serialize(self, graph: StateGraph, reproduce: str) -> bytes:
        match self.format:
            case "json":
                text = graph_to_json(graph, reproduce=reproduce)
            case "graphml":
                text = graph_to_graphml(graph)
            case "dot":
                text = graph_to_dot(graph)
            case "text":
                page = TextPage.in_memory(self.page.width)
                write_graph_summary(page, graph, reproduce=reproduce)
                text = page.text()
            case "svg" | "png":
                return render_dot(graph_to_dot(graph), self.format)
            case _:
                assert_never(self.format)
        return text.encode(errors="backslashreplace")

    def _reproduce_command(self, instance: Model) -> str:
        """Return the command that reproduces this graph, including `--format` so that the reader can change it."""
        # With `--around`, the parameters come from the trace.
        parameters = instance._meta.parameter_values if self.options.around is None else None
        format_args = [] if self.format == "text" else ["--format", self.format]
        return " ".join([shell_command("show", self.options, parameters), *format_args])


def _too_large_error(limit: str, option: str, instance: Model, trace: Trace | None) -> UsageError:
    """Build the error for an oversized graph, with hints on shrinking it or raising the limit."""
    variables = [name for name, kind in instance._meta.variables.items() if not isinstance(kind, NetworkType)]
    merge = f"--group-by m.{variables[0]}" if variables else "--group-by EXPR"
    smaller = "reduce parameters (-p), show only states near a counterexample (--around TRACE)"
    hint = f"merge states ({merge}), {smaller if trace is None else 'reduce --radius'}, or raise {option}"
    return UsageError(f"{type(instance).__name__} has more than {limit}", hint=hint)
