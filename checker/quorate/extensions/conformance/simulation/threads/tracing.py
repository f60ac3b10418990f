"""A tracer that reports function entries and watched instructions."""

import sys
from collections.abc import Callable, Iterator
from sys import monitoring
from types import CodeType, FrameType
from typing import Any, Protocol

from quorate.extensions.conformance.simulation.switch_points import CodeIndex, CodePoints

TOOL_IDS = (4, 3)
"""The `sys.monitoring` IDs that are not reserved for debuggers, coverage tools, profilers and optimizers."""


class TraceListener(Protocol):
    """The receiver of a tracer's events."""

    index: CodeIndex

    def on_entry(self, frame: FrameType) -> CodePoints | None:
        """Handle the start or resumption of a frame, and return its switch points if it has to be traced."""

    def on_instruction(self, frame: FrameType, points: CodePoints, offset: int) -> None:
        """Handle a watched instruction before it executes."""

    def needs_entries(self, code: CodeType) -> bool:
        """Return whether to keep reporting the entries of code that has no switch points."""

    def on_obstacle(self, reason: str) -> None:
        """Record why threads cannot be preempted."""


def stack(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


class Tracer:
    """A tracer of all threads that uses `sys.monitoring`, and so is independent of other tools."""

    def __init__(self, listener: TraceListener) -> None:
        self._listener = listener
        self._traced: dict[int, CodePoints] = {}
        events = monitoring.events
        self._tool = next((tool for tool in TOOL_IDS if monitoring.get_tool(tool) is None), None)
        self._callbacks: dict[int, Callable[[CodeType, int], Any]] = {
            events.PY_START: self._on_entry,
            events.PY_RESUME: self._on_entry,
            events.INSTRUCTION: self._on_instruction,
        }
        if self._tool is None:
            listener.on_obstacle("other tools hold all free sys.monitoring IDs")
            return
        monitoring.use_tool_id(self._tool, "quorate")
        for event, callback in self._callbacks.items():
            monitoring.register_callback(self._tool, event, callback)
        if listener.index.packages:
            # An earlier test may have disabled the events of a package that this one names.
            monitoring.restart_events()
        monitoring.set_events(self._tool, events.PY_START | events.PY_RESUME)

    def trace_this_thread(self) -> None:
        """Trace the frames that are already running."""
        for frame in stack(sys._getframe()):
            self._trace(self._listener.index.lookup(frame))

    def stop(self) -> None:
        if self._tool is not None:
            monitoring.set_events(self._tool, 0)
            for points in self._traced.values():
                monitoring.set_local_events(self._tool, points.code, 0)
            for event in self._callbacks:
                monitoring.register_callback(self._tool, event, None)
            monitoring.free_tool_id(self._tool)
            self._tool = None

    def _trace(self, points: CodePoints | None) -> None:
        if points is not None and id(points.code) not in self._traced and self._tool is not None:
            self._traced[id(points.code)] = points
            monitoring.set_local_events(self._tool, points.code, monitoring.events.INSTRUCTION)

    def _on_entry(self, code: CodeType, _: int) -> Any:
        points = self._listener.on_entry(sys._getframe(1))
        self._trace(points)
        return monitoring.DISABLE if points is None and not self._listener.needs_entries(code) else None

    def _on_instruction(self, code: CodeType, offset: int) -> Any:
        points = self._traced.get(id(code))
        if points is None or offset not in points.watched:
            return monitoring.DISABLE
        return self._listener.on_instruction(sys._getframe(1), points, offset)
