"""Combination of the line that begins a call with the line that ends or cancels it."""

from collections.abc import Mapping
from typing import Any

from quorate.data.errors import QuorateError, UsageError
from quorate.execution.partial_state_match import partially_matches
from quorate.extensions.conformance.event import EventInterpreter, EventKind
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.conformance.normalize_values import normalize_value
from quorate.language.parsing.values import coerce_or_keep


class _ConflictError(Exception):
    """Two observations of one value contradict each other."""


def complete_call(opening: LogEvent, end: LogEvent, interpreter: EventInterpreter) -> LogEvent:
    """Return one event with everything that the two lines of a call report. Raises UsageError if they contradict each
    other, or belong to different slices."""
    if end.action not in (None, opening.action):
        message = f"line {end.line} ends a step as {end.action} that line {opening.line} began as {opening.action}"
        raise UsageError(message, hint="use the same action on both lines")
    end_arguments = end.arguments
    node_ids = [end.node_id]
    if end.mapper is not None:
        try:
            end_arguments, _, node_id = end.mapper.map_ids(opening.action, end.arguments, {})
        except QuorateError as error:
            raise UsageError(f"line {end.line}: {error.message}", hint=error.hint) from None
        node_ids.append(node_id)
    for node_id in node_ids:
        if node_id not in (None, opening.node_id):
            start = "without an id" if opening.node_id is None else f"for {opening.node_id}"
            message = f"line {end.line} ends a step for {node_id} that line {opening.line} began {start}"
            raise UsageError(message, hint="with per, name the id on the line that begins the step")
    arguments = dict(opening.arguments)
    for name, value in end_arguments.items():
        earlier = arguments.get(name)
        # None stands for a result that was not known yet.
        if earlier is None or earlier == value:
            arguments[name] = value
        else:
            arguments[name] = _combine_argument(name, opening, end, value, interpreter)
    kind = EventKind.CANCELLATION if end.is_cancellation else EventKind.ORDINARY
    return LogEvent(end.line, opening.action, arguments, end.state, end.text, opening.node_id, kind)


def _combine_argument(name: str, opening: LogEvent, end: LogEvent, value: Any, interpreter: EventInterpreter) -> Any:
    """Combine the value that the beginning gives for an argument with the different `value` that the end gives."""
    values = [normalize_value(opening.arguments[name]), normalize_value(value)]
    kind = interpreter.argument_types.get(opening.action or "", {}).get(name)
    if kind is not None:
        # Ids stay as they are, because the monitor may still have to bind them.
        values = [coerce_or_keep(kind, item, lambda _, node: str(node)) for item in values]
    try:
        return _combine(*values)
    except _ConflictError:
        given = f"{name}={opening.arguments[name]!r}"
        message = f"line {end.line} ends a step with {name}={value!r} that line {opening.line} began with {given}"
        hint = "give each step its own id, and omit results from the line that begins it"
        raise UsageError(message, hint=hint) from None


def _combine(first: Any, second: Any) -> Any:
    """Return the union of two partial values in data form. Raises _ConflictError if they contradict each other."""
    if first is ... or first is None:
        return second
    if second is ...:
        return first
    match first, second:
        case {"#map": list(pairs)}, {"#map": list(more_pairs)}:
            return _combine({str(key): item for key, item in pairs}, {str(key): item for key, item in more_pairs})
        case Mapping(), Mapping() if not first.keys() & {"#set", "#bag"}:
            return {**first, **{key: _combine(first.get(key, ...), item) for key, item in second.items()}}
        case list(), list() if len(first) == len(second):
            return list(map(_combine, first, second))
    if partially_matches(second, first):
        return second
    if partially_matches(first, second):
        return first
    raise _ConflictError
