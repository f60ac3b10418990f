"""A proof states its bounds, and either rules out runtime errors, assumes their absence, or reports one."""

import pytest

from quorate import (
    Bag,
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Seq,
    Set,
    Var,
    Version,
    action,
    bounded_check,
    check,
    constraint,
    eventually,
    init,
    invariant,
    prove,
    reachable,
    require,
    within,
)
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.data.errors import Exit, LoadError
from quorate.data.reasons.vacuous import NoInitialState
from quorate.data.verdict import Vacuous
from quorate_reports.commands.prove.text import proof_headline
from quorate_reports.formats.proof_json import proof_result_to_data

pytestmark = pytest.mark.never_sampled


class Lock(Model):
    workers = Param(1, minimum=1)
    Worker = Node(workers)
    inside = Set(Worker, init=set())

    def admit(self):
        require(len(self.inside) == 0)

    @action(w=Worker)
    def enter(self, w):
        require(w not in self.inside)
        self.admit()
        assert len(self.inside) == 0
        self.inside.add(w)

    @action(w=Worker)
    def leave(self, w):
        require(w in self.inside)
        self.inside.discard(w)

    @invariant
    def alone(self):
        return len(self.inside) <= 1


class Asserts(Lock):
    def admit(self):
        pass


class AssertsInLoop(Lock):
    @action
    def audit(self):
        for a in self.Worker:
            assert all(b == a or b not in self.inside for b in self.Worker)


class Overflows(Lock):
    count = Int(0, 1, init=0)
    counted = Map(Lock.Worker, Bool(), init=False)

    @action(w=Lock.Worker)
    def note(self, w):
        require(not self.counted[w])
        self.counted[w] = True
        self.count += 1


class CountOverflows(Lock):
    most = Param(1, minimum=1)
    count = Int(0, most, init=0)
    seen = Set(Lock.Worker, init=set())

    @action(w=Lock.Worker)
    def note(self, w):
        self.seen.add(w)
        self.count = len(self.seen)


class CopyOverflows(Lock):
    small = Param(1, minimum=1)
    large = Param(1, minimum=1)
    source = Set(Int(0, large), init=set())
    target = Set(Int(0, small), init=set())

    @action(value=Int(0, large))
    def put(self, value):
        self.source.add(value)

    @action
    def copy(self):
        self.target = set(self.source)


class QueueOverflows(Lock):
    queue = Seq(Lock.Worker, max_len=1, init=[])

    @action(w=Lock.Worker)
    def wait(self, w):
        require(w not in self.queue)
        self.queue.append(w)


class BagOverflows(Lock):
    waiting = Bag(Lock.Worker, capacity=1, init=[])

    @action(w=Lock.Worker)
    def wait(self, w):
        require(w not in self.waiting)
        self.waiting.add(w)


class FailsWithMany(Lock):
    @action
    def audit(self):
        require(1 // (20 - self.workers) >= 0)


def proved(model, **options):
    return prove(model, workers=1, generalize=False, **options)


def test_proof_rules_out_assertion_failure():
    result = proved(Lock, for_any=["workers"])
    assert (result.unbounded, result.possible_failures, result.bounds) == (("workers",), (), ())
    assert str(result).splitlines()[0] == "✓ alone is proved for any number of workers"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "code"),
    [
        (Asserts, Exit.ASSERTION),
        (AssertsInLoop, Exit.ASSERTION),
        (Overflows, Exit.MODEL_FAULT),
        (QueueOverflows, Exit.MODEL_FAULT),
        (BagOverflows, Exit.MODEL_FAULT),
    ],
)
def test_runtime_error_with_more_workers_is_a_violation(model, code):
    result = proved(model, for_any=["workers"])
    assert (result.exit_code, result.parameters, result.unbounded) == (code, {"workers": 2}, ())
    assert "proved" not in str(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "free"), [(CountOverflows, ["workers", "most"]), (CopyOverflows, ["small", "large"])]
)
def test_parameter_dependent_range_is_a_proof_obligation(model, free):
    assert proved(model, for_any=free).exit_code is Exit.MODEL_FAULT


@pytest.mark.slow
def test_constraint_error_in_initial_state_is_a_load_error():
    class Divides(Lock):
        @constraint
        def ratio(self):
            return 1 // len(self.inside) > 0

    for free in ([], ["workers"]):
        with pytest.raises(LoadError, match="ratio fails in an initial state"):
            proved(Divides, for_any=free)


@pytest.mark.slow
@pytest.mark.parametrize("cause", ["constraint", "init"])
@pytest.mark.parametrize("is_inductive", [True, False])
def test_a_proof_without_an_initial_state_is_vacuous(cause, is_inductive):
    class Empty(Model):
        workers = Param(2, minimum=1)
        Worker = Node(workers)
        inside = Set(Worker, init=set())

        @init
        def start(self):
            require(cause != "init")

        @constraint
        def is_busy(self):
            return cause != "constraint" or len(self.inside) > 0

        @action(w=Worker)
        def enter(self, w):
            require(not is_inductive or not self.inside)
            self.inside.add(w)

        @invariant
        def mutex(self):
            return all(a == b for a in self.inside for b in self.inside)

    assert prove(Empty).verdict == check(Empty).verdict == Vacuous(NoInitialState())


def test_runtime_error_at_fixed_size_is_a_violation():
    assert proved(Asserts(workers=2)).exit_code is Exit.ASSERTION
    alone = proved(Asserts(workers=1))
    assert (alone.properties[0].verdict.name, alone.possible_failures) == ("proved", ())
    assert "proved" not in str(check(Asserts(workers=2))).lower()


@pytest.mark.slow
def test_unconfirmed_runtime_error_qualifies_verdict():
    result = proved(FailsWithMany, for_any=["workers"]).assert_proved()
    assert [(failure.action, failure.kind) for failure in result.possible_failures] == [("audit", "division")]
    assert "alone is proved for any number of workers, assuming no step fails" in str(result)
    assert proof_result_to_data(result, reproduce="")["properties"][0]["proof"]["possible_failures"] == ["division"]


@pytest.mark.slow
def test_lemma_needed_only_by_assertion_is_proved():
    @invariant
    def equal(m):
        return m.a == m.b

    class Pair(Lock):
        a = Bool(init=False)
        b = Bool(init=False)

        @action
        def flip(self):
            assert self.a == self.b
            self.a = not self.a
            self.b = not self.b

    result = proved(Pair, for_any=["workers"], lemmas=[equal])
    assert (result.possible_failures, [lemma.name for lemma in result.lemmas]) == ((), ["equal"])
    assert proved(Pair, for_any=["workers"]).possible_failures


class Ticks(Model):
    most = Bound(3, minimum=1)
    tick = Int(0, most, init=0)
    started = Bool(init=False)

    @action
    def advance(self):
        within(self.tick < self.most)
        self.tick += 1
        self.started = True

    @invariant
    def ticks_after_start(self):
        return self.started or self.tick == 0


class ExpiresAtBound(Ticks):
    @action
    def expire(self):
        require(self.tick > self.most)
        self.started = False


class BoundedStart(Ticks):
    other = Int(0, 3, init=0)

    @init(value=Int(0, 3))
    def begin(self, value):
        within(value < 2)
        self.other = value


class Constrained(Model):
    n = Int(0, 9, init=0)

    @constraint
    def near(self):
        return self.n < 3

    @action(fair="weak")
    def grow(self):
        self.n += 1

    @invariant
    def small(self):
        return self.n < 5

    @eventually
    def grows(self):
        return self.n > 0

    @reachable
    def two(self):
        return self.n == 2


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("model", "free", "restricting"),
    [
        (Ticks, ["most"], ()),
        (Ticks, [], ("self.tick < self.most",)),
        (BoundedStart, ["most"], ("value < 2",)),
        (ExpiresAtBound, ["most"], ("self.tick < self.most",)),
        (Constrained, [], ("near",)),
    ],
)
def test_bound_restricts_proof_unless_its_parameter_lifts_it(model, free, restricting):
    result = proved(model, for_any=free)
    assert result.properties[0].proof.bounds == restricting
    assert tuple(bound.condition for bound in result.bounds if not bound.lifted_by) == restricting
    assert all(bound.condition in str(result) for bound in result.bounds)
    if result:
        assert ("within the bounds" in proof_headline(result)) == bool(restricting)


def test_bmc_reports_bounds_of_its_proofs():
    assert bounded_check(Constrained, max_depth=2).properties["small"].proof.bounds == ("near",)


def test_bmc_reports_error_in_constraint():
    class Divides(Constrained):
        def near(self):
            return 6 // (2 - self.n) > 0

    assert bounded_check(Divides, max_depth=4).exit_code is Exit.MODEL_FAULT


def test_lemma_atoms_include_helper_used_in_branch_condition():
    class Tally(Lock):
        acks = Set(Lock.Worker, init=set())
        denials = Set(Lock.Worker, init=set())

        def majority(self, some):
            return 2 * len(some) > len(self.Worker)

        @action(w=Lock.Worker)
        def ack(self, w):
            if not self.majority(self.acks):
                self.acks.add(w)

    texts = {phrase.text for phrase in extract_templates(Tally())}
    assert {f"2 * len(m.{name}) > len(m.Worker)" for name in ("acks", "denials")} <= texts


@pytest.mark.parametrize(("extreme", "is_true"), [("least", True), ("greatest", False)])
def test_min_and_max_with_default_none_are_encoded(extreme, is_true):
    class Smallest(Model):
        seen = Set(Int(0, 3), init=set())
        best = Var(Option(Int(0, 3)), init=None)

        @action(value=Int(0, 3))
        def add(self, value):
            self.seen.add(value)
            if self.best is None or value < self.best:
                self.best = value

        @invariant
        def least(self):
            return self.best == min(self.seen, default=None)

        @invariant
        def greatest(self):
            return self.best == max(self.seen, default=None)

    assert proved(Smallest, properties=[extreme]).exit_code is (Exit.HOLDS if is_true else Exit.SAFETY)


def test_skipped_properties_are_named():
    assert "Skipped, use `quorate check`: grows (liveness); two (reachability)" in str(proved(Constrained))
    assert proved(Constrained, properties=["small"]).skipped == ()


class Terms(Lock):
    Term = Version(3)
    term = Map(Lock.Worker, Term, init=0)

    @action(w=Lock.Worker)
    def begin(self, w):
        self.term[w] = self.Term.new()


def test_version_variable_is_rejected_at_its_declaration():
    with pytest.raises(LoadError) as refusal:
        proved(Terms, for_any=["workers"])
    assert [error.span.source_line().split()[0] for error in refusal.value.diagnostics] == ["term"]


class SendsLists(Lock):
    length = Param(2, minimum=1)
    Batch = Message(items=Seq(Bool(), length))
    network = Network(Batch)

    @action
    def send(self):
        self.network.send(self.Batch([True]))


class SendsLongLists(SendsLists):
    def send(self):
        self.network.send(self.Batch([True, True]))


@pytest.mark.slow
@pytest.mark.parametrize(("model", "may_fail"), [(SendsLists, False), (SendsLongLists, True)])
def test_a_network_without_a_capacity_can_overflow_only_within_a_message(model, may_fail):
    result = proved(model, for_any=["workers", "length"])
    assert result.unbounded
    assert bool(result.possible_failures) == may_fail
