"""Machine code takes the steps that a log or a running program tells of as Python takes them."""

import random

import pytest

from quorate import Int, Map, Message, Model, Network, Node, action, receive
from quorate.analyses.conformance import monitor as judges
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.matching_steps import NativeSteps, PackedSteps
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.data.trace_values import plain
from quorate.language.state import data_of
from quorate_models.lock_server import LockServer
from quorate_models.raft import Raft
from quorate_models.raft_tla import RaftTla
from quorate_models.redis_failover import RedisFailover
from quorate_models.two_phase_commit import TwoPhaseCommit


class Losing(Model):
    """Messages in queues, some of which the network loses."""

    Server = Node(3)
    Ping = Message(src=Server, dst=Server, n=Int(0, 1))
    Pong = Message(src=Server, dst=Server)
    network = Network(Ping, Pong, order="fifo", capacity=2, loss=True)
    heard = Map(Server, Int(0, 3), init=0)

    @action(i=Server, j=Server, n=Int(0, 1))
    def ping(self, i, j, n):
        self.network.send(self.Ping(src=i, dst=j, n=n))

    @receive(Ping)
    def on_ping(self, m):
        self.heard[m.dst] += m.n
        self.network.send(self.Pong(src=m.dst, dst=m.src))

    @receive(Pong)
    def on_pong(self, m):
        pass


MODELS = [
    Losing(),
    LockServer(clients=3),
    TwoPhaseCommit(resource_managers=3),
    RaftTla(values=2, max_messages=3),
    RedisFailover(),
    Raft(),
]


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS, ids=lambda model: type(model).__name__)
def test_the_steps_like_an_event_are_those_that_python_takes(model):
    native, packed, chosen = NativeSteps(model), PackedSteps(model), random.Random(1)
    compared = 0
    for _ in range(20):
        state = chosen.choice(model.initial_states())
        for _ in range(8):
            steps = model.successors(state)
            if not steps:
                break
            step = chosen.choice(steps)
            arguments = {name: plain(data_of(one)) for name, one in step.arguments.items() if chosen.random() < 0.7}
            after = {name: plain(one) for name, one in step.state.to_data().items() if chosen.random() < 0.3}
            event = Event(1, step.action, arguments, after)
            taken = native.steps(native.packed(state), event)
            by_python = [(native.values(one), native.state(found)) for one, found in taken]
            taken = packed.steps(packed.packed(state), event)
            by_code = [(packed.values(one), packed.state(found)) for one, found in taken]
            assert sorted(map(repr, by_code)) == sorted(map(repr, by_python))
            assert {found for _, found in by_code} == {found for _, found in by_python}
            compared += len(by_code)
            assert packed.is_seen(packed.packed(step.state), event)
            state = step.state
    assert compared > 50


def test_a_judge_may_go_on_with_machine_code():
    model, chosen = TwoPhaseCommit(resource_managers=2), random.Random(1)
    judge, state = Judge(Rules(model)), model.initial_states()[0]
    for number in range(1, 7):
        step = chosen.choice(model.successors(state))
        state = step.state
        judge.hear(Event(number, step.action, {name: data_of(one) for name, one in step.arguments.items()}))
        assert judge.possible() == [state]
        if number == 3:
            [judge.position] = judge.compile([judge.position])
            assert isinstance(judge.engine, PackedSteps)


def test_what_was_forgotten_is_found_out_again(monkeypatch):
    """Answers and moments are kept up to a limit. A run goes on beyond it, and can still be told."""
    monkeypatch.setattr(judges, "MOST_KEPT", 3)
    model, chosen = TwoPhaseCommit(resource_managers=2), random.Random(1)
    rules, several = Rules(model), 0
    for _ in range(10):
        judge, state, taken = Judge(rules), model.initial_states()[0], []
        while steps := model.successors(state):
            step = chosen.choice(steps)
            state = step.state
            # without its arguments a step may lead to several states
            known = {name: data_of(one) for name, one in step.arguments.items() if chosen.random() < 0.7}
            judge.hear(Event(len(taken), step.action, known))
            taken.append(step.action)
            assert state in judge.possible()
            several += judge.count > 1
            if len(taken) == 20:
                break
        assert [step.action for step in judge.run()][1:] == taken
    assert several > 10
