"""The polling and tracing of a model's interpreted code. Its loops and calls go through `tick`, which can stop it."""

import gc
import io
import itertools
import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from contextvars import ContextVar
from types import GeneratorType
from typing import Any

from quorate.host.interrupt import abort_if_overdue

TICKS_PER_POLL = 256
MAX_UNPOLLED_RANGE = 10_000
OPTIONAL_POLLS = 1_000
"""The `StepBudget` of one run of a step or a condition."""

STEP_POLL: ContextVar[Callable[[], None]] = ContextVar("step_poll", default=abort_if_overdue)
"""The function that ends the running code. It must not raise an `Exception`, which would count as a runtime error."""
POLLS_IN_STEP: ContextVar[int] = ContextVar("polls_in_step", default=0)
_TICKS = itertools.cycle(range(TICKS_PER_POLL))


def tick[T](value: T) -> T:
    """Return `value`, and occasionally poll."""
    if not next(_TICKS):
        STEP_POLL.get()()
    return value


def polled(value: Any) -> Any:
    """Return an iterator that polls in place of a long range or a native iterator, and any other value unchanged."""
    # A generator runs instrumented code, which polls by itself.
    is_native_iterator = hasattr(type(value), "__next__") and type(value) is not GeneratorType
    is_long = bool(value[MAX_UNPOLLED_RANGE:]) if type(value) is range else is_native_iterator
    return map(tick, value) if is_long else value


class _StepOverrun(BaseException):
    """The end of interpreted code that exceeds a `StepBudget`. The model's code cannot catch it."""


class StepBudget:
    """A `with` block that is abandoned if one run of interpreted code takes too long.

    Work that illustrates a verdict may run the model in a state that no search has expanded, where it may never return.
    A search inside the block polls its own limits instead.
    """

    def __enter__(self) -> None:
        outer_poll = STEP_POLL.get()

        def poll() -> None:
            POLLS_IN_STEP.set(POLLS_IN_STEP.get() + 1)
            if POLLS_IN_STEP.get() > OPTIONAL_POLLS:
                raise _StepOverrun
            outer_poll()

        POLLS_IN_STEP.set(0)
        self._token = STEP_POLL.set(poll)

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        STEP_POLL.reset(self._token)
        POLLS_IN_STEP.set(0)
        return isinstance(error, _StepOverrun)


def call_traced[T](on_call: Callable[..., Any], function: Callable[..., T], *arguments: Any) -> T:
    """Call `function` with `on_call` as the trace function, and discard what it prints."""
    previous = sys.gettrace()
    was_collecting = gc.isenabled()
    with redirect_stdout(io.StringIO()):
        try:
            # The callbacks and finalizers of a garbage collection would be traced as the model's code.
            gc.disable()
            sys.settrace(on_call)
            return function(*arguments)
        finally:
            sys.settrace(previous)
            if was_collecting:
                gc.enable()
