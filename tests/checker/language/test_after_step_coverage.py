"""`@after_step` misses no step, and a crash keeps its records. The oracle is the model with the rule written out.

Regression: version 2.0.0 skipped the steps without a node and the handlers without `dst`, and a crash reset records.
"""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Timer,
    action,
    after_step,
    check,
    init,
    invariant,
    process,
    prove,
    receive,
    require,
    with_faults,
)
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError, UsageError
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = pytest.mark.never_sampled


def steps(model, name):
    """Return the (state, next state) pairs of an action, from the states that at most two steps reach."""
    states, pairs = model.initial_states(), []
    for _ in range(3):
        taken = [(state, step) for state in states for step in model.successors(state)]
        pairs += [(state, step.state) for state, step in taken if step.action == name]
        states = list(dict.fromkeys(step.state for _, step in taken))
    assert pairs
    return pairs


def runs_per_node(model, name):
    """Return how often a step of an action calls `record`, for the nodes in ascending order of that count."""
    [counts] = {tuple(sorted(new["runs"][i] - old["runs"][i] for i in old["runs"])) for old, new in steps(model, name)}
    return counts


def refusal(load):
    with pytest.raises(LoadError) as refused:
        load()
    [error] = refused.value.diagnostics
    assert error.code == "Q620"
    return error.message


class Watch(Model):
    Server = Node(2)
    Client = Node(1)
    Note = Message(src=Server, dst=Client)
    Ping = Message()
    network = Network(Note, Ping, duplicates=False, capacity=4)
    now = Int(0, 3, init=0)
    unread = Int(0, 3, init=0)
    is_dirty = Bool(init=False)
    session = Map(Client, Bool(), init=False)
    lease = Map(Server, Timer(3), init=3)
    runs = Map(Server, Int(0, 3), init=0)

    @after_step(i=Server)
    def record(self, i):
        self.runs[i] += 1
        self.is_dirty = self.now > 0 or self.lease[i] == 0 or any(self.session.values())

    def bump(self):
        self.now += 1

    @action
    def advance(self):
        self.bump()

    @action
    def copy(self):
        self.unread = self.now

    @action
    def clean(self):
        self.is_dirty = False

    @action(c=Client)
    def connect(self, c):
        self.session[c] = True

    @action(i=Server, c=Client)
    def notify(self, i, c):
        self.network.send(self.Note(i, c))
        self.network.send(self.Ping())

    @receive(Note)
    def on_note(self, m):
        self.now += 1

    @receive(Ping)
    def on_ping(self, m):
        pass

    @process
    def clock(self):
        yield "wind"
        self.now += 1


class ReadsNetwork(Watch):
    def record(self, i):
        self.runs[i] += 1
        self.is_dirty = len(self.network) > 0


@pytest.mark.parametrize(
    ("model", "faults", "name", "expected"),
    [
        *((Watch, {}, name, (1, 1)) for name in ("advance", "tick", "connect", "on_note", "wind")),
        *((Watch, {}, name, (0, 0)) for name in ("copy", "clean", "on_ping")),
        (Watch, {}, "notify", (0, 1)),
        (Watch, {"crash": {"Client": 1}}, "crash", (1, 1)),
        (Watch, {"crash": {"Client": 1}}, "restart", (0, 0)),
        (Watch, {"loss": 1}, "lose_note", (0, 0)),
        (ReadsNetwork, {"loss": 1}, "lose_note", (1, 1)),
        (ReadsNetwork, {}, "on_ping", (1, 1)),
        (ReadsNetwork, {}, "advance", (0, 0)),
    ],
)
def test_a_step_without_the_node_runs_the_method_for_all_if_it_writes_what_that_reads(model, faults, name, expected):
    faulty = with_faults(model, **faults)()
    assert runs_per_node(faulty, name) == expected
    compile_model(faulty)


def test_the_method_cannot_read_a_network_whose_losses_it_would_miss():
    class Lossy(ReadsNetwork):
        network = Network(Watch.Note, Watch.Ping, loss=True)

    assert "loss=True" in refusal(Lossy)


def test_the_method_sees_the_writes_of_an_earlier_one_for_another_type():
    class Relayed(Watch):
        saw_dirt = Map(Watch.Client, Bool(), init=False)

        @after_step(c=Watch.Client)
        def relay(self, c):
            self.saw_dirt[c] = self.is_dirty

    assert all(all(new["saw_dirt"].values()) for _, new in steps(Relayed(), "advance"))


class Lease(Model):
    Server = Node(2)
    now = Int(0, 2, init=0)
    leads = Map(Server, Bool(), init=False)
    led_at = Map(Server, Int(0, 2), init=0)

    @action
    def advance(self):
        require(self.now < 2)
        self.now += 1

    @action(i=Server)
    def win(self, i):
        self.leads[i] = True

    @after_step(i=Server)
    def record(self, i):
        if self.leads[i]:
            self.led_at[i] = self.now

    @invariant
    def is_current(self):
        return all(self.led_at[i] == self.now for i in self.Server if self.leads[i])


@pytest.mark.slow
def test_the_loop_over_the_nodes_is_symmetric_and_provable():
    assert not any(find_asymmetries(compile_model(Lease())).values())
    assert prove(Lease, workers=1, lemma_time=0).unbounded == ("Server",)


@pytest.mark.parametrize("fields", [{"to": Lease.Server}, {"dst": Lease.Server | None}, {"src": Lease.Server}])
@pytest.mark.parametrize("is_union", [False, True])
def test_a_handler_whose_receiver_is_unclear_is_refused(fields, is_union):
    class Granting(Lease):
        Grant = Message(**fields)
        Revoke = Message(dst=Lease.Server)
        network = Network(Grant, Revoke)

        @receive(Grant | Revoke if is_union else Grant)
        def on_grant(self, m):
            pass

    assert "Grant has no dst" in refusal(Granting)


def leaders(**durability):
    class Leaders(Model):
        Server = Node(2)
        leads = Map(Server, Bool(), init=False)
        has_led = Map(Server, Bool(), init=False, **durability)

        @action(i=Server)
        def win(self, i):
            require(not any(self.leads.values()))
            self.leads[i] = True

        @after_step(i=Server)
        def record(self, i):
            self.has_led[i] = self.has_led[i] or self.leads[i]

        @invariant
        def one_leader_ever(self):
            return sum(self.has_led.values()) <= 1

    return Leaders


def with_reader(model):
    class Reader(model):
        def win(self, i):
            require(not self.has_led[i])
            super().win(i)

    return Reader


def with_writer(model):
    class Writer(model):
        @action(i=model.Server)
        def forget(self, i):
            self.has_led[i] = False

    return Writer


def with_direct_call(model):
    class Caller(model):
        def win(self, i):
            super().win(i)
            self.record(i)

    return Caller


def with_alias(model):
    class Aliasing(model):
        def record(self, i):
            records = self.has_led
            records[i] = records[i] or self.leads[i]

    return Aliasing


@pytest.mark.parametrize(
    ("model", "survives"),
    [
        (leaders(), True),
        (with_direct_call(leaders()), True),
        (with_alias(leaders()), True),
        (leaders(durable=False), False),
        (with_writer(leaders()), False),
        (with_reader(leaders(durable=True)), True),
        (with_reader(leaders(durable=False)), False),
    ],
)
def test_a_crash_keeps_a_record_unless_it_is_declared_volatile(model, survives):
    crashes = steps(with_faults(model, crash=1)(), "crash")
    assert all(old["has_led"] == new["has_led"] for old, new in crashes) == survives


def test_a_second_leader_after_a_crash_is_found():
    trace = check(with_faults(leaders(), crash=1)).trace
    assert [step.action for step in trace.steps[1:]] == ["win", "crash", "win"]


def test_a_record_that_an_action_reads_needs_a_declaration_only_with_crashes():
    with_faults(with_reader(leaders()), partition=1)()
    assert "has_led" in refusal(lambda: with_faults(with_reader(leaders()), crash=1))
    assert "has_led" in refusal(with_reader(with_faults(leaders(), crash=1)))


def test_a_variable_that_init_sets_is_not_taken_for_a_record():
    """A write through a local could be to any variable that the method names."""

    base = leaders()

    class Tokens(base):
        token = Map(base.Server, Bool(), init=False)

        @init
        def start(self):
            for i in self.Server:
                self.token[i] = True

        def record(self, i):
            records = self.has_led
            records[i] = self.token[i]

    assert "token" in refusal(lambda: with_faults(Tokens, crash=1))


def test_a_subclass_cannot_change_what_an_inherited_crash_keeps():
    with pytest.raises(UsageError, match="has_led survives"):
        with_writer(with_faults(leaders(), crash=1))()


def test_a_method_that_is_added_after_the_faults_follows_an_action_that_is_also_a_helper():
    class Pair(Model):
        Server = Node(2)
        leads = Map(Server, Bool(), init=False)

        @action(i=Server)
        def win(self, i):
            self.leads[i] = True

        @action
        def elect_all(self):
            for i in self.Server:
                self.win(i)

    class Counted(with_faults(Pair, crash=1)):
        runs = Map(Pair.Server, Int(0, 3), init=0)

        @after_step(i=Pair.Server)
        def record(self, i):
            self.runs[i] += 1

    assert runs_per_node(Counted(), "win") == (0, 1)
