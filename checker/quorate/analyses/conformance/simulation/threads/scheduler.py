"""Threads take turns: one at a time runs, and hands the turn on where it waits, or where an accident makes it late.

They are real threads, so that all that depends on threads is as in reality. Only time is not: a thread that waits does
so in the time of the run, and a run stays a function of its accidents.
"""

from __future__ import annotations

import heapq
import itertools
from _thread import allocate_lock, get_ident
from asyncio import AbstractEventLoop
from collections.abc import Callable
from concurrent.futures import Executor
from typing import ClassVar, NoReturn

from quorate.analyses.conformance.simulation.choice_sequence import Accidents
from quorate.analyses.conformance.simulation.clock import Clock
from quorate.analyses.conformance.simulation.deadlock_report import told
from quorate.data.errors import UsageError

MOST_TURNS = 100_000
"""After so many a run is taken to go on for ever."""
WITHIN = 7 * 86_400.0
"""And after so many seconds of its own time."""
HANGS = 2.5
"""After twice so many real seconds, the thread whose turn it is waits for something that no schedule controls."""
STUBBORN = 50
"""How often a thread is told to end before it is left behind."""
LATENCY = 1e-4
"""How long a thread takes to begin, in seconds."""
PREEMPTED = 0.1
"""How long a thread that could go on does not, at most. A busy machine takes that, and no minutes."""


class NeverEnds(AssertionError):  # noqa: N818 - what a test shows is its text
    """Nothing can happen any more, and the test has not ended; or it goes on and on."""

    # as pytest names it
    __module__ = "quorate"


class Turn:
    """A thread of a run."""

    __slots__ = ("gate", "has_ended", "ident", "name", "ticket", "times_told_to_end", "waits_for")

    def __init__(self, name: str, ident: int = 0) -> None:
        self.name, self.ident = name, ident
        self.gate = allocate_lock()
        self.gate.acquire()
        self.ticket = self.times_told_to_end = 0
        self.waits_for: object = None
        self.has_ended: Callable[[], None] = lambda: None
        """Lets those go on who have waited for its end."""


class ThreadTurns:
    """All threads of a run. The first is that of the test."""

    current: ClassVar[ThreadTurns | None] = None

    def __init__(self, clock: Clock, accidents: Accidents, within: float = WITHIN) -> None:
        self.clock, self.accidents, self.within = clock, accidents, within
        self.main = Turn("the test", get_ident())
        self.threads = {self.main.ident: self.main}
        self.count, self.begun = 0, 0
        self.is_ending = self.is_abandoned = False
        self.calm = 0
        """Above 0 no thread is late."""
        self.refused: UsageError | None = None
        self.error: NeverEnds | None = None
        self.died: list[BaseException] = []
        """What threads ended with, and nobody asks about."""
        self.when_it_ends: Callable[[], None] = lambda: None
        self.new_loop: Callable[[], AbstractEventLoop]
        self.pools: list[Executor] = []
        """Those whose threads began in it."""
        self._waiting: list[tuple[float, int, Turn, int]] = []
        self._numbers = itertools.count()

    def me(self) -> Turn | None:
        """The thread that asks, if it belongs to the run."""
        return self.threads.get(get_ident())

    @property
    def is_due(self) -> bool:
        """True if another thread could run by now."""
        return bool(self._waiting) and self._waiting[0][0] <= self.clock.now

    def refuse(self, what: str, hint: str = "let the test put something else in its place") -> NoReturn:
        """End the run, even if the code catches this."""
        self.refused = self.refused or UsageError(f"code in a schedule cannot use {what}", hint=hint)
        raise self.refused

    def check(self) -> None:
        """Raise what was refused, and what never ends, even if the code has caught it."""
        if self.refused or self.error:
            raise self.refused or self.error  # type: ignore[misc]

    @property
    def others_could_run(self) -> bool:
        """True if another thread waits for nothing but time."""
        return bool(self._waiting)

    # -- handing the turn on

    def wake(self, turn: Turn, after: float = 0.0) -> None:
        """Let a thread go on."""
        turn.ticket += 1
        heapq.heappush(self._waiting, (self.clock.now + after, next(self._numbers), turn, turn.ticket))

    def wait(self, until: float | None, what: object = None) -> None:
        """Let others run until then, or until somebody wakes this thread. `what` it waits for is told if that never
        happens."""
        me = self.threads[get_ident()]
        self._end_if_told(me)
        if self.is_abandoned:
            if until is None:
                raise NeverEnds("nothing can happen any more")
            self.clock.now = max(self.clock.now, until)
            return
        me.waits_for, me.ticket = what, me.ticket + 1
        if until is not None:
            heapq.heappush(self._waiting, (until, next(self._numbers), me, me.ticket))
        following = self._following()
        if following is not me:
            following.gate.release()
            self._pause(me)
        me.waits_for = None
        self._end_if_told(me)
        if me is self.main and self.error is not None and not self.is_ending:
            raise self.error

    def sleep(self, seconds: float) -> None:
        """What `time.sleep` does."""
        self.wait(self.clock.now + max(0.0, seconds))

    def late(self, what: str, most: float = PREEMPTED) -> None:
        """Where a thread that could go on may be late for a moment."""
        if len(self.threads) > 1 and not self.is_ending and not self.calm:
            seconds = self.accidents.longer(what, most)
            if seconds:
                self.sleep(seconds)

    def _following(self) -> Turn:
        """Whose turn it is. Time goes on until then."""
        self.count += 1
        while self._waiting:
            when, _, turn, ticket = heapq.heappop(self._waiting)
            if ticket == turn.ticket:
                self.clock.now = max(self.clock.now, when)
                if self.is_ending or (self.count < MOST_TURNS and self.clock.now <= self.within):
                    return turn
                self._never_ends(f"it goes on after {self.count:,} turns of threads and {self.clock.now:,.0f} s")
                return self.main
        self._never_ends("nothing can happen any more")
        return self.main

    def _never_ends(self, why: str) -> None:
        if not self.is_ending and self.error is None:
            self.error = NeverEnds(f"{why}: {told(self.threads.values())}")

    def _pause(self, me: Turn) -> None:
        """Wait for the turn. The test also watches whether the others go on."""
        if me is not self.main:
            me.gate.acquire()
            return
        count = -1
        try:
            while not me.gate.acquire(timeout=HANGS):
                if count == self.count:
                    self.refuse(f"what is outside of it, and makes a thread wait: {told(self.threads.values())}")
                count = self.count
        except BaseException:
            self._abandon()
            raise

    def _abandon(self) -> None:
        """Leave the threads behind: one of them has the turn, and keeps it."""
        self.is_abandoned = True
        for turn in [turn for turn in self.threads.values() if turn is not self.main]:
            turn.times_told_to_end = turn.times_told_to_end or 1
            # nobody has to wait for it
            turn.has_ended()

    # -- the end

    def begins(self, turn: Turn) -> None:
        """A thread has begun, and waits for its first turn."""
        self.begun += 1
        self.threads[turn.ident] = turn
        self.clock.threads.add(turn.ident)
        self.wake(turn, LATENCY)

    def ends(self, turn: Turn) -> None:
        """A thread has ended, and hands its turn on for the last time."""
        turn.has_ended()
        del self.threads[turn.ident]
        self.clock.threads.discard(turn.ident)
        turn.ticket += 1
        if not self.is_abandoned:
            self._following().gate.release()

    def end(self) -> None:
        """End all threads that are left."""
        self.is_ending, self.accidents = True, Accidents()
        if len(self.threads) > 1 and not self.is_abandoned:
            # workers may end by themselves
            self.wait(self.clock.now)
        while not self.is_abandoned and (left := [turn for turn in self.threads.values() if turn is not self.main]):
            for turn in left:
                turn.times_told_to_end = turn.times_told_to_end or 1
                self.wake(turn)
            self.wait(None)

    def _end_if_told(self, me: Turn) -> None:
        """Python has no other way to end a thread than to raise this where it waits."""
        if self.is_abandoned and me is not self.main:
            _wait_for_ever()
        if not me.times_told_to_end:
            return
        me.times_told_to_end += 1
        if me.times_told_to_end > STUBBORN:
            # it catches everything: it stays where it is, and never runs again
            self.ends(me)
            _wait_for_ever()
        raise SystemExit


def _wait_for_ever() -> NoReturn:
    gate = allocate_lock()
    while True:
        gate.acquire()


class Calm:
    """What happens in this block is no part of the schedule: no thread is late, and so no other one comes between."""

    def __enter__(self) -> None:
        if ThreadTurns.current is not None:
            ThreadTurns.current.calm += 1

    def __exit__(self, *_: object) -> None:
        if ThreadTurns.current is not None:
            ThreadTurns.current.calm -= 1


CALM = Calm()
