"""A deterministic asyncio event loop with virtual time and injected delays.

Ready callbacks run in asyncio's FIFO order, which correct programs may rely on. Only durations vary, so every simulated
run is also possible on a real event loop.
"""

import asyncio
import heapq
import itertools
from collections import deque
from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context, copy_context
from typing import Any, NoReturn

from quorate.extensions.conformance.simulation.deadlock_report import task_location
from quorate.extensions.conformance.simulation.delays import finish_sleep
from quorate.extensions.conformance.simulation.network.loop_methods import NetworkLoop
from quorate.extensions.conformance.simulation.network.streams import deliver_chunk
from quorate.extensions.conformance.simulation.simulated_host import Machine, current_machine, has_crashed
from quorate.extensions.conformance.simulation.threads.scheduler import NeverEnds, ThreadScheduler

CALLBACK_SECONDS = 1e-5
"""The virtual time that each callback consumes."""
MAX_STALL = 0.01
"""The longest time that a callback can take on a busy machine."""
WAKEUPS = (finish_sleep, deliver_chunk)
"""The callbacks that end a sleep or deliver a message. Their delay has already been chosen."""
MAX_CALLBACKS = 200_000
"""A run that exceeds this many callbacks is reported as nonterminating."""
EXECUTOR_THREADS = 8
"""The size of the pool behind `asyncio.to_thread`, fixed so that runs do not depend on the host."""
UNSUPPORTED_METHODS = {
    "connect_read_pipe": "pipes",
    "connect_write_pipe": "pipes",
    "create_unix_connection": "Unix sockets",
    "create_unix_server": "Unix sockets",
    "sendfile": "sendfile",
    "sock_sendfile": "sendfile",
    "start_tls": "TLS",
    "subprocess_exec": "subprocesses",
    "subprocess_shell": "subprocesses",
}
"""The event loop methods that cannot be simulated, each with the feature to name in the error."""


class SerialNumberHash:
    """A mixin that hashes by creation order, not address, so that sets of tasks or futures iterate reproducibly."""

    __slots__ = ()
    number: int

    def __hash__(self) -> int:
        return self.number


class Future(SerialNumberHash, asyncio.Future[Any]):
    """A future with a deterministic hash."""

    __slots__ = ("number",)


class Task(SerialNumberHash, asyncio.Task[Any]):
    """A task with a deterministic hash."""


class SimulatedEventLoop(NetworkLoop):
    """The complete simulated event loop.

    `after_callback` runs after every callback. An exception from it ends the run, and user code cannot catch it.
    """

    _asyncgens: Any
    _default_executor: ThreadPoolExecutor | None
    _ready: deque[Any]
    _stopping: bool

    def __init__(
        self,
        scheduler: ThreadScheduler,
        after_callback: Callable[[], None],
        faults: Collection[str] = (),
        callback_budget: int | None = None,
    ) -> None:
        """Create a loop that reports nontermination after `callback_budget` callbacks without a perturbation."""
        self._serial_numbers = itertools.count()
        super().__init__(scheduler, faults)
        self.callback_budget = self.callback_limit = callback_budget or MAX_CALLBACKS
        self._injected_seen = 0
        self.after_callback, self.callbacks, self.time_limit = after_callback, 0, scheduler.time_limit
        self.machines: set[Machine] = set()

    def time(self) -> float:
        return self.clock.now

    def create_future(self) -> Future:
        future = Future(loop=self)
        future.number = next(self._serial_numbers)
        return future

    def create_task(self, program: Any, *, name: str | None = None, **more: Any) -> asyncio.Task[Any]:  # type: ignore[override]
        """Create a task with a serial number, which also provides its default name."""
        task: asyncio.Task[Any]
        if self.get_task_factory() is not None:
            task = super().create_task(program, name=name, **more)
        else:
            task = numbered = Task.__new__(Task)
            # The constructor adds the task to a set, so the hash must exist first.
            numbered.number = next(self._serial_numbers)
            numbered.__init__(program, loop=self, name=name or f"task {numbered.number}", **more)  # type: ignore[misc]
        self.started_tasks.add(task)
        if self.is_accepting:
            self.handler_tasks.add(task)
        if machine := current_machine(more.get("context")):
            machine.tasks.add(task)
            self.machines.add(machine)
        return task

    @property
    def has_pending_work(self) -> bool:
        """True if a task or an asynchronous generator is unfinished."""
        return bool(self._asyncgens) or any(not task.done() for task in self.started_tasks)

    def pending_tasks(self) -> list[asyncio.Task[Any]]:
        """Return the unfinished tasks, oldest first."""
        return sorted((task for task in asyncio.all_tasks(self) if not task.done()), key=hash)

    # -- running callbacks

    def _yield_to_threads(self) -> None:
        """Run the threads that are due. If no callback is ready, block until the next timer or a wakeup."""
        if self.scheduler.has_due_thread:
            self.scheduler.wait(self.clock.now)
        while not self._ready and not self._stopping and not self.scheduler.usage_error:
            while self._scheduled and self._scheduled[0]._cancelled:
                heapq.heappop(self._scheduled)._scheduled = False
            self._idle_thread = self.scheduler.caller()
            try:
                self.scheduler.wait(self._scheduled[0]._when if self._scheduled else None, self)
                if self._idle_thread is not None:
                    # The timer is due. After a call to `wake`, there may be an earlier one to wait for.
                    return
            finally:
                self._idle_thread = None

    def _run_once(self) -> None:
        """Run callbacks until the loop is stopped. Returning after each one would cost a tenth of the run time."""
        scheduler, threads, clock = self.scheduler, self.scheduler.threads, self.clock
        ready, scheduled, machines = self._ready, self._scheduled, self.machines
        while True:
            if len(threads) > 1 or scheduler.timer_count:
                self._yield_to_threads()
            while scheduled and (not ready or scheduled[0]._when <= clock.now):
                handle = heapq.heappop(scheduled)
                handle._scheduled = False
                if not handle._cancelled:
                    clock.now = max(clock.now, handle._when)
                    ready.append(handle)
            if ready:
                handle = ready.popleft()
                if not handle._cancelled and (not machines or self.is_ending or not has_crashed(handle._context)):
                    self._run_callback(handle)
            elif scheduler.usage_error:
                raise scheduler.usage_error
            elif not self._stopping:
                raise NeverEnds(f"deadlock: {self.describe_pending_tasks()}")
            if self._stopping:
                return

    def _run_callback(self, handle: Any) -> None:
        self.callbacks += 1
        clock, ready, scheduled = self.clock, self._ready, self._scheduled
        if self.callbacks > self.callback_limit or (clock.now > self.time_limit and not self.is_ending):
            self._extend_budget_or_fail()
        try:
            handle._context.run(handle._callback, *handle._args)
        except SystemExit, KeyboardInterrupt:
            raise
        except BaseException as error:  # noqa: BLE001 - asyncio does the same, with a costlier message
            self.call_exception_handler({"message": "Exception in a callback", "exception": error, "handle": handle})
        clock.now = now = clock.now + CALLBACK_SECONDS
        if not self.is_ending:
            if ready and scheduled and scheduled[0]._when < now + MAX_STALL and scheduled[0]._callback not in WAKEUPS:
                self._maybe_stall()
            if self.scheduler.usage_error:
                raise self.scheduler.usage_error
            self.after_callback()

    def _maybe_stall(self) -> None:
        """Possibly advance the clock to an imminent timeout, as a slow callback would.

        The timeout then fires in the same pass as the ready callbacks. This exposes lock leaks in tasks that are woken
        and canceled at once.
        """
        while self._scheduled and self._scheduled[0]._cancelled:
            heapq.heappop(self._scheduled)._scheduled = False
        timer = self._scheduled[0] if self._scheduled else None
        if timer is None or timer._callback in WAKEUPS:
            return
        now, due = self.clock.now, timer._when
        if now < due < now + MAX_STALL and self.choices.choose(1, lambda _: "the event loop stalls briefly"):
            self.clock.now = due

    def _extend_budget_or_fail(self) -> None:
        """Renew the callback budget after a new perturbation, up to the hard limits. Otherwise raise NeverEnds."""
        injected = len(self.choices.descriptions)
        if self.callbacks <= MAX_CALLBACKS and self.clock.now <= self.time_limit and injected > self._injected_seen:
            self._injected_seen, self.callback_limit = injected, self.callbacks + self.callback_budget
            return
        progress = f"{self.callbacks - 1:,} callbacks and {self.time():,.0f} s"
        raise NeverEnds(f"still running after {progress}: {self.describe_pending_tasks()}")

    def describe_pending_tasks(self) -> str:
        """Describe the pending tasks, grouped by the source location at which they wait."""
        locations = [(task.get_name(), task_location(task)) for task in self.pending_tasks()]
        groups = {location: [name for name, other in locations if other == location] for _, location in locations}
        return "; ".join(
            (f"{names[0]} waits" if len(names) == 1 else f"{len(names)} tasks wait") + (location and f" in {location}")
            for location, names in groups.items()
        )

    def _process_events(self, _: Any) -> None:
        """Do nothing: the simulation has no external I/O events."""

    def _write_to_self(self) -> None:
        """Do nothing: there is no selector to wake."""

    def call_soon_threadsafe(  # type: ignore[override]
        self, callback: Any, *args: Any, context: Context | None = None
    ) -> asyncio.Handle:
        """Schedule a callback and wake the loop. A caller in another thread may be delayed first."""
        if self.scheduler.caller() is None:
            self.reject_unsupported("threads that were started before the test")
        if asyncio._get_running_loop() is not self:
            self.scheduler.maybe_delay("a callback from a thread")
        handle = self.call_soon(callback, *args, context=context)
        self.wake()
        return handle

    # -- executors

    def run_in_executor(  # type: ignore[override]
        self, executor: Any, function: Callable[..., Any], *args: Any
    ) -> asyncio.Future[Any]:
        """Run a function in a pool thread after a chosen delay."""
        if executor is None and self._default_executor is None:
            self.set_default_executor(ThreadPoolExecutor(EXECUTOR_THREADS, "asyncio"))
        name = getattr(getattr(function, "func", function), "__name__", "a function")
        seconds, context = self.choose_duration(f"{name} in a thread"), copy_context()

        def call() -> Any:
            self.scheduler.sleep(seconds)
            if has_crashed(context):
                # The machine crashed during the delay.
                raise asyncio.CancelledError
            return function(*args)

        return super().run_in_executor(executor, call)


def _rejecting_method(feature: str) -> Callable[..., NoReturn]:
    def method(loop: SimulatedEventLoop, *_: Any, **__: Any) -> NoReturn:
        loop.reject_unsupported(feature)

    return method


for _name, _feature in UNSUPPORTED_METHODS.items():
    setattr(SimulatedEventLoop, _name, _rejecting_method(_feature))
