"""The conformance monitor matches events to the same steps in machine code as in native Python."""

import random

import pytest

from quorate import Int, Map, Message, Model, Network, Node, action, receive
from quorate.data.trace_values import to_python
from quorate.extensions.conformance import automaton
from quorate.extensions.conformance import monitor as judges
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.matching_steps import CompiledEngine, PythonEngine
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.language.state import value_to_data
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
def test_compiled_and_native_matching_find_the_same_steps(model):
    native, packed, rng = PythonEngine(model), CompiledEngine(model), random.Random(1)
    compared = 0
    for _ in range(20):
        state = rng.choice(model.initial_states())
        for _ in range(8):
            steps = model.successors(state)
            if not steps:
                break
            step = rng.choice(steps)
            arguments = {
                name: to_python(value_to_data(one)) for name, one in step.arguments.items() if rng.random() < 0.7
            }
            after = {name: to_python(one) for name, one in step.state.to_data().items() if rng.random() < 0.3}
            event = Event(1, step.action, arguments, after)
            matches = native.steps(native.pack(state), event)
            by_python = [(native.unpack_args(one), native.unpack(new)) for one, new in matches]
            matches = packed.steps(packed.pack(state), event)
            by_code = [(packed.unpack_args(one), packed.unpack(new)) for one, new in matches]
            assert sorted(map(repr, by_code)) == sorted(map(repr, by_python))
            assert {new for _, new in by_code} == {new for _, new in by_python}
            compared += len(by_code)
            assert packed.matches_state(packed.pack(step.state), event)
            state = step.state
    assert compared > 50


def test_monitor_can_switch_to_machine_code_mid_trace():
    model, rng = TwoPhaseCommit(resource_managers=2), random.Random(1)
    monitor, state = RuntimeMonitor(MonitorAutomaton(model)), model.initial_states()[0]
    for number in range(1, 7):
        step = rng.choice(model.successors(state))
        state = step.state
        monitor.observe(
            Event(number, step.action, {name: value_to_data(value) for name, value in step.arguments.items()})
        )
        assert monitor.possible_states() == [state]
        if number == 3:
            [monitor.position] = monitor.compile([monitor.position])
            assert isinstance(monitor.engine, CompiledEngine)


def test_monitor_recomputes_evicted_cache_entries(monkeypatch):
    """The monitor's caches are bounded. It must still follow and reconstruct an execution that exceeds them."""
    monkeypatch.setattr(judges, "MAX_CACHE_ENTRIES", 3)
    monkeypatch.setattr(automaton, "MAX_CACHE_ENTRIES", 3)
    model, rng = TwoPhaseCommit(resource_managers=2), random.Random(1)
    rules, ambiguous = MonitorAutomaton(model), 0
    for _ in range(10):
        monitor, state, taken = RuntimeMonitor(rules), model.initial_states()[0], []
        while steps := model.successors(state):
            step = rng.choice(steps)
            state = step.state
            # An event with missing arguments may match several successors.
            arguments = {name: value_to_data(value) for name, value in step.arguments.items() if rng.random() < 0.7}
            monitor.observe(Event(len(taken), step.action, arguments))
            taken.append(step.action)
            assert state in monitor.possible_states()
            ambiguous += monitor.config_count > 1
            if len(taken) == 20:
                break
        assert [step.action for step in monitor.trace()][1:] == taken
    assert ambiguous > 10
