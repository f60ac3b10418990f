"""An action in which a copy could miss a write has Python's meaning. Version 1.6.0 compiled it, with a warning."""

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
    prove,
    reachable,
    refines,
    require,
)
from quorate.compiler.objects.aliases import AliasTracker
from quorate.data.errors import InternalError, LoadError, NotCompiledError
from quorate.data.verdict import Holds, Vacuous

pytestmark = pytest.mark.never_sampled


class Tally(Model):
    """`votes` sees the new vote, so one vote decides. With a copy, it would not."""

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


def test_a_violation_that_a_copy_would_hide_is_found_and_replayed(quorate, tmp_path):
    assert quorate("check", f"{__file__}:Tally", "--no-z3", "--out", tmp_path).code == 12
    assert quorate("show", tmp_path / "never_alone.trace.json", "--model", f"{__file__}:Tally").code == 12


def test_a_violation_that_needs_a_copy_is_not_reported():
    result = check(Alone)
    assert result.verdict == Holds()
    assert result.is_interpreted
    assert result.recheck.is_complete


def test_a_liveness_property_that_a_copy_would_satisfy_gets_a_lasso():
    assert check(Everyone).assert_violates("all_vote").trace.steps[-1].state["decided_by"] == 1


def test_a_proof_is_refused():
    with pytest.raises(NotCompiledError):
        prove(Tally)


class Unanimous(Harmless):
    @reachable
    def both_decide(self):
        return self.decided_by == 2


def test_a_state_that_only_a_copy_reaches_is_no_witness():
    assert isinstance(check(Unanimous).properties["both_decide"].verdict, Vacuous)


class Exact(Harmless):
    def vote(self, v):
        require(v not in self.votes and not self.decided_by)
        self.decided_by = 2 if self.votes else 0
        self.votes.add(v)

    implements = refines(Harmless)


def test_an_abstract_model_with_such_an_action_is_refused():
    with pytest.raises(LoadError) as error:
        check(Exact)
    assert [diagnostic.code for diagnostic in error.value.diagnostics] == ["Q509"]


def test_a_difference_that_the_compiler_misses_is_an_internal_error(monkeypatch):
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


@pytest.mark.slow
def test_a_large_search_has_python_s_meaning():
    check(Large).assert_violates("unseen")
