"""Simulated machines: groups of tasks, threads and sockets that crash and restart together."""

import asyncio
import threading
import weakref
from collections.abc import Callable, Coroutine
from contextvars import Context, copy_context
from typing import Any

from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.threads.crashes import CURRENT_INCARNATION, stop_if_halted
from quorate.extensions.conformance.simulation.threads.locks import SimpleQueue
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler

type Program = Coroutine[Any, Any, Any] | Callable[[], Coroutine[Any, Any, Any]]

RESTART_DELAY = 1.0
"""The time from a crash to the restart, in seconds."""


class Machine:
    """A simulated machine: a group of tasks, threads and sockets that crash together, as in a power failure.

    After `crash()`, none of their callbacks run, not even `finally` or `except` blocks. In-memory state is lost;
    objects that the test passes to each restart play the role of the disk. With `faults=["crash"]`, schedules also
    crash and restart machines whose programs were given as functions.
    """

    def __init__(self, name: str) -> None:
        self.name, self._incarnation = name, 0
        self._programs: list[tuple[Callable[[], Coroutine[Any, Any, Any]], asyncio.Future[Any], Context]] = []
        self._restart_requests: list[SimpleQueue] = []
        """A queue for each unfinished program of `start_thread`."""
        self._crash_callbacks: list[Callable[[], None]] = []
        self.tasks: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
        self._crashed_tasks: list[asyncio.Task[Any]] = []

    def start(self, program: Program) -> asyncio.Future[Any]:
        """Run `program`, a coroutine or a restartable function that returns one, and return a future for its result."""
        if not callable(program):
            return self._create_task(program)
        result = asyncio.get_running_loop().create_future()
        self._programs.append((program, result, copy_context()))
        self._launch(program, result)
        return result

    def start_thread(self, program: Callable[[], object]) -> None:
        """Run the restartable function `program` in a new thread. The threads that it starts belong to the machine."""
        scheduler, requests = current_scheduler(), SimpleQueue()
        if scheduler is None:
            raise UsageError("Machine.start_thread works only under @schedules", hint="use threading.Thread instead")

        def run() -> None:
            result = program()
            if isinstance(result, Coroutine):
                result.close()
                raise UsageError("Machine.start_thread got a coroutine function", hint="use Machine.start instead")
            self._restart_requests.remove(requests)

        def launch() -> None:
            self._new_context().run(threading.Thread(target=run, name=self.name, daemon=True).start)

        def supervise() -> None:
            while True:
                requests.get()
                scheduler.sleep(RESTART_DELAY)
                if requests.empty():
                    launch()

        run.__name__ = self.name
        self._restart_requests.append(requests)
        threading.Thread(target=supervise, daemon=True).start()
        launch()

    def crash(self) -> None:
        """Stop all tasks and threads of the machine at once, without running their cleanup code."""
        self._crash()
        stop_if_halted()

    def _crash(self) -> None:
        self._incarnation += 1
        # Keep the tasks alive, because garbage collection would run their `finally` blocks.
        self._crashed_tasks += self.tasks
        self.tasks.clear()
        callbacks, self._crash_callbacks = self._crash_callbacks, []
        for callback in callbacks:
            callback()

    def send_signal(self, sig: int) -> None:
        """Send the signal `sig`, such as `signal.SIGTERM`. An unhandled terminating signal crashes the machine."""
        loop: Any = asyncio.get_running_loop()
        loop.send_signal(sig, self)

    def crash_and_restart(self) -> None:
        """Crash the machine, and restart its unfinished programs one second later."""
        self._crash()
        for program, result, context in self._programs:
            loop: Any = result.get_loop()
            if loop.is_closed():
                continue
            # Use the original context, because the current one may belong to the crashed machine.
            loop.call_later(RESTART_DELAY, self._launch, program, result, context=context)
            if hasattr(loop, "wake"):
                loop.wake()
        for requests in self._restart_requests:
            requests.put(None)
        stop_if_halted()

    def _launch(self, program: Callable[[], Coroutine[Any, Any, Any]], result: asyncio.Future[Any]) -> None:
        def propagate_result(_: Any) -> None:
            if result.cancelled() or task.cancelled():
                # Canceling either one cancels both.
                task.cancel()
                result.cancel()
            elif not result.done() and (error := task.exception()):
                result.set_exception(error)
            elif not result.done():
                result.set_result(task.result())

        if not result.done():
            task = self._create_task(program())
            task.add_done_callback(propagate_result)
            result.add_done_callback(propagate_result)

    def _new_context(self) -> Context:
        context = copy_context()
        context.run(CURRENT_INCARNATION.set, (self, self._incarnation))
        return context

    def _create_task(self, program: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        return asyncio.get_running_loop().create_task(program, name=self.name, context=self._new_context())

    @property
    def restarts(self) -> bool:
        """True if the machine has an unfinished program that would restart after a crash."""
        return bool(self._restart_requests) or any(not result.done() for _, result, _ in self._programs)

    def when_it_crashes(self, leave: Callable[[], None]) -> None:
        """Register the callback `leave` to be called once, at the next crash."""
        self._crash_callbacks.append(leave)


def current_machine(context: Context | None = None) -> Machine | None:
    """Return the machine of `context`, by default the current context, or None outside any machine."""
    incarnation = CURRENT_INCARNATION.get() if context is None else context.get(CURRENT_INCARNATION)
    return None if incarnation is None else incarnation[0]


def has_crashed(context: Context) -> bool:
    """Return whether the machine of `context` has crashed since the context was created."""
    incarnation = context.get(CURRENT_INCARNATION)
    return incarnation is not None and incarnation[0]._incarnation != incarnation[1]
