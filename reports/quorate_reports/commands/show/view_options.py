"""The `--only`, `--hide`, `--full` and `--eval` options, which select the values shown for each state of a trace."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError, did_you_mean
from quorate.data.trace import Data, Fault, Trace
from quorate.execution.trace_files.trace_model_lookup import resolve_trace_model
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate_reports.text.view import StateView, elapsed_ticks

if TYPE_CHECKING:
    from quorate.language.model import Model


def build_view(
    trace: Trace,
    *,
    only: Sequence[str] = (),
    hide: Sequence[str] = (),
    full: bool = False,
    expressions: Sequence[str] = (),
    model: str | None = None,
    faults: FaultBudgets | None = None,
) -> StateView:
    """Build a view of a trace with the selected variables and the values of `expressions`.

    `model` and `faults` select the model in which expressions are evaluated (see `resolve_trace_model`). Raises
    UsageError for an unknown variable, an expression outside the modeling language or a trace that does not fit the
    model, and any error of `find_model`.
    """
    hidden = {*hide, *trace.hidden} - {*only}
    shown = [{name: step.state[name] for name in step.state if name not in hidden} for step in trace.steps]
    if only:
        shown = [{name: state[name] for name in state if name in only} for state in shown]
    _require_variables(trace, [*only, *hide])
    values: Sequence[Mapping[str, Data]] = [{}] * len(shown)
    if expressions:
        values = list(_evaluate_expressions(trace, _load_trace_model(trace, model, faults), expressions))
    states = tuple(dict(state) | dict(extra) for state, extra in zip(shown, values, strict=True))
    # With `--only` the view has no clock, so that a selected timer shows each of its ticks.
    return StateView(states, full, frozenset(values[0]), () if only else elapsed_ticks(trace), tuple(only))


def _require_variables(trace: Trace, names: Sequence[str]) -> None:
    variables = dict.fromkeys(name for step in trace.steps for name in step.state)
    for name in names:
        if name not in variables:
            listed = [other for other in variables if not (other in trace.hidden and other.startswith("_"))]
            hint = did_you_mean(name, listed) or f"its variables are {', '.join(listed)}"
            raise UsageError(f"the trace has no variable {name}", hint=hint)


def _load_trace_model(trace: Trace, spec: str | None, faults: FaultBudgets | None) -> Model:
    """Instantiate a trace's model with the trace's parameters. Raises UsageError if the user must name the model."""
    return load_with_faults(*resolve_trace_model(trace, spec, faults, hint="--model MODEL"))(**dict(trace.parameters))


def _evaluate_expressions(trace: Trace, model: Model, expressions: Sequence[str]) -> Iterator[dict[str, Data]]:
    """Yield the values of the expressions in each state of a trace, with an error message for any that fails."""
    from quorate.execution.state_expression import StateExpression

    compiled = [StateExpression(model, text) for text in expressions]
    for step in trace.steps:
        state = model._interpreter.state_from_data(step.state)
        values = {expression.text: expression.evaluate(state) for expression in compiled}
        yield {text: f"fails: {value.message}" if isinstance(value, Fault) else value for text, value in values.items()}
