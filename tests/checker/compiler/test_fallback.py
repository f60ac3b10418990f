"""Code that does not compile runs in CPython, unless it is a mistake or depends on more than the state."""

import os
import subprocess
import sys
import textwrap

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, NotCompiledError
from quorate.data.verdict import Holds, Violated
from quorate.language.loading.finder import find_model

MODEL = """\
import heapq, random, time
from enum import Enum
from itertools import cycle, islice
from typing import Literal
from quorate import *

ISSUED = []

class Role(Enum):
    FOLLOWER = 0
    LEADER = 1

    def is_first(self):
        return self == 0

class M(Model):
    N = Node(2)
    role = Var(Role, init=Role.FOLLOWER)
    busy = Map(N, Bool(), init=False)
    x = Int(0, 3, init=0)
    phase = Var(Literal["idle", "busy"], init="idle")
    Ping = Message(dst=N)
    network = Network(Ping)

    @property
    def flags(self):
        return self.busy

    @invariant
    def small(self):
        return self.x <= 2

    @action(n=N)
    def step(self, n):
"""
FIRST_LINE = MODEL.count("\n") + 1


@pytest.fixture
def model(tmp_path):
    def load(body):
        (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")
        return find_model(str(tmp_path / "m.py"))()

    return load


@pytest.mark.parametrize(
    "body",
    [
        "while self.x < 2:\n    self.x += 1",
        "def down(k):\n    return 2 if k == 0 else down(k - 1)\nself.x = down(3)",
        "heap = [3, 2]\nheapq.heapify(heap)\nself.x = heapq.heappop(heap)",
        "self.network.send(self.Ping(n))\nself.network = set()\nwhile self.x < 2:\n    self.x += 1",
        "self.x = 2 if type(self.Ping(n)) is self.Ping else 3",
        "def best(key=None):\n    return max([2], key=key) if key else 3\nself.x = best(key=lambda k: k)",
        "def see(all):\n    self.busy[n] = True\n    self.x = 3 - all[n]\n    all[n] = False\nsee(self.busy)",
        "todo = [False, False]\nself.x = 0\nwhile todo:\n    todo.pop()\n    self.x += 1",
        "def error():\n    return str(self.x)\nself.x = 2 if error() else 3",
        "pick = max if self.x else min\nself.x = pick(2, 2)",
        "require(self.x == 0)\nself.flags[n] = False\nself.x = 2",
        "try:\n    self.x = [][0]\nexcept IndexError:\n    self.x = 2",
    ],
)
@pytest.mark.slow_after_first
def test_pure_python_runs_with_a_note(model, body):
    result = check(model(body))
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 2
    [note] = result.python_warnings
    assert note.code == "Q911"
    assert note.message.startswith("step runs in CPython")


def test_only_the_refused_part_is_interpreted(model):
    build = ModelBuild(model("while self.x < 2:\n    self.x += 1"))
    system = build.fallback().system
    assert [type(part).__name__ for part in (*system.actions, *system.properties)] == [
        "InterpretedAction",
        "PropertyIR",
    ]
    with pytest.raises(NotCompiledError) as refusal:
        build.system()
    assert [diagnostic.span.line for diagnostic in refusal.value.diagnostics] == [FIRST_LINE]


@pytest.mark.parametrize("prefix", ["", "while False:\n    pass\n"], ids=["alone", "beside a limit"])
@pytest.mark.parametrize(
    ("body", "code"),
    [
        ("require(any(self.busy))", "Q306"),
        ("require((self.x < 2, 'too large'))", "Q306"),
        ("require(self.x < 2 or 'too large')", "Q306"),
        ("require('ok' if self.x < 2 else 'too large')", "Q306"),
        ("require([self.x < 2, self.x > 0])", "Q306"),
        ("require([self.busy[k] for k in self.N])", "Q306"),
        ("require(self.role == 1)", "Q304"),
        ("def leads():\n    return self.role == 1\nrequire(leads())", "Q304"),
        ("leads = lambda role: role == Role.LEADER or Role.FOLLOWER", "Q306"),
        ("self.x == 1", "Q108"),
        ("self.y = 1", "Q203"),
        ("try:\n    require(self.x > 0)\nexcept Exception:\n    pass", "Q103"),
        ("try:\n    require(self.x > 0)\nfinally:\n    return", "Q103"),
        ("self.x = random.randint(0, 1)", "Q211"),
        ("now = lambda: time.time()", "Q211"),
        ("self.x = hash(n) % 2", "Q211"),
        ("def fresh():\n    ISSUED.append(1)\nfresh()", "Q503"),
        ("def count():\n    global total\ncount()", "Q101"),
    ],
)
@pytest.mark.filterwarnings("ignore:'return' in a 'finally' block")
def test_a_mistake_stays_an_error(model, prefix, body, code):
    with pytest.raises(LoadError) as refusal:
        check(model(prefix + body))
    assert not isinstance(refusal.value, NotCompiledError)
    assert code in [diagnostic.code for diagnostic in refusal.value.diagnostics]


def test_a_change_outside_the_state_is_found_through_another_name(model):
    with pytest.raises(LoadError, match="ISSUED"):
        check(model("record = lambda log: log.append(1)\nrecord(ISSUED)"))


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("def leads(role):\n    return role == 1\nrequire(leads(self.role))", "never equal"),
        ("is_busy = lambda flags: any(flags)\nrequire(is_busy(self.busy))", ".values()"),
        ("def is_ready():\n    return False\nrequire(is_ready)", "always true"),
        ("def holds(k):\n    return filter(None, [k])\nrequire(holds(0))", "always true"),
        ("def leads(role):\n    return (role, 0) == (1, 0)\nrequire(leads(self.role))", "never equal"),
        ("def leads(role):\n    return role == role == 1\nrequire(leads(self.role))", "never equal"),
        ("def act(role):\n    match role:\n        case 1:\n            pass\nact(self.role)", "never equal"),
        ("is_idle = lambda phase: phase == 'idel'\nrequire(is_idle(self.phase))", "no value 'idel'"),
        ("def small():\n    return self.x < 2, 'too large'\nif small():\n    pass", "always true"),
        ("def small():\n    return str(self.x)\nassert small()", "always true"),
        ("flags = [self.busy[k] for k in self.N]\nrequire(flags)", "pass it to all"),
        ("require(self.role.is_first())", "never equal"),
        ("self.x = next(k for k in islice(cycle([0]), 1, None) if k)", "10,000 times"),
        ("while self.x < 2:\n    pass", "10,000 times"),
    ],
)
@pytest.mark.slow_after_first
def test_a_mistake_that_the_compiler_cannot_see_is_a_runtime_error(model, body, message):
    verdict = check(model(body)).verdict
    assert isinstance(verdict, Violated)
    assert message in verdict.trace.fault.message


@pytest.mark.slow_after_first
@pytest.mark.parametrize("prefix", ["", "while False:\n    pass\n"], ids=["compiled", "CPython"])
def test_a_property_may_return_a_sequence_of_the_state_but_no_list_of_conditions(tmp_path, prefix):
    def verdict(name, result):
        path = tmp_path / f"{name}.py"
        body = textwrap.indent(f"{prefix}return {result}", " " * 8)
        path.write_text(f"{MODEL}        self.x = 1\n    log = Seq(Bool(), 1, init=[False])\n")
        path.write_text(f"{path.read_text()}    @invariant\n    def filled(self):\n{body}\n")
        return check(find_model(str(path))).verdict

    assert isinstance(verdict("state", "self.log"), Holds)
    assert "pass it to all" in verdict("conditions", "[str(self.x) == '9'] * 2").trace.fault.message


@pytest.mark.slow
def test_a_map_is_a_dict_in_cpython(model):
    assert check(model("assert isinstance(self.busy, dict)")).trace is None


@pytest.mark.slow
def test_the_verdict_does_not_depend_on_the_hash_seed(model, tmp_path):
    model("first = lambda roles: list(roles)[0]\nself.x = 1 + 2 * first({Role.FOLLOWER, Role.LEADER}).value")
    command = [sys.executable, "-m", "quorate", "check", "m.py", "--quiet"]
    runs = [
        subprocess.run(
            command, cwd=tmp_path, env=os.environ | {"PYTHONHASHSEED": seed}, capture_output=True, check=False
        )
        for seed in "1234"
    ]
    # Either role may come first, and the leader violates the invariant.
    assert {run.returncode for run in runs} == {12}
