"""Loops with an early exit, which a parameterized proof encodes as `any(...)`.

Release 1.2.0 took the result of an inlined helper for a temporary of the loop, and so dropped the returned value.
These tests query the solver directly, so that validation cannot hide a wrong encoding.
"""

import pytest

from quorate import Bool, Int, Map, Model, Node, Param, action, check, invariant
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild

pytestmark = pytest.mark.never_sampled


class Search(Model):
    """Each subclass computes a number other than 0 if some node is raised."""

    nodes = Param(2, minimum=1)
    N = Node(nodes)
    level = Map(N, Int(0, 1), init=0)
    result = Int(0, 1, init=0)
    has_searched = Bool(init=False)

    @action(n=N)
    def lift(self, n):
        self.level[n] = 1
        self.result = self.search()

    @invariant
    def finds_nothing(self):
        return self.result == 0


class ReturnsValue(Search):
    def search(self):
        for n in self.N:
            if self.level[n] > 0:
                return self.level[n]
        return 0


class ReturnsConstant(Search):
    def search(self):
        for n in self.N:
            if self.level[n] > 0:
                return 1
        return 0


class ReturnsTemporary(Search):
    def search(self):
        for n in self.N:
            level = self.level[n]
            if level > 0:
                return level
        return 0


class ReturnsFromInnerLoop(Search):
    def search(self):
        for a in self.N:
            for b in self.N:
                if self.level[a] > 0:
                    return self.level[b]
        return 0


class ReturnsBeforeElse(Search):
    def search(self):
        for n in self.N:
            if self.level[n] > 0:
                return self.level[n]
        else:
            return 0


class ReturnsAfterWrite(Search):
    def search(self):
        self.has_searched = True
        for n in self.N:
            if self.level[n] > 0:
                return self.level[n]
        return 0


class ReturnsNode(Search):
    def raised(self):
        for n in self.N:
            if self.level[n] > 0:
                return n
        return None

    def search(self):
        return 0 if self.raised() is None else 1


class BreaksWithValue(Search):
    def search(self):
        level = 0
        for n in self.N:
            if self.level[n] > 0:
                level = self.level[n]
                break
        return level


class ReadsLoopVariable(Search):
    def search(self):
        level = 0
        for level in self.level.values():
            if level > 0:
                break
        return level


class SearchesInProperty(ReturnsValue):
    @action(n=Search.N)
    def lift(self, n):
        self.level[n] = 1

    @invariant
    def finds_nothing(self):
        return self.search() == 0


def is_preserved(model):
    solver = ParameterizedSolver(ModelBuild(model), [type(model).finds_nothing], ["nodes"])
    if list(solver.step_errors()) or solver.property_error(0) is not None:
        return False
    return solver.answer(Query("step", 0, 0, (0,), seconds=1)).status == "yes"


@pytest.mark.parametrize("model", [*Search.__subclasses__(), SearchesInProperty])
def test_a_value_that_leaves_the_loop_is_not_dropped(model):
    assert not is_preserved(model())


@pytest.mark.slow
@pytest.mark.parametrize("model", [*Search.__subclasses__(), SearchesInProperty])
def test_a_search_finds_that_value(model):
    assert check(model()).verdict.name == "violated"


class Temporaries(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    level = Map(N, Int(0, 1), init=0)
    has_missed = Bool(init=False)

    def is_any_raised(self):
        for n in self.N:
            level = self.level[n]
            _unused = level + 1
            if level > 0:
                return True
        level = 0
        return level > 0

    @action(n=N)
    def lift(self, n):
        self.level[n] = 1
        self.has_missed = not self.is_any_raised()

    @invariant
    def finds_nothing(self):
        return not self.has_missed


def test_a_loop_may_have_live_and_dead_temporaries():
    assert is_preserved(Temporaries())
