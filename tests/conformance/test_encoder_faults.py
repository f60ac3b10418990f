"""Validation catches every fault of `encoder_faults`, with no more effort than a proof spends on it."""

import encoder_models
import everyday_models
import lemma_models
import pytest
from encoder_faults import CHECKPOINTS, FAULTS, FORMULAS
from validating import validate_fully

from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation import rounds, validate
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model
from quorate.language.model import with_history

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("ascending_sets")]

PAIRS = [(name, model) for name, fault in FAULTS.items() for model in fault.models.split()]
RETURNED_VALUE = "a loop forgets the value that it returns"
SMALL_MODELS = vars(encoder_models) | vars(everyday_models) | vars(lemma_models)
# `test_everyday_code.py` validates its own models.
OTHER_MODELS = sorted({model for name, model in PAIRS if name != RETURNED_VALUE} - vars(everyday_models).keys())


def tier(model):
    return pytest.mark.slow if model in SMALL_MODELS else pytest.mark.full


def validated(name, **effort):
    """Validate all actions, invariants and lemmas of a model, with all its integer parameters free."""
    model = with_history((SMALL_MODELS.get(name) or find_model(name))())
    declared = dict.fromkeys([*model._meta.model_properties(), *model._meta.model_lemmas()])
    properties = [prop for prop in declared if prop.kind in ("invariant", "step_invariant")]
    free = [name for name, parameter in model._meta.parameters().items() if parameter.choices is None]
    if name == "Unrolled":
        free.remove("length")
    solver = ParameterizedSolver(ModelBuild(model), properties, free)
    assert not any(solver.step_errors())
    return validate_fully(solver, model, range(len(properties)), **{"walks_everywhere": False, **effort})


def test_every_fault_applies_to_the_source():
    assert all(fault.faulty_source() for fault in FAULTS.values())


@pytest.mark.parametrize("model", [pytest.param(model, marks=tier(model)) for model in OTHER_MODELS])
def test_without_a_fault_every_subject_is_decided(model):
    result = validated(model, walks_everywhere=True)
    assert result.outcomes
    assert result.coverage().undecided == ()
    assert result.coverage().reduced == ()
    assert result.uncompared() == ()


@pytest.mark.parametrize(("name", "model"), [pytest.param(name, model, marks=tier(model)) for name, model in PAIRS])
def test_a_planted_fault_is_caught(name, model, monkeypatch):
    FAULTS[name].plant(monkeypatch)
    with pytest.raises(EncodingMismatch):
        validated(model)


@pytest.mark.slow
@pytest.mark.parametrize("fault", [*FORMULAS, *CHECKPOINTS], ids=lambda fault: fault.name)
def test_the_solver_catches_a_fault_without_samples(fault, monkeypatch):
    fault.plant(monkeypatch)
    monkeypatch.setattr(rounds.SamplingRounds, "run", lambda *_: None)
    monkeypatch.setattr(validate._SubjectValidator, "_walk", lambda *_: None)
    with pytest.raises(EncodingMismatch):
        validated(fault.models.split()[0])


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(1, 20))])
@pytest.mark.parametrize(("model", "action"), [("Backoff", "acquire"), ("AdoptsOlderVote", "propose_latest")])
def test_the_fault_of_1_2_0_is_caught_with_any_seed(model, action, seed, monkeypatch):
    """Its samples found the lost result of a loop in 3 of 20 runs."""
    FAULTS[RETURNED_VALUE].plant(monkeypatch)
    with pytest.raises(EncodingMismatch) as caught:
        validated(model, seed=seed)
    assert caught.value.subject == f"action {action}"
