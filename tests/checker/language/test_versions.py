"""Tests for `Version`, an unbounded counter that has a finite state space because only relative order is stored."""

import pytest
from lint_file import lint

from quorate import (
    Bool,
    Map,
    Message,
    Model,
    Network,
    Node,
    Record,
    Set,
    Var,
    Version,
    action,
    chance,
    check,
    eventually,
    how_likely,
    invariant,
    prove,
    receive,
    require,
    rerun,
    step_invariant,
)
from quorate.data.errors import QuorateError
from quorate.data.verdict import Holds, HoldsWithinBounds, Violated
from quorate.execution.rerun_outcome import Still
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event


class Register(Model):
    """Who writes has read before, and is refused if somebody else wrote meanwhile."""

    Ver = Version(4)
    Client = Node(2)
    version = Var(Ver, init=0)
    read = Map(Client, Ver | None, init=None)

    @action(c=Client)
    def get(self, c):
        self.read[c] = self.version

    @action(c=Client)
    def put(self, c):
        require(self.read[c] == self.version)
        self.version = self.Ver.new()
        self.read[c] = None

    @step_invariant
    def never_back(old, new):  # noqa: N805
        return old.version <= new.version

    @invariant
    def nobody_reads_the_future(self):
        return all(self.read[c] is None or self.read[c] <= self.version for c in self.Client)


def test_unbounded_versions_give_a_finite_unpruned_state_space():
    """Each client holds no version, the newest or an older one. The last writer cannot hold an older one."""
    result = check(Register)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 3 * 3 - 1
    assert result.states.cut == 0


class Stale(Register):
    """A client writes three times before the other has read."""

    writes = Set(Register.Ver, init=set())

    @action(c=Register.Client)
    def put(self, c):
        super().put(c)
        self.writes.add(self.version)

    @invariant
    def two_at_most(self):
        return len(self.writes) < 3


def test_trace_shows_increasing_version_numbers():
    result = check(Stale, properties=["two_at_most"])
    assert isinstance(result.verdict, Violated)
    assert [step.state["version"] for step in result.verdict.trace.steps] == [0, 0, 1, 1, 2, 2, 3]


class Clock(Model):
    """Time goes by, and nothing else has to happen."""

    Time = Version(3)
    now = Var(Time, init=0)
    rang = Var(Time | None, init=None)

    @action(fair="weak")
    def tick(self):
        self.now = self.Time.new()

    @action
    def ring(self):
        self.rang = self.now

    @eventually
    def it_rings(self):
        return self.rang is not None


def test_lasso_may_close_with_different_version_numbers():
    """The fair action `tick` counts as taken, although it changes only the version number."""
    result = check(Clock)
    assert isinstance(result.verdict, Violated)
    trace = result.verdict.trace
    assert [step.action for step in trace.steps] == [None, "tick"]
    assert trace.returns()
    assert [step.state["now"] for step in trace.steps] == [0, 1]


class Mail(Model):
    """Ids of letters are in use while the letters are on their way."""

    Id = Version(2)
    Letter = Message(id=Id)
    Known = Record(id=Id, urgent=Bool())
    known = Set(Known, init=set())
    post = Network(Letter, duplicates=False, capacity=2)

    @action
    def send(self):
        require(len(self.post) < 2)
        self.post.send(self.Letter(id=self.Id.new()))

    @receive(Letter, urgent=Bool())
    def open(self, m, urgent):
        self.known.clear()
        self.known.add(self.Known(id=m.id, urgent=urgent))

    @invariant
    def each_once(self):
        return all(k.id != letter.id for k in self.known for letter in self.post.of(self.Letter))


class Stamps(Model):
    """A commit is later than all that was read before, and a snapshot may be as late as it."""

    Time = Version(4, plus=1)
    now = Var(Time, init=0)
    commit = Var(Time + 1 | None, init=None)

    @action
    def read(self):
        self.now = self.Time.new()

    @action
    def write(self):
        self.commit = max(self.commit, self.now + 1) if self.commit is not None else self.now + 1

    @invariant
    def no_tie(self):
        return self.commit is None or self.commit != self.now

    @invariant
    def one_ahead_at_most(self):
        return self.commit is None or self.commit <= self.now + 1


def test_version_declared_with_plus_supports_adding_one():
    """The four states are `commit` unset, one ahead of `now`, equal to it, and behind it."""
    result = check(Stamps, keep_going=True)
    assert result.states.distinct == 4
    verdicts = {prop.name: prop.verdict for prop in result.properties}
    assert isinstance(verdicts["one_ahead_at_most"], Holds)
    assert [step.action for step in verdicts["no_tie"].trace.steps] == [None, "write", "read"]


def test_step_that_exceeds_the_version_capacity_is_pruned():
    """At most two ids are live. With no known letter, 0 to 2 letters are in transit. With a known letter (urgent or
    not), either none is in transit, or one that is older or newer."""
    result = check(Mail)
    assert isinstance(result.verdict, HoldsWithinBounds)
    assert result.states.distinct == 3 + 2 * (1 + 2)
    [cut] = result.verdict.cuts
    assert cut.condition == "self.Id.new()"


MODEL = """\
from quorate import *

class M(Model):
    Ver = Version(3)
    One = Node(2)
    now = Var(Ver, init=0)
    seen = Set(Ver, init=set())
    n = Int(0, 3, init=0)
    Time = Version(3, plus=1)
    time = Var(Time, init=0)
    sum = Var(Time + 1, init=0)
    {declaration}

    @action{arguments}
    def step(self{names}):
        {statement}
"""


@pytest.mark.parametrize(
    ("statement", "code"),
    [
        ("self.now = 1", "Q301"),
        ("self.n = self.now", "Q301"),
        ("self.now += 1", "Q305"),
        ("self.n = self.now - self.now", "Q305"),
        ("self.n = sum(self.seen)", "Q305"),
        ("require(self.now == 0)", "Q304"),
        ("require(self.now < 3)", "Q304"),
        ("require(self.now < self.n)", "Q304"),
        ("require(self.now)", "Q306"),
        ("require(any(v < self.now for v in self.Ver))", "Q402"),
        ("self.n = len(self.Ver)", "Q402"),
        ("for _ in range(self.now): self.n = 0", "Q305"),
        ("require(self.Ver.new() == self.now or self.n == 0)", "Q505"),
        ("self.now = self.Ver.new(3)", "Q505"),
        ("self.sum = self.now + 2", "Q305"),
        ("self.sum = self.sum + 1", "Q305"),
        ("self.time = self.sum", "Q301"),
        ("self.time = self.time + 1", "Q301"),
    ],
)
def test_invalid_version_operation_is_reported_with_a_hint(statement, code, tmp_path):
    path = tmp_path / "wrong.py"
    path.write_text(MODEL.format(statement=statement, declaration="", arguments="", names=""))
    [error] = [diagnostic for diagnostic in lint(str(path)) if diagnostic.severity == "error"]
    assert error.code == code
    assert error.hint


@pytest.mark.parametrize(
    ("declaration", "arguments", "code"),
    [
        ("ages = Map(Ver, Int(0, 1), init=0)", "", "Q016"),
        ("more = Var(Version(2), init=0)", "", "Q015"),
        ("More = Version()", "", "Q015"),
        ("More = Version(64)", "", "Q016"),
        ("More = Version(32, plus=1)", "", "Q016"),
        ("more = Var(Ver + 1, init=0)", "", "Q015"),
        ("", "(v=Time)", "Q011"),
        ("", '(v=Ver, fair="weak", fair_per=("v",))', "Q011"),
        ("", "(v=Random(Ver))", "Q011"),
    ],
)
def test_invalid_version_declaration_is_reported_with_a_hint(declaration, arguments, code, tmp_path):
    path = tmp_path / "wrong.py"
    names = ", v" if arguments else ""
    path.write_text(MODEL.format(statement="self.n = 0", declaration=declaration, arguments=arguments, names=names))
    errors = [diagnostic for diagnostic in lint(str(path)) if diagnostic.severity == "error"]
    assert [error.code for error in errors] == [code]
    assert errors[0].hint


def test_lasso_with_versions_can_be_replayed():
    trace = check(Clock).verdict.trace
    assert isinstance(rerun(Clock(), trace).outcome, Still)


class Odds(Clock):
    @chance
    def it_rang(self):
        return self.rang is not None


@pytest.mark.parametrize(
    "asked",
    [
        lambda: prove(Register, generalize=False),
        lambda: how_likely(Odds),
        lambda: MonitorAutomaton(Register()).interpreter.validate_names(Event(1, None, {}, {"version": 3}, "")),
    ],
    ids=["prove", "chance", "an event"],
)
def test_analyses_without_version_support_raise_an_error(asked):
    with pytest.raises(QuorateError, match=r"Ver|Time"):
        asked()


def test_versions_with_plus_are_consecutive_unless_one_is_discarded():
    """The language reference documents this, and recommends discarding a version to model a clock that jumps."""

    class Counter(Model):
        Time = Version(3, plus=1)
        before = Var(Time, init=0)
        now = Var(Time, init=0)

        @action
        def look(self):
            self.before = self.now
            self.now = self.Time.new()

        @invariant
        def no_gap(self):
            return self.now <= self.before + 1

    class Clock(Counter):
        @action
        def pause(self):
            skipped = self.Time.new()  # noqa: F841

    check(Counter).assert_holds()
    check(Clock).assert_violates("no_gap", steps=2)
