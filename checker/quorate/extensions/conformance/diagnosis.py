"""Diagnosis of an event that the model rejects: the closest step of the model, and the reason that it does not fit."""

from collections.abc import Callable, Iterator, Sequence
from itertools import islice

from quorate.data.reasons.disabled_step import ArgumentsUnavailable, NoSuchMessage
from quorate.execution.explanation.explain_step import Attempt, attempt_step
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.ignore_guards import force_step
from quorate.execution.partial_state_match import partially_matches
from quorate.extensions.conformance.argument_narrowing import narrow_action
from quorate.extensions.conformance.event import ConformanceFailure, Event, EventInterpreter
from quorate.extensions.conformance.reasons import (
    ArgumentOutOfType,
    CanceledStepObserved,
    OrderConflict,
    RejectionReason,
)
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import GivenType, loss_actions

MAX_STATES_SHOWN = 3
MAX_ENUMERATED_VALUES = 100_000
MAX_CHOICES_TRIED = 10_000
"""The most argument choices that are tried to find the closest step, and to list the enabled steps of one action."""


def diagnose_rejection(
    interpreter: EventInterpreter, possible: Sequence[State], event: Event, count: int, interrupted: Callable[[], bool]
) -> ConformanceFailure:
    """Build the failure report for an event that none of the `possible` states allows. Once `interrupted` returns True,
    the report uses the closest step found so far."""
    model = interpreter.model
    event = event.normalized()
    interpreted = interpreter.interpret(event)
    action = interpreter.actions.get(event.action or "")
    before, step, mismatched = _closest_step(model, action, possible, interpreted, interrupted)
    if step is not None and step.state is not None:
        # Earlier states need fewer unreported steps, so report the first one that shows the same mismatch.
        values = {name: step.state[name] for name in mismatched}
        before = next((state for state in possible if all(state[name] == values[name] for name in values)), before)
    counters = {name for name, kind in model._meta.variables.items() if isinstance(kind, GivenType)}
    samples = tuple(
        {name: value for name, value in state.to_data().items() if name not in counters}
        for state in possible[:MAX_STATES_SHOWN]
    )
    enabled = tuple(dict.fromkeys(_enabled_steps(model, possible[0])))
    reason = _explain_missing_step(action, interpreted) if step is None else None
    if step is not None and step.state is not None and not mismatched:
        reason = OrderConflict()
    return ConformanceFailure(event, count, samples, len(possible), enabled, step, tuple(mismatched), before, reason)


def _closest_step(
    model: Model, action: Action | None, possible: Sequence[State], event: Event, interrupted: Callable[[], bool]
) -> tuple[State, Attempt | None, list[str]]:
    """Return the source state, attempt and mismatched variables of the step that best matches the event: the fewest
    mismatches win, and an enabled step wins a tie against a blocked one."""
    if event.action is None:
        state = min(possible, key=lambda state: len(event.mismatches(state)))
        return state, None, event.mismatches(state)
    if action is None or event.is_cancellation:
        return possible[0], None, []
    narrowed = narrow_action(action, event.arguments)
    candidates: list[tuple[int, State, Attempt, list[str]]] = []
    has_enabled_step = False
    for state in possible:
        matching = (choice for choice in model._interpreter.choices(narrowed, state) if event.matches_args(choice[0]))
        for arguments, before in islice(matching, MAX_CHOICES_TRIED):
            outcome = attempt_step(model, action, arguments, before)
            after = outcome.state or (force_step(model, action, arguments, before) if event.state else None)
            mismatched = [] if after is None else event.mismatches(after)
            # The step that would produce the observed state is probably the one that the program took.
            rank = len(mismatched) if after is not None or not event.state else len(event.state) + 1
            candidates.append((rank, state, outcome, mismatched if outcome.state is not None else []))
            has_enabled_step = has_enabled_step or outcome.state is not None
        if has_enabled_step or len(candidates) >= MAX_CHOICES_TRIED or (candidates and interrupted()):
            break
    if not candidates:
        return possible[0], None, []
    _, state, outcome, mismatched = min(candidates, key=lambda entry: (entry[0], entry[2].state is None))
    return state, outcome, mismatched


def _explain_missing_step(action: Action | None, event: Event) -> RejectionReason:
    if event.is_cancellation:
        return CanceledStepObserved()
    if action is None or action.message is not None:
        return NoSuchMessage()
    for name, kind in action.arguments.items():
        if name not in event.arguments or kind.cardinality > MAX_ENUMERATED_VALUES:
            continue
        value = event.arguments[name]
        if not any(partially_matches(kind.to_data(v), value) for v in kind.values()):
            return ArgumentOutOfType(value, kind.describe())
    return ArgumentsUnavailable()


def _enabled_steps(model: Model, state: State) -> Iterator[str]:
    """Yield the steps that are enabled in a state. An action with too many choices to try appears as `name(…)`."""
    for action in model._meta.actions:
        if action.kind == "init":
            continue
        choices = list(islice(model._interpreter.choices(narrow_action(action, {}), state), MAX_CHOICES_TRIED + 1))
        if len(choices) > MAX_CHOICES_TRIED:
            yield f"possibly {action.name}(…)"
            continue
        steps = (model._interpreter.run_action(action, arguments, before) for arguments, before in choices)
        yield from (_format_step(step) for step in steps if step is not None and step.state is not None)
    for name in loss_actions(model._meta.variables):
        yield from map(_format_step, model._interpreter.transitions(state, only=name))


def _format_step(step: Transition) -> str:
    return f"{step.action}({', '.join(f'{name}={show_value(value)}' for name, value in step.arguments.items())})"
