"""Tests for history variables. The oracle is the same model without history, or with ordinary variables instead."""

import pickle
import random
import textwrap

import pytest
from same_transitions import transition_difference

import quorate
from quorate import (
    Bool,
    History,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Timer,
    Version,
    action,
    check,
    invariant,
    process,
    prove,
    require,
    with_faults,
)
from quorate.analyses.mutation.mutants import generate_mutants
from quorate.compiler.compile import compile_model
from quorate.compiler.lint import lint_model
from quorate.data.errors import DeclarationError, LoadError, ParameterError
from quorate.data.reasons.unproved import HistoryMayFail
from quorate.data.verdict import Inconclusive, Proved, Vacuous, Violated
from quorate.execution.rerun_outcome import Still
from quorate.language.loading.finder import find_model
from quorate.language.model import with_history


class Tank(Model):
    level = Int(0, 4, init=0)

    @action
    def fill(self):
        require(self.level < 3)
        self.level += 1

    @action
    def drain(self):
        self.level = 0

    @invariant
    def fits(self):
        return self.level <= 3


def peak_of(m):
    return m.peak


@invariant
def below_peak(m):
    return m.level <= peak_of(m)


@invariant
def at_peak(m):
    return m.level == m.peak


@invariant
def not_negative(m):
    return m.level >= 0


class Logged(Tank):
    peak = History(Int(0, 3, init=0))
    lemmas = [below_peak, at_peak, not_negative]

    def fill(self):
        before = self.level
        super().fill()
        self.note(before + 1)

    def note(self, level):
        if level <= self.peak:
            return
        self.peak = level


HEADER = """\
from quorate import *

class Example(Model):
    Note = Message(value=Int(0, 2))
    x = Int(0, 2, init=0)
    y = Int(0, 2, init=0)
    h = History(Int(0, 2, init=0))
    seen = History(Set(Int(0, 2), init=set()))
"""
STEP = "@action\ndef step(self):\n    self.h = 1\n"


@pytest.fixture
def load(tmp_path):
    def load(members, header=HEADER):
        path = tmp_path / f"example{len(list(tmp_path.iterdir()))}.py"
        path.write_text(header + textwrap.indent(members, "    "))
        return find_model(str(path))

    return load


def edges(model, names):
    """Return the reachable steps in CPython, with each state projected on the variables `names`."""
    states, result = model.initial_states(), set()
    for state in states:  # the list grows
        for step in model.successors(state):
            result.add((*(state[name] for name in names), step.action, *(step.state[name] for name in names)))
            states += [step.state] * (step.state not in states)
    return result


@pytest.mark.slow
def test_a_search_omits_history():
    result = check(Logged)
    result.assert_holds()
    assert result.states == check(Tank).states
    assert list(Logged()._meta.variables) == ["level"]
    assert lint_model(Logged) == ()


@pytest.mark.slow
def test_selecting_a_lemma_includes_history_only_if_it_reads_any():
    assert check(Logged, properties=["not_negative"]).states.distinct == 4
    result = check(Logged, properties=["below_peak", "fits"])
    result.assert_holds()
    assert result.states.distinct == sum(level <= peak for level in range(4) for peak in range(4))


@pytest.mark.slow
def test_a_false_lemma_has_a_replayable_counterexample():
    trace = check(Logged, properties=["at_peak"]).verdict.trace
    assert trace.steps[-1].state == {"level": 0, "peak": 1}
    assert isinstance(quorate.rerun(Logged(), trace).outcome, Still)
    assert isinstance(quorate.simulate(Logged, properties=["at_peak"], walks=50, seed=1).verdict, Violated)


def test_history_cannot_be_searched_with_a_temporal_property():
    class Live(Logged):
        @quorate.eventually
        def full(self):
            return self.level == 3

    with pytest.raises(ParameterError, match="temporal property full"):
        check(Live, properties=["below_peak", "full"])


FORBIDDEN = {
    "variable": STEP + "    self.x = self.h  # here",
    "local": STEP + "    k = self.h  # here\n    j = k\n    self.x = j",
    "index": "z = Map(Int(0, 2), Bool(), init=False)\n" + STEP + "    self.z[self.h] = True  # here",
    "branch": STEP + "    if self.h:  # here\n        self.x = 1",
    "implicit": STEP + "    k = 0\n    if self.h:  # here\n        k = 1\n    self.x = k",
    "carried": STEP + "    k = 0\n    for i in range(2):\n        self.x = k\n        k = self.h  # here",
    "loop": STEP + "    for i in self.seen:  # here\n        self.x = 1",
    "match": STEP + "    match self.h:  # here\n        case 1:\n            self.x = 1",
    "require": STEP + "    require(self.h)  # here",
    "within": STEP + "    within(self.h)  # here",
    "assert": STEP + "    assert self.h  # here",
    "send": "net = Network(Note)\n" + STEP + "    self.net.send(self.Note(value=self.h))  # here",
    "return": STEP + "    if self.h:  # here\n        return\n    self.x = 1",
    "break": STEP + "    for i in range(2):\n        self.x = i\n        if self.h:  # here\n            break",
    "continue": STEP + "    for i in range(2):\n        if self.h:  # here\n            continue\n        self.x = i",
    "both": STEP + "    self.x, self.h = 1, 1  # here",
    "result": STEP + "    self.x = self.get()\ndef get(self):\n    return self.h  # here",
    "argument": STEP + "    self.put(self.h)  # here\ndef put(self, k):\n    self.x = k",
    "constraint": STEP + "@constraint\ndef small(self):\n    return self.h < 2  # here",
    "invariant": STEP + "@invariant\ndef small(self):\n    return self.h < 2  # here",
    "step_invariant": STEP + "@step_invariant\ndef same(old, new):\n    return new.x == old.h  # here",
    "temporal": STEP + "@eventually\ndef done(self):\n    return self.h == 1  # here",
    "init": STEP + "@init(k=Int(0, 2))\ndef start(self, k):\n    require(k == self.h)  # here",
    "fairness": STEP + "def ok(self):\n    return self.h\nfairness = [weak(step, where=ok)]  # here",
    "domain": "@action(k=seen)\ndef step(self, k):  # here\n    self.x = k",
}


@pytest.mark.parametrize("members", FORBIDDEN.values(), ids=FORBIDDEN)
def test_a_flow_from_history_is_rejected_at_its_line(members, load):
    model = load(members)()
    for variant in (model, with_history(model)):
        with pytest.raises(LoadError) as raised:
            compile_model(variant)
        assert {(d.code, d.span.source_line().endswith("# here")) for d in raised.value.diagnostics} == {("Q507", True)}


def test_an_override_cannot_give_a_history_update_an_ordinary_effect():
    class Leaky(Logged):
        def note(self, level):
            self.level = 0

    with pytest.raises(LoadError) as raised:
        check(Leaky)
    assert [d.code for d in raised.value.diagnostics] == ["Q508"]


@pytest.mark.parametrize(
    "declared",
    [Bool(), 3, Timer(2, init=0), Map(Bool(), Version(2), init=0), Network(Message(on=Bool()))],
    ids=["type", "number", "timer", "version", "network"],
)
def test_history_needs_a_plain_variable(declared):
    with pytest.raises(DeclarationError, match=r"[Hh]istory"):
        History(declared)


def random_block(rng, depth, in_loop):
    def value():
        return rng.choice(["0", "1", "2", "a", "b", "self.x", "self.y", "(self.x + 1) % 3", "self.h"])

    lines = []
    for _ in range(rng.randint(1, 3)):
        kind = rng.random()
        if depth and kind < 0.4:
            is_loop = kind < 0.15
            lines.append(f"for i{depth} in range(2):" if is_loop else f"if {value()} == {value()}:")
            lines += ["    " + line for line in random_block(rng, depth - 1, in_loop or is_loop)]
        elif depth < 2 and kind > 0.8:
            return [*lines, rng.choice(["return", *["break", "continue"] * in_loop])]
        else:
            lines.append(f"{rng.choice(['a', 'b', 'self.x', 'self.y', 'self.h', 'self.h'])} = {value()}")
    return lines


@pytest.mark.slow
@pytest.mark.parametrize("count", [40, pytest.param(300, marks=pytest.mark.full)])
def test_erasure_preserves_the_steps_of_random_models(count, load):
    rng, accepted = random.Random(1), 0
    for _ in range(count):
        body = ["a = b = 0", *random_block(rng, 2, False), *random_block(rng, 2, False)]
        members = "@action\ndef turn(self):\n    self.x = (self.x + 1) % 3\n"
        members += "@action\ndef step(self):\n" + textwrap.indent("\n".join(body), "    ")
        model, oracle = load(members)(), load(members, HEADER.replace("History", ""))()
        if errors := {d.code for d in lint_model(type(model)) if d.severity == "error"}:
            assert "Q507" in errors, members
            continue
        accepted += 1
        assert edges(model, "xy") == edges(oracle, "xy"), members
        assert edges(with_history(model), "xyh") == edges(oracle, "xyh"), members
    assert count / 4 < accepted < count


class Door(Model):
    is_open = Bool(init=False)
    knocked = History(Bool(init=False))

    @action
    def enter(self):
        self.knocked = True
        require(not self.is_open)
        self.is_open = True

    @invariant
    def can_enter(self):
        return self.enabled(self.enter) != self.is_open


def test_a_history_update_before_a_guard_does_not_affect_enabled():
    for model in (Door(), with_history(Door())):
        compile_model(model)
        (start,) = model.initial_states()
        assert [model.at(state).can_enter() for state in (start, model.successors(start)[0].state)] == [True, True]


def test_only_the_ordinary_statements_of_a_method_are_mutated():
    removed = {line.strip() for mutant in generate_mutants(Door) for hunk in mutant.hunks() for line in hunk[0]}
    assert removed == {"require(not self.is_open)", "self.is_open = True"}


def test_a_mixin_and_a_module_function_can_hold_history():
    class Peaks:
        peak = History(Int(0, 3, init=0))

    class Mixed(Peaks, Tank):
        def fill(self):
            super().fill()
            record_peak(self)

    assert transition_difference(Mixed(), Tank()) is None
    assert edges(with_history(Mixed()), ["level", "peak"]) == edges(with_history(Logged()), ["level", "peak"])


def record_peak(m):
    m.peak = max(m.peak, m.level)


class Workers(Model):
    Worker = Node(2)
    busy = Map(Worker, Bool(), init=False)
    started = History(Map(Worker, Bool(), init=False))

    @process(w=Worker)
    def work(self, w):
        yield "start"
        self.busy[w] = True
        self.started[w] = True
        yield "finish"
        self.busy[w] = False


def test_history_in_a_process_survives_crashes():
    model = with_history(with_faults(Workers, crash=1)())
    compile_model(model)
    steps = edges(model, ["started"])
    assert any(step == "crash" and any(before.values()) for before, step, _ in steps)
    assert all(before == after for before, step, after in steps if step == "crash")
    assert "started" not in pickle.loads(pickle.dumps(Workers()))._meta.variables


class ExclusiveWorkers(Workers):
    @invariant
    def one_is_busy(self):
        return sum(self.busy[w] for w in self.Worker) <= 1


@pytest.mark.slow
def test_counterexample_passes_through_a_process_that_updates_history():
    trace = check(ExclusiveWorkers).assert_violates("one_is_busy").trace
    assert len(trace) == 3


class Overflowing(Model):
    """The history overflows on the second step, which hides the violation on the third from the induction."""

    n = Int(0, 3, init=0)
    count = History(Int(0, 1, init=0))

    @action
    def step(self):
        require(self.n < 3)
        self.n += 1
        self.count = self.n

    @invariant
    def small(self):
        return self.n < 3


@pytest.mark.slow
def test_a_failing_history_update_never_gives_a_proof():
    assert check(Overflowing).verdict.trace.property == "small"
    assert prove(Overflowing, workers=1, generalize=False).verdict.trace.fault.kind == "range"
    unexplored = prove(Overflowing, workers=1, explore_time=0, generalize=False)
    assert unexplored.verdict == unexplored.properties["small"].verdict == Inconclusive(HistoryMayFail())


@pytest.mark.slow
def test_prove_sees_history():
    class Bounded(Logged):
        lemmas = [below_peak]

    assert isinstance(prove(Bounded, workers=1, generalize=False).verdict, Proved)
    assert "peak" in with_history(Bounded())._meta.variables

    class Idle(Model):
        n = Int(0, 1, init=0)
        touched = History(Bool(init=False))

        @action
        def touch(self):
            self.touched = True

        @invariant
        def zero(self):
            return self.n == 0

    assert isinstance(prove(Idle, workers=1, generalize=False).verdict, Vacuous)


def test_a_subclass_is_compared_with_its_base():
    class Guarded(Logged):
        def drain(self):
            require(self.level == 3)
            super().drain()

    class Longer(Logged):
        @action
        def wait(self):
            self.peak = 3

    class Prefilled(Logged):
        level = Int(0, 4, init=1)

    assert transition_difference(Logged(), Tank()) is None
    assert transition_difference(Guarded(), Tank()) == "the action drain differs"
    assert transition_difference(Longer(), Tank()) == "only Longer has the action wait"
    assert transition_difference(Prefilled(), Tank()) == "the variable level differs"
