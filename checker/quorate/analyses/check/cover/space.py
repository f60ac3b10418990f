"""A covering search behind the interface of the exact one."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.analyses.check.cover import second_opinion
from quorate.analyses.check.cover.traces import CoverTraces
from quorate.codegen.kernel import Kernel
from quorate.compiler.check_declarations import declaration_span
from quorate.data.covering import Covering
from quorate.data.reasons.coverage_warnings import ConstantVariable, EmptyQuantifier
from quorate.data.results import CheckResult, Progress, PropertyResult, Symmetry
from quorate.data.verdict import Cut, Inconclusive, Violated
from quorate.host.deadline import Deadline
from quorate.host.interrupt import forbid_abort
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.properties.base import Property
from quorate.language.types import NetworkType
from quorate.search.bfs import PROGRESS_SECONDS, BreadthFirstSearch
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.replay import PackedState
from quorate.search.cover.search import CoveringSearch
from quorate.search.limits import StopAtLimit, run_until_stopped
from quorate.search.options import SearchOptions
from quorate.search.symmetry.reduction import SymmetryFinder

if TYPE_CHECKING:
    from quorate.search.cover.convergence.search import LocalGraphSearch

STATES_PER_SLICE = 2_000
"""The number of states that the engine stores between two decisions on whether to continue."""


class CoveredSpace(BreadthFirstSearch):
    """A covering search of a model whose `kernel` has the `selected` properties. A state's id is that of a path."""

    def __init__(
        self,
        model: Model,
        selected: tuple[Property, ...],
        kernel: Kernel,
        initial: list[PackedState],
        dropped: list[int],
        options: SearchOptions,
        *,
        symmetry_finder: SymmetryFinder | None = None,
    ) -> None:
        super().__init__(kernel, initial, dropped, options, symmetry_finder=symmetry_finder)
        self.model = model
        self.is_audited = options.audit
        self.nodes = symmetry_finder.find_nodes(Deadline(interrupted=self.interrupted)) if symmetry_finder else ()
        system = kernel.system if symmetry_finder is None else symmetry_finder.system
        self.plan = CoverPlan(system, model._meta.variables, lambda name: declaration_span(model, name))
        self.cover = CoveringSearch(self.plan, initial, self.nodes, kernel.cache_dir, self._poll, self._check_growth)
        self.traces = CoverTraces(model, non_temporal_properties(selected), self, self.cover)
        self.temporal = [prop for prop in selected if prop.is_temporal]
        self.decided: list[PropertyResult] = []
        self.local_graph: LocalGraphSearch | None = None
        self.is_complete = False
        self.is_running = False
        self.confirmed = 0
        self._exclude_compilation(time.perf_counter() - self.start_time)

    def run(self) -> None:
        try:
            while not self.advance():
                pass
        except (StopAtLimit, KeyboardInterrupt, MemoryError):
            self.conclude()
            raise
        self.conclude()

    def advance(self) -> bool:
        """Search a little further. Return True if the search is complete, or has found what it looks for."""
        stored = self.cover.engine.stored
        self.limits.enforce(stored, 0, 0)
        if self.on_long_search is not None and self._is_long_running():
            callback: Callable[[], None] = self.on_long_search
            self.on_long_search = None
            callback()
        self._optimize_if_due(self.cover)
        goal = stored + STATES_PER_SLICE
        self.is_running = True
        try:
            self.is_complete = self.cover.run(min(goal, self.limits.max_states or goal))
        finally:
            self.is_running = False
        return self.is_complete or self.traces.has_enough()

    def conclude(self) -> None:
        """Fill in `stats`, and get a second opinion on a complete search."""
        forbid_abort()
        engine = self.cover.engine
        stats = self.stats
        stats.depth = engine.depth
        stats.enabled = stats.generated = list(engine.moves.fired)
        stats.cuts = list(engine.moves.pruned)
        stats.dropped = [before + now for before, now in zip(self.dropped, engine.log.dropped, strict=True)]
        self.traces.build()
        # The engine does not follow a failing step.
        self.is_complete &= self.traces.follows_every_step()
        if self.is_complete and self.initial:
            opinion = second_opinion.CoverAuditor(self, self.cover, self._check_limits_within_block)
            self.confirmed = opinion.confirm_walks() + (opinion.confirm_exact_search() if self.is_audited else 0)

    # -- liveness

    def decide_temporal(self, cuts: tuple[Cut, ...]) -> list[PropertyResult]:
        def finish() -> None:
            for _ in self.liveness_slices(cuts):
                pass

        if len(self.decided) < len(self.temporal) and (stopped := run_until_stopped(finish)) is not None:
            self.give_up(stopped)
        return self.decided

    def give_up(self, stopped: Inconclusive) -> None:
        undecided = self.temporal[len(self.decided) :]
        self.decided += [PropertyResult(prop.name, prop.kind, stopped, prop.doc) for prop in undecided]

    def liveness_slices(self, cuts: tuple[Cut, ...]) -> Iterator[None]:
        """Fill in `decided` after a complete search that the `cuts` have pruned. Pause between slices of work."""
        from quorate.analyses.check.cover.temporal import CoverLiveness

        start = time.perf_counter()
        search = self.local_graph = self._new_local_graph()
        self._exclude_compilation(time.perf_counter() - start)
        self.is_running = True
        liveness = CoverLiveness(self.model, self, search, cuts)

        def slices() -> Iterator[None]:
            yield from search.build_graph(liveness.fair_actions)
            second_opinion.CoverAuditor(self, search, self._poll).confirm_walks()
            yield from liveness.decide(self.temporal, self.decided)

        for _ in slices():
            self.limits.enforce(search.runs.used, 0, 0)
            self._optimize_if_due(search)
            yield

    def _new_local_graph(self) -> LocalGraphSearch:
        from quorate.search.cover.convergence.search import LocalGraphSearch

        system = self.kernel.system
        goals = tuple(replace(condition, kind="reachable") for prop in system.temporal for condition in prop.conditions)
        plan = CoverPlan(replace(system, properties=goals), self.model._meta.variables, lambda name: None)
        plan.tallies.clear()
        plan.dead_fields.clear()
        return LocalGraphSearch(plan, self.initial, (), self.kernel.cache_dir, self._poll, self._check_growth)

    # -- limits and progress

    def _optimize_if_due(self, search: CoveringSearch) -> None:
        time_left = self.limits.time_left(time.perf_counter() - self.start_time)
        self._exclude_compilation(search.optimize_if_due(time_left))

    @property
    def searches(self) -> list[CoveringSearch]:
        return [self.cover] if self.local_graph is None else [self.cover, self.local_graph]

    def _poll(self) -> None:
        if not self.is_running:
            return
        self._check_limits_within_block()
        now = time.perf_counter()
        if self.on_progress is not None and now - self.last_report >= PROGRESS_SECONDS:
            self.last_report = now
            self.on_progress(self.progress(now - self.start_time))

    def _check_growth(self, size: int) -> None:
        if self.is_running:
            self.limits.enforce(0, 0, 0, self.memory_bytes - self.searches[-1].program.memory_bytes + size)

    def _exclude_compilation(self, seconds: float) -> None:
        self.compile_seconds += seconds
        self.start_time += seconds
        self.last_report += seconds

    def progress(self, seconds: float) -> Progress:
        engine = self.cover.engine
        counts = engine.depth, self.generated, engine.stored, self.frontier_size
        return Progress(*counts, seconds, engine.stored / seconds, self.memory_bytes, covering_round=engine.round)

    # -- results, in the form of an exact search

    @property
    def is_fully_expanded(self) -> bool:
        return self.is_complete

    @property
    def levels(self) -> tuple[int, ...]:
        # The verdicts only need to know whether there is more than one state.
        has_step = any(self.expander.successors(self.initial[0])) if self.initial else False
        return (len(self.initial) + has_step,)

    @property
    def frontier_size(self) -> int:
        return self.cover.engine.stored - self.cover.engine.position

    @property
    def generated(self) -> int:
        return self.cover.engine.generated

    @property
    def memory_bytes(self) -> int:
        return self.reserved_bytes + sum(search.program.memory_bytes for search in self.searches)

    @property
    def symmetry(self) -> Symmetry | None:
        report = super().symmetry
        names = tuple(node.describe() for node in self.nodes)
        return report and replace(report, nodes=names, kept=self.cover.engine.stored)

    def sample_level(self, level: int, limit: int) -> list[PackedState]:
        return []

    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        return (2**64 - 1,) * self.kernel.layout.words

    def path_to(self, state_id: int) -> list[PackedState]:
        return list(self.traces.paths[state_id])

    def has_state(self, state: PackedState) -> bool | None:
        return False if self.is_complete and not self.cover.covers(state) else None

    def annotate(self, result: CheckResult) -> CheckResult:
        """Add the report on covering to a result, and remove the figures that only the exact search has."""
        engine = self.cover.engine
        plan = self.plan
        covering = Covering(
            stored=engine.stored,
            kept=engine.store.kept,
            rounds=engine.round,
            messages=tuple(map(plan.name, plan.channels)),
            exact_messages=tuple(plan.kept),
            tallies=tuple(map(plan.name, plan.tallies)),
            dead_fields=tuple(dict.fromkeys(plan.name(rule.cell) for rule in plan.dead_fields)),
            needless_capacities=needless_capacities(self.model),
            confirmed=self.confirmed,
            is_shortest=self.traces.is_shortest
            and not any(isinstance(item.verdict, Violated) for item in self.decided),
        )
        suspicions = tuple(
            item for item in result.suspicions if not isinstance(item, ConstantVariable | EmptyQuantifier)
        )
        states = replace(result.states, distinct=engine.stored)
        result = replace(result, levels=(), growth=(), coverage=(), unchanged=(), suspicions=suspicions)
        return replace(result, covering=covering, states=states)

    def close(self) -> None:
        super().close()
        for search in self.searches:
            search.close()


def needless_capacities(model: Model) -> tuple[str, ...]:
    return tuple(
        name
        for name, kind in model._meta.variables.items()
        if isinstance(kind, NetworkType) and isinstance(declared := model._declared[name], Network)
        if declared.capacity is not None and not declared._needs_capacity(kind)
    )
