"""z3 asked by somebody with `Patience`."""

from __future__ import annotations

import signal
from typing import Any

import z3

from quorate.host.deadline import Patience

LEAST_SECONDS = 0.05
"""The least time that z3 gets for a question."""


def answer_of(solver: Any, patience: Patience, *assumptions: Any, most: float | None = None) -> Any:
    """The answer of z3 in so many seconds at `most`, `z3.unknown` if it has none. Raises as `Patience.check` does.

    z3 has no other clock than the wall's. Where the patience is for processor time, it is asked again until that is up.
    """
    until = None if most is None else patience.clock() + most
    while True:
        limits = (patience.left, None if until is None else until - patience.clock())
        seconds = min((one for one in limits if one is not None), default=None)
        if seconds is not None:
            solver.set("timeout", int(1000 * max(LEAST_SECONDS, seconds)))
        found = solver.check(*assumptions)
        if found != z3.unknown:
            return found
        reason = solver.reason_unknown()
        if reason == "interrupted from keyboard":
            # z3 has taken the signal for itself
            signal.raise_signal(signal.SIGINT)
        patience.check()
        if reason not in ("timeout", "canceled") or (until is not None and patience.clock() >= until):
            return found
