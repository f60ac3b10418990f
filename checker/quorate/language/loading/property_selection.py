"""Selection of the properties to check, by name and by kind."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.data.errors import ParameterError, did_you_mean
from quorate.language.model import Model
from quorate.language.properties.base import Property


def non_temporal_properties(properties: Sequence[Property]) -> tuple[Property, ...]:
    """Return the properties of single states and steps, which the search itself evaluates."""
    return tuple(prop for prop in properties if not prop.is_temporal)


def select_properties(model: Model, names: Sequence[str] | None, *, temporal: bool = True) -> tuple[Property, ...]:
    """Return the named properties, or all if `names` is None. With `temporal=False`, exclude temporal properties.

    Raises ParameterError for an unknown name, suggesting the nearest one, or for an excluded temporal property.
    """
    declared = {prop.name: prop for prop in model.model_properties()}
    if names is None:
        return tuple(declared.values()) if temporal else non_temporal_properties(tuple(declared.values()))
    # The bare name of a property template selects all of its instances, `name(...)`.
    expanded = {name: [key for key in declared if key.startswith(f"{name}(")] for name in names if name not in declared}
    names = [key for name in names for key in expanded.get(name) or [name]]
    for name in names:
        if name not in declared:
            listing = f"its properties are {', '.join(declared)}" if declared else "it has no properties"
            hint = did_you_mean(name, declared) or listing
            raise ParameterError(f"{type(model).__name__} has no property {name}", hint=hint)
        if declared[name].is_temporal and not temporal:
            raise ParameterError(f"{name} is a temporal property, which only `quorate check` can verify")
    return tuple(prop for name, prop in declared.items() if name in names)
