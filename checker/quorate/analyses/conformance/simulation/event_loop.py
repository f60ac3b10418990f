"""An event loop under control: virtual time, and accidents that are chosen.

Callbacks that are ready run in asyncio's order, which correct programs may rely on. Only durations differ, so that
every run here can happen in reality.
"""

from __future__ import annotations

import asyncio
import heapq
import itertools
from collections import deque
from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context, copy_context
from typing import Any, NoReturn

from quorate.analyses.conformance.simulation.deadlock_report import place_of_task
from quorate.analyses.conformance.simulation.delays import wake
from quorate.analyses.conformance.simulation.network.loop_methods import StreamLoop
from quorate.analyses.conformance.simulation.network.streams import arrive
from quorate.analyses.conformance.simulation.simulated_host import Machine, here, is_dead
from quorate.analyses.conformance.simulation.threads.scheduler import NeverEnds, ThreadTurns, Turn

CALLBACK = 1e-5
"""How long a callback takes, in seconds."""
BUSY = 0.01
"""How long one may take when the machine is busy."""
WAKING = (wake, arrive)
"""What is called when a sleep ends, or a message arrives. How long that takes is chosen already."""
MOST_CALLBACKS = 200_000
"""After so many a run is taken to go on for ever."""
WORKERS = 8
"""The threads that `asyncio.to_thread` has, on every machine."""
NOT_CARRIED = {
    "add_reader": "sockets of its own",
    "add_writer": "sockets of its own",
    "connect_accepted_socket": "sockets of its own",
    "connect_read_pipe": "pipes",
    "connect_write_pipe": "pipes",
    "create_datagram_endpoint": "datagrams",
    "create_unix_connection": "Unix sockets",
    "create_unix_server": "Unix sockets",
    "sendfile": "files sent by the system",
    "sock_accept": "sockets of its own",
    "sock_recv": "sockets of its own",
    "sock_sendall": "sockets of its own",
    "start_tls": "TLS",
    "subprocess_exec": "subprocesses",
    "subprocess_shell": "subprocesses",
}
"""What a controlled run cannot do, by the method of the loop that is asked for it."""


class Numbered:
    """Sets of tasks or futures have the same order in each run, which their addresses in memory would not give them."""

    __slots__ = ()
    number: int

    def __hash__(self) -> int:
        return self.number


class Future(Numbered, asyncio.Future[Any]):
    """A future of a controlled run."""

    __slots__ = ("number",)


class Task(Numbered, asyncio.Task[Any]):
    """A task of a controlled run."""


class ControlledLoop(StreamLoop):
    """Runs one callback after the other. `watch` is called after each, and what it raises ends the run, whatever the
    code catches."""

    _asyncgens: Any
    _default_executor: ThreadPoolExecutor | None
    _ready: deque[Any]
    _stopping: bool

    def __init__(
        self,
        turns: ThreadTurns,
        watch: Callable[[], None],
        faults: Collection[str] = (),
        patience: int | None = None,
    ) -> None:
        """After `patience` callbacks without an accident it is taken to go on for ever."""
        self._numbers = itertools.count()
        super().__init__(turns, faults)
        self.patience = self.most = patience or MOST_CALLBACKS
        self._late = 0
        self.watch, self.callbacks, self.within = watch, 0, turns.within
        self.machines: set[Machine] = set()
        self._idle: Turn | None = None
        """The thread that waits for events."""

    def time(self) -> float:
        """The virtual time, in seconds."""
        return self.clock.now

    def create_future(self) -> Future:
        """A future that has a number."""
        future = Future(loop=self)
        future.number = next(self._numbers)
        return future

    def create_task(self, program: Any, *, name: str | None = None, **more: Any) -> asyncio.Task[Any]:  # type: ignore[override]
        """A task that has a number, and is named after it unless it has a name."""
        task: asyncio.Task[Any]
        if self.get_task_factory() is not None:
            task = super().create_task(program, name=name, **more)
        else:
            task = numbered = Task.__new__(Task)
            # it is put into a set while it is made
            numbered.number = next(self._numbers)
            numbered.__init__(program, loop=self, name=name or f"task {numbered.number}", **more)  # type: ignore[misc]
        self.started.add(task)
        if self.answers_client:
            self.answering.add(task)
        if machine := here(more.get("context")):
            machine.tasks.add(task)
            self.machines.add(machine)
        return task

    @property
    def has_begun(self) -> bool:
        """True if something has not ended that was begun."""
        return bool(self._asyncgens) or any(not task.done() for task in self.started)

    def tasks(self) -> list[asyncio.Task[Any]]:
        """Those that have not ended, the oldest first."""
        return sorted((task for task in asyncio.all_tasks(self) if not task.done()), key=hash)

    # -- one callback after the other

    def _let_threads_run(self) -> None:
        """Hand the turn to the threads that are due, and to any of them while there is nothing to do."""
        if self.turns.is_due:
            self.turns.wait(self.clock.now)
        if not self._ready and not self._stopping and not self.turns.refused:
            while self._scheduled and self._scheduled[0]._cancelled:
                heapq.heappop(self._scheduled)._scheduled = False
            self._idle = self.turns.me()
            try:
                self.turns.wait(self._scheduled[0]._when if self._scheduled else None, self)
            finally:
                self._idle = None

    def _run_once(self) -> None:
        """Run callbacks until somebody stops the loop. To come back after each takes a tenth of the time."""
        turns, threads, clock = self.turns, self.turns.threads, self.clock
        ready, scheduled, machines = self._ready, self._scheduled, self.machines
        while True:
            if len(threads) > 1:
                self._let_threads_run()
            while scheduled and (not ready or scheduled[0]._when <= clock.now):
                handle = heapq.heappop(scheduled)
                handle._scheduled = False
                if not handle._cancelled:
                    clock.now = max(clock.now, handle._when)
                    ready.append(handle)
            if ready:
                handle = ready.popleft()
                if not handle._cancelled and (not machines or self.is_ending or not is_dead(handle._context)):
                    self._run_one(handle)
            elif turns.refused:
                raise turns.refused
            elif not self._stopping:
                raise NeverEnds(f"nothing can happen any more: {self.where_tasks_wait()}")
            if self._stopping:
                return

    def _run_one(self, handle: Any) -> None:
        self.callbacks += 1
        clock, ready, scheduled = self.clock, self._ready, self._scheduled
        if self.callbacks > self.most or (clock.now > self.within and not self.is_ending):
            self._end_unless_late()
        try:
            handle._context.run(handle._callback, *handle._args)
        except (SystemExit, KeyboardInterrupt):
            raise
        except BaseException as error:  # noqa: BLE001 - asyncio does the same, and spends more on its words
            self.call_exception_handler({"message": "Exception in a callback", "exception": error, "handle": handle})
        clock.now = now = clock.now + CALLBACK
        if not self.is_ending:
            if ready and scheduled and scheduled[0]._when < now + BUSY and scheduled[0]._callback not in WAKING:
                self._perhaps_be_busy()
            if self.turns.refused:
                raise self.turns.refused
            self.watch()

    def _perhaps_be_busy(self) -> None:
        """Let a timeout that is due soon be due now that something else is ready. Both then run in one pass, as where a
        callback takes a moment: who is woken and cancelled at once has lost many a lock."""
        while self._scheduled and self._scheduled[0]._cancelled:
            heapq.heappop(self._scheduled)._scheduled = False
        following = self._scheduled[0] if self._scheduled else None
        if following is None or following._callback in WAKING:
            return
        now, due = self.clock.now, following._when
        if now < due < now + BUSY and self.accidents.one_of(1, lambda _: "the event loop is busy for a moment"):
            self.clock.now = due

    def _end_unless_late(self) -> None:
        """End a run that goes on for ever. Who has no patience waits longer if something has been late meanwhile."""
        late = len(self.accidents.told)
        if self.callbacks <= MOST_CALLBACKS and self.clock.now <= self.within and late > self._late:
            self._late, self.most = late, self.callbacks + self.patience
            return
        raise NeverEnds(
            f"it goes on after {self.callbacks - 1:,} callbacks and {self.time():,.0f} s: {self.where_tasks_wait()}"
        )

    def where_tasks_wait(self) -> str:
        """Where each task waits."""
        places = [(task.get_name(), place_of_task(task)) for task in self.tasks()]
        alike = {place: [name for name, other in places if other == place] for _, place in places}
        return "; ".join(
            (f"{names[0]} waits" if len(names) == 1 else f"{len(names)} tasks wait") + (place and f" in {place}")
            for place, names in alike.items()
        )

    def _process_events(self, _: Any) -> None:
        """There are no events from outside."""

    def _write_to_self(self) -> None:
        """Nobody has to wake it."""

    def call_soon_threadsafe(  # type: ignore[override]
        self, callback: Any, *arguments: Any, context: Context | None = None
    ) -> asyncio.Handle:
        """The same as `call_soon`; from a thread it may come late, and wakes the loop."""
        if self.turns.me() is None:
            self.refuse("threads that began before it")
        if asyncio._get_running_loop() is not self:
            self.turns.late("the answer of a thread")
        handle = self.call_soon(callback, *arguments, context=context)
        if self._idle is not None:
            self.turns.wake(self._idle)
            self._idle = None
        return handle

    # -- what takes time

    def run_in_executor(  # type: ignore[override]
        self, executor: Any, function: Callable[..., Any], *arguments: Any
    ) -> asyncio.Future[Any]:
        """Call a function in another thread, which takes its time."""
        if executor is None and self._default_executor is None:
            self.set_default_executor(ThreadPoolExecutor(WORKERS, "asyncio"))
        what = getattr(getattr(function, "func", function), "__name__", "a function")
        seconds, context = self.longer(f"{what} in a thread"), copy_context()

        def call() -> Any:
            self.turns.sleep(seconds)
            if is_dead(context):
                # its machine has lost its power meanwhile
                raise asyncio.CancelledError
            return function(*arguments)

        return super().run_in_executor(executor, call)


def _refusing(what: str) -> Callable[..., NoReturn]:
    def method(loop: ControlledLoop, *_: Any, **__: Any) -> NoReturn:
        loop.refuse(what)

    return method


for _name, _what in NOT_CARRIED.items():
    setattr(ControlledLoop, _name, _refusing(_what))
