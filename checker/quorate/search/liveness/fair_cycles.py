"""Reduction of LTL model checking to a search for fair, accepting cycles.

If the Büchi automaton of the negated formula has one state, as for `always(eventually(p))` and most other formulas, the
state graph is searched directly. Otherwise the product of the graph and the automaton is built.
"""

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel_abi import StateFlags
from quorate.language.properties.ltl import Formula, Predicate
from quorate.search.liveness.buchi import BuchiAutomaton, BuchiEdge, build_automaton
from quorate.search.liveness.graph import AcceptanceBits, FairnessTable, StateMask, TransitionGraph
from quorate.search.liveness.lasso import Lasso, close_lassos, shortest_paths, to_model_lasso
from quorate.search.liveness.product import Alphabet, ProductGraph
from quorate.search.liveness.threads import find_fair_orbits


@dataclass(frozen=True)
class FairCycleQuery:
    """A search for a fair cycle within `inside` whose `acceptance` bits cover the mask `required`.

    The cycle must be reachable from `roots` (None if every state inside is known to be reachable). From the `undecided`
    states, an execution may cross a bound and violate the formula merely because something never happens. `meets_bound`
    is true if any state inside has a pruned step. In the `refuted` states the formula is false on every continuation.
    That field is None if no finite run can refute the formula.
    """

    graph: TransitionGraph
    inside: StateMask
    roots: NDArray[np.intp] | None
    acceptance: AcceptanceBits | None
    required: int
    undecided: StateMask
    meets_bound: bool
    refuted: StateMask | None = None

    def find_fair_states(self, fairness: Sequence[FairnessTable]) -> StateMask:
        """Return the states that are on an accepting cycle that is fair under all the tables."""
        inside = self.inside
        # Once no table removes a state, a cycle through all edges of a remaining component satisfies every table.
        satisfied = 0
        tables = itertools.cycle(fairness)
        while satisfied < len(fairness):
            fair = self._fair_under(next(tables), inside)
            satisfied = 1 if (inside & ~fair).any() else satisfied + 1
            inside = fair
        return inside

    def shortest_lasso(
        self, fair: StateMask, fairness: Sequence[FairnessTable], entries: StateMask | None = None
    ) -> Lasso:
        """Return a lasso of model states, given the last result of `find_fair_states`. It has the shortest possible
        prefix to one of the `entries`, which default to all those states. The length of the cycle breaks ties."""
        paths = self.paths_to_nearest(fair if entries is None else entries)
        lassos = close_lassos(self.graph, paths, fair, fairness, self.acceptance, self.required)
        return to_model_lasso(self.graph, min(lassos, key=lambda lasso: len(lasso.loop)))

    def path_to(self, goal: StateMask) -> tuple[int, ...]:
        """Return the model states on a shortest path to a `goal` node."""
        return to_model_lasso(self.graph, Lasso(self.paths_to_nearest(goal)[0], ())).prefix

    def paths_to_nearest(self, goal: StateMask) -> tuple[tuple[int, ...], ...]:
        if self.roots is None:
            return ((int(np.argmax(goal)),),)
        return shortest_paths(self.graph, self.roots, self.inside, goal)

    def _fair_under(self, table: FairnessTable, inside: StateMask) -> StateMask:
        if self.graph.permutations is not None:
            return find_fair_orbits(self.graph, inside, table, self.acceptance, self.required)
        return self.graph.find_fair_states(inside, table, self.acceptance, self.required)


class CycleQueryBuilder:
    """A translator of LTL formulas into fair-cycle queries on one state graph."""

    def __init__(self, graph: TransitionGraph, cache_dir: Path | None) -> None:
        self.graph, self.cache_dir = graph, cache_dir
        self.pruned: StateMask = (graph.live & np.uint8(StateFlags.PRUNED)) != 0

    def build_query(self, formula: Formula, truth: Mapping[Predicate, StateMask]) -> FairCycleQuery:
        """Build the query for a formula, given where each condition is true. Raises StopAtLimit, AutomatonTooLarge."""
        graph, search = self.graph, self.graph.search
        starts = np.arange(search.level_ends[0] if search.level_ends else graph.state_count)
        while formula.operator == "always":
            # `always f` is false exactly if f is false starting from some reachable state.
            (formula,), starts = formula.parts, np.arange(graph.state_count)
        buchi = build_automaton(formula)
        masks = {atom: evaluate_state_formula(atom, truth) for atom in buchi.atoms}
        if len(buchi.transitions) <= 1:
            query = self._query_without_product(buchi, masks, starts)
            if query is not None:
                return query
        product = ProductGraph(graph, buchi, Alphabet(buchi.atoms, masks, graph.state_count), starts, self.cache_dir)
        inside, pruned = np.ones(product.state_count, bool), self.pruned[product.node_state]
        return FairCycleQuery(
            product,
            inside,
            product.roots,
            product.acceptance,
            buchi.acceptance_mask,
            pruned & product.in_accepting_scc,
            bool(pruned.any()),
            product.accepts_all if any(buchi.accepts_all) else None,
        )

    def _query_without_product(
        self, buchi: BuchiAutomaton, values: Mapping[Formula, StateMask], starts: NDArray[np.intp]
    ) -> FairCycleQuery | None:
        """Build the query for a one-state automaton directly on the state graph. Return None if a start state enables
        none of the automaton's looping transitions."""
        graph = self.graph
        inside, first = np.zeros(graph.state_count, bool), np.zeros(graph.state_count, bool)
        acceptance = np.zeros(graph.state_count, np.uint16) if buchi.acceptance_mask else None
        for transition in buchi.transitions[0] if buchi.transitions else ():
            enabled = self._satisfying_states(transition, values)
            inside |= enabled
            if acceptance is not None:
                acceptance |= enabled * np.uint16(transition.acceptance)
        for transition in buchi.start:
            first |= self._satisfying_states(transition, values)
        roots = starts[first[starts]]
        if not inside[roots].all():
            return None
        # In these cases every state inside is reachable from a root, so no search is needed.
        all_reachable = len(roots) == np.count_nonzero(inside) or (len(roots) == len(starts) and bool(inside.all()))
        reached = inside if all_reachable else graph.reachable_from(inside, roots)
        undecided = reached & self.pruned
        return FairCycleQuery(
            graph,
            reached,
            None if all_reachable else roots,
            acceptance,
            buchi.acceptance_mask,
            undecided,
            bool(undecided.any()),
            reached if buchi.accepts_all == (True,) else None,
        )

    def _satisfying_states(self, transition: BuchiEdge, values: Mapping[Formula, StateMask]) -> StateMask:
        states, atoms = np.ones(self.graph.state_count, bool), [*values]
        for number, value in transition.guard:
            states &= values[atoms[number]] == value
        return states


def evaluate_state_formula(formula: Formula, truth: Mapping[Predicate, StateMask]) -> StateMask:
    """Return the states in which a formula without temporal operators is true."""
    if formula.operator == "is":
        return truth[formula.parts[0]]
    first, *rest = (evaluate_state_formula(part, truth) for part in formula.parts)
    match formula.operator:
        case "not":
            states: StateMask = ~first
        case "implies":
            states = ~first | rest[0]
        case "and":
            states = np.logical_and.reduce([first, *rest])
        case _:
            states = np.logical_or.reduce([first, *rest])
    return states
