"""The steps and formulas for which a parameterized proof skips work."""

import pytest
import z3

from quorate import (
    Bool,
    Int,
    LoadError,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    require,
    step_invariant,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.instantiation_hints import skolemize_and_mark
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline


def prove_for_any(model, goals, free):
    return prove_parameterized(ModelBuild(model), goals, (), free, ProofOptions(query_time=1), Deadline()).validated()


class Door(Model):
    nodes = Param(2, minimum=1)
    Peer = Node(nodes)
    is_open = Bool(init=False)
    inside = Map(Peer, Bool(), init=False)

    @action
    def unlock(self):
        self.is_open = True

    @action(i=Peer)
    def enter(self, i):
        require(self.is_open)
        self.inside[i] = True

    def is_shut(self):
        return not self.is_open


@invariant
def shut_by_helper(m):
    return m.is_shut()


@invariant
def nobody_can_enter(m):
    return not any(m.enabled(m.enter, i) for i in m.Peer)


@step_invariant
def never_unlocked(old, new):
    return old.is_open == new.is_open


@pytest.mark.parametrize("prop", [shut_by_helper, nobody_can_enter])
def test_only_a_step_that_writes_nothing_that_a_property_reads_skips_the_solver(prop):
    solver = ParameterizedSolver(ModelBuild(Door()), [prop], ["nodes"])
    unlock, enter = (Query("step", 0, number, (0,), seconds=1) for number in range(2))
    assert solver.answer(unlock).status != "yes"
    work = solver.rlimit_used
    assert solver.answer(enter).status == "yes"
    assert solver.rlimit_used == work


def test_cached_claims_never_share_a_witness():
    x = z3.Int("x")
    positive, negative = z3.Exists([x], x > 0), z3.Exists([x], x < 0)
    for claims in ([positive], [negative], [positive, negative], [negative, positive]):
        solver = z3.Solver()
        solver.add(*skolemize_and_mark(claims)[0])
        assert solver.check() == z3.sat


def test_a_step_invariant_in_lemmas_is_checked_once_and_not_assumed():
    @step_invariant
    def stays_shut(old, new):
        return not new.is_open

    @invariant
    def is_empty(m):
        return not any(m.inside[i] for i in m.Peer)

    class Listed(Door):
        properties = [is_empty, stays_shut]
        lemmas = [invariant(stays_shut, uses=[is_empty])]

    assert Listed._meta.model_properties() == (is_empty, stays_shut)
    assert Listed._meta.model_lemmas() == ()
    result = prove_for_any(Listed(), [is_empty, *Listed.lemmas], ["nodes"])
    assert not result.unsupported
    assert not result.goals


def test_a_step_invariant_in_lemmas_must_be_a_property():
    class Unlisted(Door):
        lemmas = [invariant(never_unlocked, uses=[])]

    with pytest.raises(LoadError, match="not an invariant"):
        Unlisted._meta.model_lemmas()


class Outliers(Model):
    """With top=3, both integer types are equal, and the compiler drops the `else` branch."""

    top = Param(3, minimum=1)
    late = Param(0, minimum=0)
    Small = Int(0, 3)
    Alert = Message(is_urgent=Bool())
    is_broken = Bool(init=False)
    log = Seq(Bool(), max_len=top, init=[])
    seen = Map(Bool(), Set(Bool(), capacity=1), init=set())
    network = Network(Alert, duplicates=False, loss=True, capacity=late + 1, late=late)

    @action(value=Int(0, top), flag=Bool())
    def measure(self, value, flag):
        if value in self.Small:
            self.is_broken = False
        else:
            self.log.append(flag)
            self.seen[True].add(flag)
            self.network.send(self.Alert(is_urgent=True))
            self.network.send(self.Alert(is_urgent=False))

    @invariant
    def works(self):
        return not self.is_broken


@pytest.mark.slow
def test_capacities_are_checked_in_branches_that_only_other_sizes_take():
    result = prove_for_any(Outliers(), Outliers._meta.model_properties(), ["top", "late"])
    assert [goal.name for goal in result.goals] == ["works"]
    assert {failure.variable for failure in result.assumptions.failures} == {"log", "seen", "network"}


class CollidingKeys(Model):
    """The dict lacks the key 1 if `k` is even."""

    k = Param(1, minimum=0)
    PARITY = k % 2
    cells = Map(Int(0, 1), Int(0, 3), init=0)

    @action
    def fill(self):
        self.cells = {0: 1, self.PARITY: 2}

    @invariant
    def first_is_low(self):
        return self.cells[0] < 2


def test_a_dict_key_that_depends_on_a_free_parameter_is_refused():
    """Regression: the keys were checked for completeness at the parameter's current value only."""
    assert ModelBuild(CollidingKeys).system().actions
    with pytest.raises(LoadError):
        ParameterizedSolver(ModelBuild(CollidingKeys), CollidingKeys._meta.model_properties(), ["k"])
