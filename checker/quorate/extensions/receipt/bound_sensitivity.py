"""A short search beyond a model's bounds, to detect invariants that hold only because a bound prunes the violation."""

import time
from collections import deque
from collections.abc import Sequence

from quorate.execution.conditions import ConditionError, condition_holds
from quorate.execution.step_outcomes import StepCutOff, classify_step
from quorate.extensions.receipt.receipt_findings import HiddenByBound
from quorate.language.actions import ignoring_bounds
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition

MAX_EXPANDED_STATES = 3000
"""The state limit of the search, which runs in native Python at a few thousand steps per second."""
MAX_SECONDS = 5.0


def find_hidden_violation(model: Model) -> HiddenByBound | None:
    """Return a violated invariant or assertion a few steps beyond a `within` or `@constraint` bound, or None. Both
    must hold within the bounds. Other runtime errors are ignored, because a bound exists to avoid them."""
    invariants = [prop for prop in model._meta.model_properties() if prop.is_any_invariant]
    deadline = time.perf_counter() + MAX_SECONDS
    # Each state is paired with the bound it is beyond, or "". Crossings go first, because no search has covered them.
    frontier = deque(
        (state, _exceeded_bound(model, Transition("init", {}, state))) for state in iter_initial_states(model)
    )
    visited = {state for state, _ in frontier}
    for _ in range(MAX_EXPANDED_STATES):
        if not frontier or time.perf_counter() > deadline:
            break
        state, bound = frontier.popleft()
        for new, crossed in _unbounded_successors(model, state, bound):
            if new is None:
                return HiddenByBound("assertions", crossed)
            violated = next((prop for prop in invariants if crossed and _is_violated(model, prop, state, new)), None)
            if violated is not None:
                return HiddenByBound(violated.name, crossed)
            if new not in visited:
                visited.add(new)
                (frontier.appendleft if crossed and not bound else frontier.append)((new, crossed))
    return None


def _unbounded_successors(model: Model, state: State, bound: str) -> Sequence[tuple[State | None, str]]:
    """Return a state's successors, ignoring the model's bounds. Pair each with the bound that it exceeds, or "".
    The successor is None for a step that fails an assertion beyond a bound."""
    pruned = {} if bound else {_step_key(step): step for step in model._interpreter.transitions(state) if step.cut}
    with ignoring_bounds():
        steps = list(model._interpreter.transitions(state))
    successors: list[tuple[State | None, str]] = []
    for step in steps:
        cut = pruned.get(_step_key(step))
        crossed = bound if cut is None else _exceeded_bound(model, cut)
        if step.state is not None:
            successors.append((step.state, crossed or _exceeded_bound(model, step)))
        elif crossed and step.fault is not None and step.fault.kind == "assert":
            successors.append((None, crossed))
    return successors


def _step_key(step: Transition) -> tuple[str, str]:
    return step.action, repr(step.arguments)


def _exceeded_bound(model: Model, step: Transition) -> str:
    """Return the source of the `within` or the name of the constraint that prunes a step, or "". A constraint that is
    undefined after the step counts as exceeded."""
    try:
        outcome = classify_step(model, step)
    except ConditionError as error:
        return error.name
    if not isinstance(outcome, StepCutOff):
        return ""
    return outcome.constraint or ("" if step.span is None else step.span.text())


def _is_violated(model: Model, prop: Property, old: State, new: State) -> bool:
    states = (new,) if prop.kind == "invariant" else (old, new)
    try:
        return not condition_holds(prop, *map(model._interpreter.at, states))
    except ConditionError:
        # A property may be undefined on states beyond the bounds.
        return False
