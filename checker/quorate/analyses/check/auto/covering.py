"""The covering search beside an exact one."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from functools import cached_property
from typing import ClassVar

from quorate.analyses.check.auto.side_engine import SideEngine
from quorate.analyses.check.auto.work import PER_COVERING_UNIT, SECOND
from quorate.analyses.cover.refusals import can_cover
from quorate.analyses.cover.space import CoveredSpace, CoverRun
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, QuorateError, UsageError
from quorate.data.reasons.inconclusive import MayNotComeToRest
from quorate.data.search_statistics import SideMethod
from quorate.data.verdict import Violated
from quorate.language.properties.base import Property
from quorate.search.limits import StopAtLimit
from quorate.search.options import SearchOptions


class CoveringEngine(SideEngine):
    method: ClassVar[SideMethod] = "covering"
    is_exhaustive = True
    work = 0.2 * SECOND
    run: CoverRun | None = None
    _counted_work = 0

    @cached_property
    def _pool(self) -> ThreadPoolExecutor:
        return ThreadPoolExecutor(1, "covering")

    def _advance(self) -> CoverRun | None:
        self.run = self.run or self._start()
        if self.run is None:
            self.close()
            return None
        space = self.run.search
        space.method = self.method
        leader = self.exact.search
        try:
            with self._sharing_limits(space):
                is_finished = space.advance()
        except (LoadError, UsageError) as error:
            self._give_up(error)
            # Covering also runs code in states that no run reaches. The exact search reports any real mistake.
            is_finished = None
        if is_finished is None or not (is_finished or space.plan.channels):
            self.close()
            return None
        # The count starts again if the messages outgrow their bitsets.
        self.work += PER_COVERING_UNIT * max(1, space.work - self._counted_work)
        self._counted_work = space.work
        self.memory_bytes = space.memory_bytes - space.reserved_bytes
        self.progress = space.progress(time.perf_counter() - leader.start_time)
        self.is_reducing = space.cover.engine.depth > leader.stats.depth
        self._answer(item for item in space.decided.values() if not isinstance(item.verdict, Violated))
        if is_finished:
            return self._finish(self.run, space)
        # The next turn runs beside the exact search, but counts only when it is due. The background prover forks, so
        # no thread may run before it has started.
        if leader.threads > 1 and not self.is_alone and leader.on_long_search is None:
            with self._sharing_limits(space):
                space.run_ahead(self._pool)
        return None

    @contextmanager
    def _sharing_limits(self, space: CoveredSpace) -> Iterator[None]:
        leader = self.exact.search
        space.start_time = leader.start_time
        space.reserved_bytes = 0 if self.is_alone else leader.memory_bytes
        space.on_progress = self.exact.options.on_progress if self.is_alone else None
        yield
        leader.start_time = space.start_time

    def _subject(self) -> tuple[ModelBuild, tuple[Property, ...]]:
        """Return the model to search, and its properties."""
        exact = self.exact
        return exact.build, tuple(prop for prop in exact.selected if can_cover(exact.build, prop))

    def _give_up(self, error: QuorateError) -> None:
        """Note why the engine is about to close."""

    def _new_run(self, options: SearchOptions) -> CoverRun:
        return CoverRun(*self._subject(), options, beside=self.exact.kernel)

    def _start(self) -> CoverRun | None:
        """Return None for a failure in the initial states. A related model may have more than the declared one, whose
        failures the exact search reports."""
        exact = self.exact
        try:
            run = self._new_run(replace(exact.options, on_progress=None))
        except (LoadError, UsageError) as error:
            self._give_up(error)
            return None
        if run.initial.violations:
            run.search.close()
            return None
        if run.initial.stopped is not None:
            raise StopAtLimit(run.initial.stopped.why)
        if (finder := run.search.symmetry_finder) is not None:
            finder.reports_suspects = False
        run.start_time = exact.start_time
        run.compile_end = exact.compile_end
        return run

    def _finish(self, run: CoverRun, space: CoveredSpace) -> CoverRun | None:
        self._pool.shutdown()
        try:
            space.conclude(None)
        except UsageError as error:
            self._give_up(error)
            self.close()
            return None
        return self._use(run, space)

    def _use(self, run: CoverRun, space: CoveredSpace) -> CoverRun | None:
        """Take the answers from a concluded search, or return it if it answers everything."""
        has_cycle = any(
            isinstance(getattr(item.verdict, "why", None), MayNotComeToRest) for item in space.decided.values()
        )
        if run.selected == self.exact.selected and not has_cycle:
            self.is_running = False
            return run
        verdicts, seconds = run.finish(None)
        self._answer(verdicts.build(seconds, deadlock=False).properties)
        self.close()
        return None

    def close(self) -> None:
        if self.is_running and self.run is not None:
            self.run.search.close()
        self._pool.shutdown()
        super().close()
