"""Properties that the types alone imply, such as `charges <= 2` for a number from 0 to 2."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

from quorate.analyses.check.vacuity.compiled_invariant import CompiledInvariant, conditions_of
from quorate.analyses.check.vacuity.vacuity import INVARIANTS
from quorate.analyses.check.vacuity.validity import validity
from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.language.properties.base import Property


def true_by_definition(build: Build, interrupted: Callable[[], bool]) -> list[str]:
    """Return the names of the properties whose condition is true in every type-correct state.

    Raises KeyboardInterrupt once `interrupted`, because a partial answer would let a receipt claim too much.
    """
    conditions: dict[str, CompiledInvariant] = {}
    for prop in build.model.model_properties():
        # no single condition makes a formula or a refinement true
        if prop.kind not in ("temporal", "refines"):
            with suppress(LoadError):
                [conditions[prop.name]] = conditions_of(build.model, [_condition(prop)])
    answers = validity(list(conditions.values()), build.cache_dir, interrupted)
    if interrupted():
        raise KeyboardInterrupt
    return [name for name, is_valid in zip(conditions, answers, strict=True) if is_valid]


def _condition(prop: Property) -> Property:
    """Return an invariant unchanged; of any other property, the condition that is to come true."""
    if prop.kind in INVARIANTS:
        return prop
    return Property("invariant", prop.predicate if prop.goal is None else prop.goal)
