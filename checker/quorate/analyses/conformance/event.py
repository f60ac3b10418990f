"""Events, which are partially observed steps of a program, and the diagnosis of an event that the model rejects."""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.conformance.id_binding import parse_node_name
from quorate.analyses.conformance.inferred_steps import LogExplanation
from quorate.analyses.conformance.normalize_values import normalize_value
from quorate.data.errors import ParameterError, did_you_mean
from quorate.data.reasons.conformance import (
    ArgumentOutOfType,
    ArgumentsUnavailable,
    NoSuchMessage,
    OrderConflict,
    RejectionReason,
    StateDiffers,
    StepBlocked,
    StepFails,
)
from quorate.data.trace import Data
from quorate.execution.explain_step import Attempt, attempt_step
from quorate.execution.expression_values import show_value
from quorate.execution.ignore_guards import force_step
from quorate.execution.partial_state_match import mismatched_names, mismatched_parts, observation_key, partially_matches
from quorate.execution.state_estimation import MAX_POSSIBLE_STATES
from quorate.execution.step_patterns import resolve_value
from quorate.language.model import Model
from quorate.language.parsing.values import NodeResolver, coerce_or_keep
from quorate.language.state import State, Transition, value_to_data
from quorate.language.types import GivenType, Type, loss_actions, version_types

MAX_STATES_SHOWN = 3
MAX_ENUMERATED_VALUES = 100_000
MAX_CACHED_EVENTS = 10_000
NO_VALUES: Mapping[str, Any] = {}


class Event:
    """An observed step of a program, in the model's terms. Equal observations have the same cache `key`.

    `action` is None if only the state was observed. `arguments` and the resulting `state` may be partial.
    """

    # Not a dataclass, for speed: one event is created per step.
    __slots__ = ("action", "arguments", "key", "line", "state", "text")

    def __init__(
        self,
        line: int,
        action: str | None = None,
        arguments: Mapping[str, Any] = NO_VALUES,
        state: Mapping[str, Any] = NO_VALUES,
        text: str = "",
    ) -> None:
        self.line, self.action, self.arguments, self.state, self.text = line, action, arguments, state, text
        self.key = observation_key((action, arguments, state))

    def normalized(self) -> Event:
        """Return a copy with program objects converted to plain data. Raises ParameterError for an opaque object."""
        return Event(self.line, self.action, normalize_value(self.arguments), normalize_value(self.state), self.text)

    def mismatches(self, state: State) -> list[str]:
        """Return the variables of `state` that contradict the observed state."""
        return list(mismatched_names(state.to_data(), self.state)) if self.state else []

    def matches_args(self, arguments: Mapping[str, Any]) -> bool:
        actual = {name: value_to_data(value) for name, value in arguments.items()}
        return all(name in actual and partially_matches(actual[name], value) for name, value in self.arguments.items())


@dataclass(frozen=True)
class ConformanceFailure:
    """A report of the first `event` that the model forbids, which follows `event_count` accepted events.

    `samples` holds a few of the `state_count` possible states, and `enabled` the steps enabled in the first of them.
    `closest` is the best-matching step, attempted in the state `before`: it is blocked, fails, or reaches a state whose
    `mismatched` variables contradict the observation. If there is no such step, `no_step_reason` explains why.
    `node_id` identifies the node in a per-node check, and `explanation` holds the inferred steps if requested.
    """

    event: Event
    event_count: int
    samples: tuple[Mapping[str, Data], ...]
    state_count: int
    enabled: tuple[str, ...]
    closest: Attempt | None
    mismatched: tuple[str, ...]
    before: State
    no_step_reason: RejectionReason | None = None
    node_id: Hashable = None
    explanation: LogExplanation | None = None

    @property
    def reason(self) -> RejectionReason:
        """The reason that the model forbids the event, derived from the closest step."""
        closest = self.closest
        if self.mismatched:
            state = closest.state if closest is not None and closest.state is not None else self.before
            seen, values = self.event.state, state.to_data()
            return StateDiffers(
                tuple(part for name in self.mismatched for part in mismatched_parts(name, values[name], seen[name]))
            )
        if closest is not None and closest.blocked is not None:
            return StepBlocked(closest.blocked.line())
        if closest is not None and closest.fault is not None:
            return StepFails(closest.fault.message)
        assert self.no_step_reason is not None, "the closest step must be blocked, fail or mismatch"
        return self.no_step_reason


class EventInterpreter:
    """A validator that converts events to the model's values and diagnoses the events that the model rejects."""

    def __init__(self, model: Model, hidden: Sequence[str]) -> None:
        self.model = model
        self.actions = {action.name: action for action in model.actions if action.kind != "init"}
        self.arguments = {name: list(action.arg_types) for name, action in self.actions.items()}
        # The loss action of a network takes the lost message as its argument.
        self.arguments |= {name: ["m"] for name in loss_actions(model.variables)}
        self.parse_node: NodeResolver = parse_node_name
        """The parser for node names. It rejects program ids until the monitor starts binding them."""
        # None marks an event that needs no conversion.
        self._cache: dict[bytes | str, tuple[Mapping[str, Any], Mapping[str, Any]] | None] = {}
        for name in hidden:
            self._require_action(name, "hidden: ")

    def _require_action(self, name: str, prefix: str) -> None:
        if name not in self.arguments:
            hint = did_you_mean(str(name), self.arguments) or f"its actions are {', '.join(self.arguments)}"
            raise ParameterError(f"{prefix}{type(self.model).__name__} has no action {name}", hint=hint)

    def validate_names(self, event: Event) -> None:
        """Raise ParameterError for a name that the model lacks, which would otherwise look like a violation."""
        # A step that code reports directly has no log line.
        prefix = f"line {event.line}: " if event.text else ""
        if event.action is not None:
            self._require_action(event.action, prefix)
            parameters = self.arguments[event.action]
            for name in event.arguments:
                if name not in parameters:
                    hint = did_you_mean(str(name), parameters) or f"its arguments: {', '.join(parameters) or 'none'}"
                    raise ParameterError(f"{prefix}{event.action} has no argument {name}", hint=hint)
            if event.action in self.actions:
                _reject_versions(self.actions[event.action].arg_types, event.arguments, prefix)
        variables = self.model.variables
        for name in event.state:
            if name not in variables:
                hint = did_you_mean(str(name), variables) or f"its variables are {', '.join(variables)}"
                raise ParameterError(f"{prefix}{type(self.model).__name__} has no variable {name}", hint=hint)
        _reject_versions(variables, event.state, prefix)

    def interpret(self, event: Event) -> Event:
        """Return the event with its values converted to the model's types, such as `"1"` to 1.

        A value that cannot be converted is left unchanged, and matches no step. Raises ParameterError for an unknown
        action, argument or variable, and UnboundIdError for a program id.
        """
        if event.key not in self._cache:
            converted = self.convert_values(event, self.parse_node)
            if len(self._cache) >= MAX_CACHED_EVENTS:
                self._cache.clear()
            is_unchanged = observation_key((event.action, *converted)) == event.key
            self._cache[event.key] = None if is_unchanged else converted
        cached = self._cache[event.key]
        return event if cached is None else Event(event.line, event.action, *cached, event.text)

    def convert_values(self, event: Event, parse_node: NodeResolver) -> tuple[Mapping[str, Any], Mapping[str, Any]]:
        """Return an event's arguments and state, coerced to the model's types where possible."""
        data = event.normalized()
        self.validate_names(data)
        kinds = {} if event.action not in self.actions else self.actions[event.action].arg_types
        return _convert(kinds, data.arguments, parse_node), _convert(self.model.variables, data.state, parse_node)

    def validate_values(self, event: Event) -> None:
        """Raise ParameterError for a value outside its type, which indicates a bad log rather than a bad program."""
        kinds = {} if event.action not in self.actions else self.actions[event.action].arg_types
        for types, values in ((kinds, event.arguments), (self.model.variables, event.state)):
            for name, value in values.items():
                if name in types:
                    try:
                        resolve_value(types[name], value)
                    except ParameterError as error:
                        message = f"line {event.line}: {name}: {error.message}"
                        raise ParameterError(message, hint=error.hint) from None

    def _explain_missing_step(self, event: Event) -> RejectionReason:
        action = self.actions.get(event.action or "")
        if action is None or action.message is not None:
            return NoSuchMessage()
        for name, kind in action.arguments.items():
            if name not in event.arguments or kind.cardinality > MAX_ENUMERATED_VALUES:
                continue
            value = event.arguments[name]
            if not any(partially_matches(kind.to_data(v), value) for v in kind.values()):
                return ArgumentOutOfType(value, kind.describe())
        return ArgumentsUnavailable()

    # -- diagnosis

    def diagnose(self, possible: Sequence[State], event: Event, count: int) -> ConformanceFailure:
        """Build the failure report for an event that none of the `possible` states allows."""
        shown, event = possible[:MAX_STATES_SHOWN], event.normalized()
        enabled = [_format_step(step) for step in self.model.successors(shown[0])]
        interpreted = self.interpret(event)
        before, step, mismatched = self._closest_step(possible, interpreted)
        if step is not None and step.state is not None:
            # Earlier states need fewer unreported steps, so report the first one that shows the same mismatch.
            values = {name: step.state[name] for name in mismatched}
            before = next((state for state in possible if all(state[name] == values[name] for name in values)), before)
        counters = {name for name, kind in self.model.variables.items() if isinstance(kind, GivenType)}
        states = tuple({n: value for n, value in state.to_data().items() if n not in counters} for state in shown)
        steps = tuple(dict.fromkeys(enabled))
        reason = self._explain_missing_step(interpreted) if step is None else None
        if step is not None and step.state is not None and not mismatched:
            reason = OrderConflict()
        return ConformanceFailure(event, count, states, len(possible), steps, step, tuple(mismatched), before, reason)

    def _closest_step(self, possible: Sequence[State], event: Event) -> tuple[State, Attempt | None, list[str]]:
        """Return the source state, attempt and mismatched variables of the step that best matches the event: the fewest
        mismatches win, and an enabled step wins a tie against a blocked one."""
        if event.action is None:
            state = min(possible, key=lambda state: len(event.mismatches(state)))
            return state, None, event.mismatches(state)
        candidates: list[tuple[int, State, Attempt, list[str]]] = []
        action = self.actions.get(event.action)
        if action is None:
            return possible[0], None, []
        for state in possible:
            for arguments, before in self.model.choices(action, state):
                if not event.matches_args(arguments):
                    continue
                outcome = attempt_step(self.model, action, arguments, before)
                after = outcome.state or (force_step(self.model, action, arguments, before) if event.state else None)
                mismatched = [] if after is None else event.mismatches(after)
                # The step that would produce the observed state is probably the one that the program took.
                rank = len(mismatched) if after is not None or not event.state else len(event.state) + 1
                candidates.append((rank, state, outcome, mismatched if outcome.state is not None else []))
            has_enabled_step = any(outcome.state is not None for _, _, outcome, _ in candidates)
            if has_enabled_step or len(candidates) > MAX_POSSIBLE_STATES:
                break
        if not candidates:
            return possible[0], None, []
        _, state, outcome, mismatched = min(candidates, key=lambda entry: (entry[0], entry[2].state is None))
        return state, outcome, mismatched


def _reject_versions(kinds: Mapping[str, Type], values: Mapping[str, Any], prefix: str) -> None:
    """Raise ParameterError if a value contains a version number, because model and program number them differently."""
    for name in values:
        for version in version_types(kinds[name]):
            message = (
                f"{prefix}{name} holds {version.noun_phrase()}, which the model numbers differently from the program"
            )
            raise ParameterError(message, hint=f"omit {name}; Quorate infers its value")


def _format_step(step: Transition) -> str:
    return f"{step.action}({', '.join(f'{name}={show_value(value)}' for name, value in step.arguments.items())})"


def _convert(kinds: Mapping[str, Type], values: Mapping[str, Any], parse_node: NodeResolver) -> dict[str, Any]:
    """Coerce each named value to its declared type, keeping values that cannot be coerced."""
    converted = dict(values)
    for name, kind in kinds.items():
        if name in converted:
            converted[name] = coerce_or_keep(kind, converted[name], parse_node)
    return converted
