"""The temporal properties that hold if each pick from a set is lucky, decided for every order of the sets.

A step is *lucky* if another candidate of its pick would disable it, or change nothing. The implementation picks, so
fairness cannot force such a step.

A property passes if it also holds without the lucky steps. Otherwise CPython looks for one order that makes the failure
real (see `execution/pick_orders.py`), and without such an order the verdict is inconclusive.
"""

import functools
import itertools
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel_abi import StateFlags
from quorate.data.reasons.inconclusive import NeedsLuck
from quorate.data.verdict import Inconclusive, Verdict, Violated
from quorate.execution.lasso_evaluation import find_starved_action
from quorate.execution.pick_orders import SetOrders, picking_actions, with_unlucky_picks
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.state import State, Transition
from quorate.search.liveness.edges_codegen import LUCKY_BIT, NO_TARGET, PRUNED_BIT, SIBLING_BIT
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.graph import FairnessTable, StateMask
from quorate.search.liveness.lasso import bfs_path
from quorate.search.liveness.lasso_replay import LassoReplay

MAX_LASSOS = MAX_TRAPS = 32
MAX_EXITS = 500
"""The numbers of lassos, of traps, and of states with a step toward the goal, for which CPython looks for an order."""


class LuckChecker:
    """`matters` is True if some step is lucky or has several outcomes. In the tables `without_luck`, a lucky step
    enables no fairness group. In the tables `fairness` it does, so a cycle that satisfies those is fair in every order.
    """

    def __init__(self, replay: LassoReplay, without_luck: Sequence[FairnessTable]) -> None:
        self.replay = replay
        self.model = replay.model
        self.graph = replay.graph
        may_pick = any(labels.may_pick for labels in self.graph.label_ranges)
        self.matters = may_pick and bool(self.graph.edges_with(LUCKY_BIT | SIBLING_BIT).any())
        self.without_luck = self.fairness = without_luck
        if self.matters:
            self.fairness = replay.labels.fairness_tables(self.model._meta.fairness, with_luck=True)

    def find_unlucky_cycle(self, prop: Property, query: FairCycleQuery) -> Verdict | None:
        """Return None unless a violating cycle is fair once the lucky steps count as disabled."""
        if not self.matters or not (fair := query.find_fair_states(self.without_luck)).any():
            return None
        untried = fair.copy()
        for _ in range(min(MAX_LASSOS, int(fair.sum()))):
            entry = np.zeros(len(fair), bool)
            entry[query.paths_to_nearest(untried)[0][-1]] = True
            untried &= ~entry
            lasso = query.shortest_lasso(fair, self.without_luck, entry)
            states, loop, steps = self.replay.unroll(lasso)
            if find_starved_action(self.model, states, loop, steps) is None:
                if isinstance(prop, Refinement):
                    trace = self.replay.refinement_trace(prop, lasso, is_infinite=True)
                else:
                    trace = self.replay.lasso_trace(prop, states, loop, steps)
                return Violated(with_unlucky_picks(trace, self.model, states[loop:]))
        return Inconclusive(NeedsLuck(picking_actions(self.model, states[loop:])))

    def find_trap(self, prop: Property, goal: StateMask) -> Verdict | None:
        """Return None if each state can reach the goal of a `recoverable` property, whatever is picked on the way.

        An *exit* is a step into the states that can. A violation needs one order of the sets that leads to a *trap*:
        a state from which that order leaves no path to an exit, or to a pruned step.
        """
        if not self.matters or (recovering := self._recovering_states(goal)).all():
            return None
        graph = self.graph
        is_exit = ~graph.edges_with(PRUNED_BIT)
        is_exit[is_exit] = recovering[graph.targets[: graph.edge_count][is_exit]]
        has_exit = np.zeros(graph.state_count, bool)
        has_exit[graph.sources_of(is_exit)] = True
        # The last components come first, so that the limit leaves some states with all their descendants.
        order = graph.find_sccs(~recovering)
        exits = order[has_exit[order]][:MAX_EXITS].tolist()
        closed, orders = self._closable_exits(exits, recovering)
        has_exit[closed] = False

        may_escape = has_exit | ((graph.live & np.uint8(StateFlags.PRUNED)) != 0)
        _, escaping = graph.with_targets(is_exit, NO_TARGET).backward_reachable(goal, may_escape)
        trapped = ~recovering & ~escaping
        paths = (bfs_path(graph, state) for state in np.flatnonzero(trapped)[:MAX_TRAPS].tolist())
        path = next((path for path in paths if self._can_follow(path, orders)), None)
        if path is None:
            return Inconclusive(NeedsLuck(picking_actions(self.model, map(self._decode, exits))))
        trace = self.replay.unrecoverable_trace(prop, path, graph.count_states(trapped))
        return Violated(
            with_unlucky_picks(trace, self.model, (self._decode(state) for state in exits if trapped[state]))
        )

    def _recovering_states(self, goal: StateMask) -> StateMask:
        """Return the least set that has the goal, and each state with a step all of whose outcomes are in the set.
        Lucky and pruned steps do not count."""
        graph = self.graph
        is_sibling = graph.edges_with(SIBLING_BIT)
        # The outcomes of one step are adjacent edges, all but the first of them siblings. This numbers the steps.
        steps = np.cumsum(~is_sibling)

        def in_a_step_with(edges: StateMask) -> StateMask:
            has_edge = np.zeros(graph.edge_count + 1, bool)
            has_edge[steps[edges]] = True
            return has_edge[steps]

        is_useless = in_a_step_with(graph.edges_with(LUCKY_BIT | PRUNED_BIT))
        targets = graph.with_targets(is_useless, 0).targets
        # Following the steps that have only one outcome takes no further round.
        certain = graph.with_targets(is_useless | in_a_step_with(is_sibling), NO_TARGET)
        while True:
            graph.poll()
            reached, _ = certain.backward_reachable(goal, goal)
            goal = reached.copy()
            goal[graph.sources_of(~in_a_step_with(is_useless | ~reached[targets]))] = True
            if goal.sum() == reached.sum():
                return goal

    def _closable_exits(self, states: list[int], recovering: StateMask) -> tuple[NDArray[np.int64], SetOrders]:
        """Return some of the states, and the orders of the sets under which none has a step into `recovering`."""
        graph = self.graph
        orders = SetOrders.of(self.model)
        closed = []
        for state in states:
            graph.poll()
            targets = graph.targets[int(graph.offsets[state]) : int(graph.offsets[state + 1])].tolist()
            exits = {self._decode(target) for target in targets if target != NO_TARGET and recovering[target]}
            if closing := orders.without_step([self._decode(state)], functools.partial(_leads_into, exits)):
                orders = closing
                closed.append(state)
        return np.array(closed, np.int64), orders

    def _can_follow(self, path: tuple[int, ...], orders: SetOrders) -> bool:
        """Return True if one of the `orders` allows every step of a path."""
        for source, target in itertools.pairwise(map(self._decode, path)):
            self.graph.poll()
            orders = orders.with_step(source, functools.partial(_leads_into, {target}, source))
        return bool(orders)

    def _decode(self, state: int) -> State:
        return self.replay.replay.decode(self.graph.search.store.state(state))


def _leads_into(targets: set[State], _: State, step: Transition) -> bool:
    return step.state in targets
