"""Optimizations that skip work or avoid loops in generated code must not change state counts or traces."""

import itertools
import math

import pytest

import quorate
from quorate import (
    Bag,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    constraint,
    invariant,
    receive,
    require,
)
from quorate.codegen.packing.sorted_collections import FEW_SLOTS


class Urn(Model):
    room = Param(2, minimum=1)
    Ball = Int(0, 2)
    Ticket = Int(0, 8)
    balls = Bag(Ball, room, init=())
    tickets = Set(Int(0, 1_000_000), capacity=room, init=set())

    @action(ball=Ball)
    def put(self, ball):
        require(len(self.balls) < self.room and len(self.tickets) == 0)
        self.balls.add(ball)

    @action(ball=Ball)
    def take(self, ball):
        had = self.balls.count(ball)
        self.balls.discard(ball)
        assert self.balls.count(ball) == max(0, had - 1)

    @action(ticket=Ticket)
    def turn(self, ticket):
        require(len(self.balls) == 0)
        if ticket in self.tickets:
            self.tickets.add(ticket)
            self.tickets.discard(ticket)
        elif len(self.tickets) < self.room:
            self.tickets.add(ticket)


@pytest.mark.parametrize("room", [1, FEW_SLOTS, FEW_SLOTS + 1])
def test_small_and_large_collections_have_canonical_encodings(room):
    bags, sets = math.comb(room + 3, 3), sum(math.comb(9, size) for size in range(room + 1))
    assert quorate.check(Urn(room=room), deadlock=True).assert_holds().states.distinct == bags + sets - 1


class Grid(Model):
    Axis = Node(3)
    place = Map(Axis, Int(0, 9), init=0)
    clock = Int(0, 40, init=0)
    notes = Seq(Int(0, 1), 3, init=())

    @constraint
    def near(self):
        return sum(self.place[a] for a in self.Axis) <= 8 and self.clock < 40 and len(self.notes) < 3

    @action(a=Axis)
    def walk(self, a):
        self.place[a] += 1

    @action
    def tick(self):
        self.clock += 1

    @action(bit=Int(0, 1))
    def note(self, bit):
        self.notes = self.notes[-2:] + (bit,)  # noqa: RUF005


class Far(Grid):
    @invariant
    def not_there(self):
        return not any(
            self.place[a] == 5 and self.place[b] == 2 and self.place[c] == 1 and self.clock == 37
            for a in self.Axis
            for b in self.Axis
            for c in self.Axis
        )


def test_constraint_conjuncts_are_checked_after_steps_that_affect_them():
    assert quorate.check(Grid, deadlock=True).states.distinct == math.comb(11, 3) * 40 * 7


def test_memoized_property_is_checked_for_all_values_of_its_variables():
    """The variables take far more values than the memo cache holds."""
    assert len(quorate.check(Far).verdict.trace.steps) == 1 + 8 + 37


class Post(Model):
    """Any two different letters may be on their way; there are more such networks than are kept as allowed."""

    Number = Int(0, 39)
    Letter = Message(n=Number)
    Card = Message(n=Number)
    network = Network(Letter, Card, duplicates=False, capacity=4)

    @constraint
    def few(self):
        return (
            len(self.network) <= 2
            and all(self.network.count(m) == 1 for m in self.network.of(self.Letter))
            and all(self.network.count(m) == 1 and m.n != 7 for m in self.network.of(self.Card))
        )

    @action(n=Number)
    def write(self, n):
        self.network.send(self.Letter(n=n))

    @action(n=Number)
    def write_both(self, n):
        self.network.send(self.Letter(n=n))
        self.network.send(self.Card(n=n))

    @action(n=Number)
    def write_unless_first(self, n):
        if n == 0:
            return
        self.network.send(self.Card(n=n))

    @receive(Letter)
    def turn_into_card(self, m):
        self.network.send(self.Card(n=m.n))


@pytest.mark.slow
def test_steps_pruned_early_by_a_constraint_are_still_counted():
    messages = [(kind, n) for kind in ("letter", "card") for n in range(40) if (kind, n) != ("card", 7)]
    networks = [list(subset) for size in range(3) for subset in itertools.combinations(messages, size)]
    steps = []
    for network in networks:
        sent = [[("letter", n)] for n in range(40)] + [[("letter", n), ("card", n)] for n in range(40)]
        steps += [network + added for added in (*sent, [], *([("card", n)] for n in range(1, 40)))]
        steps += [[*(set(network) - {(kind, n)}), ("card", n)] for kind, n in network if kind == "letter"]
    dropped = [bag for bag in steps if len(bag) > 2 or len(set(bag)) < len(bag) or ("card", 7) in bag]
    result = quorate.check(Post, deadlock=True)
    assert (result.states.distinct, result.states.generated) == (len(networks), 1 + len(steps))
    assert result.states.cut == len(dropped)


def test_step_pruned_early_still_reports_an_assertion_failure():
    class Careful(Post):
        @action(n=Post.Number)
        def write(self, n):
            assert len(self.network) < 2 or n != 30
            self.network.send(self.Letter(n=n))

    assert len(quorate.check(Careful, deadlock=True).verdict.trace.steps) == 1 + 1


class Offers(Model):
    """Each of three takes an offer that is higher than the one that it has."""

    Taker = Node(3)
    Offer = Message(price=Int(1, 5))
    Thanks = Message(by=Taker)
    has = Map(Taker, Int(0, 5), init=0)
    network = Network(Offer, Thanks)

    @action(price=Int(1, 5))
    def offer(self, price):
        self.network.send(self.Offer(price=price))

    @receive(Offer, taker=Taker)
    def take(self, m, taker):
        require(m.price > self.has[taker])
        self.has[taker] = m.price
        self.network.send(self.Thanks(by=taker))


class Thankless(Offers):
    @invariant
    def not_all_thank_for_the_third(self):
        thanks = sum(1 for taker in self.Taker if self.Thanks(by=taker) in self.network)
        offers = sum(m.price for m in self.network.of(self.Offer))
        return not (thanks == 3 and offers == 12 and self.Offer(price=3) in self.network and thanks + offers > 14)


def test_message_is_skipped_only_if_no_receiver_accepts_it():
    offered = [offers for size in range(6) for offers in itertools.combinations(range(1, 6), size)]
    states = [(offers, has) for offers in offered for has in itertools.product((0, *offers), repeat=3)]
    steps = sum(5 + sum(price > held for price in offers for held in has) for offers, has in states)
    counts = quorate.check(Offers, deadlock=True).states
    assert (counts.distinct, counts.generated) == (len(states), 1 + steps)


def test_memoized_property_is_checked_for_all_messages_it_reads():
    assert len(quorate.check(Thankless).verdict.trace.steps) == 1 + 3 + 3
