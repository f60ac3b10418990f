"""The passes that rewrite a method's source handle `del`, `:=` and `else` after `for`. Each once lost a violation."""

import pytest

from quorate import (
    Bool,
    History,
    Int,
    Model,
    Node,
    Param,
    Record,
    Seq,
    action,
    autocommit,
    check,
    invariant,
    require,
    table,
    why,
    within,
)
from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled


class DeletesAfterQuery(Model):
    Client = Node(1)
    Item = Record(stock=Int(0, 1))
    items = table(Item, count=1, rows=Item(stock=1))
    orders = Seq(Bool(), 1, init=(True,))

    @autocommit(c=Client)
    def buy(self, c):
        self.items.update(stock=0)
        del self.orders[:]

    @invariant
    def atomic(self):
        return not self.orders or self.items.filter(stock=0).count() == 0


class LeavesOuterLoop(Model):
    limit = Param(1)
    x = Int(-limit, 2, init=0)
    has_run = History(Bool(init=False))

    @action
    def step(self):
        self.has_run = True
        y = 0
        for _ in range(1):
            y = 1
            for k in range(2):
                if self.x < -k:
                    break
            else:
                break
            y = 2
        self.x = y

    @invariant
    def never_one(self):
        return self.x != 1


class AssignsInBound(Model):
    x = Int(0, 3, init=1)

    @action
    def step(self):
        y = 0
        within((y := self.x) < 3)
        require(y > 0)
        self.x = 2

    @invariant
    def is_disabled(self):
        return not self.enabled(self.step)


@pytest.mark.parametrize("model", [DeletesAfterQuery, LeavesOuterLoop])
def test_the_violation_is_found(model):
    assert check(model).verdict.name == "violated"


def test_enabled_refuses_an_assignment_that_it_would_drop():
    with pytest.raises(LoadError, match="Q616"):
        check(AssignsInBound)


def test_an_explanation_follows_a_call_of_super():
    class Base(Model):
        x = Int(0, 1, init=0)

        def is_ready(self):
            return self.x == 1

        @action
        def step(self):
            require(self.is_ready())

    class Stricter(Base):
        def is_ready(self):
            return super().is_ready() and self.x < 2

    model = Stricter()
    assert "self.x == 1" in str(why(model, model.initial_states()[0], "step"))
