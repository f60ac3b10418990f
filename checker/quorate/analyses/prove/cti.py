"""Native replay of solver counterexamples, and diagnosis of counterexamples to induction (CTIs)."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError, LoadError
from quorate.data.trace import Trace
from quorate.data.verdict import Induction
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.native_run import Execution
from quorate.execution.state_estimation import find_step_between
from quorate.execution.trace_building.participants import Participants
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.replay import refuse_extrema

if TYPE_CHECKING:
    from quorate.analyses.prove.reachability import ReachableSet


def replay_trace(model: Model, prop: Property, action: str | None, states: Sequence[Mapping[str, Any]]) -> Trace:
    """Replay z3's states in native Python and return a trace that ends with `prop` false (true if `@reachable`).

    With `action`, the trace is a CTI whose last step is that action. Raises InternalError if native Python disagrees.
    """
    start, *successors = (model._interpreter.state_from_data(dict(state)) for state in states)
    run = Execution(start)
    for index, state in enumerate(successors, 1):
        step = find_step_between(model, run.last_state, state, action if index == len(successors) else None)
        if step is None:
            raise InternalError("z3 found a step that native Python cannot replay", hint=BUG_REPORT_HINT)
        run = run.extended(step)
    views = [model._interpreter.at(state) for state in run.states[-2 if prop.is_step_invariant else -1 :]]
    if holds_natively(prop, *views) != (prop.kind == "reachable"):
        refuse_none_in_extremum(model, prop.name, [prop])
        raise InternalError(f"native Python and z3 disagree on {prop.name} in the last state", hint=BUG_REPORT_HINT)
    reason = None if prop.kind == "reachable" else explain_property(prop, *views)
    kind = "induction" if action is not None else prop.kind
    return Participants(model).trace(kind, prop.name, run, reason=reason)


def refuse_none_in_extremum(model: Model, name: str, properties: Sequence[Property] = ()) -> None:
    """Raise the LoadError of a search if None in `min` or `max` may explain a failure that only z3 sees in the action
    or property `name`."""
    system = ModelBuild(model).system(properties)
    actions = [action for action in system.actions if action.name == name]
    refuse_extrema(system, (*actions, *system.properties, *system.constraints), name)


def holds_natively(prop: Property, *views: Any) -> bool:
    """Evaluate a property in native Python, treating an exception as False."""
    try:
        return condition_holds(prop, *views)
    except ConditionError:
        return False


def diagnose_cti(
    model: Model, prop: Property, action: str, trace: Trace, reachable: ReachableSet | None, others: Sequence[Property]
) -> Induction:
    """Determine whether a CTI's first state is reachable, and which of the unassumed invariants `others` it
    violates."""
    pre_state = model._interpreter.state_from_data(dict(trace.steps[0].state))
    contradicts = tuple(other.name for other in others if not holds_natively(other, model._interpreter.at(pre_state)))
    is_reachable: bool | None = None
    # z3 may choose bounds so large that the states cannot be packed or an @init fails.
    with suppress(LoadError):
        if reachable is not None:
            is_reachable = pre_state in reachable or (False if reachable.is_complete else None)
    return Induction(prop.name, action, trace, is_reachable, contradicts)
