"""Detection of properties that the types alone imply, such as `charges <= 2` for an integer from 0 to 2."""

from collections.abc import Callable
from contextlib import suppress

from quorate.analyses.vacuity.compiled_invariant import CompiledInvariant, compile_invariants
from quorate.analyses.vacuity.validity import check_validity
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.language.properties.base import Property


def find_tautologies(build: ModelBuild, interrupted: Callable[[], bool]) -> list[str]:
    """Return the names of the properties whose condition is true in every type-correct state. Raise KeyboardInterrupt
    once `interrupted`, because a partial answer would let a receipt claim too much."""
    conditions: dict[str, CompiledInvariant] = {}
    for prop in build.model._meta.model_properties():
        # An LTL formula or a refinement does not reduce to a single condition.
        if prop.kind not in ("temporal", "refines"):
            with suppress(LoadError):
                [conditions[prop.name]] = compile_invariants(build.model, [_as_invariant(prop)])
    answers = check_validity(list(conditions.values()), build.cache_dir, interrupted)
    if interrupted():
        raise KeyboardInterrupt
    return [name for name, is_valid in zip(conditions, answers, strict=True) if is_valid]


def _as_invariant(prop: Property) -> Property:
    """Return an invariant unchanged, and the goal or predicate of any other property as an invariant."""
    if prop.is_any_invariant:
        return prop
    return Property("invariant", prop.predicate if prop.goal is None else prop.goal)
