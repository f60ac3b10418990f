"""Tests for `@process` methods combined with faults, subclassing, fairness and random choices."""

import importlib

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Random,
    Set,
    chance,
    check,
    eventually,
    how_likely,
    process,
    reachable,
    require,
    why,
    with_faults,
)


def payments(*, durable):
    """Return a model with a two-step process whose node may crash between the steps."""

    class Payments(Model):
        Worker = Node(1)
        paid = Map(Worker, Int(0, 2), init=0, durable=True)

        @process(w=Worker, durable=durable)
        def work(self, w):
            yield "pay"
            self.paid[w] += 1
            yield "note"

    return with_faults(Payments, crash=1)


@pytest.mark.parametrize("durable", [False, True])
def test_crash_restarts_a_process_unless_it_is_durable(durable):
    values = {(state.work, state.paid) for state in reached(payments(durable=durable)())}
    outcomes = {(str(next(iter(work.values()))), next(iter(paid.values()))) for work, paid in values}
    # A process that restarts after paying pays twice.
    after_restart = {("pay", 1), ("note", 2), ("done", 2)}
    assert outcomes == {("pay", 0), ("note", 1), ("done", 1), *(() if durable else after_restart)}


def reached(model):
    """Return all reachable states, computed in Python without the compiler."""
    todo = model.initial_states()
    seen = set(todo)
    for state in todo:
        for step in model.successors(state):
            if step.state not in seen:
                seen.add(step.state)
                todo.append(step.state)
    return todo


class Letters(Model):
    Node = Node(2)
    Letter = Message(src=Node, dst=Node)
    network = Network(Letter, order="fifo", capacity=2)
    stamps = Set(Int(1, 2), init={1, 2})
    read = Map(Node, Int(0, 3), init=0)

    @process(n=Node)
    def live(self, n):
        yield "write"
        for other in self.Node:
            if other != n:
                self.network.send(self.Letter(src=n, dst=other))
        while self.read[n] < 3:
            m, stamp = yield "read_one", self.Letter, self.stamps
            self.read[n] += 1 if m.src != n and stamp else 0


def test_process_receives_a_duplicated_message_twice():
    """The receiving step also has an argument of an unnamed type that ranges over a set variable."""
    once, twice = (
        max(max(state.read.values()) for state in reached(model_class()))
        for model_class in (Letters, with_faults(Letters, duplication=1))
    )
    assert (once, twice) == (1, 2)
    assert check(with_faults(Letters, duplication=1), z3_time=0, keep_going=True).states.distinct > 10


def test_subclass_can_override_process_fairness_and_steps():
    class Other(Letters):
        @process(n=Letters.Node, fair="weak")
        def live(self, n):
            yield "sleep"

    class Again(Other):
        live = Letters.live

    assert {action.name for action in Again()._meta.actions} == {"write", "read_one"}
    steps = {action.name: action.fair for action in Other()._meta.actions}
    assert steps == {"sleep": "weak"}
    assert {action.name for action in Letters()._meta.actions} == {"write", "read_one"}


@pytest.mark.parametrize(("asked", "strength"), [("somebody", "weak"), ("everybody", "strong")])
def test_missing_fairness_is_suggested_for_the_whole_process(asked, strength):
    """`@process` declares fairness for all of its steps. Applying the suggestion must make the property hold."""

    class Door(Model):
        Guest = Node(2)
        free = Bool(init=True)

        @process(g=Guest)
        def visit(self, g):
            while True:
                yield "enter"
                require(self.free)
                self.free = False
                yield "leave"
                self.free = True

    @eventually
    def somebody(m):
        return any(m.visit[g] == "leave" for g in m.Guest)

    @eventually(g=Door.Guest)
    def everybody(m, g):
        return m.visit[g] == "leave"

    class Asked(Door):
        properties = [somebody if asked == "somebody" else everybody]

    class Advised(Asked):
        visit = process(g=Door.Guest, fair=strength)(Door.visit.body)

    result = check(Asked)
    assert f'fair="{strength}" on visit' in " ".join(result.verdict.trace.reasons)
    assert check(Advised).verdict.name == "holds"


def test_why_reports_the_current_label_of_a_blocked_process():
    model = Letters()
    [attempt, *_] = why(model, model.initial_states()[0], "write")
    assert attempt.state is not None
    [start] = [state for state in reached(model) if {*state.live.values()} == {"write", "read_one"}][:1]
    blocked = [outcome.blocked for outcome in why(model, start, "write") if outcome.blocked is not None]
    assert [str(reason.text).partition(" == ")[2] for reason in blocked] == ['"write"']
    assert [reason.remark for reason in blocked] == ["it is read_one"]


def test_reloaded_process_uses_the_edited_source(tmp_path, monkeypatch):
    """Regression test: the steps were built from stale source that Python had cached for tracebacks."""
    text = """
from quorate import Int, Model, Node, process


class Edited(Model):
    Worker = Node(1)
    n = Int(0, 9, init=0)

    @process(w=Worker)
    def work(self, w):
        yield "begin"
        self.n = 1
        yield "{place}"
"""
    monkeypatch.syspath_prepend(tmp_path)
    file = tmp_path / "edited_process.py"
    file.write_text(text.format(place="rest"))
    module = importlib.import_module("edited_process")
    file.write_text(text.format(place="take_a_break"))
    module = importlib.reload(module)
    assert [action.name for action in module.Edited()._meta.actions] == ["begin", "take_a_break"]


def test_process_can_receive_a_union_of_message_types():
    class Calls(Model):
        Caller = Node(2)
        Ask = Message(src=Caller, dst=Caller)
        Stop = Message(src=Caller, dst=Caller)
        Either = Ask | Stop
        network = Network(Ask, Stop, duplicates=False, capacity=2)
        asked = Int(0, 4, init=0)

        @process(c=Caller)
        def call(self, c):
            yield "ask"
            for other in self.Caller:
                if other != c:
                    self.network.send(self.Ask(src=c, dst=other))
            while True:
                m = yield "listen", self.Either
                if isinstance(m, self.Stop):
                    break
                self.asked += 1
                self.network.send(self.Stop(src=c, dst=m.src))

        @reachable
        def all_stop(self):
            return self.asked == 2 and all(self.call[c] == "done" for c in self.Caller)

    assert check(Calls, z3_time=0).verdict.name == "holds"


@pytest.mark.slow
def test_process_can_make_a_random_choice():
    class Coin(Model):
        Side = Random(Bool())
        heads = Int(0, 2, init=0)

        @process
        def toss(self):
            while True:
                up = yield "throw", self.Side
                require(self.heads < 2)
                self.heads += 1 if up else 0

        @chance(within=3)
        def two_heads(self):
            return self.heads == 2

    # Four of the eight outcomes of three tosses have at least two heads.
    [answer] = how_likely(Coin).answers
    assert answer.greatest.low == pytest.approx(0.5)


def test_process_choice_uses_the_type_overridden_by_a_subclass():
    class Small(Model):
        Worker = Node(1)
        Job = Int(1, 2)
        last = Int(0, 9, init=0)

        @process(w=Worker)
        def work(self, w):
            j = yield "take", self.Job
            self.last = j

    class Large(Small):
        Job = Int(1, 5)

    assert [max(state.last for state in reached(model_class())) for model_class in (Small, Large)] == [2, 5]
