"""Violations of safety in plain Python, and their counterexamples."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.data.property_kinds import TraceKind
from quorate.data.trace import Fault, Trace
from quorate.execution.conditions import ConditionError
from quorate.execution.native_run import Execution
from quorate.execution.plain_python import in_plain_python
from quorate.execution.state_estimation import find_step_between
from quorate.language.processes.declarations import DONE, ProcessLabel
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import MapValue


class PlainViolation(NamedTuple):
    """A violation in `state`, or in its step to `successor`."""

    kind: TraceKind
    state: State
    prop: Property | None = None
    successor: State | None = None
    fault: Fault | None = None

    def __str__(self) -> str:
        if self.fault is not None:
            return f"{self.fault.action} fails ({self.fault.message})"
        return "there is a deadlock" if self.prop is None else f"{self.prop.name} is violated"


class SafetyClaims(NamedTuple):
    """What a search reports of every reachable state."""

    properties: Sequence[Property]
    has_no_deadlock: bool
    has_no_failure: bool

    def find_violation(self, space: LazyStateSpace, state: State) -> PlainViolation | None:
        """Check a state and its steps."""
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
            return PlainViolation("fault", state, fault=failure)
        return PlainViolation("deadlock", state) if self.has_no_deadlock and _is_deadlock(space, state) else None

    def find_initial_violation(self, space: LazyStateSpace) -> PlainViolation | None:
        """Check the initial states that a constraint drops."""
        for state in space.dropped_initial_states():
            for prop in self.properties:
                if prop.kind == "invariant" and (violation := _check_property(space, prop, state, None)) is not None:
                    space.parents[state] = None
                    return violation
        return None


def _check_property(space: LazyStateSpace, prop: Property, state: State, target: State | None) -> PlainViolation | None:
    """Evaluate a property at the end of a step to `target`, or else in `state`."""
    states = [state] if target is None else [state, target]
    try:
        if not space.holds(prop, *states[-1 - prop.is_step_invariant :]):
            return PlainViolation(prop.kind, state, prop, target)
    except ConditionError as error:
        return PlainViolation("fault", state, successor=None if prop.is_step_invariant else target, fault=error.fault)
    return None


def _is_deadlock(space: LazyStateSpace, state: State) -> bool:
    """Return True if a state has no step, unless the model has processes and all of them are done."""
    successors = space.successors(state)
    if successors.steps or successors.pruned or successors.failure:
        return False
    cells = (cell for value in state._values for cell in (value.values() if isinstance(value, MapValue) else [value]))
    labels = [cell for cell in cells if isinstance(cell, ProcessLabel)]
    return not labels or any(label != DONE for label in labels)


def counterexample(space: LazyStateSpace, violation: PlainViolation) -> Trace:
    """Return the execution in plain Python by which the recheck has reached a violation."""
    # Imported lazily, because most rechecks find nothing.
    from quorate.execution.explanation.explain_property import explain_property
    from quorate.execution.explanation.explain_step import attempt_step
    from quorate.execution.trace_building.participants import Participants

    model = in_plain_python(space.model)
    path = [*space.path_to(violation.state), *([] if violation.successor is None else [violation.successor])]
    run = Execution(path[0])
    for _, target in pairwise(path):
        # Equal states may differ in the numbers of their versions, so each step starts from the one before it.
        step = find_step_between(model, run.last_state, target)
        assert step is not None
        run = run.extended(step)
    fault = violation.fault
    for action in model._meta.actions:
        if fault is not None and action.name == fault.action:
            choices = model._interpreter.choices(action, run.last_state)
            fault = next(filter(None, (attempt_step(model, action, *choice).fault for choice in choices)), fault)
    prop = violation.prop
    reason = None
    if prop is not None:
        reason = explain_property(prop, *map(model._interpreter.at, run.last_states(1 + prop.is_step_invariant)))
    trace = Participants(model).trace(violation.kind, prop and prop.name, run, fault, reason)
    return replace(trace, only_in="python")
