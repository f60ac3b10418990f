"""Every pair of eight features, on one lock with fencing tokens, against a brute force in plain Python.

| feature | in the model |
|---|---|
| faults | one crash, which resets a node's token and program counter |
| timers | each holder has a durable lease, which pauses while the holder is down |
| processes | `acquire` and `write` are the steps of a process, instead of actions with a program counter |
| history | `granted` records who ever had the lock, and two lemmas read it |
| inheritance | a second base has the leases, the history, the lemmas and the violated invariant |
| version | tokens are unbounded `Version` values, instead of integers up to 2 |
| symmetry | three nodes instead of two, and symmetry reduction from the first state on |
| reduce | `--reduce`, with dead cells swept. No property depends on `noise`. |

`Oracle` shares no code with Quorate. A pair must give its state count, its verdicts and its shortest counterexamples.
"""

import itertools
import runpy
from typing import NamedTuple

import pytest

from quorate import check, with_faults
from quorate.search.symmetry import reduction

FEATURES = ("faults", "timers", "processes", "history", "inheritance", "version", "symmetry", "reduce")
PAIRS = list(itertools.combinations(FEATURES, 2))

# -- the model

TEMPLATE = """\
from quorate import *

@invariant
def stored_is_issued(m):
    return m.stored <= m.latest

@invariant
def tokens_are_fresh(m):
    return all(m.token[i] is None or m.token[i] >= m.stored for i in m.N)

@invariant  # history
def holder_was_granted(m):  # history
    return m.holder is None or m.granted[m.holder]  # history

@invariant  # history
def granted_to_one(m):  # history
    return sum(1 for i in m.N if m.granted[i]) <= 1  # history

class Core(Model):
    N = Node(3)  # symmetry
    N = Node(2)  # not symmetry
    Stamp = Version(6)  # version
    Stamp = Int(0, 2)  # not version
    holder = Option(N, init=None)
    latest = Var(Stamp, init=0)
    stored = Var(Stamp, init=0)
    token = Map(N, Option(Stamp), init=None)
    writing = Map(N, Bool(), init=False)  # not processes
    noise = Bool(init=False)

    @process(i=N)  # processes
    def work(self, i):  # processes
        while True:  # processes
            yield "acquire"  # processes
            self.grant(i)  # processes
            yield "write"  # processes
            self.store(i)  # processes

    @action(i=N)  # not processes
    def acquire(self, i):  # not processes
        require(not self.writing[i])  # not processes
        self.grant(i)  # not processes
        self.writing[i] = True  # not processes

    @action(i=N)  # not processes
    def write(self, i):  # not processes
        require(self.writing[i])  # not processes
        self.store(i)  # not processes
        self.writing[i] = False  # not processes

    @action
    def revoke(self):
        require(self.holder is not None)
        self.holder = None
        self.noise = not self.noise

    def store(self, i):
        self.stored = self.token[i]
        self.token[i] = None

    def grant(self, i):
        require(self.holder is None)
        within(self.latest < 2)  # not version
        self.latest += 1  # not version
        self.latest = self.Stamp.new()  # version
        self.holder = i
        self.token[i] = self.latest

class First(Core):  # inheritance
    properties = [stored_is_issued]  # inheritance

class Second(Core):  # inheritance
    N = Core.N  # inheritance

    def acquire(self, i):  # inheritance
        super().acquire(i)  # inheritance
        self.lease[i] = 1  # timers
        self.granted[i] = True  # history

    lease = Map(N, Timer(1), init=None, durable=True)  # timers
    granted = History(Map(N, Bool(), init=False))  # history
    lemmas = [holder_was_granted, granted_to_one]  # history
    properties = [tokens_are_fresh]  # inheritance
    properties = [stored_is_issued, tokens_are_fresh]  # not inheritance

    @action(i=N)  # timers
    def expire(self, i):  # timers
        require(self.lease[i] == 0)  # timers
        self.lease[i] = None  # timers
        if self.holder == i:  # timers
            self.holder = None  # timers

class Lock(First, Second):  # inheritance
    pass  # inheritance
Lock = Core  # not inheritance
"""
"""The model's source. A line that ends in `# feature` or `# not feature` is kept only with or without that feature."""


def load_model(folder, features):
    conditions = {name if name in features else f"not {name}" for name in FEATURES}
    lines = (line.partition("  # ") for line in TEMPLATE.splitlines())
    path = folder / "lock.py"
    path.write_text("".join(f"{code}\n" for code, _, condition in lines if not condition or condition in conditions))
    model = runpy.run_path(str(path))["Lock"]
    return with_faults(model, crash=1) if "faults" in features else model


# -- the oracle


class NodeState(NamedTuple):
    token: int | None = None
    lease: int | None = None
    is_holder: bool = False
    is_down: bool = False
    was_granted: bool = False


class State(NamedTuple):
    nodes: tuple[NodeState, ...]
    latest: int = 0
    stored: int = 0
    noise: bool = False
    has_crashed: bool = False

    def put(self, i, **changes):
        return self._replace(nodes=(*self.nodes[:i], self.nodes[i]._replace(**changes), *self.nodes[i + 1 :]))


CONDITIONS = {
    "stored_is_issued": lambda s: s.stored <= s.latest,
    "tokens_are_fresh": lambda s: all(node.token is None or node.token >= s.stored for node in s.nodes),
    "holder_was_granted": lambda s: all(node.was_granted for node in s.nodes if node.is_holder),
    "granted_to_one": lambda s: sum(node.was_granted for node in s.nodes) <= 1,
}
INVARIANTS = ["stored_is_issued", "tokens_are_fresh"]


class Oracle:
    """The reachable states of the lock, each with its distance from the initial state."""

    def __init__(self, features):
        self.features = features
        queue = [State((NodeState(),) * (3 if "symmetry" in features else 2))]
        self.depths = {queue[0]: 0}
        for state in queue:
            for successor in map(self.renumbered, self.successors(state)):
                if successor not in self.depths:
                    self.depths[successor] = self.depths[state] + 1
                    queue.append(successor)

    def successors(self, s):
        for i, node in enumerate(s.nodes):
            if node.is_holder:
                yield s.put(i, is_holder=False)._replace(noise=not s.noise)
            if node.is_down:
                yield s.put(i, is_down=False)
            else:
                yield from self.steps_of_node(s, i)
        running = {i: node.lease for i, node in enumerate(s.nodes) if node.lease is not None and not node.is_down}
        if running and 0 not in running.values():
            for i, left in running.items():
                s = s.put(i, lease=left - 1)
            yield s

    def steps_of_node(self, s, i):
        node = s.nodes[i]
        if node.token is not None:
            yield s.put(i, token=None)._replace(stored=node.token)
        elif not any(other.is_holder for other in s.nodes) and (s.latest < 2 or "version" in self.features):
            lease = 1 if "timers" in self.features else None
            granted = s.put(i, token=s.latest + 1, lease=lease, is_holder=True, was_granted="history" in self.features)
            yield granted._replace(latest=s.latest + 1)
        if node.lease == 0:
            yield s.put(i, lease=None, is_holder=False)
        if "faults" in self.features and not s.has_crashed:
            yield s.put(i, token=None, is_down=True)._replace(has_crashed=True)

    def renumbered(self, s):
        """Replace versions with their ranks, because only their order matters."""
        if "version" not in self.features:
            return s
        rank = sorted({s.latest, s.stored, *(node.token for node in s.nodes)} - {None}).index
        nodes = tuple(node if node.token is None else node._replace(token=rank(node.token)) for node in s.nodes)
        return s._replace(nodes=nodes, latest=rank(s.latest), stored=rank(s.stored))

    def shortest_violation(self, name):
        return min((depth for state, depth in self.depths.items() if not CONDITIONS[name](state)), default=None)

    def count_orbits(self):
        return len({state._replace(nodes=tuple(sorted(state.nodes, key=repr))) for state in self.depths})


# -- the comparison


def compare(model, features, names):
    """Check the properties `names`, or all if it is None, and compare the result with the oracle's."""
    oracle = Oracle(features)
    result = check(model, properties=names, keep_going=True, reduce="reduce" in features, threads=1)
    steps = {
        p.name: len(p.verdict.trace.steps) - 1 if p.verdict.name == "violated" else None for p in result.properties
    }
    assert steps == {name: oracle.shortest_violation(name) for name in names or INVARIANTS}
    assert {p.verdict.name.removesuffix(" within bounds") for p in result.properties} == {"holds", "violated"}
    if "reduce" in features and "version" not in features:
        assert all("noise" in search.removed.variables for search in result.reductions)
        assert result.is_reduced
    else:
        # A model with versions is searched whole, even with `--reduce`.
        assert result.states.distinct == len(oracle.depths)
    if "symmetry" in features:
        assert result.symmetry.nodes == ("N",)
        assert "reduce" in features or result.symmetry.kept == oracle.count_orbits()


@pytest.fixture(autouse=True)
def reduce_from_the_first_state_on(monkeypatch, sweep_eagerly):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    sweep_eagerly()


def compare_with_oracle(folder, features):
    model = load_model(folder, features)
    # A search omits the history unless a lemma is selected.
    compare(model, set(features) - {"history"}, None)
    if "history" in features:
        compare(model, set(features), [*CONDITIONS])


@pytest.mark.slow_after_first
@pytest.mark.parametrize("pair", PAIRS, ids="-".join)
def test_a_pair_of_features_agrees_with_the_oracle(tmp_path, pair):
    compare_with_oracle(tmp_path, pair)


@pytest.mark.full
@pytest.mark.parametrize("omitted", FEATURES)
def test_all_features_but_one_agree_with_the_oracle(tmp_path, omitted):
    compare_with_oracle(tmp_path, [name for name in FEATURES if name != omitted])
