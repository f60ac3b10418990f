"""Pairing of the separate log lines that begin and end an operation."""

from collections.abc import Hashable, Iterable, Iterator

from quorate.data.errors import UsageError
from quorate.extensions.conformance.call_pairing import complete_call
from quorate.extensions.conformance.event import Event, EventInterpreter
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.logs.trace_slicing import SlicingMonitor


class PendingCalls:
    """The logged operations that have begun but not ended, by id.

    An operation that never ends may or may not take effect. An end without a beginning is ignored unless the log is
    complete (`from_start`).
    """

    def __init__(self, interpreter: EventInterpreter, *, from_start: bool, expects_end_states: bool) -> None:
        """Unless `expects_end_states` is set, the monitor assumes that no line that ends a call reports a state."""
        self.interpreter = interpreter
        self.from_start = from_start
        self.expects_end_states = expects_end_states
        self._pending: dict[Hashable, LogEvent] = {}

    def node_of(self, event: Event) -> Hashable:
        """Return the id of an event's slice, which for the end of an operation is named by its beginning."""
        return self._pending.get(event.ends, event).node_id if isinstance(event, LogEvent) else None

    def reports_end_state(self, event: Event) -> bool:
        """Return True if an event ends a call with a state that was unknown when the call began."""
        opening = self._pending.get(event.ends) if event.state and isinstance(event, LogEvent) else None
        return opening is not None and not opening.state

    def dispatch(self, monitor: SlicingMonitor, event: Event) -> Event:
        """Pass an event to the monitor and return it, merged with its begin event if it ends an operation. Raises
        UsageError if it ends an operation that never began, or contradicts its beginning."""
        if not isinstance(event, LogEvent) or event.begins is event.ends:
            # Both are None: the step is atomic.
            monitor.observe(event)
            return event
        if event.begins is not None:
            self._pending[event.begins] = event
            monitor.begin_call(event if self.expects_end_states else event.as_final_begin(), event.begins)
            return event
        opening = self._pending.pop(event.ends, None)
        if opening is None and not self.from_start:
            return event
        if opening is None:
            hint = "if the log starts in the middle of a run, add --from-the-middle"
            raise UsageError(f"line {event.line} ends step {event.ends}, which no earlier line begins", hint=hint)
        merged = complete_call(opening, event, self.interpreter)
        monitor.observe(merged, event.ends)
        return merged

    def completed_steps(self, events: Iterable[Event]) -> Iterator[Event]:
        """Yield the rest of a log without checking it, with each operation as one event at its end."""
        for event in events:
            if not isinstance(event, LogEvent) or event.begins is event.ends:
                yield event
            elif event.begins is not None:
                self._pending[event.begins] = event
            elif (opening := self._pending.pop(event.ends, None)) is not None and event.completes_step:
                yield complete_call(opening, event, self.interpreter)
