"""Joins stand for every state of the exact search, and a pass claims only what they have proved."""

import ast
from contextlib import closing, suppress

import pytest
from random_links import NETWORKS, compare_with_exact_search, exact_search, random_model, run_joins
from sample_sizes import scaled_range

from quorate import check
from quorate.analyses.check.auto import joins, policy
from quorate.analyses.check.auto.work import CoverMeter, SearchMeter
from quorate.codegen.native import translator
from quorate.data.errors import Exit, InternalError, UsageError
from quorate.data.reasons.inconclusive import SendAlwaysPruned
from quorate.data.verdict import HoldsWithinBounds, Inconclusive
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("network", NETWORKS)
def test_joins_cover_every_state_and_miss_no_violation(tmp_path, network):
    outcomes = [compare_with_exact_search(random_model(tmp_path, seed, network)) for seed in scaled_range(0, 80)]
    assert "proved" in outcomes


FAULTS = {
    "pairs stay apart": ("NetworkJoin._join_old_pairs", "not has_bit(apart_in_source, self.origins[other])", "False"),
    "queues lose a slot": ("QueueAlgebra._append", "room == 0", "room == 1"),
    "a union forgets the empty queue": ("QueueAlgebra._unite", "first.has_empty or", "first.has_empty and"),
    "no repairs": ("DeadMessages._absorb", "if heir.is_relied_on", "if False"),
}


@pytest.mark.never_sampled
@pytest.mark.parametrize(("function", "old", "new"), FAULTS.values(), ids=FAULTS)
def test_the_random_walks_notice_a_planted_fault(tmp_path, monkeypatch, function, old, new):
    find_function_def = translator.find_function_def

    def with_fault(source):
        text = ast.unparse(find_function_def(source))
        assert source.__qualname__ != function or old in text
        return ast.parse(text.replace(old, new) if source.__qualname__ == function else text).body[0]

    def walk_through(seed):
        model = random_model(tmp_path, seed, "queue")
        with exact_search(model, tmp_path / "cache") as exact, closing(run_joins(exact)) as space, suppress(UsageError):
            space.conclude(None)

    monkeypatch.setattr(translator, "find_function_def", with_fault)
    with pytest.raises(InternalError, match="no stored state covers"):
        list(map(walk_through, range(0, 80, 4)))


# A sender numbers its messages, and the receiver relies on their order. The default network has a false alarm.
ORDERED = """\
from quorate import *


class Ordered(Model):
    top = Bound(4)
    N = Node(3)
    Put = Message(src=N, dst=N, number=Int(0, top))
    net = Network(Put, order="fifo", capacity=2{options})
    sent = Map(N, Int(0, top), init=0)
    got = Map(N, Map(N, Int(0, top)), init=0)
    is_sorted = Bool(init=True)

    @action(a=N)
    def put(self, a):
        within(self.sent[a] < self.top)
        self.sent[a] += 1
        for b in self.N:
            if b != a:
                self.net.send(self.Put(src=a, dst=b, number=self.sent[a]))

    @receive(Put)
    def on_put(self, m):
        {first}
        self.is_sorted = self.is_sorted and m.number == self.got[m.dst][m.src] + 1
        self.got[m.dst][m.src] = m.number

    @invariant
    def in_order(self):
        return self.is_sorted
{more}"""
PRUNES = ', when_full="prune"'
IN_CPYTHON = "assert len(repr(m.number)) == 1"
GOAL = "\n    @reachable\n    def goal(self):\n        return {}\n"
READS = "\n    @invariant\n    def few(self):\n        return {}\n"
LIVENESS = "\n    @always_eventually\n    def is_often_sorted(self):\n        return self.is_sorted\n"
STRATEGIES = pytest.mark.parametrize("strategy", ["auto", "cover"])


@pytest.fixture
def check_ordered(tmp_path, monkeypatch):
    """Check a variant of ORDERED, in which only joins get turns, and get them before the leading search ends."""

    def read_one_more_second(meter):
        meter.total += 10**9
        return meter.total

    monkeypatch.setattr(policy, "HEAD_START", 0)
    monkeypatch.setattr(policy, "SHARES", {method: 30 * (method == "joins") for method in policy.SHARES})
    monkeypatch.setattr(joins, "EARLY_WORK", 0)
    monkeypatch.setattr("quorate.analyses.cover.space.WORK_PER_SLICE", 2000)
    for meter in SearchMeter, CoverMeter:
        monkeypatch.setattr(meter, "read", read_one_more_second)

    def run(strategy, options=PRUNES, first="pass", more="", **arguments):
        path = tmp_path / f"ordered_{len(list(tmp_path.glob('*.py')))}.py"
        path.write_text(ORDERED.format(options=options, first=first, more=more))
        return check(find_model(str(path)), strategy=strategy, threads=1, **arguments)

    return run


@STRATEGIES
@pytest.mark.parametrize("first", ["pass", IN_CPYTHON])
def test_a_pass_names_the_capacity_and_has_a_replayed_witness(check_ordered, strategy, first):
    result = check_ordered(strategy, first=first, more=GOAL.format("min(self.sent.values()) == self.top"))
    assert result.exit_code == Exit.HOLDS
    assert result.properties["in_order"].method == "joins"
    assert isinstance(result.verdict, HoldsWithinBounds)
    assert {cut.condition for cut in result.cuts} == {"capacity=2", "self.sent[a] < self.top"}
    # Each node sends four times, and must first make room for two of these on both its links.
    assert len(result.properties["goal"].witness.steps) - 1 >= 3 * (4 + 2 * 2)
    assert result.covering.confirmed > 0
    assert result.symmetry.nodes == ("N",)


@pytest.mark.parametrize("first", ["pass", IN_CPYTHON])
def test_joins_ignore_late(check_ordered, first):
    result = check_ordered("auto", options=f"{PRUNES}, late=9", first=first)
    assert (result.exit_code, result.properties["in_order"].method) == (Exit.HOLDS, "joins")


def test_joins_prove_the_invariants_within_a_capacity_that_overflows(check_ordered):
    result = check_ordered("auto", options="")
    assert result.exit_code == Exit.MODEL_FAULT
    assert result.properties["in_order"].method == "joins"


@STRATEGIES
def test_an_alarm_leaves_the_violation_to_another_engine(check_ordered, strategy):
    result = check_ordered(strategy, options=f"{PRUNES}, loss=True")
    assert result.exit_code == Exit.SAFETY
    assert result.properties["in_order"].method is None


@STRATEGIES
def test_a_false_alarm_is_no_violation(check_ordered, strategy):
    # Joins omit this guard, which alone keeps a duplicate from being sent.
    more = "\n    @action(a=N)\n    def echo(self, a):\n        require(len(self.net) > 99)\n"
    more += "        self.net.send(self.Put(src=a, dst=a, number=0))\n"
    result = check_ordered(strategy, more=more)
    assert result.exit_code == Exit.HOLDS
    assert result.properties["in_order"].method is None


@STRATEGIES
@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"options": ""}, Exit.MODEL_FAULT),
        ({"more": READS.format("len(self.net) < 9")}, Exit.SAFETY),
        ({"more": READS.format("len(repr(len(self.net))) < 2")}, Exit.SAFETY),
        ({"more": GOAL.format("not self.is_sorted")}, Exit.VACUOUS),
    ],
    ids=["overflow", "reader", "reader in CPython", "goal"],
)
def test_what_joins_leave_undecided_still_fails(check_ordered, monkeypatch, strategy, changes, code):
    monkeypatch.setattr(joins, "MAX_WALKING_WORK", 10**8)
    assert check_ordered(strategy, **changes).exit_code == code


@pytest.mark.parametrize(
    "more", [READS.format("len(self.net) < 99"), READS.format("len(repr(len(self.net))) < 3"), LIVENESS]
)
def test_the_invariants_hold_beside_an_undecided_property(check_ordered, more):
    result = check_ordered("auto", more=more, max_states=20_000)
    proved, undecided = result.properties
    assert (proved.method, proved.verdict.name) == ("joins", "holds within bounds")
    assert isinstance(undecided.verdict, Inconclusive)
    assert result.exit_code == Exit.INCONCLUSIVE


BURST = """\
from quorate import *


class Burst(Model):
    N = Node(2, symmetric=False)
    Put = Message(src=N, dst=N)
    net = Network(Put, order="fifo", loss={loss})
    sent = Int(0, 1, init=0)
    got = Int(0, 99, init=0)

    @action
    def put(self):
        require(self.sent == 0 or self.got == 0)
        {first}
        if self.sent == 0:
            self.net.send(self.Put(self.N[0], self.N[1]))
        else:
            for _ in range({count}):
                self.net.send(self.Put(self.N[0], self.N[1]))
        self.sent = 1

    @receive(Put)
    def on_put(self, m):
        self.got = min(self.got + 1, 99)

    @invariant
    def few(self):
        return self.got < 3
"""


@pytest.mark.parametrize("first", ["pass", "assert len(repr(self.got)) == 1"])
@pytest.mark.parametrize(("loss", "count"), [(False, 2), (False, 3), (True, 3)])
def test_joins_do_not_pass_a_send_that_the_capacity_always_prunes(tmp_path, first, loss, count):
    """The other branch of the action sends the same message, and has room."""
    path = tmp_path / "burst.py"
    path.write_text(BURST.format(first=first, loss=loss, count=count))
    with exact_search(find_model(str(path))()) as exact, closing(run_joins(exact)) as space:
        assert space.is_complete
        with pytest.raises(UsageError, match=r"burst\.py:19"):
            space.conclude(None)


RADIO = """
    Lease = Message(k=Bool())
    radio = Network(Lease, {})

    @action(k=Bool())
    def announce(self, k):
        require(min(self.sent.values()) == self.top)
        self.announced = True
        self.radio.send(self.Lease(k))

    announced = Bool(init=False)
"""
LEASE_IS_OUT = READS.format("not self.announced or len(self.radio) > 0")


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("more", "code"),
    [(RADIO.format("capacity=1"), Exit.MODEL_FAULT), (RADIO.format("loss=True") + LEASE_IS_OUT, Exit.SAFETY)],
    ids=["overflow", "loss"],
)
def test_joins_see_the_failures_of_a_default_network_beside_the_queues(check_ordered, more, code):
    assert check_ordered("auto", more=more).exit_code == code


@pytest.mark.never_sampled
def test_a_send_that_only_an_omitted_guard_gives_room_does_not_pass(tmp_path, monkeypatch, check_ordered):
    monkeypatch.setattr(joins, "MAX_WALKING_WORK", 10**8)
    path = tmp_path / "guarded.py"
    # Only a queue with a message passes the guard, and then has no room for two more.
    guard = "require(self.sent == 0 or len(self.net) > 0)"
    source = BURST.format(first=guard, loss=False, count=2).replace("self.got == 0", "self.got < 2")
    path.write_text(source.replace("self.got < 3", "self.got < 50"))
    result = check(find_model(str(path)), strategy="auto", threads=1)
    assert isinstance(result.verdict.why, SendAlwaysPruned)
    assert isinstance(result.properties["few"].verdict, Inconclusive)


def test_code_in_cpython_that_reads_the_network_stops_joins(check_ordered):
    result = check_ordered("auto", first="assert len(repr(len(self.net))) < 2")
    assert result.exit_code == Exit.ASSERTION


FULL_BAG = """\
from quorate import *


class FullBag(Model):
    Put = Message(number=Int(0, {top}))
    net = Network(Put, duplicates=False, capacity=2, when_full="prune")
    is_odd = Bool(init=False)

    @action(number=Int(0, {top}))
    def put(self, number):
        self.net.send(self.Put(number=number))

    @receive(Put)
    def on_put(self, m):
        self.is_odd = m.number % 2 == 1

    @invariant
    def is_boolean(self):
        return self.is_odd in (True, False)
"""


def test_a_network_with_nearly_all_messages_stays_within_the_buffers(tmp_path):
    """Regression: such a network has room for more places than `NetworkJoin.present` has bits."""
    (tmp_path / "full_bag.py").write_text(FULL_BAG.format(top=890))
    with exact_search(find_model(str(tmp_path / "full_bag.py"))()) as exact, closing(run_joins(exact)) as space:
        assert space.is_complete
        space.conclude(None)
