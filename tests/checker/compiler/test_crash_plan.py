"""The steps that an injected crash interrupts, and those that stay atomic and are named in the verdict.

Version 2.0.0 passed every model that replies before it saves, because it interrupted no step.
"""

import pytest

from quorate import (
    Bool,
    History,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    after_step,
    always_eventually,
    check,
    invariant,
    process,
    prove,
    receive,
    require,
    title,
    with_faults,
    within,
)
from quorate.data.errors import Exit
from quorate.data.proof_scope import AtomicSteps

pytestmark = pytest.mark.never_sampled


class RepliesFirst(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Ack = Message(src=N)
    network = Network(Ack)
    saved = Map(N, Bool(), init=False, durable=True)
    cached = Map(N, Bool(), init=False)

    @action(n=N)
    def store(self, n):
        require(not self.saved[n])
        title(self, "stores")
        self.network.send(self.Ack(n))
        self.finish(n)

    def finish(self, n):
        self.saved[n] = True

    @invariant
    def acked_is_saved(self):
        return all(self.saved[m.src] for m in self.network)


class SavesFirst(RepliesFirst):
    def store(self, n):
        self.saved[n] = True
        self.network.send(self.Ack(n))
        self.cached[n] = True


class RepliesInOtherBranch(RepliesFirst):
    def store(self, n):
        if self.saved[n]:
            self.network.send(self.Ack(n))
            return
        self.saved[n] = True


class WritesShared(RepliesFirst):
    stored = Set(RepliesFirst.N, init=set())

    def finish(self, n):
        super().finish(n)
        self.stored.add(n)


class WritesHistory(RepliesFirst):
    stored = History(Map(RepliesFirst.N, Bool(), init=False))

    def finish(self, n):
        super().finish(n)
        self.stored[n] = True


class WritesOtherNodes(RepliesFirst):
    def finish(self, n):
        super().finish(n)
        for j in self.N:
            self.cached[j] = False


class RequiresLate(RepliesFirst):
    def finish(self, n):
        require(not self.cached[n])
        super().finish(n)


class BoundsLate(RepliesFirst):
    def finish(self, n):
        super().finish(n)
        within(len(self.network) <= 2)


class RunsInPython(RepliesFirst):
    def finish(self, n):
        try:
            super().finish(n)
        finally:
            self.cached[n] = True


class SendsToSet(RepliesFirst):
    def store(self, n):
        for j in {j for j in self.N if j == n or self.saved[j]}:
            self.network.send(self.Ack(j))
        self.finish(n)


class Broadcasts(RepliesFirst):
    told = Map(RepliesFirst.N, Bool(), init=False, durable=True)

    def store(self, n):
        self.saved[n] = True
        for j in self.N:
            if self.saved[j]:
                self.network.send(self.Ack(j))
        self.told[n] = True


def crashing(model, **parameters):
    return with_faults(model, crash=1)(**parameters)


def interruptions(model):
    return [action.name for action in model._meta.actions if action.name.startswith("crash_in_")]


@pytest.mark.slow
@pytest.mark.parametrize("strategy", ["exact", "cover"])
def test_reply_before_the_save_is_found(strategy):
    result = check(crashing(RepliesFirst), strategy=strategy).assert_violates("acked_is_saved")
    step = result.trace.steps[-1]
    assert (step.action, step.failure, step.title) == ("crash_in_store", "crash", "")
    assert step.state["down"] == {"#set": [step.node]}


@pytest.mark.slow
@pytest.mark.parametrize("model", [SavesFirst, RepliesInOtherBranch])
def test_step_without_a_late_durable_write_needs_no_interruption(model):
    assert not interruptions(crashing(model))
    assert not check(crashing(model)).assert_holds().atomic_steps


@pytest.mark.slow
@pytest.mark.parametrize(
    "model", [WritesShared, WritesHistory, WritesOtherNodes, RequiresLate, BoundsLate, RunsInPython, SendsToSet]
)
def test_step_that_cannot_be_interrupted_stays_atomic_and_is_named(model):
    result = check(crashing(model)).assert_holds()
    assert result.atomic_steps == AtomicSteps(("store",))
    assert "no crash interrupts store" in " ".join(str(result).split())


@pytest.mark.slow
@pytest.mark.parametrize("is_durable", [False, True])
def test_step_of_a_process_is_interrupted_unless_the_process_is_durable(is_durable):
    class Worker(SavesFirst):
        @process(n=SavesFirst.N, durable=is_durable)
        def run(self, n):
            yield "start"
            self.network.send(self.Ack(n))
            self.saved[n] = True

    result = check(crashing(Worker))
    assert result.exit_code == (Exit.HOLDS if is_durable else Exit.SAFETY)
    assert result.atomic_steps.names == (("start",) if is_durable else ())


@pytest.mark.slow
def test_parameter_decides_for_each_instance():
    class Switched(RepliesFirst):
        saves_first = Param(True)

        def store(self, n):
            if self.saves_first:
                self.saved[n] = True
            self.network.send(self.Ack(n))
            if not self.saves_first:
                self.saved[n] = True

    check(crashing(Switched)).assert_holds()
    check(crashing(Switched, saves_first=False)).assert_violates("acked_is_saved")


@pytest.mark.slow
def test_subclass_of_the_faulty_model_is_interrupted_in_its_own_code():
    class Swapped(with_faults(SavesFirst, crash=1)):
        def store(self, n):
            require(n not in self.down)
            self.network.send(self.Ack(n))
            self.saved[n] = True

    check(Swapped).assert_violates("acked_is_saved")


@pytest.mark.slow
def test_after_step_that_a_subclass_adds_keeps_the_step_atomic():
    class Recorded(with_faults(RepliesFirst, crash=1)):
        was_saved = Map(RepliesFirst.N, Bool(), init=False, durable=True)

        @after_step(n=RepliesFirst.N)
        def record(self, n):
            self.was_saved[n] = self.saved[n]

    assert Recorded()._meta.atomic_steps.names == ("store",)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "is_reliable"),
    [
        ({}, False),
        ({"loss": True}, False),
        ({"loss": False}, True),
        ({"duplicates": False}, True),
        ({"duplicates": False, "loss": True}, False),
        ({"order": "fifo"}, True),
        ({"order": "fifo", "duplicates": True}, True),
    ],
)
@pytest.mark.parametrize("strategy", ["exact", "cover"])
def test_handler_is_interrupted_on_every_network(options, is_reliable, strategy):
    class Echo(Model):
        N = Node(2)
        Put = Message(src=N, dst=N)
        Ack = Message(src=N, dst=N)
        network = Network(Put, Ack, **options)
        asked = Map(N, Bool(), init=False, durable=True)
        saved = Map(N, Bool(), init=False, durable=True)
        acked = Map(N, Set(N), init=set())

        @action(n=N, j=N)
        def put(self, n, j):
            require(not self.asked[n] and n != j)
            self.asked[n] = True
            self.network.send(self.Put(n, j))

        @receive(Put)
        def on_put(self, m):
            self.network.send(self.Ack(m.dst, m.src))
            self.saved[m.dst] = True

        @receive(Ack)
        def on_ack(self, m):
            self.acked[m.dst].add(m.src)

        @invariant
        def acked_is_saved(self):
            return all(self.saved[j] for n in self.N for j in self.acked[n])

    result = check(crashing(Echo), strategy=strategy).assert_violates("acked_is_saved")
    assert result.atomic_steps.is_all == is_reliable


@pytest.mark.slow
def test_interruption_can_violate_liveness_and_is_not_fair():
    class SendsOnce(RepliesFirst):
        acked_is_saved = None

        @action(n=RepliesFirst.N, fair="weak", fair_per=("n",))
        def store(self, n):
            require(self.Ack(n) not in self.network)
            self.network.send(self.Ack(n))
            self.saved[n] = True

    class Settles(with_faults(SendsOnce, crash=1)):
        @always_eventually
        def saves(self):
            return all(self.saved[n] or n in self.down for n in self.N)

    result = check(Settles).assert_violates("saves")
    assert "crash_in_store" in [step.action for step in result.trace.steps]


@pytest.mark.slow
def test_scenario_can_name_an_interruption():
    assert check(crashing(RepliesFirst), along="crash_in_store").exit_code == Exit.SAFETY


@pytest.mark.slow
def test_proof_covers_interruptions_or_names_the_atomic_steps():
    class SavesTwice(SavesFirst):
        cached = Map(SavesFirst.N, Int(0, 1), init=0, durable=True)

        def store(self, n):
            self.saved[n] = True
            self.network.send(self.Ack(n))
            self.cached[n] = 1

    assert prove(crashing(RepliesFirst)).exit_code == Exit.SAFETY
    assert interruptions(crashing(SavesTwice))
    assert "nodes" in prove(crashing(SavesTwice), for_any=["nodes"]).scope.names
    assert prove(crashing(WritesShared), for_any=["nodes"]).atomic_steps.names == ("store",)


@pytest.mark.slow
def test_proof_for_any_size_assumes_no_more_than_it_names():
    assert interruptions(crashing(Broadcasts))
    result = prove(crashing(Broadcasts), for_any=["nodes"])
    assert result
    assert not result.scope.free


@pytest.mark.slow
def test_own_restart_stays_an_ordinary_action():
    class Restarts(SavesFirst):
        @action(n=SavesFirst.N)
        def restart(self, n):
            self.cached[n] = False

    model = crashing(Restarts, nodes=1)
    assert "restart" not in model.fault_actions
    assert model.fault_actions["restart_after_crash"] == "restart"
    # Unsaved, cached or only saved before the crash and after the restart (6); unsaved or saved while down (2).
    assert check(model).states.distinct == 8
