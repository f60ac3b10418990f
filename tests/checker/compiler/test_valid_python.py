"""Valid, pure Python is never rejected as a mistake. Release 1.3.0 rejected each of the examples that run here.

Each example asserts the result that the language reference of Python prescribes.
"""

import textwrap

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.verdict import Holds, Violated
from quorate.language.loading.finder import find_model

MODEL = """\
import numbers, random
from dataclasses import dataclass
from enum import Enum, Flag, IntEnum
from itertools import combinations
from typing import Annotated, Literal, NamedTuple
from quorate import *

class Level(IntEnum):
    LOW = 0
    HIGH = 2

class Role(Enum):
    FOLLOWER = 0
    LEADER = 1

    def plus(self, k):
        return self.value + k

class Right(Flag):
    READ = 1
    WRITE = 2

class Op(NamedTuple):
    time: Annotated[int, Int(0, 1)]
    kind: Literal["get", "put"]

@dataclass
class Peer:
    term: Annotated[int, Int(0, 3)] = 1
    phase: Literal["idle", "busy"] = "busy"

    def __step(self):
        return 1

    def campaign(self):
        self.term += self.__step()

    def items(self):
        return [self.term]

COST = {"idle": 1, "busy": 2}
RULES = {"up": lambda k: k + 1, "down": lambda k: k - 1, "add": lambda k: lambda j: k + j}
MISSING = object()
double = lambda k: 2 * k
shadowed = 0

class M(Model):
    N = Node(2)
    Small = Int(0, 3)
    Pair = Tuple(Small, Bool())
    Ask = Message(key=Small)
    Tell = Message(value=Small)
    network = Network(Ask, Tell)
    x = Int(0, 3, init=1)
    flag = Bool(init=True)
    level = Var(Level, init=Level.HIGH)
    role = Var(Role, init=Role.LEADER)
    rights = Var(Right, init=Right.READ)
    phase = Var(Literal["idle", "busy"], init="idle")
    wish = Var(Literal["idle", "done"], init="idle")
    ops = Set(Op, init={Op(1, "get"), Op(1, "put")})
    op = Var(Op, init=Op(1, "get"))
    peer = Var(Peer, init=Peer())
    log = Seq(Small, 6, init=(1, 2))
    bag = Bag(Small, 2, init=())
    seen = Set(Small, init={1, 2})
    maybe = Option(Set(Small), init={1})
    count = Map(Int(0, 1), Small, init=0)
    table = Option(Map(Int(0, 1), Small), init={0: 1, 1: 2})
    leader = Option(N, init=None)
    busy = Map(N, Bool(), init=False)
    __hidden = Int(0, 1, init=0)
    __dice = random.Random()
    is_done = Bool(init=False)

    def add(self, a, b):
        return a + b

    def keys(self):
        return [3]

    def nobody(self):
        assert self.flag
        return None

    def look(self):
        pass

    def is_ready(self):
        return self.flag

    def rule(self):
        return self.add if self.flag else max

    def last_key(self, messages=()):
        return messages[-1].key if messages else sum(m.key for m in messages)

    def key_of(self, m):
        return m.key if m else 0

    def is_first(self, m):
        return isinstance(m, self.Ask) and m.key == 0

    def reason(self):
        if not self.flag:
            return None
        return "stale"

    @invariant
    def is_filled(self):
        entries = self.log
        return len(entries)
"""
ACTION = """
    @action(n=N)
    def step_{number}(self, n):
        require(not self.is_done)
        self.is_done = True
{body}
"""

VALID = {
    "operators": """
assert self.flag >= False and self.flag > (self.x == 0)

assert -self.flag + self.flag // 1 + (self.flag | 2) == 3

assert max(self.flag, False) is True

assert self.flag == 1

assert self.level == 2

assert self.level in self.seen and 1 in [self.flag]

assert self.seen.isdisjoint({self.level}) is False

assert self.phase > self.wish or self.phase < self.phase + "!"

assert len("*" * self.x) == 1

assert (self.rights | Right.WRITE).value == 3

assert self.maybe <= self.seen

assert min(self.ops) == Op(1, "get") and sorted(self.ops)[1].kind == "put"

assert (0, self.role) < (self.x, Role.FOLLOWER)

assert self.op + (2,) == (1, "get", 2)

self.count = self.count | {1: 2}
assert self.count[1] == 2

self.count |= {1: 2}
assert self.count[1] == 2

self.log += self.seen
assert self.log in ([1, 2, 1, 2], [1, 2, 2, 1])
""",
    "collections": """
assert self.log[self.flag] == 2

assert self.log[Level.LOW] == 1 and self.count[Level.LOW] == 0

self.x = self.level
assert self.x + 1 == 3

self.bag = [2, 1]
assert self.bag.count(2) == 1

assert self.x + 1 not in self.count and self.x in self.count

assert self.leader not in self.busy

assert self.count.get(self.x + 1, 3) == 3 and self.busy.get(self.leader, True)

assert [key for key in self.table] == [0, 1]

assert len(self.table) == 2 == len(self.op)

assert self.phase[0] == "i" and self.phase[:2] == "id"

assert "dl" in self.phase

assert COST[self.phase] == 1

assert self.op[self.flag] == "get"

self.count = {self.x: 2, 1 - self.x: 3}
assert self.count[0] == 3

self.log.extend(self.Small)
assert self.log[-1] == 3

assert [a + b for a, b in [self.seen]] == [3]

assert [rest for first, *rest in [(1, True, 2)]] == [[True, 2]]

assert [term for term in self.peer.items()] == [1]

assert [key for key in self.keys()] == [3]

assert len(self.seen.union({n})) == 3

assert set[int]() == set()
""",
    "builtins": """
assert int(self.level) == 2 and int() == 0

assert sum([self.level, self.level]) == 4

assert max([self.phase, self.phase]) == "idle"

assert list(range(self.level)) == [0, 1]

assert list(reversed(self.count)) == [1, 0]

assert list(reversed(self.table.values())) == [2, 1]

assert list(reversed(self.busy.items()))[1][1] is False

assert list(reversed(self.busy.keys())) == list(self.N)[::-1]

assert next(filter(None, self.log)) == 1

items = iter(self.log)
assert next(items) + next(items) == 3

assert next(combinations(self.log, 2)) == (1, 2)

assert max(self.log, key=None) == 2

assert max(self.log[:0], key=abs, default="none") == "none"

assert max(self.log[:0], default=False) is False

assert list(zip()) == []

assert self.x.real == 1

assert isinstance(self.x, numbers.Integral)
""",
    "calls": """
assert self.add(*self.log) == 3

assert divmod(*self.log) == (0, 1)

assert self.role.plus(k=1) == 2

assert self.nobody() is None

return self.look()

return self.seen.add(3)

return require(self.flag)

assert double(self.x) == 2

assert RULES["up"](1) + RULES["down"](1) + RULES["add"](1)(2) == 5

assert self.rule()(1, 2) == 3

put = self.log.append
put(3)
assert self.log[-1] == 3

send = self.network.send
send(self.Ask(0))
assert len(self.network) == 1

assert self.last_key() == 0

assert self.key_of(self.Ask(2)) == 2

assert not self.is_first(self.Tell(0)) and not self.is_first(1)

assert self.Pair(1, True) == (1, True)
""",
    "names": """
self.peer.campaign()
assert self.peer.term == 2

self.__hidden += 1
assert self.__hidden == 1

assert self.peer.__class__ is Peer

kind = self.Ask if self.flag else self.Tell
self.network.send(kind(1))
assert self.Ask(1) in self.network

for kind, value in ((self.Ask, 1), (self.Tell, 2)):
    self.network.send(kind(value))
assert self.Tell(2) in self.network

assert self.Ask is type(self.Ask(0))

assert self.Small.hi == 3

nodes = self.N
assert n in nodes

me = self
assert me.x == 1

best = MISSING
assert best is MISSING

half = self.x
half /= 2
assert half == 0.5

reason = None
if self.flag:
    reason = "stale"
assert reason == self.reason()

for shadowed in self.log:
    pass
assert shadowed == 2

class Box:
    size = 2
assert Box().size == 2
""",
}
NEWER = """
type Size = int
assert Size.__value__ is int

def first[T](items: list[T]) -> T:
    return items[0]
assert first(self.log) == 1
"""

MISTAKES = {
    "require(any(self.busy))": "Q306",
    "require(self.role)": "Q306",
    "require(self.role == 1)": "Q304",
    "require(self.role < Role.LEADER)": "Q305",
    "require(self.phase == 'idel')": "Q304",
    "require(self.x == 'idle')": "Q106",
    "require(n in self.busy)": "Q304",
    "require(self.busy.get(n, False))": "Q212",
    "require(~self.flag)": "Q305",
    "require(self.is_ready)": "Q310",
    "require(self.seen == self.Small)": "Q310",
    "require(self.seen.isdisjoint)": "Q204",
    "require(self.look())": "Q311",
    "require(self.x is 1 + self.x)": "Q109",
    "require(max([self.seen, self.seen]))": "Q305",
    "require(next(self.log))": "Q401",
    "require(self.log + 1)": "Q305",
    "require(self.peer.trem)": "Q204",
    "self.x = self.flag": "Q301",
    "self.x = self.x / 2": "Q105",
    "self.x = 'one'": "Q106",
    "self.count = {0: 1}": "Q404",
    "self.add(1)": "Q210",
    "self.x = self.__dice.randint(0, 1)": "Q211",
}


@pytest.fixture
def model(tmp_path):
    def load(bodies):
        indented = (textwrap.indent(body, " " * 8) for body in bodies)
        actions = (ACTION.format(number=number, body=body) for number, body in enumerate(indented))
        (tmp_path / "m.py").write_text(MODEL + "".join(actions))
        return find_model(str(tmp_path / "m.py"))()

    return load


def assert_runs_in_cpython(model, examples):
    bodies = examples.strip().split("\n\n")
    loaded = model(bodies)
    stubs = [
        action for action in ModelBuild(loaded).fallback().system.actions if "Interpreted" in type(action).__name__
    ]
    assert [action.name for action in stubs] == [f"step_{number}" for number in range(len(bodies))]
    verdict = check(loaded).verdict
    assert isinstance(verdict, Holds), verdict.trace.fault


@pytest.mark.slow_after_first
@pytest.mark.parametrize("topic", VALID)
def test_valid_python_runs_with_pythons_result(model, topic):
    assert_runs_in_cpython(model, VALID[topic])


UNPACKING = """
assert [*self.log for _ in self.N] == [1, 2, 1, 2]

assert {*self.seen for _ in self.N} == {1, 2}

assert sum(*self.log for _ in self.N) == 6

merged = {**self.count for _ in self.N}
assert merged == {0: 0, 1: 0}
"""


def test_unpacking_in_a_comprehension_runs(model):
    assert_runs_in_cpython(model, UNPACKING)


def test_an_initial_value_can_unpack_in_a_comprehension(model, monkeypatch):
    """Regression: the node of such a dict comprehension has no value, which caused a traceback."""
    merged = "Small, init={**part for part in ({0: 0}, {1: 2})})"
    monkeypatch.setitem(globals(), "MODEL", MODEL.replace("Small, init=0)", merged))
    check(model(["assert self.count[1] == 2"])).assert_holds()


def test_type_parameters_and_aliases_run(model, monkeypatch):
    helper = "def latest[T](a: T, b: T) -> T:\n    while a < b and T:\n        a = b\n    return a\n\nclass M("
    monkeypatch.setitem(globals(), "MODEL", MODEL.replace("class M(", helper))
    assert_runs_in_cpython(model, NEWER + "\nassert latest(1, 2) == 2")


@pytest.mark.never_demoted
def test_code_that_means_something_else_or_always_fails_stays_a_mistake(model):
    with pytest.raises(LoadError) as refusal:
        ModelBuild(model(MISTAKES)).fallback()
    errors = [error for error in refusal.value.diagnostics if error.severity == "error" and not error.is_limit]
    assert [error.code for error in errors] == list(MISTAKES.values())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("ready = self.is_ready\nrequire(ready)", "always true"),
        ("values = self.Small\nrequire(self.seen == values)", "never equal"),
        ("kind = self.Ask\nrequire(self.Ask(0) == kind)", "never equal"),
        ("require(self.__hiden == 0)", "_M__hiden"),
    ],
)
def test_a_mistake_behind_a_name_is_a_runtime_error(model, body, message):
    verdict = check(model([body])).verdict
    assert isinstance(verdict, Violated)
    assert message in verdict.trace.fault.message


RING = """\
from dataclasses import dataclass
from typing import Annotated
from quorate import *

@dataclass
class Token:
    hops: Annotated[int, Int(0, 3)]

class Ring(Model):
    network = Network(Token)

    @action
    def start(self):
        require(not self.network)
        self.network.send(Token(0))

    @receive(Token)
    def forward(self, token):
        require(token.hops < 3)
        token.hops += 1
        self.network.send(token)

    @invariant
    def keeps_the_original(self):
        return not self.network or Token(0) in self.network
"""


@pytest.mark.slow
def test_a_received_message_may_be_changed_only_to_pass_it_on(tmp_path):
    (tmp_path / "ring.py").write_text(RING)
    result = check(find_model(str(tmp_path / "ring.py")))
    # The network keeps every token, so it has the first 0 to 4 of them.
    assert (type(result.verdict), result.states.distinct) == (Holds, 5)
    assert [warning.code for warning in result.python_warnings] == ["Q911"]
    (tmp_path / "lost.py").write_text(RING.replace("self.network.send(token)", "pass"))
    with pytest.raises(LoadError, match="argument of the action"):
        check(find_model(str(tmp_path / "lost.py")))
