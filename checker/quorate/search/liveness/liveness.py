"""Temporal properties, decided on the graph of all states that a search has found.

A run goes on for ever or stops in any state, unless fairness forbids it: it may stutter, as in TLA+. A temporal
property is violated by a run that is fair as declared, and some such run is a lasso: a path into a loop. The loop lies
in one component of the graph that an automaton reads, which accepts the runs on which the property is false (Vardi and
Wolper, An automata-theoretic approach to automatic program verification, 1986).
"""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from pathlib import Path

import numpy as np

from quorate.codegen.batch_predicates import Bulk
from quorate.data.reasons.inconclusive import BoundsMet, FormulaTooLong, RunsGoOn
from quorate.data.reasons.trace_notes import FairnessHelps, NoFairnessHelps, Remark, in_words
from quorate.data.reasons.vacuous import PremiseNeverTrue
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, FairAction, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Condition, premise_of
from quorate.language.refinement import Refinement
from quorate.search.bfs import Search
from quorate.search.liveness.buchi import TooManyWays
from quorate.search.liveness.fair_cycles import LoopFinder, LoopQuestion, of_states
from quorate.search.liveness.fairness import (
    Demands,
    Groups,
    Trials,
    declared,
    missing,
    needed,
    told_apart,
)
from quorate.search.liveness.fairness_advice import declarations
from quorate.search.liveness.graph import Graph, Subset
from quorate.search.liveness.lasso import Lasso, closed, from_the_start, path_to, shortest
from quorate.search.liveness.lasso_replay import LassoReplay
from quorate.search.liveness.mapped_states import MappingFails
from quorate.search.liveness.refinement import RefinementSearch


class Liveness:
    """Decides the temporal properties of a model, one after the other, on what a search has found.

    `cuts` are the bounds that limited it, `stopped` why it ended before its end, or None. Raises StopAtLimit and
    KeyboardInterrupt as `Graph` does.
    """

    def __init__(
        self,
        model: Model,
        search: Search,
        temporal: tuple[Property, ...],
        cuts: tuple[Cut, ...],
        stopped: Inconclusive | None,
        cache_dir: Path | None,
    ) -> None:
        self.model, self.search, self.cuts, self.stopped = model, search, cuts, stopped
        self.system = search.kernel.system
        self.demands = declared(model)
        self.graph = Graph(search, told_apart(model), cache_dir)
        self.groups = Groups(self.system, self.graph.labelling, self.demands, model)
        self.temporal = temporal
        self.loops = LoopFinder(self.graph, cache_dir)
        self.cache_dir = cache_dir
        self.replay = LassoReplay(model, search, self.groups)
        conditions = tuple(condition for one in self.system.temporal for condition in one.conditions)
        asked = replace(self.system, actions=(), constraints=(), properties=conditions)
        quick = search.kernel.code.quick
        self.bulk = search.kernel.beside((Bulk, quick), lambda: Bulk(asked, cache_dir, quick=quick))

    def verdict(self, number: int) -> tuple[Verdict, tuple[FairAction, ...]]:
        """The verdict on one of the temporal properties, and the declared fairness that it rests on if it holds."""
        prop, store = self.temporal[number], self.search.store
        if isinstance(prop, Refinement):
            return self._refinement(prop), ()
        first = sum(len(one.conditions) for one in self.system.temporal[:number])
        true: dict[Condition, Subset] = {}
        for offset, predicate in enumerate(prop.conditions):
            values = np.frombuffer(self.bulk.values(first + offset, store.states_address, store.count), bool)
            if len(values) < store.count:
                return Violated(self.replay.fault(path_to(self.graph, len(values)), predicate)), ()
            true[predicate] = values
        if prop.kind == "recoverable":
            return self._recoverable(prop, true[prop.predicate]), ()
        formula = prop.of_runs
        premise = premise_of(formula)
        if premise is not None and not (self.stopped or self.cuts or of_states(premise, true).any()):
            return Vacuous(PremiseNeverTrue(str(premise))), ()
        try:
            question = self.loops.question(formula, true)
        except TooManyWays:
            return Inconclusive(FormulaTooLong()), ()
        if question.is_decided is not None and question.is_decided.any():
            # a few steps say it all, however the run goes on, and if it leaves the bounds
            return Violated(self._refuted(prop, question, question.is_decided)), ()
        fair = question.fair(self.groups.fairness)
        if fair.any():
            return Violated(self._violation(prop, question, fair)), ()
        verdict = self._no_lasso(prop, question)
        return verdict, () if isinstance(verdict, Inconclusive) else self._rests_on(question)

    # -- what holds

    def _rests_on(self, question: LoopQuestion) -> tuple[FairAction, ...]:
        demands = needed(self.demands, self._without_lasso(question))
        found = {demand.together or name: demand for name, demand in demands.items()}
        return tuple(FairAction(name, demand.fair, demand.per) for name, demand in found.items() if demand.fair)

    def _no_lasso(self, prop: Property, question: LoopQuestion) -> Verdict:
        """The verdict when no loop was found: a run that leaves the bounds before it is satisfied may never be."""
        if question.is_open.any():
            return self._bounded(prop)
        if prop.of_runs.operator != "always" and not question.leaves:
            # every run is satisfied before it meets a bound
            return Holds()
        return self._held()

    def _held(self) -> Verdict:
        if self.stopped is not None:
            return self.stopped
        return HoldsWithinBounds(self.cuts) if self.cuts else Holds()

    def _bounded(self, prop: Property) -> Inconclusive:
        """That bounds leave the answer open, and why."""
        why = BoundsMet(tuple(cut.condition for cut in self.cuts)) if self.stopped is None else self.stopped.why
        return Inconclusive(RunsGoOn(why, prop.kind))

    def _recoverable(self, prop: Property, goal: Subset) -> Verdict:
        reached, unknown = self.graph.spread(goal, self.loops.cut)
        lost = ~reached & ~unknown
        if lost.any():
            return Violated(self.replay.lost(prop, path_to(self.graph, int(np.argmax(lost))), int(lost.sum())))
        if not reached.all():
            return self._bounded(prop)
        return self._held()

    def _refinement(self, prop: Refinement) -> Verdict:
        """The verdict on a refinement."""
        try:
            found = RefinementSearch(self.model, self.graph, prop, self.cache_dir)
        except MappingFails as failing:
            above = prop.model_above(self.model)
            return Violated(self.replay.fault(path_to(self.graph, failing.state), prop.raw_image(above)))
        with closing(found):
            start = found.strange_start
            path, is_unknown = found.strange_step() if start is None else ((start,), False)
            if path is not None:
                return Violated(self.replay.not_refined(prop, Lasso(path, ()), is_whole=False))
            if is_unknown:
                return Inconclusive(BoundsMet(tuple(found.bounds)))
            for question in found.unfair_loops():
                fair = question.fair(self.groups.fairness)
                if fair.any():
                    return Violated(self.replay.not_refined(prop, self._lasso(question, fair), is_whole=True))
        return self._held()

    # -- what does not

    def _violation(self, prop: Property, question: LoopQuestion, fair: Subset) -> Trace:
        lasso = self._lasso(question, fair)
        trace = self.replay.lasso(prop, lasso)
        return replace(trace, reasons=(*trace.reasons, *map(in_words, self._remedy(prop, question, lasso))))

    def _lasso(self, question: LoopQuestion, fair: Subset) -> Lasso:
        """The shortest of the lassos whose loops begin as near as possible."""
        graph, low, near = question.graph, question.graph.low, self._near(question, fair)
        wanted = (self.groups.fairness, question.earned, question.needed)
        found = [closed(graph, path, fair & (low == low[path[-1]]), *wanted) for path in near]
        return from_the_start(graph, min(found, key=lambda lasso: len(lasso.loop)))

    def _refuted(self, prop: Property, question: LoopQuestion, decided: Subset) -> Trace:
        """The trace of steps after which a property is false, whatever comes."""
        path = self._near(question, decided)[0]
        return self.replay.refuted(prop, from_the_start(question.graph, Lasso(path, ())).prefix)

    @staticmethod
    def _near(question: LoopQuestion, goal: Subset) -> tuple[tuple[int, ...], ...]:
        """Paths to some of the nearest states of a goal."""
        if question.roots is None:
            return ((int(np.argmax(goal)),),)
        return shortest(question.graph, question.roots, question.inside, goal)

    def _remedy(self, prop: Property, question: LoopQuestion, lasso: Lasso) -> list[Remark]:
        """What the loop puts off for ever, and the fairness with which the property would hold."""
        never = self.replay.starved(lasso)
        starved: list[Remark] = [] if never is None else [never]
        entry = lasso.prefix[-1]
        if self.graph.offsets[entry] == self.graph.offsets[entry + 1]:
            # no fairness moves a run that has come to its end
            return starved
        graph, tried = self.graph, self._without_lasso(question)
        # that something breaks is never due; that it is mended may be
        faults = {name for name, what in type(self.model).fault_actions.items() if what not in ("restart", "heal")}
        candidates = tuple(
            action.name for action in self.model.actions if action.kind != "init" and action.name not in faults
        )
        lacking = missing(graph.labelling, self.system, self.demands, candidates, tried)
        if lacking is None:
            # if the trials ran out of budget, nothing is known
            return [*starved, NoFairnessHelps()] if tried.left >= 0 else starved
        changes = declarations(lacking, self.demands, self.model, tried)
        if changes is None:
            return starved
        match self._no_lasso(prop, question):
            case Holds():
                return [*starved, FairnessHelps(changes, "holds")]
            case HoldsWithinBounds():
                return [*starved, FairnessHelps(changes, "holds within bounds")]
        return [*starved, FairnessHelps(changes, "inconclusive")]

    def _without_lasso(self, question: LoopQuestion) -> Trials:
        def holds(demands: Demands) -> bool:
            groups = Groups(self.system, self.graph.labelling, demands, self.model)
            return not question.fair(groups.fairness).any()

        return Trials(holds, question.graph.edges)
