"""Tracers that report function entries and watched instructions: `sys.monitoring`, or opcode tracing on Python 3.11."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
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


class MonitoringTracer:
    """A tracer of all threads that uses `sys.monitoring`, and so is independent of other tools."""

    def __init__(self, listener: TraceListener) -> None:
        self._listener = listener
        self._monitoring: Any = vars(sys)["monitoring"]
        self._traced: dict[int, CodePoints] = {}
        monitoring, events = self._monitoring, self._monitoring.events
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
            self._monitoring.set_events(self._tool, 0)
            for points in self._traced.values():
                self._monitoring.set_local_events(self._tool, points.code, 0)
            for event in self._callbacks:
                self._monitoring.register_callback(self._tool, event, None)
            self._monitoring.free_tool_id(self._tool)
            self._tool = None

    def _trace(self, points: CodePoints | None) -> None:
        if points is not None and id(points.code) not in self._traced and self._tool is not None:
            self._traced[id(points.code)] = points
            self._monitoring.set_local_events(self._tool, points.code, self._monitoring.events.INSTRUCTION)

    def _on_entry(self, code: CodeType, _: int) -> Any:
        points = self._listener.on_entry(sys._getframe(1))
        self._trace(points)
        return self._monitoring.DISABLE if points is None and not self._listener.needs_entries(code) else None

    def _on_instruction(self, code: CodeType, offset: int) -> Any:
        points = self._traced.get(id(code))
        if points is None or offset not in points.watched:
            return self._monitoring.DISABLE
        return self._listener.on_instruction(sys._getframe(1), points, offset)


class OpcodeTracer:
    """A tracer for Python 3.11 that uses `sys.settrace`, and forwards events to a coverage tool or debugger."""

    def __init__(self, listener: TraceListener) -> None:
        self._listener = listener
        self._threads: list[_ThreadTrace] = []

    def trace_this_thread(self) -> None:
        """Trace the calling thread, including the frames that are already running."""
        self._threads.append(_ThreadTrace(self._listener))

    def stop(self) -> None:
        """Restore the trace function of the thread that was traced first, which must be the caller."""
        self._threads[0].uninstall()
        self._threads.clear()


class _ThreadTrace:
    """The trace function of one thread."""

    def __init__(self, listener: TraceListener) -> None:
        self._listener, self._outer = listener, sys.gettrace()
        self._function = self._on_call
        self._running: list[tuple[FrameType, Any]] = []
        for frame in stack(sys._getframe(1)):
            if (points := listener.index.lookup(frame)) is not None:
                self._running.append((frame, frame.f_trace))
                frame.f_trace = self._trace_frame(frame, points, frame.f_trace)
        sys.settrace(self._function)

    def uninstall(self) -> None:
        # Python removes a trace function that raises, as this one does to end a busy loop.
        if sys.gettrace() in (self._function, None):
            sys.settrace(self._outer)
            for frame, original in self._running:
                frame.f_trace, frame.f_trace_opcodes = original, False
        self._running.clear()

    def _on_call(self, frame: FrameType, event: Any, argument: Any) -> Any:
        inner = None
        if self._outer is not None:
            inner = self._outer(frame, event, argument)
            if sys.gettrace() is not self._function:
                # coverage.py installs itself again on every call.
                self._outer = sys.gettrace()
                sys.settrace(self._function)
        points = self._listener.on_entry(frame)
        return inner if points is None else self._trace_frame(frame, points, inner)

    def _trace_frame(self, frame: FrameType, points: CodePoints, inner: Any) -> Any:
        watched, on_instruction = points.watched, self._listener.on_instruction

        def on_event(frame: FrameType, event: str, argument: Any) -> None:
            nonlocal inner
            if event == "opcode":
                if frame.f_lasti in watched:
                    on_instruction(frame, points, frame.f_lasti)
            elif inner is not None:
                inner = inner(frame, event, argument) or inner

        frame.f_trace_opcodes = True
        return on_event


def suspend_tracing() -> Any:
    """Remove the calling thread's opcode tracer unless it serves another tool. Return the tracer, or None."""
    function = sys.gettrace()
    trace = getattr(function, "__self__", None)
    if not isinstance(trace, _ThreadTrace) or trace._outer is not None:
        return None
    sys.settrace(None)
    return function


def is_displaced() -> bool:
    """Return whether another tool has replaced the calling thread's opcode tracer, as `breakpoint()` does."""
    return Tracer is OpcodeTracer and not isinstance(getattr(sys.gettrace(), "__self__", None), _ThreadTrace)


Tracer: type[MonitoringTracer | OpcodeTracer] = MonitoringTracer if hasattr(sys, "monitoring") else OpcodeTracer
