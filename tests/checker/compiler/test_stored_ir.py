"""After an edit, the cache gives the IR and the results of an empty cache, and only the edited parts are compiled."""

import random
from dataclasses import replace
from pathlib import Path

import pytest
from sample_sizes import scaled
from stored_parts import assert_same_ir

from quorate import check
from quorate.analyses.prove.parameterized.parametric_model import parameterize_build
from quorate.codegen.llvm import backend
from quorate.compiler import compile as compiler
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.host.cache import NO_CACHE_DIR, ResultStore
from quorate.language.loading.finder import find_model

MODEL = """
from dataclasses import dataclass
from enum import Enum
from quorate import *

STEP = 1
Server = Node(2)
Small = Int(0, 3)

class Mode(Enum):
    IDLE = 0
    BUSY = 1

@dataclass
class Peer:
    term: Small
    mode: Mode

    def advance(self):
        self.term += 1

def successor(number):
    return number + STEP

class Base(Model):
    top = Param(2, minimum=1)
    Server = Server
    Ping = Message(dst=Server, term=Small)
    peers = Map(Server, Peer, init=Peer(0, Mode.IDLE))
    rounds = Int(0, top + 1, init=0)
    seen = History(Int(0, 3, init=0))
    net = Network(Ping, duplicates=False, loss=True, capacity=2, late=1)

    def is_idle(self, s):
        return self.peers[s].mode == Mode.IDLE

    def low(self, term):
        return term < 2

    def high(self, term):
        return term < 3

    may_start, may_answer = low, high

    def occupy(self, peer):
        peer.mode = Mode.BUSY

    @action(s=Server)
    def start(self, s):
        me = self.peers[s]
        require(self.is_idle(s) and self.may_start(me.term) and self.may_answer(me.term))
        me.advance()
        self.occupy(me)
        self.seen = me.term

    @action(s=Server, t=Server)
    def ping(self, s, t):
        require(s != t and not self.is_idle(s))
        self.net.send(self.Ping(dst=t, term=self.peers[s].term))

    @receive(Ping)
    def hear(self, m):
        if m.term > self.peers[m.dst].term:
            self.peers[m.dst] = Peer(m.term, Mode.IDLE)

    @action(s=Server)
    def count(self, s):
        within(self.rounds < self.top)
        require(not self.enabled(self.ping, s, s))
        self.rounds = successor(self.rounds)

    @constraint
    def few_terms(self):
        return sum(self.peers[s].term for s in self.Server) <= 3

    @step_invariant
    def terms_grow(old, new):
        return all(new.peers[s].term >= old.peers[s].term for s in old.Server)

    @invariant
    def bounded(self):
        return all(self.peers[s].term <= 2 for s in self.Server)

class M(Base):
    pass  # no override
"""
EDITS = {
    "comment": ("class Base(Model):", "# The protocol.\n\nclass Base(Model):"),
    "blank line in a helper": ("def is_idle(self, s):\n", "def is_idle(self, s):\n\n"),
    "spacing": ("require(s != t and", "require( s != t and"),
    "helper": ("return term < 2", "return term < 3 and term >= 0"),
    "aliases": ("= low, high", "= high, low"),
    "reference": ("peer.mode = Mode.BUSY", "peer.mode = Mode.IDLE if peer.term == 2 else Mode.BUSY"),
    "method of a dataclass": ("self.term += 1", "self.term += 2"),
    "constant": ("STEP = 1", "STEP = 4"),
    "function": ("number + STEP", "number + STEP * (number + 1)"),
    "enum": ("IDLE = 0\n    BUSY = 1", "BUSY = 1\n    IDLE = 0"),
    "type": ("Small = Int(0, 3)", "Small = Int(0, 4)"),
    "history": ("self.seen = me.term", "self.seen = 1"),
    "more sites": ("        me.advance()", "        assert me.term < 1 or self.rounds < 2\n        me.advance()  "),
    "step invariant": ("m.term > self.peers", "m.term != self.peers"),
    "constraint": ("<= 3\n", "<= 4 and self.rounds != 2\n"),
    "override": ("pass  # no override", "def is_idle(self, s): return self.rounds == 0 and super().is_idle(s)"),
    "new action": ("    @receive", "    @action\n    def undo(self):\n        self.rounds = 0\n\n    @receive "),
    "interpreted action": (
        "        self.rounds = successor(self.rounds)",
        "        n = self.rounds\n        while n == self.rounds:\n            self.rounds = successor(n)",
    ),
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("quorate.codegen.units.MIN_SITES_TO_SPLIT", 0)
    Path("edited.py").write_text(MODEL)


def toggle(edit):
    old, new = EDITS[edit]
    text = Path("edited.py").read_text()
    assert old in text or new in text
    Path("edited.py").write_text(text.replace(new, old) if new in text else text.replace(old, new))


def new_run(**values):
    """Return a build that uses the project's cache, as a suite does."""
    cache = Path("cache").absolute()
    return ModelBuild(find_model("edited.py:M")(**values), cache, ResultStore(cache))


def result_of(build):
    result = check(build, z3_time=0, symmetry=False)
    return replace(result, seconds=None, memory_bytes=0)


def assert_like_an_empty_cache():
    warm = new_run()
    assert_same_ir(warm, warm.model)
    with pytest.MonkeyPatch.context() as patch:
        # The reference is also compiled in one piece.
        patch.setattr("quorate.codegen.units.MIN_SITES_TO_SPLIT", 1 << 30)
        cold = result_of(ModelBuild(warm.model, NO_CACHE_DIR))
    assert result_of(warm) == cold
    return cold


@pytest.fixture
def lowered(monkeypatch):
    """The names of the actions that are lowered."""
    names = []
    lower_action = compiler.lower_action

    def record(ctx, action, *arguments):
        names.append(action.name)
        return lower_action(ctx, action, *arguments)

    monkeypatch.setattr(compiler, "lower_action", record)
    return names


@pytest.mark.slow_after_first
@pytest.mark.parametrize("edit", EDITS)
def test_an_edit_gets_the_ir_of_an_empty_cache(edit):
    new_run().system()
    toggle(edit)
    build = new_run()
    assert_same_ir(build, build.model)


@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=pytest.mark.full if seed else pytest.mark.slow) for seed in range(scaled(20))]
)
def test_a_sequence_of_edits_gets_the_results_of_an_empty_cache(seed):
    assert assert_like_an_empty_cache().cuts
    for edit in random.Random(seed).choices(list(EDITS), k=8):
        toggle(edit)
        if not assert_like_an_empty_cache():
            toggle(edit)


@pytest.mark.slow
def test_a_runtime_error_in_reused_code_has_its_new_line():
    toggle("constant")
    before = assert_like_an_empty_cache().verdict.trace.fault
    toggle("more sites")
    after = assert_like_an_empty_cache().verdict.trace.fault
    assert after.span.line == before.span.line + 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "actions"),
    [("comment", set()), ("step invariant", {"hear"}), ("helper", {"start"}), ("override", {"start", "ping"})],
)
def test_only_the_actions_that_may_run_an_edited_method_are_lowered(edit, actions, lowered):
    new_run().system()
    toggle(edit)
    lowered.clear()
    new_run().system()
    # The guard that `enabled` derives is not among the functions of a key, so `count` is never stored.
    assert set(lowered) == actions | {"count"}


@pytest.mark.slow
def test_only_the_edited_action_is_compiled_to_machine_code(monkeypatch):
    result_of(new_run())
    compiled = []
    object_code = backend.object_code

    def record(text, **options):
        compiled.append(text)
        return object_code(text, **options)

    monkeypatch.setattr(backend, "object_code", record)
    Path("edited.py").write_text(MODEL.replace("self.occupy(me)", "self.occupy(me)\n        assert me.term > 0"))
    result_of(new_run())
    assert [text.count("define i64 @expand") for text in compiled] == [1]


@pytest.mark.slow
def test_other_parameter_values_and_free_parameters_have_their_own_ir(lowered):
    Path("edited.py").write_text(MODEL.replace("require(not self.enabled(self.ping, s, s))", ""))
    for _ in range(2):
        lowered.clear()
        builds = [new_run(), new_run(top=3), parameterize_build(new_run(), ("top",))[0]]
        systems = [build.system() for build in builds]
    assert not lowered
    assert len(set(systems)) == len(systems)
    for build in builds:
        assert_same_ir(build, build.model)


@pytest.mark.slow
def test_an_error_is_reported_in_every_run():
    new_run().system()
    Path("edited.py").write_text(MODEL.replace("peer.mode = Mode.BUSY", "peer.mode = 1"))
    for _ in range(2):
        with pytest.raises(LoadError):
            new_run().system()


BAD_HISTORY = {
    "an edited update": ("self.seen = me.term", "self.seen = me.mode"),
    "an edited history variable": ("History(Int(0, 3, init=0))", "History(Bool(init=False))"),
    "an override with an ordinary effect": (
        "pass  # no override",
        "def record(self, term):\n        self.rounds = 0",
    ),
}


def write_recording_model(update="self.seen = term"):
    text = MODEL.replace("self.seen = me.term", "self.seen = me.term\n        self.record(me.term)")
    helper = f"def record(self, term):\n        {update}\n\n    "
    Path("edited.py").write_text(text.replace("def is_idle", f"{helper}def is_idle"))


@pytest.mark.slow
@pytest.mark.parametrize("edit", BAD_HISTORY)
def test_history_updates_are_verified_again_after_an_edit(edit):
    write_recording_model()
    new_run().system()
    Path("edited.py").write_text(Path("edited.py").read_text().replace(*BAD_HISTORY[edit]))
    for _ in range(2):
        with pytest.raises(LoadError):
            new_run().system()


@pytest.mark.slow
def test_history_updates_are_verified_for_each_parameter_value():
    write_recording_model("if self.records:\n            self.seen = Mode.IDLE\n\n    records = Param(False)")
    new_run().system()
    with pytest.raises(LoadError):
        new_run(records=True).system()


SMALL = """
from dataclasses import dataclass
from quorate import *
{before}
class M(Model):
    x = Int(0, 9, init=0)
    seen = Set(Int(0, 1), init=set())
    {members}

    @action
    def first(self):
        require(self.x < 5 and self.x + 1 < 6)

    @action
    def second(self):
        {body}
{after}
"""
CONFIG = "class Config:\n    @property\n    def limit(self{}):\n        return {}\nCONFIG = Config()"
SIZE = "@staticmethod\n    def size():\n        return 2"
TWINS = "class {}:\n    @staticmethod\n    def step(x):\n        return x // (x - 1)\n"
HIDDEN_DEPENDENCIES = {
    "a property that calls a method by a computed name": (
        {"members": SIZE, "body": "self.x = CONFIG.limit", "after": CONFIG.format("", "getattr(M, 'size')()")},
        ("return 2", "return 3"),
    ),
    "a property whose default is a method": (
        {
            "before": "def size():\n    return 2\n" + CONFIG.format(", *, rule=size", "rule()"),
            "members": "quorum = staticmethod(size)",
            "body": "self.x = CONFIG.limit",
        },
        ("return 2", "return 3"),
    ),
    "a constant in dead code": ({"before": "K = 2", "body": "require(True or self.x < K)"}, ("K = 2", "K = 3")),
    "a slot named _hash": (
        {"before": "@dataclass(slots=True)\nclass C:\n    _hash: int\nK = C(2)", "body": "self.x = K._hash"},
        ("C(2)", "C(3)"),
    ),
    "helpers with equal text": (
        {"before": TWINS.format("Up") + TWINS.format("Down"), "body": "self.x = Up.step(Down.step(self.x) % 9)"},
        (TWINS.format("Up") + TWINS.format("Down"), TWINS.format("Down") + TWINS.format("Up")),
    ),
    "an operation without a site": (
        {"before": "NONE = frozenset()", "body": "self.seen = NONE"},
        ("require(self.x < 5 and self.x + 1 < 6)", "pass"),
    ),
    "a constant that is nested too deeply": (
        {"before": "K = ()\nfor _ in range(600):\n    K = (K,)", "members": "deep = K", "body": "self.x = 2"},
        ("x = 2", "x = 3"),
    ),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("case", HIDDEN_DEPENDENCIES)
def test_a_dependency_that_no_name_in_the_bytecode_shows_is_not_missed(case):
    parts, (old, new) = HIDDEN_DEPENDENCIES[case]
    text = SMALL.format(**{"before": "", "members": "", "after": ""} | parts)
    assert old in text
    for version in (text, text.replace(old, new)):
        Path("edited.py").write_text(version)
        build = new_run()
        assert_same_ir(build, build.model)


@pytest.mark.parametrize("first_line", ["", "from __future__ import annotations"])
@pytest.mark.parametrize("header", ["@dataclass(frozen=True)\nclass Entry:", "class Entry(NamedTuple):"])
def test_code_with_an_annotated_class_and_a_slice_is_stored(first_line, header, lowered):
    """Python 3.14 adds functions and cells to such a class, and makes a constant of the slice."""
    text = f"""{first_line}
from dataclasses import dataclass
from typing import Annotated, NamedTuple
from quorate import Int, Model, Seq, action

{header}
    term: Annotated[int, Int(0, 1)]

    def next(self) -> int:
        return 1 - self.term

class M(Model):
    log = Seq(Entry, 2, init=())

    @action
    def append(self):
        self.log = self.log[1:]
        self.log.append(Entry(Entry(0).next()))
"""
    for version, is_new in ((text, True), (text + "# a comment", False), (text.replace("[1:]", "[:1]"), True)):
        Path("edited.py").write_text(version)
        lowered.clear()
        new_run().system()
        assert ("append" in lowered) == is_new
