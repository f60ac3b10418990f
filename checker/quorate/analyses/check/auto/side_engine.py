"""The interface of the engines that run beside an exact search."""

import time
from collections.abc import Iterable
from dataclasses import replace
from typing import ClassVar

from quorate.analyses.cover.space import CoverRun
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.search_statistics import Progress, SideMethod
from quorate.data.verdict import Inconclusive
from quorate.host.deadline import MIN_SECONDS
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, StopAtLimit, stop_verdict


class SideEngine:
    """An engine that adds its conclusive results to the shared `answers`. Its first `work` stands for compilation."""

    method: ClassVar[SideMethod]
    is_exhaustive: ClassVar[bool] = False
    work: float

    def __init__(self, exact: Exploration, answers: dict[str, PropertyResult]) -> None:
        self.exact = exact
        self.answers = answers
        self.is_running = True
        self.is_alone = False
        self.is_reducing = False
        """True if it has searched deeper than the exact search, which is faster per state."""
        self.progress: Progress | None = None
        self.memory_bytes = 0
        self.is_crowded_out = False
        """True if it ran out of memory while the exact search held a part of it."""

    def is_held_back(self, engines: Iterable[SideEngine]) -> bool:
        """Return True if one of the other engines should have its turns first."""
        return False

    def take_turn(self, *, is_alone: bool) -> CoverRun | None:
        """Work for a moment. Return a search whose result ends the check, if there is one. `is_alone` is true once the
        exact search has released its memory. Raises StopAtLimit at the time limit, and KeyboardInterrupt."""
        search = self.exact.search
        if search.interrupted():
            raise KeyboardInterrupt
        search.limits.enforce(0, 0, time.perf_counter() - search.start_time)
        # The first turn alone may have run ahead, beside the exact search.
        shares_memory = not self.is_alone
        self.is_alone = is_alone
        try:
            return self._advance()
        except (StopAtLimit, MemoryError) as error:
            cause = stop_verdict(error).cause
            if cause not in ("memory", "states"):
                raise
            self.is_crowded_out = cause == "memory" and shares_memory
            self.close()
            return None

    def _advance(self) -> CoverRun | None:
        raise NotImplementedError

    def _answer(self, results: Iterable[PropertyResult]) -> None:
        for item in results:
            if not isinstance(item.verdict, Inconclusive):
                self.answers.setdefault(item.name, replace(item, method=self.method))

    def _remaining_limits(self) -> Limits:
        """Return the limits of a separate search that lasts one turn."""
        leader = self.exact.search
        limits = leader.limits
        used = 0 if self.is_alone else leader.memory_bytes
        seconds = limits.time_left(time.perf_counter() - leader.start_time)
        return replace(
            limits,
            max_time=None if seconds is None else max(seconds, MIN_SECONDS),
            max_memory=limits.max_memory and max(1, limits.max_memory - used),
        )

    def complete(self, result: CheckResult) -> CheckResult:
        """Return the result of the check, given that of the search with which this engine has ended it."""
        return result

    def advise(self, advice: SizeAdvice) -> SizeAdvice:
        """Add what the engine has learned about a check that is unfinished."""
        return advice

    def close(self) -> None:
        self.is_running = False
