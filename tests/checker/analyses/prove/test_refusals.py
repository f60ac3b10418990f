"""A proof refuses what a search refuses, and nothing that was not selected.

Release 2.0.0 ended with an internal error for `min` of a single None, and refused a model for an unselected invariant
that runs in CPython. The expected results are those of `check`, or follow from the text of the model.
"""

from functools import partial

import pytest

from quorate import (
    Int,
    LoadError,
    Map,
    Model,
    Node,
    action,
    bounded_check,
    check,
    constraint,
    eventually,
    invariant,
    prove,
    require,
    step_invariant,
)
from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


class Clocks(Model):
    Server = Node(1)
    time = Map(Server, Int(0, 2) | None, init=0)
    seen = Int(0, 2, init=0)

    @action(s=Server)
    def stop(self, s):
        self.time[s] = None

    @invariant
    def small(self):
        return self.seen < 2


class InInvariant(Clocks):
    @invariant
    def early(self):
        return min(self.time.values()) != 2


class Initially(InInvariant):
    time = Map(Clocks.Server, Int(0, 2) | None, init=None)


class InStepInvariant(Clocks):
    @step_invariant
    def early(old, new):  # noqa: N805 - a step invariant takes two states
        return max(new.time.values()) != 2


class InAction(Clocks):
    @action
    def look(self):
        if min(self.time.values()) == 0:
            self.seen = 1


class InConstraint(Clocks):
    @constraint
    def early(self):
        return min(self.time.values()) != 2


@pytest.mark.parametrize("model", [InInvariant, Initially, InStepInvariant, InAction, InConstraint])
def test_every_engine_refuses_the_minimum_of_a_single_none(model):
    for engine in (check, partial(prove, workers=1), partial(bounded_check, max_depth=4)):
        with pytest.raises(LoadError) as refusal:
            engine(model)
        assert [diagnostic.code for diagnostic in refusal.value.diagnostics] == ["Q305"]


class Counter(Model):
    n = Int(0, 5, init=0)

    @action(fair="weak")
    def count(self):
        require(self.n < 3)
        self.n += 1

    @invariant
    def interpreted(self):
        n = self.n
        while n > 3:
            n -= 1
        return n < 4

    @invariant
    def below_four(self):
        return self.n < 4

    @step_invariant
    def below_three(old, new):  # noqa: N805 - a step invariant takes two states
        return new.n < 3

    @eventually
    def ends(self):
        return self.n == 3


@pytest.mark.parametrize(
    ("name", "code"), [("below_four", Exit.HOLDS), ("below_three", Exit.SAFETY), ("ends", Exit.HOLDS)]
)
def test_an_unselected_invariant_need_not_compile(name, code):
    assert prove(Counter, properties=[name], workers=1).exit_code == code


def test_bounded_model_checking_ignores_it_too():
    assert bounded_check(Counter, properties=["below_three"], max_depth=5).exit_code == Exit.SAFETY


def test_a_selected_invariant_must_compile():
    with pytest.raises(LoadError):
        prove(Counter, properties=["interpreted"], workers=1)


def test_none_in_the_extremum_of_a_temporal_property_is_refused_too():
    class InFormula(Clocks):
        @eventually
        def late(self):
            return min(self.time.values()) == 2

    with pytest.raises(LoadError) as refused:
        check(InFormula)
    assert [error.code for error in refused.value.diagnostics] == ["Q305"]
