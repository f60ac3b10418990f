"""Proofs about Counters, local dicts, views, `:=` in filters and enum calls agree with CPython."""

import pytest
from validating import validate_fully

from quorate.analyses.prove.parameterized.houdini import ParameterizedProver
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.workers import InProcessPool
from quorate.compiler.build import ModelBuild

MODEL = """
from collections import Counter

class M(Model):
    class Phase(Enum):
        IDLE = 1
        BUSY = 2

    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Small = Int(0, 2)
    group = Set(N, init=set())
    term = Map(N, Small, init=0)
    vote = Map(N, Option(N), init=None)
    nested = Map(Int(0, 1), Map(N, Bool()), init=False)

    @action(n=N, t=Small)
    def join(self, n, t):
        self.group.add(n)
        self.term[n] = t
        self.vote[n] = n if t else None
"""
ACTIONS = """
    @action(n=N)
    def divide(self, n):
        d = {k: 2 // t for k in self.group if (t := self.term[k])}
        self.term[n] = d[n]

    @action(n=N)
    def count(self, n):
        c = Counter(self.vote.values())
        ok = c[None] and self.group
        self.term[n] = 1 if ok or n not in c else 2

    @action(n=N)
    def convert(self, n):
        terms = self.term.values()
        self.term[n] = int(self.Phase(self.term[n]) is self.Phase.BUSY and 1 in terms)

    @action(n=N)
    def measure(self, n):
        require(len(self.nested[self.term[n]]) > 1)
"""
TRUE_CLAIMS = [
    "d = {k: self.term[k] for k in self.group}; return all(d[k] == self.term[k] for k in self.group)",
    "d = {k: self.term[k] for k in self.group}; return len(d) == len(self.group)",
    "return all(t > 0 for k in self.N if (v := self.vote[k]) is not None and (t := self.term[k]) < 2)",
    "return Counter(self.term.values())[1] <= self.nodes",
]
# Each of these holds with few nodes.
FALSE_CLAIMS = [
    "return Counter(self.term.values())[0] < 70",
    "return Counter(self.term.values()).total() < 70",
    "return len(Counter(self.vote.values())) < 5",
    "return all(m < 5 for m in Counter(self.term.values()).values())",
    "d = {k: t for k, t in self.term.items() if t}; return len(d) < 5",
    "d = {k: self.term[k] for k in self.group}; return sum(d.values()) < 9",
    "terms = self.term.values(); return len(terms) < 70",
    "return sum(t for k in self.N if (t := self.term[k])) < 9",
    "return all(len(self.nested[t]) < 70 for t in range(2) if t or self.nested[t + 1 - t])",
]


def test_encoding_for_a_fixed_size_agrees_with_cpython(probe, solved, folder):
    assert solved.agree(probe, solved.Solved(probe.load(MODEL + ACTIONS, folder)()), 12) == 12


@pytest.mark.slow
def test_encoding_for_any_size_agrees_with_cpython(probe, folder):
    model = probe.load(MODEL + ACTIONS, folder)()
    solver = ParameterizedSolver(ModelBuild(model), [], ["nodes"])
    assert not any(solver.step_errors())
    comparisons = validate_fully(solver, model, [], seed=1).counts
    assert {subject.split()[1] for subject in comparisons if subject.startswith("action")} == {
        action.name for action in model._meta.actions
    }


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("claim", [*TRUE_CLAIMS, *FALSE_CLAIMS])
def test_only_true_claims_are_proved_for_any_size(claim, probe, folder):
    model = probe.load(f"{MODEL}\n    @invariant\n    def claim(self):\n        {claim}\n", folder)()
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    assert solver.property_error(0) is None
    prover = ParameterizedProver(solver.build, solver, 2.0, lambda: False, lambda line: None, workers=1)
    prover.run(InProcessPool(solver), prover.indices, 1)
    assert bool(prover.proved_properties()) == (claim in TRUE_CLAIMS)
