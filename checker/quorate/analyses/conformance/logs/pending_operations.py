"""Steps whose beginning and end are logged, in lines of their own."""

from __future__ import annotations

from collections.abc import Hashable

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.logs.line import LogEvent
from quorate.analyses.conformance.logs.trace_slicing import OneByOne
from quorate.data.errors import UsageError


class BegunSteps:
    """The steps that have begun, by their ids. Each happens at one moment before it ends, or never if it does not.

    Unless the log `is_whole`, one that ends may have begun before it, and is passed over.
    """

    def __init__(self, *, is_whole: bool) -> None:
        self.is_whole = is_whole
        self._steps: dict[Hashable, LogEvent] = {}

    def tell(self, judge: OneByOne, event: Event) -> Event:
        """Tell what a line says; the event that it is, with what the line before it said of its step.

        Raises UsageError for the end of a step that has not begun, or was another one.
        """
        if not isinstance(event, LogEvent) or event.begins is event.ends:
            # it does neither
            judge.hear(event)
            return event
        if event.begins is not None:
            self._steps[event.begins] = event
            judge.begin(event, event.begins)
            return event
        first = self._steps.pop(event.ends, None)
        if first is None and not self.is_whole:
            return event
        if first is None:
            hint = "if the log has older lines elsewhere, add --from-the-middle"
            raise UsageError(f"line {event.line} ends {event.ends}, which no line before it begins", hint=hint)
        if event.action not in (None, first.action):
            message = f"line {event.line} ends {event.ends} as {event.action}; it began as {first.action}"
            raise UsageError(message, hint="a step has one name")
        whole = first.ended_by(event)
        judge.hear(whole, event.ends)
        return whole
