"""The search for one group of properties: in their slice, and with dead cells swept if the search is large."""

import time
from collections.abc import Iterator
from contextlib import closing, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.analyses.reduce.groups import ConeGroup
from quorate.analyses.reduce.replay import FullModelReplayer, NotReproducedError
from quorate.analyses.reduce.schedule import RestartWithRules, SweepSchedule
from quorate.analyses.reduce.slicing import ModelSlice
from quorate.codegen.kernel import build_kernel
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import StateLayout
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.coverage_warnings import CoverageWarning
from quorate.data.reasons.inconclusive import Interrupted, LimitReached
from quorate.data.reasons.symmetry import SymmetryDisabled
from quorate.data.results import CheckResult
from quorate.data.search_statistics import ReducedSearch, Removed, Seconds
from quorate.data.verdict import Inconclusive
from quorate.host.deadline import MIN_SECONDS, Deadline, DeadlineExceeded
from quorate.host.interrupt import forbid_abort
from quorate.language.state import State
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.exploration import Exploration, ProgressAnnotator
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import run_until_stopped
from quorate.search.options import SearchOptions
from quorate.search.symmetry.reduction import SymmetryFinder
from quorate.search.verdicts import CheckResultBuilder

if TYPE_CHECKING:
    from quorate.analyses.reduce.dead_cells.sweep import DeadCellAnalysis, SweptSystem

MIN_STATES_TO_SWEEP = 100_000
"""The size from which a search is worth the cost of the dead-cell analysis."""


class GroupSearch:
    """The searches that decide one group. The time limit counts from `start_time`, a value of `perf_counter`.

    `shortest` is the length of a known counterexample, beyond which the group is not searched.
    """

    def __init__(
        self,
        build: ModelBuild,
        group: ConeGroup,
        options: SearchOptions,
        start_time: float,
        shortest: int | None = None,
    ) -> None:
        self.build, self.group, self.options, self.start_time = build, group, options, start_time
        self.system = build.system(group.properties) if group.slice is None else group.slice.system()
        self._given_limits = options.limits
        if shortest is not None:
            self.options = replace(options, limits=replace(options.limits, max_depth=shortest))
        self._shortest = shortest
        self._schedule: SweepSchedule | None = None

    def run(self) -> CheckResult:
        """Return the group's result, whose `reductions` has one entry."""
        try:
            result = self._search_reduced()
        except NotReproducedError:
            self._schedule = None
            result = self._search_whole(self.options, is_fallback=True)
        max_time = self.options.limits.max_time
        if max_time is None:
            return result
        return with_stop_reason(result, Inconclusive(LimitReached("time", max_time)), ("time",))

    @property
    def _time_left(self) -> float | None:
        max_time = self.options.limits.max_time
        return None if max_time is None else max(MIN_SECONDS, self.start_time + max_time - time.perf_counter())

    def _search_reduced(self) -> CheckResult:
        limits = self._given_limits
        # Whether a search fits these limits depends on its rules, so the schedule must not select them.
        if limits.max_states is None and limits.max_depth is None:
            result = self._search_interleaved()
        else:
            result = self._search(self.system, self.options)
        causes = {verdict.cause for verdict in _inconclusive_verdicts(result)}
        is_too_deep = "depth" in causes and self._shortest is None and result.states.distinct >= MIN_STATES_TO_SWEEP
        return self._retry_with_all_rules(result) if is_too_deep or causes & {"states", "memory"} else result

    def _search_interleaved(self) -> CheckResult:
        """Search in turns with the dead-cell analysis, and restart whenever new rules are worth it."""
        self._schedule = schedule = SweepSchedule(self._new_analysis, MIN_STATES_TO_SWEEP)
        while True:
            with suppress(RestartWithRules):
                if schedule.analysis is None:
                    return self._search(self.system, self.options)
                return self._search_swept(schedule.analysis.swept_system())

    def _retry_with_all_rules(self, stopped: CheckResult) -> CheckResult:
        """Give the analysis all the time that it needs, because the search has not decided the group without it."""
        self._schedule = None
        causes = ("states", "memory", "depth")
        # A new analysis proves the same rules on every run, unlike one that was interrupted.
        analysis = self._new_analysis()
        try:
            analysis.advance(Deadline(self._time_left, self.options.interrupted))
        except KeyboardInterrupt:
            return with_stop_reason(stopped, Inconclusive(Interrupted()), causes)
        except DeadlineExceeded:
            max_time = self.options.limits.max_time
            assert max_time is not None
            return with_stop_reason(stopped, Inconclusive(LimitReached("time", max_time)), causes)
        swept = analysis.swept_system()
        return stopped if swept.descriptions == stopped.reductions[0].dead_cells else self._search_swept(swept)

    def _new_analysis(self) -> DeadCellAnalysis:
        # Imported lazily because it loads z3.
        from quorate.analyses.reduce.dead_cells.sweep import DeadCellAnalysis

        steps = self.build.model._interpreter.initial_transitions()
        return DeadCellAnalysis(self.system, next(step.state for step in steps if step.state is not None))

    def _search_swept(self, swept: SweptSystem) -> CheckResult:
        return self._search(swept.system, self.options, swept.descriptions, swept.swept_variables)

    def _search(
        self,
        system: ir.System,
        options: SearchOptions,
        rules: tuple[str, ...] = (),
        swept: frozenset[int] = frozenset(),
    ) -> CheckResult:
        model, sliced, cache_dir = self.build.model, self.group.slice, self.build.cache_dir
        if sliced is None and not rules:
            return self._search_whole(options)
        start = time.perf_counter()
        kernel = build_kernel(system, cache_dir)
        compile_time = time.perf_counter() - start
        if sliced is not None:
            kernel.codec = _ProjectingCodec(sliced, kernel.layout)
        initial = enumerate_initial_states(
            model,
            kernel,
            options.limits,
            options.interrupted,
            model._interpreter.initial_transitions(),
            options.on_progress,
            keep_going=options.keep_going,
        )
        search = BreadthFirstSearch(
            kernel,
            initial.states,
            initial.dropped,
            options,
            symmetry_finder=SymmetryFinder(system, cache_dir, None if options.symmetry else SymmetryDisabled()),
        )
        with closing(search):
            self._attach(search)
            if initial.stopped is not None:
                search.insert_initial_states()
            stopped = initial.stopped or run_until_stopped(search.run)
            forbid_abort()
            total, compile_time = time.perf_counter() - start, compile_time + search.compile_seconds
            builder = _ReducedResultBuilder(
                model, kernel, search, self.group.properties, stopped, initial.cuts, cache_dir, initial.violations
            )
            builder.replayer = FullModelReplayer(model, kernel, search, self.group.properties, swept)
            result = builder.build(Seconds(total, 0.0, compile_time, total - compile_time), deadlock=False)
        return self._describe(result, Removed() if sliced is None else sliced.removed, rules)

    def _search_whole(self, options: SearchOptions, *, is_fallback: bool = False) -> CheckResult:
        with Exploration(self.build, self.group.properties, options) as run:
            self._attach(run.search)
            return self._describe(run.result(), Removed(), (), is_fallback=is_fallback)

    def _attach(self, search: BreadthFirstSearch) -> None:
        search.limits = replace(search.limits, max_time=self._time_left)
        if self._schedule is not None:
            self._schedule.attach(search)
        if self.options.on_progress is not None:
            search.on_progress = ProgressAnnotator(search, self.options.on_progress, self.build.model)

    def _describe(
        self, result: CheckResult, removed: Removed, rules: tuple[str, ...], *, is_fallback: bool = False
    ) -> CheckResult:
        assert result.symmetry is not None
        names, states = tuple(prop.name for prop in self.group.properties), result.states
        is_complete = not states.left_on_queue and not _inconclusive_verdicts(result)
        entry = ReducedSearch(names, removed, rules, states.distinct, result.symmetry.kept, is_complete, is_fallback)
        return replace(result, reductions=(entry,))


def _inconclusive_verdicts(result: CheckResult) -> list[Inconclusive]:
    verdicts = (result.verdict, *(prop.verdict for prop in result.properties))
    return [verdict for verdict in verdicts if isinstance(verdict, Inconclusive)]


def with_stop_reason(result: CheckResult, reason: Inconclusive, causes: tuple[str, ...]) -> CheckResult:
    """Replace the inconclusive verdicts that have one of the `causes` with `reason`."""
    old = [verdict for verdict in _inconclusive_verdicts(result) if verdict.cause in causes]
    properties = (replace(prop, verdict=reason) if prop.verdict in old else prop for prop in result.properties)
    verdict = reason if result.verdict in old else result.verdict
    return replace(result, verdict=verdict, properties=type(result.properties)(properties))


class _ProjectingCodec(StateCodec):
    """A codec that encodes a state of the full model as its projection onto a slice."""

    def __init__(self, sliced: ModelSlice, layout: StateLayout) -> None:
        super().__init__(tuple(sliced.variables.items()), layout)
        self._slice = sliced

    def encode(self, state: State) -> tuple[int, ...]:
        return super().encode(self._slice.project(state))


class _ReducedResultBuilder(CheckResultBuilder):
    """A result builder that omits coverage, which a reduction does not preserve."""

    _action_coverage = _condition_coverage = _unchanged_variables = ()

    def _coverage_warnings(self) -> Iterator[CoverageWarning]:
        return iter(())

    def _explain_blocked_actions(self) -> tuple[tuple[str, str], ...]:
        return ()

    def _vacuity_reason(self) -> None:
        """Return None: a model is reduced only if it can take a step, even if that step is outside the cone."""
