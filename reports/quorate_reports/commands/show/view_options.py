"""What a reader asks to see of a trace: some variables, all of them at every step, expressions beside them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError, nearest
from quorate.data.trace import Data, Fault, Trace
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.trace_model_lookup import model_for
from quorate_reports.text.view import View, clock_of

if TYPE_CHECKING:
    from quorate.language.model import Model


def view_of(
    trace: Trace,
    *,
    only: Sequence[str] = (),
    hide: Sequence[str] = (),
    full: bool = False,
    expressions: Sequence[str] = (),
    model: str | None = None,
    faults: Faults | None = None,
) -> View:
    """The states of a trace with the variables asked for, and the values of expressions.

    `model` names the model that expressions are about, as on the command line, and `faults` its faults (see
    `model_for`). Raises UsageError for a variable that there is not, for an expression outside the modelling language,
    and for a trace that is none of the model's; also what `find_model` raises.
    """
    unseen = {*hide, *trace.hidden} - {*only}
    shown = [{name: step.state[name] for name in step.state if name not in unseen} for step in trace.steps]
    if only:
        shown = [{name: state[name] for name in state if name in only} for state in shown]
    _refuse_unknown(trace, [*only, *hide])
    values: Sequence[Mapping[str, Data]] = [{}] * len(shown)
    if expressions:
        values = list(_evaluated(trace, _model_of(trace, model, faults), expressions))
    states = tuple(dict(state) | dict(more) for state, more in zip(shown, values, strict=True))
    # a timer that was asked for by name is shown as it runs
    return View(states, full, frozenset(values[0]), () if only else clock_of(trace))


def _refuse_unknown(trace: Trace, names: Sequence[str]) -> None:
    known = dict.fromkeys(name for step in trace.steps for name in step.state)
    for name in names:
        if name not in known:
            cure = nearest(name, known) or f"its variables are {', '.join(known)}"
            raise UsageError(f"the trace has no variable {name}", hint=cure)


def _model_of(trace: Trace, spec: str | None, faults: Faults | None) -> Model:
    """The model of a trace at its parameters. Raises UsageError if the user has to name it."""
    return find_faulty(*model_for(trace, spec, faults, cure="--model MODEL"))(**dict(trace.parameters))


def _evaluated(trace: Trace, model: Model, expressions: Sequence[str]) -> Iterator[dict[str, Data]]:
    """The values of expressions in each state of a trace; where one has none, what is the matter."""
    from quorate.execution.state_expression import StateExpression

    compiled = [StateExpression(model, text) for text in expressions]
    for step in trace.steps:
        state = model.state_from_data(step.state)
        found = {expression.text: expression.value(state) for expression in compiled}
        yield {text: f"fails: {value.message}" if isinstance(value, Fault) else value for text, value in found.items()}
