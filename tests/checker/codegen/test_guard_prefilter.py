"""Guard prefilters skip an action only if that changes no count, runtime error or coverage result."""

import itertools

import pytest

import quorate
from quorate import Int, Map, Message, Model, Network, Node, Seq, action, receive, require
from quorate.codegen.guard_hoisting import schedule_guards
from quorate.codegen.guard_prefilter import find_prefilter
from quorate.compiler.compile import compile_model
from quorate.search.symmetry import reduction


class Dials(Model):
    Dial = Node(4)
    place = Map(Dial, Int(0, 5), init=0)
    log = Seq(Int(0, 1), 1, init=())

    @action(d=Dial)
    def turn(self, d):
        require(self.place[d] < 5)
        self.place[d] += 1


class Mail(Dials):
    Ping = Message(by=Dials.Dial)
    Pong = Message()
    network = Network(Ping, Pong, duplicates=False, capacity=2)

    @action(d=Dials.Dial, e=Dials.Dial)
    def ping(self, d, e):
        far = self.place[d]
        require(far == 5 and self.place[e] == 0)
        require(len(self.network) == 0)
        self.network.send(self.Ping(by=d))

    @receive(Ping)
    def hear(self, m):
        # the message has been taken out by now
        require(len(self.network) == 0)


def gates(model):
    """Map each prefiltered action to (number of conditions, argument name, whether it needs a message)."""
    system = compile_model(model())
    prefilters = {one.name: find_prefilter(one, schedule_guards(one, system.variables)) for one in system.actions}
    return {
        name: (len(gate.conditions), gate.argument and gate.argument.name, gate.bag is not None)
        for name, gate in prefilters.items()
        if gate is not None
    }


def test_prefilter_takes_conditions_on_the_state_and_one_argument():
    assert gates(Mail) == {"turn": (1, "d", False), "ping": (2, "d", False), "hear": (0, None, True)}


@pytest.mark.slow
@pytest.mark.parametrize("is_symmetric", [False, True])
def test_step_counts_per_action_match_python(is_symmetric, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 0)
    model = Mail()
    seen, steps = set(model.initial_states()), []
    todo = list(seen)
    for state in todo:
        for step in model._interpreter.transitions(state):
            steps.append(step.action)
            if step.state not in seen:
                seen.add(step.state)
                todo.append(step.state)
    result = quorate.check(model, symmetry=is_symmetric, deadlock=True, keep_going=True, z3_time=None)
    assert result.states.distinct == len(seen) > 1000
    assert not is_symmetric or result.symmetry.kept < len(seen)
    taken = {name: len(list(group)) for name, group in itertools.groupby(sorted(steps))}
    assert {stats.name: stats.generated for stats in result.actions} == taken


def test_prefilter_does_not_skip_a_guard_that_can_fail():
    class Failing(Dials):
        @action(d=Dials.Dial)
        def read(self, d):
            require(self.place[d] < 4 or self.log[0] == 1)
            require(len(self.log) == 1)

    assert "read" not in gates(Failing)


def test_prefilter_preserves_coverage_of_earlier_guards():
    class Late(Dials):
        @action(d=Dials.Dial, e=Dials.Dial)
        def never(self, d, e):
            require(self.place[d] + self.place[e] < 10)
            require(len(self.log) == 1)

    assert "never" in gates(Late)
    result = quorate.check(Late, deadlock=True, z3_time=None)
    assert [(point.was_true, point.was_false) for point in result.coverage[1:]] == [(True, True), (False, True)]
