"""An invariant paired with its IR, the input of the validity check."""

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_conditions
from quorate.language.model import Model
from quorate.language.properties.base import Property


@dataclass(frozen=True)
class CompiledInvariant:
    """An invariant or step invariant with its IR (`compiled`). `system` holds the IR's source locations."""

    model: Model
    invariant: Property
    system: ir.System
    compiled: ir.PropertyIR


def invariants_of_build(build: ModelBuild, invariants: Sequence[Property]) -> list[CompiledInvariant]:
    """Return invariants with the IR of a build, even if an action does not compile. Raises LoadError."""
    if build.fallback(invariants) is not None:
        return compile_invariants(build.model, invariants)
    system = build.system(invariants)
    compiled = {prop.name: prop for prop in system.properties}
    return [CompiledInvariant(build.model, prop, system, compiled[prop.name]) for prop in invariants]


def compile_invariants(model: Model, invariants: Sequence[Property]) -> list[CompiledInvariant]:
    """Compile invariants of a model without its actions. Raises LoadError."""
    system = compile_conditions(model, invariants)
    return [
        CompiledInvariant(model, prop, system, code) for prop, code in zip(invariants, system.properties, strict=True)
    ]
