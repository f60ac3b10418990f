"""Counters, local dicts, views, `:=` in filters and enum calls behave as in CPython, or are refused."""

import random
import textwrap

import pytest

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.execution.explanation.explain_property import explain_property
from quorate.search.symmetry.static_check import find_asymmetries

MODEL = """
import collections
from collections import Counter
from enum import Flag, IntEnum

TABLE = {1: 2}

class Level(IntEnum):
    HIGH = 3
    LOW = 0
    LOWEST = 0

class Bits(Flag):
    A = 1
    B = 2

class Lenient(Enum):
    A = 1

    @classmethod
    def _missing_(cls, value):
        return cls.A

class M(Model):
    class Phase(Enum):
        IDLE = 1
        BUSY = 2

    N = Node(3)
    Small = Int(0, 3)
    Entry = Record(term=Small, owner=N)
    x = Int(0, 9, init=0)
    flag = Bool(init=False)
    group = Set(N, init=set())
    log = Seq(Small, 3, init=())
    term = Map(N, Small, init=0)
    vote = Map(N, Option(N), init=None)
    last = Option(Entry, init=None)
    maybe = Option(Seq(Small, 1), init=None)

    def largest(self, counts):
        return max(counts.values(), default=0)

    def bump(self, counts):
        counts[0] += 1

    def rebind(self, counts):
        for counts in range(2):
            pass
        return len(counts)

    def values(self):
        return self.x
"""

SYMMETRIC = [
    "self.flag = all(t > 1 for k in self.N if k != n and (t := self.term[k]) and (u := t - 1) != 1 if u < 2)",
    "self.flag = any(self.term[v] > 1 for k in self.N if (v := self.vote[k]) is not None)",
    "self.group = {k for k in self.N if (t := self.term[k]) > 0 for j in self.group if (u := self.term[j]) < t + u}",
    "self.term[n] = 3\nterms = self.term.values()\nself.x = sum(terms) * int(1 in terms) // len(terms)",
    "pairs = self.term.items()\nfor k, t in pairs:\n    self.term[k] = 3 - t",
    "keys = self.vote.keys()\nself.flag = self.vote[n] in keys\nself.group = set(keys)",
    "ok = self.flag and self.group\nself.group.add(n)\nself.x = 1 if ok or not self.log else 2",
    "if ok := self.x or self.group:\n    self.flag = not ok",
    "self.x = max(Counter(self.term.values()).values())",
    "c = Counter(self.vote.values())\nself.x = c[n] + c[None] + len(c)\nself.flag = n in c",
    "c = collections.Counter(v for v in self.vote.values() if v)\nself.group = {k for k, m in c.items() if m > 1}",
    "c = Counter(self.term[k] for k in self.group)\nself.x = c.get(self.x, 4) + self.largest(c) if c else c.total()",
    "c = Counter(self.term.values())\nself.flag = any(m >= 2 for m in c.values()) and c.get(0) is None",
    "c = Counter(self.term[k] for k in set(self.group))\nself.x = sum(k * m for k, m in c.items())",
    "d = {k: t for k, t in self.term.items() if t}\nself.x = max(d.values()) + len(d)",
    "d = {k: self.term[k] for k in self.group}\nself.group.clear()\nfor k, t in d.items():\n    self.term[k] = 3 - t",
    "d = {k: 6 // t for k in self.N if (t := self.term[k])}\nself.x = d[n]",
    "d = {k: v for k, v in self.vote.items() if k != n}\nself.vote = {k: d.get(k, n) for k in self.N}",
    "d = {k: self.term[k] for k in self.group}\nself.flag = all(t > 1 for t in d.values()) and 2 in d.values()",
    "d = {k: self.Entry(self.term[k], k) for k in set(self.group)}\nself.last = d.get(self.vote[n])",
    "d = {k: self.group - {k} for k in self.group}\nok = d and n in d\nif ok:\n    self.group = d[n]",
]
OTHERS = [
    "self.log = [q for t in self.log if t and (q := 3 // t) > 1]",
    "self.log = [q for t in self.log if (q := 3 // t) > 5]",
    "self.x = next((t for k in self.N if k in self.group if (t := self.term[k]) > 1), 0)",
    "self.x = Level(self.x % 2 * 3) + 1",
    "self.flag = Level(Level(self.x % 2 * 3)) is Level.LOW",
    "[(k, m)] = Counter(self.log).most_common(1)\nself.x = k + m",
    "self.x = self.largest(Counter(self.log))",
    "self.flag = any(3 // k == 3 for k in Counter(self.log))",
    "self.flag = all(self.term[k] > m for k, m in Counter(self.vote.values()).items())",
    "self.flag = self.Phase(self.log[0] % 2 + 1) is self.Phase.BUSY",
    "value = self.values()\nself.x = value",
    "self.log = list(Counter(self.log))",
    "self.log = sorted(Counter(self.log).values())",
    "c = Counter(self.log)\nself.x = max(c, key=c.get)",
    "for k, m in Counter(self.term.values()).items():\n    if m == 1:\n        self.x = k",
    "self.x = next(k for k, m in Counter(self.log).items() if m == 1)",
    "self.vote[n], self.x = Counter(self.vote.values()).most_common(1)[0]",
    "self.log = [k for k, _ in Counter(self.log).most_common()]",
    "self.log = [m for _, m in Counter(self.log).most_common(self.x - 2)]",
    "self.x = Counter(zip(self.log, self.N))[1, n] + Counter(range(self.x))[2] + len(Counter())",
    "a, b = Counter(self.log), Counter(self.term.values())\nself.x = sum(a[k] * b[k] for k in a)",
    "c = Counter()\nfor t in self.log:\n    self.flag = t in c\n    c[t] += 1\n    self.x = c[1]\nself.log = list(c)",
    "for k in self.N:\n    c = Counter(self.log)\n    c[self.term[k]] += 1\n    self.x = max(c.values())",
    "if self.flag:\n    c = Counter(self.log)\n    self.x = c[0]\nelse:\n    self.x = Counter(self.group)[n]",
    "d = {t: i for i, t in enumerate(self.log)}\nself.log = list(d.values())\nself.x = d[self.x]",
    "d = {v: k for k, v in self.vote.items() if v}\nself.vote[n] = d.get(n)\nself.x = len(d)",
    "d = {k: self.term[k] for k in self.N if k in self.group}\nself.log = [min(3, i + d[k]) for i, k in enumerate(d)]",
    "d = {k: self.term[k] for k in self.N if k in self.group}\nself.vote[n] = max(d, key=d.get, default=None)",
    "d = {k: 1 for k in self.group}\nself.x = d.get(n, self.log[0])",
    "d = {k: (k, self.term[k]) for k in self.group}\nself.vote[n], self.x = d[n]",
    "d = {k: 1 for k in self.group}\nself.flag = self.log[0] in d.values()",
    "d = {k: m for k, m in Counter(self.log).items() if m < 2}\nkeys = d.keys()\nself.log = [*keys]",
    "d = {k: 1 for k in self.N if k != n}\nself.flag = self.group.issubset(d)",
]
REFUSED = [
    ("t = 0\nself.flag = any(t for k in self.N if (t := self.term[k]))\nself.x = t", "Q101"),
    ("self.flag = any(t for k in self.N if (t := self.term[k]))\nself.x = t", "Q202"),
    ("self.flag = any(k for k in self.log if self.flag or (t := k))", "Q101"),
    ("self.flag = Bits(self.x) is Bits.A", "Q211"),
    ("self.flag = Lenient(self.x) is Lenient.A", "Q211"),
    ("ok = self.flag and self.group\nself.flag = ok == self.flag", "Q306"),
    ("self.flag = (ok := self.flag and self.group)", "Q306"),
    ("self.flag = ok = self.flag and self.group", "Q306"),
    ("terms = self.term.values()\nself.x = terms[0]", "Q310"),
    ("self.x = Counter(self.term)[n]", "Q401"),
    ("self.x = Counter(TABLE)[1]", "Q401"),
    ("self.x = Counter(Counter(self.log))[1]", "Q401"),
    ("self.x = Counter(self.maybe)[1]", "Q401"),
    ("self.x = len(Counter([t] for t in self.log))", "Q314"),
    ("self.flag = Counter(self.log) == Counter(self.log)", "Q310"),
    ("self.log = list(Counter(set(self.log)))", "Q111"),
    ("self.x = Counter(set(self.log)).most_common(1)[0][0]", "Q111"),
    ("c = Counter(self.log)\nif self.flag:\n    c = Counter()", "Q506"),
    ("if self.flag:\n    pass\nelse:\n    c = Counter(self.log)\nself.x = c[0]", "Q202"),
    ("c = Counter(self.log)\nself.x = self.rebind(c)", "Q310"),
    ("c = Counter(self.log)\nc[0] += 2", "Q310"),
    ("c = Counter(self.log)\nc[0] = 1", "Q310"),
    ("c = Counter(self.log)\ndel c[0]", "Q310"),
    ("c = Counter(self.log)\nc.update([1])", "Q310"),
    ("c = Counter(self.log)\nself.bump(c)", "Q503"),
    ("c = Counter(self.log)\nother = c\nother[0] += 1", "Q503"),
    ("c = Counter(self.log)\nfor k in c:\n    c[0] += 1", "Q503"),
    ("d = {k: 1 for k in self.group}\nself.term = d", "Q310"),
    ("d = {k: 1 for k in self.group}\nd[n] += 1", "Q310"),
    ("d = {k: self.term[k] for k in set(self.group)}\nself.log = list(d.values())", "Q111"),
    ("d = {self.term[k]: k for k in set(self.group)}\nself.vote[n] = d[0]", "Q111"),
    ("d = {k: [1] for k in self.group}\nd[n].append(1)", "Q310"),
]


@pytest.fixture
def load(probe, folder):
    """A function that returns the model with one action for each body."""

    def with_actions(bodies):
        actions = (
            f"\n    @action(n=N)\n    def example_{number}(self, n):\n{textwrap.indent(body, ' ' * 8)}\n"
            for number, body in enumerate(bodies)
        )
        return probe.load(MODEL + "".join(actions), folder)()

    return with_actions


@pytest.mark.slow_after_first
@pytest.mark.parametrize("bodies", [SYMMETRIC[:3], SYMMETRIC[3:], OTHERS], ids=["first", "symmetric", "others"])
def test_accepted_code_behaves_as_in_cpython(bodies, load, probe):
    model = load(bodies)
    kernel = probe.Probe(model)
    choose = random.Random(0).choice
    domains = {name: [kind.to_data(value) for value in kind.values()] for name, kind in model._meta.variables.items()}
    # Short sequences are rare among all sequences.
    domains["log"] += [log for log in domains["log"] if len(log) < 2] * 5
    for _ in range(100):
        state = model._interpreter.state_from_data({name: choose(values) for name, values in domains.items()})
        assert probe.differences(kernel, state) == [], state


@pytest.mark.parametrize("body", SYMMETRIC)
def test_code_that_ignores_the_order_of_nodes_keeps_symmetry(body, load):
    assert not any(find_asymmetries(compile_model(load([body]))).values())


@pytest.mark.parametrize(
    "body",
    [
        "self.x = Counter(self.term.values()).most_common(1)[0][0]",
        "c = Counter(self.term.values())\nself.x = max(c, key=c.get)",
        "for t in Counter(self.term.values()):\n    self.x = t",
        "d = {self.term[k]: k for k in self.N if k in self.group}\nself.vote[n] = d.get(0)",
        "d = {k: self.term[k] for k in self.N if k in self.group}\nself.log = list(d.values())",
    ],
)
def test_code_that_depends_on_insertion_order_loses_symmetry(body, load):
    assert all(find_asymmetries(compile_model(load([body]))).values())


@pytest.mark.parametrize(("body", "code"), REFUSED)
def test_unsupported_code_is_refused_with_a_hint(body, code, load):
    with pytest.raises(LoadError) as raised:
        compile_model(load([body]))
    assert {error.code for error in raised.value.diagnostics if error.hint} == {code}


@pytest.mark.parametrize("value", ["self.x + 1", "self.x if self.flag else None"])
def test_a_missing_enum_value_is_a_runtime_error(value, load, probe):
    model = load([f"self.flag = Level({value}) is Level.HIGH"])
    [state] = model.initial_states()
    assert all(step.fault for step in model._interpreter.transitions(state))
    assert probe.Probe(model).steps(state)["example_0"].fault == "key"


def test_an_explanation_shows_the_names_that_a_filter_binds(probe, folder):
    invariant = (
        "    @invariant\n    def low(self):\n        return all(t < 1 for k in self.N if (t := self.term[k] + 1))\n"
    )
    action = "    @action()\n    def step(self):\n        self.x = 1\n"
    model = probe.load(MODEL + action + invariant, folder)()
    [prop] = model._meta.model_properties()
    reason = explain_property(prop, model.at(next(iter(model.initial_states()))))
    assert dict(reason.bindings)["t"] == "1"


@pytest.mark.parametrize(("stop", "is_whole"), [("2 + 1", True), ("1 + 1", False), ("3 + 0 * self.log[0]", False)])
def test_a_comprehension_over_a_computed_range_must_cover_the_keys(stop, is_whole, probe, folder):
    declaration = "    square = Map(Int(0, 2), Int(0, 4), init=0)\n"
    action = f"    @action()\n    def step(self):\n        self.square = {{k: k * k for k in range({stop})}}\n"
    model = probe.load(MODEL + declaration + action, folder)()
    if is_whole:
        assert probe.differences(probe.Probe(model), next(iter(model.initial_states()))) == []
    else:
        with pytest.raises(LoadError, match="must cover every key"):
            compile_model(model)
