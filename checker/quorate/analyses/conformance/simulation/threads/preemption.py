"""Preemption of running threads at calls and loop back edges, where Python may release the GIL.

Only points in user code count. A run has thousands, and a schedule preempts at a few, which is enough for most bugs
(Burckhardt et al., A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs, ASPLOS 2010).
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Any

from quorate.analyses.conformance.simulation.deadlock_report import is_user_code, user_location
from quorate.analyses.conformance.simulation.threads.scheduler import MAX_PREEMPTION_DELAY, ThreadScheduler

MAX_PREEMPTIONS = 2
MAX_POINT = 999_999
SECONDS_PER_POINT = 1e-6
"""The virtual time that passes between two consecutive preemption points."""


class PreemptionInjector:
    """An injector of thread switches at chosen calls and loop back edges, counted only while another thread can run."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        choices = scheduler.choices
        points = [choices.choose(MAX_POINT, lambda _: "", choices.preemption_points) for _ in range(MAX_PREEMPTIONS)]
        self._scheduler, self._choices, self._points, self._last_point = scheduler, choices, set(points), max(points)
        self._is_calibrating, self._count = not choices.preemption_points, 0
        instrument = _instrument_with_profiler if sys.version_info < (3, 12) else _instrument_with_monitoring
        self.stop = instrument(self.on_point) if self._last_point or self._is_calibrating else lambda: None

    def on_point(self, frame: FrameType | None) -> None:
        """Count a preemption point, and switch threads if the point was chosen or another thread is due."""
        scheduler = self._scheduler
        if scheduler.atomic_depth or scheduler.is_ending or not scheduler.has_sleepers or scheduler.caller() is None:
            return
        self._count += 1
        self._choices.preemption_points += self._is_calibrating
        scheduler.clock.now += SECONDS_PER_POINT
        if self._count in self._points:
            self._choices.descriptions.append(f"{user_location(frame)} is preempted for {MAX_PREEMPTION_DELAY:g} s")
            scheduler.sleep(MAX_PREEMPTION_DELAY)
        elif scheduler.has_due_thread:
            scheduler.sleep(0)
        if self._count >= self._last_point and not self._is_calibrating:
            self.stop()


def _instrument_with_monitoring(on_point: Callable[[FrameType | None], None]) -> Callable[[], None]:
    """Use `sys.monitoring` to report each preemption point in user code. Return a function that stops reporting."""
    monitoring: Any = sys.monitoring  # type: ignore[attr-defined]
    events, tool_id = monitoring.events, next((tool for tool in (4, 3) if monitoring.get_tool(tool) is None), None)
    if tool_id is None:
        return lambda: None

    def on_call(code: CodeType, *_: Any) -> Any:
        if not is_user_code(code):
            return monitoring.DISABLE
        return on_point(sys._getframe(1))

    def on_jump(code: CodeType, source: int, target: int) -> Any:
        # Only backward jumps, which start a loop iteration, are preemption points.
        return on_call(code) if target < source else monitoring.DISABLE

    monitoring.use_tool_id(tool_id, "quorate")
    monitoring.register_callback(tool_id, events.CALL, on_call)
    monitoring.register_callback(tool_id, events.JUMP, on_jump)
    monitoring.set_events(tool_id, events.CALL | events.JUMP)

    def stop() -> None:
        if monitoring.get_tool(tool_id) == "quorate":
            monitoring.set_events(tool_id, 0)
            monitoring.free_tool_id(tool_id)

    return stop


def _instrument_with_profiler(on_point: Callable[[FrameType | None], None]) -> Callable[[], None]:
    """Instrument calls with a per-thread profile function, because Python 3.11 lacks `sys.monitoring`."""
    is_active = True

    def on_event(frame: FrameType, event: str, _: Any) -> None:
        if not is_active:
            sys.setprofile(None)
            return
        caller = frame if event == "c_call" else frame.f_back if event == "call" else None
        if caller is not None and is_user_code(caller.f_code):
            on_point(caller)

    def stop() -> None:
        nonlocal is_active
        is_active = False
        if sys.getprofile() is on_event:
            sys.setprofile(None)
        if threading.getprofile() is on_event:
            threading.setprofile(None)

    if sys.getprofile() is None:
        sys.setprofile(on_event)
        threading.setprofile(on_event)
    return stop
