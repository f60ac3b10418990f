"""Parameterized proofs about sequences: a queue of customers and a buffer of ordered tickets."""

import pytest

import quorate
from quorate import Bool, Int, Map, Model, Node, Param, Seq, action, invariant, require, within
from quorate.data.verdict import Proved, Violated


class Line(Model):
    """Customers stand in line; the first one is served."""

    customers = Param(3, minimum=1)

    Customer = Node(customers)
    line = Seq(Customer, customers, init=())
    served = Map(Customer, Bool(), init=False)

    @action(c=Customer)
    def join(self, c):
        require(c not in self.line)
        self.line.append(c)

    @action(c=Customer)
    def serve(self, c):
        require(len(self.line) > 0 and self.line[0] == c)
        self.served[c] = True

    @action(c=Customer)
    def leave(self, c):
        require(self.served[c])
        self.served[c] = False
        self.line.pop(0)

    @invariant
    def one_at_a_time(self):
        return sum(1 for c in self.Customer if self.served[c]) <= 1


class Pushy(Line):
    """The last in line is served, too."""

    def serve(self, c):
        require(len(self.line) > 0 and c in (self.line[0], self.line[-1]))
        self.served[c] = True


@pytest.mark.slow
def test_queue_head_lemma_is_inferred_for_any_size():
    result = quorate.prove(Line, for_any=["customers"], lemma_time=20, workers=1, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried, len(result.found)) == (("customers",), (), 1)
    assert result.found[0].sentence == "If served of customer i is true, then the first entry of line is i."
    assert isinstance(quorate.check(Pushy, z3_time=0).verdict, Violated)
    assert not isinstance(quorate.prove(Pushy, for_any=["customers"], workers=1, generalize=False).verdict, Proved)


class Tickets(Model):
    """Tickets lie in a tray until somebody takes the first."""

    most = Param(3, minimum=1)
    room = Param(2, minimum=1)

    Guest = Node(2)
    tray = Seq(Int(0, most - 1), room, init=())
    printed = Int(0, most, init=0)
    has = Map(Guest, Int(-1, most - 1), init=-1)

    @action()
    def print_one(self):
        within(self.printed < self.most)
        require(len(self.tray) < self.room)
        self.tray.append(self.printed)
        self.printed += 1

    @action(g=Guest)
    def take(self, g):
        require(len(self.tray) > 0)
        self.has[g] = self.tray[0]
        self.tray.pop(0)

    @invariant
    def no_ticket_twice(self):
        return all(g == h or self.has[g] < 0 or self.has[g] != self.has[h] for g in self.Guest for h in self.Guest)


@pytest.mark.slow
def test_ticket_uniqueness_is_proved_for_any_size():
    result = quorate.prove(Tickets, for_any=["most", "room"], lemma_time=20, workers=1, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == (("most", "room"), ())
    assert any("range(0, m.most)" in lemma.source for lemma in result.found)
