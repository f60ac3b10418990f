"""The bound `Network(late=N)`, and the search that does not store its transient states. Counts are derived by hand."""

from dataclasses import replace

import pytest

from quorate import (
    Bool,
    Bound,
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
    prove,
    receive,
    require,
    with_faults,
    within,
)  # fmt: skip
from quorate.analyses.disk_search.key_mismatch import describe_mismatch
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.prove.parameterized.late_capacity import may_overflow_despite_late
from quorate.analyses.prove.parameterized.parametric_model import parameterize_build
from quorate.compiler.build import ModelBuild
from quorate.data.errors import DeclarationError, LoadError, ParameterError
from quorate.data.reasons.coverage_warnings import StuckMessages
from quorate.search.verdicts import is_network_full


class Call(Model):
    late = Bound(0, minimum=0)
    clients = Param(1, minimum=1)
    Client = Node(clients)
    Ask = Message(src=Client)
    Reply = Message(dst=Client)
    served = Set(Client, init=set())
    done = Set(Client, init=set())
    network = Network(Ask | Reply, duplicates=False, loss=True, capacity=late + 1, late=late)

    @action(c=Client)
    def ask(self, c):
        require(c not in self.done)
        self.network.send(self.Ask(src=c))

    @receive(Ask)
    def serve(self, m):
        self.served.add(m.src)
        self.network.send(self.Reply(dst=m.src))

    @receive(Reply)
    def finish(self, m):
        self.done.add(m.dst)

    @receive(Ask | Reply)
    def duplicate(self, m):
        within(len(self.network) < self.late)
        self.network.send(m)
        self.network.send(m)

    @invariant
    def served_first(self):
        replies = all(m.dst in self.served for m in self.network.of(self.Reply))
        return replies and all(c in self.served for c in self.done)


class OneShot(Model):
    Ping = Message(value=Bool())
    sent = Bool(init=False)
    ready = Bool(init=True)
    network = Network(Ping, duplicates=False, capacity=1, late=0)

    @action(fair="weak")
    def send(self):
        require(not self.sent)
        self.sent = True
        self.network.send(self.Ping(value=True))

    @receive(Ping, fair="weak")
    def hear(self, m):
        require(self.ready)

    @invariant
    def sent_first(self):
        return self.sent or len(self.network) == 0


def test_only_states_with_an_empty_network_are_stored():
    # Nothing has happened, the reply was lost, or the call is complete.
    result = check(Call)
    assert result.states.distinct == 3
    assert "late=late" in [cut.condition for cut in result.cuts]
    assert "network" not in result.unchanged
    assert all(row.generated for row in result.actions if row.name != "duplicate")


def test_a_model_that_respects_the_bound_holds_unconditionally():
    assert check(OneShot).verdict.name == "holds"


@pytest.mark.slow
def test_a_message_that_no_handler_accepts_is_a_warning_and_no_deadlock(tmp_path):
    class Unready(OneShot):
        ready = Bool(init=False)

        @action
        def toggle(self):
            self.ready = not self.ready

    for options in ({}, {"store": tmp_path / "store"}):
        result = check(Unready, deadlock=True, **options)
        assert result.verdict.name == "holds within bounds"
        assert any(isinstance(warning, StuckMessages) for warning in result.suspicions)


@pytest.mark.slow
def test_an_action_that_sends_nothing_is_pruned_too():
    class Impatient(OneShot):
        waited = Int(0, 1, init=0)

        @action
        def wait(self):
            require(len(self.network) > 0)
            self.waited = 1

        @invariant
        def never_waits(self):
            return self.waited == 0

    result = check(Impatient)
    assert [cut.condition for cut in result.verdict.cuts] == ["late=0"]


@pytest.mark.slow
def test_other_searches_store_the_transient_states(tmp_path):
    class Live(OneShot):
        @eventually
        def delivered(self):
            return self.sent and len(self.network) == 0

    assert check(OneShot).states.distinct == 2
    results = check(Live), check(OneShot, audit=True), check(OneShot, store=tmp_path / "store")
    assert [(result.verdict.name, result.states.distinct) for result in results] == [("holds", 3)] * 3


@pytest.mark.slow
def test_derived_models_keep_the_bound():
    faulty = with_faults(Call, crash=1)
    results = check(faulty), check(faulty, audit=True), check(Call, along="ask(c1), serve(...), ...")
    for result in (*results, check(Call, reduce=True)):
        assert result.verdict.name == "holds within bounds"
        assert "late=late" in [cut.condition for cut in result.cuts]


@pytest.mark.slow
def test_a_proof_for_any_late_ignores_the_bound():
    class Overtaking(Call):
        @invariant
        def one_in_transit(self):
            return all(self.network.count(m) <= 1 for m in self.network.of(self.Ask))

    assert check(Overtaking).verdict.name == "holds within bounds"
    assert (
        prove(Overtaking, for_any=["late"], properties=["one_in_transit"], generalize=False).verdict.name == "violated"
    )
    proof = prove(Call, for_any=["late", "clients"], generalize=False)
    assert proof.verdict.name == "proved"
    assert not proof.possible_failures


class Burst(Call):
    @action(c=Call.Client)
    def ask_twice(self, c):
        require(c in self.done)
        self.network.send(self.Ask(src=c))
        self.network.send(self.Ask(src=c))


@pytest.mark.slow
@pytest.mark.never_sampled
def test_a_proof_for_any_late_does_not_hide_an_overflow():
    proof = prove(Burst, for_any=["late"], workers=1, generalize=False)
    assert proof.verdict.name == "violated"
    assert is_network_full(proof.verdict.trace)


def test_sends_are_compared_with_the_capacity_beyond_late():
    class Senders(Burst):
        @action(c=Call.Client)
        def either(self, c):
            if c in self.done:
                self.network.send(self.Ask(src=c))
                return
            self.network.send(self.Reply(dst=c))

        def maybe_ask(self, c):
            if c in self.done:
                self.network.send(self.Ask(src=c))
                return

        @action(c=Call.Client)
        def after_return(self, c):
            self.maybe_ask(c)
            self.network.send(self.Reply(dst=c))

        @action
        def broadcast(self):
            for c in self.Client:
                self.network.send(self.Ask(src=c))

        @action
        def first_only(self):
            for c in self.Client:
                self.network.send(self.Ask(src=c))
                break

        @receive(Call.Ask)
        def off_by_one(self, m):
            within(len(self.network) <= self.late)
            self.network.send(m)
            self.network.send(m)

    build, _ = parameterize_build(ModelBuild(with_faults(Senders, duplication=1)()), ("late", "clients"))
    system = build.system(())
    overflowing = {
        action.name
        for action in system.actions
        if may_overflow_despite_late(build.model, [replace(system, actions=(action,))], "network", ["late"])
    }
    assert overflowing == {"ask_twice", "after_return", "broadcast", "off_by_one"}


def test_the_resume_key_depends_on_a_literal_late():
    def key(limit):
        class Edited(OneShot):
            network = Network(OneShot.Ping, duplicates=False, capacity=2, late=limit)

        return compute_resume_key(Edited(), ModelBuild(Edited()).system(()), (), {})

    assert describe_mismatch(key(0), key(0)) is None
    assert "was edited" in describe_mismatch(key(0), key(1))
    assert "was edited" in describe_mismatch(key(0), key(None))


def test_the_loss_step_cannot_be_overridden():
    class Override(Call):
        def lose_network(self, m):
            super().lose_network(m)

    class Helper(Call):
        def lose_network(self):
            self.served = set()

        @action
        def outage(self):
            self.lose_network()

    class Predicate(Call):
        def lose_network(self):
            return len(self.network) == 0

        properties = [eventually(lose_network)]

    class Reliable(OneShot):
        def lose_network(self, m):
            pass

    with pytest.raises(LoadError) as raised:
        Override()
    assert "cannot be overridden" in raised.value.diagnostics[0].message
    assert all(model().initial_states() for model in (Helper, Predicate, Reliable))


def test_invalid_declarations_are_refused():
    with pytest.raises(DeclarationError, match="default network"):
        Network(Call.Ask, late=1)

    class TwoNetworks(OneShot):
        other = Network(OneShot.Ping)

    class Negative(OneShot):
        network = Network(OneShot.Ping, duplicates=False, capacity=1, late=-1)

    with pytest.raises(LoadError) as raised:
        TwoNetworks()
    assert raised.value.diagnostics[0].code == "Q009"
    with pytest.raises(ParameterError, match="negative"):
        Negative()
