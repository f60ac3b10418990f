"""The second induction withdraws proofs that rest on a faulty axiom, Skolemization or Houdini loop, and no others."""

import pytest
from broken_twins import twin_faults, twins
from encoder_faults import fault

from quorate import (
    Assume,
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    constraint,
    init,
    invariant,
    receive,
    require,
    step_invariant,
)
from quorate.analyses.prove.goals import select_goals
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import instantiation_hints
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation import second_induction
from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.evaluator import SampleUndecided
from quorate.analyses.prove.parameterized.validation.proof_terms import ProofTerms
from quorate.analyses.prove.parameterized.validation.rounds import SamplingRounds
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom
from quorate.analyses.prove.parameterized.validation.second_induction import INDUCTION_BUDGET, SecondInduction
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch, PropertySubject
from quorate.compiler.build import ModelBuild
from quorate.data.validation import InductionReach
from quorate.host.cache import ResultStore
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

TWINS = list(twins(5))


def prove(model, free=None, **build_options):
    build = ModelBuild(model, **build_options).with_history()
    selection = select_goals(build.model, None, None, ())
    free = list(build.model._meta.parameters()) if free is None else free
    return prove_parameterized(
        build, selection.goals, selection.candidates, free, ProofOptions(query_time=10), Deadline()
    ).validated()


def check_again(model, budget=INDUCTION_BUDGET, interrupted=lambda: False, grow=None):
    """Run only the second induction, as if all invariants and lemmas had been proved."""
    build = ModelBuild(model).with_history()
    free = [name for name, parameter in build.model._meta.parameters().items() if parameter.choices is None]
    solver = ParameterizedSolver(build, select_goals(build.model, None, None, ()).candidates, free)
    comparison = PythonComparison(ProofTerms(solver), BiasedRandom(0), interrupted)
    goals = [PropertySubject(index, code) for index, code in enumerate(solver.system.properties)]
    return SecondInduction(comparison, goals, budget).run(build, free if grow is None else grow)


def disable(monkeypatch, owner, *methods):
    for method in methods:
        monkeypatch.setattr(owner, method, lambda *_: None)


@pytest.fixture
def plant(monkeypatch):
    """Return a function that plants a twin's fault and returns the twin. Skolemized claims outlive a proof."""

    def plant_fault(name, broken_from):
        twin_faults(broken_from)[name].plant(monkeypatch)
        instantiation_hints._skolemize_one.cache_clear()
        return twins(broken_from)[name]

    yield plant_fault
    instantiation_hints._skolemize_one.cache_clear()


# -- planted faults


@pytest.mark.slow
@pytest.mark.parametrize("broken_from", [5, 7])
@pytest.mark.parametrize("name", TWINS)
def test_a_planted_fault_is_caught_without_samples(name, broken_from, plant, monkeypatch):
    """Most of these false proofs passed the comparison of formulas, and the samples of the axioms."""
    disable(monkeypatch, SamplingRounds, "run", "sample_query_axioms")
    result = prove(plant(name, broken_from))
    assert not result.goals
    assert result.mistranslation.subject.startswith(("the base case of", "the inductive step of"))


@pytest.mark.full
@pytest.mark.parametrize("broken_from", [5, 7])
@pytest.mark.parametrize("name", TWINS)
def test_without_its_fault_a_twin_is_just_not_proved(name, broken_from):
    result = prove(twins(broken_from)[name])
    assert result.mistranslation is None
    assert "goal" not in [goal.name for goal in result.goals]
    assert result.gaps


class Tallied(Model):
    n = Param(3)
    N = Node(n)
    yes = Set(N, init=set())
    votes = Int(0, n, init=0)

    @action(i=N)
    def vote(self, i):
        require(i not in self.yes)
        self.yes.add(i)
        self.votes += 1

    @invariant
    def tallied(self):
        return self.votes == len(self.yes)


class Quorum(Tallied):
    @invariant
    def has_quorum(self):
        return 2 * self.votes <= self.n or 2 * len(self.yes) > self.n


class Majority(Tallied):
    voters = Set(Tallied.N, init=set())

    @invariant
    def majority_has_voted(self):
        return 2 * len(self.yes & self.voters) <= len(self.voters) or bool(self.yes)


QUERY_AXIOM_FAULTS = [
    (Quorum, twin_faults(5)["Tally"]),
    (
        Majority,
        fault("a tie counts", "majorities", "count_to_term(theory, a)))", "count_to_term(theory, a) + 1))", on=""),
    ),
    (
        Tallied,
        fault(
            "sums are strictly monotonic", "sum_abstraction", "lo.constant <= hi.c", "lo.constant + 2 <= hi.c", on=""
        ),
    ),
]


@pytest.mark.slow
@pytest.mark.parametrize(("model", "planted"), QUERY_AXIOM_FAULTS, ids=["quorum", "majority", "two sums"])
def test_samples_catch_a_fault_in_an_axiom_that_only_queries_need(model, planted, monkeypatch):
    """Validation saw neither the axioms that are built on demand, nor those that a worker process generates."""
    assert len(prove(model).goals) == len(model._meta.model_properties())
    planted.plant(monkeypatch)
    disable(monkeypatch, SamplingRounds, "run")
    assert prove(model).mistranslation.subject == "the axioms"


# -- sound proofs and the reported size


class Members(Model):
    n = Param(3)
    N = Node(n)
    joined = Set(N, init=set())
    ready = Set(N, init=set())

    @action(i=N)
    def join(self, i):
        self.joined.add(i)

    @action(i=N)
    def get_ready(self, i):
        require(i in self.joined)
        self.ready.add(i)

    @invariant
    def ready_have_joined(self):
        return self.ready <= self.joined

    @step_invariant
    def nobody_leaves(self, new):
        return self.joined <= new.joined


class AtMostFive(Members):
    limit = Param(5, minimum=5, maximum=5)
    fits = Assume(limit + 1, greater_than=Members.n)


class AtMostThree(Members):
    small = Int(0, 3, init=Members.n)


class TwoNodeTypes(Members):
    keys = Param(3)
    Key = Node(keys)


class ManyStarts(Members):
    @init(first=Set(Members.N))
    def start(self, first):
        self.joined = first


class RareStart(Members):
    """Enumeration would not reach the only initial state of seven nodes."""

    @init(views=Map(Members.N, Set(Members.N)))
    def start(self, views):
        require(all(len(views[i]) == self.n for i in self.N))


class OddStart(Members):
    x = Int(0, 9, init=1)

    @init(odd=(1, 5, 9), first=Set(Members.N))
    def start(self, odd, first):
        self.x = odd
        self.joined = first

    @invariant
    def is_odd(self):
        return self.x % 2 == 1


class Constrained(Members):
    @constraint
    def few(self):
        return len(self.joined) <= 2


class Counter(Model):
    top = Param(3)
    x = Int(0, top, init=0)
    y = Int(0, top, init=0)

    @action
    def step(self):
        # This fails at the top, which the proof assumes away.
        self.x += 1
        self.y += 1

    @invariant
    def equal(self):
        return self.x == self.y


class OddCluster(Model):
    f = Param(1)
    N = Node(2 * f + 1)
    up = Set(N, init=set())

    @action(i=N)
    def start(self, i):
        self.up.add(i)

    @step_invariant
    def stays_up(self, new):
        return self.up <= new.up


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "instance", "nodes"),
    [
        (Members, Members(n=7), 7),
        (Constrained, Constrained(n=7), 7),
        (TwoNodeTypes, TwoNodeTypes(n=7, keys=2), 7),
        (AtMostFive, AtMostFive(n=5), 5),
        (AtMostThree, AtMostThree(n=3), 3),
        (Counter, Counter(top=7), 0),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_the_largest_instance_in_the_scope_is_reported(model, instance, nodes):
    result = prove(model)
    assert len(result.goals) == len(select_goals(model(), None, None, ()).goals)
    assert result.assumptions.validation.second_induction == InductionReach(str(instance), nodes, True)


@pytest.mark.slow
def test_a_fixed_number_of_nodes_does_not_grow():
    reach = prove(TwoNodeTypes, free=["keys"]).assumptions.validation.second_induction
    assert reach.instance == str(TwoNodeTypes(n=3, keys=7))


@pytest.mark.slow
def test_the_size_counts_nodes_and_not_the_parameter():
    reach = check_again(OddCluster)
    assert reach == InductionReach(str(OddCluster(f=7)), 15, True)


@pytest.mark.slow
@pytest.mark.parametrize("model", [ManyStarts, RareStart, OddStart])
def test_sampled_initial_states_are_reported(model):
    assert check_again(model) == InductionReach(str(model(n=7)), 7, has_all_initial_states=False)


class EagerInvariant(Model):
    """The encoding for any size evaluates `log[1]` although Python stops at `log[0]`, so it excludes a short log."""

    n = Param(3)
    N = Node(n)
    log = Seq(Bool(), 2, init=[True, True])
    is_short = Bool(init=False)

    @action
    def measure(self):
        self.is_short = len(self.log) < 2

    @invariant
    def never_short(self):
        return any(self.log[k] for k in range(2)) and not self.is_short


@pytest.mark.slow
def test_a_state_that_the_first_proof_excludes_does_not_withdraw_it():
    result = prove(EagerInvariant)
    assert [goal.name for goal in result.goals] == ["never_short"]
    assert result.assumptions.validation.second_induction == InductionReach()


class Leaves(Members):
    @action(i=Members.N)
    def leave(self, i):
        require(i not in self.ready)
        self.joined.discard(i)


@pytest.mark.slow
def test_step_invariants_are_checked():
    with pytest.raises(EncodingMismatch) as caught:
        check_again(Leaves)
    assert caught.value.subject == "the inductive step of nobody_leaves"


class Token(Model):
    n = Param(3)
    N = Node(n)
    Pass = Message(src=N, dst=N)
    network = Network(Pass, duplicates=False, capacity=2)
    is_sent = Bool(init=False)

    @action(i=N, j=N)
    def send(self, i, j):
        require(not self.is_sent)
        self.is_sent = True
        self.network.send(self.Pass(src=i, dst=j))

    @receive(Pass)
    def drop(self, message):
        pass

    @invariant
    def is_in_flight(self):
        return not self.is_sent or len(self.network) > 0


@pytest.mark.slow
def test_receiving_a_message_counts_as_a_change_of_the_network():
    with pytest.raises(EncodingMismatch) as caught:
        check_again(Token)
    assert caught.value.subject == "the inductive step of is_in_flight"


# -- the budget


@pytest.mark.slow
def test_the_size_grows_with_the_budget():
    sizes = [check_again(Members, budget).nodes for budget in range(0, 16_000, 1_000)]
    assert sizes == sorted(sizes)
    assert set(sizes) == {0, 4, 5, 6, 7}


@pytest.mark.slow
def test_a_size_with_an_undecided_query_is_not_reached(monkeypatch):
    solve = second_induction.find_model
    queries = []

    def give_up_at_fourth_query(formula, rlimit):
        queries.append(formula)
        if len(queries) == 4:
            raise SampleUndecided
        return solve(formula, rlimit)

    monkeypatch.setattr(second_induction, "find_model", give_up_at_fourth_query)
    # Each of the two actions has one query for each size.
    assert check_again(Members).nodes == 4


def test_an_instance_beyond_the_budget_is_not_compiled(monkeypatch):
    monkeypatch.delattr(second_induction, "FixedSizeReference")
    assert check_again(Members, budget=1_000) == InductionReach()


def test_an_interrupt_ends_the_induction():
    with pytest.raises(KeyboardInterrupt):
        check_again(Members, interrupted=lambda: True)


@pytest.mark.slow
def test_a_stored_size_is_reused_only_for_the_same_question(tmp_path, monkeypatch):
    def reach(free):
        return prove(TwoNodeTypes, free, results=ResultStore(tmp_path)).assumptions.validation.second_induction

    cold = reach(["n"])
    assert cold.instance == str(TwoNodeTypes(n=7, keys=3))
    assert reach(["keys"]).instance == str(TwoNodeTypes(n=3, keys=7))
    monkeypatch.delattr(SecondInduction, "run")
    assert reach(["n"]) == cold


@pytest.mark.full
def test_raft_is_inductive_at_five_nodes():
    raft = find_model("raft")
    smallest = raft(servers=5, max_term=1, crashes=1, values=1, max_log=1, in_flight=1)
    assert check_again(smallest, budget=10**8, grow=[]) == InductionReach(str(smallest), 5, True)
