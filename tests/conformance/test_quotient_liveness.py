"""Liveness on the quotient graph, compared with the full graph on random cyclic models with per-node fairness.

`check` replays every lasso in CPython, and raises InternalError unless it is a real, fair and violating execution.
"""

import random

import numpy as np
import pytest
from sample_sizes import scaled

import quorate
from quorate import (
    Int,
    Map,
    Model,
    Node,
    Option,
    Param,
    action,
    always,
    always_eventually,
    check,
    eventually,
    eventually_always,
    implies,
    leads_to,
    recoverable,
    require,
    until,
    within,
)
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.liveness.edge_permutations import EdgePermutations
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.liveness import LivenessChecker
from quorate.search.options import SearchOptions
from quorate.search.symmetry import reduction


@pytest.fixture(autouse=True)
def always_reduce(monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)


def someone_is_last(m):
    return any(m.place[i] == 2 for i in m.N)


def nobody_is_first(m):
    return all(m.place[i] != 0 for i in m.N)


def holder_is_first(m):
    return any(m.holder == i and m.place[i] == 0 for i in m.N)


def is_done(m):
    return m.done == 1


def random_model(seed):
    """Return a model in which the bits of random parameters enable the steps, under random fairness."""
    rng, large = random.Random(seed), seed % 3 == 0

    def fairness(*arguments):
        strength = rng.choice(["weak", "strong"] * 4 + [None])
        per = tuple(name for name in arguments if rng.random() < 0.8)
        return {"fair": strength, "fair_per": per} if strength else {}

    def bits(count, *densities):
        density = rng.choice(densities)
        return Param(sum(1 << bit for bit in range(count) if rng.random() < density))

    class Circling(Model):
        moves, passes, exits = bits(36, 0.4, 0.6, 0.8), bits(9, 0.5, 0.9), bits(6, 0.5, 0.7)
        cuts, points, flips = bits(9, 0, 0, 0, 0.1), bits(9, 0.3 * large), bits(3, 0.6 * large)
        N = Node(rng.choice([3, 4]) if large and not points.default else 3)
        Lamp = Node(2 if large else 1)
        place = Map(N, Int(0, 2), init=0)
        holder = Option(N, init=None)
        peer = Map(N, Option(N), init=None)
        lit = Option(Lamp, init=None)
        done = Int(0, 1, init=0)

        @action(i=N, to=Int(0, 2), **fairness("i", "to"))
        def move(self, i, to):
            context = (2 if self.holder == i else 0) + (1 if any(self.place[j] == 1 for j in self.N if j != i) else 0)
            require(self.done == 0 and (self.moves >> (9 * context + 3 * self.place[i] + to)) & 1 == 1)
            within((self.cuts >> (3 * self.place[i] + to)) & 1 == 0)
            self.place[i] = to

        @action(i=N, j=N, **fairness("i", "j"))
        def hand_over(self, i, j):
            require(self.done == 0 and (self.holder is None or self.holder == i))
            require((self.passes >> (3 * self.place[i] + self.place[j])) & 1 == 1)
            self.holder = j

        @action(i=N, j=N, **fairness("i", "j"))
        def point(self, i, j):
            require(self.done == 0 and i != j and (self.points >> (3 * self.place[i] + self.place[j])) & 1 == 1)
            self.peer[i] = j

        @action(lamp=Lamp, i=N, **fairness("lamp", "i"))
        def light(self, lamp, i):
            require(self.done == 0 and self.holder == i and (self.flips >> self.place[i]) & 1 == 1)
            self.lit = lamp

        @action(i=N, fair=rng.choice(["weak", "weak", "strong"]), fair_per=("i",))
        def finish(self, i):
            require((self.exits >> (self.place[i] + (3 if self.holder == i else 0))) & 1 == 1)
            self.done = 1

        properties = [
            eventually(is_done),
            always_eventually(someone_is_last),
            eventually_always(nobody_is_first),
            recoverable(holder_is_first),
        ]
        response = leads_to(holder_is_first, is_done)
        nested = always(implies(someone_is_last, until(someone_is_last, nobody_is_first)))
        fair_response = implies(always(eventually(holder_is_first)), eventually(is_done))

    return Circling()


def outcomes(result):
    """Return each verdict, with its required fairness, and the length of the counterexample up to its loop."""
    rows = {}
    for item in result.properties:
        trace = getattr(item.verdict, "trace", None)
        rows[item.name] = item.verdict.name, item.fairness, trace and (len(trace) if trace.loop is None else trace.loop)
    return rows


def compare(model):
    full, reduced = (check(model, symmetry=enabled, threads=1) for enabled in (False, True))
    assert "N" in reduced.symmetry.nodes
    assert not reduced.symmetry.full_graph
    assert reduced.states == full.states
    assert outcomes(reduced) == outcomes(full)


def fair_state_counts(model, seed, *, symmetry):
    """Count the states on a fair cycle, under random fairness and within each set of states that a property names."""
    rng, counts = random.Random(seed), []
    temporal = tuple(model._meta.model_properties())
    with Exploration(ModelBuild(model), temporal, SearchOptions(Limits(), bool, threads=1, symmetry=symmetry)) as run:
        assert run.run() is None
        checker = LivenessChecker(model, run.search, temporal, (), None, run.cache_dir)
        graph, store = checker.graph, run.search.store
        truth = [
            np.frombuffer(checker.evaluator.evaluate(k, store.states_address, store.count), bool) for k in range(4)
        ]
        for _ in range(12):
            # An action can get two constraints, as a step of a process can.
            constraints = [
                rng.choice([quorate.weak, quorate.strong])(
                    step.name, per=[name for name in step.arguments if rng.random() < 0.8]
                )
                for step in model._meta.actions * 2
                if rng.random() < 0.45
            ]
            table = checker.labels.fairness_tables(constraints)
            inside = rng.choice([~truth[0], ~truth[0] & ~rng.choice(truth[1:]), ~truth[0] & rng.choice(truth[1:])])
            acceptance = rng.choice(truth[1:]).astype(np.uint16)
            query = FairCycleQuery(graph, inside, None, acceptance, rng.randrange(2), inside, meets_bound=False)
            counts.append(graph.count_states(query.find_fair_states(table)))
    return counts


def forget_permutations(monkeypatch):
    def identity(self, ids, swaps):
        return np.tile(np.arange(swaps.shape[1]), (len(ids), 1))

    monkeypatch.setattr(EdgePermutations, "renamings", identity)


@pytest.mark.parametrize(
    "seed",
    [pytest.param(seed, marks=pytest.mark.slow if seed < 3 else pytest.mark.full) for seed in range(scaled(200))],
)
def test_quotient_agrees_with_the_full_graph(seed):
    model = random_model(seed)
    compare(model)
    assert fair_state_counts(model, seed, symmetry=True) == fair_state_counts(model, seed, symmetry=False)


@pytest.mark.slow
def test_comparison_catches_a_quotient_that_forgets_the_permutations(monkeypatch):
    model = random_model(2)
    full = check(model, properties=["is_done"], symmetry=False)
    forget_permutations(monkeypatch)
    with pytest.raises(InternalError, match="the recheck disagrees"):
        check(model, properties=["is_done"], strategy="exact")
    monkeypatch.setattr("quorate.analyses.check.second_opinion.with_recheck", lambda result, *_, **__: result)
    assert (full.verdict.name, check(model, properties=["is_done"], strategy="exact").verdict.name) == (
        "violated",
        "holds",
    )
