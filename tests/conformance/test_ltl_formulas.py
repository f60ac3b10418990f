"""Random LTL formulas on small random graphs, against brute-force enumeration of short lassos.

The graph is part of the initial state of one model, so all cases share its machine code. The oracle evaluates a formula
directly on each lasso, whereas the checker builds the product of a Büchi automaton and the graph.
"""

import random

import pytest
from sample_sizes import scaled_range

from quorate import (
    Int,
    Map,
    Model,
    Set,
    action,
    always,
    and_,
    check,
    eventually,
    implies,
    not_,
    or_,
    require,
    until,
    within,
)  # fmt: skip
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Vacuous, Violated
from quorate.language.state import Transition

pytestmark = pytest.mark.usefixtures("injected_initial_states")

SIZE = 4
ACTIONS = ("free", "weak", "strong")


def p(m):
    return m.here in m.p_states


def q(m):
    return m.here in m.q_states


class Ways(Model):
    """Goes along the edges that its initial state has, and no further than to what is near."""

    Spot = Int(0, SIZE - 1)
    here = Int(0, SIZE - 1, init=0)
    free_edges = Map(Spot, Set(Spot), init=set())
    weak_edges = Map(Spot, Set(Spot), init=set())
    strong_edges = Map(Spot, Set(Spot), init=set())
    near = Set(Spot, init=set())
    p_states = Set(Spot, init=set())
    q_states = Set(Spot, init=set())

    @action(t=Spot)
    def free(self, t):
        require(t in self.free_edges[self.here])
        within(t in self.near)
        self.here = t

    @action(t=Spot, fair="weak")
    def weak(self, t):
        require(t in self.weak_edges[self.here])
        within(t in self.near)
        self.here = t

    @action(t=Spot, fair="strong")
    def strong(self, t):
        require(t in self.strong_edges[self.here])
        within(t in self.near)
        self.here = t


MADE = {
    "not": not_, "and": and_, "or": or_, "implies": implies, "until": until, "always": always, "eventually": eventually,
}  # fmt: skip


def made(formula):
    """Build a temporal property from a nested tuple such as `("until", "p", ("not", "q"))`."""
    if isinstance(formula, str):
        return {"p": p, "q": q}[formula]
    return MADE[formula[0]](*map(made, formula[1:]))


def drawn(dice, depth):
    if depth == 0 or dice.random() < 0.15:
        return dice.choice("pq")
    operator = dice.choice(["not", "and", "or", "implies", "until", "until", "always", "always", "eventually"])
    many = 1 if operator in ("not", "always", "eventually") else 2
    return (operator, *(drawn(dice, depth - 1) for _ in range(many)))


class Case:
    """A random graph: edges by action, initial states, states within the bounds, and states where p and q hold."""

    def __init__(self, dice):
        spots = range(dice.choice([2, 3, 3, 4]))
        pairs = [(a, b) for a in spots for b in spots if a != b]
        self.edges = {(dice.choice(ACTIONS), *dice.choice(pairs)) for _ in range(dice.randint(1, 6))}
        self.starts = set(dice.choice([[0], [0], [0, 1]]))
        self.near = {spot for spot in range(SIZE) if dice.random() < 0.7} | self.starts
        self.true = {name: {spot for spot in spots if dice.random() < 0.5} for name in "pq"}

    def model(self, near):
        model = Ways()
        (declared,) = model._interpreter.initial_transitions()
        values = {f"{name}_edges": {a: set() for a in range(SIZE)} for name in ACTIONS}
        for name, a, b in self.edges:
            values[f"{name}_edges"][a].add(b)
        values |= {"near": near, "p_states": self.true["p"], "q_states": self.true["q"]}
        found = []
        for here in sorted(self.starts):
            state = {name: model._meta.variables[name].check(one) for name, one in (values | {"here": here}).items()}
            found.append(Transition("init", {}, model._interpreter.make_state(dict(declared.state) | state)))
        vars(model)["_injected"] = found
        return model

    def verdict(self, formula, near, cache):
        model = self.model(near)
        prop = made(formula)
        model._meta.model_properties = lambda: (prop,)
        return check(model, cache_dir=cache, strategy="exact").properties[0].verdict

    def fair(self, loop, steps):
        """Return True if the loop is fair. A step pruned by a bound still counts as enabled."""
        for name in ("weak", "strong"):
            enabled = [any(one == name and a == here for one, a, _ in self.edges) for here in loop]
            if name not in steps and (all(enabled) or (name == "strong" and any(enabled))):
                return False
        return True

    def lassos(self, near, longest):
        """Yield each fair lasso of at most `longest` positions, as its states and the index of the loop start."""
        todo = [((here,), ()) for here in self.starts]
        while todo:
            states, steps = todo.pop()
            ways = [(None, states[-1]), *((name, b) for name, a, b in self.edges if a == states[-1] and b in near)]
            for name, target in ways:
                for back in range(len(states)):
                    if states[back] == target and self.fair(states[back:], (*steps[back:], name)):
                        yield states, back
                if len(states) < longest:
                    todo.append(((*states, target), (*steps, name)))

    def is_violated(self, formula, near, longest):
        return any(not self.value(formula, states, back) for states, back in self.lassos(near, longest))

    def value(self, formula, states, back, at=0):
        """Evaluate a formula at position `at` of a lasso."""
        if isinstance(formula, str):
            return states[at] in self.true[formula]
        operator, first, *rest = formula

        def later(one):
            """Yield the formula's value at the current position and at each later one."""
            order = [*range(at, len(states)), *range(back, at)]
            return (self.value(one, states, back, position) for position in order)

        match operator:
            case "not":
                return not self.value(first, states, back, at)
            case "and":
                return all(self.value(one, states, back, at) for one in (first, *rest))
            case "or":
                return any(self.value(one, states, back, at) for one in (first, *rest))
            case "implies":
                return not self.value(first, states, back, at) or self.value(rest[0], states, back, at)
            case "always":
                return all(later(first))
            case "eventually":
                return any(later(first))
        for waits, comes in zip(later(first), later(rest[0]), strict=True):
            if comes or not waits:
                return comes
        return False


def compared(seed, cases, cache):
    rng, seen = random.Random(seed), set()
    for _ in range(cases):
        case, formula = Case(rng), (rng.choice(["always", "eventually", "not"]), drawn(rng, 3))
        everywhere = set(range(SIZE))
        unbounded, bounded = (case.verdict(formula, near, cache) for near in (everywhere, case.near))
        context = formula, case.edges, case.starts, case.near, case.true
        assert not isinstance(unbounded, HoldsWithinBounds | Inconclusive)
        assert isinstance(unbounded, Violated) == case.is_violated(formula, everywhere, 6), context
        if isinstance(bounded, Violated) and bounded.trace.loop is None:
            # A finite counterexample stays valid however the execution continues beyond the bounds.
            assert isinstance(unbounded, Violated), context
        else:
            assert isinstance(bounded, Violated) == case.is_violated(formula, case.near, 6), context
        if isinstance(bounded, Holds | Vacuous):
            # These verdicts must not depend on states beyond the bounds.
            assert not isinstance(unbounded, Violated), context
        seen |= {type(unbounded), type(bounded)}
    return seen


@pytest.mark.slow
@pytest.mark.parametrize(
    ("count", "verdicts"),
    [
        pytest.param(8, {Holds, Violated}, marks=pytest.mark.never_sampled),
        (40, {Holds, Violated, HoldsWithinBounds, Inconclusive}),
    ],
)
def test_random_formulas_agree_with_brute_force(count, verdicts, cache):
    assert compared(1, count, cache) >= verdicts


@pytest.mark.full
@pytest.mark.parametrize("seed", scaled_range(2, 12))
def test_many_random_formulas_agree_with_brute_force(cache, seed):
    compared(seed, 200, cache)
