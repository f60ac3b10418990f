"""What `loss=True` on the default network changes for each analysis, and what a pass without it assumes."""

from enum import Enum

import pytest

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
    Version,
    action,
    check,
    constraint,
    eventually,
    eventually_always,
    invariant,
    prove,
    reachable,
    receive,
    recoverable,
    require,
    simulate,
    step_invariant,
    weak,
)
from quorate.data.reasons.inconclusive import NeedsCapacity, RunHasTooManyMessages

pytestmark = pytest.mark.slow


class Announcement(Model):
    loss = Param(True)
    Peer = Node(2)
    News = Message(dst=Peer)
    net = Network(News, loss=loss)
    told = Map(Peer, Bool(), init=False)
    heard = Map(Peer, Bool(), init=False)

    @action(p=Peer, fair="weak", fair_per=("p",))
    def tell(self, p):
        require(not self.told[p])
        self.told[p] = True
        self.net.send(self.News(dst=p))

    @receive(News, fair="weak")
    def hear(self, m):
        self.heard[m.dst] = True

    @invariant
    def heard_only_if_told(self):
        return all(self.told[p] for p in self.Peer if self.heard[p])

    @step_invariant
    def never_forgets(old, new):  # noqa: N805
        return all(new.heard[p] for p in new.Peer if old.heard[p])

    @invariant
    def stays_in_transit(self):
        return all(self.News(dst=p) in self.net for p in self.Peer if self.told[p])

    @step_invariant
    def shows_no_idle_step(old, new):  # noqa: N805
        return old.told != new.told or any(new.heard.values())

    @recoverable
    def can_hear(self):
        return all(self.heard.values())

    @eventually
    def all_hear(self):
        return all(self.heard.values())


@invariant
def sent_exactly_if_told(m):
    return all((m.News(dst=p) in m.net) == m.told[p] for p in m.Peer)


@pytest.mark.parametrize("name", ["heard_only_if_told", "never_forgets"])
def test_safety_has_the_states_that_it_has_without_the_keyword(name):
    # Each of the two peers is untold, told, or has heard.
    assert check(Announcement, properties=[name]).assert_holds().states.distinct == 3**2


@pytest.mark.never_sampled
@pytest.mark.parametrize("name", ["stays_in_transit", "shows_no_idle_step", "can_hear", "all_hear"])
def test_a_property_that_can_see_a_loss_sees_it(name):
    check(Announcement(loss=False), properties=[name]).assert_holds()
    trace = check(Announcement, properties=[name]).assert_violates(name).trace
    assert "lose_net" in [step.action for step in trace.steps]


@pytest.mark.never_sampled
@pytest.mark.parametrize("name", ["stays_in_transit", "all_hear"])
def test_losses_remove_messages_if_every_step_runs_in_cpython(name):
    class Interpreted(Announcement):
        @constraint
        def compares_booleans(self):
            return all(self.heard[p] <= self.told[p] for p in self.Peer)

    assert check(Interpreted, properties=[name]).assert_violates(name).is_interpreted


def test_the_loss_that_a_step_invariant_forbids_removes_its_message():
    for result in (
        check(Announcement, properties=["shows_no_idle_step"]),
        prove(Announcement, properties=["shows_no_idle_step"], generalize=False),
    ):
        assert result.verdict.trace.steps[-1].state["net"] == {"#set": []}


@pytest.mark.never_sampled
def test_a_loss_frees_the_slot_of_a_version():
    class Stamps(Model):
        Stamp = Version(slots=3)
        Note = Message(stamp=Stamp)
        net = Network(Note, loss=True, capacity=3)
        sent = Int(0, 5, init=0)

        @action
        def send(self):
            require(self.sent < 5)
            self.sent += 1
            self.net.send(self.Note(stamp=self.Stamp.new()))

        @invariant
        def sends_few(self):
            return self.sent < 5

    check(Stamps).assert_violates("sends_few")


def test_a_proof_for_any_size_can_include_the_loss_step():
    class SendsOnlyIfTold(Announcement):
        @invariant
        def sent_only_if_told(self):
            return all(self.told[m.dst] for m in self.net.of(self.News))

    assert (
        prove(SendsOnlyIfTold, properties=["sent_only_if_told"], unbounded=["Peer"], generalize=False).verdict.name
        == "proved"
    )


def test_losses_can_deadlock():
    options = {"properties": ["heard_only_if_told"], "deadlock": True}
    check(Announcement(loss=False), **options).assert_holds()
    check(Announcement, **options).assert_violates("no deadlock")


@pytest.mark.parametrize("strategy", ["cover", "auto"])
def test_other_strategies_see_a_loss_too(strategy):
    check(Announcement, properties=["stays_in_transit"], strategy=strategy).assert_violates("stays_in_transit")


def test_a_simulation_sees_a_loss():
    assert simulate(Announcement, properties=["stays_in_transit"], seed=1, walks=100).trace is not None


def test_a_lemma_may_treat_the_network_as_all_messages_ever_sent():
    result = prove(
        Announcement,
        properties=["heard_only_if_told"],
        lemmas=[sent_exactly_if_told],
        for_any=["Peer"],
        generalize=False,
    )
    assert result.verdict.name == "proved"


@pytest.mark.never_sampled
@pytest.mark.parametrize("name", ["stays_in_transit", "all_hear"])
def test_a_proof_honors_losses(name):
    options = {"properties": [name], "lemmas": [sent_exactly_if_told], "for_any": ["Peer"]}
    lossless = prove(Announcement(loss=False), generalize=False, **options)
    assert lossless.verdict.name == "proved"
    assert all(outcome.assumes_delivery for outcome in lossless.liveness)
    assert prove(Announcement, generalize=False, **options).verdict.name != "proved"


class ReadsInLargeClusters(Model):
    size = Param(1)
    News = Message()
    net = Network(News, loss=True)
    has_sent = Bool(init=False)
    is_alarmed = Bool(init=False)

    @action
    def send(self):
        self.has_sent = True
        self.net.send(self.News())

    @action
    def watch(self):
        if self.size > 5:
            self.is_alarmed = self.has_sent and self.News() not in self.net

    @invariant
    def is_calm(self):
        return not self.is_alarmed


@invariant
def stays_sent(m):
    return not m.has_sent or m.News() in m.net


@pytest.mark.never_sampled
def test_a_proof_for_any_size_sees_a_read_that_the_given_size_switches_off():
    assert (
        prove(ReadsInLargeClusters, lemmas=[stays_sent], unbounded=["size"], generalize=False).verdict.name != "proved"
    )


class Order(Enum):
    ANY = "any"
    FIFO = "fifo"


class MayBeAQueue(Model):
    order = Param(Order.ANY)
    Peer = Node(1)
    News = Message(src=Peer, dst=Peer)
    net = Network(News, order=order, loss=True, capacity=1)
    is_told = Bool(init=False)
    has_heard = Bool(init=False)

    @action(p=Peer, fair="weak")
    def tell(self, p):
        require(not self.is_told)
        self.is_told = True
        self.net.send(self.News(src=p, dst=p))

    @receive(News, fair="weak")
    def hear(self, m):
        self.has_heard = True

    @eventually
    def hears(self):
        return self.has_heard


def test_a_set_whose_order_is_a_parameter_loses_messages_only_for_temporal_properties():
    result = check(MayBeAQueue)
    assert result.trace.steps[-1].action == "lose_net"
    assert "lose_net" not in [action.name for action in result.actions]


def test_a_fair_handler_of_a_fair_loss_link_and_a_bag_is_refused():
    class Mixed(Announcement):
        bag = Network(Announcement.News, duplicates=False, capacity=1)

    with pytest.raises(LoadError, match="Q011"):
        Mixed()


def test_handlers_that_share_fairness_must_name_their_message_alike():
    class Shared(Announcement):
        @receive(Announcement.News)
        def hear(self, m):
            self.heard[m.dst] = True

        @receive(Announcement.News)
        def ignore(self, news):
            self.told[news.dst] = True

        fairness = [weak(hear, ignore)]

    with pytest.raises(LoadError, match="call it m in ignore"):
        Shared()


class Repeats(Announcement):
    def tell(self, p):
        self.told[p] = True
        self.net.send(self.News(dst=p))


class Polls(Announcement):
    """No handler is fair, but a fair action waits for a message."""

    @action(p=Announcement.Peer, fair="weak", fair_per=("p",))
    def hear(self, p):
        require(self.News(dst=p) in self.net)
        self.heard[p] = True


@pytest.mark.parametrize("strategy", ["exact", "cover", "auto"])
@pytest.mark.parametrize("model", [Announcement, Polls, Repeats])
def test_a_pass_without_losses_assumes_delivery(model, strategy):
    item = check(model(loss=False), properties=["all_hear"], strategy=strategy).assert_holds().properties["all_hear"]
    assert item.assumes_delivery


def test_a_pass_under_fair_loss_assumes_no_delivery():
    item = check(Repeats, properties=["all_hear"]).assert_holds().properties["all_hear"]
    assert not item.assumes_delivery


class Digests(Model):
    """Its network has 2**24 possible messages, and no capacity."""

    Digest = Message(a=Int(0, 4095), b=Int(0, 4095))
    net = Network(Digest, loss=True)
    known = Int(0, 2, init=0)

    @action(fair="weak")
    def gossip(self):
        self.net.send(self.Digest(a=self.known, b=4095))

    @receive(Digest, fair="weak")
    def merge(self, m):
        self.known = max(self.known, min(m.a + 1, 2))

    @eventually_always
    def converges(self):
        return self.known == 2

    @recoverable
    def can_converge(self):
        return self.known == 2


def test_the_number_of_possible_messages_limits_only_the_exact_search():
    check(Digests, properties=["converges"], strategy="cover").assert_holds()
    with pytest.raises(LoadError, match="Q016"):
        check(Digests, properties=["converges"], strategy="exact")
    results = check(Digests, strategy="auto").properties
    assert results["converges"].verdict.name == "holds"
    assert results["can_converge"].verdict.why == NeedsCapacity("net")


class Floods(Digests):
    converges = can_converge = None

    @action(a=Int(0, 2), fair="weak", fair_per=("a",))
    def gossip(self, a):
        for b in range(100):
            self.net.send(self.Digest(a=a, b=b))

    @reachable
    def knows(self):
        return self.known == 2

    @eventually
    def forgets(self):
        return self.known > 2


def test_a_run_with_more_messages_than_the_kernel_holds_is_no_violation():
    check(Floods, properties=["knows"], strategy="cover").assert_holds()
    check(Floods, properties=["forgets"], strategy="cover").assert_violates("forgets")
    assert simulate(Floods, properties=["knows"], seed=1, walks=20).verdict.why == RunHasTooManyMessages()


def test_a_large_network_that_is_read_needs_a_capacity():
    class Reads(Digests):
        def gossip(self):
            require(len(self.net) == 0)
            self.net.send(self.Digest(a=self.known, b=0))

    with pytest.raises(LoadError, match="gossip reads"):
        check(Reads, strategy="auto")
