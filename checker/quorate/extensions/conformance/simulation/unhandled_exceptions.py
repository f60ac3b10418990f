"""Detection of unhandled errors: failed tasks and callbacks, and coroutines that are never awaited.

asyncio only logs these errors and continues. A simulation test fails on them.
"""

import asyncio
import functools
import sys
import warnings
import weakref
from collections.abc import Callable, Mapping
from pathlib import Path
from types import CoroutineType
from typing import Any

from quorate.extensions.conformance.tracebacks import caller_traceback

UNHANDLED_ERROR_NOTE = "This exception was never retrieved. asyncio would only log it and continue."

TEST_OUTCOMES = (
    ("_pytest.outcomes", "Skipped"),
    ("_pytest.outcomes", "XFailed"),
    ("_pytest.outcomes", "Exit"),
    ("unittest.case", "SkipTest"),
)
"""The (module, name) pairs of the exceptions that test frameworks raise to skip, xfail or exit."""


class ErrorCollectingLoop(asyncio.BaseEventLoop):
    """The event loop layer that collects unhandled errors, unless the program sets its own exception handler."""

    def __init__(self) -> None:
        super().__init__()
        self.is_ending = False
        self.unhandled: list[BaseException] = []
        # asyncio reports a failed task only when it is garbage collected, which may never happen.
        self.started_tasks: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
        self.is_accepting = False
        """True during a server's `connection_made` call. Tasks created then are connection handlers."""
        self.handler_tasks: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()

    def default_exception_handler(self, context: Mapping[str, Any]) -> None:
        error = context.get("exception")
        if error is not None and not _is_expected(error, "transport" in context):
            self.record_error(error)

    def record_error(self, error: BaseException) -> None:
        """Store an error for the end of the run, ignoring duplicates and errors during shutdown."""
        if not self.is_ending and all(error is not other for other in self.unhandled):
            self.unhandled.append(error)

    def final_failure(self, failure: BaseException | None) -> BaseException | None:
        """Return `failure`, or else the first unhandled error, with the remaining errors listed in a note."""
        # `_log_traceback` is cleared once a task's exception has been retrieved.
        unretrieved = sorted((task for task in self.started_tasks if task.done() and task._log_traceback), key=hash)
        for task in unretrieved:
            if (error := task.exception()) and not _is_expected(error, task in self.handler_tasks):
                self.record_error(error)
        others = [error for error in self.unhandled if error is not failure]
        if failure is None and others:
            failure, *others = others
            add_note_once(failure, UNHANDLED_ERROR_NOTE)
        # Report identical errors only once.
        lines = {} if failure is None else dict.fromkeys(_summarize_error(other) for other in others)
        if failure is not None and lines.keys() - {_summarize_error(failure)}:
            add_note_once(
                failure, "\n".join(["These exceptions were never retrieved:", *(f"   {line}" for line in lines)])
            )
        return failure


def is_test_interruption(error: BaseException) -> bool:
    """Return whether `error` ends the whole test without failing it, as Ctrl-C or a skip does."""
    outcome_types = [getattr(sys.modules.get(module), name, KeyboardInterrupt) for module, name in TEST_OUTCOMES]
    return isinstance(error, (KeyboardInterrupt, *outcome_types))


def _is_expected(error: BaseException, in_handler: bool) -> bool:
    """Return whether `error` is a cancellation, or a ConnectionError in a connection handler."""
    return isinstance(error, asyncio.CancelledError) or (in_handler and isinstance(error, ConnectionError))


def add_note_once(failure: BaseException, note: str) -> None:
    """Add a note unless it is already there, because a program may raise the same exception object in every run."""
    if note not in getattr(failure, "__notes__", ()):
        failure.add_note(note)


def _summarize_error(error: BaseException) -> str:
    tb, location = error.__traceback__, ""
    while tb is not None:
        code = tb.tb_frame.f_code
        location, tb = f" in {code.co_name}, {Path(code.co_filename).name}:{tb.tb_lineno}", tb.tb_next
    message = str(error).partition("\n")[0]
    return f"{type(error).__name__}{message and f': {message}'}{location}"


def unawaited_hook_patch() -> dict[Callable[..., Any], Callable[..., Any]]:
    """Map Python's "never awaited" hook to one that fails the run, unless the warning filters ignore the warning."""
    real: Callable[[CoroutineType[Any, Any, Any]], None] = warnings._warn_unawaited_coroutine  # type: ignore[attr-defined]

    @functools.wraps(real)
    def warn_unawaited(coroutine: CoroutineType[Any, Any, Any]) -> None:
        loop = asyncio._get_running_loop()
        if not isinstance(loop, ErrorCollectingLoop):
            real(coroutine)
            return
        if _emits_warning(lambda: real(coroutine)):
            error = RuntimeWarning(f"coroutine {coroutine.__qualname__} was never awaited")
            loop.record_error(error.with_traceback(caller_traceback(sys._getframe())))

    return {real: warn_unawaited}


def _emits_warning(warn: Callable[[], None]) -> bool:
    """Call `warn` and return whether its warning would be shown or raised under the current filters."""
    with warnings.catch_warnings(record=True) as caught:
        try:
            warn()
        except Warning:
            return True
    return bool(caught)
