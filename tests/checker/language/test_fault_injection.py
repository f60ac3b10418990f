"""Tests for `with_faults()`: crashes, partitions, message loss and duplication, and invalid fault specifications."""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Party,
    action,
    check,
    eventually,
    invariant,
    process,
    receive,
    require,
    with_faults,
)
from quorate.data.errors import ParameterError, UsageError
from quorate.data.verdict import Holds, Violated
from quorate_models.raft_election import RaftElection


@invariant
def counted_what_was_sent(m):
    """Nobody has heard more than was said."""
    return all(m.heard[j] <= m.said[i] for i in m.Peer for j in m.Peer if i != j)


@eventually
def all_heard(m):
    return all(m.heard[j] == 1 for j in m.Peer)


class Talk(Model):
    """Two peers tell each other something once."""

    Peer = Node(2)
    Word = Message(src=Peer, dst=Peer)
    said = Map(Peer, Int(0, 1), init=0, durable=True)
    heard = Map(Peer, Int(0, 3), init=0)
    network = Network(Word, duplicates=False, capacity=3)
    properties = [counted_what_was_sent]

    @action(i=Peer, j=Peer, fair="weak", fair_per=("i",))
    def say(self, i, j):
        require(i != j and self.said[i] == 0)
        self.said[i] = 1
        self.network.send(self.Word(src=i, dst=j))

    @receive(Word, fair="weak")
    def hear(self, m):
        self.heard[m.dst] += 1


class Queued(Talk):
    """The same over ordered links."""

    network = Network(Talk.Word, order="fifo", capacity=2)


def states_of(model):
    """Return all reachable states, computed in Python without the compiler."""
    seen = set(model.initial_states())
    todo = list(seen)
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    return seen


@pytest.mark.slow_after_first
@pytest.mark.parametrize("base", [Talk, Queued])
@pytest.mark.parametrize(
    "faults",
    [{"crash": 1}, {"partition": 1}, {"loss": 1}, {"duplication": 1}, {"crash": 2, "loss": 1, "partition": 1}],
    ids=lambda faults: "+".join(faults),
)
def test_compiled_and_python_searches_agree_on_state_count(base, faults):
    model = with_faults(base, **faults)()
    states = states_of(model)
    assert len(states) > len(states_of(base()))
    assert check(model, keep_going=True).states.distinct == len(states)


def test_crash_resets_only_volatile_state_of_the_crashed_node():
    model = with_faults(Talk, crash=1)()
    crashes = [
        (model.at(state), model.at(step.state), step.arguments["i"])
        for state in states_of(model)
        for step in model.successors(state)
        if step.action == "crash"
    ]
    assert any(old.heard[i] > 0 for old, _, i in crashes)
    for old, new, i in crashes:
        assert new.heard[i] == 0
        assert all(new.heard[j] == old.heard[j] for j in new.Peer if j != i)
        assert new.said == old.said
        assert i not in old.down
        assert i in new.down


def test_crashed_node_takes_no_steps_until_restart():
    model = with_faults(Talk, crash=1)()
    acting = [
        (model.at(state), step)
        for state in states_of(model)
        for step in model.successors(state)
        if step.action in ("say", "hear")
    ]
    assert acting
    for view, step in acting:
        node = step.arguments["i"] if step.action == "say" else step.arguments["m"].dst
        assert node not in view.down
    assert any(step.action == "restart" for state in states_of(model) for step in model.successors(state))


@pytest.mark.parametrize("budget", [1, 2, 3])
def test_crash_count_reaches_but_never_exceeds_the_budget(budget):
    model = with_faults(Talk, crash=budget)()
    assert {model.at(state).crashed for state in states_of(model)} == set(range(budget + 1))


def test_fault_budgets_are_model_parameters():
    model = with_faults(Talk, crash=2, loss=1)
    assert model()._meta.parameter_values == {"crashes": 2, "losses": 1}
    assert len(states_of(model(crashes=0, losses=0))) == len(states_of(Talk()))


def test_partition_blocks_messages_between_its_sides():
    model = with_faults(Talk, partition=1)()
    received = [
        (model.at(state), step.arguments["m"])
        for state in states_of(model)
        for step in model.successors(state)
        if step.action == "hear"
    ]
    assert received
    assert all((m.src in view.away) == (m.dst in view.away) for view, m in received)


@pytest.mark.parametrize("base", [Talk, Queued])
def test_duplication_adds_a_delivery_and_loss_does_not(base):
    max_deliveries = {
        fault: max(sum(model.at(state).heard.values()) for state in states_of(model))
        for fault in ("loss", "duplication")
        for model in [with_faults(base, **{fault: 1})()]
    }
    assert max_deliveries == {"loss": 2, "duplication": 3}
    assert isinstance(check(with_faults(base, duplication=1)()).verdict, Violated)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("faults", "holds"), [({}, True), ({"partition": 1}, True), ({"loss": 1}, False), ({"crash": 1}, False)]
)
def test_eventual_delivery_survives_partition_but_not_loss_or_crash(faults, holds):
    """Fairness heals a partition, but a lost message is not resent and a crash erases the record of a delivery."""

    class Patient(Talk):
        properties = [all_heard]

    result = check(with_faults(Patient, **faults)())
    assert isinstance(result.verdict, Holds) == holds
    assert isinstance(result.verdict, Violated) != holds


class ForgottenVote(RaftElection):
    """A vote is not written down before it is given (against Ongaro & Ousterhout, figure 2: persistent state)."""

    voted_for = Map(RaftElection.Server, Option(RaftElection.Server), init=None)


@pytest.mark.slow
def test_raft_with_volatile_vote_violates_election_safety_after_crash():
    """Two leaders in one term require a server to vote twice, which happens only if a crash erases its vote."""
    assert not isinstance(check(ForgottenVote(max_term=1)).verdict, Violated)
    assert not isinstance(check(with_faults(RaftElection, crash=1)(max_term=1)).verdict, Violated)
    # Select the invariant, because a step invariant would detect the lost vote first.
    options = {"properties": ["election_safety"]}
    result = check(with_faults(ForgottenVote, crash=1)(max_term=1), **options)
    assert isinstance(result.verdict, Violated)
    assert result.verdict.trace.property == "election_safety"
    assert "crash" in [step.action for step in result.verdict.trace.steps]


def test_subclass_can_override_an_injected_fault_action():
    class Careful(with_faults(Talk, crash=1)):
        """Only the first crash matters."""

        def crash(self, i):
            require(self.said[i] == 1)
            super().crash(i)

    assert len(states_of(Careful())) < len(states_of(with_faults(Talk, crash=1)()))


def test_with_faults_without_arguments_returns_the_same_class():
    assert with_faults(Talk) is Talk


class Stateless(Model):
    """Nothing in it is durable."""

    N = Node(2)
    x = Map(N, Bool(), init=False)

    @action(i=N)
    def flip(self, i):
        self.x[i] = not self.x[i]


class Scattered(Stateless):
    """A volatile variable that begins with other values at other nodes."""

    kept = Map(Stateless.N, Bool(), init=False, durable=True)
    x = Map(Stateless.N, Bool(), init=...)


class Taken(Talk):
    """It has a name that a fault needs."""

    down = Bool(init=False)


class AllSent(Talk):
    """Its network keeps every message."""

    network = Network(Talk.Word)


@pytest.mark.parametrize(
    ("model", "faults", "error"),
    [
        (Talk, {"crahs": 1}, ParameterError),
        (Talk, {"crash": 0}, ParameterError),
        (Talk, {"crash": 17}, ParameterError),
        (Stateless, {"crash(M)": 1}, ParameterError),
        (Stateless, {"loss(N)": 1}, ParameterError),
        (Stateless, {"crash(N)": 1, "crash": 1}, ParameterError),
        (Stateless, {"loss": 1}, UsageError),
        (Scattered, {"crash": 1}, UsageError),
        (Taken, {"crash": 1}, UsageError),
        (AllSent, {"loss": 1}, UsageError),
        (AllSent, {"duplication": 1}, UsageError),
    ],
)
def test_invalid_or_inapplicable_fault_is_rejected(model, faults, error):
    with pytest.raises(error):
        with_faults(model, **faults)


class Refunds(Model):
    """A server marks an order as refunded in the database, and then asks the provider for the refund. The database was
    once marked as durable, and then it was orders that crashed, and servers never did."""

    Order = Node(2)
    Server = Node(2)
    refunded = Map(Order, Bool(), init=False, durable=True)
    money_back = Map(Order, Bool(), init=False, durable=True)
    busy = Map(Server, Option(Order), init=None)

    @action(s=Server, o=Order)
    def cancel(self, s, o):
        require(not self.refunded[o] and self.busy[s] is None)
        self.refunded[o] = True
        self.busy[s] = o

    @action(s=Server)
    def pay_back(self, s):
        require(self.busy[s] is not None)
        self.money_back[self.busy[s]] = True
        self.busy[s] = None

    @invariant
    def nobody_is_forgotten(self):
        return all(
            self.money_back[o] or any(self.busy[s] == o for s in self.Server) for o in self.Order if self.refunded[o]
        )


class NothingSaved(Refunds):
    """Nobody says what is on a disk."""

    refunded = Map(Refunds.Order, Bool(), init=False)
    money_back = Map(Refunds.Order, Bool(), init=False)


class Expiring(Refunds):
    """Orders take steps, too."""

    @action(o=Refunds.Order)
    def expire(self, o):
        require(not self.refunded[o])
        self.refunded[o] = self.money_back[o] = True


@pytest.mark.parametrize("model", [Refunds, NothingSaved])
def test_crashes_default_to_the_node_type_that_takes_steps(model):
    result = check(with_faults(model, crash=1))
    assert result.failing == "Server"
    assert [step.action for step in result.trace[1:]] == ["cancel", "crash"]
    assert result.trace[2].arguments["i"] in ("s1", "s2")


def test_ambiguous_crash_requires_an_explicit_node_type():
    with pytest.raises(UsageError) as caught:
        with_faults(Expiring, crash=1)
    assert caught.value.hint == "write crash(Order)=1"
    for faults in ({"crash": {"Server": 1}}, {"crash(Server)": 1}):
        assert not check(with_faults(Expiring, **faults))
    assert check(with_faults(Expiring, crash={"Order": 1}))


class Shipping(Model):
    """One process works on orders, and belongs to no node."""

    Order = Node(2)
    shipped = Map(Order, Bool(), init=False)

    @action(o=Order)
    def recall(self, o):
        self.shipped[o] = False

    @process
    def ship(self):
        while True:
            o = yield "pack", self.Order
            self.shipped[o] = True


def test_crash_with_a_nodeless_process_requires_an_explicit_node_type():
    # Regression test: an Order was chosen to crash, which reset its `shipped` flag.
    with pytest.raises(UsageError) as refused:
        with_faults(Shipping, crash=1)()
    assert "@process(w=Worker)" in refused.value.hint
    assert with_faults(Shipping, crash={"Order": 1})()._meta.actions


class Locks(Model):
    """A service grants a lock to a client."""

    Client = Node(1)
    service = Party()
    Grant = Message(src=service, dst=Client)
    network = Network(Grant)
    held = Map(Client, Bool(), init=False)

    @action(s=service, c=Client)
    def grant(self, s, c):
        self.network.send(self.Grant(src=s, dst=c))

    @receive(Grant)
    def hold(self, m):
        self.held[m.dst] = True


def test_party_action_stays_enabled_when_its_node_argument_is_down():
    # Regression test: `grant` was disabled for a crashed client, so those executions were never explored.
    model = with_faults(Locks, crash=1)()
    [start] = model.initial_states()
    [down] = [step.state for step in model.successors(start) if step.action == "crash"]
    assert {step.action for step in model.successors(down)} == {"grant", "restart"}
    # Three phases (before crash, down, restarted), each granted or not, plus held in the two phases that are up.
    assert check(model).states.distinct == 3 + 3 + 2
