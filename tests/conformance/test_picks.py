"""A pick from a set has one outcome for each candidate, in every engine. The outcomes are counted by hand."""

import textwrap

import pytest

from quorate import check, simulate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError, NotCompiledError
from quorate.data.verdict import Holds, Violated
from quorate.language.loading.finder import find_model

MODEL = """\
import copy
from quorate import *

class M(Model):
    Small = Int(0, 3)
    group = Set(Small, init={1, 2, 3})
    log = Seq(Small, 3, init=())
    x = Int(0, 99, init=0)

    def is_odd(self, k):
        return k % 2 == 1

    def note(self, k):
        self.log.append(k)
        return k > 1

    @action
    def step(self):
        require(self.x == 0)
        s = set(self.group)
"""


@pytest.fixture
def model(tmp_path):
    def load(body, members=""):
        source = MODEL + textwrap.indent(body, " " * 8) + "\n\n" + textwrap.indent(textwrap.dedent(members), " " * 4)
        (tmp_path / "m.py").write_text(source + "\n")
        return find_model(str(tmp_path / "m.py"))()

    return load


PICKS = [
    ("self.x = next(iter(s))", [1, 2, 3]),
    ("self.x = s.pop()", [1, 2, 3]),
    ("self.x = self.group.pop()", [1, 2, 3]),
    ("self.x = next(k for k in s if k > 1)", [2, 3]),
    ("self.x = next(k for k in s if self.is_odd(k))", [1, 3]),
    ("self.x = next((k for k in s if k > 3), 9)", [9]),
    ("self.x = next(k for k in s if all(k >= j for j in s))", [3]),
    ("self.x = next(j for k in s if (j := k + 1) > 2)", [3, 4]),
    ("self.x = next(10 * i + k for i in (1, 2) for k in s if k > i)", [12, 13]),
    ("self.x = next(10 * i + k for i in s for k in s if k > i)", [12, 13, 23]),
    ("self.x = next(a + b for a, b in {(1, 1), (2, 2), (0, 5)} if a)", [2, 4]),
    ("self.x = max(s, key=lambda k: k % 2)", [1, 3]),
    ("self.x = min(s, key=lambda k: k % 2)", [2]),
    ("self.x = max(s, key=lambda k: (k > 1, 0), default=9)", [2, 3]),
    ("self.x = max(s - {1, 2, 3}, key=lambda k: 0, default=9)", [9]),
    ("self.x = max((10 * k for k in s if k > 1), key=lambda k: 0)", [20, 30]),
    ("self.x = min([k + 1 for k in s], key=lambda k: k % 2)", [2, 4]),
    ("self.x = max((10 * i + k for i in (1, 2) for k in s), key=lambda k: k % 2)", [11, 13]),
    ("self.x = next(iter(self.group.copy()))", [1, 2, 3]),
    ("self.x = next(iter(copy.deepcopy(s)))", [1, 2, 3]),
    ("self.x = next(iter({2, 3}.intersection(self.group)))", [2, 3]),
    # A set keeps its order until it changes.
    ("self.x = 10 * next(iter(s)) + next(iter(s))", [11, 22, 33]),
    ("self.x = 10 * next(k for k in s if k > 1) + next(iter(s))", [21, 22, 31, 33]),
    ("self.x = 10 * max(s, key=lambda k: k % 2) + max((k for k in s), key=lambda k: k % 2)", [11, 33]),
    ("self.x = 10 * s.pop() + s.pop()", [12, 13, 21, 23, 31, 32]),
    ("k = s.pop()\ns.add(k)\nself.x = 1 + int(s.pop() == k)", [1, 2]),
    ("k = next(iter(s))\ns.remove(k)\ns.update([k])\nself.x = 1 + int(next(iter(s)) == k)", [1, 2]),
    ("k = next(iter(s))\ns -= {k}\ns |= {k}\nself.x = 1 + int(next(iter(s)) == k)", [1, 2]),
    ("d = [s]\nk = next(iter(s))\nd[0] -= {k}\nd[0] |= {k}\nself.x = 1 + int(next(iter(s)) == k)", [1, 2]),
    ("k = next(iter(s))\ns.add(k)\nself.x = 1 + int(next(iter(s)) == k)", [2]),
    # Equal outcomes are one step, and a candidate can disable the step.
    ("while self.group:\n    self.x += self.group.pop()", [6]),
    ("k = s.pop()\nrequire(k != 2)\nself.x = k", [1, 3]),
    # A filter with an effect sees only the elements up to the match: 2, 3, then 1 before either.
    ("k = next(k for k in s if self.note(k))\nself.x = 10 * len(self.log) + k", [12, 13, 22, 23]),
    ("try:\n    self.x = next(k for k in s if 1 // (k - 1))\nexcept ZeroDivisionError:\n    self.x = 9", [2, 9]),
    # The compiler does not see these picks.
    ("first = lambda items: next(iter(items))\nself.x = first(s)", [1, 2, 3]),
    ("first = lambda items: next(filter(self.is_odd, items))\nself.x = first(s)", [1, 3]),
    ("at = lambda items: next(i + 1 for i, k in enumerate(items) if k == 3)\nself.x = at(s)", [1, 2, 3]),
    ("take = lambda items: 10 * next(items) + next(items)\nself.x = take(iter(s - {3}))", [12, 21]),
    # Nor does it see that these results depend on the order. They once had only the ascending one.
    ("todo = list(s)\nself.x = todo.pop()", [1, 2, 3]),
    ("todo = list(self.group.copy())\nself.x = todo.pop(1)", [1, 2, 3]),
    ("todo = list({1, 2})\nself.x = todo.pop()", [1, 2]),
    ("while not self.x:\n    options = [k for k in s if k > 1]\n    self.x = min(options, key=lambda k: 0)", [2, 3]),
    ("s.pop()\nself.x = list(s)[0]", [1, 2, 3]),
    ("s.pop()\nfor k in s:\n    self.x = k", [1, 2, 3]),
    ("self.x = next(iter({k: 1 for k in s}))", [1, 2, 3]),
    ("d = dict.fromkeys(s, 0)\nself.x = max(d, key=d.get)", [1, 2, 3]),
    ("test = lambda items: any(self.note(k) for k in items)\ntest(s)\nself.x = self.log[-1]", [2, 2, 3, 3]),
    # No rotation starts with 1, 3, and none gives the two sets different orders.
    ("f = lambda a, b, *_: 10 * a + b\nself.x = f(*s | {4})", [12, 13, 14, 21, 23, 24, 31, 32, 34, 41, 42, 43]),
    ("last = lambda items: list(items)[-1]\nself.x = 10 * last({1, 2}) + last({3, 4})", [13, 14, 23, 24]),
    # All orders of these sets would be too many.
    ("f = lambda: set(range(12))\nfor k in f():\n    if k > 8:\n        self.x += k", [30]),
    ("big = set(range(12))\ntodo = list(s)\nself.x = todo.pop() + sum(k for k in big) + max(big)", [78, 79, 80]),
    # A `Set` of the state has no order either.
    ("self.group = s\ntodo = list(s)\nself.x = todo.pop()", [1, 2, 3]),
    ("self.group = s\ntodo = list(self.group)\nself.x = todo.pop()", [1, 2, 3]),
    ("self.x = 10 * next(iter({2, 3} & self.group)) + s.pop()", [21, 22, 23, 31, 32, 33]),
    ("self.x = max(self.group - {1}, key=lambda k: 0)", [2, 3]),
]


@pytest.mark.parametrize(("body", "values"), PICKS)
def test_each_candidate_gives_a_successor(model, body, values):
    instance = model(body)
    [start] = instance.initial_states()
    assert sorted(step.state["x"] for step in instance.successors(start)) == values
    build = ModelBuild(instance)
    assert build.fallback() is not None or build.system().actions[0].picks


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize(("body", "values"), PICKS)
def test_the_search_and_the_recheck_take_each_candidate(model, body, values):
    build = ModelBuild(model(body, "@invariant\ndef small(self):\n    return self.x < 99"))
    result = check(build, strategy="exact")
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == result.states.generated == 1 + len(values)
    assert result.recheck.is_complete
    assert [warning.code for warning in result.python_warnings] == ([] if build.fallback() is None else ["Q911"])


def test_a_proof_refuses_a_second_pick_and_shows_the_rewrite(model):
    with pytest.raises(NotCompiledError) as refusal:
        ModelBuild(model("s.pop()\nself.x = s.pop()")).system()
    assert "@action(x=" in refusal.value.diagnostics[0].hint


def test_enabled_refuses_an_action_that_picks(model):
    members = "@invariant\ndef can_step(self):\n    return self.enabled(self.step)"
    with pytest.raises(LoadError) as refusal:
        ModelBuild(model("require(next(iter(s)) == 1)", members)).fallback()
    assert [diagnostic.code for diagnostic in refusal.value.diagnostics] == ["Q616"]


def test_too_many_orders_are_refused(model, monkeypatch):
    monkeypatch.setattr("quorate.language.runtime.picks.MAX_RUNS", 5)
    instance = model("while s:\n    s.pop()")
    with pytest.raises(LoadError, match="more than 5 ways"):
        instance.successors(instance.initial_states()[0])


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("first", ["next(iter(set(self.group)))", "(lambda s: list(s)[0])(set(self.group))"])
def test_a_property_needs_one_value_for_all_candidates(model, first):
    members = "@invariant\ndef bounded(self):\n    return " + first + " + self.x <= {}"
    assert isinstance(check(model("self.x = 1", members.format(4)), strategy="exact").verdict, Holds)
    trace = check(model("self.x = 1", members.format(3)), strategy="exact").trace
    assert len(trace.steps) == 2
    assert "depends on which element" in trace.fault.message
    assert trace.fault.span.line == MODEL.count("\n") + 5


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("body", "condition"),
    [
        ("self.x = s.pop()", "self.x != 3"),
        ("self.x = 3 // (3 - s.pop())", "True"),
        ("todo = list(s)\nself.x = todo.pop()", "self.x != 1"),
        ("todo = list(s)\nself.x = 3 // (todo.pop() - 1)", "True"),
        ("self.x = 1", "next(iter(set(self.group))) + self.x < 4"),
    ],
)
def test_the_last_candidate_is_found_and_replayed(model, quorate, tmp_path, monkeypatch, body, condition):
    monkeypatch.chdir(tmp_path)
    model(body, f"@invariant\ndef safe(self):\n    return {condition}")
    code = quorate("check", "m.py").code
    assert code not in (Exit.HOLDS, Exit.INCONCLUSIVE, Exit.LOAD)
    [saved] = tmp_path.glob("quorate-out/**/*.trace.json")
    assert quorate("show", str(saved), "--model", "m.py").code == code
    assert quorate("simulate", "m.py", "--seed", "1", "--walks", "50").code == code
    assert quorate("check", "m.py", "--along", "step, ...").code == code


@pytest.mark.slow
@pytest.mark.never_sampled
def test_fairness_does_not_cover_a_candidate(model):
    members = """
        @action
        def reset(self):
            require(self.x != 1)
            self.x = 0

        fairness = [weak(step), weak(reset)]

        @eventually
        def settles(self):
            return self.x == 1
    """
    assert isinstance(check(model("self.x = min(s, key=lambda k: k)", members), strategy="exact").verdict, Holds)
    trace = check(model("self.x = min(s, key=lambda k: k == 2)", members), strategy="exact").trace
    assert {step.state["x"] for step in trace.steps} == {0, 3}


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(("dst", "orders"), [("k", 1), ("0", 6)])
def test_the_order_of_sends_matters_only_on_one_link(model, dst, orders):
    members = (
        'Job = Message(src=Small, dst=Small, k=Small)\nnet = Network(Job, order="fifo", duplicates=False, capacity=3)'
    )
    body = f"f = lambda: s\nfor k in f():\n    self.net.send(self.Job(0, {dst}, k))\nself.x = 1"
    result = check(model(body, members + "\n@invariant\ndef small(self):\n    return self.x < 99"), strategy="exact")
    assert result.states.distinct == 1 + orders


@pytest.mark.slow
def test_an_init_method_and_a_process_can_pick(model):
    members = """
        y = Int(0, 3, init=...)

        @init
        def start(self):
            self.y = next(iter({1, 2}))

        @process
        def worker(self):
            yield "take"
            self.log.append(set(self.group).pop())

        @invariant
        def safe(self):
            return not (self.y == 2 and 3 in self.log)
    """
    instance = model("pass", members)
    assert [state["y"] for state in instance.initial_states()] == [1, 2]
    assert len(check(instance, strategy="exact").trace.steps) == 2
    assert isinstance(simulate(instance, seed=1, walks=100).verdict, Violated)


@pytest.mark.slow
def test_more_outcomes_than_the_buffer_reserves(model, monkeypatch):
    """The buffer has room for one step per choice of arguments, unless the expansion counts the actual steps."""
    monkeypatch.setattr("quorate.search.batches.MIN_BATCH_CAPACITY", 4)
    members = "@action\ndef grow(self):\n    require(len(self.log) < 3)\n    self.log.append(set(self.group).pop())"
    assert check(model("assert s", members), strategy="exact").states.distinct == 1 + 3 + 9 + 27


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("versions", ["", "V = Version(2)\nv = Var(V, init=0)"], ids=["memoized", "plain"])
def test_a_pick_reaches_the_states_of_an_explicit_argument(model, versions):
    """Each candidate reads another cell, and the memo must know them all."""
    members = """
        Job = Message(k=Small)
        net = Network(Job)
        load = Map(Small, Int(0, 2), init=0)

        @action(k=Small)
        def submit(self, k):
            self.net.send(self.Job(k))

        @receive(Job{})
        def assign(self, m{}):
            others = set(self.group) - {{m.k}}
            {}
            require(self.load[k] < 2)
            self.load[k] += 1
            self.net.send(self.Job(k))
    """

    def search(*parts):
        return check(model("pass", textwrap.dedent(members.format(*parts)) + versions), symmetry=False)

    picked = search("", "", "k = next(iter(others))")
    explicit = search(", k=Small", ", k", "require(k in others)")
    assert picked.states == explicit.states
    assert picked.levels == explicit.levels
