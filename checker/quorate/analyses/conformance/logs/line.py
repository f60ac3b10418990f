"""What one line of a log says: a text or an object, and what an adapter makes of it."""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Hashable, Mapping
from contextlib import suppress
from typing import Any

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.logs.id_mapping import NodeNames
from quorate.data.errors import UsageError
from quorate.data.lenient_parsing import composed

KEYS = ("action", "arguments", "state")
OF_OVERLAPS = ("begins", "ends", "thread")
"""What a line may say beside that, where steps overlap."""
PLAIN, ALL = {*KEYS}, {*KEYS, *OF_OVERLAPS}
OF_RECORDS = {*vars(logging.makeLogRecord({})), "message", "asctime", "taskName"}
"""What each log record has."""
AN_OBJECT = re.compile(r'\s*\{\s*["}]')
"""The start of an object of JSON."""


class LogEvent(Event):
    """An event of a log.

    Its step happens at some moment between the line that `begins` it and the one that `ends` it, both with the same
    id. If a `thread` is named, that is since the last line of that thread. `own` is the id of the node that the log is
    judged by, such as an order; `time` is in seconds.
    """

    __slots__ = ("begins", "ends", "own", "thread", "time")

    begins: Hashable
    ends: Hashable
    thread: Hashable
    time: float | None

    def __init__(
        self,
        line: int,
        action: str | None,
        arguments: Mapping[str, Any],
        state: Mapping[str, Any],
        text: str = "",
        own: str | None = None,
    ) -> None:
        super().__init__(line, action, arguments, state, text)
        self.own, self.time = own, None
        self.begins = self.ends = self.thread = None

    def ended_by(self, event: LogEvent) -> LogEvent:
        """The whole step: what is said where it begins, and where it ends."""
        arguments = {**self.arguments, **event.arguments}
        return LogEvent(event.line, self.action, arguments, event.state, event.text, event.own or self.own)


def read(line: str) -> Any:
    """A line of a log: the object that it is as JSON, or its text.

    Raises UsageError for one that begins as an object does, and is none: an adapter for objects would pass it over.
    """
    if AN_OBJECT.match(line) is None:
        return line
    try:
        return json.loads(line)
    except ValueError as error:
        reason = f"{error.msg}, at column {error.colno}" if isinstance(error, json.JSONDecodeError) else str(error)
        hint = "a line is one whole object, or text"
        raise UsageError(f"it begins as JSON, and cannot be read: {reason}", hint=hint) from None
    except RecursionError:
        raise UsageError("it is nested too deeply") from None


def said_by(record: logging.LogRecord) -> Any:
    """What a log record says, as its line in a file would: a text, or an object."""
    if isinstance(record.msg, Mapping):
        return record.msg
    text = record.getMessage()
    extra = {name: value for name, value in vars(record).items() if name not in OF_RECORDS}
    return {"message": text, **extra} if extra else read(text.rstrip("\n"))


def event_of(number: int, said: Any, text: str = "", names: NodeNames | None = None) -> LogEvent | None:
    """The event that an adapter makes of a line; None if it says nothing. `names` know the nodes behind its ids.

    Raises UsageError for anything else.
    """
    if said is None:
        return None
    if not is_object(said) or not said or not said.keys() <= ALL:
        hint = f"a method observe of the adapter turns a line into these, {', '.join(OF_OVERLAPS)}, or into None"
        raise UsageError(f"it is no object with {', '.join(KEYS)}", hint=hint)
    action, arguments, state = said.get("action"), said.get("arguments") or {}, said.get("state") or {}
    if not (isinstance(action, str | None) and is_object(arguments) and is_object(state)):
        raise UsageError("action is a name, arguments and state are objects")
    action, arguments, state, own = action and composed(action), _named(arguments), _named(state), None
    if names is not None:
        arguments, state, own = names.named(action, arguments, state)
    event = LogEvent(number, action, arguments, state, text, own)
    if not said.keys() <= PLAIN:
        event.begins, event.ends, event.thread = map(_id, map(said.get, OF_OVERLAPS))
        if event.begins is not None and (event.ends is not None or action is None or state):
            hint = "the line that ends it may say more"
            raise UsageError("a line that begins a step names its action, and no state", hint=hint)
    return event


def is_object(said: Any) -> bool:
    """True for a dict, and what is like one."""
    return said.__class__ is dict or isinstance(said, Mapping)


def _id(given: Any) -> Hashable:
    """An id of a step or thread: a text or a number most often."""
    return given if given is None or isinstance(given, str | int) else str(given)


def _named(said: Mapping[Any, Any]) -> Mapping[str, Any]:
    """Values under names as Python reads them. Most names are plain, and stay as they are."""
    if not said:
        return said
    with suppress(TypeError):
        if "".join(said).isascii():
            return said
    return {composed(str(name)): value for name, value in said.items()}
