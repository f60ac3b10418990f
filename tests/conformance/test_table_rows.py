"""Tuples of mixed types as keys and rows of module-level tables, although they are not state values.

Ported specifications need them for transition tables keyed by a state and a message.
"""

from enum import Enum

import pytest

from quorate import Bool, Int, Map, Model, Node, Record, Seq, Set, Var, action, check, require


class State(Enum):
    IDLE = 0
    BUSY = 1
    DONE = 2


class Mail(Enum):
    ASK = 0
    STOP = 1


# (state, received message) -> (reply, next state)
STEPS = {
    (State.IDLE, Mail.ASK): (None, State.BUSY),
    (State.BUSY, Mail.ASK): (Mail.STOP, State.BUSY),
    (State.BUSY, Mail.STOP): (Mail.ASK, State.DONE),
}
URGENT = frozenset({(Mail.ASK, True), (Mail.STOP, False)})
PRICES = {(State.BUSY, 1): 3, (State.DONE, 2): 1}


class Server(Model):
    state = Var(State, init=State.IDLE)
    queue = Seq(Mail, 3, init=())
    paid = Int(0, 3, init=0)

    @action(m=Mail, now=Bool())
    def send(self, m, now):
        require((m, now) in URGENT and len(self.queue) < 3)
        if now:
            self.queue.insert(len(self.queue) // 2, m)
        else:
            self.queue.append(m)

    @action
    def receive(self):
        require(self.queue and (self.state, self.queue[0]) in STEPS)
        answer, self.state = STEPS[self.state, self.queue.pop(0)]
        if answer is not None:
            self.queue.append(answer)

    @action
    def receive_anything(self):
        require(self.queue)
        _, self.state = STEPS[self.state, self.queue[-1]]

    @action(n=Int(0, 2))
    def pay(self, n):
        self.paid = PRICES.get((self.state, n), 0)


LOW = range(2)
PAIRS = frozenset({frozenset({State.IDLE, State.BUSY}), frozenset({State.DONE})})


class Pairs(Model):
    """Python finds a set among frozensets."""

    one = Var(State, init=State.IDLE)
    other = Var(State, init=State.DONE)
    count = Int(0, 3, init=0)

    @action(a=State, b=State)
    def change(self, a, b):
        require({a, b} in PAIRS or {a, b} not in {frozenset({s, self.one}) for s in State})
        self.one, self.other = b, a
        count = len([s for s in State if {s} in PAIRS or {s, a} in PAIRS])
        self.count = count if count in LOW else sum(n for n in LOW)


class Board(Model):
    """Maps that are made of all their keys."""

    prices = Map(Mail, Int(0, 3), init=0)
    asked = Map(Int(1, 2), Bool(), init=False)
    ways = Map(Bool(), Seq(Mail, 2), init=())
    Sheet = Record(read=Map(Mail, Bool()), last=Mail | None)
    sheet = Var(Sheet, init=Sheet(read=False, last=None))

    @action(m=Mail)
    def write(self, m):
        self.prices = {Mail.STOP: self.prices[Mail.ASK], Mail.ASK: (self.prices[Mail.STOP] + 1) % 4}
        held = {Mail.STOP: 1, Mail.ASK: self.prices[m]}
        self.asked = {2: held[m] == 1, 1: self.asked[2]}
        self.ways = {True: [], False: [m, m] if self.asked[1] else [m]}
        self.sheet.read[m] = not self.sheet.read[m]


class Box(Model):
    """Records of two types in one set, which a union makes."""

    N = Node(2)
    Ask = Record(by=N)
    Answer = Record(by=N, good=Bool())
    box = Set(Ask | Answer, init=set())

    @action(n=N)
    def put(self, n):
        asked = {self.Ask(by=m) for m in self.N if m != n}
        self.box |= asked | {self.Answer(by=n, good=len(self.box) < 2)}

    @action
    def clear(self):
        asked = {m for m in self.box if isinstance(m, self.Ask)}
        good = {m for m in self.box if isinstance(m, self.Answer) and m.good}
        self.box -= good | asked


class Line(Model):
    """What Python's lists have, and where they fail."""

    N = Node(3)
    line = Seq(N, 3, init=())
    place = Map(N, Int(0, 2), init=0)

    @action(n=N, i=Int(-2, 3))
    def insert(self, n, i):
        self.line.insert(i, n)

    @action(n=N)
    def look(self, n):
        self.place[n] = self.line.index(n)

    @action(n=N)
    def remove(self, n):
        self.line.remove(n)

    @action
    def swap(self):
        first, second = self.line
        self.line = [second, first]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", [Server, Line, Pairs, Board, Box])
def test_kernel_matches_native_python_on_steps_and_errors(model, probe):
    assert probe.agree(probe.Probe(model())) >= 10


class Turns(Server):
    """The same without the steps that fail."""

    @action
    def receive_anything(self):
        require(self.queue and self.state == State.BUSY)
        _, self.state = STEPS[self.state, self.queue[-1]]


class ByHand(Turns):
    def receive(self):
        require(self.queue)
        m = self.queue[0]
        if self.state == State.IDLE:
            require(m == Mail.ASK)
            self.state = State.BUSY
            self.queue = self.queue[1:]
        else:
            require(self.state == State.BUSY)
            self.queue = [*self.queue[1:], Mail.STOP if m == Mail.ASK else Mail.ASK]
            if m == Mail.STOP:
                self.state = State.DONE


def test_transition_table_equals_handwritten_branches():
    by_table, by_hand = (check(form, keep_going=True, z3_time=0, strategy="exact") for form in (Turns, ByHand))
    assert by_table.states == by_hand.states
    assert by_table.states.distinct > 50
