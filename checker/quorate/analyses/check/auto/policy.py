"""The policy of `strategy="auto"`: when each engine runs, and which answer counts.

The exact search leads. Between its blocks, the other engines catch up with their shares of its work. With several
threads, covering prepares its next turn meanwhile. Work is computed from counts and never from a clock, so the result
does not depend on the machine or on the number of threads.
"""

import math
import time
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.analyses.check.auto.work import SECOND, CoverMeter, SearchMeter
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.search_statistics import Progress
from quorate.data.verdict import Inconclusive, Violated, worst_verdict
from quorate.search.exploration import SearchRun
from quorate.search.limits import StopAtLimit, run_until_stopped

if TYPE_CHECKING:
    from quorate.analyses.check.auto.side_engine import SideEngine

HEAD_START = 1 * SECOND
"""A search that ends within this work keeps its counts and its shortest counterexample."""
SHARES = {
    "covering": 0.6,
    "covering on the default network": 0.5,
    "joins": 0.4,
    "a search of a smaller size": 0.3,
    "random walks": 0.12,
    "the partial graph": 0.08,
}
"""The work of each engine, relative to that of the exact search."""
COVERING_HEAD_START = 0.05 * SECOND
JOINS_PER_COVERING = 20
"""The share of joins beside a leading covering search, which does not reduce bags and queues."""
BOOST = 6
"""The factor on the shares while covering reduces, since the exact search then seldom finishes first. Smaller sizes
keep their share, which then matters less."""
JOINS_BOOST = 10
"""The factor on the share of joins while only they reduce. Covering is faster where it reduces too."""
COVERING_MEMORY_SHARE = 0.25
"""Beyond this part of the memory, covering waits until the exact search is dropped."""
LAST_CHANCE = 30 * SECOND
"""Once no exhaustive search is left, the other engines get their shares of this much work."""


class _CoveringWonError(Exception):
    """A signal to abandon the exact search."""


class Portfolio:
    """The engines around one exact search. `conclude` runs a search to its end, and returns its result."""

    def __init__(self, exact: Any, conclude: Callable[[SearchRun[Any]], CheckResult]) -> None:
        self.exact = exact
        self.conclude = conclude
        self.meter = self._new_meter()
        self.stack = ExitStack()
        self.engines: list[SideEngine] | None = None
        self.answers: dict[str, PropertyResult] = {}
        self.winner: tuple[SideEngine, SearchRun[Any]] | None = None
        self.reported = SizeAdvice()
        self.is_alone = False
        """True once the exact search has released its memory."""
        self.shared = -self._head_start()
        """The work of which each engine has been granted its share."""
        self.shared_with_joins = self.shared

    def _head_start(self) -> float:
        return HEAD_START

    def _new_meter(self) -> SearchMeter | CoverMeter:
        return SearchMeter(self.exact.search)

    def _new_engines(self) -> list[SideEngine]:
        # Imported lazily, because most searches end within their head start.
        from quorate.analyses.check.auto.engines import side_engines

        return side_engines(self.exact, self.answers, self.stack)

    def run(self) -> CheckResult:
        self.exact.search.on_block = self._between_blocks
        if (on_progress := self.exact.options.on_progress) is not None:
            self.exact.options = replace(self.exact.options, on_progress=partial(self._report_leader, on_progress))
        if self.exact.options.strategy == "auto" and (finder := self.exact.search.symmetry_finder) is not None:
            finder.reports_suspects = False
        with self.stack:
            with suppress(_CoveringWonError):
                result = self.conclude(self.exact)
                if result.is_stopped_by("memory"):
                    # A side engine needs these witnesses to pass, and may find none that replays.
                    self.answers.update((item.name, item) for item in result.properties if item.witness is not None)
                    stopped = run_until_stopped(self._continue_without_exact_search)
                    verdict = result.verdict if stopped is None else worst_verdict((stopped, result.verdict))
                    seconds = replace(result.seconds, total=time.perf_counter() - self.exact.start_time)
                    result = replace(result, verdict=verdict, seconds=seconds)
                return self._with_advice(result.with_answers(self.answers.values()))
            assert self.winner is not None
            engine, run = self.winner
            return engine.complete(self.conclude(run))

    def _report_leader(self, on_progress: Callable[[Progress], None], progress: Progress) -> None:
        """Add the counts of an engine that is deeper than the exact search, since it will likely finish first."""
        leaders = (engine.progress for engine in self.engines or () if engine.is_running and engine.is_reducing)
        on_progress(replace(progress, leader=None if self.is_alone else next(leaders, None)))

    def _with_advice(self, result: CheckResult) -> CheckResult:
        if not isinstance(result.verdict, Inconclusive) or not self.exact.options.with_advice:
            return result
        return replace(result, advice=self._advise(result.advice or SizeAdvice()) or None)

    def _advise(self, advice: SizeAdvice) -> SizeAdvice:
        for engine in self.engines or ():
            advice = engine.advise(advice)
        return advice

    def _report_news(self) -> None:
        advice = self._advise(SizeAdvice())
        on_progress = self.exact.options.on_progress
        if advice != self.reported and on_progress is not None and not self.is_alone:
            self.reported = advice
            search = self.exact.search
            on_progress(replace(search.progress(time.perf_counter() - search.start_time), advice=advice))

    def _between_blocks(self) -> None:
        search = self.exact.search
        before = self.meter.total
        work = self.meter.read() - before
        reducing = {engine.method for engine in self.engines or () if engine.is_running and engine.is_reducing}
        self.shared += work * (BOOST if reducing - {"joins"} else 1)
        self.shared_with_joins += work * (JOINS_BOOST if reducing == {"joins"} else 1)
        if self.shared > 0:
            limit = search.limits.max_memory or math.inf
            search.reserved_bytes = 0
            # One slice can double a table, so covering leaves half of the free memory.
            self._catch_up(self.shared, min(COVERING_MEMORY_SHARE * limit, (limit - search.memory_bytes) / 2))
            search.reserved_bytes = sum(engine.memory_bytes for engine in self._running())

    def _continue_without_exact_search(self) -> None:
        self.is_alone = True
        shared = self.meter.total
        while any(engine.is_exhaustive for engine in self._running_or_restarted()):
            shared += SECOND
            self._catch_up(shared, math.inf)
        self._catch_up(LAST_CHANCE, math.inf)

    def _running_or_restarted(self) -> list[SideEngine]:
        engines = self.engines or []
        for number, engine in enumerate(engines):
            if engine.is_exhaustive and engine.is_crowded_out:
                engines[number] = self.stack.enter_context(closing(type(engine)(self.exact, self.answers)))
                engines[number].is_alone = True
        return self._running()

    def _running(self) -> list[SideEngine]:
        if self.engines is None:
            self.engines = self._new_engines()
        return [engine for engine in self.engines if engine.is_running]

    def _granted(self, engine: SideEngine, shared: float) -> float:
        if engine.method == "joins" and not self.is_alone:
            shared = self.shared_with_joins
        is_boosted = engine.method != "a search of a smaller size" or self.is_alone
        return SHARES[engine.method] * (shared if is_boosted else self.meter.total - HEAD_START)

    def _catch_up(self, shared: float, memory: float) -> None:
        for engine in self._running():
            if engine.is_held_back(self._running()):
                continue
            granted = self._granted(engine, shared)
            while engine.is_running and engine.work < granted and engine.memory_bytes < memory:
                if (run := engine.take_turn(is_alone=self.is_alone)) is not None:
                    self.winner = engine, run
                    raise _CoveringWonError
                self._report_news()
                is_violated = any(isinstance(item.verdict, Violated) for item in self.answers.values())
                if is_violated and not self.exact.options.keep_going:
                    raise StopAtLimit(StoppedAtViolation())


class CoverPortfolio(Portfolio):
    """The policy of `strategy="cover"` for bags and queues: covering leads, and joins run beside it."""

    def _head_start(self) -> float:
        return COVERING_HEAD_START

    def _new_meter(self) -> CoverMeter:
        return CoverMeter(self.exact.search)

    def _new_engines(self) -> list[SideEngine]:
        from quorate.analyses.check.auto.joins import JoinsEngine, may_join

        if not may_join(self.exact):
            return []
        return [self.stack.enter_context(closing(JoinsEngine(self.exact, self.answers)))]

    def _granted(self, engine: SideEngine, shared: float) -> float:
        return JOINS_PER_COVERING * (shared if self.is_alone else self.meter.total)
