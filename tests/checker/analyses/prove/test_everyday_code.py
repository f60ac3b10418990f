"""Proofs for any size of sorted lists, first matches, pairs, accumulations and thresholds.

Validation cannot notice a wrong axiom or tie, so each construct has a broken twin. The twins are given to the solver
without validation and without a search, and a separate search confirms that they are false.
"""

import everyday_models as models
import pytest
from validating import skip_validation, validate_fully

from quorate import check
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover, query_solver
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

THRESHOLDS = [models.SumExceeds, models.ExceedsDifference, models.FewAreMissing]
MODELS = [
    models.CommitIndex,
    models.OwnLog,
    models.OrderedCommitIndex,
    models.SortedPair,
    models.ReassignedList,
    models.FirstMatch,
    models.AnyMatch,
    models.Pairs,
    models.OrderedPairs,
    models.Batons,
    models.Newest,
    models.OrderedNewest,
    models.Tally,
    *THRESHOLDS,
    *models.Majority.__subclasses__(),
    models.TwoIsNoMajority,
]


def names(model, *, are_true):
    return {prop.name for prop in model._meta.model_properties() if prop.name.startswith("false_") != are_true}


def proved(model, free, monkeypatch):
    skip_validation(monkeypatch)
    # Give up on false claims early. A short `query_time` would also stop true ones on a busy machine.
    monkeypatch.setattr(query_solver, "MAX_SECONDS", 1.0)
    result = prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), free, ProofOptions(), Deadline()
    ).validated()
    assert not result.unsupported
    return {goal.name for goal in result.goals}


@pytest.mark.parametrize("model", MODELS)
def test_only_the_true_invariants_are_proved(model, monkeypatch):
    assert proved(model(), ["nodes"], monkeypatch) == names(model, are_true=True)


@pytest.mark.parametrize("model", THRESHOLDS)
@pytest.mark.parametrize(("w", "free"), [(1, ["nodes"]), (3, ["nodes"]), (2, ["nodes", "w"])])
def test_thresholds_intersect_for_other_sizes_of_a_write(model, w, free, monkeypatch):
    assert proved(model(w=w), free, monkeypatch) == names(model, are_true=True)


@pytest.mark.parametrize("model", MODELS)
def test_a_search_violates_each_twin(model):
    for name in names(model, are_true=False):
        assert check(model(nodes=models.FALSE_AT.get(name, 3)), properties=[name]).verdict.name == "violated", name


@pytest.mark.parametrize("model", MODELS)
def test_the_encoding_is_exact(model):
    solver = query_solver.ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    assert not any(solver.step_errors())
    assert all(solver.transition(index).is_exact for index in range(len(solver.system.actions)))
    result = validate_fully(solver, model(), range(len(solver.properties)), walks_everywhere=False)
    assert result.coverage().undecided == ()
