"""The verdicts of models whose compiled code differs from plain Python, to which version 1.3.0 gave a check mark."""

import json

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Model,
    Node,
    Param,
    Set,
    action,
    check,
    eventually,
    invariant,
    reachable,
    refines,
    require,
)
from quorate.compiler.objects.aliases import AliasTracker
from quorate.data.errors import InternalError
from quorate.data.verdict import Holds, Vacuous

pytestmark = pytest.mark.never_sampled


class Tally(Model):
    """`votes` is a snapshot in compiled code, so one vote never decides. In Python it does."""

    Voter = Node(2)
    votes = Set(Voter, init=set())
    decided_by = Int(0, 2, init=0)

    @action(v=Voter, fair="weak")
    def vote(self, v):
        require(v not in self.votes and not self.decided_by)
        if (votes := self.votes) is not None:
            self.votes.add(v)
            if len(votes) >= 1:
                self.decided_by = len(self.votes)

    @invariant
    def never_alone(self):
        return self.decided_by != 1


class Alone(Tally):
    @invariant
    def never_both(self):
        return self.decided_by != 2

    never_alone = None


class Everyone(Tally):
    @eventually
    def all_vote(self):
        return len(self.votes) == 2

    never_alone = None


class Harmless(Tally):
    @invariant
    def after_a_vote(self):
        return self.decided_by <= len(self.votes)

    never_alone = None


def test_a_violation_that_only_plain_python_has_is_the_verdict(quorate, tmp_path):
    outcome = quorate("check", f"{__file__}:Tally", "--no-z3", "--out", tmp_path)
    assert outcome.code == 12
    assert outcome.out.startswith("✗ In plain Python, never_alone fails after 1 step")
    replayed = quorate("show", tmp_path / "never_alone.trace.json", "--model", f"{__file__}:Tally")
    assert replayed.code == 12


def test_a_counterexample_that_plain_python_lacks_says_so_first(quorate, tmp_path):
    outcome = quorate("check", f"{__file__}:Alone", "--no-z3", "--out", tmp_path)
    assert outcome.code == 12
    assert outcome.out.startswith("✗ Only in compiled code")
    data = json.loads(quorate("check", f"{__file__}:Alone", "--no-z3", "--out", tmp_path, "--format", "json").out)
    assert data["plain_python"]["counterexample_only_in"] == "compiled"
    assert quorate("show", tmp_path / "never_both.trace.json").out.startswith("✗ Only in compiled code")


def test_a_liveness_property_that_only_plain_python_violates_gets_a_lasso():
    trace = check(Everyone).assert_violates("all_vote").trace
    assert trace.only_in == "python"
    assert trace.steps[-1].state["decided_by"] == 1


def test_a_difference_that_a_warning_explains_stays_a_warning():
    result = check(Harmless)
    assert result.verdict == Holds()
    assert result.recheck.differs_in == ("vote",)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("arguments", [("Harmless",), ("Harmless", "--audit"), ("Harmless", "--reduce"), ("Tally",)])
def test_no_report_of_a_difference_says_that_plain_python_agrees(quorate, arguments, tmp_path):
    output = quorate("check", f"{__file__}:{arguments[0]}", *arguments[1:], "-v", "--no-z3", "--out", tmp_path).out
    assert "plain Python differs in vote" in output
    assert "plain Python agrees" not in output


class Unanimous(Harmless):
    @reachable
    def both_decide(self):
        return self.decided_by == 2


def test_a_state_that_only_compiled_code_reaches_is_no_witness():
    assert isinstance(check(Unanimous).properties["both_decide"].verdict, Vacuous)


class Exact(Harmless):
    def vote(self, v):
        require(v not in self.votes and not self.decided_by)
        self.decided_by = 2 if self.votes else 0
        self.votes.add(v)

    implements = refines(Harmless)


def test_the_warning_of_an_abstract_model_explains_a_difference():
    result = check(Exact)
    assert result.verdict == Holds()
    assert [warning.code for warning in result.python_warnings] == ["Q910"]
    assert result.recheck.differs_in == ("vote",)


def test_a_difference_without_a_warning_is_an_internal_error(monkeypatch):
    monkeypatch.setattr(AliasTracker, "change", lambda *_: None)
    with pytest.raises(InternalError, match="the recheck disagrees"):
        check(Harmless)


class Large(Model):
    """The snapshot matters in one step of a search that is too large to repeat."""

    top = Param(39)
    Axis = Int(0, 2)
    position = Map(Axis, Int(0, top), init=0)
    marks = Set(Axis, init=set())
    has_seen_mark = Bool(init=False)

    @action(axis=Axis)
    def move(self, axis):
        require(self.position[axis] < self.top and not self.marks)
        self.position[axis] += 1

    @action
    def mark(self):
        require(not self.marks and sum(self.position.values()) > 2 * self.top)
        marks = self.marks
        self.marks.add(0)
        self.has_seen_mark = 0 in marks

    @invariant
    def unseen(self):
        return not self.has_seen_mark


def test_a_large_search_is_sampled_at_the_steps_with_a_warning():
    result = check(Large)
    assert not result.recheck.is_complete
    assert result.assert_violates("unseen").trace.only_in == "python"
