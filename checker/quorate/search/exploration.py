"""A model explored: from its text to what holds in all the states that were found."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from typing import Self

from quorate.codegen.kernel import kernel_of
from quorate.compiler.build import Build
from quorate.data.reasons.inconclusive import Interrupted, OutOfMemory
from quorate.data.reasons.symmetry import WhyEveryState
from quorate.data.results import CheckResult, Progress, Seconds
from quorate.data.verdict import Inconclusive
from quorate.host.processes import default_workers
from quorate.language.properties.base import Property
from quorate.search.bfs import Search
from quorate.search.explosion_diagnosis import busiest, widest
from quorate.search.initial_states import initial
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.results import Explored
from quorate.search.symmetry.reduction import Look, SymmetryFinder
from quorate.search.verdicts import Summary


class Exploration:
    """One search through the states of a model, closed when it is left as a context.

    Raises LoadError for a model that does not compile. `interrupted` is asked between two blocks whether to stop.
    """

    def __init__(
        self,
        build: Build,
        chosen: tuple[Property, ...],
        limits: Limits,
        interrupted: Callable[[], bool],
        *,
        deadlock: bool = False,
        keep_going: bool = False,
        threads: int | None = None,
        symmetry: bool = False,
        why_not: WhyEveryState | None = None,
        look: Look | None = None,
        on_progress: Callable[[Progress], None] | None = None,
    ) -> None:
        """With `symmetry` a large search may keep one state for all that differ only in which node is which, unless
        there is a reason `why_not`; for questions that do not read the store."""
        self.build, self.model, self.cache_dir = build, build.model, build.cache_dir
        self.chosen, self.deadlock = chosen, deadlock
        self.is_whole = False
        """Whether all states were found, each of them for itself."""
        self.began = time.perf_counter()
        self.kernel = build.once(kernel_of, chosen)
        self.compiled = time.perf_counter()
        self.first = initial(self.model, self.kernel, limits, interrupted, told=on_progress)
        self.search = Search(
            self.kernel,
            self.first.states,
            self.first.dropped,
            limits,
            deadlock=deadlock,
            keep_going=keep_going,
            threads=default_workers() if threads is None else threads,
            symmetry_finder=SymmetryFinder(self.kernel.system, self.cache_dir, why_not, look) if symmetry else None,
        )
        self.search.interrupted = interrupted

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if not (self.is_whole and self.build.keep(self, self.search.close)):
            self.search.close()

    def run(self) -> Inconclusive | None:
        """Search; why that stopped before its end, or None."""
        if self.first.stopped is not None:
            self.search.keep_initial()
        stopped = self.first.stopped or why_stopped(self.search.run)
        ends = any(found.action is not None for found in self.search.tally.violations)
        self.is_whole = stopped is None and self.search.finished and self.search.canonical is None and not ends
        return stopped

    def result(self) -> CheckResult:
        """Search, and say what was found. Raises InternalError when native Python disagrees."""
        return self.found(self.run())

    def found(self, stopped: Inconclusive | None) -> CheckResult:
        """The result of the search, which has ended or was `stopped`."""
        return self.summary(self.search, stopped, self.compiled - self.began + self.search.compiling)

    def summary(self, search: Explored, stopped: Inconclusive | None, compiling: float) -> CheckResult:
        """The result of a search of the model, which took so many seconds of `compiling`."""
        explored = time.perf_counter()
        seconds = Seconds(explored - self.began, 0.0, compiling, explored - self.began - compiling)
        summary = Summary(self.model, self.kernel, search, self.chosen, stopped, self.first.cuts, self.cache_dir)
        return summary.result(seconds, deadlock=self.deadlock)


def why_stopped(run: Callable[[], None]) -> Inconclusive | None:
    """Run a search; why it stopped before its end, or None."""
    try:
        run()
    except StopAtLimit as reached:
        return Inconclusive(reached.why)
    except KeyboardInterrupt:
        return Inconclusive(Interrupted())
    except MemoryError as error:
        return Inconclusive(OutOfMemory(str(error)))
    return None


class Narrator:
    """Passes progress on; in a search that runs long it says, every few seconds, what makes the space large."""

    INTERVAL = 5.0

    def __init__(self, search: Explored, told: Callable[[Progress], None]) -> None:
        self.search, self.told = search, told
        self.due = self.INTERVAL
        self.widest: str | None = None
        self.busiest: str | None = None

    def __call__(self, progress: Progress) -> None:
        if progress.seconds >= self.due:
            self.due = progress.seconds + self.INTERVAL
            self.widest, self.busiest = widest(self.search), busiest(self.search)
        self.told(replace(progress, widest=self.widest, busiest=self.busiest))
