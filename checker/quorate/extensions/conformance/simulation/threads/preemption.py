"""Preemption of running threads at the switch points that a schedule names.

A point is identified by its location, its thread, and the number of times that this thread has reached the location.
Passing a point has no other effect, so code that runs only in some runs, such as the filling of a cache, does not shift
the other points.
"""

import weakref
from _thread import get_ident
from types import CodeType, FrameType

from quorate.extensions.conformance.simulation.preemption_pool import MAX_PREEMPTION_DELAY
from quorate.extensions.conformance.simulation.switch_points import CodePoints, SwitchPoint
from quorate.extensions.conformance.simulation.threads.busy_loops import LoopTimer
from quorate.extensions.conformance.simulation.threads.scheduler import SimThread, ThreadScheduler
from quorate.extensions.conformance.simulation.threads.tracing import Tracer, stack

ATOMIC_FUNCTIONS = ("__del__", "_find_and_load")
"""Finalizers and imports. They depend on earlier runs, so nothing that they call counts as a switch point."""
WEAKREF_FINALIZER = weakref.finalize.__call__.__code__


def is_atomic(code: CodeType) -> bool:
    return code.co_name in ATOMIC_FUNCTIONS or code is WEAKREF_FINALIZER


class _ThreadProgress:
    """The switch points that one thread has passed."""

    def __init__(self, scheduler: ThreadScheduler, thread: SimThread) -> None:
        thread.loops = thread.loops or LoopTimer(scheduler, thread)
        self.thread = thread
        self.loops: LoopTimer = thread.loops
        self.occurrences: dict[str, int] = {}
        self.last_offsets: dict[int, int] = {}
        """The last watched instruction of each frame, by the frame's identity."""
        self.returned_from = ""
        self.calling: str | None = None
        """The name that the thread is calling, until its next point."""
        self.may_be_atomic = True


class PreemptionInjector:
    """The listener that preempts the threads of one run and adds the points that they reach to the test's pool."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self._scheduler, self._pool, self.index = scheduler, scheduler.choices.pool, scheduler.choices.pool.index
        self._progress: dict[int, _ThreadProgress] = {}
        self._tracer = Tracer(self)
        self.trace_this_thread()

    def trace_this_thread(self) -> None:
        self._progress[get_ident()] = _ThreadProgress(self._scheduler, self._scheduler.threads[get_ident()])
        self._tracer.trace_this_thread()

    def leave_this_thread(self) -> None:
        """Stop counting for the calling thread."""
        progress = self._progress.pop(get_ident(), None)
        if progress is None:
            return
        if progress.loops.has_spun and not self._scheduler.started_count:
            self._pool.has_busy_wait = True

    def stop(self) -> None:
        self.leave_this_thread()
        self._progress.clear()
        self._tracer.stop()

    def on_obstacle(self, reason: str) -> None:
        self._pool.obstacles.add(reason)

    def needs_entries(self, code: CodeType) -> bool:
        return is_atomic(code)

    def on_entry(self, frame: FrameType) -> CodePoints | None:
        points, progress = self.index.lookup(frame), self._progress.get(get_ident())
        if progress is not None:
            if is_atomic(frame.f_code):
                progress.may_be_atomic = True
            elif points is not None:
                progress.last_offsets.pop(id(frame), None)
                if (point := points.entries.get(frame.f_lasti)) is not None:
                    self._on_point(frame, points, point, progress)
        return points

    def on_instruction(self, frame: FrameType, points: CodePoints, offset: int) -> None:
        progress = self._progress.get(get_ident())
        if progress is None:
            return
        previous, progress.last_offsets[id(frame)] = progress.last_offsets.get(id(frame)), offset
        for point in points.watched[offset]:
            if (not point.sources or previous in point.sources) and self._progress:
                self._on_point(frame, points, point, progress)
        progress.calling = points.callees.get(offset)
        progress.returned_from = points.code.co_name if offset in points.returns else ""

    def _on_point(self, frame: FrameType, points: CodePoints, point: SwitchPoint, progress: _ThreadProgress) -> None:
        scheduler = self._scheduler
        if scheduler.atomic_depth or (points.is_stdlib and not self.index.serves_selected_code(frame)):
            return
        if progress.may_be_atomic:
            progress.may_be_atomic = any(is_atomic(caller.f_code) for caller in stack(frame))
            if progress.may_be_atomic:
                return
        if scheduler.started_count and not scheduler.is_ending:
            self._count_and_preempt(frame, point, progress)
        if point.loop is not None and not progress.loops.on_iteration(frame, point):
            # Compute at full speed until the watchdog looks again or a thread starts.
            self.stop()
            scheduler.tracer = None

    def _count_and_preempt(self, frame: FrameType, point: SwitchPoint, progress: _ThreadProgress) -> None:
        scheduler, pool, number = self._scheduler, self._pool, progress.thread.number
        occurrence = progress.occurrences[point.location] = progress.occurrences.get(point.location, 0) + 1
        if occurrence == 1:
            pool.reached_modules.add(point.module)
        # CPython keeps the GIL when a Python function returns directly to its Python caller.
        keeps_gil = point.callee == progress.returned_from
        # The entry of a function is equivalent to the start of its call.
        is_duplicate, progress.calling = progress.calling == frame.f_code.co_name, None
        if not (keeps_gil or is_duplicate) and scheduler.next_wakeup() <= scheduler.clock.now + MAX_PREEMPTION_DELAY:
            pool.add(point, number, occurrence)
        seconds = scheduler.choices.choose_preemption(number, point, occurrence)
        if seconds:
            pool.preempted_modules.add(point.module)
            scheduler.sleep(seconds)
