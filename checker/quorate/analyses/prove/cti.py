"""Counterexamples to induction: replayed natively, looked up among the reachable states, and told what they mean."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from quorate.analyses.prove.reachability import Reachable
from quorate.data.errors import REPORT, InternalError, LoadError
from quorate.data.trace import Trace
from quorate.data.verdict import Induction
from quorate.execution.explain_property import explain_property
from quorate.execution.native_run import Run
from quorate.execution.participants import Participants
from quorate.execution.state_estimation import step_between
from quorate.language.model import Model
from quorate.language.properties.base import Property


def replayed(model: Model, prop: Property, action: str | None, states: Sequence[Mapping[str, Any]]) -> Trace:
    """The run of states, each step found among the native ones, after which the property is false natively (of a
    `@reachable` one: true). With `action` it is a counterexample to induction, whose last step that action takes.

    Raises InternalError if native Python does not agree.
    """
    start, *others = (model.state_from_data(dict(state)) for state in states)
    run = Run(start)
    for number, state in enumerate(others, 1):
        taken = step_between(model, run.last, state, action if number == len(others) else None)
        if taken is None:
            raise InternalError("z3 takes a step that native Python does not", hint=REPORT)
        run = run.then(taken)
    views = [model.at(state) for state in run.states[-2 if prop.kind == "step_invariant" else -1 :]]
    if holds(prop, *views) != (prop.kind == "reachable"):
        raise InternalError(f"native Python and z3 differ about {prop.name} in the last state", hint=REPORT)
    reason = None if prop.kind == "reachable" else explain_property(prop, *views)
    kind = "induction" if action is not None else prop.kind
    return Participants(model).trace(kind, prop.name, run, reason=reason)


def holds(prop: Property, *views: Any) -> bool:
    """Whether a property is true natively; one whose evaluation fails is not."""
    try:
        return bool(prop(*views))
    except Exception:  # noqa: BLE001 - whatever the model's own text raises
        return False


def explained(
    model: Model, prop: Property, action: str, trace: Trace, reachable: Reachable | None, others: Sequence[Property]
) -> Induction:
    """What a counterexample to induction means. `others` are the invariants that were not among the hypotheses."""
    first = model.state_from_data(dict(trace.steps[0].state))
    contradicts = tuple(other.name for other in others if not holds(other, model.at(first)))
    found: bool | None = None
    # z3 may choose bounds so large that the states cannot be packed, or that an @init fails
    with suppress(LoadError):
        if reachable is not None:
            found = first in reachable or (False if reachable.complete else None)
    return Induction(prop.name, action, trace, found, contradicts)
