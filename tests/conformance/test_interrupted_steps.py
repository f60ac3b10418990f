"""A crash inside a step reaches the states of a brute force that executes the step's statements one at a time."""

import itertools

import pytest

from quorate import check, with_faults
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

NODES = (0, 1)
MODEL = """
from quorate import *

class Steps(Model):
    N = Node(2)
    Note = Message(src=N, dst=N, disk=Int(0, 2))
    network = Network(Note)
    disk = Map(N, Int(0, 2), init=0, durable=True)
    done = Map(N, Bool(), init=False, durable=True)
    cache = Map(N, Bool(), init=False)
    was_cached = Map(N, Bool(), init=False)

    def tell(self, n, j):
        self.network.send(self.Note(n, j, self.disk[n]))

    @action(n=N)
    def step(self, n):
        require(not self.done[n])
        {body}
        self.done[n] = True

    @after_step(n=N)
    def record(self, n):
        if self.cache[n]:
            self.was_cached[n] = True

    @invariant
    def in_range(self):
        return all(note.disk <= self.disk[note.src] for note in self.network)
"""
SOURCE = {
    "send": "self.tell(n, n)",
    "send if saved": "if self.disk[n]: self.tell(n, n)",
    "broadcast": "for j in self.N: self.tell(n, j)",
    "save": "self.disk[n] = min(self.disk[n] + 1, 2)",
    "cache": "self.cache[n] = True",
    "uncache": "self.cache[n] = False",
}
PROGRAMS = [
    ("send", "save"),
    ("save", "send", "save", "send"),
    ("cache", "send", "uncache"),
    ("send", "cache", "save", "send if saved"),
    ("send if saved", "save", "send"),
    ("broadcast", "save"),
    ("save", "cache", "broadcast", "save", "broadcast"),
]


def prefixes(program, n, node):
    """Yield the node and its messages after each send, with True, and at the end of the step, with False."""
    disk, _, cache, was_cached = node
    sent = set()
    for statement in program:
        receivers = {"send": [n], "send if saved": [n] * bool(disk), "broadcast": NODES}.get(statement, ())
        for receiver in receivers:
            sent.add((n, receiver, disk))
            yield (disk, False, cache, was_cached or cache), frozenset(sent), True
        disk = min(disk + (statement == "save"), 2)
        cache = {"cache": True, "uncache": False}.get(statement, cache)
    yield (disk, True, cache, was_cached or cache), frozenset(sent), False


def successors(program, state, budget):
    nodes, network, crashed, down = state
    for n in NODES:
        if n in down:
            yield nodes, network, crashed, down - {n}
            continue
        steps = () if nodes[n][1] else prefixes(program, n, nodes[n])
        for (disk, done, cache, was_cached), sent, crashes in [(nodes[n], frozenset(), True), *steps]:
            after = (*nodes[:n], (disk, done, cache and not crashes, was_cached), *nodes[n + 1 :])
            if crashed + crashes <= budget:
                yield after, network | sent, crashed + crashes, down | {n} if crashes else down


def count_states(program, budget):
    frontier = {(((0, False, False, False),) * len(NODES), frozenset(), 0, frozenset())}
    seen = set()
    while frontier:
        seen |= frontier
        frontier = set(itertools.chain.from_iterable(successors(program, state, budget) for state in frontier)) - seen
    return len(seen)


@pytest.mark.parametrize("program", PROGRAMS, ids=", ".join)
def test_every_engine_has_the_states_of_the_brute_force(program, tmp_path):
    file = tmp_path / "steps.py"
    file.write_text(MODEL.format(body="\n        ".join(SOURCE[statement] for statement in program)))
    model = with_faults(find_model(str(file)), crash=2)()
    options = {"strategy": "exact", "threads": 1, "z3_time": 0}
    results = [
        check(model, symmetry=False, audit=True, **options),
        check(model, symmetry=True, **options),
        check(ModelBuild(type(model)(), interpreted=["crash_in_step"]), **options),
    ]
    assert [result.states.distinct for result in results] == [count_states(program, 2)] * 3
    assert not any(result.atomic_steps for result in results)
