"""References and dataclasses behave like plain Python objects, in the interpreter and in machine code.

Each random action runs on ordinary dicts, lists, sets and dataclasses, which share no code with Quorate.
"""

import random
import textwrap
from collections import Counter
from dataclasses import dataclass

import pytest
from sample_sizes import scaled

from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import can_compile

RECORDS = """
Server = Node(2, symmetric=False)
Small = Int(0, 7)
Entry = Record(value=Small)
Peer = Record(term=Small, log=Seq(Entry, 9), votes=Set(Server))
"""
DATACLASSES = """
from dataclasses import dataclass
from typing import Annotated

Server = Node(2, symmetric=False)
Small = Int(0, 7)

@dataclass
class Entry:
    value: Small

@dataclass
class Peer:
    term: Small
    log: Annotated[list, Seq(Entry, 9)]
    votes: set[Server]

    def advance(self, by):
        self.term = (self.term + by) % 8
"""
MODEL = """
class M(Model):
    Server, Entry, Peer = Server, Entry, Peer
    peers = Map(Server, Peer, init=...)
    queue = Seq(Entry, 9, init=())
    spare = Option(Entry, init=None)
    out = Int(0, 7, init=0)

    @init
    def start(self):
        self.peers = {s: self.Peer(0, [], set()) for s in self.Server}
"""
HELPERS = """
    def note(self, number):
        self.out = (3 * self.out + number) % 8

    def promote(self, peer):
        peer.term = (peer.term + 1) % 8
        self.note(peer.term)

    def push(self, log):
        log.append(self.Entry(4))
        self.note(len(log))

    def restart(self, s):
        self.peers[s] = self.Peer(0, [], set())
"""

# In these tables, KEY is a server, and PEER, LOG, ENTRY and VOTES are locals of those kinds.
SOURCES = {
    "PEER": ["self.peers[KEY]", "PEER", "max(self.peers.values(), key=lambda p: p.term)"],
    "LOG": ["self.queue", "self.peers[KEY].log", "PEER.log"],
    "ENTRY": ["self.queue[0]", "self.queue[-1]", "self.spare", "LOG[0]", "LOG[-1]"],
    "VOTES": ["self.peers[KEY].votes", "PEER.votes"],
}
WRITES = {
    "PEER": ["{0}.term = ({0}.term + 1) % 8", "self.promote({0})", "{0}.votes.add(KEY)", "{0}.log = [self.Entry(7)]"],
    "LOG": ["{0}.append(self.Entry(3))", "self.push({0})", "{0}.pop(0)", "{0}.insert(0, self.Entry(6))", "del {0}[1:]"],
    "ENTRY": ["{0}.value = ({0}.value + 3) % 8"],
    "VOTES": ["{0}.add(KEY)", "{0}.discard(KEY)", "{0}.update([a, b])"],
}
READS = ["self.note(PEER.term)", "self.note(len(LOG))", "self.note(ENTRY.value)", "self.note(len(VOTES))"]
STATEMENTS = [
    *READS,
    "a = b",
    "self.restart(KEY)",
    "self.peers[KEY].term = 6",
    "self.promote(self.peers[KEY])",
    "self.queue.append(self.Entry(2))",
    "self.queue.pop(0)",
    "self.queue[0].value = 5",
    "self.spare = self.Entry(1)",
    "for p in self.peers.values():\n    p.term = (p.term + self.out) % 8\n    self.note(p.term)",
    "for k, q in self.peers.items():\n    q.votes.add(k)\n    self.note(len(q.votes))",
    "for e in LOG:\n    e.value = (e.value + 1) % 8\n    self.note(e.value)",
    "for i, f in enumerate(self.queue):\n    f.value = i % 8",
]
METHOD_CALLS = ["PEER.advance(3)", "self.peers[KEY].advance(self.out)"]


@dataclass
class Entry:
    value: int


@dataclass
class Peer:
    term: int
    log: list
    votes: set

    def advance(self, by):
        self.term = (self.term + by) % 8


def random_body(rng, *, has_classes):
    """Return the body of an action. It writes through every local, except that it may only read a dataclass."""
    lines, pending, names = [], [], {}

    def instantiate(templates):
        text = rng.choice([t for t in templates if all(kind in names for kind in SOURCES if kind in t)])
        for kind, choices in {"KEY": ["a", "b"], **names}.items():
            text = text.replace(kind, rng.choice(choices))
        return text

    for number in range(rng.randint(3, 7)):
        if number == 0 or rng.random() < 0.25:
            kind, name = rng.choice(list(SOURCES)), f"x{number}"
            lines.append(f"{name} = {instantiate(SOURCES[kind])}")
            names.setdefault(kind, []).append(name)
            if not (has_classes and kind in ("PEER", "ENTRY") and rng.random() < 0.5):
                pending.append(instantiate(WRITES[kind]).format(name))
        elif pending and rng.random() < 0.4:
            lines.append(pending.pop(0))
        else:
            statement = instantiate(STATEMENTS + METHOD_CALLS * has_classes)
            is_conditional = rng.random() < 0.2
            lines.append(f"if self.out < 4:\n{textwrap.indent(statement, '    ')}" if is_conditional else statement)
    return "\n".join([*lines, *pending, instantiate(READS)])


def methods(bodies, decorator=""):
    definitions = (
        f"\n    {decorator}\n    def step{number}(self, a, b):\n{textwrap.indent(body, ' ' * 8)}\n"
        for number, body in enumerate(bodies)
    )
    return HELPERS + "".join(definitions)


def random_state(rng, model):
    def entries():
        return [{"value": rng.randrange(8)} for _ in range(rng.choice([0, 2, 2, 3]))]

    servers = [model.Server.to_data(server) for server in model.Server]
    peers = [[s, {"term": rng.randrange(8), "log": entries(), "votes": {"#set": servers[:1]}}] for s in servers]
    spare = rng.choice([None, {"value": 2}, {"value": 5}])
    return model._interpreter.state_from_data(
        {"peers": {"#map": peers}, "queue": entries(), "spare": spare, "out": rng.randrange(8)}
    )


def as_plain_objects(state):
    def entries(log):
        return [Entry(entry.value) for entry in log]

    return {
        "peers": {s: Peer(peer.term, entries(peer.log), set(peer.votes)) for s, peer in state.peers.items()},
        "queue": entries(state.queue),
        "spare": None if state.spare is None else Entry(state.spare.value),
        "out": state.out,
    }


def run_in_python(oracle, step, state):
    """Return the variables after a step on plain objects, or None if it raises."""
    instance = oracle()
    vars(instance).update(as_plain_objects(state))
    try:
        getattr(instance, step.action)(**step.arguments)
    except IndexError, AttributeError:
        return None
    return vars(instance)


def load(probe, folder, types, bodies):
    return probe.load(types + MODEL + methods(bodies, "@action(a=Server, b=Server)"), folder)()


SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(1, scaled(10)))]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("types", [DATACLASSES, RECORDS], ids=["dataclasses", "records"])
def test_random_actions_agree_with_plain_objects(types, seed, probe, folder):
    rng = random.Random(seed)
    bodies = [random_body(rng, has_classes=types is DATACLASSES) for _ in range(40)]
    model = load(probe, folder, types, bodies)
    # No random action is a mistake. This also instruments those that only CPython runs.
    ModelBuild(model).fallback()
    scope = {"Entry": Entry, "Peer": Peer}
    exec(f"class Oracle:\n    Entry, Peer = Entry, Peer\n{methods(bodies)}", scope)
    outcomes = Counter()
    for state in [random_state(rng, model) for _ in range(4)]:
        for step in model._interpreter.transitions(state):
            if step.fault is not None and step.fault.kind == "reference":
                outcomes["refused"] += 1
                continue
            actual = None if step.state is None else as_plain_objects(step.state)
            body = bodies[int(step.action.removeprefix("step"))]
            assert actual == run_in_python(scope["Oracle"], step, state), f"{body}\n{state}\n{step}"
            outcomes["fails" if actual is None else "agrees"] += 1
    assert outcomes["agrees"] > 4 * outcomes["refused"]

    actions = [action for action in model._meta.actions if action.kind != "init"]
    compiled = [body for body, action in zip(bodies, actions, strict=True) if can_compile(model, action)]
    assert len(compiled) >= 10
    native = load(probe, folder, types, compiled[:12])
    kernel = probe.Probe(native)
    for _ in range(10):
        assert probe.differences(kernel, random_state(rng, native)) == []
