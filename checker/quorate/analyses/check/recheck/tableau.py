"""LTL model checking by unfolding a formula along the state graph, without building an automaton first."""

import functools
import itertools
from collections.abc import Collection, Container, Iterable
from typing import NamedTuple, assert_never

from quorate.analyses.check.recheck.cycles import Arc, Vertex, fair_components, has_fair_cycle
from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.language.fair_loss import messages_in_transit
from quorate.language.properties.ltl import Formula
from quorate.language.state import State

Requirement = tuple[Formula, bool]
"""A formula, and the truth value that it must have."""
Remainder = frozenset[Requirement]
"""The requirements on an execution from its next state on."""


class _Position(NamedTuple):
    """A state and the requirements on the execution from there. Beyond a bound, nothing is known to happen."""

    state: State
    required: Remainder
    is_beyond_bound: bool = False


def has_violating_execution(
    space: LazyStateSpace, formula: Formula, assumed: Container[str], stopping: Collection[str]
) -> bool:
    """Return True if an execution violates the formula although it satisfies the `assumed` fairness constraints,
    and the actions in `stopping` stop at their bounds. Under `late=`, return True unless all three claims of
    `search/liveness/postponed_steps.py` hold."""
    dead_ends = _dead_ends(space)
    unfolder = _Unfolder(space)
    positions = [_Position(state, frozenset({(formula, False)})) for state in space.initial]
    numbers = {position: number for number, position in enumerate(positions)}

    def number_of(position: _Position) -> int:
        space.budget.spend(1)
        if position not in numbers:
            numbers[position] = len(positions)
            positions.append(position)
        return numbers[position]

    graph = []
    # The same graph, with arcs only from the states that postpone a fair step
    transient_graph = []
    for state, required, is_beyond_bound in positions:
        arcs = []
        enabled = set()
        available = set()
        is_postponing = False
        for remainder, postponed in unfolder.all_of(required, state):
            stuttering = _Position(state, remainder, is_beyond_bound)
            arcs.append(Arc(number_of(stuttering), frozenset(), postponed))
            if is_beyond_bound:
                continue
            successors = space.successors(state)
            available = {steps for steps in successors.available if steps.name in assumed}
            enabled = available | {each for each in successors.enabled if each.name in assumed and not each.is_strong}
            is_postponing = any(successors.postponed)
            for target, taken in successors.steps:
                arcs.append(Arc(number_of(_Position(target, remainder)), taken, postponed))
            if successors.pruned.difference(stopping) or state in dead_ends:
                arcs.append(Arc(number_of(stuttering._replace(is_beyond_bound=True)), frozenset(), postponed))
        graph.append(Vertex(arcs, enabled, messages_in_transit(state)))
        transient_graph.append(Vertex(arcs if is_postponing else (), available))
    if has_fair_cycle(graph, space.budget):
        return True
    return space.model._meta.late_bound is not None and has_fair_cycle(transient_graph, space.budget)


def _dead_ends(space: LazyStateSpace) -> set[State]:
    """Return the states that postpone a fair step, and reach neither a fair cycle nor an unstoppable pruned step."""
    if space.model._meta.late_bound is None:
        return set()
    states = list(space.reachable())
    numbers = {state: number for number, state in enumerate(states)}
    graph = []
    for number, state in enumerate(states):
        own = space.successors(state)
        arcs = [Arc(numbers[target], taken, frozenset()) for target, taken in own.steps]
        stuttering = Arc(number, frozenset(), frozenset())
        graph.append(Vertex([*arcs, stuttering], set() if None in own.pruned else own.enabled))
    fair = [states[number] for component in fair_components(graph, space.budget) for number in component]
    continuing = space.states_reaching(fair)
    return {state for state in states if state not in continuing and any(space.successors(state).postponed)}


class _Unfolding(NamedTuple):
    """One way to meet requirements in a state. `postponed` is the part of the `remainder` that must happen later."""

    remainder: Remainder = frozenset()
    postponed: Remainder = frozenset()


class _Unfolder:
    """A splitter of requirements into what one state decides and what remains."""

    def __init__(self, space: LazyStateSpace) -> None:
        self.budget = space.budget
        self.holds = functools.cache(space.holds)

    def all_of(self, requirements: Iterable[Requirement], state: State) -> set[_Unfolding]:
        # The order of a set varies between processes, and the work must not.
        ordered = sorted(requirements, key=lambda requirement: (str(requirement[0]), requirement[1]))
        return functools.reduce(self._both, (self._unfold(*each, state) for each in ordered), {_Unfolding()})

    def _both(self, firsts: set[_Unfolding], seconds: set[_Unfolding]) -> set[_Unfolding]:
        self.budget.spend(len(firsts) * len(seconds))
        pairs = itertools.product(firsts, seconds)
        return {_Unfolding(a.remainder | b.remainder, a.postponed | b.postponed) for a, b in pairs}

    def _unfold(self, formula: Formula, value: bool, state: State) -> set[_Unfolding]:
        def part(index: int, *, is_negated: bool = False) -> set[_Unfolding]:
            return self._unfold(formula.parts[index], value != is_negated, state)

        itself = frozenset({(formula, value)})
        again = {_Unfolding(itself)}
        later = {_Unfolding(itself, itself)}
        match formula.operator:
            case "is":
                return {_Unfolding()} if self.holds(formula.parts[0], state) == value else set()
            case "not":
                return part(0, is_negated=True)
            case "implies":
                premise = part(0, is_negated=True)
                return premise | part(1) if value else self._both(premise, part(1))
            case "and" | "or":
                parts = [part(index) for index in range(len(formula.parts))]
                needs_all = (formula.operator == "and") == value
                return functools.reduce(self._both, parts) if needs_all else set[_Unfolding]().union(*parts)
            case "always" | "eventually":
                is_forever = (formula.operator == "always") == value
                return self._both(part(0), again) if is_forever else part(0) | later
            case "until":
                return part(1) | self._both(part(0), later) if value else self._both(part(1), part(0) | again)
            case unknown:
                assert_never(unknown)
