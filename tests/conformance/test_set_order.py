"""A set, a bag and an unordered network have no order, so a step has the outcomes of all their orders.

Version 1.6.0 iterated over those of the state in ascending order, and tried at most six orders of a Python set. The
expected outcomes come from running the same code in plain Python, on lists in each order.
"""

import itertools
import textwrap
from collections import Counter, namedtuple
from types import SimpleNamespace

import pytest

from quorate import check, prove
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow_after_first]

MODEL = """\
import collections, functools, itertools, math, operator
from collections import Counter
from quorate import *

class M(Model):
    K = Int(0, 9)
    Job = Message(k=K)
    View = Record(member=Map(K, Bool()), gone=Set(K))
    four = Set(K, init={1, 2, 3, 4})
    two = Set(K, init={5, 6})
    bag = Bag(K, 3, init=[1, 1, 2])
    net = Network(Job)
    logs = Map(K, Seq(K, 1), init={k: [k] * (k != 2) for k in range(10)})
    x = Int(0, 9999, init=0)
    view = Var(View, init=...)

    @init
    def start(self):
        self.view = self.View(member={k: True for k in self.K}, gone=set())
        self.net.send(self.Job(7))
        self.net.send(self.Job(8))

    @action
    def step(self):
        require(self.x == 0)
"""
FORCE_CPYTHON = "while False:\n    pass\n"
FAILS = "fails"
Job = namedtuple("Job", "k")


class Network(list):
    def of(self, kind):
        return iter(self)


@pytest.fixture
def model(tmp_path):
    def load(body, members=""):
        source = MODEL + textwrap.indent(body, " " * 8) + "\n\n" + textwrap.indent(members, " " * 4)
        (tmp_path / "m.py").write_text(source + "\n")
        return find_model(str(tmp_path / "m.py"))()

    return load


def python_outcomes(body):
    outcomes = set()
    for four, two, bag, net in itertools.product(
        *map(itertools.permutations, ([1, 2, 3, 4], [5, 6], [1, 1, 2], [7, 8]))
    ):
        logs = {k: [k] * (k != 2) for k in range(10)}
        view = SimpleNamespace(member=dict.fromkeys(range(10), True), gone=set())
        state = SimpleNamespace(four=four, two=two, bag=bag, net=Network(map(Job, net)), logs=logs, view=view, x=0)
        vars(state).update(Job=Job, K=range(10))
        try:
            exec(body, {"self": state, "itertools": itertools, "Counter": Counter})
        except IndexError, TypeError:
            outcomes.add(FAILS)
        else:
            outcomes.add(state.x)
    return outcomes


def outcomes(instance):
    [start] = instance.initial_states()
    steps = instance._interpreter.transitions(start)
    return {FAILS if step.fault else step.state["x"] for step in steps}


DEPENDENT = [
    "self.x = next(iter(self.four))",
    "self.x = next(k for k in self.four if k > 2)",
    "self.x = max(self.four, key=lambda k: k % 2)",
    "self.x = min((k + 2 for k in self.four if k > 1), key=lambda k: k % 2)",
    "self.x = sorted(self.four, key=lambda k: k % 2)[0]",
    "self.x = list(self.four)[1]",
    "self.x = [k for k in self.four if k != 2][0]",
    "a, b = self.two\nself.x = a",
    "one, (a, b) = 1, self.two\nself.x = a",
    "for one, (a, b) in [(1, self.two)]:\n    self.x = a",
    "items = [0]\nitems[:] = self.two\nself.x = items[0]",
    "items = []\nitems.extend(self.two)\nself.x = items[0]",
    "items = []\nitems += self.two\nself.x = items[0]",
    "self.x = [*self.two][0]",
    "self.x = sum(i * k for i, k in enumerate(self.four))",
    "self.x = sum(a - b + 5 for a, b in itertools.combinations(self.two, 2))",
    "self.x = max(group[0] for group in itertools.combinations(self.four, 3))",
    "self.x = sum(next(iter([a + b for a, b in itertools.combinations(self.four, 2)])) for _ in [0])",
    "d = {k: 0 for k in self.two}\nself.x = next(iter(d))",
    "self.x = Counter(k % 2 + 1 for k in self.four).most_common(1)[0][0]",
    "for k in self.four:\n    self.x = 10 * self.x + k",
    "for k in self.four:\n    if k > 2:\n        self.x = k\n        break",
    # The filter of one iteration depends on the others.
    "for k in self.four:\n    if k == self.x % 10 + 1:\n        self.x = 10 * self.x + k",
    "for k in self.four:\n    if k < 3:\n        continue\n    self.x = k",
    "for k in self.four:\n    if k == 1:\n        self.x = 10\nself.x += k",
    # Only one of the 24 orders differs, and then only two different orders of two sets.
    "self.x = 1 + int(list(self.four) == [2, 4, 1, 3])",
    "self.x = 1 + int(list(self.two)[0] == 5 and [k for k in self.four if k < 3][0] == 2)",
    # An error that only another order reaches.
    "self.x = 1 + int(any(self.logs[k][0] == 1 for k in self.four))",
    "self.x = 1 + int(all(self.logs[k][0] == 3 for k in self.four))",
    "self.x = 1 + int(any(self.logs[k][0] < j for j in self.two for k in self.four))",
    "self.x = 1 + int(any(k == 1 or self.logs[2][0] == 1 for k in self.four))",
    "self.x = 1 + int(1 in (self.logs[k][0] for k in self.four))",
    "self.x = max((int(k > 1), None if k == 2 else k) for k in self.four if k < 4)[0]",
    # Sets are only partially ordered.
    "least = lambda: min(frozenset([k]) for k in self.two)\nself.x = sum(least())",
    "self.x = next(iter(self.bag))",
    "self.x = next(m.k for m in self.net)",
    "self.x = max(self.net.of(self.Job), key=lambda m: 0).k",
    "self.x = sorted(self.net.of(self.Job), key=lambda m: 0)[0].k",
    "for m in self.net.of(self.Job):\n    self.x = m.k",
]
INDEPENDENT = [
    "self.x = min(self.four) + max(self.two) + sum(self.bag)",
    "self.x = sorted(self.four)[1]",
    "self.x = max(self.four, key=lambda k: (k % 2, -k))",
    "self.x = max(self.net.of(self.Job), key=lambda m: m.k).k",
    "self.x = sorted(self.four, key=lambda k: (k % 2, k))[0]",
    "self.x = len([k for k in self.four if k > 1])",
    "self.x = sum(a * b for a, b in itertools.permutations(self.four, 2))",
    "self.x = sum(a * b for a, b in itertools.combinations(self.four, 2))",
    "self.x = 1 + int(all(a % 2 != b % 2 or a + b > 3 for a, b in itertools.combinations(self.four, 2)))",
    "self.x = max(sum(group) for group in itertools.combinations(self.four, 3))",
    "self.x = 1 + int(any(a + b == 4 for a, b in {(k, 1) for k in self.four}))",
    "self.x = max(Counter(k % 2 for k in self.four).values())",
    "for k in self.four:\n    self.x += k",
    "for m in self.net.of(self.Job):\n    self.x = max(self.x, m.k)",
    "for k in list(self.four):\n    self.view.member[k] = False\n    self.view.gone.add(k)\n    self.x += 1",
    "self.x = 1 + int(any(len(self.logs[k]) > 0 and self.logs[k][0] == 1 for k in self.four))",
    "self.x = 1 + int(any([self.logs[k][0] == 1 for k in self.four]))",
    "self.x = 1 + int(any(self.logs[3][0] == k for k in self.four))",
]


@pytest.mark.parametrize("body", DEPENDENT)
def test_code_that_depends_on_the_order_has_every_outcome(model, body):
    expected = python_outcomes(body)
    assert len(expected) > 1 or expected == {FAILS}
    instance = model(body)
    assert outcomes(instance) == expected
    if (build := ModelBuild(instance)).fallback() is None:
        assert build.system().actions[0].picks
        assert check(build, strategy="exact").states.distinct == 1 + len(expected)


@pytest.mark.parametrize(
    "pick",
    [
        "functools.partial(min, key=lambda k: 0)(self.two)",
        "functools.partial(list, self.two)()[0]",
        "collections.deque(iterable=self.two)[0]",
        "set.pop(set(self.two))",
        "operator.iadd([], self.two)[0]",
        "functools.reduce(operator.iconcat, [self.two], [])[0]",
        "next(itertools.starmap(lambda a, b: a, [self.two]))",
    ],
)
def test_an_indirect_call_has_every_outcome(model, pick):
    assert outcomes(model(f"self.x = {pick}")) == {5, 6}


@pytest.mark.parametrize("body", DEPENDENT)
def test_a_search_finds_every_outcome(model, body):
    expected = python_outcomes(body)
    result = check(model(body, "@invariant\ndef small(self):\n    return self.x < 9999"), strategy="exact")
    if FAILS in expected:
        assert result.trace.kind == "fault"
    else:
        assert result.assert_holds().states.distinct == len({0, *expected})


@pytest.mark.parametrize("body", INDEPENDENT)
def test_code_that_ignores_the_order_compiles(model, body):
    expected = python_outcomes(body)
    assert len(expected) == 1
    assert ModelBuild(model(body)).fallback() is None
    assert outcomes(model(body)) == outcomes(model(FORCE_CPYTHON + body)) == expected


@pytest.mark.parametrize(
    "body",
    [
        "for k in self.four:\n    self.view.member[k] = len(self.view.gone) > 1\n    self.view.gone.add(k)",
        "for k in self.four:\n    self.view.member[k] = not self.view.member[1]\n    self.view.gone.add(k)",
        "for k in self.four:\n    if k + 1 not in self.two:\n        self.two.add(k)",
        "for k in self.four:\n    self.two.add(k)\n    self.two.discard(1)",
        "for k in self.four:\n    self.view.gone.add(k)\n    self.view = self.view._replace(gone={k})",
    ],
)
def test_iterations_that_share_a_part_of_the_state_do_not_compile(model, body):
    assert "Q111" in {limit.code for limit in ModelBuild(model(body)).fallback().limits}


def test_a_loop_that_removes_its_own_element_compiles(model):
    instance = model("for k in list(self.four):\n    if k > 1:\n        self.four.remove(k)\nself.x = len(self.four)")
    assert ModelBuild(instance).fallback() is None
    assert outcomes(instance) == {1}


@pytest.mark.parametrize("pick", ["min(up)", "max(n for n in up)", "min(list(up))", "max(up, key=lambda n: -n.index)"])
def test_the_least_of_some_ordered_nodes_compiles(model, pick):
    members = "N = Node(3, symmetric=False)\nup = Set(N, init=set(N))"
    instance = model(f"up = {{n for n in self.up if n.index > 0}}\nself.x = {pick}.index", members)
    assert ModelBuild(instance).fallback() is None


ENTRIES = """\
N = Node(2, symmetric=False)
Rest = Record(value=K)
Entry = Record(index=K, owner=N, rest=Rest)
entries = Set(Entry, capacity=4, init=set())

@invariant
def is_listed(self):
    return self.x in (0, 2, 11, 12)
"""
FILL = """\
for n in self.N:
    for k in range(1, 3):
        self.entries.add(self.Entry(index=1, owner=n, rest=self.Rest(value=k)))
"""


@pytest.mark.parametrize("pick", ["max({}, key={})", "sorted({}, key={})[3]"])
@pytest.mark.parametrize(
    ("key", "expected"),
    [
        ("(e.index, -e.owner.index, e.rest.value)", {2}),
        ("(e.index, e.rest.value)", {2, 12}),
        ("(e.index, e.owner.index)", {11, 12}),
        ("(e.index, e.owner.index, e.rest.value // 3)", {11, 12}),
    ],
)
def test_a_key_ignores_the_order_only_if_it_has_every_field(model, pick, key, expected):
    best = pick.format("self.entries", f"lambda e: {key}")
    instance = model(f"{FILL}best = {best}\nself.x = 10 * best.owner.index + best.rest.value", ENTRIES)
    assert outcomes(instance) == expected
    build = ModelBuild(instance)
    assert (build.fallback() is None and not build.system().actions[0].picks) == (len(expected) == 1)
    assert check(instance, strategy="exact").assert_holds().states.distinct == 1 + len(expected)


def test_a_record_without_fields_ties_with_none(model):
    members = "Ping = Message()\npings = Set(Ping | None, init={None, Ping()})"
    instance = model("self.x = 1 + int(max(self.pings, key=lambda p: -self.x) is None)", members)
    assert ModelBuild(instance).system().actions[0].picks
    assert outcomes(instance) == {1, 2}


@pytest.mark.parametrize("key", ["(k // 4, None if k == 2 else k, k)", "(k, None if k == 4 else k)"])
def test_a_none_in_a_later_key_fails_as_in_python(model, key):
    """Compiled code compared such a key only among the best elements, and even if only one was left."""
    body = f"self.x = max(self.four, key=lambda k: {key})"
    result = check(model(body, "@invariant\ndef small(self):\n    return self.x < 5"), strategy="exact")
    assert result.exit_code == (Exit.MODEL_FAULT if FAILS in python_outcomes(body) else Exit.HOLDS)


@pytest.mark.parametrize(
    "pick",
    [
        "max(range(2), key=lambda k: (self.last[k], k))",
        "min(range(1), key=lambda k: self.last[k])",
        "int(max(self.last[k] for k in range(1)) is None)",
    ],
)
def test_a_none_that_python_never_compares_is_refused(model, pick):
    """Compiled code fails on any None, which was reported as an internal error."""
    instance = model(f"self.x = {pick}", "last = Map(Int(0, 1), Option(Int(0, 1)), init=None)")
    with pytest.raises(LoadError) as raised:
        check(instance)
    assert "min and max cannot take None" in raised.value.diagnostics[0].message


def test_a_dict_keeps_the_order_of_a_type(model):
    instance = model(
        "d = {n: 0 for n in self.N if n.index > 0}\nself.x = next(iter(d)).index", "N = Node(3, symmetric=False)"
    )
    assert ModelBuild(instance).fallback() is None
    assert outcomes(instance) == {1}


@pytest.mark.parametrize(
    ("condition", "compiles", "code"),
    [
        # These stop early only at a violation.
        ("all(self.logs[k][0] > 0 for k in self.two)", True, Exit.HOLDS),
        ("self.x > 0 or not any(self.logs[k][0] == 1 for k in self.four)", True, Exit.SAFETY),
        ("any(self.logs[k][0] == 1 for k in self.four)", False, Exit.MODEL_FAULT),
        ("all(self.logs[k][0] == 3 for k in self.four) or self.x >= 0", False, Exit.MODEL_FAULT),
    ],
)
def test_an_invariant_hides_no_error_behind_an_early_stop(model, condition, compiles, code):
    instance = model("self.x = 1", f"@invariant\ndef safe(self):\n    return {condition}")
    assert (ModelBuild(instance).fallback() is None) == compiles
    assert check(instance, strategy="exact").exit_code == code


def test_a_proof_covers_every_candidate_of_a_pick(model):
    instance = model("self.x = next(iter(self.four))", "@invariant\ndef first(self):\n    return self.x < 2")
    assert prove(instance).verdict.name == "violated"


def test_a_loop_with_too_many_orders_is_refused(model, monkeypatch):
    monkeypatch.setattr("quorate.language.runtime.picks.MAX_RUNS", 23)
    with pytest.raises(LoadError, match="more than 23 ways"):
        outcomes(model(FORCE_CPYTHON + "for k in self.four:\n    self.x += k"))
    assert outcomes(model(FORCE_CPYTHON + "for k in sorted(self.four):\n    self.x += k")) == {10}


def test_a_loop_condition_of_a_process_can_quantify_in_cpython(model):
    """A step of the process has a copy of the condition for each way to reach it."""
    process = """\
@process
def count(self):
    yield "enter"
    while any(k > self.x for k in self.two):
        yield "raise_x"
        self.x += int(math.sqrt(4))
        if self.x == 2:
            continue

@invariant
def stops_at_six(self):
    return self.x <= 6

@reachable
def ends(self):
    return self.x == 6
"""
    instance = model("self.x = 0", process)
    assert ModelBuild(instance).fallback() is not None
    assert check(instance, strategy="exact").exit_code == Exit.HOLDS
