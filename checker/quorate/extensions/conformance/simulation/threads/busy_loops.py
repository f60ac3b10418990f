"""Virtual time for loops that never block, so that a busy wait lets other threads run and an endless loop ends."""

from contextlib import suppress
from types import FrameType, MemberDescriptorType
from typing import Any

from quorate.extensions.conformance.simulation.deadlock_report import BusyLoop
from quorate.extensions.conformance.simulation.nondeterminism_diagnosis import PinnedValue
from quorate.extensions.conformance.simulation.preemption_pool import MAX_PREEMPTION_DELAY
from quorate.extensions.conformance.simulation.switch_points import SwitchPoint
from quorate.extensions.conformance.simulation.threads.scheduler import MIN_LATENCY, SimThread, ThreadScheduler
from quorate.extensions.conformance.simulation.virtual_time import real_function

ITERATION_SECONDS = 1e-7
TIME_SLICE = 1_000
"""The number of iterations after which a computing thread lets the others run."""
SPIN_CHECK = 25
"""A `while` loop spins if its variables are unchanged after this many iterations."""
SAMPLE = 10_000
"""The number of iterations after which a loop whose variables change is treated as a computation or as polling."""
LONG_LOOP = 3_000_000
"""After this many iterations without blocking, any loop may be waiting for a timer, and time passes faster."""
MAX_LONE_SPINS = 1_000
"""A loop is stuck once it has passed this many spin checks while only busy loops ran."""
MAX_STUCK_SECONDS = 3.0
"""The CPU time without blocking after which a stuck loop is reported as nonterminating."""
MAX_COMPUTING_SECONDS = 60.0
"""The CPU time without blocking after which any loop is reported as nonterminating."""
POLLING_NAMES = frozenset(
    {"is_set", "is_alive", "done", "empty", "locked", "now", "time", "monotonic", "perf_counter"}
    | {"time_ns", "monotonic_ns", "perf_counter_ns"}
)
"""A `while` loop in a function that uses one of these names probably waits for another thread or for the clock."""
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
        self._cpu_start: float | None = None
        self._is_endless = False
        self._waited = 0.0
        self._variables: dict[str, list[PinnedValue]] = {}
        self._counts: dict[str, int] = {}
        self._last_seen = self._scheduler.clock.now, self._thread.blocks

    def on_iteration(self, frame: FrameType, point: SwitchPoint) -> bool:
        """Count a backward jump. Let time pass if the loop spins or has used up its time slice.

        Return False if the loop is a computation in a run without threads, which needs no tracing.
        """
        scheduler, needs_tracing = self._scheduler, True
        if self._last_seen != (scheduler.clock.now, self._thread.blocks):
            # The thread has blocked, or its event loop has finished a callback.
            self._reset()
        self._iterations += 1
        self._computing += 1
        is_slice_over = not self._iterations % TIME_SLICE
        # A loop that swallows the error must not let time pass, or the watchdog would see progress.
        if is_slice_over or self._is_endless:
            self._fail_if_endless(point)
        if point.loop == "while" and self._is_spinning(frame, point):
            self.has_spun, self._computing = True, 0
            if self._is_stuck and not is_slice_over:
                return True
            self._spin(point)
        elif not is_slice_over:
            return True
        elif self._computing >= SAMPLE and self._may_be_waiting(frame, point):
            self._spin(point)
        elif scheduler.started_count:
            scheduler.wait(scheduler.clock.now + TIME_SLICE * ITERATION_SECONDS, BusyLoop(point.label))
        else:
            needs_tracing = self._computing < SAMPLE or bool(self._iterations % SAMPLE)
        self._last_seen = scheduler.clock.now, self._thread.blocks
        return needs_tracing

    @property
    def _is_stuck(self) -> bool:
        return self._lone_spins >= MAX_LONE_SPINS

    def _fail_if_endless(self, point: SwitchPoint) -> None:
        """End the run if the thread has not blocked for too much CPU time. No number of iterations is too many."""
        now, known = real_function("thread_time")(), self._scheduler.choices.pool.endless_loops
        self._cpu_start = now if self._cpu_start is None else self._cpu_start
        is_stuck = self._is_stuck and self._computing < TIME_SLICE
        limit = MAX_STUCK_SECONDS if is_stuck else MAX_COMPUTING_SECONDS
        # The runs that confirm the failure need not take as long as the one that found it.
        is_repetition = point.location in known and (is_stuck or self._iterations >= 10 * SAMPLE)
        if now - self._cpu_start >= limit or is_repetition or self._is_endless:
            self._is_endless = True
            known.add(point.location)
            self._scheduler.fail_as_endless(self._iterations, BusyLoop(point.label))

    def _may_be_waiting(self, frame: FrameType, point: SwitchPoint) -> bool:
        """Return whether to speed up time for a loop whose variables change. A computation must not cause timeouts."""
        if point.loop == "while" and not POLLING_NAMES.isdisjoint(frame.f_code.co_names):
            return True
        pending = self._scheduler.pending_waits()
        if not pending or self._computing > LONG_LOOP:
            return bool(pending)
        are_sleeps = all(resource is None for resource in pending)
        return point.loop == "while" and (are_sleeps or self._waited < 2 * MAX_PREEMPTION_DELAY)

    def _is_spinning(self, frame: FrameType, point: SwitchPoint) -> bool:
        count = self._counts[point.location] = self._counts.get(point.location, 0) + 1
        if count % SPIN_CHECK:
            return False
        # The frame tells repeated calls of a function from one call that spins.
        values = [frame, *frame.f_locals.values(), *map(frame.f_globals.get, frame.f_code.co_names)]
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
        interval = min(interval, 1.0 if self._computing or self._is_stuck else MAX_SPIN_INTERVAL)
        start, resumed = scheduler.clock.now, scheduler.resumed_count
        scheduler.wait(min(start + interval, scheduler.next_wakeup(except_busy=True)), BusyLoop(point.label))
        self._waited += scheduler.clock.now - start
        if scheduler.resumed_count != resumed:
            self._lone_spins = 0
        elif not self._computing:
            self._lone_spins += 1


def _attributes(value: object) -> list[Any]:
    """Return the values in the `__dict__` and the slots of `value`."""
    found: list[Any] = []
    with suppress(AttributeError, TypeError):
        found += object.__getattribute__(value, "__dict__").values()
    for cls in type(value).__mro__:
        for member in vars(cls).values() if "__slots__" in vars(cls) else ():
            if isinstance(member, MemberDescriptorType):
                with suppress(AttributeError):
                    found.append(member.__get__(value))
    return found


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
                attributes += _attributes(value)
        values = attributes
    return [PinnedValue(value) for value in snapshot]
