"""Which properties of a model are asked about."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.data.errors import ParameterError, nearest
from quorate.language.model import Model
from quorate.language.properties.base import Property


def of_states(chosen: Sequence[Property]) -> tuple[Property, ...]:
    """The properties of states and steps: those that the search itself looks at."""
    return tuple(prop for prop in chosen if not prop.is_temporal)


def chosen_properties(model: Model, names: Sequence[str] | None, *, temporal: bool = True) -> tuple[Property, ...]:
    """The properties of a model with these names, or all; with `temporal` false only those of states and steps.

    Raises ParameterError, with the nearest name.
    """
    declared = {prop.name: prop for prop in model.model_properties()}
    if names is None:
        return tuple(declared.values()) if temporal else of_states(tuple(declared.values()))
    # the name of a promise for each order stands for all of them
    each = {name: [one for one in declared if one.startswith(f"{name}(")] for name in names if name not in declared}
    names = [one for name in names for one in each.get(name) or [name]]
    for name in names:
        if name not in declared:
            known = f"its properties are {', '.join(declared)}" if declared else "it has no properties"
            hint = nearest(name, declared) or known
            raise ParameterError(f"{type(model).__name__} has no property {name}", hint=hint)
        if declared[name].is_temporal and not temporal:
            raise ParameterError(f"{name} is a property of whole runs, which only `check` decides")
    return tuple(prop for name, prop in declared.items() if name in names)
