"""Machines of a controlled run: tasks that lose their power together."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Callable, Coroutine
from contextvars import Context, ContextVar, copy_context
from typing import Any, TypeAlias

Program: TypeAlias = Coroutine[Any, Any, Any] | Callable[[], Coroutine[Any, Any, Any]]

RESTART = 1.0
"""After how many seconds a machine that has lost its power begins anew."""


class Machine:
    """Tasks that lose their power together.

    After `crash()` none of their callbacks runs any more: no `finally`, no `except`. What was in memory is gone; what
    the test holds, and hands to each new life, is what was on disk. With `faults=["crash"]` a schedule cuts the power
    by itself, of programs that are given as functions, and they begin anew.
    """

    def __init__(self, name: str) -> None:
        self.name, self._life = name, 0
        self._programs: list[tuple[Callable[[], Coroutine[Any, Any, Any]], asyncio.Future[Any], Context]] = []
        self._left: list[Callable[[], None]] = []
        self.tasks: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
        self._dead: list[asyncio.Task[Any]] = []

    def start(self, program: Program) -> asyncio.Future[Any]:
        """Run a program on it: a coroutine, or a function that makes one. What comes back is its result."""
        if not callable(program):
            return self._begin(program)
        result = asyncio.get_running_loop().create_future()
        self._programs.append((program, result, copy_context()))
        self._run(program, result)
        return result

    def crash(self) -> None:
        """Cut the power."""
        self._life += 1
        # Python would run their `finally` when it clears them away
        self._dead += self.tasks
        self.tasks.clear()
        left, self._left = self._left, []
        for leave in left:
            leave()

    def send_signal(self, sig: int) -> None:
        """Send a signal to what runs on it, such as `signal.SIGTERM`: a deploy does. Who has no handler for it ends at
        once."""
        loop: Any = asyncio.get_running_loop()
        loop.send_signal(sig, self)

    def crash_and_restart(self) -> None:
        """Cut the power, and have it back a second later."""
        self.crash()
        for program, result, around in self._programs:
            # what runs here has no power to begin anything
            asyncio.get_running_loop().call_later(RESTART, self._run, program, result, context=around)

    def _run(self, program: Callable[[], Coroutine[Any, Any, Any]], result: asyncio.Future[Any]) -> None:
        def ended(_: Any) -> None:
            if result.cancelled() or task.cancelled():
                # whoever cancels one of them means both
                task.cancel()
                result.cancel()
            elif not result.done() and (error := task.exception()):
                result.set_exception(error)
            elif not result.done():
                result.set_result(task.result())

        if not result.done():
            task = self._begin(program())
            task.add_done_callback(ended)
            result.add_done_callback(ended)

    def _begin(self, program: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        context = copy_context()
        context.run(WHERE.set, (self, self._life))
        return asyncio.get_running_loop().create_task(program, name=self.name, context=context)

    @property
    def restarts(self) -> bool:
        """True if a program would begin anew after a power cut."""
        return any(not result.done() for _, result, _ in self._programs)

    def when_it_crashes(self, leave: Callable[[], None]) -> None:
        """Call this when the power is cut."""
        self._left.append(leave)


WHERE: ContextVar[tuple[Machine, int] | None] = ContextVar("machine", default=None)
"""The machine that something runs on, and in which of its lives."""


def here(context: Context | None = None) -> Machine | None:
    """The machine that this runs on, or what runs in a context."""
    where = WHERE.get() if context is None else context.get(WHERE)
    return None if where is None else where[0]


def is_dead(context: Context) -> bool:
    """True if what runs there has lost its power."""
    where = context.get(WHERE)
    return where is not None and where[0]._life != where[1]
