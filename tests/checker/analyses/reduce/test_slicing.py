"""Models on which a careless slice gives a wrong verdict, and the results and refusals of `check(reduce=True)`."""

from dataclasses import dataclass, replace

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Record,
    Set,
    Var,
    Version,
    action,
    check,
    constraint,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.analyses.reduce.slicing import slice_system
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.data.errors import Exit, UsageError
from quorate.data.search_statistics import Removed
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("ascending_sets")]


class Counters(Model):
    x, y = Int(0, 3, init=0), Int(0, 3, init=0)

    @action()
    def up_x(self):
        require(self.x < 3)
        self.x += 1

    @action()
    def up_y(self):
        require(self.y < 3)
        self.y += 1

    @invariant
    def safe(self):
        return self.x <= 3


class RemovedStepViolates(Counters):
    @step_invariant
    def safe(self, new):
        return new.x > self.x


class RemovedStepIsLate(RemovedStepViolates):
    """The slice cannot know that `up_y` is disabled at first."""

    @action()
    def up_y(self):
        require(self.x == 2 and self.y < 3)
        self.y += 1


class RemovedStepIsDisabled(RemovedStepViolates):
    @action()
    def up_y(self):
        require(self.y == 1)
        self.y = 2


class EarlyReturn(Counters):
    @action()
    def up_x(self):
        if self.y < 2:
            return
        self.x = 3

    @invariant
    def safe(self):
        return self.x < 3


class GuardInRemovedWrite(EarlyReturn):
    z = Int(0, 3, init=0)

    def checked(self):
        require(self.y == 2)
        return 1

    @action()
    def up_x(self):
        self.z = self.checked()
        self.x = 3


class BoundOutside(EarlyReturn):
    @action()
    def up_x(self):
        within(self.y == 1)
        self.x = 3


class ByConstraint(Counters):
    @constraint
    def bound(self):
        return self.x <= self.y

    @invariant
    def safe(self):
        return self.x < 3


class FaultOnTheWay(Counters):
    """The slice's counterexample passes through a step that fails in the full model."""

    @action()
    def up_x(self):
        require(self.x < 3)
        self.x += 1
        self.y += 2

    @invariant
    def safe(self):
        return self.x < 3


class AssertInside(Counters):
    @action()
    def inspect(self):
        assert self.x < 2


class FaultInside(Counters):
    @action()
    def up_x(self):
        self.x += 1


class ConstantCone(Counters):
    """No step changes the cone, yet the check is not vacuous."""

    @action()
    def up_x(self):
        require(self.x == 1)
        self.x = 2

    @invariant
    def safe(self):
        return self.x != 2


class Stuck(ConstantCone):
    @action()
    def up_y(self):
        require(self.y == 1)
        self.y = 2


class TwoViolations(Counters):
    """The group that is searched second has the shorter counterexample."""

    @invariant
    def safe(self):
        return self.x < 3

    @invariant
    def small(self):
        return self.y < 1


class Acks(Model):
    """No code reads `src`, but without it three messages would be one."""

    N = Node(3)
    Ack, Noise = Message(src=N), Message(dst=N)
    network = Network(Ack, Noise)

    @action(i=N)
    def ack(self, i):
        self.network.send(self.Ack(src=i))

    @action(i=N)
    def chatter(self, i):
        self.network.send(self.Noise(dst=i))

    @invariant
    def safe(self):
        return sum(1 for _ in self.network.of(self.Ack)) < 3


class CountedNetwork(Acks):
    @invariant
    def safe(self):
        return len(self.network) < 5


class Consumed(Model):
    """A receiver that writes nothing still removes a message from a bag."""

    Ping = Message(note=Bool())
    network = Network(Ping, duplicates=False, capacity=1)
    sent, other = Bool(init=False), Bool(init=False)

    @action()
    def ping(self):
        require(not self.sent)
        self.sent = True
        self.network.send(self.Ping(note=True))

    @receive(Ping)
    def ignore(self, m):
        self.other = m.note

    @invariant
    def safe(self):
        return not self.sent or len(self.network) == 1


class Entries(Model):
    Entry = Record(key=Int(0, 1), value=Int(0, 1))
    entries = Set(Entry, init=set())
    last = Var(Entry, init=Entry(key=0, value=0))
    noise = Bool(init=False)

    @action(key=Int(0, 1), value=Int(0, 1))
    def put(self, key, value):
        self.entries.add(self.Entry(key=key, value=value))
        self.noise = not self.noise

    @invariant
    def safe(self):
        return len(self.entries) < 3


class ComparedEntries(Entries):
    @invariant
    def safe(self):
        return all(entry == self.last or entry.key == 1 for entry in self.entries)


class OrderedEntries(Entries):
    """The unread `key` decides which entry the loop visits last."""

    seen = Int(0, 1, init=0)

    @action()
    def scan(self):
        require(any(entry.value == 1 for entry in self.entries))
        for entry in self.entries:
            self.seen = 1 - entry.value

    @invariant
    def safe(self):
        return self.seen == 0


class CommonField(Model):
    """A field that is read through the union of two message types."""

    A, B = Message(term=Int(0, 1), a=Bool()), Message(term=Int(0, 1), b=Bool())
    Either = A | B
    seen = Set(Either, init=set())

    @action(term=Int(0, 1), flag=Bool())
    def send(self, term, flag):
        self.seen.add(self.B(term=term, b=flag))

    @invariant
    def safe(self):
        return all(m.term == 0 for m in self.seen)


def outcome(result):
    return result.verdict.name, result.exit_code, None if result.trace is None else len(result.trace)


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("model", "code", "states"),
    [
        (Counters, Exit.VACUOUS, None),
        (RemovedStepViolates, Exit.SAFETY, 2),
        (RemovedStepIsLate, Exit.SAFETY, 4),
        (RemovedStepIsDisabled, Exit.HOLDS, None),
        (EarlyReturn, Exit.SAFETY, 4),
        (GuardInRemovedWrite, Exit.SAFETY, 4),
        (BoundOutside, Exit.SAFETY, 3),
        (ByConstraint, Exit.SAFETY, 6),
        (FaultOnTheWay, Exit.MODEL_FAULT, 2),
        (AssertInside, Exit.ASSERTION, 3),
        (FaultInside, Exit.MODEL_FAULT, 4),
        (ConstantCone, Exit.HOLDS, None),
        (Stuck, Exit.VACUOUS, None),
        (TwoViolations, Exit.SAFETY, 2),
        (Acks, Exit.SAFETY, 4),
        (CountedNetwork, Exit.SAFETY, 6),
        (Consumed, Exit.SAFETY, 3),
        (Entries, Exit.SAFETY, 4),
        (ComparedEntries, Exit.SAFETY, 2),
        (OrderedEntries, Exit.SAFETY, 4),
        (CommonField, Exit.SAFETY, 2),
    ],
)
def test_a_trap_keeps_its_verdict_and_counterexample_length(model, code, states):
    """The expected lengths, in states, were counted from the models' source."""
    result = check(model, reduce=True)
    assert outcome(result)[1:] == (code, states)
    assert result.reductions[0].is_fallback == (model in (RemovedStepIsLate, RemovedStepIsDisabled, FaultOnTheWay))


@pytest.mark.parametrize(
    ("model", "removed"),
    [
        (Counters, Removed(variables=("y",))),
        (Acks, Removed(messages=("Noise in network",))),
        (Consumed, Removed(variables=("other",), fields=("Ping.note",))),
        (CommonField, Removed(fields=("A.a", "B.b"))),
    ],
)
def test_the_slice_lists_what_it_removes(model, removed):
    assert slice_system(compile_model(model())).removed == removed


def test_a_failure_outside_the_cone_is_missed_and_the_result_says_so():
    class FaultOutside(Counters):
        x = Int(0, 4, init=0)

        @action()
        def up_y(self):
            self.y += 1

    result = check(FaultOutside, reduce=True)
    assert (check(FaultOutside).exit_code, result.exit_code) == (Exit.MODEL_FAULT, Exit.HOLDS)
    assert result.not_checked == ("assertions", "runtime errors", "deadlock")
    assert result.states.distinct == 4


def test_each_cone_is_searched_once_and_a_whole_search_covers_assertions():
    class Several(Counters):
        @invariant
        def also_x(self):
            return self.x >= 0

        @invariant
        def both(self):
            return self.x + self.y <= 6

        @invariant
        def constant(self):
            return True

        @reachable
        def top(self):
            return self.y == 3

    merged = check(Several, reduce=True)
    assert [(len(search.properties), search.distinct) for search in merged.reductions] == [(5, 16)]
    result = check(Several, reduce=True, keep_going=True)
    groups = [(set(search.properties), search.distinct) for search in result.reductions]
    assert groups == [({"safe", "also_x", "constant"}, 4), ({"both", "top"}, 16)]
    assert (result.states.distinct, sum(result.levels), result.not_checked) == (20, 20, ("deadlock",))
    assert len(result.properties["top"].witness) == 4


def test_a_nested_cone_does_not_inherit_the_bounds_of_a_larger_one():
    class Bounded(Model):
        x, y = Bool(init=False), Int(0, 2, init=0)

        @action()
        def set_x(self):
            self.x = True

        @action()
        def up_y(self):
            within(self.y < 2)
            self.y += 1

        @invariant
        def narrow(self):
            return self.x or not self.x

        @invariant
        def wide(self):
            return self.y < 3 or self.x

    result = check(Bounded, reduce=True)
    assert [item.verdict.name for item in result.properties] == ["holds", "holds within bounds"]


def test_keep_going_finds_a_violation_in_every_group():
    class FirstIsShorter(TwoViolations):
        @invariant
        def safe(self):
            return self.x < 1

        @invariant
        def small(self):
            return self.y < 3

    assert check(FirstIsShorter, reduce=True).properties["small"].verdict.name == "inconclusive"
    result = check(FirstIsShorter, reduce=True, keep_going=True)
    result.assert_violates("safe", steps=1).assert_violates("small", steps=3)


@pytest.mark.parametrize(
    ("limit", "cause"),
    [
        ({"max_states": 2}, "states"),
        ({"max_depth": 1}, "depth"),
        ({"max_time": 1e-9}, "time"),
        ({"interrupted": lambda: True}, "interrupted"),
    ],
)
def test_a_limit_leaves_every_group_inconclusive(limit, cause):
    result = check(TwoViolations, reduce=True, **limit)
    if cause == "states":
        assert result.properties["safe"].verdict.cause == cause
    else:
        assert [item.verdict.cause for item in result.properties] == [cause, cause]


def test_a_large_search_restarts_with_dead_cells_and_replays_its_counterexample(sweep_eagerly):
    variant = find_model("paxos:HalfIsEnough")
    model = variant(**variant.expected.found_at)
    sweep_eagerly()
    result = check(model, properties=["agreement"], reduce=True)
    assert result.reductions[0].dead_cells
    assert outcome(result) == outcome(check(model, properties=["agreement"]))


def test_an_unknown_construct_leaves_the_model_whole():
    @dataclass(frozen=True)
    class Novel:
        site: int

    system = compile_model(Counters())
    condition = system.properties[0].condition
    statements = (Novel(0), ir.Guard("novel", condition, 0), ir.Assign(0, replace(condition, operator="novel")))
    assert slice_system(system) is not None
    for statement in statements:
        extra = ir.ActionIR("extra", (), None, (statement,), ())
        assert slice_system(replace(system, actions=(*system.actions, extra))) is None


def test_a_model_with_versions_stays_whole():
    class Stamped(Counters):
        Stamp = Version(3)
        stamps = Map(Bool(), Stamp, init=0)

    assert slice_system(compile_model(Stamped())) is None


@pytest.mark.parametrize(
    "option", [{"deadlock": True}, {"audit": True}, {"with_digest": True}, {"along": "up_x"}, {"store": "levels"}]
)
def test_an_option_that_needs_the_full_model_is_refused(option):
    with pytest.raises(UsageError, match=f"cannot be used with (--)?{next(iter(option))}"):
        check(Counters, reduce=True, **option)
