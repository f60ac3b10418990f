"""The search matches native Python on bags, sets, queues and sequences with elements of any width.

Regression: messages and elements wider than 63 bits were rejected, but a message of etcd's Raft takes 141.
"""

import pytest

from quorate import (
    Bag,
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Record,
    Seq,
    Set,
    action,
    check,
    invariant,
    receive,
    require,
)

FAR = 2**40
WORD = Int(0, FAR)


class Wide(Model):
    """Two nodes exchange wide messages, of which some differ in their last field only."""

    N = Node(2, symmetric=False)
    Entry = Record(term=WORD, value=Option(WORD))
    Append = Message(src=N, dst=N, entries=Seq(Entry, 2), commit=WORD)
    Ack = Message(src=N, dst=N, upto=Int(0, 3))

    sent = Int(0, 3, init=0)
    log = Map(N, Seq(Entry, 2), init=())

    @action(i=N, far=Int(0, 1))
    def append(self, i, far):
        require(self.sent < 3)
        self.sent += 1
        entry = self.Entry(term=FAR - self.sent, value=None if far == 0 else FAR - 9)
        for j in self.N:
            if j != i:
                self.network.send(self.Append(src=i, dst=j, entries=[entry], commit=far))

    @receive(Append)
    def on_append(self, m):
        require(len(self.log[m.dst]) < 2)
        self.log[m.dst] = self.log[m.dst] + m.entries
        self.network.send(self.Ack(src=m.dst, dst=m.src, upto=len(self.log[m.dst])))

    @receive(Ack)
    def on_ack(self, m):
        require(m.upto > 0)

    @invariant
    def in_order(self):
        return all(a.commit <= 1 for a in self.network.of(self.Append))


class InABag(Wide):
    network = Network(Wide.Append, Wide.Ack, duplicates=False, capacity=4)


class InQueues(Wide):
    network = Network(Wide.Append, Wide.Ack, order="fifo", capacity=4)


class InASet(Wide):
    network = Network(Wide.Append, Wide.Ack, capacity=8)


class Collections(Model):
    """Sets and bags of wide records, to which each comes in each order, and from which each is taken out."""

    Item = Record(high=Int(0, 1), far=WORD, name=Option(WORD), low=Int(0, 1))
    held = Set(Item, capacity=3, init=set())
    pile = Bag(Item, 3, init=())

    def item(self, high, low):
        return self.Item(high=high, far=FAR - low, name=None if low == 0 else 7, low=low)

    @action(high=Int(0, 1), low=Int(0, 1))
    def put(self, high, low):
        require(len(self.held) < 3 or self.item(high, low) in self.held)
        self.held.add(self.item(high, low))

    @action(high=Int(0, 1), low=Int(0, 1))
    def pile_up(self, high, low):
        require(len(self.pile) < 3 and self.item(high, low) in self.held)
        self.pile.add(self.item(high, low))

    @action(high=Int(0, 1), low=Int(0, 1))
    def take(self, high, low):
        require(self.item(high, low) in self.held)
        self.held.discard(self.item(high, low))
        self.pile.discard(self.item(high, low))

    @invariant
    def few_of_each(self):
        return all(self.pile.count(item) <= 3 and item.far == FAR - item.low for item in self.held)


class Neighbours(Model):
    """Sets with a bit for each element, and other variables in what they leave of their last words."""

    N = Node(2)
    Mark = Record(of=N, at=Int(0, 40))

    marks = Set(Mark, init=set())
    kept = Set(Mark, init=set())
    level = Map(N, Int(0, 7), init=7)
    done = Bool(init=True)

    @action(i=N, far=Bool())
    def put(self, i, far):
        self.marks.add(self.Mark(of=i, at=40 if far else 0))

    @action(i=N)
    def take(self, i):
        require(self.level[i] == 7)
        self.marks.discard(self.Mark(of=i, at=40))

    @action()
    def clear(self):
        require(len(self.marks) == 3 and self.done)
        self.marks.clear()

    @action()
    def exchange(self):
        held = self.marks
        self.marks = self.kept
        self.kept = held

    @action()
    def keep(self):
        require(not self.kept <= self.marks)
        self.kept = self.kept | self.marks
        self.done = self.marks == self.kept

    @action()
    def lower(self):
        for mark in self.marks:
            self.level[mark.of] = 3 + len(self.kept)

    @invariant
    def marks_are_few(self):
        return len(self.marks | self.kept) <= 4 and all(mark.at in (0, 40) for mark in self.marks ^ self.kept)


def native(model):
    """Count the reachable states and the transitions in native Python."""
    seen = dict.fromkeys(model.initial_states())
    steps = 0
    for state in (queue := list(seen)):
        for step in model.successors(state):
            steps += 1
            if step.state not in seen:
                seen[step.state] = None
                queue.append(step.state)
    return len(seen), steps


@pytest.mark.slow
@pytest.mark.parametrize(
    "model",
    [InASet, Collections, *(pytest.param(one, marks=pytest.mark.full) for one in (InABag, InQueues, Neighbours))],
)
def test_state_and_transition_counts_match_native_python(model):
    expected = native(model())
    for symmetry in (True, False):
        result = check(model(), symmetry=symmetry)
        assert result.verdict.name == "holds"
        assert (result.states.distinct, result.states.generated - 1) == expected
