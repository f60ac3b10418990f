"""Errors that nobody awaits: a worker that died, a callback that raised, a coroutine without `await`.

asyncio logs them, and the program goes on without what failed. In a test they are what it looks for.
"""

from __future__ import annotations

import asyncio
import functools
import sys
import warnings
import weakref
from collections.abc import Callable, Mapping
from pathlib import Path
from types import CoroutineType
from typing import Any

from quorate.analyses.conformance.tracebacks import place_of_call

ONLY_LOGGED = "Nobody awaits what raised this. asyncio only logs it, and the program goes on."

NO_FAILURES = (
    ("_pytest.outcomes", "Skipped"),
    ("_pytest.outcomes", "XFailed"),
    ("_pytest.outcomes", "Exit"),
    ("unittest.case", "SkipTest"),
)
"""Exceptions by which a test says something else than that it fails, and where they are if somebody uses them."""


class HearingLoop(asyncio.BaseEventLoop):
    """The part of a loop that keeps what others only log, unless the program has an exception handler of its own."""

    def __init__(self) -> None:
        super().__init__()
        self.is_ending = False
        self.unheard: list[BaseException] = []
        # asyncio tells of a task that failed when it is cleared away, which may be never
        self.started: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
        self.answers_client = False
        """True while a server is told of a client: a task that begins then answers it."""
        self.answering: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()

    def default_exception_handler(self, context: Mapping[str, Any]) -> None:
        """Something has failed, and nobody awaits it."""
        error = context.get("exception")
        if error is not None and not _is_expected(error, "transport" in context):
            self.keep(error)

    def keep(self, error: BaseException) -> None:
        """Keep an error for the end of the run."""
        if not self.is_ending and all(error is not other for other in self.unheard):
            self.unheard.append(error)

    def failure(self, failure: BaseException | None) -> BaseException | None:
        """How the run fails, now that its program has ended, with this failure or without one."""
        # the ones that were awaited have been told already
        left = sorted((one for one in self.started if one.done() and one._log_traceback), key=hash)
        for one in left:
            # Python 3.11.2 and others do not ask how such a task has ended
            if (error := one.exception()) and not _is_expected(error, one in self.answering):
                self.keep(error)
        others = [error for error in self.unheard if error is not failure]
        if failure is None and others:
            failure, *others = others
            _note(failure, ONLY_LOGGED)
        # what fails everywhere is told once
        lines = {} if failure is None else dict.fromkeys(_in_a_line(one) for one in others)
        if failure is not None and lines.keys() - {_in_a_line(failure)}:
            _note(failure, "\n".join(["Nobody awaited these errors:", *(f"   {one}" for one in lines)]))
        return failure


def is_no_failure(error: BaseException) -> bool:
    """True for what ends the whole test: Ctrl-C, or that it skips itself."""
    known = [getattr(sys.modules.get(module), name, KeyboardInterrupt) for module, name in NO_FAILURES]
    return isinstance(error, (KeyboardInterrupt, *known))


def _is_expected(error: BaseException, in_a_handler: bool) -> bool:
    """True for what ends a task in peace. Whoever answers a client may end with the connection."""
    return isinstance(error, asyncio.CancelledError) or (in_a_handler and isinstance(error, ConnectionError))


def _note(failure: BaseException, text: str) -> None:
    # a program may raise the same object in each run
    if text not in getattr(failure, "__notes__", ()):
        failure.add_note(text)


def _in_a_line(error: BaseException) -> str:
    """An error, and where it was raised."""
    trace, place = error.__traceback__, ""
    while trace is not None:
        code = trace.tb_frame.f_code
        place, trace = f" in {code.co_name}, {Path(code.co_filename).name}:{trace.tb_lineno}", trace.tb_next
    text = str(error).partition("\n")[0]
    return f"{type(error).__name__}{text and f': {text}'}{place}"


def never_awaited() -> dict[Callable[..., Any], Callable[..., Any]]:
    """A function in place of the one that Python calls for a coroutine that was never awaited. Who has told Python to
    ignore such warnings has them ignored."""
    real: Callable[[CoroutineType[Any, Any, Any]], None] = warnings._warn_unawaited_coroutine  # type: ignore[attr-defined]

    @functools.wraps(real)
    def instead(coroutine: CoroutineType[Any, Any, Any]) -> None:
        loop = asyncio._get_running_loop()
        if not isinstance(loop, HearingLoop):
            real(coroutine)
            return
        if _is_told(lambda: real(coroutine)):
            error = RuntimeWarning(f"coroutine {coroutine.__qualname__} was never awaited")
            loop.keep(error.with_traceback(place_of_call(sys._getframe())))

    return {real: instead}


def _is_told(warn: Callable[[], None]) -> bool:
    """True if a warning would be shown, or is an error here."""
    with warnings.catch_warnings(record=True) as told:
        try:
            warn()
        except Warning:
            return True
    return bool(told)
