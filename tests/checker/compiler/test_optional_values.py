"""Locals and fields that may be None, with state counts checked against execution in Python. Regression: the compiler
refused argmax loops that start from None, and fields of optional records."""

import pytest

from quorate import Bool, Int, Map, Model, Node, Option, Record, action, check, require
from quorate.data.errors import Exit


class Base(Model):
    N = Node(2)
    Entry = Record(value=Int(0, 1), valid=Bool(), inner=Option(Int(0, 1)))
    number = Map(N, Int(0, 2), init=0)
    best = Option(N, init=None)
    least = Option(Int(0, 2), init=None)

    @action(n=N)
    def grow(self, n):
        require(self.number[n] < 2)
        self.number[n] += 1


class Greatest(Base):
    @action
    def choose(self):
        best = None
        for n in self.N:
            if best is None or self.number[best] < self.number[n]:
                best = n
        self.best = best


class Turned(Base):
    @action
    def choose(self):
        best = None
        for n in self.N:
            if not (best is not None and self.number[best] >= self.number[n]):
                best = n
        self.best = best


class Conditional(Base):
    @action
    def choose(self):
        best = None
        for n in self.N:
            if (self.number[best] if best is not None else -1) < self.number[n]:
                best = n
        self.best = best


class Least(Base):
    @action
    def choose(self):
        least = None
        for n in self.N:
            least = self.number[n] if least is None else min(least, self.number[n])
        self.least = least


class Helper(Base):
    def before(self, a, b):
        return a is None or self.number[a] < self.number[b]

    @action(n=Base.N)
    def choose(self, n):
        require(self.before(None, n) and self.before(self.best, n))
        self.best = n


class Held(Base):
    """Records that may be absent, alone and in a map."""

    one = Option(Base.Entry, init=None)
    each = Map(Base.N, Option(Base.Entry), init=None)

    @action(n=Base.N)
    def fill(self, n):
        require(self.one is None or self.one.valid)
        self.one = self.Entry(value=1, valid=True, inner=None)
        self.each[n] = self.one._replace()

    @action(n=Base.N)
    def expire(self, n):
        require(self.one is not None and self.each[n] is not None)
        self.one.valid = False
        self.one.inner = self.each[n].value
        self.each[n].value -= self.each[n].value


class Asked(Base):
    """Values of a map, looked for with `in`."""

    @action
    def meet(self):
        require(2 in self.number.values() and 0 not in self.number.values())
        self.least = 0


def states_of(model):
    """Return all reachable states, computed in Python."""
    seen = set(model.initial_states())
    todo = list(seen)
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    return seen


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", [Greatest, Turned, Conditional, Least, Helper, Held, Asked])
def test_state_count_matches_python(model):
    result = check(model)
    assert result.exit_code != Exit.LOAD
    assert result.states.distinct == len(states_of(model())) > 9


class Absent(Base):
    """A field of a record that is not there."""

    one = Option(Base.Entry, init=None)

    @action
    def expire(self):
        self.one.valid = False


def test_assigning_a_field_of_none_is_a_runtime_error():
    assert check(Absent).exit_code == Exit.MODEL_FAULT
