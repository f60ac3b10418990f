"""Where a thread may be interrupted though it does not wait: Python hands its lock on where something is called.

Only places in the user's own files count. There are thousands in a run, of which a schedule chooses a few: most bugs
need no more (Burckhardt et al., A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs, ASPLOS 2010).
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from types import CodeType, FrameType
from typing import Any

from quorate.analyses.conformance.simulation.deadlock_report import is_of_the_user, place_of
from quorate.analyses.conformance.simulation.threads.scheduler import PREEMPTED, ThreadTurns

SWITCHES = 2
"""How many a run has at most."""
MOST = 999_999
TICK = 1e-6
"""How long a thread takes from one of these places to the next, in seconds."""


class Interruptions:
    """Those of a run. They are counted while another thread could run."""

    def __init__(self, turns: ThreadTurns) -> None:
        accidents = turns.accidents
        chosen = [accidents.one_of(MOST, lambda _: "", accidents.moments) for _ in range(SWITCHES)]
        self._turns, self._accidents, self._chosen, self._last = turns, accidents, set(chosen), max(chosen)
        self._counts, self._count = not accidents.moments, 0
        self.stop = _watch(self.met) if self._last or self._counts else lambda: None
        """Lets threads run without being watched."""

    def met(self, frame: FrameType | None) -> None:
        """A thread is where it can be interrupted."""
        turns = self._turns
        if turns.calm or turns.is_ending or not turns.others_could_run or turns.me() is None:
            return
        self._count += 1
        self._accidents.moments += self._counts
        turns.clock.now += TICK
        if self._count in self._chosen:
            self._accidents.told.append(f"{place_of(frame)} is interrupted for {PREEMPTED:g} s")
            turns.sleep(PREEMPTED)
        elif turns.is_due:
            turns.sleep(0)
        if self._count >= self._last and not self._counts:
            self.stop()


def _watch(met: Callable[[FrameType | None], None]) -> Callable[[], None]:
    """Say when code of the user calls something. What comes back ends that."""
    return _profile(met) if sys.version_info < (3, 12) else _monitor(met)


def _monitor(met: Callable[[FrameType | None], None]) -> Callable[[], None]:
    monitoring: Any = sys.monitoring  # type: ignore[attr-defined]
    events, free = monitoring.events, next((one for one in (4, 3) if monitoring.get_tool(one) is None), None)
    if free is None:
        return lambda: None

    def called(code: CodeType, *_: Any) -> Any:
        if not is_of_the_user(code):
            return monitoring.DISABLE
        return met(sys._getframe(1))

    def jumped(code: CodeType, here: int, there: int) -> Any:
        # a loop begins anew
        return called(code) if there < here else monitoring.DISABLE

    monitoring.use_tool_id(free, "quorate")
    monitoring.register_callback(free, events.CALL, called)
    monitoring.register_callback(free, events.JUMP, jumped)
    monitoring.set_events(free, events.CALL | events.JUMP)

    def stop() -> None:
        if monitoring.get_tool(free) == "quorate":
            monitoring.set_events(free, 0)
            monitoring.free_tool_id(free)

    return stop


def _profile(met: Callable[[FrameType | None], None]) -> Callable[[], None]:
    """The same with what Python 3.11 has: each thread watches itself."""
    is_on = True

    def called(frame: FrameType, event: str, _: Any) -> None:
        if not is_on:
            sys.setprofile(None)
            return
        caller = frame if event == "c_call" else frame.f_back if event == "call" else None
        if caller is not None and is_of_the_user(caller.f_code):
            met(caller)

    def stop() -> None:
        nonlocal is_on
        is_on = False
        if sys.getprofile() is called:
            sys.setprofile(None)
        if threading.getprofile() is called:
            threading.setprofile(None)

    if sys.getprofile() is None:
        sys.setprofile(called)
        threading.setprofile(called)
    return stop
