"""z3 derives each axiom about quorums, majorities and counts from the arithmetic meaning of its symbols.

Only the number of nodes is fixed. The state and the other parameters stay symbolic, so an answer covers every state.
"""

import itertools

import pytest
import z3
from broken_twins import twin_faults, twins

from quorate.analyses.prove.goals import select_goals
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model

COUNTING_SYMBOLS = ("quorum ", "majority of", "total ")
TWINS_OF_AXIOMS = ["ReadWrite", "Counts", "QuorumAndCount", "Tally", "AddTwo"]


def theory_of(model):
    """Return the theory of a proof of the model, with the axioms of all its queries."""
    build = ModelBuild(model).with_history()
    properties = select_goals(build.model, None, None, ()).candidates
    free = [name for name, parameter in build.model._meta.parameters().items() if parameter.choices is None]
    solver = ParameterizedSolver(build, properties, free)
    for action in (None, *range(len(solver.system.actions))):
        solver.encode_obligations(range(len(properties)), action)
    return solver.theory


def count(tests):
    return z3.Sum([z3.If(test, 1, 0) for test in tests])


class Cluster:
    """The meaning of a theory's sorts and counting symbols if each node type has `size` nodes."""

    def __init__(self, theory, size):
        self.theory = theory
        self.nodes = {}
        """The nodes of each node type, and of the sort of each symmetric one."""
        self.facts = list(theory.params.assumptions)
        self.meanings = {}
        """The facts that define each symbol, by name."""
        for kind in set(theory.node_types.values()):
            self._define_nodes(kind, size)
        for kind, threshold, member, is_quorum in theory.quorums():
            quorum, everyone = z3.Consts("quorum everyone", member.domain(0))
            members = count(member(quorum, node) for node in self.nodes[kind])
            self.meanings[is_quorum.name()] = [
                z3.ForAll([quorum], is_quorum(quorum) == (members >= threshold)),
                *(member(everyone, node) for node in self.nodes[kind]),
            ]
        for kind, sets in theory.set_sorts.items():
            group, voters = z3.Consts("group voters", sets.sort)
            votes = count(z3.And(sets.member(group, node), sets.member(voters, node)) for node in self.nodes[kind])
            is_majority = 2 * votes > count(sets.member(voters, node) for node in self.nodes[kind])
            self.meanings[sets.majority.name()] = [
                z3.ForAll([group, voters], sets.majority(group, voters) == is_majority)
            ]
        for name, total in theory.sums.by_name.items():
            [sort] = total.sorts
            summands = [total.summand(node) for node in self.nodes[sort]]
            self.meanings[name] = [total.constant == (count(summands) if total.is_count else z3.Sum(summands))]

    def _define_nodes(self, kind, size):
        self.facts.append(self.theory.params.node_count(kind) == size)
        sort = self.theory.encoding(kind).sort()
        if kind.symmetric:
            nodes = [z3.Const(f"node {number}", sort) for number in range(size)]
            anyone = z3.Const("anyone", sort)
            self.facts += [z3.Distinct(*nodes), z3.ForAll([anyone], z3.Or([anyone == node for node in nodes]))]
        else:
            nodes = list(map(z3.IntVal, range(size)))
        self.nodes[kind] = self.nodes[sort] = nodes

    def counted_sets(self, names):
        """Yield that each counted set exists in each sort of quorums, with its complement and each extension by a node.

        z3 may otherwise leave out the set that a counting axiom needs as its witness.
        """
        totals = [total for name, total in self.theory.sums.by_name.items() if name in names and total.is_count]
        for (kind, _, member, is_quorum), total in itertools.product(self.theory.quorums(), totals):
            if is_quorum.name() in names and total.sorts == (member.domain(1),):
                nodes = self.nodes[kind]
                counted = [total.summand(node) for node in nodes]
                extensions = [[*counted[:added], True, *counted[added + 1 :]] for added in range(len(nodes))]
                for tests in (counted, list(map(z3.Not, counted)), *extensions):
                    witness = z3.FreshConst(member.domain(0))
                    yield from (member(witness, node) == test for node, test in zip(nodes, tests, strict=True))

    def refute(self, axiom, definitions, rlimit):
        """Return `unsat` if the axiom follows from the meanings, and the axioms that are mere `definitions`."""
        names = self.theory.symbols_of(axiom).names
        solver = z3.SimpleSolver()
        solver.set("rlimit", rlimit)
        solver.add(z3.Not(axiom), *self.facts, *self.counted_sets(names))
        solver.add(*(fact for name in sorted(names) for fact in self.meanings.get(name, ())))
        solver.add(*(fact for symbols, fact in definitions if symbols <= names))
        return solver.check()


def answers(model, sizes, rlimit=2_000_000):
    """Yield the size, the axiom and z3's answer to its negation, for each axiom with a counting symbol."""
    theory = theory_of(model)
    claims = theory.all_counting_axioms()
    definitions = []
    for symbols, axiom in theory.all_axioms():
        if any(name.startswith(COUNTING_SYMBOLS) for name in symbols):
            claims.append(axiom)
        elif symbols:
            definitions.append((symbols, axiom))
    claims += theory.costly_axioms.values()
    for size in sizes:
        cluster = Cluster(theory, size)
        yield from ((size, axiom, cluster.refute(axiom, definitions, rlimit)) for axiom in claims)


@pytest.mark.slow
@pytest.mark.parametrize("name", [*TWINS_OF_AXIOMS, "paxos"])
def test_each_axiom_follows_from_the_meaning_of_its_symbols(name):
    results = list(answers(twins(5).get(name) or find_model(name), range(1, 6)))
    assert results
    assert [(size, axiom) for size, axiom, answer in results if answer != z3.unsat] == []


@pytest.mark.full
@pytest.mark.parametrize(("name", "sizes"), [*((name, (6, 7, 8)) for name in TWINS_OF_AXIOMS), ("raft", (3,))], ids=str)
def test_no_larger_axiom_is_refuted(name, sizes):
    """z3 leaves some of these open, such as the difference between two counts at seven nodes."""
    results = list(answers(twins(5).get(name) or find_model(name), sizes, rlimit=300_000))
    assert [(size, axiom) for size, axiom, answer in results if answer == z3.sat] == []
    assert any(answer == z3.unsat for _, _, answer in results)


@pytest.mark.parametrize(
    "broken_from", [pytest.param(5, marks=pytest.mark.slow), pytest.param(7, marks=pytest.mark.full)]
)
@pytest.mark.parametrize("name", TWINS_OF_AXIOMS)
@pytest.mark.never_sampled
def test_a_planted_fault_makes_an_axiom_false(name, broken_from, monkeypatch):
    twin_faults(broken_from)[name].plant(monkeypatch)
    assert any(answer == z3.sat for _, _, answer in answers(twins(broken_from)[name], range(1, broken_from + 1)))
