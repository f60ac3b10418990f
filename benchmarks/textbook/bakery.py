"""Invariant inference benchmark for `benchmarks/lemmas.py`: bakery."""

from enum import Enum

from quorate import Bound, Int, Map, Model, Node, Param, Set, action, invariant, require, within


class Step(Enum):
    """A customer's program counter."""

    IDLE, WAITING, INSIDE = range(3)


class Bakery(Model):
    """Lamport's bakery algorithm, with a number drawn atomically and compared with the others one at a time."""

    customers = Param(3, minimum=1, maximum=64)
    max_number = Bound(4, minimum=1)
    Customer = Node(customers)
    step = Map(Customer, Step, init=Step.IDLE)
    number = Map(Customer, Int(0, max_number), init=0)
    passed = Map(Customer, Set(Customer), init=set())

    @action(c=Customer)
    def draw(self, c):
        require(self.step[c] == Step.IDLE)
        highest = max(self.number[d] for d in self.Customer)
        within(highest < self.max_number)
        self.number[c] = highest + 1
        self.step[c] = Step.WAITING

    @action(c=Customer, d=Customer)
    def compare(self, c, d):
        require(self.step[c] == Step.WAITING and (self.number[d] == 0 or self.number[c] <= self.number[d]))
        self.passed[c].add(d)

    @action(c=Customer)
    def enter(self, c):
        require(self.step[c] == Step.WAITING and all(d in self.passed[c] for d in self.Customer))
        self.step[c] = Step.INSIDE

    @action(c=Customer)
    def leave(self, c):
        require(self.step[c] == Step.INSIDE)
        self.step[c] = Step.IDLE
        self.number[c] = 0
        self.passed[c].clear()

    @invariant
    def alone(self):
        return sum(1 for c in self.Customer if self.step[c] == Step.INSIDE) <= 1
