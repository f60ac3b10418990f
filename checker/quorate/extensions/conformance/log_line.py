"""Parsing of a single log line, and conversion of the adapter's translation of it into an event."""

import json
import logging
import re
from collections.abc import Hashable, Mapping
from typing import Any

from quorate.data.errors import UsageError
from quorate.data.lenient_parsing import normalize_name
from quorate.extensions.conformance.event import Event, EventKind
from quorate.extensions.conformance.log_id_mapping import LogIdMapper

STEP_KEYS = ("action", "arguments", "state")
CONCURRENCY_KEYS = ("begins", "ends", "cancels", "thread")
"""The additional keys that describe overlapping steps."""
STEP_KEY_SET, ALLOWED_KEYS = {*STEP_KEYS, "time"}, {*STEP_KEYS, *CONCURRENCY_KEYS, "time"}
STANDARD_RECORD_FIELDS = {*vars(logging.makeLogRecord({})), "message", "asctime", "taskName"}
"""The attributes of every `LogRecord`. Any other attribute was passed in `extra`."""
JSON_OBJECT_START = re.compile(r'\s*\{\s*["}]')


class LogEvent(Event):
    """An event read from a log.

    A step takes effect between the line that `begins` it and the line that `ends` it, which carry the same id. A line
    that cancels a step also has the id in `ends`. A step with a `thread` takes effect after that thread's previous
    line. `node_id` identifies the node, such as an order, that the event belongs to in a per-node check. `time` is in
    seconds.
    """

    __slots__ = ("begins", "ends", "mapper", "node_id", "thread", "time")

    begins: Hashable
    ends: Hashable
    thread: Hashable
    time: float | None
    mapper: LogIdMapper | None
    """The mapper that must still be applied to the arguments. Their types are unknown until the action is."""

    def __init__(
        self,
        line: int,
        action: str | None,
        arguments: Mapping[str, Any],
        state: Mapping[str, Any],
        text: str = "",
        node_id: str | None = None,
        kind: EventKind = EventKind.ORDINARY,
    ) -> None:
        super().__init__(line, action, arguments, state, text, kind)
        self.node_id, self.time = node_id, None
        self.begins = self.ends = self.thread = self.mapper = None

    def split_off_begin(self, call_id: Hashable) -> LogEvent:
        """Make this whole step the end of the call `call_id`, and return an event that begins the call."""
        opening = self.as_final_begin()
        opening.begins = self.ends = call_id
        opening.time = None
        return opening

    def as_final_begin(self) -> LogEvent:
        """Return a copy of this event that begins a call whose end reports no further state."""
        kind = EventKind.BEGIN_WITH_FINAL_STATE
        opening = LogEvent(self.line, self.action, self.arguments, self.state, self.text, self.node_id, kind)
        opening.begins = self.begins
        opening.time = self.time
        return opening

    @property
    def completes_step(self) -> bool:
        """True unless the event only begins or cancels a call."""
        return self.begins is None and not self.is_cancellation


def parse_line(line: str) -> Any:
    """Return a log line as a dict if it is a JSON object, and otherwise unchanged. Raises UsageError for a malformed
    JSON object, which an adapter that expects dicts would silently ignore."""
    if JSON_OBJECT_START.match(line) is None:
        return line
    try:
        return json.loads(line)
    except ValueError as error:
        reason = f"{error.msg}, at column {error.colno}" if isinstance(error, json.JSONDecodeError) else str(error)
        hint = "write each JSON object on a single line"
        raise UsageError(f"invalid JSON: {reason}", hint=hint) from None
    except RecursionError:
        raise UsageError("the JSON is nested too deeply") from None


def parse_log_record(record: logging.LogRecord) -> Any:
    """Return a log record as the string or dict that its line in a file would produce."""
    if isinstance(record.msg, Mapping):
        return record.msg
    text = record.getMessage()
    extra = {name: value for name, value in vars(record).items() if name not in STANDARD_RECORD_FIELDS}
    return {"message": text, **extra} if extra else parse_line(text.rstrip("\n"))


def make_event(line_number: int, fields: Any, text: str = "", mapper: LogIdMapper | None = None) -> LogEvent | None:
    """Build an event from the result of `Adapter.observe`, or return None for None. `mapper` replaces ids with nodes.
    Raises UsageError if `fields` is malformed."""
    if fields is None:
        return None
    if not is_mapping(fields) or not fields.keys() <= ALLOWED_KEYS or len(fields) == ("time" in fields):
        hint = f"make observe return None, or a dict with only these keys and {', '.join(CONCURRENCY_KEYS)}, time"
        raise UsageError(f"expected an object with the keys {', '.join(STEP_KEYS)}", hint=hint)
    action, arguments, state = fields.get("action"), fields.get("arguments") or {}, fields.get("state") or {}
    if not ((action is None or isinstance(action, str)) and is_mapping(arguments) and is_mapping(state)):
        raise UsageError("action must be a string, and arguments and state must be objects")
    action, arguments, state, node = action and normalize_name(action), _nfkc(arguments), state and _nfkc(state), None
    if mapper is not None:
        arguments, state, node = mapper.map_ids(action, arguments, state)
    if fields.keys() <= STEP_KEY_SET:
        return LogEvent(line_number, action, arguments, state, text, node)
    begins, ends, cancels, thread = map(_normalize_id, map(fields.get, CONCURRENCY_KEYS))
    if begins is not None and (ends is not None or action is None or state):
        hint = "put ends and state on the line that ends the step"
        raise UsageError("a line with begins must have an action, and neither state nor ends", hint=hint)
    if cancels is not None and (begins is not None or ends is not None or state):
        hint = 'return {"cancels": id} for a line that shows that the step did not happen'
        raise UsageError("a line with cancels must have neither state, begins nor ends", hint=hint)
    kind = EventKind.ORDINARY if cancels is None else EventKind.CANCELLATION
    event = LogEvent(line_number, action, arguments, state, text, node, kind)
    event.begins = begins
    event.ends = ends if cancels is None else cancels
    event.thread = thread
    if action is None and arguments:
        event.mapper = mapper
    return event


def is_mapping(value: Any) -> bool:
    return value.__class__ is dict or isinstance(value, Mapping)


def _normalize_id(value: Any) -> Hashable:
    """Return a step id or thread id as text, so that `1` and `"1"` are the same id, or None."""
    return None if value is None else str(value)


def _nfkc(values: Mapping[Any, Any]) -> Mapping[str, Any]:
    """Apply NFKC normalization to the keys, as Python does to identifiers, with a fast path for ASCII."""
    try:
        if "".join(values).isascii():
            return values
    except TypeError:
        pass
    return {normalize_name(str(name)): value for name, value in values.items()}
