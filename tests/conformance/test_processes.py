"""A process means what CPython makes of the generator, and has the states of the same model written by hand.

The generators run beside the steps along random walks: both must change the same, and come to the same place.
"""

import contextlib
import random
import runpy
from pathlib import Path

import pytest

from quorate import Bool, Int, Map, Message, Model, Network, Node, action, check, process, receive, require, with_faults
from quorate.data.errors import LoadError
from quorate.execution.process_replay import RunningGenerators
from quorate.language.processes.declarations import Process

LEASES = runpy.run_path(str(Path(__file__).with_name("leases.py")))
BY_PROCESS, BY_HAND = LEASES["ByProcess"], LEASES["ByHand"]


class Everything(Model):
    """All that a process may have in it: a choice of two things, loops in loops, an end; and it is sent back."""

    Worker = Node(2)
    Tool = Node(2)
    left = Map(Worker, Int(0, 3), init=2)
    seen = Map(Tool, Int(0, 3), init=0)
    tool = Map(Worker, Tool | None, init=None)

    @process(i=Worker)
    def work(self, i):
        """Uses tools until nothing is left to do."""
        yield "begin"
        while self.left[i] > 0:
            one, other = yield "pick", self.Tool, self.Tool
            if one == other:
                continue
            for t in self.Tool:
                if t == one and self.seen[t] < 3:
                    self.seen[t] += 1
                    break
            self.tool[i] = other
            while self.seen[self.tool[i]] < self.left[i]:
                yield "even_out"
                if self.seen[self.tool[i]] == 2:
                    return
                self.seen[self.tool[i]] += 1
            else_left = self.left[i] - 1
            if else_left == 0:
                yield "last"
                if self.left[i] == 1:
                    self.left[i] = 0
                else:
                    break
            else:
                self.left[i] = else_left
        yield "tidy"
        self.left[i] = 2

    @process
    def clock(self):
        while True:
            yield "tick"
            yield "tock"
            for t in self.Tool:
                self.seen[t] = 0

    @action(i=Worker)
    def call_back(self, i):
        self.work[i] = "begin"


class Votes(Model):
    """A candidate asks, and all vote once: in a process a message is received where it waits for one."""

    Server = Node(2)
    Answer = Bool()
    Ask = Message(src=Server, dst=Server)
    Vote = Message(src=Server, dst=Server, ask=Bool())
    network = Network(Ask, Vote, duplicates=False, capacity=3)
    votes = Map(Server, Int(0, 2), init=0)


class VotesByProcess(Votes):
    @process(i=Votes.Server)
    def stand(self, i):
        yield "ask"
        require(len(self.network) < 2)
        for j in self.Server:
            self.network.send(self.Ask(src=i, dst=j))
        while self.votes[i] < 2:
            m = yield "count", self.Vote
            require(m.ask)
            self.votes[i] += 1

    @process(j=Votes.Server)
    def vote(self, j):
        m, ask = yield "answer", self.Ask, self.Answer
        self.network.send(self.Vote(src=j, dst=m.src, ask=ask))


class VotesByHand(Votes):
    asked = Map(Votes.Server, Bool(), init=False)
    voted = Map(Votes.Server, Bool(), init=False)

    @action(i=Votes.Server)
    def ask(self, i):
        require(not self.asked[i] and len(self.network) < 2)
        self.asked[i] = True
        for j in self.Server:
            self.network.send(self.Ask(src=i, dst=j))

    @receive(Votes.Ask, ask=Bool())
    def answer(self, m, ask):
        require(not self.voted[m.dst])
        self.voted[m.dst] = True
        self.network.send(self.Vote(src=m.dst, dst=m.src, ask=ask))

    @receive(Votes.Vote)
    def count(self, m):
        require(self.asked[m.dst] and self.votes[m.dst] < 2 and m.ask)
        self.votes[m.dst] += 1


class Counting(BY_PROCESS):
    """A step of a process does more in a subclass."""

    answers = Int(0, 9, init=0)

    def answer(self, i):
        require(self.answers < 9)
        super().answer(i)
        self.answers += 1


def walk(model, seed, length=60):
    """The steps that generators took along a random walk, and those that they could not know of."""
    draw, state = random.Random(seed), model.initial_states()[0]
    processes = {name: one for name, one in model._declared.items() if isinstance(one, Process)}
    generators, taken, unknown = RunningGenerators(model, processes), [], 0
    for _ in range(length):
        steps = model.successors(state)
        if not steps:
            break
        step = draw.choice(steps)
        if generators.take(step, state):
            taken.append(step.action)
        else:
            unknown += step.action in generators.owners
        state = step.state
    return taken, unknown


@pytest.mark.slow
@pytest.mark.parametrize("made", [BY_PROCESS, with_faults(BY_PROCESS, crash=2), Everything, VotesByProcess, Counting])
def test_generators_do_what_the_steps_do(made):
    model, found = made(), set()
    for seed in range(40):
        taken, unknown = walk(model, seed)
        assert not unknown
        found.update(taken)
    steps = {step for one in model._declared.values() if isinstance(one, Process) for step in one.steps}
    assert found == steps


@pytest.mark.slow
def test_generators_of_random_models_do_what_the_steps_do(probe, programs, folder):
    """A process may have all that a body may have in it, between any two yields."""
    taken = unknown = 0
    for seed in range(150):
        text = programs.Writer(random.Random(seed)).model()
        if "@process" in text:
            model = probe.load(text, folder)()
            with contextlib.suppress(LoadError):
                found, more = walk(model, seed, length=20)
                taken, unknown = taken + len(found), unknown + more
    assert taken > 50
    assert not unknown


@pytest.mark.slow_after_first
@pytest.mark.parametrize("faults", [{}, {"crash(Worker)": 1}])
@pytest.mark.parametrize("parameters", [{}, {"tries": 0}, {"workers": 1, "jobs": 3}])
def test_a_process_has_the_states_of_the_model_written_by_hand(faults, parameters):
    one, other = (
        check(with_faults(form, **faults)(**parameters), keep_going=True, z3_time=0).states
        for form in (BY_PROCESS, BY_HAND)
    )
    assert (one.distinct, one.generated, one.depth) == (other.distinct, other.generated, other.depth)
    assert one.distinct > 1


def test_a_message_is_received_by_whom_it_is_for():
    one, other = (check(form, keep_going=True, z3_time=0).states for form in (VotesByProcess, VotesByHand))
    assert (one.distinct, one.generated) == (other.distinct, other.generated)
    assert one.distinct > 10


@pytest.mark.slow
@pytest.mark.parametrize("made", [BY_PROCESS, Everything])
def test_machine_code_takes_the_same_steps_as_python(made, probe):
    assert probe.agree(probe.Probe(made()), 150) == 150
