"""Virtual time for loops that never block, so that a busy wait lets other threads run and an endless loop ends."""

from __future__ import annotations

from contextlib import suppress
from types import FrameType
from typing import Any

from quorate.analyses.conformance.simulation.deadlock_report import BusyLoop
from quorate.analyses.conformance.simulation.nondeterminism_diagnosis import PinnedValue
from quorate.analyses.conformance.simulation.preemption_pool import MAX_PREEMPTION_DELAY
from quorate.analyses.conformance.simulation.switch_points import SwitchPoint
from quorate.analyses.conformance.simulation.threads.scheduler import MIN_LATENCY, SimThread, ThreadScheduler

ITERATION_SECONDS = {"for": 1e-6, "while": 1e-5}
TIME_SLICE = 1_000
"""The number of iterations after which a computing thread lets the others run."""
SPIN_CHECK = 25
"""A `while` loop spins if its variables are unchanged after this many iterations."""
LONG_LOOP = 100_000
"""After this many iterations without blocking, any loop may be a busy wait, and time passes faster."""
MAX_ITERATIONS = 500_000
"""A thread that computes for this many iterations without blocking is reported as nonterminating."""
MAX_LONE_SPINS = 1_000
"""A loop that passes this many spin checks while only busy loops run is reported as nonterminating."""
MAX_SPIN_INTERVAL = 100.0
MAX_SPIN_DEPTH = 3
"""The length of the attribute paths along which a loop's variables are compared."""
CONTAINERS = ("list", "dict", "set", "deque", "bytearray", "OrderedDict")


class LoopTimer:
    """The loop iterations of one thread since it last blocked."""

    def __init__(self, scheduler: ThreadScheduler, thread: SimThread) -> None:
        self._scheduler, self._thread = scheduler, thread
        self.has_spun = False
        self._reset()

    def _reset(self) -> None:
        self._iterations = self._computing = self._lone_spins = 0
        self._waited = 0.0
        self._variables: dict[str, list[PinnedValue]] = {}
        self._counts: dict[str, int] = {}
        self._last_seen = self._scheduler.clock.now, self._thread.blocks

    def on_iteration(self, frame: FrameType, point: SwitchPoint) -> None:
        """Count a backward jump. Let time pass if the loop spins or has used up its time slice."""
        scheduler = self._scheduler
        if self._last_seen != (scheduler.clock.now, self._thread.blocks):
            # The thread has blocked, or its event loop has finished a callback.
            self._reset()
        self._iterations += 1
        self._computing += 1
        if self._computing >= MAX_ITERATIONS or self._lone_spins >= MAX_LONE_SPINS:
            scheduler.fail_as_endless(self._iterations, BusyLoop(point.label))
        elif point.loop == "while" and self._is_spinning(frame, point):
            self.has_spun, self._computing = True, 0
            self._spin(point)
        elif self._iterations % TIME_SLICE:
            return
        elif self._computing > LONG_LOOP:
            self._spin(point)
        else:
            scheduler.wait(scheduler.clock.now + TIME_SLICE * ITERATION_SECONDS[str(point.loop)], BusyLoop(point.label))
        self._last_seen = scheduler.clock.now, self._thread.blocks

    def _is_spinning(self, frame: FrameType, point: SwitchPoint) -> bool:
        count = self._counts[point.location] = self._counts.get(point.location, 0) + 1
        if count % SPIN_CHECK:
            return False
        values = [*frame.f_locals.values(), *map(frame.f_globals.get, frame.f_code.co_names)]
        before, self._variables[point.location] = self._variables.get(point.location), _snapshot(values)
        is_spinning = before == self._variables[point.location]
        if not is_spinning and self._computing <= SPIN_CHECK:
            # The wait has ended, so the next one starts with short intervals again.
            self._waited, self._lone_spins = 0.0, 0
        return is_spinning

    def _spin(self, point: SwitchPoint) -> None:
        """Wait for a growing interval, but only until a thread that does not spin has run."""
        scheduler = self._scheduler
        interval = min(MIN_LATENCY + self._waited, max(MAX_PREEMPTION_DELAY, self._waited / 10))
        # A loop whose variables change may be a finite computation, which should not trigger long timeouts.
        interval = min(interval, 1.0 if self._computing else MAX_SPIN_INTERVAL)
        start, resumed = scheduler.clock.now, scheduler.resumed_count
        scheduler.wait(min(start + interval, scheduler.next_wakeup(except_busy=True)), BusyLoop(point.label))
        self._waited += scheduler.clock.now - start
        self._lone_spins = self._lone_spins + 1 if scheduler.resumed_count == resumed else 0


def _snapshot(values: list[Any]) -> list[PinnedValue]:
    """Record `values`, their attributes and the sizes of containers, without running any code of theirs."""
    snapshot: list[Any] = []
    for _ in range(MAX_SPIN_DEPTH):
        attributes: list[Any] = []
        for value in values[:TIME_SLICE]:
            cls = type(value)
            if issubclass(cls, BaseException):
                # A polling loop catches a new exception in every iteration.
                continue
            # The position of an iterator or a file is invisible, so assume that it has changed.
            snapshot.append(object() if hasattr(cls, "__next__") else value)
            if cls.__name__ in CONTAINERS and cls.__module__ in ("builtins", "collections"):
                snapshot.append(len(value))
                if len(value) <= SPIN_CHECK:
                    attributes += value.values() if issubclass(cls, dict) else value
            elif cls.__module__ != "builtins" and not cls.__module__.startswith("quorate."):
                with suppress(AttributeError, TypeError):
                    attributes += object.__getattribute__(value, "__dict__").values()
        values = attributes
    return [PinnedValue(value) for value in snapshot]
