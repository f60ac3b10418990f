"""Tests for scenario-constrained search (`along=`). The oracle enumerates all executions of a small model as strings
and matches them with regular expressions."""

import functools
import itertools
import random
import re
from enum import Enum

import pytest

import quorate
from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.data.errors import Exit, ParameterError
from quorate.execution.expressions.expression_values import show_value


class Colour(Enum):
    RED = 0
    BLUE = 1


class Small(Model):
    """Two workers and a message; at most six steps, so that all runs can be listed."""

    Worker = Node(2)
    Seat = Node(2, symmetric=False)
    Ping = Message(src=Worker, hue=Colour)
    network = Network(Ping, capacity=1)
    busy = Map(Worker, Bool(), init=False)
    left = Int(0, 6, init=6)
    seen = Int(0, 1, init=0)

    def count(self):
        require(self.left > 0)
        self.left -= 1

    @action(w=Worker)
    def take(self, w):
        self.count()
        require(not self.busy[w])
        self.busy[w] = True

    @action(w=Worker, s=Seat, by=Int(1, 2))
    def sit(self, w, s, by):
        self.count()
        require(self.busy[w] and by == s.index + 1)
        self.busy[w] = False

    @action(who=Set(Worker), hue=Colour)
    def call(self, who, hue):
        self.count()
        require(len(who) == 1 and len(self.network) == 0)
        for w in who:
            self.network.send(self.Ping(src=w, hue=hue))

    @receive(Ping)
    def on_ping(self, m):
        self.count()
        self.seen = 1 - self.seen


def runs(model):
    """Return every execution of the model as a string of printed steps."""
    executions, todo = set(), [(state, "") for state in model.initial_states()]
    successors = functools.cache(model.successors)
    while todo:
        state, run = todo.pop()
        executions.add(run)
        for step in successors(state):
            arguments = ", ".join(show_value(value) for value in step.arguments.values())
            todo.append((step.state, f"{run}{step.action}({arguments});"))
    return executions


@pytest.fixture(scope="module")
def all_runs():
    return runs(Small())


# Scenario steps and their equivalent regular expressions.
STEPS = {
    "take(w1)": r"take\(w1\);",
    "take": r"take\(w\d\);",
    "sit(w2, by=1)": r"sit\(w2, s1, 1\);",
    "sit(s=s2)": r"sit\(w\d, s2, \d\);",
    "call({w1}, BLUE)": r"call\(\{w1\}, BLUE\);",
    "call(..., RED)": r"call\([^;]*, RED\);",
    "on_ping(Ping(src=w2))": r"on_ping\(Ping\(src=w2,[^;]*;",
    "on_ping(hue=RED)": r"on_ping\([^;]*hue=RED\)\);",
    "...": r"([^;]*;)*",
}


@pytest.mark.slow
def test_scenario_is_feasible_iff_some_execution_matches_it(all_runs):
    rng = random.Random(5)
    counts = {True: 0, False: 0}
    for _ in range(30):
        sequence = rng.choices([*STEPS, "..."], k=rng.randint(1, 5))
        if {*sequence} == {"..."}:
            continue
        pattern = re.compile("".join(STEPS[step] for step in sequence))
        is_possible = any(pattern.fullmatch(run) for run in all_runs)
        result = quorate.check(Small, along=", ".join(sequence))
        # The model has no properties, so the only possible finding is that the scenario is infeasible.
        assert result.exit_code == (Exit.HOLDS if is_possible else Exit.VACUOUS), sequence
        counts[is_possible] += 1
    assert min(counts.values()) > 4


class Watched(Small):
    """The same, with something to ask about. What is asked is often decided before a sequence is complete, or in runs
    that can no longer complete it: those once counted."""

    @invariant
    def seldom_seen(self):
        return self.seen == 0 or self.left > 2

    @invariant
    def never_both(self):
        return not all(self.busy[w] for w in self.Worker)

    @reachable
    def all_sent(self):
        return len(self.network) == 1 and any(self.busy[w] for w in self.Worker)

    @step_invariant
    def not_from_both(old, new):  # noqa: N805 - the model before the step
        return not (all(old.busy[w] for w in old.Worker) and new.seen != old.seen)


def what_runs_show(model, pattern):
    """Map each property name to whether a matching execution violates it (or, for `reachable`, witnesses it)."""
    decided = dict.fromkeys((prop.name for prop in model._meta.model_properties()), False)
    successors = functools.cache(model.successors)
    todo = [([state], "") for state in model.initial_states()]
    while todo:
        states, run = todo.pop()
        if pattern.fullmatch(run):
            views = [model.at(state) for state in states]
            for prop in model._meta.model_properties():
                steps = itertools.pairwise(views) if prop.kind == "step_invariant" else ((v,) for v in views)
                decided[prop.name] |= any(bool(prop(*step)) == (prop.kind == "reachable") for step in steps)
        for step in successors(states[-1]):
            arguments = ", ".join(show_value(value) for value in step.arguments.values())
            todo.append(([*states, step.state], f"{run}{step.action}({arguments});"))
    return decided


class Shorter(Watched):
    """With four steps at most, so that all runs can be kept."""

    left = Int(0, 4, init=4)

    @invariant
    def seldom_seen(self):
        return self.seen == 0 or self.left > 0


@pytest.mark.slow
def test_properties_are_checked_only_on_executions_that_finish_the_scenario():
    rng, model = random.Random(8), Shorter()
    verdicts = []
    for _ in range(9):
        sequence = ["..."] * rng.randint(0, 1) + rng.choices([*STEPS, "..."], k=rng.randint(1, 3))
        if {*sequence} == {"..."}:
            continue
        along = ", ".join(sequence)
        expected = what_runs_show(model, re.compile("".join(STEPS[step] for step in sequence)))
        result = quorate.check(model, along=along, keep_going=True)
        for item in result.properties:
            if item.verdict.name == "inconclusive":
                # Only a violated step invariant can stop the search early.
                assert expected["not_from_both"] or item.name == "not_from_both", along
                continue
            actual = item.verdict.name == "violated" if item.kind != "reachable" else item.witness is not None
            assert actual == expected[item.name], (along, item.name)
            verdicts.append((item.kind, actual))
        assert (result.exit_code == Exit.SAFETY) <= any(expected.values())
    assert {("invariant", True), ("invariant", False), ("reachable", True), ("reachable", False)} <= {*verdicts}


class Queue(Model):
    """The job queue of the README."""

    Worker = Node(2)
    waiting = Bool(init=True)
    busy = Map(Worker, Bool(), init=False)
    charges = Int(0, 2, init=0)
    jobs = Int(0, 9, init=0)

    @action(w=Worker)
    def take(self, w):
        require(self.waiting)
        self.waiting = False
        self.busy[w] = True

    @action()
    def time_out(self):
        require(not self.waiting)
        within(self.jobs < 1)
        self.jobs += 1
        self.waiting = True

    @action(w=Worker)
    def charge(self, w):
        require(self.busy[w])
        self.charges += 1
        self.busy[w] = False

    @invariant
    def charged_once(self):
        return self.charges < 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("along", "code", "steps"),
    [
        ("take(w2), time_out, take(w1), charge(w1), charge", Exit.SAFETY, "t2 time_out t1 c1 c2 "),
        ("take(w2), ..., charge(w2), ..., charge(w1)", Exit.SAFETY, "t2 (.+ )?c2 (.+ )?c1 "),
        ("take(w2), charge(w2)", Exit.HOLDS, None),
        ("take(w2), charge(w1), ...", Exit.VACUOUS, None),
    ],
)
def test_check_and_simulate_follow_the_scenario(along, code, steps):
    result = quorate.check(Queue, along=along)
    assert (result.exit_code, result.along) == (code, along)
    assert [item.name for item in result.properties] == ["charged_once"]
    if steps is None:
        assert result.cuts[0].condition == along
        assert result.verdict.name != "holds"
    else:
        taken = [
            f"{step.action[0]}{step.arguments.w[1]}" if step.arguments else step.action for step in result.trace[1:]
        ]
        assert re.fullmatch(steps, "".join(f"{label} " for label in taken))
        assert len(taken) == 5
        assert set(result.trace.steps[0].state) == set(Queue()._meta.variables)
    simulation = quorate.simulate(Queue, along=along, seed=1, walks=3_000)
    assert simulation.exit_code == (code if steps else Exit.INCONCLUSIVE)
    assert ("was not reached" in getattr(simulation.verdict, "reason", "")) == (code == Exit.VACUOUS)


class Deep(Model):
    """Three locks, each with a number of five digits. A wrong digit begins it anew."""

    at_lock = Int(0, 3, init=0)
    digits = Int(0, 5, init=0)

    @action(digit=Int(0, 4))
    def press(self, digit):
        require(self.at_lock < 3 and self.digits < 5)
        self.digits = self.digits + 1 if digit == (self.digits * 2 + self.at_lock) % 5 else 0

    @action()
    def unlock(self):
        require(self.digits == 5)
        self.digits = 0
        self.at_lock += 1

    @invariant
    def closed(self):
        return self.at_lock < 3


@pytest.mark.slow
def test_random_walks_resume_from_earlier_scenario_progress():
    """An unguided walk opens one lock with probability 1 in 3,000, and all three with 1 in 30 billion."""
    along = "..., unlock, ..., unlock, ..., unlock"
    results = [quorate.simulate(Deep, along=along, seed=2, walks=100_000, threads=threads) for threads in (1, 2)]
    assert [result.exit_code for result in results] == [Exit.SAFETY] * 2
    assert results[0].trace == results[1].trace
    assert len(results[0].trace) == 1 + 3 * 6
    assert quorate.simulate(Deep, seed=2, walks=100_000, depth=25).exit_code == Exit.INCONCLUSIVE


@pytest.mark.parametrize(
    "wrong",
    [
        "", "...", "take(", "take(w3)", "take(w1, w2)", "take(x=w1)", "tak(w1)", "1 + 1", "on_ping(src=w9)",
        "on_ping(Pong())", "on_ping(Ping(to=w1))", "sit(by=x)", ", ".join(["take"] * 61),
    ],
)  # fmt: skip
def test_invalid_scenario_is_rejected_with_a_hint(wrong):
    with pytest.raises(ParameterError) as refused:
        quorate.check(Small, along=wrong)
    assert refused.value.hint


class Named(Model):
    """Names that the text of the model that is kept to a sequence might want for itself."""

    Base = Node(2)
    along = Int(0, 2, init=0)
    met = Map(Base, Bool(), init=False)

    @action(to=Base, met=Bool())
    def take(self, to, met):
        require(self.along < 2)
        self.along += 1
        self.met[to] = met

    @reachable
    def taken_1(self):
        return all(self.met[b] for b in self.Base)

    @invariant
    def unseen(self):
        return self.along <= 2


def test_generated_scenario_names_do_not_clash_with_model_names():
    assert quorate.check(Named, along="..., take(b1, True)").exit_code == Exit.HOLDS
    # Only b1 is set when the scenario ends, so `taken_1` is never reached.
    assert quorate.check(Named, along="take(b1), take(b1)").exit_code == Exit.VACUOUS
    assert quorate.simulate(Named, along="take(b1), take(b2)", seed=1, walks=500).properties["taken_1"].witness
