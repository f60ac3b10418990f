"""Temporal formulas on the graph of all states: is there a fair loop on which one is false?

The automaton of the runs on which it is false reads the graph. If it has one state, as for `always(eventually(p))` and
most formulas, the graph is enough; for others the product of both is made.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel_abi import Live
from quorate.language.properties.ltl import Condition, Formula
from quorate.search.liveness.buchi import Automaton, Move, automaton
from quorate.search.liveness.graph import Earned, Fairness, Graph, Subset
from quorate.search.liveness.product import Letters, Product


@dataclass(frozen=True)
class LoopQuestion:
    """Is there a fair loop `inside` a part of a graph that has `earned` what is `needed`, to which the `roots` lead
    (None: its states are reachable anyway)?

    `is_open` are the states inside that a run may leave the bounds from, and then be one on which the formula is false
    because something never happens; in those that it merely `leaves` from, something more would have to happen. Where
    it `is_decided` the formula is false, however the run goes on.
    """

    graph: Graph
    inside: Subset
    roots: NDArray[np.intp] | None
    earned: Earned | None
    needed: int
    is_open: Subset
    leaves: bool
    is_decided: Subset | None = None

    def fair(self, fairness: Fairness) -> Subset:
        """The states on such a loop."""
        return self.graph.fair(self.inside, fairness, self.earned, self.needed)


class LoopFinder:
    """Turns formulas into questions, given the truth of their conditions in each state."""

    def __init__(self, graph: Graph, cache_dir: Path | None) -> None:
        self.graph, self.cache_dir = graph, cache_dir
        self.cut: Subset = (graph.live & np.uint8(Live.CUT)) != 0

    def question(self, formula: Formula, true: Mapping[Condition, Subset]) -> LoopQuestion:
        """The question. Raises StopAtLimit as `Product` does."""
        graph, search = self.graph, self.graph.search
        begins = np.arange(search.level_ends[0] if search.level_ends else graph.states)
        while formula.operator == "always":
            # it is false if what it says of all moments is false from some state on
            (formula,), begins = formula.parts, np.arange(graph.states)
        machine = automaton(formula)
        values = {one: of_states(one, true) for one in machine.asked}
        if len(machine.moves) <= 1:
            found = self._directly(machine, values, begins)
            if found is not None:
                return found
        product = Product(graph, machine, Letters(machine.asked, values, graph.states), begins, self.cache_dir)
        inside, cut = np.ones(product.states, bool), self.cut[product.state]
        return LoopQuestion(
            product,
            inside,
            product.roots,
            product.earned,
            machine.marks,
            cut & product.is_open,
            bool(cut.any()),
            product.is_decided,
        )

    def _directly(
        self, machine: Automaton, values: Mapping[Formula, Subset], begins: NDArray[np.intp]
    ) -> LoopQuestion | None:
        """The question to the graph itself; None if a run may begin with a state that it cannot go on with."""
        graph = self.graph
        inside, first = np.zeros(graph.states, bool), np.zeros(graph.states, bool)
        earned = np.zeros(graph.states, np.uint16) if machine.marks else None
        for move in machine.moves[0] if machine.moves else ():
            here = self._where(move, values)
            inside |= here
            if earned is not None:
                earned |= here * np.uint16(move.earned)
        for move in machine.start:
            first |= self._where(move, values)
        roots = begins[first[begins]]
        if not inside[roots].all():
            return None
        # every state can be reached from where runs begin
        is_everywhere = len(roots) == np.count_nonzero(inside) or (len(roots) == len(begins) and bool(inside.all()))
        reached = inside if is_everywhere else graph.reach(inside, roots)
        is_open = reached & self.cut
        return LoopQuestion(
            graph,
            reached,
            None if is_everywhere else roots,
            earned,
            machine.marks,
            is_open,
            bool(is_open.any()),
            reached if machine.accepts == (True,) else None,
        )

    def _where(self, move: Move, values: Mapping[Formula, Subset]) -> Subset:
        """The states that a move can read."""
        found, asked = np.ones(self.graph.states, bool), [*values]
        for number, value in move.when:
            found &= values[asked[number]] == value
        return found


def of_states(formula: Formula, true: Mapping[Condition, Subset]) -> Subset:
    """The states in which a formula about one state is true."""
    if formula.operator == "is":
        return true[formula.parts[0]]
    first, *rest = (of_states(part, true) for part in formula.parts)
    match formula.operator:
        case "not":
            found: Subset = ~first
        case "implies":
            found = ~first | rest[0]
        case "and":
            found = np.logical_and.reduce([first, *rest])
        case _:
            found = np.logical_or.reduce([first, *rest])
    return found
