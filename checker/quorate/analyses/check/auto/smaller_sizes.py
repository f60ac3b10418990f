"""Searches of a model with lower bounds and the same nodes, which find most bugs sooner but never pass a check."""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from quorate.analyses.check.auto.related_models import replay_as_declared, replay_lasso_as_declared
from quorate.analyses.check.auto.side_engine import SideEngine
from quorate.analyses.check.auto.work import GRAPH_FACTOR, PER_COVERING_UNIT, SECOND, SearchMeter
from quorate.analyses.check.size_advice import late_limits, lower_values
from quorate.analyses.cover.refusals import covering_applies
from quorate.analyses.cover.space import CoveredSpace, CoverRun
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError, UsageError
from quorate.data.reasons.inconclusive import LimitReached
from quorate.data.reasons.size_advice import FinishedSize, PruneWhenFull, SizeAdvice
from quorate.data.results import PropertyResult
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Violated
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import step_label
from quorate.search.exploration import Exploration, SearchRun
from quorate.search.limits import StopAtLimit
from quorate.search.options import SearchOptions

COMPILATION_WORK = 0.5 * SECOND
FIRST_BUDGET = 1 * SECOND
BUDGET_GROWTH = 4
MAX_REPORTED_SIZES = 2
KINDS_WITHOUT_LASSOS = ("recoverable", "refines")

type Size = Mapping[str, int]
"""The parameters that are below their declared values."""


def _is_within(size: Size, other: Size) -> bool:
    return all(size.get(name, math.inf) <= value for name, value in other.items())


class SizeOrder:
    """The sizes to search: each limit on late messages, then a climb from the lowest bounds and pruning capacities.

    A climb raises one value at a time. The sizes that exceed the `budget` start the next round, which has a larger one.
    """

    def __init__(self, late_sizes: Sequence[Size], ranges: Mapping[str, range]) -> None:
        self.budget: float = FIRST_BUDGET
        self._ranges = ranges
        self._starts = [*late_sizes, {name: values[0] for name, values in ranges.items()}]
        self._candidates: list[Size] = []
        self._done: list[Size] = []
        self._too_large: list[Size] = []

    def __iter__(self) -> Iterator[Size]:
        """Yield the sizes. The caller must `report` on each one before it takes the next."""
        while self._starts:
            for start in filter(self._is_new, self._starts):
                if self._exceeds_budget(start):
                    self._too_large.append(start)
                else:
                    yield from self._climb_from(start)
            self._starts, self._too_large = self._too_large, []
            self.budget *= BUDGET_GROWTH

    def _climb_from(self, start: Size) -> Iterator[Size]:
        self._candidates = [start]
        while self._candidates:
            size = self._candidates.pop(0)
            if self._is_new(size) and not self._exceeds_budget(size):
                yield size

    def report(self, size: Size, *, is_done: bool, is_idle: bool) -> None:
        """Continue the climb with the raises of a size that is done, and otherwise with the remaining candidates."""
        if is_done:
            self._done.append(size)
            self._candidates = self._raises(size, is_idle)
        else:
            self._too_large.append(size)

    def _is_new(self, size: Size) -> bool:
        # The empty size is the declared one, which is left to the exact search.
        return bool(size) and not any(_is_within(size, other) for other in self._done)

    def _exceeds_budget(self, size: Size) -> bool:
        return any(_is_within(other, size) for other in self._too_large)

    def _raises(self, size: Size, is_idle: bool) -> list[Size]:
        """Return the sizes that raise one value, those first that are closest to their lowest."""
        names = [name for name in self._ranges if name in size]
        names.sort(key=lambda name: self._ranges[name].index(size[name]))
        if is_idle:
            # No action fired, perhaps because the first broadcast does not fit.
            names.sort(key=lambda name: not name.endswith(".capacity"))
        raised = ({**size, name: size[name] + 1} for name in names)
        return [{name: value for name, value in larger.items() if value in self._ranges[name]} for larger in raised]


class SmallerSizesEngine(SideEngine):
    method = "a search of a smaller size"
    work = 0.1 * SECOND

    def __init__(self, exact: Exploration, answers: dict[str, PropertyResult]) -> None:
        super().__init__(exact, answers)
        self._properties = {prop.name for prop in exact.selected if prop.kind not in KINDS_WITHOUT_LASSOS}
        self._late_sizes: list[Size] = [{f"{limit.network}.late": limit.late} for limit in late_limits(exact.model)]
        self._order = SizeOrder(self._late_sizes, lower_values(exact.model))
        self._sizes = iter(self._order)
        self._finished: list[FinishedSize] = []
        """The sizes without a violation that no other one exceeds."""
        self._too_little_for_liveness: float = 0
        """The largest budget with which some size was finished for safety, but not for liveness."""
        self._is_idle = False
        """True if no action fired at the latest finished size."""

    def _advance(self) -> None:
        if (size := next(self._sizes, None)) is None:
            self.close()
        else:
            is_done = self._search(size)
            self._order.report(size, is_done=is_done, is_idle=self._is_idle)

    def _search(self, size: Size) -> bool:
        """Search one size. Return False if a larger budget may show more."""
        if not satisfies_assumptions(self.exact.model, size):
            return True
        try:
            build = self.exact.build.with_parameters(size)
            # A property that is quantified over a range may have fewer instances.
            selected = tuple(prop for prop in build.model._meta.model_properties() if prop.name in self._properties)
            safety = non_temporal_properties(selected)
            if not safety or safety == selected or not covering_applies(build, safety):
                return self._search_properties(size, build, selected)
            # Covering is much faster for safety alone, and so decides which sizes are too large.
            is_done = self._search_properties(size, build, safety)
            tries_liveness = is_done and self._order.budget > self._too_little_for_liveness
            if tries_liveness and not self._search_properties(size, build, selected):
                self._too_little_for_liveness = self._order.budget
            return is_done
        except LoadError, ParameterError, UsageError:
            # The declarations rule this size out.
            return True

    def _start(self, build: ModelBuild, selected: tuple[Property, ...]) -> SearchRun[Any]:
        given = self.exact.options
        limits = self._remaining_limits()
        options = SearchOptions(limits, given.interrupted, threads=1, symmetry=given.symmetry, with_advice=False)
        if covering_applies(build, selected):
            return CoverRun(build, selected, options, self._order.budget / PER_COVERING_UNIT)
        needs_graph = any(prop.is_temporal for prop in selected)
        skips_transient = build.model._meta.late_bound is not None and not needs_graph
        run = Exploration(
            build, selected, options, skips_transient=skips_transient, may_interpret=True, may_compact=not needs_graph
        )
        meter = SearchMeter(run.search)
        spent = self.work

        def enforce_budget() -> None:
            self.work = spent + meter.read()
            if meter.total > self._order.budget:
                raise StopAtLimit(LimitReached("states", run.search.store.count))

        run.search.on_block = enforce_budget
        return run

    def _search_properties(self, size: Size, build: ModelBuild, selected: tuple[Property, ...]) -> bool:
        self.work += COMPILATION_WORK
        spent = self.work
        with self._start(build, selected) as run:
            stopped = run.run()
            if isinstance(run.search, CoveredSpace):
                self.work += PER_COVERING_UNIT * run.search.work
            if stopped is not None and stopped.cause != "states":
                # The next turn reports a limit of the whole check.
                return False
            verdicts = run.finish(stopped).verdicts
            safety, implicit = verdicts.replay_safety(deadlock=False)
            failures = [item.verdict.trace for item in (*safety, *implicit) if isinstance(item.verdict, Violated)]
            for trace in failures:
                replayed = replay_as_declared(self.exact, trace).results
                self._answer(item for item in replayed if isinstance(item.verdict, Violated))
            if failures or stopped is not None:
                return bool(failures)
            liveness = verdicts.decide_liveness()
            if liveness:
                self.work += COMPILATION_WORK + (GRAPH_FACTOR - 1) * (self.work - spent)
            self._replay_liveness(liveness)
            if not any(isinstance(item.verdict, Violated) for item in self.answers.values()):
                self._record(size, run, safety, liveness)
            return True

    def _replay_liveness(self, results: Sequence[PropertyResult]) -> None:
        declared = {prop.name: prop for prop in self.exact.selected}
        for item in results:
            if isinstance(item.verdict, Violated):
                trace = replay_lasso_as_declared(self.exact, declared[item.name], item.verdict.trace)
                self._answer([] if trace is None else [replace(item, verdict=Violated(trace))])

    def _record(
        self, size: Size, run: SearchRun[Any], safety: Sequence[PropertyResult], liveness: Sequence[PropertyResult]
    ) -> None:
        fired: dict[str, bool] = {}
        for action, count in zip(run.kernel.system.actions, run.search.stats.generated, strict=True):
            label = step_label(run.model, action.name)
            fired[label] = fired.get(label, False) or bool(count)
        self._is_idle = not any(fired.values())
        # On the default network, a pass would need a second search under fair loss.
        has_passes = not implicitly_lossy_networks(run.model)
        passed = {item.name for item in liveness if has_passes and isinstance(item.verdict, Holds | HoldsWithinBounds)}
        undecided = tuple(prop.name for prop in self.exact.selected if prop.is_temporal and prop.name not in passed)
        decides_nothing = bool(undecided) and not (safety or passed)
        if self._is_idle or decides_nothing or any(isinstance(item.verdict, Inconclusive) for item in safety):
            return
        finished = FinishedSize(
            parameters=tuple(size.items()),
            undecided=undecided,
            idle_actions=tuple(label for label, has_fired in fired.items() if not has_fired),
            unreached_goals=tuple(item.name for item in safety if item.kind == "reachable" and not item.witness),
        )
        self._finished = [other for other in self._finished if not _supersedes(finished, other)]
        self._finished.append(finished)

    def advise(self, advice: SizeAdvice) -> SizeAdvice:
        if not self._finished:
            return advice

        def rank(size: FinishedSize) -> tuple[bool, int]:
            # `late=` hides fewer bugs than lower bounds do.
            return dict(size.parameters) not in self._late_sizes, len(size.idle_actions)

        # Among equals, the latest sizes needed the largest budgets.
        latest_first = self._finished[::-1]
        edits = tuple(edit for edit in advice.edits if isinstance(edit, PruneWhenFull))
        return replace(advice, edits=edits, finished=tuple(sorted(latest_first, key=rank)[:MAX_REPORTED_SIZES]))


def _supersedes(size: FinishedSize, other: FinishedSize) -> bool:
    """Return True if a size is at least as large as another, and decides every property that the other decides."""
    return _is_within(dict(other.parameters), dict(size.parameters)) and set(size.undecided) <= set(other.undecided)
