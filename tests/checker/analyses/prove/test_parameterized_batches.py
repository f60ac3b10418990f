"""Parameterized proofs about messages that carry a sequence of any length, and about capacities."""

import pytest

import quorate
from quorate import (
    Bool,
    Bound,
    Int,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    action,
    invariant,
    receive,
    require,
    within,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.compiler.build import ModelBuild
from quorate.data.verdict import Violated
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow


@invariant
def nothing_bad_is_stored(m):
    return not m.bad


@invariant
def nothing_bad_is_sent(m):
    return all(all(not item for item in batch.items) for batch in m.network.of(m.Batch))


@invariant
def few_in_flight(m):
    return len(m.network) <= m.in_flight


class Batches(Model):
    longest = Bound(3, minimum=1)
    in_flight = Param(2, minimum=1)
    Batch = Message(items=Seq(Bool(), longest))
    network = Network(Batch, duplicates=False, capacity=in_flight)
    bad = Bool(init=False)

    properties = [nothing_bad_is_stored]
    lemmas = [nothing_bad_is_sent]

    @action
    def give(self):
        within(len(self.network) < self.in_flight)
        self.network.send(self.Batch(items=(False,)))

    @receive(Batch)
    def take(self, m):
        self.bad = any(item for item in m.items)


class SendsBadItem(Batches):
    def give(self):
        within(len(self.network) < self.in_flight)
        self.network.send(self.Batch(items=(True,)))


class SendsTwice(Batches):
    def give(self):
        super().give()
        self.network.send(self.Batch(items=(False,)))


class SendsUnchecked(Batches):
    def give(self):
        if self.bad:
            within(len(self.network) < self.in_flight)
        self.network.send(self.Batch(items=(False,)))


class SendsLongBatch(Batches):
    def give(self):
        within(len(self.network) < self.in_flight)
        self.network.send(self.Batch(items=(False, False)))


class CountsMessages(Batches):
    properties = [few_in_flight]


class QueuedBatches(Model):
    longest = Bound(3, minimum=1)
    in_flight = Param(2, minimum=1)
    Peer = Node(2)
    Batch = Message(src=Peer, dst=Peer, items=Seq(Bool(), longest))
    network = Network(Batch, order="fifo", capacity=in_flight)
    bad = Bool(init=False)
    item = False

    properties = [nothing_bad_is_stored]
    lemmas = [nothing_bad_is_sent]

    @action(i=Peer, j=Peer)
    def give(self, i, j):
        within(len(self.network) < self.in_flight)
        self.network.send(self.Batch(src=i, dst=j, items=(self.item,)))

    @receive(Batch)
    def take(self, m):
        self.bad = any(item for item in m.items)


class QueuesBadItem(QueuedBatches):
    item = True


class Window(Model):
    """A flag is set if `part` occurs in `log` at some offset."""

    longest = Bound(3, minimum=1)
    log = Seq(Int(0, 1), longest, init=())
    part = Seq(Int(0, 1), longest, init=())
    matched = Bool(init=False)

    @action
    def extend_log(self):
        within(len(self.log) < self.longest)
        self.log.append(0)

    @action(x=Int(0, 1))
    def extend_part(self, x):
        require(not self.matched and len(self.part) < self.longest)
        self.part.append(x)

    @action(start=Int(0, longest))
    def match(self, start):
        require(start + len(self.part) <= len(self.log) and self.occurs_at(start))
        self.matched = True

    def occurs_at(self, start):
        return all(self.log[start + k] == self.part[k] for k in range(len(self.part)))

    @invariant
    def only_zeros(self):
        return all(x == 0 for x in self.log) and (not self.matched or all(x == 0 for x in self.part))


class SkipsLastItem(Window):
    def occurs_at(self, start):
        return all(self.log[start + k] == self.part[k] for k in range(len(self.part) - 1))


class OverfillsLog(Window):
    def extend_log(self):
        within(len(self.log) <= self.longest)
        self.log.append(0)


class DoublesLog(Window):
    def extend_log(self):
        within(len(self.log) < self.longest)
        self.log = self.log + self.log + (0,)


def prove_for_any(model):
    return prove_parameterized(
        ModelBuild(model()),
        model._meta.model_properties(),
        model._meta.model_lemmas(),
        list(model._meta.parameters()),
        ProofOptions(query_time=3),
        Deadline(),
    ).validated()


@pytest.mark.parametrize("model", [Batches, QueuedBatches, Window])
def test_proof_needs_no_assumption(model):
    result = prove_for_any(model)
    assert len(result.goals) == 1
    assert result.assumptions.failures == ()
    assert all(bound.lifted_by for bound in result.assumptions.bounds if "in_flight" in bound.condition)


@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [SendsBadItem, QueuesBadItem, SkipsLastItem])
def test_violated_property_is_not_proved(model):
    assert isinstance(quorate.check(model).verdict, Violated)
    assert not prove_for_any(model).goals


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("model", "longest", "variable"),
    [
        (SendsTwice, 1, "network"),
        (SendsUnchecked, 1, "network"),
        (OverfillsLog, 1, "log"),
        (DoublesLog, 2, "log"),
    ],
)
def test_capacity_that_a_search_exceeds_remains_an_assumption(model, longest, variable):
    assert quorate.check(model(longest=longest)).exit_code == 75
    assert [failure.variable for failure in prove_for_any(model).assumptions.failures] == [variable]


def test_capacity_of_a_message_field_remains_an_assumption():
    assert [failure.kind for failure in prove_for_any(SendsLongBatch).assumptions.failures] == ["capacity"]


def test_network_limit_is_assumed_if_a_property_reads_it():
    assert not ParameterizedSolver(ModelBuild(CountsMessages()), [few_in_flight], ["in_flight"]).network_limits
    assert ParameterizedSolver(ModelBuild(Batches()), [nothing_bad_is_stored], ["in_flight"]).network_limits
