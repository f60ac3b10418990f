"""Lemmas about votes to come and about places in a log, and what leads z3 to them."""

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
from quorate.analyses.prove.lemmas.choosable_atoms import counts_to_come
from quorate.analyses.prove.lemmas.cone_of_influence import words
from quorate.analyses.prove.lemmas.source_atoms import phrases_of
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.analyses.prove.parameterized.instantiation_hints import known, led, opened
from quorate.compiler.build import Build
from quorate.data.verdict import Proved, Violated
from quorate.host.deadline import Patience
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
def test_a_log_is_copied_to_any_number_of_backups():
    result = quorate.prove(Copies, for_any=["backups", "longest"], lemma_time=20)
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
def test_seats_are_counted_for_any_number_of_guests():
    free = ["seats", "guests"]
    result = quorate.prove(Cinema, properties=["never_oversold"], for_any=free, lemma_time=20)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == (("seats", "guests"), ())
    assert isinstance(quorate.prove(Cinema, properties=["a_seat_is_left"], for_any=free).verdict, Violated)


def to_come(model):
    build = Build(model())
    return [
        one.text
        for one in counts_to_come(build, phrases_of(build.model), {}, Effort(60, Patience(None, lambda: False)))
    ]


def test_who_has_promised_more_can_vote_no_longer():
    """Lamport's proof of Paxos counts those who have voted in a ballot or still can (ShowsSafeAt)."""
    assert [text.partition(" or ")[2] for text in to_come(Paxos)] == ["m.promised[one] <= {0}) >= m.q2"]


def test_without_the_promise_everybody_can_vote_at_any_time():
    assert to_come(VotesBelowPromise) == []


def test_a_step_looks_at_what_it_asks_for_and_not_at_what_it_writes():
    system = Build(LockServer()).system(LockServer().model_properties())
    said = {part.name: {system.variables[index][0]: kind for index, kind in words(part)} for part in system.actions}
    assert said["release"] == {"network": "Unlock"}
    assert said["grant"] == {"free": "", "network": "Lock"}


THING = z3.DeclareSort("Thing")
A, B = z3.Consts("a b", THING)
F, G = z3.Function("f", THING, z3.BoolSort()), z3.Function("g", THING, THING, z3.BoolSort())
HYPOTHESES = [
    z3.ForAll([A], z3.Not(z3.ForAll([B], G(B, A)))),
    z3.Not(z3.Exists([A], z3.And(F(A), z3.Exists([B], G(A, B))))),
    z3.And(z3.Exists([A], F(A)), z3.ForAll([A, B], z3.Or(F(A), z3.Exists([A], G(A, B))))),
]


@pytest.mark.parametrize("hypothesis", HYPOTHESES)
def test_a_hypothesis_that_is_led_says_no_more(hypothesis):
    solver = z3.Solver()
    solver.add(hypothesis, z3.Not(led(hypothesis)))
    assert solver.check() == z3.unsat


@pytest.mark.parametrize("claim", HYPOTHESES)
def test_a_claim_that_is_opened_can_be_true_where_it_was(claim):
    made, facts = opened([claim])
    solver = z3.Solver()
    # with one thing, all can be true at once
    solver.add(*made, *facts, z3.ForAll([A, B], A == B), known(A))
    whole = z3.Solver()
    whole.add(claim, z3.ForAll([A, B], A == B))
    assert solver.check() == whole.check()
