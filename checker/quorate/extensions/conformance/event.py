"""Events, which are partially observed steps of a program, and their conversion to the model's values."""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from quorate.data.errors import ParameterError, did_you_mean
from quorate.data.reasons.disabled_step import StepBlocked
from quorate.data.trace import Data
from quorate.execution.explanation.explain_step import Attempt
from quorate.execution.partial_state_match import mismatched_names, mismatched_parts, observation_key, partially_matches
from quorate.execution.step_patterns import resolve_value
from quorate.extensions.conformance.id_binding import parse_node_name
from quorate.extensions.conformance.inferred_steps import LogExplanation
from quorate.extensions.conformance.normalize_values import normalize_value
from quorate.extensions.conformance.reasons import RejectionReason, StateDiffers, StepFails
from quorate.language.model import Model
from quorate.language.parsing.values import NodeResolver, coerce_or_keep
from quorate.language.state import State, value_to_data
from quorate.language.types import NetworkType, Type, loss_actions, version_types

MAX_CACHED_EVENTS = 10_000
NO_VALUES: Mapping[str, Any] = {}


class EventKind(Enum):
    """The part that an event plays in a call, which is a step that takes effect between two events."""

    ORDINARY = auto()
    """A whole step, the end of a call, or the beginning of a call whose end may report the resulting state."""
    BEGIN_WITH_FINAL_STATE = auto()
    """The beginning of a call whose end adds nothing to `state`, so the monitor need not record the call's result."""
    CANCELLATION = auto()
    """The end of a call that did not take effect."""


# Looking up an enum member is too slow to do for every step.
_ORDINARY = EventKind.ORDINARY


class Event:
    """An observed step of a program, in the model's terms. Equal observations have the same cache `key`.

    `action` is None if only the state was observed. Otherwise `state` is the state directly after the action, before
    any hidden or overlapping step. `arguments` and `state` may be partial.
    """

    # Not a dataclass, for speed: one event is created per step.
    __slots__ = ("action", "arguments", "is_cancellation", "key", "kind", "line", "state", "text")

    def __init__(
        self,
        line: int,
        action: str | None = None,
        arguments: Mapping[str, Any] = NO_VALUES,
        state: Mapping[str, Any] = NO_VALUES,
        text: str = "",
        kind: EventKind = EventKind.ORDINARY,
    ) -> None:
        self.line, self.action, self.arguments, self.state, self.text = line, action, arguments, state, text
        self.kind = kind
        self.key: Hashable = observation_key((action, arguments, state))
        if self.key.__class__ is str:
            self._replace_objects()
        self.is_cancellation = False
        if kind is not _ORDINARY:
            self.is_cancellation = kind is EventKind.CANCELLATION
            self.key = self.key, kind.value

    def _replace_objects(self) -> None:
        """Replace a program's objects with plain data. Their `repr` is no key, since it need not show their value."""
        try:
            self.arguments = normalize_value(self.arguments)
            self.state = normalize_value(self.state)
        except ParameterError:
            # The error is reported when the event is interpreted.
            self.key = object()
        else:
            self.key = observation_key((self.action, self.arguments, self.state))

    def with_values(self, arguments: Mapping[str, Any], state: Mapping[str, Any]) -> Event:
        return Event(self.line, self.action, arguments, state, self.text, self.kind)

    def normalized(self) -> Event:
        """Return a copy with program objects converted to plain data. Raises ParameterError for an opaque object."""
        return self.with_values(normalize_value(self.arguments), normalize_value(self.state))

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


def step_argument_types(model: Model) -> dict[str, Mapping[str, Type]]:
    """Return the argument types of every action that an event may name."""
    types: dict[str, Mapping[str, Type]] = {
        action.name: action.arg_types for action in model._meta.actions if action.kind != "init"
    }
    for name, variable in loss_actions(model._meta.variables).items():
        network = model._meta.variables[variable]
        assert isinstance(network, NetworkType)
        # The loss action of a network takes the lost message as its argument.
        types[name] = {"m": network.union}
    return types


class EventInterpreter:
    """A validator that converts events to the model's values and rejects names that the model lacks."""

    def __init__(self, model: Model, hidden: Sequence[str]) -> None:
        self.model = model
        self.actions = {action.name: action for action in model._meta.actions if action.kind != "init"}
        self.argument_types = step_argument_types(model)
        self.parse_node: NodeResolver = parse_node_name
        """The parser for node names. It rejects program ids until the monitor starts binding them."""
        self._cache: dict[Hashable, tuple[Mapping[str, Any], Mapping[str, Any]]] = {}
        for name in hidden:
            self._require_action(name, "hidden: ")

    def _require_action(self, name: str, prefix: str) -> None:
        if name not in self.argument_types:
            hint = did_you_mean(str(name), self.argument_types) or f"its actions are {', '.join(self.argument_types)}"
            raise ParameterError(f"{prefix}{type(self.model).__name__} has no action {name}", hint=hint)

    def validate_names(self, event: Event) -> None:
        """Raise ParameterError for a name that the model lacks, which would otherwise look like a violation."""
        # A step that code reports directly has no log line.
        prefix = f"line {event.line}: " if event.text else ""
        if event.action is not None:
            self._require_action(event.action, prefix)
            parameters = self.argument_types[event.action]
            for name in event.arguments:
                if name not in parameters:
                    hint = did_you_mean(str(name), parameters) or f"its arguments: {', '.join(parameters) or 'none'}"
                    raise ParameterError(f"{prefix}{event.action} has no argument {name}", hint=hint)
            _reject_versions(parameters, event.arguments, prefix)
        variables = self.model._meta.variables
        for name in event.state:
            if name not in variables:
                hint = did_you_mean(str(name), variables) or f"its variables are {', '.join(variables)}"
                raise ParameterError(f"{prefix}{type(self.model).__name__} has no variable {name}", hint=hint)
        _reject_versions(variables, event.state, prefix)

    def interpret(self, event: Event) -> Event:
        """Return the event with its values converted to the model's types, such as `"1"` to 1. The values are copies,
        so the program may change its own objects later.

        A value that cannot be converted is left unchanged, and matches no step. Raises ParameterError for an unknown
        action, argument or variable, and UnboundIdError for a program id.
        """
        if event.key not in self._cache:
            converted = self.convert_values(event, self.parse_node)
            if len(self._cache) >= MAX_CACHED_EVENTS:
                self._cache.clear()
            self._cache[event.key] = converted
        return event.with_values(*self._cache[event.key])

    def convert_values(self, event: Event, parse_node: NodeResolver) -> tuple[Mapping[str, Any], Mapping[str, Any]]:
        """Return an event's arguments and state, coerced to the model's types where possible."""
        data = event.normalized()
        self.validate_names(data)
        kinds = self.argument_types.get(event.action or "", {})
        return _convert(kinds, data.arguments, parse_node), _convert(self.model._meta.variables, data.state, parse_node)

    def validate_values(self, event: Event) -> None:
        """Raise ParameterError for a value outside its type, which indicates a bad log rather than a bad program."""
        kinds = self.argument_types.get(event.action or "", {})
        for types, values in ((kinds, event.arguments), (self.model._meta.variables, event.state)):
            for name, value in values.items():
                if name in types:
                    try:
                        resolve_value(types[name], value)
                    except ParameterError as error:
                        message = f"line {event.line}: {name}: {error.message}"
                        raise ParameterError(message, hint=error.hint) from None


def _reject_versions(kinds: Mapping[str, Type], values: Mapping[str, Any], prefix: str) -> None:
    """Raise ParameterError if a value contains a version number, because model and program number them differently."""
    for name in values:
        for version in version_types(kinds[name]):
            message = (
                f"{prefix}{name} holds {version.noun_phrase()}, which the model numbers differently from the program"
            )
            raise ParameterError(message, hint=f"omit {name}; Quorate infers its value")


def _convert(kinds: Mapping[str, Type], values: Mapping[str, Any], parse_node: NodeResolver) -> dict[str, Any]:
    """Coerce each named value to its declared type, keeping values that cannot be coerced."""
    converted = dict(values)
    for name, kind in kinds.items():
        if name in converted:
            converted[name] = coerce_or_keep(kind, converted[name], parse_node)
    return converted
