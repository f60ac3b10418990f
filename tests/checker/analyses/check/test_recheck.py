"""Fairness groups, and the second opinion of the interpreter. Each planted fault of the search must be caught."""

import dataclasses
import subprocess
import sys

import numpy as np
import pytest

from quorate import (
    Bool,
    Int,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    check,
    eventually,
    invariant,
    process,
    receive,
    recoverable,
    refines,
    require,
    step_invariant,
    strong,
    weak,
    within,
)
from quorate.analyses.check.recheck.budget import RecheckBudget
from quorate.analyses.check.recheck.recheck import DEFAULT_WORK, recheck
from quorate.data.errors import InternalError
from quorate.data.results import PropertyResults
from quorate.data.verdict import FairAction, Holds
from quorate.host.deadline import Deadline
from quorate.search.liveness.fairness import EdgeLabels


class Union(Model):
    """`toggle` can disable the weakly fair handler again and again."""

    Ping = Message()
    Put = Message(key=Int(0, 1))
    network = Network(Ping | Put)
    busy = Bool(init=False)
    stored = Bool(init=False)
    logged = Bool(init=False)

    @action(fair="weak")
    def request(self):
        self.network.send(self.Put(key=1))

    @action(fair="weak")
    def toggle(self):
        self.busy = not self.busy

    @receive(Ping | Put, fair="weak", fair_per=("m",))
    def handle(self, m):
        require(not self.busy)
        self.stored = True

    @action(fair="strong")
    def log(self):
        require(self.stored)
        self.logged = True

    @eventually
    def done(self):
        return self.stored


class Ranges(Model):
    """Repeating `heartbeat(1)` satisfies the group of i=1, although 1 has another rank in `flush`."""

    beat = Bool(init=False)
    flushed = Bool(init=False)

    @action(i=Int(0, 1))
    def heartbeat(self, i):
        require(i == 1)
        self.beat = not self.beat

    @action(i=Int(1, 2))
    def flush(self, i):
        require(i == 1)
        self.flushed = True

    fairness = [weak(heartbeat, flush, per="i")]

    @eventually
    def done(self):
        return self.flushed


def number_by_rank(self, constraint):
    """Group labels as 1.1.0 did: by rank, with room only for the first type."""
    groups = np.zeros(self._count, np.uint16)
    ranges = [labels for labels in self.ranges if labels.action in constraint.actions]
    for labels in ranges:
        groups[labels.base : labels.base + labels.size] = 1 + np.arange(labels.size)
    return groups, [None] * ranges[0].size


@pytest.mark.parametrize("model", [Union, Ranges])
def test_fairness_groups_go_by_value_and_the_recheck_notices_if_they_do_not(model, monkeypatch):
    check(model).assert_violates("done")
    monkeypatch.setattr(EdgeLabels, "_number_groups", number_by_rank)
    with pytest.raises(InternalError, match="the recheck disagrees"):
        check(model)


def test_an_override_that_renames_the_message_keeps_its_fairness():
    class Renamed(Union):
        def handle(self, message):
            self.stored = True

    assert FairAction("handle", "weak", ("message",)) in check(Renamed).properties["done"].fairness


class Workers(Model):
    Worker = Node(2)
    finished = Set(Worker, init=set())

    @process(i=Worker, fair="weak")
    def run(self, i):
        while True:
            yield "work"
            self.finished.add(i)
            yield "rest"

    fairness = [strong("work")]

    @eventually
    def done(self):
        return len(self.finished) == 2

    @eventually
    def impossible(self):
        return len(self.finished) == 3


def test_the_fairness_of_a_label_adds_to_that_of_its_process():
    result = check(Workers).assert_violates("impossible")
    assert result.properties["done"].verdict == Holds()
    assert result.recheck.is_complete


class Eager(Model):
    n = Int(0, 3, init=0)

    @action(fair="weak")
    def up(self):
        require(self.n < 3)
        self.n += 1


class Idle(Eager):
    def up(self):
        require(self.n < 1)
        self.n += 1


class Wrong(Model):
    """Every property is false."""

    n = Int(0, 3, init=0)

    @action
    def up(self):
        require(self.n < 3)
        self.n += 1

    @invariant
    def small(self):
        return self.n < 3

    @step_invariant
    def stays_small(self, new):
        return new.n < 3

    @eventually
    def ends(self):
        return self.n == 3

    @recoverable
    def resets(self):
        return self.n == 0

    is_fair = refines(Eager)
    is_idle = refines(Idle)


def recheck_as_passed(model, result, **changes):
    passed = PropertyResults(dataclasses.replace(item, verdict=Holds()) for item in result.properties)
    forged = dataclasses.replace(result, properties=passed, **changes)
    return recheck(model, model._meta.model_properties(), forged, RecheckBudget(DEFAULT_WORK, Deadline()))


@pytest.mark.parametrize("name", [prop.name for prop in Wrong._meta.model_properties()])
def test_a_false_pass_of_each_kind_of_property_is_an_internal_error(name):
    with pytest.raises(InternalError, match=name):
        recheck_as_passed(Wrong(), check(Wrong, properties=[name]))


def test_a_missed_deadlock_is_an_internal_error():
    with pytest.raises(InternalError, match="deadlock"):
        recheck_as_passed(Eager(), check(Eager, deadlock=True))


class Bounded(Model):
    top = Param(3)
    n = Int(0, 100_000, init=0)

    @action
    def up(self):
        within(self.n < self.top)
        self.n += 1

    @invariant
    def small(self):
        return self.n <= self.top


def test_a_wrong_count_or_a_missed_bound_is_an_internal_error():
    result = check(Bounded)
    for count in (3, 5):
        with pytest.raises(InternalError, match=f"4 states, not {count}"):
            recheck_as_passed(Bounded(), result, states=dataclasses.replace(result.states, distinct=count))
    with pytest.raises(InternalError, match="prunes"):
        recheck_as_passed(Bounded(), result, cuts=())


@pytest.mark.slow
def test_an_audit_raises_the_budget():
    assert check(Bounded, reduce=True).recheck.is_complete
    assert not check(Bounded(top=9_000)).recheck.is_complete
    assert check(Bounded(top=9_000), audit=True).recheck.is_complete


def test_the_verbose_report_says_whether_the_recheck_completed(quorate):
    assert "recheck completed" in quorate("check", f"{__file__}:Bounded", "-v").out
    assert "recheck not completed" in quorate("check", f"{__file__}:Bounded", "-v", "-p", "top=9000").out


def test_the_recheck_imports_neither_the_compiler_nor_the_search():
    program = "import sys; from quorate.analyses.check.recheck import recheck, temporal; print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert not [name for name in modules if name.startswith(("quorate.compiler", "quorate.codegen", "quorate.search"))]


class FailsInTransit(Model):
    Ask = Message()
    network = Network(Ask, duplicates=False, capacity=1, late=0)
    is_done = Bool(init=False)

    @action
    def ask(self):
        assert len(self.network) == 0
        self.network.send(self.Ask())

    @receive(Ask)
    def answer(self, m):
        self.is_done = True


def test_a_failure_that_late_prunes_is_no_disagreement():
    assert check(FailsInTransit).recheck.is_complete
