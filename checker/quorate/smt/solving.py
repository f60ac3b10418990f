"""Calls to z3 that respect a deadline and Ctrl-C."""

from __future__ import annotations

import signal
from collections.abc import Sequence
from typing import Any

import z3

from quorate.host.deadline import Deadline

MIN_QUERY_SECONDS = 0.05


def check_sat(solver: Any, deadline: Deadline, *assumptions: Any, max_time: float | None = None) -> Any:
    """Run `solver.check` for at most `max_time` seconds. Raises the same exceptions as `deadline.check`.

    z3 measures only wall-clock time, so with a CPU-time deadline the query is retried until that time is used up.
    """
    stop_at = None if max_time is None else deadline.clock() + max_time
    while True:
        limits = (deadline.remaining, None if stop_at is None else stop_at - deadline.clock())
        seconds = min((limit for limit in limits if limit is not None), default=None)
        if seconds is not None:
            solver.set("timeout", int(1000 * max(MIN_QUERY_SECONDS, seconds)))
        status = _check_assuming(solver, assumptions) if assumptions else solver.check()
        if status != z3.unknown:
            return status
        reason = solver.reason_unknown()
        if reason == "interrupted from keyboard":
            # z3 swallowed the SIGINT, so raise it again.
            signal.raise_signal(signal.SIGINT)
        deadline.check()
        if reason not in ("timeout", "canceled") or (stop_at is not None and deadline.clock() >= stop_at):
            return status


def _check_assuming(solver: Any, assumptions: Sequence[Any]) -> Any:
    # `solver.check` spends longer on checking hundreds of assumptions than z3 does on an easy query.
    literals = (z3.Ast * len(assumptions))(*(literal.as_ast() for literal in assumptions))
    return z3.CheckSatResult(z3.Z3_solver_check_assumptions(solver.ctx.ref(), solver.solver, len(literals), literals))
