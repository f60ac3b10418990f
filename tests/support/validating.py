"""Translation validation as the tests run it, with every method on every subject."""

from quorate.analyses.prove.parameterized import prover
from quorate.analyses.prove.parameterized.validation.validate import (
    ValidationEffort,
    ValidationResult,
    list_subjects,
    validate_encoding,
)
from quorate.compiler.build import ModelBuild


def validate_fully(solver, model, goals, **effort):
    """Raise EncodingMismatch if `solver` mistranslates an action of `model`, or one of the properties `goals`."""
    effort = ValidationEffort(**{"walks_everywhere": True, **effort})
    return validate_encoding(solver, ModelBuild(model), list_subjects(solver, goals), effort=effort)


def skip_validation(monkeypatch):
    """Let proofs of invariants trust their encoding."""
    monkeypatch.setattr(prover, "validate_encoding", lambda *_, **__: ValidationResult({}, {}))
