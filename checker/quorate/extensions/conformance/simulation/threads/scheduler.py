"""A cooperative thread scheduler: one thread runs at a time, until it blocks or is preempted.

The threads are real, so thread-dependent behavior is preserved. Only time is virtual, which keeps a run a deterministic
function of its choice sequence.
"""

import heapq
import itertools
import math
from _thread import allocate_lock, get_ident
from asyncio import AbstractEventLoop
from collections.abc import Callable, Collection
from concurrent.futures import Executor
from typing import Any, ClassVar, NoReturn, Protocol

from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.deadlock_report import BusyLoop, describe_waits
from quorate.extensions.conformance.simulation.preemption_pool import MAX_PREEMPTION_DELAY

MAX_SWITCHES = 100_000
"""A run that reaches this many thread switches is reported as nonterminating."""
TIME_LIMIT = 7 * 86_400.0
"""The virtual time, in seconds, after which a run is reported as nonterminating."""
WATCHDOG_INTERVAL = 2.5
"""Real seconds. After two intervals without a switch, the running thread is blocked outside the simulation."""
MAX_EXIT_REQUESTS = 50
"""The limit on attempts to end a thread with SystemExit before it is abandoned."""
MIN_LATENCY = 1e-4
"""The minimum duration of a simulated operation, such as starting a thread, in seconds."""


class NeverEnds(AssertionError):  # noqa: N818 - the name reads as a test verdict
    """A simulated run deadlocked, or exceeded its limit on steps or virtual time."""

    # Make pytest print the public name.
    __module__ = "quorate"


class SimThread:
    """The scheduler's record of one thread. The thread blocks on `gate` until it is scheduled."""

    __slots__ = (
        "blocks",
        "exit_requests",
        "gate",
        "ident",
        "is_halted",
        "loops",
        "name",
        "number",
        "release_joiners",
        "waits_for",
        "wakeup_epoch",
    )

    def __init__(self, name: str, ident: int = 0) -> None:
        self.name, self.ident = name, ident
        self.gate = allocate_lock()
        self.gate.acquire()
        self.wakeup_epoch = self.exit_requests = 0
        self.number = 0
        """The position in the order of starts, or 0 for the test's own thread."""
        self.blocks = 0
        """The number of waits for a lock or another resource."""
        self.loops: Any = None
        """The timer of the thread's loops, which outlives a pause in tracing."""
        self.waits_for: object = None
        self.is_halted = False
        """True once the thread's machine has crashed. The thread then runs only to exit at the end of the run."""
        self.release_joiners: Callable[[], None] = lambda: None
        """The callback that unblocks the threads that are joining this one."""


class RunTracer(Protocol):
    """The tracing of a run's threads, which preempts them and times their loops."""

    def trace_this_thread(self) -> None: ...
    def leave_this_thread(self) -> None: ...
    def stop(self) -> None: ...


class KernelTimer:
    """A callback that waits in the queue of wakeups like a thread."""

    __slots__ = ("callback",)
    wakeup_epoch, waits_for = 0, None

    def __init__(self, callback: Callable[[], None]) -> None:
        self.callback = callback


class ThreadScheduler:
    """The scheduler for all threads of a run. `main` is the thread that runs the test."""

    current: ClassVar[ThreadScheduler | None] = None

    def __init__(self, clock: VirtualClock, choices: ChoiceSequence, time_limit: float = TIME_LIMIT) -> None:
        self.clock, self.choices, self.time_limit = clock, choices, time_limit
        self.main = SimThread("the test", get_ident())
        self.threads = {self.main.ident: self.main}
        self.switches, self.started_count = 0, 0
        self.resumed_count = 0
        """The number of switches to a thread that was not in a busy loop."""
        self.endless_iterations = 0
        """The length of the loop that ended the run, if any. It limits how often the run is repeated."""
        self.is_ending = self.is_abandoned = False
        self.atomic_depth = 0
        """The nesting depth of `NO_PREEMPTION` blocks. Threads are not preempted while it is positive."""
        self.usage_error: UsageError | None = None
        self.hang_error: NeverEnds | None = None
        self.thread_errors: list[BaseException] = []
        self.tracer: RunTracer | None = None
        self.new_loop: Callable[[], AbstractEventLoop]
        self.pools: list[Executor] = []
        """The executors that started threads during this run."""
        self.faults: Collection[str] = ()
        self.kernel: Any = None
        """The network state of the run, once it has any."""
        self.timer_count = 0
        self._wakeups: list[tuple[float, int, SimThread | KernelTimer, int]] = []
        self._tiebreakers = itertools.count()
        self._running, self._is_recalling = self.main, False
        self.interruption: KeyboardInterrupt | None = None
        """The Ctrl-C or timeout that arrived while the test's thread was waiting."""

    def caller(self) -> SimThread | None:
        """Return the calling thread's record, or None if the thread is not simulated."""
        return self.threads.get(get_ident())

    @property
    def has_due_thread(self) -> bool:
        """True if another thread's wakeup time has been reached."""
        return bool(self._wakeups) and self._wakeups[0][0] <= self.clock.now

    def reject_unsupported(self, feature: str, hint: str = "use a test double instead") -> NoReturn:
        """Fail the run because it uses an unsupported feature, even if the code under test catches the error."""
        self.usage_error = self.usage_error or UsageError(f"code under @schedules cannot use {feature}", hint=hint)
        raise self.usage_error

    def raise_pending_error(self) -> None:
        """Raise a recorded usage or nontermination error, which the code under test may have swallowed."""
        if self.usage_error or self.hang_error:
            raise self.usage_error or self.hang_error  # type: ignore[misc]

    def next_wakeup(self, *, except_busy: bool = False) -> float:
        """Return the time at which the next thread becomes runnable, optionally ignoring threads in busy loops."""
        wakeups = self._wakeups
        while wakeups and wakeups[0][3] != wakeups[0][2].wakeup_epoch:
            heapq.heappop(wakeups)
        if except_busy:
            wakeups = sorted(
                entry
                for entry in wakeups
                if entry[3] == entry[2].wakeup_epoch and not isinstance(entry[2].waits_for, BusyLoop)
            )
        return wakeups[0][0] if wakeups else math.inf

    def pending_waits(self) -> list[object]:
        """Return the resource of each wait that has a deadline, or None for a sleep. Busy loops are left out."""
        waits = [thread.waits_for for _, _, thread, epoch in self._wakeups if epoch == thread.wakeup_epoch]
        return [resource for resource in waits if not isinstance(resource, BusyLoop)]

    def fail_as_endless(self, iterations: int, loop: BusyLoop) -> None:
        """End the run because the calling thread does not leave `loop`."""
        self.threads[get_ident()].waits_for, self.endless_iterations = loop, iterations
        reason = "still running without blocking"
        self._record_hang(reason)
        if get_ident() == self.main.ident:
            raise self.hang_error or NeverEnds(reason)
        self.wake(self.main)
        self.wait(None, loop)

    # -- switching threads

    def wake(self, thread: SimThread, after: float = 0.0) -> None:
        """Make `thread` runnable in `after` seconds, superseding any earlier wakeup."""
        thread.wakeup_epoch += 1
        heapq.heappush(self._wakeups, (self.clock.now + after, next(self._tiebreakers), thread, thread.wakeup_epoch))

    def call_at(self, when: float, callback: Callable[[], None]) -> None:
        """Run `callback` between two threads at the time `when`. It must not block."""
        self.timer_count += 1
        heapq.heappush(self._wakeups, (when, next(self._tiebreakers), KernelTimer(callback), 0))

    def wait(self, until: float | None, resource: object = None) -> None:
        """Run other threads until the time `until` or a call to `wake`. `resource` is used in deadlock reports."""
        caller = self.threads[get_ident()]
        self._exit_if_requested(caller)
        if self.is_abandoned:
            if until is None:
                raise NeverEnds("deadlock")
            self.clock.now = max(self.clock.now, until)
            return
        caller.blocks += resource is not None
        caller.waits_for, caller.wakeup_epoch = resource, caller.wakeup_epoch + 1
        if until is not None:
            heapq.heappush(self._wakeups, (until, next(self._tiebreakers), caller, caller.wakeup_epoch))
        successor = self._pick_next_thread()
        if successor is not caller:
            self._switch(caller, successor)
        caller.waits_for = None
        self._exit_if_requested(caller)
        if caller is self.main and self.hang_error is not None and not self.is_ending:
            raise self.hang_error

    def sleep(self, seconds: float) -> None:
        self.wait(self.clock.now + max(0.0, seconds))

    def maybe_delay(self, operation: str, max_delay: float = MAX_PREEMPTION_DELAY) -> None:
        """Let the choice sequence delay the calling thread by up to `max_delay` seconds, if there are other threads."""
        if len(self.threads) > 1 and not self.is_ending and not self.atomic_depth:
            seconds = self.choices.choose_delay(operation, max_delay)
            if seconds:
                self.sleep(seconds)

    def _pick_next_thread(self) -> SimThread:
        """Advance the clock to the next wakeup and return its thread, or the main thread on deadlock or timeout."""
        self.switches += 1
        if self._is_recalling:
            return self.main
        while self._wakeups:
            when, _, thread, epoch = heapq.heappop(self._wakeups)
            if isinstance(thread, KernelTimer):
                self._run_timer(when, thread.callback)
            elif epoch == thread.wakeup_epoch and (not thread.is_halted or thread.exit_requests):
                self.clock.now = max(self.clock.now, when)
                self.resumed_count += not isinstance(thread.waits_for, BusyLoop)
                if self.is_ending or (self.switches < MAX_SWITCHES and self.clock.now <= self.time_limit):
                    return thread
                self._record_hang(f"still running after {self.switches:,} thread switches and {self.clock.now:,.0f} s")
                return self.main
        self._record_hang("deadlock")
        return self.main

    def _run_timer(self, when: float, callback: Callable[[], None]) -> None:
        self.timer_count -= 1
        if not self.is_ending:
            self.clock.now = max(self.clock.now, when)
            with NO_PREEMPTION:
                callback()

    def _record_hang(self, reason: str) -> None:
        if not self.is_ending and self.hang_error is None:
            live = [thread for thread in self.threads.values() if not thread.is_halted]
            self.hang_error = NeverEnds(f"{reason}: {describe_waits(live)}")

    def _switch(self, caller: SimThread, successor: SimThread) -> None:
        """Run `successor` and block until `caller` is scheduled. Meanwhile, the main thread watches for hangs."""
        if caller is not self.main:
            self._resume(successor)
            caller.gate.acquire()
            return
        count = -1
        try:
            self._resume(successor)
            while not caller.gate.acquire(timeout=WATCHDOG_INTERVAL):
                # Checking a step against the model can take long, and runs atomically.
                if count == self.switches and not self.atomic_depth:
                    self.reject_unsupported(
                        f"calls that block outside the simulation: {describe_waits(self.threads.values())}"
                    )
                count = self.switches
        except KeyboardInterrupt as interruption:
            self.interruption = interruption
            self._regain_control()
            raise
        except BaseException:
            self._abandon_threads()
            raise

    def _resume(self, thread: SimThread) -> None:
        # Python handles no signal and switches no thread between these two statements.
        self._running = thread
        thread.gate.release()

    def _regain_control(self) -> None:
        """After Ctrl-C, wait for the running thread to yield and ask all threads to exit. Otherwise abandon them."""
        self._is_recalling = True
        try:
            if self._running is not self.main:
                self.main.gate.acquire(timeout=WATCHDOG_INTERVAL)
        finally:
            self._is_recalling = False
            if self._running is self.main:
                self.main.gate.acquire(blocking=False)
                self._request_exits()
            else:
                self._abandon_threads()

    def _request_exits(self) -> None:
        for thread in self._other_threads():
            thread.exit_requests = thread.exit_requests or 1
            self.wake(thread)

    def _other_threads(self) -> list[SimThread]:
        return [thread for thread in self.threads.values() if thread is not self.main]

    def _abandon_threads(self) -> None:
        """Give up on all other threads, because the running one does not yield control."""
        self.is_abandoned = True
        for thread in self._other_threads():
            thread.exit_requests = thread.exit_requests or 1
            # Do not let a join block on an abandoned thread.
            thread.release_joiners()

    # -- thread start and exit

    def add_thread(self, thread: SimThread) -> None:
        thread.number = self.started_count = self.started_count + 1
        self.threads[thread.ident] = thread
        self.clock.thread_ids.add(thread.ident)
        self.wake(thread, MIN_LATENCY)

    def remove_thread(self, thread: SimThread) -> None:
        """Unregister an exiting thread and pass control to the next one."""
        thread.release_joiners()
        del self.threads[thread.ident]
        self.clock.thread_ids.discard(thread.ident)
        thread.wakeup_epoch += 1
        if not self.is_abandoned:
            self._resume(self._pick_next_thread())

    def shut_down(self) -> None:
        self.is_ending, self.choices = True, ChoiceSequence()
        if len(self.threads) > 1 and not self.is_abandoned:
            # Give pool workers a chance to exit normally.
            self.wait(self.clock.now)
        while not self.is_abandoned and self._other_threads():
            self._request_exits()
            self.wait(None)

    def _exit_if_requested(self, caller: SimThread) -> None:
        """Raise SystemExit if the thread must exit. Python has no other way to stop a thread."""
        if self.is_abandoned and caller is not self.main:
            _block_forever()
        if not caller.exit_requests:
            return
        caller.exit_requests += 1
        if caller.exit_requests > MAX_EXIT_REQUESTS:
            # The thread keeps swallowing SystemExit, so park it permanently.
            self.remove_thread(caller)
            _block_forever()
        raise SystemExit


def current_scheduler() -> ThreadScheduler | None:
    """Return the scheduler of the current run, or None if the calling thread is not simulated."""
    scheduler = ThreadScheduler.current
    return scheduler if scheduler is not None and get_ident() in scheduler.threads else None


def _block_forever() -> NoReturn:
    gate = allocate_lock()
    while True:
        gate.acquire()


class NoPreemption:
    """A context manager that disables preemption and injected thread delays, so that its block runs atomically."""

    def __enter__(self) -> None:
        if ThreadScheduler.current is not None:
            ThreadScheduler.current.atomic_depth += 1

    def __exit__(self, *_: object) -> None:
        if ThreadScheduler.current is not None:
            ThreadScheduler.current.atomic_depth -= 1


NO_PREEMPTION = NoPreemption()
