"""A counterexample names no cause, and draws no arrow, that would mislead."""

import gc

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    check,
    eventually,
    invariant,
    receive,
    require,
)
from quorate.execution.step_replay import StepReplay
from quorate.execution.trace_files.load_trace import read_trace
from quorate.language.model import iter_initial_states
from quorate_reports.diagrams.sequence.diagram import build_diagram


def counterexample(model, **options):
    return check(model, z3_time=0, threads=1, **options).trace


def test_bound_is_not_blamed_on_a_variable_that_does_not_overflow():
    class Phases(Model):
        phase = Int(0, 1, init=0)
        sent = Int(0, 1, init=0)

        @action
        def send(self):
            require(self.phase == 0)
            self.phase = 1
            self.sent += 1

    assert [step.counter for step in counterexample(Phases, deadlock=True).blocked] == [""]


def test_bound_is_blamed_on_the_counter_and_not_on_its_limit():
    class Limited(Model):
        limit = Int(0, 1, init=1)
        count = Int(0, 1, init=0)

        @action
        def add(self):
            require(self.limit > self.count)
            self.count += 1

    assert [step.counter for step in counterexample(Limited, deadlock=True).blocked] == ["count"]


def test_variable_is_distinguished_from_a_local_of_the_same_name():
    class Adopts(Model):
        term = Int(0, 1, init=1)

        @action(term=Int(0, 1))
        def adopt(self, term):
            require(term > self.term)
            self.term = term

    assert counterexample(Adopts, deadlock=True).blocked[0].condition == "term > self.term (0 > 1)"


class Flag(Model):
    is_ready = Bool(init=True)
    level = Int(0, 2, init=2)
    is_bad = Bool(init=False)

    @action
    def run(self):
        require(self.is_ready)
        self.is_bad, self.level = True, 0

    @invariant
    def is_safe(self):
        return not self.is_bad


class SetInTuple(Flag):
    @action
    def run(self):
        require(self.is_ready)
        self.is_bad, self.level = self.level > 1, 0


class SetInMatch(Flag):
    @action
    def run(self):
        require(self.is_ready)
        match self.level:
            case 2:
                self.is_bad = True


class SetInLoop(Flag):
    @action
    def run(self):
        require(self.is_ready)
        for _ in range(1, self.level):
            self.is_bad = True


class SetAfterExit(Flag):
    @action
    def run(self):
        require(self.is_ready)
        if self.level < 2:
            self.level += 1
            return
        self.is_bad = True


class SetBeforeFinally(Flag):
    @action
    def run(self):
        try:
            self.is_bad = self.level > 0
        finally:
            self.level = 1


def test_guard_explains_a_flag_that_nothing_else_decides():
    assert "  step 1 set is_bad because is_ready" in counterexample(Flag).reasons


@pytest.mark.parametrize("model", [SetInTuple, SetInMatch, SetInLoop, SetAfterExit, SetBeforeFinally])
def test_uncertain_cause_of_a_flag_is_omitted(model):
    assert [line for line in counterexample(model).reasons if "because" in line] == []


class Mail(Model):
    Server = Node(2)
    First = Message(src=Server, dst=Server)
    Second = Message(src=Server, dst=Server)
    network = Network(First, Second, duplicates=False, capacity=2)
    has_sent = Bool(init=False)
    is_on = Bool(init=True)
    has_seen = Bool(init=True)

    @action(s=Server, t=Server, fair="weak")
    def send(self, s, t):
        require(not self.has_sent and s != t)
        self.has_sent = True
        self.network.send(self.First(src=s, dst=t))
        self.network.send(self.Second(src=s, dst=t))


class WritesSameValue(Mail):
    @receive(Mail.First)
    def on_first(self, m):
        if self.is_on:
            self.has_seen = True
            return
        self.has_seen = False


class LoopsOnOneLine(Mail):
    @receive(Mail.First)
    def on_first(self, m):
        tries = 0
        while tries < 2: tries += 1  # noqa: E701  # fmt: skip


class DiscardsAnother(Mail):
    @receive(Mail.First)
    def on_first(self, m):
        self.network.discard(self.Second(src=m.src, dst=m.dst))
        if not self.is_on:
            self.has_seen = False


@pytest.mark.parametrize("model", [WritesSameValue, LoopsOnOneLine, DiscardsAnother])
def test_handler_that_does_its_work_is_not_said_to_refuse(model):
    last = counterexample(model, deadlock=True).steps[-1]
    assert (last.action, last.ignored_because) == ("on_first", "")


def test_message_behind_the_head_of_a_queue_is_not_called_missing():
    class Queued(Mail):
        network = Network(Mail.First, Mail.Second, order="fifo", capacity=2)

        @receive(Mail.First)
        def on_first(self, m):
            require(not self.is_on)

        @receive(Mail.Second)
        def on_second(self, m):
            self.is_on = False

    assert {step.cause for step in counterexample(Queued, deadlock=True).blocked} == {"guard"}


def test_rejection_names_no_guard_that_holds_in_part_of_the_loop():
    class Alternates(Mail):
        @action(fair="weak")
        def flip(self):
            require(self.has_sent)
            self.is_on = self.has_seen = not self.is_on

        @receive(Mail.First, fair="weak")
        def on_first(self, m):
            require(self.is_on)
            require(not self.has_seen)

        @eventually
        def differs(self):
            return self.is_on != self.has_seen

    [message] = counterexample(Alternates).unhandled
    assert (message.is_rejected, message.condition) == (True, "")


class Gossip(Model):
    style = Param(0)
    Server = Node(2)
    known = Map(Server, Set(Int(0, 1)), init={0})
    rounds = Map(Server, Int(0, 1), init=0)

    @action(a=Server, b=Server)
    def gossip(self, a, b):
        require(a != b)
        if self.style == 0:
            self.known[b] = set(self.known[a])
        elif self.style == 1:
            self.known[b] |= self.known[a]
        elif self.style == 2:
            self.known[b].add(0)
        elif self.style == 3:
            both = self.known[a] | self.known[b] | {0}
            self.known[a], self.known[b] = both, set(both)
        elif self.style == 4:
            self.rounds[a] = len(self.known[b])
        elif not self.known[b]:
            self.known[b] = set(self.known[a])
        self.rounds[a] = 1

    @invariant
    def is_quiet(self):
        return all(self.rounds[s] == 0 for s in self.Server)


@pytest.mark.parametrize(("style", "is_pull"), [(0, False), (1, False), (2, False), (3, True), (4, True), (5, False)])
def test_push_that_is_redundant_or_refused_is_not_drawn_as_a_pull(style, is_pull, tmp_path):
    trace = counterexample(Gossip(style=style))
    for name in ("trace.json", "trace.itf.json"):
        trace.save(tmp_path / name)
        row = build_diagram(read_trace(tmp_path / name)).rows[-1]
        assert (row.is_pull, row.is_idle_call) == (is_pull, not is_pull)


def test_garbage_collection_is_no_part_of_a_replayed_step():
    def on_collection(phase, info):
        phases.append(phase)

    model = Gossip()
    [action] = model._meta.actions
    choices = model._interpreter.choices(action, next(iter_initial_states(model)))
    arguments, before = next(choice for choice in choices if len(set(choice[0].values())) == 2)
    phases = []
    thresholds = gc.get_threshold()
    gc.callbacks.append(on_collection)
    gc.set_threshold(1)
    try:
        replay = StepReplay(model, action, arguments, before)
    finally:
        gc.set_threshold(*thresholds)
        gc.callbacks.remove(on_collection)
    assert phases
    assert {visit.frame.f_code.co_name for visit in replay.visits} == {"gossip"}
