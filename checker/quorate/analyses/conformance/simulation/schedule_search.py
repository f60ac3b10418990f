"""Looks for a schedule in which a test fails, for the fewest accidents that do it, and whether it always does."""

from __future__ import annotations

import inspect
import io
import logging
import os
import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from typing import Any

from quorate.analyses.conformance.adapter import Adapter
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.analyses.conformance.monitored_run import HINT, NO_STEP, listening
from quorate.analyses.conformance.simulation.choice_sequence import PAUSES, Accidents, shrink, trimmed
from quorate.analyses.conformance.simulation.clock import Clock
from quorate.analyses.conformance.simulation.event_loop import MOST_CALLBACKS
from quorate.analyses.conformance.simulation.failure_report import NONE, parsed, told, when, written
from quorate.analyses.conformance.simulation.nondeterminism_diagnosis import SetsSeen, values_of_modules, what_changed
from quorate.analyses.conformance.simulation.pytest_context import REPLAY, RunningTest
from quorate.analyses.conformance.simulation.run import run
from quorate.analyses.conformance.simulation.run_statistics import NotedRuns
from quorate.analyses.conformance.simulation.threads.scheduler import CALM, WITHIN, NeverEnds
from quorate.data.errors import NothingCheckedError, QuorateError, listed
from quorate.host import shell
from quorate.language.model import instance

MOST_TRIES = 400
"""The runs that a failure is shrunk in; fewer, if they are long."""
SHORT = 2_000
"""The callbacks without an accident after which a run that is to go on for ever is taken to do so."""
REPEATS = 5
"""How often a schedule runs again before its failure is told; once, if it is long."""


@dataclass(frozen=True)
class Ended:
    """The end of a run: its failure, if it has one, the accidents, what the judge heard, and how many callbacks ran."""

    failure: BaseException | None
    accidents: Accidents
    judge: Judge
    callbacks: int

    @property
    def done(self) -> tuple[int, int]:
        """How much happened: the things that took their time, and the steps."""
        return len(self.accidents.taken), self.judge.events

    def is_like(self, other: Ended) -> bool:
        """True if both fail in the same way."""
        return type(self.failure) is type(other.failure)


class ScheduleSearch:
    """Looks for a run of a scenario that fails."""

    def __init__(
        self,
        adapter: type[Adapter],
        scenario: Callable[[], Any],
        test: RunningTest,
        longest: float = PAUSES[-1],
        within: float = WITHIN,
        faults: Collection[str] = (),
        after_run: Callable[[], None] = lambda: None,
    ) -> None:
        self.adapter, self.scenario, self.test = adapter, scenario, test
        self.after_run = after_run
        self.longest, self.within, self.faults = longest, within, faults
        self.has_loop = inspect.iscoroutinefunction(scenario)
        self.chances = self.moments = 0
        self.began: Ended | None = None
        """The first run."""
        self.clock, self.rules = Clock(), Rules(instance(adapter.model), adapter.hidden)
        self.noted = NotedRuns() if test.is_noted else None

    def failure(self, runs: int, seed: object, reach: Callable[[], None] = lambda: None) -> BaseException | None:
        """The exception that the test fails with, or None. `reach` gives modules that the first run has loaded the
        clock of the runs."""
        wanted = os.environ.get(REPLAY)
        if wanted is not None:
            *earlier, wanted = wanted.split("/")
            for one in earlier:
                with quiet():
                    self.first(parsed(one), reach)
            ended, _ = self.first(parsed(wanted), reach)
            return self.told(ended, when(ended.accidents.told, "as asked for"))
        heard = 0
        for number in range(runs):
            with quiet():
                ended, is_first = self.first((), reach) if not number else (self.run(seed=f"{seed}/{number}"), False)
            heard += ended.judge.events
            self.began = self.began or ended
            self.chances = self.chances or len(ended.accidents.taken)
            self.moments = self.moments or ended.accidents.moments
            if ended.failure is not None:
                return self.explained(ended, f"run {number + 1} of {runs}, seed {seed}", is_first=is_first)
        if not heard:
            return NothingCheckedError(NO_STEP, hint=HINT)
        return None

    def first(self, given: Sequence[int], reach: Callable[[], None]) -> tuple[Ended, bool]:
        """The first run, and False if another has passed before it. That is so if it loads modules: they then had the
        clock of the machine."""
        loaded = len(sys.modules)
        ended = self.run(given)
        if len(sys.modules) == loaded or isinstance(ended.failure, QuorateError):
            return ended, True
        reach()
        return self.run(given), ended.failure is not None

    def run(
        self,
        given: Sequence[int] = (),
        seed: str | None = None,
        *,
        seen: SetsSeen | None = None,
        patience: int | None = None,
    ) -> Ended:
        """One run. `seen` is told when something takes its time."""
        accidents = Accidents(given, seed, longest=self.longest, chances=self.chances, moments=self.moments, heard=seen)
        judge = Judge(self.rules)
        with listening(self.adapter(), judge, CALM) as heard:
            heard.told = None if self.noted is None else self.noted.step
            try:
                failure, callbacks = run(
                    self.scenario,
                    accidents,
                    self.clock,
                    heard.stop,
                    self.faults,
                    self.within,
                    patience,
                    has_loop=self.has_loop,
                )
            finally:
                self.after_run()
        if self.noted is not None:
            self.noted.run(accidents.taken)
        return Ended(failure, accidents, judge, callbacks)

    # -- a failure

    def explained(self, ended: Ended, found: str, *, is_first: bool) -> BaseException | None:
        """The failure with the fewest accidents, if it depends on nothing else."""
        if isinstance(ended.failure, QuorateError):
            return self.told(ended, "")
        with quiet():
            why = "" if is_first else self.unlike_before((), None)
            ended = ended if why else self.shrunk(ended)
            why = why or self.unlike_before(ended.accidents.taken, ended)
        if why:
            return self.told(ended, f"{why} ({found})", self.test.whole)
        if not isinstance(ended.failure, NeverEnds):
            # once more, so that pytest shows what this run prints and logs
            ended = self.run(ended.accidents.taken)
        earlier = "" if is_first or self.begins_as_before() else f"{NONE}/"
        again = shell.with_variable(REPLAY, f"{earlier}{written(ended.accidents.taken)}", self.test.command)
        return self.told(ended, when(ended.accidents.told, found), again)

    def begins_as_before(self) -> bool:
        """False if a first run does other things than a later one: it connects to a database, and a pool keeps that."""
        with quiet():
            now = self.run()
        return self.began is not None and now.done == self.began.done

    def told(self, ended: Ended, because: str, again: str = "") -> BaseException | None:
        """The failure of a run as the test raises it."""
        if ended.failure is None:
            return None
        again = again or shell.with_variable(REPLAY, written(ended.accidents.taken), self.test.command)
        return told(ended.failure, ended.judge, because, again, self.test)

    def shrunk(self, ended: Ended) -> Ended:
        """The same failure with the fewest accidents."""
        tries, callbacks, patience = 0, 0, _patience(ended)

        def fails(accidents: list[int]) -> bool:
            nonlocal tries, callbacks
            if tries == MOST_TRIES or callbacks > 2 * MOST_CALLBACKS:
                return False
            again = self.run(accidents, patience=patience)
            tries, callbacks = tries + 1, callbacks + again.callbacks
            return again.is_like(ended)

        found = shrink(ended.accidents.taken, fails)
        # with more patience it may come to its end
        last = ended if found == trimmed(ended.accidents.taken) else self.run(found)
        return last if last.is_like(ended) else ended

    def unlike_before(self, accidents: Sequence[int], before: Ended | None) -> str:
        """Why a schedule does not always end as it did `before` (None: well); nothing if it does."""
        ends, callbacks, moved = list[Ended](), 0, list[object]()
        while len(ends) < REPEATS and callbacks <= MOST_CALLBACKS:
            # other objects get other addresses
            moved += [object() for _ in range(7 * len(ends))]
            ends.append(self.run(accidents, patience=_patience(before)))
            callbacks += ends[-1].callbacks
        expected = None if before is None else type(before.failure)
        unlike = [one for one in ends if (None if one.failure is None else type(one.failure)) is not expected]
        if not unlike:
            return ""
        seen, values = SetsSeen(), values_of_modules()
        for one in [*ends, self.run(accidents, seen=seen), *([] if before is None else [before])]:
            seen.look_at(one.failure)
        changed = what_changed(values, values_of_modules())
        if changed and (len(unlike) == len(ends) or not seen.names):
            keep = "keeps" if len(changed) == 1 else "keep"
            return f"It happens because {listed(changed)} {keep} what an earlier run did: make it in the test"
        what = f"the order of {listed(seen.names)}" if seen.names else "something that is another in each run"
        return f"The same schedule ends otherwise when it runs again. The code depends on {what}"


def _patience(ended: Ended | None) -> int | None:
    """How long is waited for a run that is to end like another: who has gone on for ever soon does so again."""
    return SHORT if ended is not None and isinstance(ended.failure, NeverEnds) else None


@contextmanager
def quiet() -> Iterator[None]:
    """Drop what is printed and logged: it would be that of hundreds of runs."""
    root, nowhere = logging.getLogger(), io.StringIO()
    handlers, root.handlers = root.handlers, []
    try:
        with redirect_stdout(nowhere), redirect_stderr(nowhere):
            yield
    finally:
        root.handlers = handlers
