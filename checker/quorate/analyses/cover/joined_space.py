"""Joins as an engine of `check`: their counts and bounds in terms of the declared model, and their second opinion.

If guards read a network, joins run on a *relaxed* model that lacks them. The kernel, the initial states and the result
are always those of the declared model.

Decision 33 has the algorithm. It stores one over-approximate network for each *key*, a state without its messages. The
*second opinion* tests that the stored networks include the states of random walks of the declared model.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property, partial
from typing import Any

from quorate.analyses.cover.conditions import omitted_outcomes, outcome_bounds
from quorate.analyses.cover.second_opinion import MIN_WALK_DEPTH, SEED, CoverAuditor, disagree, walk_block
from quorate.analyses.cover.space import CoveredSpace, CoverRun
from quorate.analyses.cover.traces import record_counts
from quorate.analyses.simulate.shrink import WalkFailure
from quorate.analyses.simulate.walks import Walker, WalkResults
from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.compiler.stubs import has_stubs
from quorate.data.covering import Covering
from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import describe_reason
from quorate.data.verdict import Inconclusive
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.model import Model
from quorate.language.transform.duplicating_networks import is_duplicate_delivery
from quorate.search.cover.accesses import CellAccess
from quorate.search.cover.joins.plan import JoinPlan, without_network_bounds
from quorate.search.cover.joins.search import JoinSearch, LearningJoinSearch
from quorate.search.cover.learning_search import FootprintGrewError
from quorate.search.engine import SearchEngine
from quorate.search.exploration import SearchRun
from quorate.search.options import SearchOptions
from quorate.search.pruned_sends import SendCoverage, decode_sends, find_always_pruned_send
from quorate.search.results import Violation
from quorate.search.symmetry.reduction import NotSymmetric, SymmetryFinder

WALKS_PER_TURN = 256
KEYS_PER_STRIDE = 50_000
"""For each this many keys, the second opinion skips one more state of its walks between two that it tests."""


def unbounded_system(model: Model, system: ir.System) -> ir.System:
    """Omit network bounds and duplicate deliveries. The engine applies capacities and duplicates to queues."""
    return without_network_bounds(system, {a.name for a in system.actions if is_duplicate_delivery(model, a.name)})


def plan_joins(model: Model, system: ir.System, footprints: Mapping[int, list[CellAccess]]) -> JoinPlan:
    """Return the plan for the invariants of a system. Raises UsageError if joins do not apply."""
    invariants = tuple(prop for prop in system.properties if prop.is_any_invariant)
    system = replace(unbounded_system(model, system), properties=invariants)
    return JoinPlan(system, model._meta.variables, partial(declaration_span, model), footprints)


class JoinRun(CoverRun):
    """The run of joins for the check that a `leader` has begun. `system` is its own, or that of the relaxed model."""

    def __init__(self, leader: SearchRun[Any], system: ir.System, options: SearchOptions) -> None:
        self._system = system
        super().__init__(leader.build, leader.selected, options, beside=leader.kernel)

    def _new_space(self, max_work: float) -> JoinedSpace:
        system = unbounded_system(self.model, self._system)
        finder = SymmetryFinder(system, self.cache_dir, self._reason_against_symmetry(), keeps_order=False)
        safety = non_temporal_properties(self.selected)
        return JoinedSpace(self.model, safety, self.kernel, self.initial, self.options, finder, max_work)


class JoinedSpace(CoveredSpace):
    """A search by joins. It ends incomplete at an alarm, and its result holds only for the `proved` properties."""

    cover: Any
    symmetry_finder: SymmetryFinder
    _walks = 0

    def _new_search(self) -> Any:
        surroundings = self.kernel.cache_dir, self.poll, self._check_growth
        if has_stubs(self.symmetry_finder.system):
            make_plan = partial(plan_joins, self.model)
            return LearningJoinSearch(self.kernel.runs, make_plan, self.initial, self._find_nodes, *surroundings)
        nodes = self._find_nodes(None)
        return JoinSearch(plan_joins(self.model, self.symmetry_finder.system, {}), self.initial, nodes, *surroundings)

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
        # Even joins have never found room in a queue for this send.
        # The send may be one that no run reaches, so only another search can call the check inconclusive.
        if (unexplored := find_always_pruned_send(self.model, self.send_coverage())) is not None:
            raise UsageError(describe_reason(unexplored))
        self.stats.depth = self.cover.engine.depth
        record_counts(self, self._fired(), self._pruned(), self._dropped())
        try:
            self._confirm_walks()
        except FootprintGrewError, NotSymmetric:
            raise UsageError("code that runs in CPython has contradicted their plan") from None
        self.taken, self.possible = outcome_bounds(self.cover, self.taken)
        self.possible |= omitted_outcomes(self.kernel.system, self.plan.system)

    def _confirm_walks(self) -> None:
        auditor = CoverAuditor(self.model, self, self.cover, self.check_time_and_memory)
        self.confirmed, results = auditor.walk(1 + self.state_count // KEYS_PER_STRIDE)
        self._note_sends(results)
        number = None if results.failure is None else results.failure.violation.property
        if number is not None and self.safety[number].name in self.proved:
            disagree("it missed a violation")

    # -- what only runs of the declared model show: its goals, and that its sends have room

    @property
    def open_goals(self) -> set[int]:
        return {n for n, prop in enumerate(self.safety) if prop.kind == "reachable"} - self.stats.witnesses.keys()

    @property
    def lacks_room(self) -> bool:
        """True while the runs so far have reached some send only in pruned steps."""
        return find_always_pruned_send(self.model, self._real_sends) is not None

    @property
    def needs_runs(self) -> bool:
        return bool(self.open_goals) or self.lacks_room

    def learn_from(self, leader: SearchEngine) -> None:
        """Take the sends that another search has reached, and its witnesses if it has one for each open goal."""
        self._real_sends.update(leader.send_coverage())
        if (words := leader.coverage) is not None:
            self.note_coverage(words)
        if leader.has_witnesses(goals := self.open_goals):
            for goal in goals:
                path = leader.path_to(leader.stats.witnesses[goal])
                self.traces.record(WalkFailure(path, Violation("reachable", 0, goal)))

    def walk(self) -> WalkResults:
        """Take the next block of random walks, and keep its sends and its witnesses."""
        block = replace(walk_block(self.model, self, WALKS_PER_TURN), first=self._walks)
        self._walks += block.count
        results = self._walker.run_block(block, self.is_over)
        self._note_sends(results)
        self.note_coverage(results.coverage)
        for goal in self.open_goals & results.witnesses.keys():
            event = results.witnesses[goal]
            path = self._walker.replay_walk(block, event.walk, event.steps)
            self.traces.record(self.traces.shorten(WalkFailure(path, event.violation)))
        return results

    def _note_sends(self, results: WalkResults) -> None:
        self._real_sends.update(decode_sends(self.kernel.system, self.kernel.coverage_plans, list(results.coverage)))

    @cached_property
    def _real_sends(self) -> set[SendCoverage]:
        return set()

    @cached_property
    def _walker(self) -> Walker:
        return Walker(self.kernel, SEED, MIN_WALK_DEPTH)

    # -- counts, by the actions, sites and constraints of the declared model

    def _fired(self) -> list[int]:
        """Return a count for each action, which is 0 only if it never fires. It is not a number of steps."""
        own = self.plan.system.actions
        counts = Counter(own[effect.action].name for effect in self.cover.engine.prober.effects[:])
        # The first entry stands for no message.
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
        """Count the keys that each constraint has dropped. One that reads a network is assumed to drop some."""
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
            is_complete=self.is_complete,
        )
