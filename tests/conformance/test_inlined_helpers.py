"""`**fields`, helpers that return a generator, and `combinations` whose length depends on parameters.

They compile to what CPython does, or not at all, and they are proved where their written-out forms are.
"""

import random
import textwrap

import pytest

from quorate import prove
from quorate.compiler.build import ModelBuild
from quorate.data.verdict import Proved

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("ascending_sets")]

MODEL = """
from dataclasses import dataclass
from itertools import combinations, pairwise
from typing import Annotated, Literal

@dataclass(frozen=True)
class Window:
    low: Annotated[int, Int(0, 3)]
    high: Annotated[int, Int(0, 3)] = 3

    def slots(self):
        return (k for k in range(self.low, self.high))

class M(Model):
    size = Param(3)
    N = Node(size)
    Small = Int(0, 3)
    Entry = Record(term=Small, owner=N, kind=Literal["get", "put"])
    x = Int(0, 3, init=0)
    flag = Bool(init=False)
    group = Set(N, init=set())
    log = Seq(Small, 3, init=())
    term = Map(N, Small, init=0)
    last = Option(Entry, init=None)
    window = Var(Window, init=Window(0))

    def make(self, make_record, /, **fields):
        return make_record(**fields)

    def store(self, n, **fields):
        self.x = 0
        self.last = self.make(self.Entry, **fields, owner=n)

    def patch(self, **fields):
        fields["owner"] = min(self.N, key=self.term.get)
        self.last = self.Entry(**fields)

    def either(self, is_entry, **fields):
        if is_entry:
            self.last = self.Entry(**fields)
        else:
            self.window = Window(**fields)

    def peers(self, n):
        return (p for p in self.N if p != n)

    def above(self, limit):
        return (p for p in self.N if self.term[p] > limit)

    def among(self, items):
        return (item for item in items)

    def shares(self, total):
        return (total // term for term in self.log if term != 1)

    def repeated(self, value):
        return (value for _ in range(2))

    def pairs(self):
        return ((p, term) for p in self.group for term in self.log if term != self.term[p])

    def newcomers(self, members):
        return (p for p in self.N if len(members) < 2)

    def joiners(self):
        return (p for p in self.N if len(self.group) < 2)

    @property
    def terms(self):
        return (self.term[p] for p in self.group)

    def quorum(self):
        return len(self.N) // 2 + 1
"""

COMPILED = {
    "fields": """
self.store(n, term=self.x + 1, kind="put")

self.window = self.make(Window, low=self.log[0])

self.window = self.make(Window, high=self.x, low=1)
""",
    "generators": """
for p in self.peers(n):
    self.group.add(p)

for share in self.shares(3):
    if share == 1:
        continue
    if share == self.x:
        break
    self.term[n] = share
else:
    self.flag = True

for p, term in self.pairs():
    if term == 2:
        break
    self.x = term

self.flag = any(self.shares(self.x))

self.flag = all(self.term[n] > 0 for n in self.peers(n) if n in self.group)

self.flag = self.log[0] in self.shares(2)

self.x = sum(self.terms) + max(self.window.slots(), default=0)

self.x = next(self.shares(3), 0)

self.group = set(self.above(self.term[n]))

self.group.update(self.peers(n))

self.log = sorted(self.among(self.log))

self.log = [*self.repeated(self.x)]

self.x = self.term[max(self.above(0), key=lambda p: self.term[p])]
""",
    "combinations": """
self.flag = any(set(q) <= self.group for q in combinations(self.N, self.size // 2 + 1))

self.x = sum(q[0] < q[-1] for q in combinations(self.log, self.quorum()))

k = self.size - 2
for q in combinations(self.group, k):
    self.term[q[0]] = self.x

self.x = len(list(combinations(self.log, self.size - 3))) + len(list(combinations(self.log, self.size + 2)))
""",
}

INTERPRETED = """
self.patch(term=1, kind="get")

self.store(n, term=1, kind="get", owner=n)

self.either(self.x < 0, low=1)

for p in self.above(self.x):
    self.x = 3

for p in self.above(0):
    self.term[n] = 0

k = self.x
for value in self.repeated(k):
    k = 0
    self.log.append(value)

for p in self.peers(n):
    n = p

others = self.peers(n)
self.x = len(list(others)) + len(list(others))

self.flag = any(a < b for a, b in pairwise(self.shares(3)))

self.flag = any(share for _, share in enumerate(self.shares(3)))

self.x = len(self.peers(n))

self.x = sum(self.terms())

self.x = sum(1 for _ in self.among(self.peers(n)))

self.flag = any(combinations(self.log, self.x))

self.group.update(self.joiners())

self.group.difference_update(self.joiners())

members = self.group
self.group.update(self.newcomers(members))

if self.x > 3:
    self.store(n, term=None, kind="get")

self.x = sum(sum(q) + min(q, default=1) for q in combinations(self.log, self.size - 3))

self.flag = all(any(q) for q in combinations(self.log, self.size - 3))

self.flag = sum(1 for _ in combinations(range(9), 7)) == 36
"""


@pytest.fixture
def load(probe, folder):
    def with_actions(examples):
        actions = (
            f"\n    @action(n=N)\n    def example_{number}(self, n):\n{textwrap.indent(body, ' ' * 8)}\n"
            for number, body in enumerate(examples.strip().split("\n\n"))
        )
        return probe.load(MODEL + "".join(actions), folder)()

    return with_actions


@pytest.mark.slow_after_first
@pytest.mark.parametrize("topic", COMPILED)
def test_compiled_code_behaves_as_in_cpython(topic, load, probe):
    model = load(COMPILED[topic])
    kernel = probe.Probe(model)
    choose = random.Random(0).choice
    domains = {name: [kind.to_data(value) for value in kind.values()] for name, kind in model._meta.variables.items()}
    for _ in range(60):
        state = model._interpreter.state_from_data({name: choose(values) for name, values in domains.items()})
        assert probe.differences(kernel, state) == [], state


def test_code_that_laziness_or_a_dict_could_affect_is_left_to_cpython(load):
    actions = ModelBuild(load(INTERPRETED)).fallback().system.actions
    assert len(actions) > 10
    assert [action.name for action in actions if type(action).__name__ != "InterpretedAction"] == []


def test_a_loop_over_a_helper_s_set_is_left_to_cpython_if_it_depends_on_the_order(load):
    model = load("for term in self.among(set(self.log)):\n    self.x = term\n    self.log.clear()")
    assert "Q111" in {limit.code for limit in ModelBuild(model).fallback().limits}


VOTE = """
from itertools import combinations

class M(Model):
    size = Param(3)
    N = Node(size)
    Vote = Message(src=N, dst=N, is_yes=Bool())
    network = Network(Vote)
    votes = Set(N, init=set())
    is_decided = Bool(init=False)

    def peers(self, n):
        return (p for p in self.N if p != n)

    def broadcast(self, kind, src, **fields):
        for dst in self.peers(src):
            self.network.send(kind(src=src, dst=dst, **fields))

    def quorums(self):
        return [set(q) for q in combinations(self.N, len(self.N) // 2 + 1)]

    def has_quorum(self):
        for q in combinations(self.N, self.size // 2 + 1):
            if self.votes.issuperset(q):
                return True
        return False

    @action(n=N)
    def vote(self, n):
        self.votes.add(n)
        self.broadcast(self.Vote, n, is_yes=True)

    @receive(Vote)
    def relay(self, m):
        require(any(p in self.votes for p in self.peers(m.dst)))
        self.broadcast(self.Vote, m.src, is_yes=m.is_yes)

    @action
    def decide(self):
        require(GUARD)
        self.is_decided = True

    @invariant
    def by_majority(self):
        return not self.is_decided or 2 * len(self.votes) > self.size

    @invariant
    def from_voters(self):
        return all(m.is_yes and m.src != m.dst and m.src in self.votes for m in self.network.of(self.Vote))
"""
GUARDS = {
    "any(set(q) <= self.votes for q in combinations(self.N, self.size // 2 + 1))": True,
    "any(all(n in self.votes for n in q) for q in combinations(self.N, self.size // 2 + 1))": True,
    "any(True for _ in combinations(self.votes, self.size // 2 + 1))": True,
    "any(q <= self.votes for q in self.quorums())": True,
    "self.has_quorum()": True,
    # This is a majority of three nodes, but not of four.
    "any(set(q) <= self.votes for q in combinations(self.N, (self.size + 1) // 2))": False,
}


@pytest.mark.slow
@pytest.mark.parametrize("guard", GUARDS)
def test_a_quorum_is_proved_for_any_size_if_it_is_a_majority(guard, probe, folder):
    model = probe.load(VOTE.replace("GUARD", guard), folder)
    result = prove(model, for_any=["size"], workers=1, generalize=False)
    proved = {prop.name for prop in result.properties if isinstance(prop.verdict, Proved) and prop.proof.scope.free}
    assert proved == ({"by_majority", "from_voters"} if GUARDS[guard] else {"from_voters"})


@pytest.mark.slow
@pytest.mark.parametrize("free", ["size", "limit"])
def test_a_proof_never_relies_on_an_order_of_the_subsets(free, probe, folder):
    """A type lists {n2, n3} before {n1, n4}, and `combinations` lists it later."""
    source = VOTE.replace("Node(size)", "Node(size, symmetric=False)\n    limit = Param(2)")
    guard = f"[set(q) for q in combinations(self.N, self.{free} // 2 + 1)][2] <= self.votes"
    result = prove(probe.load(source.replace("GUARD", guard), folder), for_any=[free], workers=1, generalize=False)
    assert not any(prop.proof.scope.free for prop in result.properties if prop.name == "by_majority")
