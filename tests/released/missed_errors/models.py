"""Models that version 1.1.0 searched incorrectly, and correct ones with the same constructs.

Version 1.1.0 wrote each folder of `stored.tar.xz`, with `quorate check models.py:NAME --no-z3 --store NAME`.
"""

from quorate import (
    Bool,
    Int,
    Map,
    Model,
    Node,
    Record,
    action,
    autocommit,
    constraint,
    invariant,
    reachable,
    require,
    step_invariant,
    table,
)


class Cursor(Model):
    """The last position is not a key of `grid`."""

    grid = Map(Int(0, 2), Map(Int(0, 1), Bool()), init=False)
    position = Int(0, 3, init=0)

    def has_two_cells(self):
        return len(self.grid[self.position]) == 2

    @action()
    def advance(self):
        require(self.position < 3)
        self.position += 1

    @invariant
    def unmarked(self):
        return self.position < 3 or not self.grid[0][0]


class FailingAction(Cursor):
    @action()
    def rewind(self):
        require(self.has_two_cells())
        self.position = 0


class GuardedAction(Cursor):
    @action()
    def rewind(self):
        require(self.position < 3 and self.has_two_cells())
        self.position = 0


class FailingInvariant(Cursor):
    @invariant
    def row_is_complete(self):
        return self.has_two_cells() and not self.grid[0][1]


class FailingStepInvariant(Cursor):
    @step_invariant
    def moves_forward(self, new):
        return new.has_two_cells() and new.position > self.position


class FailingConstraint(Cursor):
    @constraint
    def row_is_complete(self):
        return self.has_two_cells()


class FailingWitness(Cursor):
    @reachable
    def at_end(self):
        return self.has_two_cells() and self.position == 3


class EarlyWitness(Cursor):
    """The search stops evaluating the property before it would fail."""

    @reachable
    def has_moved(self):
        return self.has_two_cells() and self.position == 1


class Violated(Cursor):
    @invariant
    def stays_near(self):
        return self.position < 2


class FailsBeforeViolation(Cursor):
    @invariant
    def stays_near(self):
        return len(self.grid[3 - self.position]) == 2 and self.position < 2


class DeletesMissingRow(Model):
    Client = Node(2)
    rows = table(Record(n=Int(0, 1)), count=1)

    @autocommit(c=Client)
    def take(self, c):
        row = self.rows.first()
        row.delete()

    @invariant
    def stays_zero(self):
        return not self.rows.filter(n=1).exists()


class AsymmetricLoop(Model):
    """Both writes reach the link from `a` to `b`, and the order of the nodes decides which is last."""

    Server = Node(3)
    Link = Record(source=Server, target=Server)
    marks = Map(Link, Int(0, 2), init=0)

    @action(a=Server, b=Server)
    def mark(self, a, b):
        for n in self.Server:
            self.marks[self.Link(source=n, target=b)] = 1
            self.marks[self.Link(source=a, target=n)] = 2

    @invariant
    def some_link_differs(self):
        return any(mark != 1 for mark in self.marks.values())


class SymmetricByProof(Model):
    """The static check suspects the loop, but z3 proves that its order does not matter."""

    Server = Node(3)
    load = Map(Server, Int(0, 3), init=0)
    peak = Int(0, 3, init=0)

    @action(s=Server)
    def work(self, s):
        require(self.load[s] < 3)
        self.load[s] += 1
        for n in self.Server:
            if self.load[n] > self.peak:
                self.peak += self.load[n] - self.peak

    @invariant
    def peak_is_highest(self):
        return all(load <= self.peak for load in self.load.values())
