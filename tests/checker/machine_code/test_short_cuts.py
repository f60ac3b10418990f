"""What the emitted code leaves out, or does without a loop, changes no count and no trace."""

import math

import pytest

import quorate
from quorate import Bag, Int, Map, Model, Node, Param, Seq, Set, action, constraint, invariant, require
from quorate.machine_code.ordered import FEW_SLOTS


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
def test_few_slots_and_more_hold_each_collection_once(room):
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


def test_each_part_of_a_constraint_is_asked_after_the_steps_that_can_break_it():
    assert quorate.check(Grid, deadlock=True).states.distinct == math.comb(11, 3) * 40 * 7


def test_a_property_of_some_variables_is_asked_of_all_their_values():
    """There are far more of them than are kept as seen lately."""
    assert len(quorate.check(Far).verdict.trace.steps) == 1 + 8 + 37
