"""The caches and the workers of validation change none of its findings."""

import os
import threading

import pytest
import z3
from encoder_faults import FAULTS
from encoder_models import Backoff, Cluster, Election

from quorate import Bool, Int, Map, Model, Param, action, checkpoint, invariant, require
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation import rounds, validate
from quorate.analyses.prove.parameterized.validation.proof_terms import LATER, ProofTerms
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch
from quorate.analyses.prove.parameterized.worker_axioms import WorkerAxioms
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline
from quorate.host.processes import uses_fork

pytestmark = pytest.mark.never_sampled
needs_fork = pytest.mark.skipif(not uses_fork(), reason="validation has workers only where processes are forked")


def solver_for(model, free=("nodes", "top")):
    return ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), free)


def validated(solver, model, **options):
    subjects = validate.list_subjects(solver, range(len(solver.properties)))
    return validate.validate_encoding(solver, ModelBuild(model), subjects, **options)


# -- loading samples


class Window(Model):
    low = Param(0, minimum=0)
    is_open = Map(Int(low, low + 1), Bool(), init=True)

    @action()
    def close(self):
        self.is_open[self.low] = False


def test_equal_values_get_the_rows_of_their_own_instance_and_state():
    """Two maps are equal if their values are, even if their keys differ."""
    terms = ProofTerms(solver_for(Window(), ["low"]))
    views = [terms.before[0], terms.other_state(LATER)[0]]
    for low in (0, 5):
        model = Window(low=low)
        [state] = model.initial_states()
        terms.set_instance(model)
        for view in views:
            terms.structure.clear()
            terms.structure.assign(view, state.is_open)
            [leaf] = view.leaves()
            assert terms.structure.tables == {leaf.term.data: {(low,): True, (low + 1,): True}}


def test_a_set_inside_a_map_is_compared_at_the_probes_of_each_sample():
    model = Election()
    terms = ProofTerms(solver_for(model))
    terms.set_instance(model)
    [state] = model.initial_states()
    view = terms.before[list(state).index("votes")]
    nodes = list(state.votes)
    for probed in (nodes[:1], nodes):
        scalars = terms.structure.expected_scalars(view, state.votes, lambda kind, probed=probed: probed)
        assert len(scalars) == len(nodes) * len(probed)


def test_a_claim_is_not_confused_with_a_released_one():
    """z3 reuses the ids of released terms."""
    params = solver_for(Window(), ["low"]).theory.params
    low = params.symbols["low"]
    bounds = [z3.IntVal(bound) for bound in (-1, 1, -2, 2)]
    assert [params.is_valid(low > bound) for bound in bounds] == [True, False, True, False]


# -- steps with checkpoints


class Stairs(Cluster):
    """The first and the last part have the same terms, but lie between different states."""

    height = Int(0, 9, init=0)

    @action()
    def climb(self):
        self.height += 1
        checkpoint()
        self.height += 2
        checkpoint()
        self.height += 1


@pytest.fixture
def only_the_solver(monkeypatch):
    monkeypatch.setattr(rounds.SamplingRounds, "run", lambda *_: None)
    monkeypatch.setattr(validate._SubjectValidator, "_walk", lambda *_: None)
    monkeypatch.setattr(validate.PythonComparison, "compare_outcome", lambda *_: True)


@pytest.mark.usefixtures("only_the_solver")
def test_the_solver_accepts_correct_parts():
    assert validated(solver_for(Stairs()), Stairs()).coverage().undecided == ()


@pytest.mark.usefixtures("only_the_solver")
@pytest.mark.parametrize("wrong_part", [0, 1])
def test_the_solver_compares_each_part_although_the_whole_step_is_right(wrong_part):
    solver = solver_for(Stairs())
    solver.parts(0)[wrong_part].step.after[0] = z3.IntVal(0)
    with pytest.raises(EncodingMismatch):
        validated(solver, Stairs())


# -- the axioms of workers


class Highest(Cluster):
    term = Map(Cluster.N, Cluster.Term, init=0)
    limit = Int(0, Cluster.top, init=0)
    is_idle = Bool(init=False)

    @action(n=Cluster.N)
    def catch_up(self, n):
        self.term[n] = self.limit

    @action()
    def extend(self):
        require(self.limit < self.top)
        self.limit += 1

    @invariant
    def is_limited(self):
        return max(self.term[n] for n in self.N) <= self.limit


def test_validation_rebuilds_all_axioms_of_the_workers_but_not_all_obligations(monkeypatch):
    solvers = []

    def keep_solver(solver, *arguments, **options):
        solvers.append(solver)
        return validate.validate_encoding(solver, *arguments, **options)

    monkeypatch.setattr(prover, "validate_encoding", keep_solver)
    # The rounds encode some of the obligations too.
    monkeypatch.setattr(rounds.SamplingRounds, "run", lambda *_: None)
    model = Highest()
    prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), ["nodes", "top"], ProofOptions(), Deadline()
    ).validated()
    [solver] = solvers
    assert [solver.worker_axioms.goals_to_encode([0], number) for number in range(2)] == [[0], []]
    axiom_count = solver.theory.axiom_count()
    solver.worker_axioms = WorkerAxioms()
    for number in (None, 0, 1):
        solver.encode_obligations([0], number)
    assert solver.theory.axiom_count() == axiom_count


def test_an_unproved_obligation_is_encoded_if_its_axiom_may_have_served_another():
    axioms = WorkerAxioms()
    axioms.record(Query("step", 0, 7), QueryAnswer("unknown", 0.0, adds_axioms=True))
    axioms.record(Query("step", 1, 7), QueryAnswer("yes", 0.0))
    axioms.record(Query("step", 2, 7), QueryAnswer("yes", 0.0, is_implication=True))
    axioms.record(Query("first", 4), QueryAnswer("unknown", 0.0, adds_axioms=True))
    assert axioms.goals_to_encode([1, 2, 3], 7) == [0, 2, 3]
    assert axioms.goals_to_encode([1], 8) == [1]
    assert axioms.goals_to_encode([], None) == [4]


# -- workers


@pytest.fixture
def in_workers(monkeypatch):
    """Fork even for a small model. Return a function that makes each worker call `effect` before each subject."""
    monkeypatch.setattr(validate, "MIN_SUBJECTS_PER_WORKER", 1)
    parent, validate_subject = os.getpid(), validate._SubjectValidator.validate

    def install(effect):
        def with_effect(validator, subject):
            if os.getpid() != parent:
                effect()
            return validate_subject(validator, subject)

        monkeypatch.setattr(validate._SubjectValidator, "validate", with_effect)

    return install


@needs_fork
@pytest.mark.slow
@pytest.mark.parametrize("effect", [lambda: None, lambda: os._exit(1), lambda: 1 / 0], ids=["works", "dies", "raises"])
def test_workers_give_the_outcomes_and_counts_of_one_process(in_workers, effect):
    in_workers(effect)
    alone, divided = (validated(solver_for(Election()), Election(), workers=workers) for workers in (1, 2))
    assert [(subject.label, outcome) for subject, outcome in divided.outcomes.items()] == [
        (subject.label, outcome) for subject, outcome in alone.outcomes.items()
    ]
    assert divided.counts == alone.counts


@needs_fork
@pytest.mark.usefixtures("in_workers")
def test_a_mismatch_in_a_worker_is_raised_with_its_sample(monkeypatch):
    FAULTS["a loop forgets the value that it returns"].plant(monkeypatch)
    monkeypatch.setattr(rounds.SamplingRounds, "run", lambda *_: None)
    with pytest.raises(EncodingMismatch) as caught:
        validated(solver_for(Backoff(), ["nodes"]), Backoff(), workers=2)
    assert caught.value.subject == "action acquire"
    assert caught.value.sample is not None


@needs_fork
def test_a_mismatch_that_only_a_worker_finds_is_raised(in_workers):
    def find_mismatch():
        raise EncodingMismatch("action extend", "it differs")

    in_workers(find_mismatch)
    with pytest.raises(EncodingMismatch):
        validated(solver_for(Highest()), Highest(), workers=2)


@needs_fork
def test_an_interruption_does_not_wait_for_the_workers(in_workers, tmp_path):
    def block():
        (tmp_path / "started").touch()
        threading.Event().wait()

    in_workers(block)
    with pytest.raises(KeyboardInterrupt):
        validated(solver_for(Highest()), Highest(), workers=2, interrupted=(tmp_path / "started").exists)
