"""Known limits that a model declares with `violates`. Regression: receipts ignored them for per-node properties and for
properties of the same class body (still unnamed)."""

import pytest

from quorate import Int, Map, Model, Node, Param, action, always, eventually, leads_to, require, violates
from quorate.analyses.check.check import check
from quorate.compiler.build import ModelBuild
from quorate.extensions.receipt.larger_instances import check_larger_instances
from quorate.extensions.receipt.receipt_caveats import DeclaredViolation
from quorate.extensions.receipt.receipt_findings import ViolatedAtLargerParameter


class Steps(Model):
    """Everybody stops at the second step, and goes past it where there are more."""

    N = Node(1)
    step = Map(N, Int(0, 9), init=0)
    steps = Param(2)

    @action(i=N, fair="weak", fair_per=("i",))
    def go(self, i):
        require(self.step[i] < self.steps)
        self.step[i] += 1

    def is_first(self, i):
        return self.step[i] == 0

    def is_second(self, i):
        return self.step[i] == 2

    def all_are_second(self):
        return all(self.step[i] == 2 for i in self.N)


class Plain(Steps):
    """A formula."""

    stays = eventually(always(Steps.all_are_second))
    three = violates(stays, found_at={"steps": 3})


class Each(Steps):
    """A promise for each node."""

    stays = leads_to(Steps.is_first, always(Steps.is_second), i=Steps.N)
    three = violates(stays, found_at={"steps": 3})


class Named(Steps):
    """A promise for each node, told by its name."""

    stays = leads_to(Steps.is_first, always(Steps.is_second), i=Steps.N)
    three = violates("stays", found_at={"steps": 3})


@pytest.mark.parametrize("model", [Plain, Each, Named])
def test_declared_violation_is_recognized_as_a_known_limit(model):
    build = ModelBuild(model())
    result = check_larger_instances(build, check(build), lambda: False)
    assert [(name, dict(limit.parameters)) for name, limit in result.declared] == [("three", {"steps": 3})]
    assert not result.violations


FAILING = """
from quorate import Model, Node, Param, Set, action, invariant, require, violates

class Room(Model):
    workers = Param(1, minimum=1)
    Worker = Node(workers)
    inside = Set(Worker, init=set())

    @action(w=Worker)
    def enter(self, w):
        require(w not in self.inside)
        assert len(self.inside) == 0
        self.inside.add(w)

    @invariant
    def alone(self):
        return len(self.inside) <= 1
"""


def test_assertion_failure_at_the_next_size_is_a_finding(receipt_of):
    receipt = receipt_of(FAILING)
    assert ViolatedAtLargerParameter("assertions", {"workers": 2}) in receipt.findings
    assert receipt.proof is None


@pytest.mark.slow
def test_assertion_failure_can_be_declared_as_a_known_limit(receipt_of):
    receipt = receipt_of(FAILING + "\n    too_many = violates('assertions', found_at={'workers': 2})\n", seconds=5)
    assert not any(isinstance(doubt, ViolatedAtLargerParameter) for doubt in receipt.findings)
    assert DeclaredViolation("assertions", {"workers": 2}, "too_many") in receipt.caveats
