"""The parameterized encoder proves no false claim, and validation catches it if it does."""

import re
from enum import Enum

import pytest
from encoder_models import Accounts
from validating import skip_validation, validate_fully

import quorate
from quorate import (
    Bag,
    Bool,
    Int,
    Map,
    Model,
    Node,
    Option,
    Param,
    Record,
    Seq,
    Set,
    action,
    init,
    invariant,
    require,
    step_invariant,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import (
    cardinality,
    loops,
    prover,
    refusals,
    scalar_encodings,
    statements,
    sum_abstraction,
)
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation.validate import list_subjects, validate_encoding
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError
from quorate.data.verdict import Proved
from quorate.host import deadline
from quorate.host.deadline import Deadline
from quorate.language.types import SeqType
from quorate.smt.terms import int_lt

pytestmark = pytest.mark.never_sampled


def attempt(model):
    return prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), ["nodes"], ProofOptions(query_time=2), Deadline()
    ).validated()


def validated(model):
    asker = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    assert not any(asker.step_errors())
    goals = range(len(asker.properties))
    assert not any(map(asker.property_error, goals))
    return validate_fully(asker, model(), goals).counts


class Nodes(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)


class Rounds(Nodes):
    """Violated with 5 nodes."""

    asked = Seq(Set(Nodes.N), 1, init=[set()])

    @action
    def ask_everybody(self):
        for n in self.N:
            self.asked[0].add(n)

    @invariant
    def at_most_four(self):
        return all(len(group) <= 4 for group in self.asked)


class Switches(Nodes):
    on = Map(Nodes.N, Bool(), init=False)

    @action(n=Nodes.N)
    def switch(self, n):
        self.on[n] = not self.on[n]


class Power(Switches):
    """Violated with 5 nodes."""

    @invariant
    def fits(self):
        return sum(2 * int(self.on[n]) for n in self.N) <= self.nodes + 4


class Coin(Enum):
    PENNY = 1
    DIME = 2


class Purse(Nodes):
    """Violated by three equal coins."""

    coins = Bag(Coin, 3, init=())
    counted = Int(0, 3, init=0)

    @action(coin=Coin)
    def earn(self, coin):
        self.coins.add(coin)

    @action
    def count(self):
        self.counted = 0
        for _ in self.coins:
            self.counted += 1

    @invariant
    def at_most_two(self):
        return self.counted <= 2


class Widened(Nodes):
    """Violated at once: 3 is not in Small."""

    Small = Int(0, 1)
    numbers = Set(Int(0, 3), init={3})

    @action
    def reset(self):
        self.numbers = set(self.Small)

    @invariant
    def has_three(self):
        return 3 in self.numbers


class NamedLikeALabel(Nodes):
    """Violated at once."""

    hypothesis0 = Bool(init=False)
    done = Bool(init=False)

    @action
    def finish(self):
        require(not self.hypothesis0)
        self.done = True

    @invariant
    def never_done(self):
        return not self.done


@pytest.mark.slow
@pytest.mark.parametrize("model", [Rounds, Power, Purse, Widened, NamedLikeALabel])
def test_a_false_claim_is_not_proved(model):
    assert not attempt(model).goals


def drop_factor(monkeypatch):
    summed_over = cardinality.CountExpr.summed_over
    monkeypatch.setattr(
        cardinality.CountExpr,
        "summed_over",
        lambda self, *domain: summed_over(cardinality.CountExpr(self.groups, self.offset), *domain),
    )


def skip_sequences(monkeypatch):
    def gathered(variables, kind, before, turn):
        return before if isinstance(kind, SeqType) else loops.merge_set_adds(variables, kind, before, turn)

    monkeypatch.setattr(statements, "merge_set_adds", gathered)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("model", "plant", "message"),
    [
        (Power, drop_factor, "fits is False, but its encoding is True"),
        (Rounds, skip_sequences, "gives asked a different"),
    ],
)
def test_validation_alone_catches_a_planted_bug(model, plant, message, monkeypatch):
    plant(monkeypatch)
    result = attempt(model)
    assert not result.goals
    assert re.search(message, result.mistranslation.detail)
    skip_validation(monkeypatch)
    assert attempt(model).goals


def test_validation_catches_a_false_axiom(monkeypatch):
    def describe(self, total):
        self.theory.add_axiom(int_lt(total.constant, 3), total.constant.decl())

    monkeypatch.setattr(sum_abstraction.SumAbstraction, "_add_bound_axioms", describe)
    with pytest.raises(InternalError, match="the axiom"):
        validated(Power)


def test_validation_catches_a_wrong_initial_value(monkeypatch):
    monkeypatch.setattr(scalar_encodings.FirstOrderBool, "initial", lambda self, value: True)
    with pytest.raises(InternalError, match="the initial condition gives on a different value"):
        validated(Power)


class Overflows(Nodes):
    count = Int(0, 1, init=0)

    @action
    def increment(self):
        self.count += 1


def test_validation_catches_a_failure_missing_from_the_encoding(monkeypatch):
    assert validated(Overflows)["failures"]
    monkeypatch.setattr(statements.ParameterizedExecutor, "fail_if", lambda self, condition, site: None)
    with pytest.raises(InternalError, match="fails in Python, but not in the encoding"):
        validated(Overflows)


class Safe(Nodes):
    code = Map(Nodes.N, Int(0, 999), init=...)
    is_open = Bool(init=False)

    @init(first=Int(0, 3))
    def begin(self, first):
        self.code = {n: first for n in self.N}  # noqa: C420 - the modelling language has no dict.fromkeys

    @action(n=Nodes.N, guess=Int(0, 999))
    def unlock(self, n, guess):
        require(guess == 271 and self.code[n] == guess + 43)
        self.is_open = True

    @step_invariant
    def stays_open(old, new):  # noqa: N805 - a step invariant takes two states
        return new.is_open or not old.is_open


def test_validation_reaches_an_action_that_random_states_do_not_enable():
    checked = validated(Safe)
    assert min(checked["action unlock"], checked["initial states"], checked["property stays_open"]) >= 1


class Leaders(Switches):
    def switch(self, n):
        require(not any(self.on[k] for k in self.N))
        self.on[n] = True

    @invariant
    def one_leader(self):
        leaders = [n for n in self.N if self.on[n]]
        return all(a == b for a in leaders for b in leaders) and len(leaders) <= 1


class LastLeader(Leaders):
    def one_leader(self):
        leaders = [n for n in self.N if self.on[n]]
        return len(leaders) == 0 or self.on[leaders[-1]]


def test_a_filtered_list_supports_iteration_but_not_indexing():
    assert [goal.name for goal in attempt(Leaders).goals] == ["one_leader"]
    [refusal] = attempt(LastLeader).unsupported
    assert refusal.hint == refusals.LIST_POSITION.hint


class Graph(Nodes):
    edges = Map(Nodes.N, Set(Nodes.N), init=set())

    @action(a=Nodes.N, b=Nodes.N)
    def link(self, a, b):
        self.edges[a].add(b)

    @invariant
    def as_many_sources_as_targets(self):
        sources = sum(1 for a in self.N if any(b in self.edges[a] for b in self.N))
        targets = sum(1 for a in self.N if any(a in self.edges[b] for b in self.N))
        return sources == targets

    @invariant
    def as_high_a_source_as_a_target(self):
        source = max((k for k in range(3) if any(self.is_arc(k, j) for j in range(3))), default=0)
        target = max((k for k in range(3) if any(self.is_arc(j, k) for j in range(3))), default=0)
        return source == target

    def is_arc(self, start, end):
        return start == end + 1


def test_definitions_that_print_alike_get_different_symbols():
    """Regression: a symbol was named after the text of its definition, in which a free and a bound variable looked the
    same. Both counts, or both maxima, were one constant, and z3 proved them equal."""
    solver = ParameterizedSolver(ModelBuild(Graph), Graph._meta.model_properties(), ["nodes"])
    solver.hypothesis(0)
    solver.hypothesis(1)
    assert len(solver.theory.sums.by_name) == 2
    assert len({function.name() for _, function in solver.theory.skolem_definitions()}) == 2


class Highest(Nodes):
    level = Map(Nodes.N, Int(0, 2), init=0)
    top = Option(Int(0, 2), init=None)

    @action(n=Nodes.N)
    def rise(self, n):
        self.level[n] = 2
        self.top = max((self.level[k] for k in self.N if self.level[k] > 0), default=None)

    @invariant
    def top_is_two(self):
        return self.top is None or self.top == 2


@pytest.mark.parametrize("for_any", [(), ("nodes",)])
def test_max_with_default_none_is_supported_in_proofs(for_any):
    assert isinstance(quorate.prove(Highest, for_any=for_any, workers=1, generalize=False).verdict, Proved)


class Levels(Nodes):
    Level = Int(0, Nodes.nodes)
    levels = Set(Level, init=set())

    @action
    def fill(self):
        self.levels = set(self.Level)

    @invariant
    def all_or_nothing(self):
        return all(0 in self.levels for _ in self.levels)


class CountsPairs(Levels):
    Pair = Record(node=Nodes.N, level=Levels.Level)

    def all_or_nothing(self):
        return len(self.levels) <= len(self.Pair)


def test_model_that_needs_concrete_sizes_is_refused_without_an_error():
    assert attempt(Levels).goals
    [refusal] = attempt(CountsPairs).unsupported
    assert "number of values of Pair" in refusal.message


@pytest.mark.slow
def test_violation_that_needs_five_nodes_is_found():
    result = quorate.prove(Power, for_any=["nodes"], generalize=False)
    assert (result.verdict.name, result.parameters["nodes"]) == ("violated", 5)


class Copies(Nodes):
    """`save` would exceed the length of `saved` in an unreachable state."""

    size = Param(2, minimum=1)
    log = Seq(Nodes.N, size + 1, init=())
    saved = Seq(Nodes.N, size, init=())
    group = Set(Nodes.N, init=set())
    few = Set(Nodes.N, capacity=1, init=set())

    @action
    def save(self):
        self.saved = list(self.log)

    @action(n=Nodes.N)
    def insert(self, n):
        self.log.insert(0, n)

    @action
    def unite(self):
        self.few |= self.group


class Auction(Nodes):
    Bid = Record(bidder=Nodes.N, price=Int(0, 500), is_urgent=Bool())
    bids = Set(Bid, capacity=2, init=set())
    price = Int(0, 500, init=0)

    @action
    def close(self):
        require(self.bids)
        self.price = max(self.bids, key=lambda bid: bid.price).price


@pytest.mark.slow
@pytest.mark.parametrize("model", [Copies, Auction])
def test_a_full_collection_or_a_tie_is_no_mismatch(model):
    solver = ParameterizedSolver(ModelBuild(model), [], list(model._meta.parameters()))
    assert not any(solver.step_errors())
    assert validate_fully(solver, model(), []).uncompared() == ()


def test_an_expired_deadline_is_not_taken_for_the_limit_on_work():
    """The subject would be stored as too large."""

    def interrupted():
        if isinstance(deadline._ACTIVE_DEADLINE.get(), deadline.WorkLimit):
            raise deadline.DeadlineExceeded
        return False

    solver = ParameterizedSolver(ModelBuild(Accounts), [], ["nodes"])
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(deadline, "STEPS_PER_POLL", 1)
        with pytest.raises(deadline.DeadlineExceeded):
            validate_encoding(solver, ModelBuild(Accounts), list_subjects(solver, []), interrupted=interrupted)
