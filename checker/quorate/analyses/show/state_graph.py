"""The state graph of a model: all states, those around a counterexample, or groups of states."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from quorate.analyses.show.graph_annotations import Marks
from quorate.analyses.show.nodes_and_edges import merged, single
from quorate.analyses.show.results import StateGraph
from quorate.compiler.build import Build, build_of
from quorate.data.trace import Trace
from quorate.execution.state_expression import StateExpression
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.search.interpreted_search import NativeSearch, TooLargeError

MOST_STATES = 20_000
"""How many states are kept if nothing else is said."""
MOST_AROUND = 16
"""How many states a picture of a failure may have. With more, it shows the way there alone."""


def state_graph(
    model: Model | type[Model],
    *,
    group_by: Sequence[str] = (),
    around: Trace | None = None,
    radius: int = 1,
    max_states: int = MOST_STATES,
    interrupted: Callable[[], bool] = lambda: False,
    cache_dir: Path | None = None,
) -> StateGraph:
    """The reachable states of a model and the steps between them, found by running its own methods.

    With `around` only the states of that trace, and those that at most `radius` steps lead to from them. With
    `group_by`, expressions of the modelling language in which the model is `m`, states in which they all have the same
    values are merged. Properties of runs are checked too, and the loops of their lassos are marked; what that compiles
    is kept in `cache_dir`, as by `check`.

    Raises LoadError for a model that does not compile, `TooLargeError` for one with more than `max_states` states,
    UsageError for an expression or a trace that does not fit the model, KeyboardInterrupt.
    """
    build = build_of(model, cache_dir)
    model = build.model
    # all mistakes of the text at once, before anything of it is run
    build.system()
    keys = [StateExpression(model, text) for text in group_by]
    search = NativeSearch(model, max_states, interrupted)
    notes: tuple[str, ...] = ()
    if around is None:
        marks = Marks(search.whole())
        lassos, notes = _lassos(build, interrupted)
        for trace in lassos:
            marks.lasso(trace, model)
    else:
        marks = _around(search, around, radius)
    nodes, edges = merged(marks, keys) if keys else single(marks)
    return StateGraph(
        model=type(model).__name__,
        parameters=model.parameter_values,
        nodes=nodes,
        edges=edges,
        group_by=tuple(group_by),
        lassos=tuple(dict.fromkeys(marks.lassos)),
        around=None if around is None else around.property or around.kind,
        radius=None if around is None else radius,
        notes=notes,
        hidden=hidden_variables(model),
    )


def failure_graph(model: Model, trace: Trace) -> StateGraph:
    """The states of a trace that was just found, with those one step away if there are few. It takes milliseconds.

    Raises UsageError for a trace that is not one of the model's.
    """
    search = NativeSearch(model, max(MOST_AROUND, len(trace.steps)), lambda: False)
    radius = 1
    try:
        marks = _around(search, trace, radius)
    except TooLargeError:
        radius = 0
        marks = _around(search, trace, radius)
    nodes, edges = single(marks)
    lassos, around = tuple(dict.fromkeys(marks.lassos)), trace.property or trace.kind
    found = StateGraph(trace.model, trace.parameters, nodes, edges, lassos=lassos, around=around, radius=radius)
    return replace(found, hidden=trace.hidden)


def _around(search: NativeSearch, trace: Trace, radius: int) -> Marks:
    path = [search.model.state_from_data(step.state) for step in trace.steps]
    marks = Marks(search.around(path, radius))
    marks.trace(trace, search.model)
    return marks


def _lassos(build: Build, interrupted: Callable[[], bool]) -> tuple[list[Trace], tuple[str, ...]]:
    """The counterexamples to the properties of runs, and which of these could not be decided."""
    names = [prop.name for prop in build.model.model_properties() if prop.is_temporal]
    if not names:
        return [], ()
    # the engines are loaded only for a model that needs them
    from quorate.analyses.check.check import check
    from quorate.data.verdict import Inconclusive, Violated

    result = check(build, properties=names, interrupted=interrupted)
    found = [prop for prop in result.properties if prop.name in names]
    unknown = [prop.name for prop in found if isinstance(prop.verdict, Inconclusive)]
    notes = (f"whether {', '.join(unknown)} is violated is not known, so no lasso of it is marked",) if unknown else ()
    return [prop.verdict.trace for prop in found if isinstance(prop.verdict, Violated)], notes
