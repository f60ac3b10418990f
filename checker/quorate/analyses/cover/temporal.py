"""The verdicts of a covering search on `eventually`, `always_eventually`, `eventually_always` and `leads_to`.

The safety search takes even unfair sends eagerly, so a cycle search on its states would miss a run that never sends.
Liveness uses the *local graph* instead. Its nodes are the states without their messages, and its edges are the steps
that do more than send. Every run is a path in it, but not every path is a run. So the graph only rules violations out,
and a node counts as reachable only once `find_run` has found a run of the model to it.

A property is *pending* from its premise (for `eventually`, the start) until its goal; `always_eventually` is pending
wherever its goal is false, and `eventually_always` everywhere. A node is *waiting* if the property may be pending there
while its goal is false. The graph is finite, so a violating run does one of two things:

* It *comes to rest*: it stays in one waiting node forever. That is fair only if no *forced step*, a step that fairness
  requires, leaves the node. The counterexample is the run to that node, followed by the forced sends.
* It follows a cycle of pending nodes through a waiting one. `fair_exits.py` rules out most unfair ones. Any
  other is a violation if CPython finds a real run along it that is fair, and otherwise inconclusive.

If neither is possible, the property holds, unless a bound prunes a step while it is pending. For example, let a fair
handler set `done`. If the send of its message is unfair, a run can rest in the initial node, which violates "eventually
done". If the send is fair too, both steps are forced, and the property holds.
"""

from collections.abc import Generator, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import groupby

from quorate.analyses.cover.cycles import find_cycles
from quorate.analyses.cover.fair_runs import FairRunAuditor
from quorate.analyses.cover.forced_steps import ForcedSteps, MustLeave, NetworkOverflowError
from quorate.analyses.cover.second_opinion import CoverAuditor, disagree
from quorate.analyses.cover.traces import record_counts
from quorate.analyses.simulate.walks import WalkResults
from quorate.data.reasons.inconclusive import BoundsHit, MayNotComeToRest, RunHasTooManyMessages, TemporalUndecided
from quorate.data.reasons.vacuous import PremiseNeverTrue
from quorate.data.results import CannotFail, PropertyResult
from quorate.data.verdict import FairAction, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.lasso_evaluation import LassoVerdict, find_starved_action
from quorate.language.fair_loss import without_whole_handlers
from quorate.language.inspection.sparse_networks import fits_kernel
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import propositional_premise
from quorate.language.state import State
from quorate.language.transform.generated_steps import step_label
from quorate.search.cover.convergence.local_graph import ALWAYS, FIRST_CONDITION, NEVER, LocalNode
from quorate.search.cover.convergence.search import LocalGraphSearch
from quorate.search.cover.engine.model_code import FIRST_SITE, TRUE
from quorate.search.cover.replay import FindingReplayer
from quorate.search.engine import SearchEngine
from quorate.search.liveness.run_replay import RunReplay
from quorate.search.verdicts import collect_cuts

WALK_STRIDE = 17
"""One in this many states of the random walks is looked up in the graph. A state of a gossip protocol has hundreds of
messages, so checking every state would take longer than the search."""


class CoverLiveness:
    """A checker that fills in `space.decided`, in turns with the safety search of that space."""

    def __init__(
        self, model: Model, temporal: Sequence[Property], space: SearchEngine, search: LocalGraphSearch
    ) -> None:
        self.model = model
        self.temporal = temporal
        self.space = space
        self.search = search
        self.fair_actions = {name for spec in self.model._meta.fairness for name in spec.actions}
        self.forced = ForcedSteps(model, search.layout.plan.channel_types(), search.poll)
        self.auditor = FairRunAuditor(space, self.forced)
        self.confirmed = 0
        """The number of states of random walks that the graph was confirmed to include."""
        self.needs_safety = False
        """True if the graph is built, but only the safety search can tell which failures, actions and bounds occur."""
        self.slices = self._decide_all()

    def _decide_all(self) -> Iterator[None]:
        """Build the graph and decide each property, yielding between slices of work."""
        space = self.space
        yield from self.search.build_graph(self.fair_actions)
        self.confirmed, walks = CoverAuditor(self.model, space, self.search, self.search.poll).walk(WALK_STRIDE)
        self.needs_safety = not self._is_confirmed_by(walks)
        yield  # If `needs_safety` is set, the space resumes this only after the safety search is complete.
        if not space.is_fully_expanded:
            assert not self.needs_safety
            record_counts(space, walks.counts[1::2], walks.cuts, walks.dropped)
        self.cuts = collect_cuts(self.model, space.kernel, space, space.initial_cuts)
        first_condition = 0
        for prop in self.temporal:
            conditions = range(first_condition, first_condition + len(prop.conditions))
            try:
                result = yield from self._decide(prop, conditions)
            except NetworkOverflowError:
                result = PropertyResult(prop.name, prop.kind, Inconclusive(RunHasTooManyMessages()), prop.doc)
            space.decided[prop.name] = result
            first_condition += len(prop.conditions)

    def _is_confirmed_by(self, walks: WalkResults) -> bool:
        """Return True if no step of the graph fails or overflows, and if real runs show all its actions and bounds."""
        engine = self.search.engine
        graph = self.search.graph
        may_overflow = any(len(engine.parts.messages) > limit.capacity for limit in engine.log.limits)
        if graph.may_fail or may_overflow or graph.dropped is not None or walks.failure is not None:
            return False
        in_graph = (*engine.moves.fired, *engine.moves.pruned)
        in_walks = (*walks.counts[1::2], *walks.cuts)  # the steps by action, then the pruned steps by site
        return all(bool(possible) == bool(actual) for possible, actual in zip(in_graph, in_walks, strict=True))

    def _decide(self, prop: Property, conditions: range) -> Generator[None, None, PropertyResult]:
        """Decide one property. `conditions` has the numbers of its conditions: any premise first, the goal last."""
        search = self.search
        graph = search.graph

        def result(verdict: Verdict) -> PropertyResult:
            return PropertyResult(prop.name, prop.kind, verdict, prop.doc)

        for number, predicate in zip(conditions, prop.conditions, strict=True):
            raising_nodes = graph.nodes_where(number, FIRST_SITE)
            if (yield from search.find_run(raising_nodes, needs_pending=False)):
                return result(Violated(self.replay.error_trace(self._found_states(), predicate)))
        premise = {"eventually": NEVER, "leads_to": FIRST_CONDITION + conditions[0]}.get(prop.kind, ALWAYS)
        goal_ends_pending = prop.kind != "eventually_always"
        waiting = graph.label(premise, conditions[-1], goal_ends_pending)
        if not (yield from search.find_run(waiting)):
            verdict = yield from self._verdict_without_waiting(prop, conditions[0])
            vacuity = CannotFail(
                cause="initial" if premise == NEVER else "never_pending", within_bounds=bool(self.cuts)
            )
            has_passed = not isinstance(verdict, Vacuous | Inconclusive)
            return replace(result(verdict), cannot_fail=vacuity if has_passed else None)
        if (yield from self._find_resting_run(waiting)):
            return result(self._verdict_on_resting_run(prop))
        if (yield from search.find_run(search.cycling_nodes(waiting))):
            return result(self._verdict_on_cycle(prop))
        verdict = yield from self._verdict_without_cycle(prop)
        if isinstance(verdict, Inconclusive):
            return result(verdict)
        self.auditor.confirm(prop)
        used = without_whole_handlers(self.model._meta.fairness)
        return replace(result(verdict), fairness=tuple(FairAction(spec.name, spec.strength, spec.per) for spec in used))

    def _find_resting_run(self, waiting: list[LocalNode]) -> Generator[None, None, bool]:
        search = self.search
        if self.forced.has_loss:
            # The run can lose whatever it has sent on the way.
            return (yield from search.find_run(search.loss_rule.resting_nodes(waiting)))
        # Each node has its own messages that force a run to leave it, so each needs its own search.
        for node in search.graph.resting_places(waiting):
            if (yield from search.find_run([node], comes_to_rest=True)):
                return True
        return False

    def _verdict_without_waiting(self, prop: Property, premise: int) -> Generator[None, None, Verdict]:
        if prop.kind == "leads_to" and not self.cuts:
            nodes = self.search.graph.nodes_where(premise, TRUE)
            if not (yield from self.search.find_run(nodes, needs_pending=False)):
                return Vacuous(PremiseNeverTrue(str(propositional_premise(prop.of_runs))))
        return (yield from self._verdict_without_cycle(prop))

    def _verdict_without_cycle(self, prop: Property) -> Generator[None, None, Verdict]:
        """Return the verdict when no run violates the property, by the rule of `search/liveness/pruned_steps.py`.

        An unfair action that the author's own `within` prunes is assumed to stop there. Any other step that is pruned
        while the property is pending leaves it undecided.
        """
        graph = self.search.graph
        system = self.search.layout.system
        stats = self.space.stats
        undecided = [graph.dropped] if graph.dropped is not None and any(stats.dropped) else []
        stopping_actions = []
        for bound in graph.bounds:
            if not stats.cuts[bound.effect.site] or not bound.target.may_be_pending:
                continue
            is_fair = system.actions[bound.step.action].name in self.fair_actions
            if is_fair or not system.sites[bound.effect.site].is_by_author:
                undecided.append(bound.target)
            elif (yield from self.search.find_run([bound.target])):
                stopping_actions.append(bound.step.action)
        pending_bounds = [node for node in undecided if node.may_be_pending]
        if (yield from self.search.find_run(pending_bounds)):
            run = self.replay.bound_trace(prop, self._found_states(omitted=1))  # the last step is the pruned one
            reason = BoundsHit(tuple(cut.condition for cut in self.cuts))
            return Inconclusive(TemporalUndecided(reason, prop.kind, run))
        # Without a stopping action, every run meets the goal of an `eventually` before any bound.
        if not self.cuts or (prop.kind == "eventually" and not stopping_actions):
            return Holds()
        return HoldsWithinBounds(self.cuts, self._labels(sorted(stopping_actions)))

    def _labels(self, actions: Sequence[int]) -> tuple[str, ...]:
        names = (self.search.layout.system.actions[number].name for number in actions)
        return tuple(dict.fromkeys(step_label(self.model, name) for name in names))

    # -- traces

    @cached_property
    def replay(self) -> RunReplay:
        return RunReplay(self.model, self.space)

    def _found_states(self, omitted: int = 0) -> list[State]:
        """Replay the run that was found, without its last `omitted` steps."""
        runs = self.search.runs
        assert runs.found is not None
        steps = runs.found_steps()[omitted:][::-1]
        path = FindingReplayer(self.model, self.space.kernel, self.search).follow(runs.found.root, steps)
        if len(path) <= len(steps):  # the replay stops at a step that overflows a capacity
            raise NetworkOverflowError
        return [self.replay.replay.decode(state) for state, _ in groupby(path)]

    def _verdict_on_resting_run(self, prop: Property) -> Verdict:
        """Complete the run that was found with the steps that fairness forces. Replay confirms that it then rests."""
        states = self._found_states()
        outcome = self.forced.from_state(states[-1])
        if isinstance(outcome, MustLeave):
            disagree(f"no fair run stays in\n{states[-1]}")
        stem, cycle = self.forced.come_to_rest(states[-1], outcome.sends)
        states += [step.state for step in (*stem, *cycle) if step.state is not None]
        loop_start = len(states) - 1 - len(cycle)
        trace = self.replay.lasso_trace(prop, states, loop_start, cycle, last_of_stem=stem)
        note = self.replay.describe_starvation(states, loop_start, cycle)
        return Violated(trace if note is None else with_notes(trace, note))

    def _verdict_on_cycle(self, prop: Property) -> Verdict:
        """Continue the run that was found within its component. Only a cycle that is fair violates the property."""
        found = self.search.runs.found
        assert found is not None

        def is_inside(state: State) -> bool:
            self.search.poll()
            fits = fits_kernel(self.model, state)
            return fits and self.search.is_around(self.space.kernel.codec.encode(state), found.node)

        shortest = None
        for states, loop, steps in find_cycles(self.model, self._found_states(), is_inside):
            if not LassoVerdict(prop, self.model, states, loop).is_violated:
                continue
            if (starved := find_starved_action(self.model, states, loop, steps)) is None:
                return Violated(self.replay.lasso_trace(prop, states, loop, steps))
            if shortest is None:
                run = self.replay.replay.replay_path(states[: loop + 1]).extended(*steps)
                trace = self.replay.replay.participants.trace("run", prop.name, run, loop=loop)
                shortest = replace(trace, reasons=(f"this loop is no counterexample, because it starves {starved}",))
        return Inconclusive(MayNotComeToRest(self._labels(self.search.actions_around(found.node)), shortest))
