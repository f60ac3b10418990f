"""A process behaves like its CPython generator, and has the same states as an equivalent model with actions.

On random walks the generators run alongside the derived steps. Both must make the same changes and stop at the same
`yield`.
"""

import contextlib
import random
import runpy
from pathlib import Path

import pytest

from quorate import Bool, Int, Map, Message, Model, Network, Node, action, check, process, receive, require, with_faults
from quorate.data.errors import LoadError
from quorate.execution.process_replay import GeneratorReplay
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
    """Walk randomly. Return the steps that the generators replayed, and the number that they could not replay."""
    draw, state = random.Random(seed), model.initial_states()[0]
    processes = {name: member for name, member in model._declared.items() if isinstance(member, Process)}
    generators, taken, unknown = GeneratorReplay(model, processes), [], 0
    for _ in range(length):
        steps = model.successors(state)
        if not steps:
            break
        step = draw.choice(steps)
        if generators.replay_step(step, state):
            taken.append(step.action)
        else:
            unknown += step.action in generators.owners
        state = step.state
    return taken, unknown


@pytest.mark.slow
@pytest.mark.parametrize("made", [BY_PROCESS, with_faults(BY_PROCESS, crash=2), Everything, VotesByProcess, Counting])
def test_process_steps_match_cpython_generators(made):
    model, covered = made(), set()
    for seed in range(40):
        taken, unknown = walk(model, seed)
        assert not unknown
        covered.update(taken)
    steps = {step for member in model._declared.values() if isinstance(member, Process) for step in member.steps}
    assert covered == steps


@pytest.mark.slow
def test_process_steps_of_random_models_match_cpython_generators(probe, programs, folder):
    """Any statement allowed in an action may appear between two yields."""
    taken = unknown = 0
    for seed in range(150):
        text = programs.Writer(random.Random(seed)).model()
        if "@process" in text:
            model = probe.load(text, folder)()
            with contextlib.suppress(LoadError):
                replayed, skipped = walk(model, seed, length=20)
                taken, unknown = taken + len(replayed), unknown + skipped
    assert taken > 50
    assert not unknown


@pytest.mark.slow_after_first
@pytest.mark.parametrize("faults", [{}, {"crash(Worker)": 1}])
@pytest.mark.parametrize("parameters", [{}, {"tries": 0}, {"workers": 1, "jobs": 3}])
def test_process_has_the_same_states_as_handwritten_actions(faults, parameters):
    actual, expected = (
        check(with_faults(form, **faults)(**parameters), keep_going=True, z3_time=0, strategy="exact").states
        for form in (BY_PROCESS, BY_HAND)
    )
    assert (actual.distinct, actual.generated, actual.depth) == (expected.distinct, expected.generated, expected.depth)
    assert actual.distinct > 1


def test_process_receives_only_messages_addressed_to_it():
    actual, expected = (
        check(form, keep_going=True, z3_time=0, strategy="exact").states for form in (VotesByProcess, VotesByHand)
    )
    assert (actual.distinct, actual.generated) == (expected.distinct, expected.generated)
    assert actual.distinct > 10


@pytest.mark.slow
@pytest.mark.parametrize("made", [BY_PROCESS, Everything])
def test_kernel_matches_native_python_on_processes(made, probe):
    assert probe.agree(probe.Probe(made()), 150) == 150
