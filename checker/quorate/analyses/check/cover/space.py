"""A covering search behind the interface of the exact one."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace

from quorate.analyses.check.cover import second_opinion
from quorate.analyses.check.cover.traces import CoverTraces
from quorate.codegen.kernel import Kernel
from quorate.compiler.check_declarations import declaration_span
from quorate.data.covering import Covering
from quorate.data.reasons.coverage_warnings import ConstantVariable, EmptyQuantifier
from quorate.data.results import CheckResult, Progress, Symmetry
from quorate.host.deadline import Deadline
from quorate.host.interrupt import forbid_abort
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.properties.base import Property
from quorate.language.types import NetworkType
from quorate.search.bfs import PROGRESS_SECONDS, BreadthFirstSearch
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.replay import PackedState
from quorate.search.cover.search import CoveringSearch
from quorate.search.limits import StopAtLimit
from quorate.search.options import SearchOptions
from quorate.search.symmetry.reduction import SymmetryFinder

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
        self.traces = CoverTraces(model, selected, self, self.cover)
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
        time_left = self.limits.time_left(time.perf_counter() - self.start_time)
        self._exclude_compilation(self.cover.optimize_if_due(time_left))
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
        stats.enabled = stats.generated = engine.moves.fired
        stats.cuts = engine.moves.pruned
        stats.dropped = [before + now for before, now in zip(self.dropped, engine.log.dropped, strict=True)]
        self.traces.build()
        # The engine does not follow a failing step.
        self.is_complete &= self.traces.follows_every_step()
        if self.is_complete and self.initial:
            opinion = second_opinion.CoverAuditor(self, self.cover, self._check_limits_within_block)
            self.confirmed = opinion.confirm_walks() + (opinion.confirm_exact_search() if self.is_audited else 0)

    # -- limits and progress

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
            self.limits.enforce(0, 0, 0, self.reserved_bytes + size)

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
        return self.reserved_bytes + self.cover.program.memory_bytes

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
            is_shortest=self.traces.is_shortest,
        )
        suspicions = tuple(
            item for item in result.suspicions if not isinstance(item, ConstantVariable | EmptyQuantifier)
        )
        states = replace(result.states, distinct=engine.stored)
        result = replace(result, levels=(), growth=(), coverage=(), unchanged=(), suspicions=suspicions)
        return replace(result, covering=covering, states=states)

    def close(self) -> None:
        super().close()
        self.cover.close()


def needless_capacities(model: Model) -> tuple[str, ...]:
    return tuple(
        name
        for name, kind in model._meta.variables.items()
        if isinstance(kind, NetworkType) and isinstance(declared := model._declared[name], Network)
        if declared.capacity is not None and not declared._needs_capacity(kind)
    )
