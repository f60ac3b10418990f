"""Calls to z3 that respect a deadline and Ctrl-C."""

import math
import signal
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import z3

from quorate.host.deadline import Deadline

MIN_QUERY_SECONDS = 0.05


def check_sat(solver: Any, deadline: Deadline, *assumptions: Any, max_time: float = math.inf) -> Any:
    """Run `solver.check` for at most `max_time` seconds. Raises the same exceptions as `deadline.check`."""
    deadline.check()
    with time_limit(solver, deadline.within(max_time)):
        status = _check_assuming(solver, assumptions) if assumptions else solver.check()
    if status == z3.unknown:
        if solver.reason_unknown() == "interrupted from keyboard":
            # z3 swallowed the SIGINT, so raise it again.
            signal.raise_signal(signal.SIGINT)
        deadline.check()
    return status


def check_within(solver: Any, seconds: float, *assumptions: Any) -> Any:
    """Run `solver.check` for at most `seconds` of CPU time."""
    with time_limit(solver, Deadline(seconds, clock=time.process_time)):
        return solver.check(*assumptions)


@contextmanager
def time_limit(solver: Any, deadline: Deadline) -> Iterator[None]:
    """Interrupt the solver once `deadline` has expired. z3's own timeout cannot count CPU time."""
    if deadline.expires_at is None:
        yield
    elif sys.platform == "emscripten":
        # A browser has no threads.
        solver.set("timeout", int(1000 * max(MIN_QUERY_SECONDS, deadline.seconds_left)))
        yield
    else:
        has_ended = threading.Event()
        timer = threading.Thread(target=_interrupt_when_expired, args=(solver, deadline, has_ended), daemon=True)
        timer.start()
        try:
            yield
        finally:
            has_ended.set()
            timer.join()


def _interrupt_when_expired(solver: Any, deadline: Deadline, has_ended: threading.Event) -> None:
    # z3 ignores an interrupt that comes before its check starts, so the loop repeats it.
    while not has_ended.wait(min(max(MIN_QUERY_SECONDS, deadline.seconds_left), threading.TIMEOUT_MAX)):
        if deadline.is_expired:
            solver.interrupt()


def _check_assuming(solver: Any, assumptions: Sequence[Any]) -> Any:
    # `solver.check` spends longer on checking hundreds of assumptions than z3 does on an easy query.
    literals = (z3.Ast * len(assumptions))(*(literal.as_ast() for literal in assumptions))
    return z3.CheckSatResult(z3.Z3_solver_check_assumptions(solver.ctx.ref(), solver.solver, len(literals), literals))
