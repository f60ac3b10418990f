"""Python's built-in functions, tuples, truth values and set methods mean the same in CPython, the kernel and z3.

Each snippet runs on seeded random states, which include empty sequences, ties, zero and None. The cases in which
CPython raises an error are compared too.
"""

import random

import pytest
from sample_sizes import scaled

import quorate
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.language.state import State
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = pytest.mark.usefixtures("ascending_sets")

MODEL = """
from enum import IntEnum


class Level(IntEnum):
    OFF = 0
    ON = 1


class Base(Model):
    nodes = Param(3)
    N = Node(nodes)
    Rank = Node(2, symmetric=False)
    Small = Int(0, 2)
    Entry = Record(term=Small, ok=Bool())


N = Base.N
Entry = Base.Entry


class M(Base):
    a = Seq(Base.Small, 3, init=())
    b = Seq(Base.Small, 2, init=())
    gaps = Seq(Option(Base.Small), 2, init=())
    log = Seq(Entry, 3, init=())
    s = Set(Base.Small, init=set())
    t = Set(Base.Small, init=set())
    maybe_set = Option(Set(Base.Small), init=None)
    level = Option(Level, init=None)
    term = Map(N, Base.Small, init=0)
    asked = Map(Base.Rank, Option(Base.Small), init=None)
    owner = Option(N, init=None)
    o = Option(Base.Small, init=None)
    n = Int(-2, 2, init=0)
    out = Seq(Int(-9, 9), 4, init=())

    def newest(self):
        for i, entry in reversed(list(enumerate(self.log))):
            if entry.ok:
                return i, entry
        return -1, None
"""

# Each snippet is the body of an action. A single expression is stored in `out`.
SNIPPETS = {
    "iterators": [
        "[i * x for i, x in enumerate(self.a)]",
        "[i + x for i, x in enumerate(self.s, start=self.n)]",
        "[i + v for i, (k, v) in enumerate(self.term.items())]",
        "[x - y for x, y in zip(self.a, reversed(self.b))]",
        "[x + y + z for x, y, z in zip(self.a, range(5, 0, -2), self.term.values())]",
        "[r.index for r in reversed(self.Rank)]",
        "list(reversed(range(self.n, 2)))",
        "list(range(len(self.a), -1, self.n))",
        "list(range(self.n, len(self.a), 2))",
        "self.a[::-1]",
        "[sum(pair) for pair in zip(self.a, self.b)]",
        "for i, x in enumerate(list(self.a)):\n    self.a.pop(0)\n    self.out = [i, x]",
        "k = self.n\nfor i in range(k, 3, 2):\n    k = 0\n    self.out = [i, k]",
    ],
    "sorted": [
        "sorted(self.a)",
        "sorted(self.term.values(), reverse=True)",
        "sorted(self.term[i] - 1 for i in self.N if i != self.owner)",
        "sorted(self.gaps)",
        "[x or 0 for x in sorted(self.gaps)]",
        "sorted(self.s | {1}, key=lambda x: x % 2)",
        "self.log = sorted(self.log, key=lambda e: e.term)",
        "self.log = sorted(self.log, key=lambda e: e.ok, reverse=True)",
        "self.log = sorted(self.log, key=lambda e: (e.ok, -e.term))",
        "[r.index for _, r in sorted((t, r) for r, t in self.asked.items())]",
    ],
    "next": [
        "[next((x for x in self.a if x > self.n), -1)]",
        "[next(2 // x for x in self.a)]",
        "[next((x + y for x in self.a for y in self.b if x != y), 9)]",
        "[sum(next(y for y in self.b if y >= x) for x in self.a)]",
        "self.o = next(iter(self.s), None)",
        "self.o = next(reversed(self.gaps))",
        "self.owner = next((i for i in self.N if self.term[i]), None)",
    ],
    "tuples": [
        "divmod(len(self.a) - 2, self.n)",
        "[int(self.a < self.b), int(self.a >= self.b), int((1, 1) <= self.a)]",
        "[int(self.gaps < self.b)]",
        "require((self.o, self.owner) == (0, None))\nself.n = 0",
        "ballot = (self.n, self.owner)\nself.out = [ballot[0], int(ballot != (1, self.owner))]",
        "i, entry = self.newest()\nself.out = [i, entry.term if entry else 9]",
        "t, r = max((t or 0, r) for r, t in self.asked.items())\nself.out = [t, r.index]",
        "min(zip(self.a, self.gaps), default=(9, 9))",
        "max(self.a, self.b)",
        "[max(enumerate(self.a), key=lambda pair: pair[1])[0]]",
        "first, *middle, last = self.a\nself.out = [last, *middle, first]",
        "[x - y for x, y in [self.a, self.b]]",
        "[len({(e.term, e.ok) for e in self.log})]",
    ],
    "truth": [
        "[int(bool(x)) for x in self.gaps]",
        "[int(not self.owner), int(not self.level), int(not self.maybe_set), int(any(self.asked.values()))]",
        "[self.o or self.n or 7]",
        "self.o = self.owner and self.term[self.owner]",
        "self.o = self.o and 2 // self.o",
        "self.a or self.b",
        "best = None\nfor e in self.log:\n    if not best or e.term > best.term:\n        best = e\nself.n = best.term",
    ],
    "sets": [
        "self.s = self.s.union(self.a, [1]).difference(self.t)",
        "self.s = self.s.intersection(self.term.values()).symmetric_difference(range(2))",
        "self.s.update(x + 1 for x in self.b)",
        "self.s.difference_update(self.gaps)",
        "self.s.intersection_update(self.t, self.a)",
        "self.maybe_set.symmetric_difference_update(self.s)",
        "[int(self.s.issubset(self.a)), int(self.s.issuperset(self.b)), int({1}.isdisjoint(self.a))]",
        "[int(self.s.isdisjoint(2 // x for x in self.a))]",
        "self.term = dict.fromkeys(self.N, self.n)",
        "self.asked = dict.fromkeys(self.asked)",
        "self.term.update({self.owner: 7, max(self.N, key=self.term.get): self.n})",
    ],
    "empty": [
        "[i for i, _ in enumerate([])] + sorted([]) + [][::-1] + [x for x, _ in zip(self.a, [])] + [1]",
        "[next(iter([]), 1), int([] < self.a), len(list(reversed([])))]",
        "[i for i in range(0, 0, -1)] + [len(self.s.union())]",
    ],
    "aliases": [
        "[len(N), sum(self.term[i] for i in N), int(self.owner in N)]",
        "self.log = [Entry(term=self.term[i], ok=True) for i in reversed(N)]",
    ],
}


def model_of(snippets, probe, folder):
    text = MODEL
    for number, snippet in enumerate(snippets):
        try:
            is_expression = bool(compile(snippet, "snippet", "eval")) and "update(" not in snippet
        except SyntaxError:
            is_expression = False
        body = f"self.out = {snippet}" if is_expression else snippet
        text += f"\n    @action\n    def a{number}(self):\n" + "".join(f"        {line}\n" for line in body.split("\n"))
    return probe.load(text, folder)()


def random_states(model, count):
    draw = random.Random(0)

    def value(kind):
        if hasattr(kind, "max_len"):
            # Ranks would favor long sequences.
            return kind.check([value(kind.element) for _ in range(draw.randint(0, kind.max_len))])
        return kind.unrank(draw.randrange(kind.cardinality))

    return [State(model._meta.variables, tuple(map(value, model._meta.variables.values()))) for _ in range(count)]


@pytest.mark.slow
@pytest.mark.parametrize("group", SNIPPETS)
def test_kernel_matches_python(group, probe, folder):
    model = model_of(SNIPPETS[group], probe, folder)
    kernel = probe.Probe(model)
    succeeded = set()
    for state in random_states(model, 30):
        assert probe.differences(kernel, state) == [], state
        succeeded |= {step.action for step in model.successors(state)}
    assert len(succeeded) == len(SNIPPETS[group])


@pytest.mark.parametrize(
    "count", [pytest.param(2, marks=pytest.mark.slow), pytest.param(scaled(40), marks=pytest.mark.full)]
)
@pytest.mark.parametrize("group", SNIPPETS)
def test_z3_matches_python(group, count, probe, solved, folder):
    model = model_of(SNIPPETS[group], probe, folder)
    encoded = solved.Solved(model)
    for state in random_states(model, count):
        encoded.at(state)
        assert encoded.successors() == solved.native_successors(probe, model, state), state
        encoded.forget()


@pytest.mark.parametrize(
    ("snippet", "is_symmetric"),
    [
        ("sorted(self.term.values())", True),
        ("self.term = dict.fromkeys(N, 1)", True),
        ("self.owner = sorted(self.N, key=lambda i: self.term[i])[0]", False),
        ("self.owner = next(i for i in self.N if self.term[i])", False),
        ("for k, i in enumerate(self.N):\n    self.term[i] = k", False),
        ("for i in reversed(self.N):\n    self.owner = i", False),
        ("for i, x in zip(self.N, self.a):\n    self.term[i] = x", False),
    ],
)
def test_dependence_on_the_order_of_nodes_breaks_symmetry(snippet, is_symmetric, probe, folder):
    model = model_of([snippet], probe, folder)
    assert (not find_asymmetries(compile_model(model))[model.N]) == is_symmetric


ALIASED = """
class Base(Model):
    nodes = Param(2)
    N = Node(nodes)
    done = Set(N, init=set())


N = Base.N


class M(Base):
    @action(i=N)
    def finish(self, i):
        self.done.update([i])

    @invariant
    def unfinished(self):
        return any(i not in self.done for i in N)
"""


@pytest.mark.slow
def test_alias_follows_the_parameters_of_each_instance(probe, folder):
    model = probe.load(ALIASED, folder)
    for nodes in (2, 3):
        assert (
            len(quorate.check(model(nodes=nodes), strategy="exact").properties["unfinished"].verdict.trace.steps[1:])
            == nodes
        )


@pytest.mark.parametrize(
    "seed",
    [pytest.param(seed, marks=pytest.mark.slow if seed < 2 else pytest.mark.full) for seed in range(scaled(100))],
)
@pytest.mark.parametrize("writer", ["BuiltinWriter", "CounterWriter"])
def test_kernel_matches_python_on_random_models(writer, seed, programs, module, probe, folder):
    text = getattr(module("builtin_programs"), writer)(random.Random(seed)).model()
    try:
        kernel = probe.Probe(probe.load(text, folder)())
    except LoadError as refused:
        # As in `test_programs`, a few random models are not well typed. The models that CI runs must compile.
        if seed < 2:
            raise
        pytest.skip(refused.diagnostics[0].message)
    probe.agree(kernel, most=15)
