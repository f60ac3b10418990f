"""Rounds and message classes leave every result as the exact search has it, also where their conditions barely fail."""

import pytest
from covering_oracle import QUICK, assert_matches_exact, check_cover
from sample_sizes import scaled_range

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
    check,
    constraint,
    init,
    invariant,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.analyses.cover.space import CoveredSpace
from quorate.codegen.native.program import NativeProgram
from quorate.data.errors import Exit, InternalError
from quorate.data.reasons.inconclusive import LimitReached
from quorate.data.verdict import Inconclusive
from quorate.language.loading.finder import find_model
from quorate.search.cover.engine.antichains import StoredState
from quorate.search.cover.engine.equivalent_messages import MessageClassifier
from quorate.search.cover.engine.frontier import Frontier
from quorate.search.cover.engine.moves import LocalState
from quorate.search.cover.engine.round_conditions import RoundConditions
from quorate.search.limits import StopAtLimit

pytestmark = pytest.mark.slow
MAX_STATES = 20_000
SEEDS = [*range(40), *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(40, 840))]


@pytest.mark.usefixtures("bounds_checks")
@pytest.mark.parametrize("seed", SEEDS)
def test_a_random_protocol_has_the_states_of_the_exact_search(seed, module, tmp_path):
    path = tmp_path / f"protocol_{seed}.py"
    path.write_text(module("round_protocols").source(seed), encoding="utf-8")
    model = find_model(f"{path}:Generated")
    exact = check(model, max_states=MAX_STATES, symmetry=False, **QUICK)
    if isinstance(exact.verdict, Inconclusive):
        pytest.skip("the exact search is too large")
    assert_matches_exact(model, exact, symmetry=seed % 5 != 0)


class Terms(Model):
    """A peer starts a term and announces it. A peer that hears of a higher term adopts it."""

    Peer = Node(2)
    Term = Int(0, 2)
    News = Message(dst=Peer, term=Term)
    net = Network(News)
    term = Map(Peer, Term, init=0)
    has_started = Map(Peer, Bool(), init=False)
    mark = Map(Peer, Int(0, 3), init=0)

    @action(p=Peer, q=Peer)
    def start(self, p, q):
        require(p != q)
        within(self.term[p] < 2)
        self.enter(p, self.term[p] + 1)
        self.has_started[p] = True
        self.net.send(self.News(q, self.term[p]))

    def enter(self, p, term):
        self.term[p] = term
        self.has_started[p] = False

    @receive(News)
    def on_news(self, m):
        if m.term > self.term[m.dst]:
            self.enter(m.dst, m.term)

    @action(p=Peer)
    def celebrate(self, p):
        require(self.has_started[p])
        self.mark[p] = 1

    @invariant
    def safe(self):
        return all(self.mark[p] < 2 for p in self.Peer)


class RemembersAcrossTerms(Terms):
    """`has_started` survives a new term, so a frozen peer must keep it."""

    def enter(self, p, term):
        if term == 2 and self.has_started[p]:
            self.mark[p] = 2
        self.term[p] = term


class NeedsTwoCellsTogether(Terms):
    is_armed = Map(Terms.Peer, Bool(), init=False)

    @action(p=Terms.Peer)
    def celebrate(self, p):
        require(self.has_started[p])
        self.is_armed[p] = True

    @receive(Terms.News)
    def on_news(self, m):
        if m.term > self.term[m.dst]:
            if self.is_armed[m.dst] or self.has_started[m.dst]:
                self.mark[m.dst] = 2
            self.enter(m.dst, m.term)

    def enter(self, p, term):
        super().enter(p, term)
        self.is_armed[p] = False


class WakesInOldTerm(Terms):
    """As with PreVote, a message of a later term has an effect without raising the term."""

    @receive(Terms.News)
    def on_news(self, m):
        if m.term > self.term[m.dst]:
            self.mark[m.dst] = m.term


class AdoptsTooLittle(Terms):
    @receive(Terms.News)
    def on_news(self, m):
        if m.term == 2 and self.term[m.dst] == 0:
            self.enter(m.dst, 1)
            self.mark[m.dst] = 2


class RelaysInOldTerm(Terms):
    """The waking message is only the reply to a stale one."""

    Nag = Message(dst=Terms.Peer)
    nags = Network(Nag)

    @receive(Terms.News, q=Terms.Peer)
    def answer(self, m, q):
        require(q != m.dst and m.term < self.term[m.dst])
        self.nags.send(self.Nag(q))

    @receive(Nag)
    def on_nag(self, m):
        require(self.term[m.dst] == 1)
        self.mark[m.dst] = 2


class ForgetsTerm(Terms):
    @action(p=Terms.Peer)
    def wipe(self, p):
        require(self.term[p] == 2)
        self.term[p] = 0
        self.mark[p] = 2


class FailsOnlyWhenBehind(Terms):
    @receive(Terms.News)
    def on_news(self, m):
        assert m.term <= self.term[m.dst] + 1
        super().on_news(m)


class IsPrunedOnlyWhenBehind(Terms):
    @receive(Terms.News)
    def on_news(self, m):
        within(m.term <= self.term[m.dst] + 1)
        super().on_news(m)


class FiresOnlyWhenBehind(Terms):
    @receive(Terms.News)
    def notice(self, m):
        require(m.term > self.term[m.dst])


class OnlyNewestTermMarks(Terms):
    @step_invariant
    def in_order(self, after):
        return all(after.mark[p] == self.mark[p] or self.term[p] == max(self.term.values()) for p in self.Peer)


class TermsOnlyRise(Terms):
    @step_invariant
    def rising(self, after):
        return all(after.term[p] >= self.term[p] for p in self.Peer)


class RecordsHistory(Terms):
    marked = Set(Terms.Term, init=set())

    @action(p=Terms.Peer)
    def celebrate(self, p):
        super().celebrate(p)
        self.marked.add(self.term[p])


class ReadsHistory(RecordsHistory):
    @action(p=Terms.Peer)
    def envy(self, p):
        require(2 in self.marked and self.term[p] == 0)
        self.mark[p] = 2


class WatchesHistory(RecordsHistory):
    @step_invariant
    def in_order(self, after):
        return 1 in self.marked or 1 not in after.marked or 2 not in self.marked


class ReadsAllPeers(Terms):
    @action(p=Terms.Peer)
    def envy(self, p):
        require(self.term[p] + 2 == max(self.term.values()))
        self.mark[p] = 2


class SpendsBudget(Terms):
    spent = Int(0, 2, init=0)

    @action(p=Terms.Peer)
    def celebrate(self, p):
        super().celebrate(p)
        within(self.spent < 1)
        self.spent += 1


class SpendsWithTwoLimits(Terms):
    """The early spender must go second, which a sorted run does not allow."""

    spent = Int(0, 2, init=0)

    @action(p=Terms.Peer)
    def celebrate(self, p):
        require(self.term[p] == 2)
        require(self.spent < 1)
        self.spent += 1
        self.mark[p] = 1

    @action(p=Terms.Peer)
    def tip(self, p):
        require(self.term[p] == 0 and self.mark[p] == 0)
        require(self.spent < 2)
        self.spent += 1
        self.mark[p] = 1


class RunsOutOnlyWhenBehind(Terms):
    """Only a peer in term 0 reaches this guard, and only one in term 2 spends the budget."""

    spent = Int(0, 1, init=0)

    @action(p=Terms.Peer)
    def celebrate(self, p):
        require(self.term[p] == 2)
        require(self.spent < 1)
        self.spent += 1

    @action(p=Terms.Peer)
    def beg(self, p):
        require(self.term[p] == 0)
        within(self.spent < 1)
        self.spent += 1
        require(self.mark[p] == 2)


class IsConstrained(Terms):
    @constraint
    def stays_close(self):
        return max(self.term.values()) - min(self.term.values()) != 1 or 0 in self.term.values()


class Discards(Terms):
    @action(p=Terms.Peer)
    def flush(self, p):
        self.net.discard(self.News(p, 1))


class OverflowsLate(Terms):
    net = Network(Terms.News, capacity=3)


class StartsAhead(Terms):
    """One peer starts in term 1, which must not freeze the other."""

    @init(p=Terms.Peer)
    def bootstrap(self, p):
        self.term[p] = 1

    @action(p=Terms.Peer)
    def celebrate(self, p):
        require(self.term[p] == 0)
        self.mark[p] = 2


class DrainsQueue(Terms):
    """No step sends a ticket, but the order of the receipts still matters."""

    Desk = Node(1)
    Ticket = Message(src=Desk, dst=Desk, number=Int(0, 1))
    tickets = Network(Ticket, order="fifo", capacity=2)

    @init(d=Desk)
    def fill(self, d):
        self.tickets.send(self.Ticket(d, d, 0))
        self.tickets.send(self.Ticket(d, d, 1))

    @receive(Ticket, p=Terms.Peer)
    def draw(self, m, p):
        require(self.term[p] == 2 - 2 * m.number)
        self.mark[p] = 1 + m.number


class FailsOnlyIfReset(Terms):
    is_sane = Map(Terms.Peer, Bool(), init=True)

    def enter(self, p, term):
        if not self.is_sane[p]:
            self.mark[p] = 2
        super().enter(p, term)


class HasDeadTerm(Model):
    """An idle peer never reads its term, so the search resets it."""

    Peer = Node(2)
    News = Message(term=Int(0, 2))
    net = Network(News)
    term = Map(Peer, Int(0, 2), init=0)
    is_busy = Map(Peer, Bool(), init=False)
    is_done = Map(Peer, Bool(), init=False)

    @action(p=Peer, term=Int(1, 2))
    def start(self, p, term):
        require(not self.is_busy[p] and not self.is_done[p])
        self.term[p] = term
        self.is_busy[p] = True

    @action(p=Peer)
    def announce(self, p):
        require(self.is_busy[p])
        self.net.send(self.News(self.term[p]))

    @action(p=Peer)
    def finish(self, p):
        require(self.is_busy[p])
        self.is_busy[p] = False
        self.is_done[p] = True

    @invariant
    def safe(self):
        return not any(self.is_busy[p] and self.is_done[p] for p in self.Peer)


class AlikeUntilLater(Model):
    """Two offers have the same effect in the first phase, and differ only in the third."""

    Offer = Message(value=Int(0, 1))
    net = Network(Offer)
    phase = Int(0, 3, init=0)
    taken = Int(0, 2, init=0)

    @action(value=Int(0, 1))
    def offer(self, value):
        require(self.phase == 0)
        self.phase = 1
        self.net.send(self.Offer(value))

    @receive(Offer)
    def on_offer(self, m):
        if self.phase == 3:
            self.taken = self.worth(m)
        else:
            self.phase += 1

    def worth(self, m):
        return 1 + m.value

    @invariant
    def safe(self):
        return self.taken == 0 or self.phase == 3


class AlwaysAlike(AlikeUntilLater):
    def worth(self, m):
        return 1


HOLDS, VIOLATED = Exit.HOLDS, Exit.SAFETY
OUTCOMES = {
    Terms: (HOLDS, None),
    RemembersAcrossTerms: (VIOLATED, None),
    NeedsTwoCellsTogether: (VIOLATED, None),
    WakesInOldTerm: (VIOLATED, "old round"),
    AdoptsTooLittle: (VIOLATED, "old round"),
    RelaysInOldTerm: (VIOLATED, "old round"),
    ForgetsTerm: (VIOLATED, "lowers"),
    FailsOnlyWhenBehind: (Exit.ASSERTION, "unseen"),
    IsPrunedOnlyWhenBehind: (HOLDS, "unseen"),
    FiresOnlyWhenBehind: (HOLDS, "unseen"),
    OnlyNewestTermMarks: (VIOLATED, "step invariant"),
    TermsOnlyRise: (HOLDS, None),
    RecordsHistory: (HOLDS, None),
    ReadsHistory: (VIOLATED, "shared"),
    WatchesHistory: (VIOLATED, "shared"),
    ReadsAllPeers: (VIOLATED, "shared"),
    SpendsBudget: (HOLDS, None),
    SpendsWithTwoLimits: (HOLDS, "shared"),
    RunsOutOnlyWhenBehind: (HOLDS, "unseen"),
    IsConstrained: (HOLDS, "constraint"),
    Discards: (HOLDS, "discard"),
    DrainsQueue: (VIOLATED, "shared"),
    FailsOnlyIfReset: (HOLDS, None),
    StartsAhead: (VIOLATED, None),
    OverflowsLate: (Exit.MODEL_FAULT, None),
}
"""The exit code of each model, and why it is not searched by rounds."""


@pytest.mark.parametrize("model", OUTCOMES, ids=lambda model: model.__name__)
def test_rounds_are_used_only_where_they_change_no_result(model):
    exact = check(model, strategy="exact", **QUICK)
    covering = assert_matches_exact(model, exact).covering
    cause = covering.round_obstacle and covering.round_obstacle.cause
    assert (exact.exit_code, cause) == OUTCOMES[model]
    assert covering.round_variables == (() if cause else ("term",))


def test_a_dead_field_is_not_a_round_variable():
    covering = assert_matches_exact(HasDeadTerm, check(HasDeadTerm, strategy="exact", **QUICK)).covering
    assert (covering.dead_fields, covering.round_variables) == (("term",), ())


def test_a_limit_drops_a_finding_that_a_reset_may_have_caused(monkeypatch):
    def stop_after_a_finding(space):
        if space.phase == "turns" and space.cover.engine.log.findings:
            raise StopAtLimit(LimitReached("states", space.state_count))

    monkeypatch.setattr("quorate.search.cover.local_search.MAX_WORK_PER_POLL", 1)
    monkeypatch.setattr(CoveredSpace, "poll", stop_after_a_finding)
    assert isinstance(check_cover(FailsOnlyIfReset).verdict, Inconclusive)


def test_an_obstacle_to_rounds_names_its_line():
    reason = check_cover(ReadsAllPeers).covering.round_obstacle.reason()
    assert reason.startswith("envy accesses term, which no single node owns (test_covering_rounds.py:")


def test_messages_are_merged_only_if_they_stay_alike():
    for model, stored in (AlwaysAlike, 5), (AlikeUntilLater, 9):
        assert assert_matches_exact(model, check(model, strategy="exact", **QUICK)).covering.stored == stored


def test_a_counterexample_is_sorted_by_round():
    class BothCelebrate(Terms):
        @action(p=Terms.Peer)
        def celebrate(self, p):
            require(self.has_started[p] and self.term[p] == 1)
            self.mark[p] = 1

        @invariant
        def safe(self):
            return not any(self.term[p] == 2 and self.mark[q] for p in self.Peer for q in self.Peer if p != q)

    for trace in check_cover(BothCelebrate).trace, check(BothCelebrate, strategy="cover", **QUICK).trace:
        assert [step.action for step in trace.steps[1:]] == ["start", "celebrate", "start", "start"]
        assert trace.steps[-1].node != trace.steps[1].node


# -- Planted faults. They are compiled like the code that they replace.


def forget_waiting_states(self: Frontier, state: StoredState) -> None:
    if state.antichain.waiting is None:
        self._insert(state.antichain)
        self.size += 1
    state.next_waiting = None
    state.antichain.waiting = state


def describe_only_whether_it_acts(self: MessageClassifier, local: LocalState, message: int) -> bool:
    self.description.clear()
    self.description.append(1)
    return self.moves.rounds.list_steps(local.bits, local.view.actor, message) > 0


def skip_the_order(self: RoundConditions, is_complete: bool) -> None:
    self.confirm_resets()


def allow_every_reset(self: RoundConditions, local: LocalState, message: int, cells: int) -> bool:
    return True


class WakesHarmlessly(WakesInOldTerm):
    @invariant
    def safe(self):
        return all(self.mark[p] == 0 or max(self.term.values()) > 0 for p in self.Peer)


class RemembersHarmlessly(NeedsTwoCellsTogether):
    @invariant
    def safe(self):
        return all(self.mark[p] == 0 or self.term[p] > 0 for p in self.Peer)


class NeverAlike(AlikeUntilLater):
    net = Network(AlikeUntilLater.Offer, capacity=1)


@pytest.mark.parametrize(
    ("model", "owner", "name", "fault"),
    [
        (NeverAlike, Frontier, "push", forget_waiting_states),
        (AlikeUntilLater, MessageClassifier, "_describe_steps", describe_only_whether_it_acts),
        (WakesHarmlessly, RoundConditions, "confirm_order", skip_the_order),
        (RemembersHarmlessly, RoundConditions, "_may_reset", allow_every_reset),
    ],
)
def test_the_walks_notice_a_planted_fault(model, owner, name, fault, monkeypatch):
    assert check_cover(model).exit_code == HOLDS
    monkeypatch.setattr(owner, name, fault)
    monkeypatch.setattr(
        "quorate.search.cover.local_search.NativeProgram", lambda entries, _: NativeProgram(entries, None)
    )
    with pytest.raises(InternalError, match="disagrees with the unreduced model"):
        check_cover(model)
