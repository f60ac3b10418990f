"""Under fair loss, a weak handler owes nothing for a message that it refuses again and again.

Regression: every fair handler was strongly fair for each message. The verdicts are those of the same models without
loss, where weak fairness has its usual meaning.
"""

import pytest

from quorate import (
    Bool,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    action,
    always,
    chance,
    check,
    eventually,
    how_likely,
    implies,
    prove,
    receive,
    refines,
    require,
    rerun,
)
from quorate.data.verdict import Holds, Violated
from quorate.execution.rerun_outcome import Still
from quorate.search.symmetry import reduction

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


class Refuses(Model):
    lossy = Param(True)
    Server = Node(2)
    Retry = Message(dst=Server)
    net = Network(Retry, loss=lossy)
    busy = Map(Server, Bool(), init=False)
    done = Map(Server, Bool(), init=False)

    @action(s=Server, fair="weak", fair_per=("s",))
    def tick(self, s):
        self.busy[s] = not self.busy[s]
        self.net.send(self.Retry(dst=s))

    @receive(Retry, fair="weak", fair_per=("m",))
    def on_retry(self, m):
        require(not self.busy[m.dst])
        self.done[m.dst] = True

    def is_done(self):
        return all(self.done.values())

    def is_busy(self):
        return any(self.busy.values())

    delivered = eventually(is_done)
    answered = always(implies(is_busy, eventually(always(is_done))))


class Ignores(Refuses):
    def on_retry(self, m):
        if not self.busy[m.dst]:
            self.done[m.dst] = True


class Accepts(Refuses):
    def on_retry(self, m):
        self.done[m.dst] = True


class Insists(Refuses):
    @receive(Refuses.Retry, fair="strong", fair_per=("m",))
    def on_retry(self, m):
        require(not self.busy[m.dst])
        self.done[m.dst] = True


CASES = [(Refuses, Violated), (Ignores, Violated), (Accepts, Holds), (Insists, Holds)]


@pytest.mark.parametrize("is_reduced", [False, True])
@pytest.mark.parametrize(("model", "verdict"), CASES)
def test_loss_leaves_the_strength_of_a_handler_as_declared(model, verdict, is_reduced, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "MIN_PERMUTATIONS", 2)
    for lossy in (False, True):
        result = check(model(lossy=lossy), strategy="exact", symmetry=is_reduced)
        assert [type(item.verdict) for item in result.properties] == [verdict, verdict]
        assert bool(result.symmetry and result.symmetry.nodes) == is_reduced
        assert result.trace is None or isinstance(rerun(model(lossy=lossy), result.trace).outcome, Still)


@pytest.mark.parametrize(("model", "verdict"), CASES)
def test_covering_and_proofs_follow_the_rule(model, verdict):
    if verdict is Violated:
        assert not check(model, properties=["delivered"], strategy="cover")
    assert isinstance(prove(model, properties=["delivered"]).verdict, Violated) == (verdict is Violated)


@pytest.mark.parametrize(("model", "verdict"), CASES)
def test_a_fair_scheduler_of_chance_follows_the_rule(model, verdict):
    class Asked(model):
        finishes = chance(model.is_done)

    [answer] = how_likely(Asked()).answers
    assert answer.least.exact == (0 if verdict is Violated else 1)


class RefusesLater(Refuses):
    """The handler is enabled where the loop starts, so the loop must go out of its way to refuse the message."""

    def tick(self, s):
        if self.Retry(dst=s) in self.net:
            self.busy[s] = not self.busy[s]
        self.net.send(self.Retry(dst=s))

    @action(s=Refuses.Server)
    def rest(self, s):
        self.busy[s] = False


@pytest.mark.parametrize("is_reduced", [False, True])
def test_a_loop_visits_a_state_that_refuses_each_message(is_reduced, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "MIN_PERMUTATIONS", 2)
    trace = check(RefusesLater, strategy="exact", symmetry=is_reduced).trace
    assert any(any(step.state["busy"].values()) for step in trace.steps[trace.loop :])


class Alternates(Model):
    """The handler refuses each message half of the time, but never both."""

    Retry = Message(value=Bool())
    net = Network(Retry, loss=True)
    turn = Bool(init=False)
    done = Bool(init=False)

    @action(fair="weak")
    def tick(self):
        self.turn = not self.turn
        self.net.send(self.Retry(value=self.turn))

    @receive(Retry, fair="weak")
    def on_retry(self, m):
        require(m.value == self.turn)
        self.done = True

    @eventually
    def delivered(self):
        return self.done


def test_a_loop_starves_a_handler_only_where_it_is_disabled():
    trace = check(Alternates).assert_violates("delivered").trace
    assert "lose_net" in [step.action for step in trace.steps[trace.loop + 1 :]]


def test_a_specification_with_a_weak_handler_allows_its_starvation():
    class Same(Refuses):
        implements = refines(Refuses)

    class Stricter(Refuses):
        implements = refines(Insists)

    check(Same, properties=["implements"]).assert_holds()
    check(Stricter, properties=["implements"]).assert_violates("implements")
