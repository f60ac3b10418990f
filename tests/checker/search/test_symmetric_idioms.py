"""Everyday code keeps its symmetry without z3, and a similar asymmetric twin loses it.

Two independent checks confirm each case: z3 refutes the symmetry of the twin, and a search without reduction counts the
same states as a reduced one.
"""

import textwrap

import pytest

from quorate import check
from quorate.compiler.compile import compile_model
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction
from quorate.search.symmetry.smt_check import prove_symmetric
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = pytest.mark.usefixtures("ascending_sets")

MODEL = """\
from quorate import *
class M(Model):
    N = Node(3)
    term = Map(N, Int(0, 2), init=0)
    log = Seq(Int(0, 1), 1, init=())
    leader = Option(N, init=None)
    group = Set(N, init=set())
    x = Int(0, 2, init=0)
    def others(self, a):
        return [k for k in self.N if k != a]
    @action(a=N)
    def advance(self, a):
        self.term[a] = (self.term[a] + 1) % 3
        self.group ^= {a}
    @action(a=Option(N), n=Int(0, 1))
    def choose(self, a, n):
        self.leader = a
        self.log = () if self.log else (n,)
    @invariant
    def bounded(self):
        return self.x <= 2
"""
MESSAGES = """\
from quorate import *
class M(Model):
    N = Node(3)
    Term = Int(0, 1)
    Ask = Message(src=N, dst=N, term=Term)
    Tell = Message(src=N, dst=N)
    net = Network(Ask, Tell, duplicates=False, capacity=4, late=1)
    term = Map(N, Term, init=0)
    x = Int(0, 2, init=0)
    @action(a=N)
    def advance(self, a):
        self.term[a] = 1
    @receive(Ask)
    def answer(self, m):
        self.x = m.term
    @invariant
    def few(self):
        return len(self.net) < 4 or self.x < 2
"""
TERMS = "[self.term[k] for k in self.others(a)]"
TAKES = "self.term[k] = (self.term[k] + self.term[{}]) % 3".format
EVERY = "require(all(self.term[k] > 0 and {} for k in self.N))".format

# Each case has a symmetric body of `step(self, a, b)`, and its asymmetric twin.
SORTS = {
    "median": (f"self.x = sorted([2] + {TERMS})[1]", f"self.x = ([2] + {TERMS})[1]"),
    "descending": (f"self.x = sorted({TERMS}, reverse=True)[0]", f"self.x = sorted({TERMS}, key=lambda t: t % 2)[0]"),
    "tuples": (
        "self.x = sorted((k in self.group, self.term[k]) for k in self.N)[1][1]",
        "self.x = sorted(((k in self.group, self.term[k]) for k in self.N), key=lambda p: p[0])[1][1]",
    ),
    "a list that is also indexed": (
        f"terms = {TERMS}\nself.x = min(sorted(terms)[0], len(terms))",
        f"terms = {TERMS}\nself.x = max(sorted(terms)[0], terms[0])",
    ),
}
LISTS = {
    "a loop": (
        "for k in self.others(a):\n self.term[k] //= 2",
        "for k in self.others(a):\n self.x = self.term[k]",
    ),
    "duplicates": (
        "for k in self.others(a) + self.others(b):\n self.term[k] = (self.term[k] + 1) % 3",
        "for k in self.others(a) + self.others(b):\n self.x = (2 * self.x + self.term[k]) % 3",
    ),
    "append": (
        "terms = []\nfor k in self.N:\n if k != a: terms.append(self.term[k])\nself.x = sorted(terms)[1]",
        "terms = []\nfor k in self.N:\n if k != a: terms.append(self.term[k])\nself.x = terms[1]",
    ),
    "append in a loop over a list": (
        "terms = []\nfor k in self.others(a): terms.append(self.term[k])\nself.x = terms.count(1)",
        "terms = []\nfor k in self.others(a): terms.append(self.term[k])\nself.x = terms[0]",
    ),
    "a list that its loop reads": (
        "terms = []\nfor k in self.others(a): terms.append(self.term[k] + 1)\nself.x = max(terms) % 3",
        "terms = []\nfor k in self.others(a): terms.append(self.term[k] + len(terms))\nself.x = max(terms) % 3",
    ),
    "a list that loses duplicates": (
        "terms = []\nfor k in self.N: terms.append(self.term[k])\nself.x = len(set(terms)) % 3",
        "terms = []\nfor k in self.N: terms = list(set(terms)) + [self.term[k]]\nself.x = len(terms) % 3",
    ),
    "a list or None": (
        f"terms = {TERMS} if self.log else None\nif terms is not None: self.x = terms.count(1)",
        f"terms = {TERMS} if self.log else None\nif terms is not None: self.x = terms[0]",
    ),
    "a quantifier over a list": (
        "require(any(self.term[k] or (self.log and self.log[0]) for k in self.others(a)))",
        "require(any(self.term[k] or self.log[0] for k in self.others(a)))",
    ),
}
QUANTIFIERS = {
    "a whole type": (EVERY("max(self.term.values()) > 1"), EVERY("max(t for t in self.term.values() if t > 1) > 1")),
    "a range": (EVERY("max(self.x + i for i in range(2)) > 1"), EVERY("max(i for i in range(self.x)) > 0")),
    "a literal": (EVERY("min([self.x, self.term[k]]) > 0"), EVERY("min(self.log) > 0")),
    "all but one": (
        EVERY("max(self.term[j] for j in self.N if j != k) > 1"),
        EVERY("max(self.term[j] for j in self.N if j != k if j != a if j != b) > 1"),
    ),
    "an earlier guard": (
        "require(self.group)\n" + EVERY("max(self.term[j] for j in self.group) > 1"),
        "require(self.group)\nself.group.discard(a)\n" + EVERY("max(self.term[j] for j in self.group) > 1"),
    ),
    "an earlier test": (
        "if self.log:\n self.x = 0\n " + EVERY("self.log[0] > 0"),
        "if self.log:\n self.log.pop()\n " + EVERY("self.log[0] > 0"),
    ),
    "a write in a later iteration": (
        "if self.log:\n for i in range(2):\n  " + EVERY("self.log[0] > 0") + "\n  self.x = i",
        "if self.log:\n for i in range(2):\n  if any(self.term[k] or self.log[0] for k in self.N): self.log = ()",
    ),
    "a reassigned local": (
        "log = self.log[:]\nrequire(len(log) != 0)\n" + EVERY("log[len(log) - 1] > 0"),
        "log = self.log[:]\nrequire(len(log) != 0)\nlog = log[1:]\n" + EVERY("log[len(log) - 1] > 0"),
    ),
    "a copy of a changed variable": (
        "n = self.x\nif n < len(self.log):\n self.x = 2\n " + EVERY("self.log[n] > 0"),
        "n = self.x\nself.x = 0\nif self.x < len(self.log):\n " + EVERY("self.log[n] > 0"),
    ),
    "a default": (EVERY("max(self.log, default=self.x) > 0"), EVERY("max(self.log, default=self.log[0]) > 0")),
    "an index": (
        EVERY("(self.x >= len(self.log) or self.log[self.x] > 0)"),
        EVERY("(self.x > len(self.log) or self.log[self.x] > 0)"),
    ),
    "an index from one": (
        EVERY("self.x + 1 <= len(self.log) and self.log[self.x + 1 - 1] > 0"),
        EVERY("self.x <= len(self.log) and self.log[self.x - 1] > 0"),
    ),
    "the previous index": (
        EVERY("all(self.log[i - 1] <= self.log[i] for i in range(1, len(self.log)))"),
        EVERY("all(self.log[i - 2] <= self.log[i] for i in range(len(self.log)))"),
    ),
    "a tuple": (
        "e = (len(self.log), 0)\nrequire(self.log)\n" + EVERY("self.log[e[0] - 1] > 0"),
        "e = (len(self.log), 0)\n" + EVERY("self.log[e[0] - 1] > 0"),
    ),
    "a list": (EVERY("sum(self.term[j] for j in self.others(k)) > 1"), EVERY(f"sorted({TERMS})[self.x] > 0")),
}
SKIPPED_ENTRIES = {
    "a test": (f"for k in self.N:\n if k != a: {TAKES('a')}", f"for k in self.N:\n if k != b: {TAKES('a')}"),
    "continue": (
        f"for k in self.N:\n if k == a or k in self.group: continue\n {TAKES('a')}",
        f"for k in self.N:\n if k == a and k in self.group: continue\n {TAKES('a')}",
    ),
    "else": (
        f"for k in self.N:\n if a == k: self.x = 0\n else: {TAKES('a')}",
        f"for k in self.N:\n if a == k: self.term[k] = 0\n else: {TAKES('a')}",
    ),
    "a list": (f"for k in self.others(a): {TAKES('a')}", f"for k in self.others(b): {TAKES('a')}"),
    "a set": (f"for k in self.group - {{a}}: {TAKES('a')}", f"for k in [k for k in self.group - {{b}}]: {TAKES('a')}"),
    "a variable": (
        f"require(self.leader is not None)\nfor k in self.others(self.leader): {TAKES('self.leader')}",
        f"rest = [k for k in self.N if k != self.leader]\nself.leader = a\nfor k in rest: {TAKES('self.leader')}",
    ),
    "a local": (
        f"c = a if self.log else b\nrest = self.others(c)\nfor k in rest: {TAKES('c')}",
        f"c = a\nrest = [k for k in self.N if k != c]\nif self.log: c = b\nfor k in rest: {TAKES('c')}",
    ),
}
ASKS = "self.net.send(self.Ask(a, k, {}))".format
WITH_MESSAGES = {
    "a message's type": (
        "require(all(m.term == 0 for m in self.net if isinstance(m, self.Ask)))\nself.x = 2",
        "require(all(m.src != a and m.term == 0 for m in self.net if isinstance(m, self.Tell) or self.x))",
    ),
    "a broadcast with late=": (
        f"require(len(self.net) < 3)\nfor k in self.N:\n if k != a: {ASKS('self.term[k]')}",
        f"for k in self.N:\n if k != a: {ASKS('1 // self.term[k]')}",
    ),
    "a constant guard": (
        "ok = self.x < 2\nfor k in self.N:\n require(ok)\n self.term[k] = 2 // (2 - self.x) % 2",
        "ok = self.x < 2\nfor k in self.N:\n if k == a: require(ok)\n self.term[k] = 2 // (2 - self.x) % 2",
    ),
}
GROUPS = {
    "sorts": (MODEL, SORTS),
    "lists": (MODEL, LISTS),
    "quantifiers": (MODEL, QUANTIFIERS),
    "skipped entries": (MODEL, SKIPPED_ENTRIES),
    "messages": (MESSAGES, WITH_MESSAGES),
}
CASES = [
    pytest.param(model, *bodies, id=f"{group}: {name}")
    for group, (model, cases) in GROUPS.items()
    for name, bodies in cases.items()
]


@pytest.fixture
def load(tmp_path_factory):
    """A function that returns a model with an action for each of some bodies."""

    def with_actions(source, *bodies):
        for number, body in enumerate(bodies):
            source += f"    @action(a=N, b=N)\n    def step{number}(self, a, b):\n{textwrap.indent(body, ' ' * 8)}\n"
        path = tmp_path_factory.mktemp("model") / "m.py"
        path.write_text(source)
        return find_model(str(path))()

    return with_actions


@pytest.mark.parametrize(("source", "symmetric", "twin"), CASES)
def test_only_the_twin_is_suspected(load, source, symmetric, twin):
    [suspects] = find_asymmetries(compile_model(load(source, symmetric, twin))).values()
    assert [part.name for part in suspects] == ["step1"]


@pytest.mark.slow
@pytest.mark.parametrize(("source", "symmetric", "twin"), CASES)
def test_the_twin_is_asymmetric(load, source, symmetric, twin):
    system = compile_model(load(source, twin))
    [(node, [part])] = find_asymmetries(system).items()
    assert not prove_symmetric(system, part, node, 60.0, Deadline())


@pytest.mark.slow
def test_z3_proves_an_action_with_an_optional_argument_symmetric(load):
    system = compile_model(load(MODEL))
    [node] = find_asymmetries(system)
    [choose] = [action for action in system.actions if action.name == "choose"]
    assert prove_symmetric(system, choose, node, 60.0, Deadline())


@pytest.mark.slow
@pytest.mark.parametrize(("source", "cases"), GROUPS.values(), ids=GROUPS)
def test_the_reduced_search_equals_the_unreduced_one(load, monkeypatch, source, cases):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "EARLY_SMT_STEPS", 0)
    model = load(source, *(symmetric for symmetric, _ in cases.values()))
    full, reduced = (check(model, symmetry=enabled) for enabled in (False, True))
    assert reduced.symmetry.nodes == ("N",)
    assert reduced.symmetry.kept < reduced.states.distinct
    assert (reduced.states, reduced.levels, reduced.cuts) == (full.states, full.levels, full.cuts)
    assert reduced.actions == full.actions
    assert reduced.verdict.name == full.verdict.name
    assert full.states.left_on_queue == 0


@pytest.mark.slow
@pytest.mark.parametrize("cases", [SORTS, LISTS, QUANTIFIERS, SKIPPED_ENTRIES], ids=list(GROUPS)[:4])
def test_the_search_of_a_twin_is_not_reduced(load, monkeypatch, cases):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    _, twin = next(iter(cases.values()))
    symmetry = check(load(MODEL, twin)).symmetry
    assert symmetry.nodes == ()
    assert [entry.part for entry in symmetry.breaks] == ["step0"]
