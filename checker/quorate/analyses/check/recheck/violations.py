"""Violations of safety in plain Python."""

from collections.abc import Sequence
from typing import NamedTuple

from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.execution.conditions import ConditionError
from quorate.language.processes.declarations import DONE, ProcessLabel
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import MapValue


class SafetyClaims(NamedTuple):
    """What a search reports of every reachable state."""

    properties: Sequence[Property]
    has_no_deadlock: bool
    has_no_failure: bool

    def find_violation(self, space: LazyStateSpace, state: State) -> str | None:
        """Check a state and its steps, and describe the first violation."""
        for prop in self.properties:
            dropped = space.successors(state).dropped
            targets: list[State | None] = (
                [*space.targets(state), *dropped] if prop.is_step_invariant else [None, *dropped]
            )
            for target in targets:
                if (violation := _check_property(space, prop, state, target)) is not None:
                    return violation
        failure = space.successors(state).failure
        late_bound = space.model._meta.late_bound
        # In a transient state, the search need not try the steps that `late=` would prune.
        if failure is not None and self.has_no_failure and not (late_bound and late_bound.is_transient(state)):
            return f"{failure.action} fails ({failure.message})"
        return "there is a deadlock" if self.has_no_deadlock and _is_deadlock(space, state) else None

    def find_initial_violation(self, space: LazyStateSpace) -> str | None:
        """Check the initial states that a constraint drops."""
        for state in space.dropped_initial_states():
            for prop in self.properties:
                if prop.kind == "invariant" and (violation := _check_property(space, prop, state, None)) is not None:
                    return violation
        return None


def _check_property(space: LazyStateSpace, prop: Property, state: State, target: State | None) -> str | None:
    """Evaluate a property at the end of a step to `target`, or else in `state`."""
    states = [state] if target is None else [state, target]
    try:
        if not space.holds(prop, *states[-1 - prop.is_step_invariant :]):
            return f"{prop.name} is violated"
    except ConditionError as error:
        return f"{error.fault.action} fails ({error.fault.message})"
    return None


def _is_deadlock(space: LazyStateSpace, state: State) -> bool:
    """Return True if a state has no step, unless the model has processes and all of them are done."""
    successors = space.successors(state)
    if successors.steps or successors.pruned or successors.postponed or successors.failure:
        return False
    cells = (cell for value in state._values for cell in (value.values() if isinstance(value, MapValue) else [value]))
    labels = [cell for cell in cells if isinstance(cell, ProcessLabel)]
    return not labels or any(label != DONE for label in labels)
