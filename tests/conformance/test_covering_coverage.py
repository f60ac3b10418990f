"""The condition coverage of covering and joins is that of the exact search, or undecided, under each reduction.

`covering_oracle.assert_matches_exact` makes the same comparison on generated protocols. Random walks see most outcomes
of a small model, so these tests omit their coverage.
"""

from pathlib import Path

import pytest
from covering_oracle import QUICK, assert_coverage_agrees, check_cover

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Set,
    action,
    always_eventually,
    check,
    invariant,
    receive,
    require,
    within,
)
from quorate.analyses.check.auto import engines, policy
from quorate.analyses.cover.space import CoveredSpace
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow
CORPUS = Path(__file__).parents[1] / "corpus" / "full"


@pytest.fixture
def without_walks(monkeypatch):
    monkeypatch.setattr(CoveredSpace, "note_coverage", lambda self, words: None)


def gaps(records):
    return {point.condition: point.suspicion for point in records if point.suspicion}


def compare(model):
    result = check_cover(model)
    assert result.coverage or result.undecided_coverage
    assert_coverage_agrees(result, check(model, strategy="exact", symmetry=False, **QUICK))
    return result


class Notes(Model):
    """A choice sends two notes, of which the first has no effect on the receiver."""

    Note = Message(value=Int(0, 3))
    net = Network(Note)
    choice = Int(0, 2, init=0)
    is_done = Bool(init=False)

    @action(choice=Int(1, 2))
    def choose(self, choice):
        require(self.choice == 0)
        self.choice = choice
        self.net.send(self.Note(value=0))
        self.net.send(self.Note(value=choice))

    @invariant
    def is_in_order(self):
        return self.choice > 0 or not self.is_done


class ProbeTakesBranch(Notes):
    @receive(Notes.Note)
    def on_note(self, m):
        if m.value > self.choice:
            self.is_done = True


def test_a_branch_that_only_a_probe_takes_is_never_taken():
    assert gaps(compare(ProbeTakesBranch).coverage) == {"m.value > self.choice": "never true"}


class DeadMessageTakesBranch(Model):
    """The two runs meet in one key, and only the second has the note with the value 2."""

    Note = Message(value=Int(0, 2))
    net = Network(Note)
    phase = Int(0, 3, init=0)

    @action(value=Int(1, 2))
    def send(self, value):
        require(self.phase == 0)
        self.phase = 1
        self.net.send(self.Note(value=value))

    @action
    def listen(self):
        require(self.phase == 1)
        self.phase = 2

    @receive(Note)
    def on_note(self, m):
        if self.phase == 2:  # noqa: SIM102
            if m.value == 2:
                return

    @invariant
    def is_bounded(self):
        return self.phase < 3


class EquivalentMessageTakesBranch(DeadMessageTakesBranch):
    @receive(DeadMessageTakesBranch.Note)
    def on_note(self, m):
        require(self.phase == 2)
        if m.value == 2:
            self.phase = 3
        else:
            self.phase += 1

    @invariant
    def is_bounded(self):
        return self.phase != 0 or self.phase < 3


class Terms(Model):
    Peer = Node(2)
    Term = Int(0, 2)
    Tell = Message(dst=Peer, term=Term)
    net = Network(Tell)
    term = Map(Peer, Term, init=0)
    has_begun = Map(Peer, Bool(), init=False)

    @action(p=Peer, q=Peer)
    def begin(self, p, q):
        require(p != q)
        within(self.term[p] < 2)
        self.term[p] += 1
        self.has_begun[p] = True
        self.net.send(self.Tell(dst=q, term=self.term[p]))

    @invariant
    def is_bounded(self):
        return all(term <= 2 for term in self.term.values())


class ResetCellDecidesBranch(Terms):
    """A peer with the term 1 has either begun it or not, but both are reset once it is frozen."""

    @receive(Terms.Tell)
    def on_tell(self, m):
        require(m.term == 2 and self.term[m.dst] == 1)
        if self.has_begun[m.dst]:
            self.term[m.dst] = m.term
        else:
            self.term[m.dst] = 2
        self.has_begun[m.dst] = False


class LaterMessageIsIgnored(Terms):
    """Only a frozen peer can receive a later term, and sorted runs omit that step because it changes nothing."""

    @receive(Terms.Tell)
    def on_tell(self, m):
        if m.term > self.term[m.dst]:  # noqa: SIM102
            if self.has_begun[m.dst]:
                return


class BudgetRunsOutLate(Terms):
    """The budget is spent in term 2, and only a frozen peer in term 1 can then miss it."""

    spent = Int(0, 1, init=0)

    @receive(Terms.Tell)
    def on_tell(self, m):
        pass

    @action(p=Terms.Peer)
    def spend_late(self, p):
        require(self.term[p] == 2)
        require(self.spent < 1)
        self.spent += 1

    @action(p=Terms.Peer)
    def spend_early(self, p):
        require(self.term[p] == 1 and self.has_begun[p])
        require(self.spent < 1)
        self.spent += 1
        require(self.term[p] == 0)


class LoopEndsEarly(Model):
    """The loop sees the other value only if that comes before the 1, which differs between symmetric states."""

    Peer = Node(2)
    value = Map(Peer, Int(0, 2), init=0)
    seen = Set(Int(0, 2), init=set())

    @action(p=Peer, q=Peer)
    def assign(self, p, q):
        require(p != q and self.value[p] == 0 and self.value[q] == 0)
        self.value[p] = 1
        self.value[q] = 2

    @action
    def find_one(self):
        require(any(self.is_one(p) for p in self.Peer))

    @action
    def find_two(self):
        require(any(self.is_two(p) for p in self.Peer))

    def is_one(self, p):
        if self.value[p] == 2:
            return False
        return self.value[p] == 1

    def is_two(self, p):
        if self.value[p] == 1:
            return False
        return self.value[p] == 2

    @invariant
    def is_bounded(self):
        return sum(self.value.values()) <= 3


@pytest.mark.never_sampled
@pytest.mark.usefixtures("without_walks")
@pytest.mark.parametrize(
    "model",
    [
        DeadMessageTakesBranch,
        EquivalentMessageTakesBranch,
        ResetCellDecidesBranch,
        LaterMessageIsIgnored,
        BudgetRunsOutLate,
        LoopEndsEarly,
    ],
)
def test_an_outcome_that_a_reduction_hides_is_not_ruled_out(model):
    result = compare(model)
    assert bool(result.covering.round_variables) == issubclass(model, Terms)


class SharesHelperWithCPython(Notes):
    def is_large(self, value):
        if value > 1:  # noqa: SIM103
            return True
        return False

    @receive(Notes.Note)
    def on_note(self, m):
        self.is_done = self.is_large(len(repr(m.value)) + 1)

    @action
    def tick(self):
        require(self.choice == 0 and not self.is_large(self.choice))


def test_a_helper_that_cpython_may_call_has_no_gap():
    result = check_cover(SharesHelperWithCPython)
    assert result.is_interpreted
    assert "value > 1" in gaps(result.undecided_coverage)


class Finishes(Notes):
    @receive(Notes.Note, fair="weak")
    def on_note(self, m):
        if m.value == 3:
            return
        self.is_done = True

    @always_eventually
    def settles(self):
        return self.choice == 0 or self.is_done


def test_liveness_alone_has_coverage():
    result = check_cover(Finishes, properties=["settles"])
    assert gaps(result.coverage) == {"m.value == 3": "never true"}
    assert_coverage_agrees(result, check(Finishes, strategy="exact", **QUICK))


class InOrder(Model):
    """Only the default network delivers the second message first. The relaxed model omits the guard of `idle`."""

    Peer = Node(2)
    Put = Message(src=Peer, dst=Peer, number=Int(0, 3))
    net = Network(Put, order="fifo", capacity=2, when_full="prune")
    sent = Map(Peer, Int(0, 2), init=0)
    got = Map(Peer, Int(0, 3), init=0)

    def is_positive(self, number):
        if number > 0:  # noqa: SIM103
            return True
        return False

    @action(p=Peer, q=Peer)
    def put(self, p, q):
        require(p != q and self.sent[p] < 2)
        self.sent[p] += 1
        require(self.is_positive(self.sent[p]))
        self.net.send(self.Put(src=p, dst=q, number=self.sent[p]))

    @receive(Put)
    def on_put(self, m):
        if m.number > self.got[m.dst] + 1:
            return
        if m.number == 3:
            return
        self.got[m.dst] = m.number

    @action
    def idle(self):
        require(self.is_positive(len(self.net)))

    @invariant
    def is_bounded(self):
        return all(number <= 2 for number in self.got.values())


@pytest.mark.never_sampled
@pytest.mark.parametrize("engine", [engines.DefaultNetworkEngine, engines.JoinsEngine])
def test_a_search_with_more_runs_reports_the_declared_model(engine, monkeypatch):
    def run_alone(portfolio):
        side = engine(portfolio.exact, {})
        while (run := side.take_turn(is_alone=False)) is None:
            assert side.is_running
        return side.complete(portfolio.conclude(run))

    exact = check(InOrder, strategy="exact", **QUICK)
    monkeypatch.setattr(policy.Portfolio, "run", run_alone)
    result = check(InOrder, strategy="auto", **QUICK)
    assert result.properties["is_bounded"].method == engine.method
    assert_coverage_agrees(result, exact)


def test_an_unfinished_search_has_no_coverage():
    result = check_cover(LaterMessageIsIgnored, max_states=2)
    assert (result.coverage, result.undecided_coverage) == ((), ())


@pytest.mark.parametrize(
    ("name", "parameters"),
    [("raft_election", {"n": 2}), ("raft_election", {"max_term": 1}), ("raft_replication", {"n": 2, "max_term": 1})],
)
def test_a_corpus_model_has_the_coverage_of_the_exact_search(name, parameters):
    model = find_model(f"{CORPUS}/{name}.py")(fixed=True, **parameters)
    assert gaps(compare(model).coverage)
