"""The stop of a step right after one of its sends. `compiler/lowering/crash_points.py` is the compiled counterpart."""

from collections.abc import Callable
from contextvars import ContextVar

_SENDS_LEFT: ContextVar[int] = ContextVar("sends_left", default=0)
"""The number of sends until the current step stops, or 0 if it runs to its end."""


class _StepStopped(BaseException):
    """Raised by the send after which the step stops."""


def stops_after_send(number: int, step: Callable[[], None]) -> bool:
    """Run `step` until it has sent `number` messages. Return False if it ends before that."""
    token = _SENDS_LEFT.set(number)
    try:
        step()
    except _StepStopped:
        return True
    finally:
        _SENDS_LEFT.reset(token)
    return False


def count_send() -> None:
    """Note that the current step has sent a message, and stop it if `stops_after_send` has chosen this one."""
    left = _SENDS_LEFT.get()
    if left == 1:
        raise _StepStopped
    if left:
        _SENDS_LEFT.set(left - 1)
