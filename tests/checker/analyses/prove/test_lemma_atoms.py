"""Lemma atoms for choosable votes, log indices and counts, and quantifier instantiation hints for z3."""

import pytest
import z3

import quorate
from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    action,
    invariant,
    receive,
    require,
    within,
)
from quorate.analyses.prove.lemmas.choosable_atoms import choosable_templates
from quorate.analyses.prove.lemmas.cone_of_influence import read_set
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.parameterized.instantiation_hints import add_triggers, skolemize_and_mark, trigger_marker
from quorate.compiler.build import ModelBuild
from quorate.data.verdict import Proved, Violated
from quorate.host.deadline import Deadline
from quorate_models.lock_server import LockServer
from quorate_models.paxos import Paxos, VotesBelowPromise


class Copies(Model):
    """A primary writes a log, and its backups copy it, entry by entry."""

    backups = Param(2, minimum=1)
    longest = Param(2, minimum=1)

    Backup = Node(backups)
    Value = Node(2)
    Index = Int(0, longest - 1)
    Entry = Message(dst=Backup, index=Index, value=Value)

    log = Seq(Value, longest, init=())
    copy = Map(Backup, Seq(Value, longest), init=())
    network = Network(Entry)

    @action(v=Value)
    def write(self, v):
        within(len(self.log) < self.longest)
        self.log.append(v)

    @action(b=Backup, n=Index)
    def send(self, b, n):
        require(n < len(self.log))
        self.network.send(self.Entry(dst=b, index=n, value=self.log[n]))

    @receive(Entry)
    def copy_entry(self, m):
        require(len(self.copy[m.dst]) == m.index)
        self.copy[m.dst].append(m.value)

    @invariant
    def copies_match(self):
        return all(self.copy[b] == self.log[: len(self.copy[b])] for b in self.Backup)


@pytest.mark.full
def test_log_replication_is_proved_for_any_number_of_backups():
    result = quorate.prove(Copies, for_any=["backups", "longest"], lemma_time=20, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried, len(result.found)) == (("backups", "longest"), (), 1)


class Cinema(Model):
    """Whoever holds a seat pays for it or lets it go."""

    seats = Param(2, minimum=1)
    guests = Param(3, minimum=1)

    Person = Node(guests)
    left = Int(0, seats, init=seats)
    holds = Map(Person, Bool(), init=False)
    paid = Map(Person, Bool(), init=False)

    @action(p=Person)
    def hold(self, p):
        require(not self.holds[p] and self.left > 0)
        self.left -= 1
        self.holds[p] = True

    @action(p=Person)
    def pay(self, p):
        require(self.holds[p])
        self.paid[p] = True

    @action(p=Person)
    def let_go(self, p):
        require(self.holds[p] and not self.paid[p])
        self.holds[p] = False
        self.left += 1

    @invariant
    def never_oversold(self):
        return sum(1 for p in self.Person if self.paid[p]) <= self.seats

    @invariant
    def a_seat_is_left(self):
        """False: all seats can be sold."""
        return sum(1 for p in self.Person if self.paid[p]) < self.seats


@pytest.mark.full
def test_counting_invariant_is_proved_for_any_number_of_guests():
    free = ["seats", "guests"]
    result = quorate.prove(Cinema, properties=["never_oversold"], for_any=free, lemma_time=20, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == (("seats", "guests"), ())
    assert isinstance(
        quorate.prove(Cinema, properties=["a_seat_is_left"], for_any=free, generalize=False).verdict, Violated
    )


def to_come(model):
    build = ModelBuild(model())
    return [
        one.text
        for one in choosable_templates(
            build, extract_templates(build.model), {}, WorkBudget(60, Deadline(None, lambda: False))
        )
    ]


def test_choosable_atom_excludes_acceptors_with_a_higher_promise():
    """Lamport's proof of Paxos counts the acceptors that have voted in a ballot or still can (ShowsSafeAt)."""
    assert [text.partition(" or ")[2] for text in to_come(Paxos)] == ["m.promised[one] <= {0}) >= m.q2"]


def test_no_choosable_atom_if_acceptors_ignore_their_promises():
    assert to_come(VotesBelowPromise) == []


def test_action_dependencies_include_reads_but_not_writes():
    system = ModelBuild(LockServer()).system(LockServer()._meta.model_properties())
    reads = {part.name: {system.variables[index][0]: kind for index, kind in read_set(part)} for part in system.actions}
    assert reads["release"] == {"network": "Unlock"}
    assert reads["grant"] == {"free": "", "network": "Lock"}


THING = z3.DeclareSort("Thing")
A, B = z3.Consts("a b", THING)
F, G = z3.Function("f", THING, z3.BoolSort()), z3.Function("g", THING, THING, z3.BoolSort())
HYPOTHESES = [
    z3.ForAll([A], z3.Not(z3.ForAll([B], G(B, A)))),
    z3.Not(z3.Exists([A], z3.And(F(A), z3.Exists([B], G(A, B))))),
    z3.And(z3.Exists([A], F(A)), z3.ForAll([A, B], z3.Or(F(A), z3.Exists([A], G(A, B))))),
]


@pytest.mark.parametrize("hypothesis", HYPOTHESES)
def test_instantiation_hints_do_not_strengthen_a_hypothesis(hypothesis):
    solver = z3.Solver()
    solver.add(hypothesis, z3.Not(add_triggers(hypothesis)))
    assert solver.check() == z3.unsat


@pytest.mark.parametrize("claim", HYPOTHESES)
def test_skolemizing_a_claim_preserves_satisfiability(claim):
    skolemized, axioms = skolemize_and_mark([claim])
    solver = z3.Solver()
    # With a one-element domain, the claim and the added axioms can hold together.
    solver.add(*skolemized, *axioms, z3.ForAll([A, B], A == B), trigger_marker(A))
    reference = z3.Solver()
    reference.add(claim, z3.ForAll([A, B], A == B))
    assert solver.check() == reference.check()
