"""The parameter assumptions that apply to a model instance."""

from collections.abc import Mapping

from quorate.language.model import Model
from quorate.language.parameter_assumptions import Assume
from quorate.language.params import Constant


def active_assumptions(model: Model) -> dict[str, Assume]:
    """Return, by name, the assumptions that proofs of `model` make: those that its own parameter values satisfy."""
    declared: dict[str, Assume] = model._declarations(Assume)
    return {name: entry for name, entry in declared.items() if entry._holds(model._meta.parameters_in_use)}


def assumed_parameters(model: Model) -> set[str]:
    """Return the names of the parameters that occur in the active assumptions."""
    return {str(parameter) for entry in active_assumptions(model).values() for parameter in entry._parameters}


def satisfies_assumptions(model: Model, changes: Mapping[str, Constant]) -> bool:
    """Return True if the active assumptions of `model` still hold after the given changes to its parameter values."""
    values = {**model._meta.parameters_in_use, **changes}
    return all(entry._holds(values) for entry in active_assumptions(model).values())
