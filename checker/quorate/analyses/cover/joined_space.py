"""Joins as an engine of `check`: their counts and bounds in terms of the declared model, and their second opinion.

Joins run on a *relaxed* model, whose networks prune no step and whose guards do not read them. The kernel, the initial
states and the result are those of the declared model.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from functools import cached_property, partial
from typing import Any

from quorate.analyses.cover.second_opinion import MIN_WALK_DEPTH, SEED, CoverAuditor, disagree, walk_block
from quorate.analyses.cover.space import CoveredSpace, CoverRun
from quorate.analyses.cover.traces import record_counts
from quorate.analyses.simulate.shrink import WalkFailure
from quorate.analyses.simulate.walks import Walker, WalkResults
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.fallback import Fallback
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.data.covering import Covering
from quorate.data.errors import UsageError
from quorate.data.verdict import Inconclusive
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.cover.accesses import CellAccess
from quorate.search.cover.joins.plan import JoinPlan
from quorate.search.cover.joins.search import JoinSearch, LearningJoinSearch
from quorate.search.cover.learning_search import FootprintGrewError
from quorate.search.engine import SearchEngine
from quorate.search.exploration import SearchRun
from quorate.search.options import SearchOptions
from quorate.search.python_parts.runs import Runs
from quorate.search.results import Violation
from quorate.search.symmetry.reduction import NotSymmetric, SymmetryFinder

WALKS_PER_TURN = 256
KEYS_PER_STRIDE = 50_000
"""For each this many keys, the second opinion skips one more state of its walks between two that it tests."""


def plan_joins(declared: Model, system: ir.System, footprints: dict[int, list[CellAccess]]) -> JoinPlan:
    return JoinPlan(system, declared._meta.variables, partial(declaration_span, declared), footprints)


class JoinRun(CoverRun):
    """The run of joins for the check that a `leader` has begun. `properties` belong to the `relaxed` model."""

    def __init__(
        self, leader: SearchRun[Any], relaxed: ModelBuild, properties: tuple[Property, ...], options: SearchOptions
    ) -> None:
        self._relaxed = relaxed
        self._properties = properties
        super().__init__(leader.build, leader.selected, options, beside=leader.kernel)

    def _new_space(self, max_work: float) -> JoinedSpace:
        fallback = self._relaxed.fallback(self._properties)
        system = self._relaxed.system(self._properties) if fallback is None else fallback.system
        finder = None
        if self.options.symmetry is not None:
            finder = SymmetryFinder(system, self.cache_dir, self._reason_against_symmetry(), keeps_order=False)
        safety = tuple(prop for prop in self.selected if not prop.is_temporal)
        surroundings = self.model, safety, self.kernel, self.initial, self.options, finder, max_work
        return JoinedSpace(self._relaxed.model, system, fallback, *surroundings)


class JoinedSpace(CoveredSpace):
    """A search by joins. It ends incomplete at an alarm, and its result holds only for the `proved` properties."""

    cover: Any

    def __init__(self, relaxed: Model, system: ir.System, fallback: Fallback | None, *surroundings: Any) -> None:
        self._system = system
        self._walks = 0
        self._runs = None if fallback is None else Runs(relaxed, fallback)
        super().__init__(*surroundings)

    def _new_search(self) -> Any:
        surroundings = self.kernel.cache_dir, self.poll, self._check_growth
        if self._runs is not None:
            make_plan = partial(plan_joins, self.model)
            return LearningJoinSearch(self._runs, make_plan, self.initial, self._find_nodes, *surroundings)
        nodes = self._find_nodes(None)
        system = self._system if self.symmetry_finder is None else self.symmetry_finder.system
        return JoinSearch(plan_joins(self.model, system, {}), self.initial, nodes, *surroundings)

    @property
    def proved(self) -> set[str]:
        return {prop.name for prop in self.plan.system.properties}

    def _advance_safety(self) -> bool:
        if self.cover.run(self.limits.max_states or 1 << 62, self._slice_work):
            self.complete_search = self.cover
        return self.is_complete or self.cover.engine.is_alarmed

    def conclude(self, stopped: Inconclusive | None) -> None:
        """Fill in `stats`, and get the second opinion. Raises UsageError unless the search is a proof."""
        self.phase = "concluded"
        if not self.is_complete:
            raise UsageError("they cannot rule out a violation")
        self.stats.depth = self.cover.engine.depth
        record_counts(self, self._fired(), self._pruned(), self._dropped())
        try:
            self._confirm_walks()
        except FootprintGrewError, NotSymmetric:
            raise UsageError("code that runs in CPython has contradicted their plan") from None

    def _confirm_walks(self) -> None:
        auditor = CoverAuditor(self.model, self, self.cover, self.check_time_and_memory)
        self.confirmed, results = auditor.walk(1 + self.state_count // KEYS_PER_STRIDE)
        number = results.failure and results.failure.violation.property
        if number is not None and self.safety[number].name in self.proved:
            disagree("it missed a violation")

    # -- goals, which joins do not decide

    @property
    def open_goals(self) -> set[int]:
        return {n for n, prop in enumerate(self.safety) if prop.kind == "reachable"} - self.stats.witnesses.keys()

    def take_witnesses(self, leader: SearchEngine) -> None:
        """Take the witnesses of the open goals from another search, if that has all of them."""
        if leader.has_witnesses(goals := self.open_goals):
            for goal in goals:
                path = leader.path_to(leader.stats.witnesses[goal])
                self.traces.record(WalkFailure(path, Violation("reachable", 0, goal)))

    def walk_to_goals(self) -> WalkResults:
        """Take the next block of random walks, and keep its witnesses."""
        block = replace(walk_block(self.model, self, WALKS_PER_TURN), first=self._walks)
        self._walks += block.count
        results = self._walker.run_block(block, self.is_over)
        for goal in self.open_goals & results.witnesses.keys():
            event = results.witnesses[goal]
            path = self._walker.replay_walk(block, event.walk, event.steps)
            self.traces.record(self.traces.shorten(WalkFailure(path, event.violation)))
        return results

    @cached_property
    def _walker(self) -> Walker:
        return Walker(self.kernel, SEED, MIN_WALK_DEPTH)

    # -- counts, by the actions, sites and constraints of the declared model

    def _fired(self) -> list[int]:
        own = self.plan.system.actions
        counts = Counter(own[effect.action].name for effect in self.cover.engine.prober.effects[:])
        has_messages = len(self.cover.engine.parts.messages) > 1
        names = {action.name for action in own}
        # Losses and duplicates are not steps of this search.
        return [counts[a.name] if a.name in names else int(has_messages) for a in self.kernel.system.actions]

    def _pruned(self) -> list[int]:
        """Count each bound on a bag or a queue as having pruned, since a pass claims nothing beyond it."""
        counts = zip(self.plan.system.sites, self.cover.engine.prober.pruned[:], strict=True)
        spans = {site.span for site, count in counts if count}
        system = self.kernel.system
        bounds = (node for node in walk_ir(system.actions) if isinstance(node, ir.Guard) and node.kind == "within")
        spans |= {system.sites[bound.site].span for bound in bounds if self._reads_network(bound)}
        if (late := self.model._meta.late_bound) is not None:
            spans.add(late.span)
        return [int(site.kind == "within" and site.span in spans) for site in system.sites]

    def _dropped(self) -> list[int]:
        pairs = zip(self.kernel.system.constraints, self.cover.engine.store.dropped[:], strict=True)
        return [count or int(self._reads_network(constraint)) for constraint, count in pairs]

    def _reads_network(self, code: Any) -> bool:
        return not read_set(code).isdisjoint(self.cover.layout.plan.networks)

    # -- results

    def digest(self) -> None:
        """Return no digest, since the keys may include some that no run reaches."""

    @property
    def covering(self) -> Covering:
        plan = self.cover.layout.plan
        return Covering(
            stored=self.state_count,
            kept=self.state_count,
            rounds=self.cover.engine.passes,
            messages=tuple(plan.name(cell) for cell in plan.channels if cell.variable not in plan.cleared),
            exact_messages=tuple(plan.kept),
            tallies=(),
            dead_fields=tuple(dict.fromkeys(plan.name(rule.cell) for rule in plan.dead_fields)),
            needless_capacities=(),
            confirmed=self.confirmed,
            is_shortest=self.traces.is_shortest,
        )
