"""A proof claims only the sizes that it covers, and validation at large sizes notices when it claims more.

Each model here is wrong, or does not load, only at sizes that no search reaches. Its docstring names the first.
"""

import re

import pytest
from validating import skip_validation

import quorate
from quorate import (
    Assume,
    Bool,
    Bound,
    History,
    Int,
    Map,
    Model,
    Node,
    Param,
    Random,
    Record,
    Seq,
    Set,
    Var,
    action,
    init,
    invariant,
    require,
    within,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import parametric_model, prover
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.data.proof_scope import ParameterRange, ProofScope
from quorate.data.reasons.unproved import PossibleCti
from quorate.host.deadline import Deadline
from quorate.language.types import SeqType, Type
from quorate_reports.text.proof_scope import format_full_scope

pytestmark = pytest.mark.never_sampled

FIFTY = 50


def attempt(model):
    build = ModelBuild(model).with_history()
    return prover.prove_parameterized(
        build, model._meta.model_properties(), model._meta.model_lemmas(), ["k"], ProofOptions(query_time=2), Deadline()
    ).validated()


def is_proved_outright(model):
    result = attempt(model)
    return bool(result.goals) and not result.assumptions.failures and not result.assumptions.scope.is_restricted


class Log(Model):
    k = Param(3, minimum=1)
    log = Seq(Int(0, 0), k, init=())

    @action
    def push(self):
        require(len(self.log) < self.k)
        self.log.append(0)


class Member(Log):
    """Violated with k=1025."""

    Size = Int(0, 1024)

    @invariant
    def fits(self):
        return len(self.log) in self.Size


class Stored(Log):
    """`push` fails with k=1025."""

    size = Int(0, 1024, init=0)

    def push(self):
        super().push()
        self.size = len(self.log)

    @invariant
    def fits(self):
        return self.size == len(self.log)


class Copied(Log):
    """Violated with k=4097."""

    Size = Int(0, 4096)

    @invariant
    def fits(self):
        return len([entry + 1 for entry in self.log]) in self.Size


class Tail(Log):
    """Violated with k=4097."""

    Size = Int(0, 4095)

    @invariant
    def fits(self):
        return len(self.log[1:]) in self.Size


class Shorter(Log):
    """Violated with k=10."""

    Short = Seq(Int(0, 0), Log.k // 2 + 4)

    @invariant
    def fits(self):
        return self.log in self.Short


class Boxed(Log):
    """`fits` cannot be evaluated with k=10."""

    Box = Record(items=Seq(Int(0, 0), Log.k // 2 + 4))

    @invariant
    def fits(self):
        return len(self.Box(items=self.log).items) >= 0


class Joining(Model):
    k = Param(3, minimum=1)
    N = Node(k)
    up = Set(N, init=set())

    @action(i=N)
    def join(self, i):
        self.up.add(i)


class Teams(Joining):
    """Violated with k=10."""

    Team = Set(Joining.N, capacity=9)

    @invariant
    def small(self):
        return self.up in self.Team


class Crowd(Joining):
    """Violated with k=4097."""

    Size = Int(0, 4096)

    @invariant
    def small(self):
        return len(self.up) in self.Size


class Seats(Model):
    """`start` fails with k=10."""

    k = Param(3, minimum=1)
    N = Node(k)
    up = Set(N, init=...)
    count = Int(0, 9, init=...)

    @init(x=Set(N))
    def start(self, x):
        self.up = x
        self.count = len(x)

    @action(i=N)
    def leave(self, i):
        self.up.discard(i)

    @invariant
    def small(self):
        return len(self.up) <= 9


class FullAtOnce(Joining):
    """`start` exceeds a capacity with k=10."""

    team = Set(Joining.N, capacity=9, init=...)

    @init
    def start(self):
        self.team = set(self.N)

    @invariant
    def included(self):
        return self.up <= self.team


class LongKey(Log):
    """`push` fails with k=10."""

    seen = Map(Seq(Int(0, 0), Log.k // 2 + 4), Bool(), init=False)

    def push(self):
        super().push()
        self.seen[self.log] = True

    @invariant
    def short(self):
        return len(self.log) <= self.k


class Halved(Log):
    """Violated with k=100."""

    half = Log.k / 2

    @invariant
    def differs(self):
        return self.half != FIFTY


class Unassigned(Log):
    """`start` leaves an entry unassigned with k=11."""

    Slot = Int(1, Log.k)
    full = Map(Slot, Bool(), init=...)

    @init
    def start(self):
        for slot in self.Slot:
            if slot <= 10:
                self.full[slot] = False

    @invariant
    def short(self):
        return len(self.log) <= self.k


class Quartic(Log):
    """`push` fails with k=60,000."""

    quotient = Int(0, 2, init=0)

    def push(self):
        self.quotient = self.k * self.k * self.k * self.k // 2305843009213693952

    @invariant
    def short(self):
        return len(self.log) <= self.k


class Small(Joining):
    @invariant
    def small(self):
        return len(self.up) <= 9


class Spare(Small):
    """Does not load with k=10."""

    spare = Int(0, 9 - Joining.k, init=0)


class Counted(Small):
    """Does not load with k=10."""

    total = Int(0, 9, init=Joining.k)


class SpareHistory(Small):
    """Violated with k=10, where only its history does not load."""

    spare = History(Int(0, 9 - Joining.k, init=0))


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("model", "obstacle"),
    [
        (Teams, "refused: cannot test whether a value of Set(N) is in"),
        (Member, "push breaks fits"),
        (Stored, "push may fail: range"),
        (Copied, "push breaks fits"),
        (Tail, "push breaks fits"),
        (Shorter, "refused: cannot test whether a value of Seq"),
        (Boxed, "push breaks fits"),
        (Crowd, "join breaks small"),
        (Seats, "start may fail: range"),
        (FullAtOnce, "join breaks included"),
        (Spare, "k is at most 9"),
        (Counted, "k is at most 9"),
        (SpareHistory, "refused: cannot encode spare: this history variable is valid only if 1 <= k <= 9"),
        (LongKey, "refused: cannot encode push: unsupported access to a map"),
        (Halved, "refused: cannot encode k / 2"),
        (Unassigned, "start may fail: unassigned"),
        (Quartic, "push may fail: range"),
    ],
)
def test_a_claim_that_fails_only_at_a_large_size_is_not_proved_outright(model, obstacle):
    """The prover must name the obstacle. A timeout or an unrelated refusal would hide a wrong encoding."""
    result = attempt(model)
    obstacles = [f"refused: {diagnostic.message}" for diagnostic in result.unsupported]
    obstacles += [f"{gap.action} breaks {gap.property}" for gap in result.gaps if gap.why == PossibleCti()]
    assert bool(result.goals) != bool(obstacles)
    obstacles += [f"{failure.action} may fail: {failure.kind}" for failure in result.assumptions.failures]
    obstacles += [f"k is at most {free.maximum}" for free in result.assumptions.scope.free if free.is_restricted]
    assert any(text.startswith(obstacle) for text in obstacles), obstacles


@pytest.mark.parametrize("model", [Spare, Counted])
def test_an_invalid_declaration_restricts_the_scope(model):
    [goal] = attempt(model).goals
    assert goal.proof.scope.free == (ParameterRange("k", 1, 9, is_node_count=True, is_restricted=True),)
    assert not goal.proof.for_any


@pytest.mark.slow
def test_a_history_variable_cannot_restrict_the_scope():
    assert quorate.prove(SpareHistory, unbounded=["k"], workers=1, generalize=False).exit_code == Exit.INCONCLUSIVE


class FiveNodes(Model):
    N = Node(5)
    up = Set(N, init=set())

    @action(i=N)
    def join(self, i):
        self.up.add(i)


class ThreeNodes(FiveNodes):
    N = Node(3)

    @invariant
    def fits(self):
        return len(self.up) <= len(self.N)


@pytest.mark.slow
def test_a_hidden_node_type_of_another_size_is_refused():
    with pytest.raises(quorate.LoadError, match="Q029"):
        quorate.prove(ThreeNodes, for_any=["N"], workers=1, generalize=False)


class Bounded(Model):
    k = Bound(3, minimum=1)
    used = Int(0, k + 1, init=0)

    @action(is_lost=Random(Bool(), {True: k / 10}))
    def take(self, is_lost):
        within(self.used < self.k)
        self.used += 1


class Unrestricted(Bounded):
    Unused = Int(0, 100)

    @invariant
    def safe(self):
        return self.used != -1


class RangesOverTheBound(Bounded):
    Slot = Int(0, Bounded.k)

    @invariant
    def safe(self):
        return any(slot >= self.used for slot in self.Slot)


class StoresTheBound(Bounded):
    Limits = Record(most=Int(0, Bounded.k))
    limits = Var(Limits, init=Limits(most=Bounded.k))

    @invariant
    def safe(self):
        return self.limits.most >= 1


class CannotGrow(Bounded):
    Spare = Int(0, 9 - Bounded.k)

    @invariant
    def safe(self):
        return self.used <= 9


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", [Unrestricted, RangesOverTheBound, StoresTheBound, CannotGrow])
def test_a_bound_is_an_assumption_if_the_proof_can_depend_on_its_limit(model):
    [goal] = attempt(model).goals
    assert goal.proof.bounds == (() if model is Unrestricted else ("self.used < self.k",))


class Related(Model):
    k = Param(3, minimum=0)
    spare = Param(1, minimum=0)
    used = Map(Int(1, k), Int(0, k - spare), init=0)

    @action(i=Int(1, k))
    def use(self, i):
        self.used[i] = self.k - self.spare

    @invariant
    def bounded(self):
        return all(self.used[i] <= self.k for i in self.used)


@pytest.mark.slow
def test_a_relation_between_parameters_is_part_of_the_scope():
    both = quorate.prove(Related, unbounded=["k", "spare"], workers=1, generalize=False)
    assert (both.scope.conditions, both.unbounded) == (("0 <= k - spare",), ())
    one = quorate.prove(Related, unbounded=["spare"], workers=1, generalize=False).scope
    assert (one.restrictions, one.fixed) == (("0 <= spare <= 3",), (("k", 3),))


@pytest.mark.parametrize(
    ("scope", "text"),
    [
        (ProofScope(fixed=(("servers", 3),)), "for runs of any length"),
        (ProofScope((ParameterRange("rounds", 1, None),), (("servers", 3),)), "for any rounds with servers=3"),
        (ProofScope((ParameterRange("nodes", 1, 9, True, True),)), "for 1 to 9 nodes"),
        (ProofScope((ParameterRange("Worker", 5, None, True, True),)), "for 5 or more workers"),
        (ProofScope((ParameterRange("N", 1, None, True),)), "for any number of N nodes"),
        (ProofScope((ParameterRange("n", 1, None, True),)), "for any n"),
        (ProofScope((ParameterRange("num_servers", 1, None, True),)), "for any number of servers"),
    ],
)
def test_scope_wording(scope, text):
    assert format_full_scope(scope) == text


# -- faults of version 1.0.0, planted again


def assume_a_length(monkeypatch):
    build_type = parametric_model.ParametricResolver._build_type

    def with_placeholder(self, declaration):
        kind = build_type(self, declaration)
        return SeqType(kind.element, 1024) if isinstance(kind, SeqType) else kind

    monkeypatch.setattr(parametric_model.ParametricResolver, "_build_type", with_placeholder)
    monkeypatch.setattr("quorate.analyses.prove.parameterized.statements.UNBOUNDED", 1024)


def assume_a_node_count(monkeypatch):
    monkeypatch.setattr(parametric_model, "UNBOUNDED", 4096)


def drop_capacities(monkeypatch):
    monkeypatch.setattr(Type, "has_unenforced_capacity", False)


def skip_initial_obligations(monkeypatch):
    monkeypatch.setattr(ParameterizedSolver, "initial_failures", lambda self, seconds: iter(()))


def hide_conditions(monkeypatch):
    monkeypatch.setattr(prover, "derive_scope", lambda *_: ProofScope((ParameterRange("k", 1, None),)))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "plant", "message"),
    [
        (Member, assume_a_length, "k=1025.*fits is False"),
        (Stored, assume_a_length, "k=1025.*fails in Python"),
        (Crowd, assume_a_node_count, "k=4097.*small is False"),
        (Teams, drop_capacities, "k=10.*small is False"),
        (Seats, skip_initial_obligations, "k=10.*@init start fails"),
        (Spare, hide_conditions, "does not load"),
        (Counted, hide_conditions, "does not load"),
    ],
)
def test_validation_alone_catches_a_planted_size_fault(model, plant, message, monkeypatch):
    plant(monkeypatch)
    result = attempt(model)
    assert not result.goals
    assert re.search(message, result.mistranslation.detail)
    skip_validation(monkeypatch)
    assert is_proved_outright(model)


class PairOfMarks(Model):
    N = Node(2)
    marked = Map(N, Bool(), init=False)

    @action(i=N)
    def mark(self, i):
        self.marked[i] = True


class HidesNodeType(PairOfMarks):
    """False for one node and a threshold of 50. Regression: both types named N shared a sort, which has two nodes."""

    nodes = Param(2)
    threshold = Param(0)
    N = Node(nodes)

    @invariant
    def has_two_nodes(self):
        return self.threshold < 50 or any(i != j for i in self.N for j in self.N)


def test_two_node_types_of_one_name_have_no_parameterized_proof():
    with pytest.raises(quorate.LoadError, match="Q029"):
        quorate.check(HidesNodeType(nodes=1, threshold=50))
    result = quorate.prove(HidesNodeType, unbounded=["nodes", "threshold"], workers=1, generalize=False)
    assert not result
    assert "two node types" in result.refused[0].message


class UpToNine(Log):
    """Violated with k=10, which cannot be set."""

    k = Param(3, minimum=1, maximum=9)

    @invariant
    def short(self):
        return len(self.log) <= 9


class AssumedUpToNine(UpToNine):
    small = Assume(9, at_least=UpToNine.k)


@pytest.mark.slow
def test_a_proof_assumes_an_upper_limit_only_if_its_scope_names_it():
    """A `maximum` is not part of the scope, so a proof must not rely on it."""
    assert not attempt(UpToNine()).goals
    assumed = attempt(AssumedUpToNine())
    assert assumed.goals
    assert assumed.assumptions.scope.restrictions == ("1 <= k <= 9",)
