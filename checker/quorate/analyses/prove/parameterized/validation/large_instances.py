"""Instances and states just beyond each constant of a model, where an encoding that depends on a size goes wrong."""

import copy
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from quorate.analyses.prove.parameterized.parametric_model import ParametricResolver
from quorate.analyses.prove.parameterized.scope import PRACTICAL_LIMIT
from quorate.analyses.prove.parameterized.validation.sample_cost import SampleCost
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import ParameterError
from quorate.language.construction.resolution import resolve_declarations
from quorate.language.declarations import Resolver
from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.model import Model
from quorate.language.params import BinaryExpression, NodeCount, capacity_scale
from quorate.language.types import (
    BagType,
    IntType,
    MapType,
    NetworkType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

SMALL_SIZE = 7
"""The largest size that the rounds on small instances cover."""
MAX_COST = 20_000
"""The most cells in a sampled state, and the most loop iterations in one evaluation by Python."""


def large_assignments(
    model: Model, systems: Sequence[ir.System], resolver: ParametricResolver
) -> Iterator[tuple[int, dict[str, int]]]:
    """Yield sizes just beyond the model's constants, each with values for the free parameters to raise to that size.

    All parameters are raised together first, then one at a time. Sizes at which sampling is too costly are left out.
    """
    beyond = {abs(constant) + 1 for constant in _constants(systems, resolver)}
    sizes = sorted(size for size in beyond if SMALL_SIZE < size <= PRACTICAL_LIMIT)
    names = list(resolver.free)
    groups = [names, *([name] for name in names if len(names) > 1)]
    for group in groups:
        for size in sizes:
            values = {name: size for name in group if _is_allowed(resolver, name, size)}
            if values and SampleCost({**model._meta.parameters_in_use, **values}, size).of(systems) <= MAX_COST:
                yield size, values


def _is_allowed(resolver: ParametricResolver, name: str, value: int) -> bool:
    param = resolver.free[name]
    # The maximum of an implicit node count is a limit of the search only.
    maximum = None if isinstance(param, NodeCount) else param.maximum
    return resolver.minimum(name) <= value and (maximum is None or value <= maximum)


def _constants(systems: Sequence[ir.System], resolver: ParametricResolver) -> Iterator[int]:
    """Yield the integers in the IR, the declarations and all types, including those that the compiler inferred."""
    kinds = {kind for system in systems for _, kind in system.variables}
    for node in walk_ir(tuple(systems)):
        if isinstance(node, ir.Const) and isinstance(node.type, IntType):
            yield from _literals(node.value if node.source is None else node.source)
        if isinstance(kind := getattr(node, "type", None), Type):
            kinds.add(kind)
    # A list, because types that differ only in an unenforced capacity are equal.
    for kind in [*kinds, *resolver.resolved_types()]:
        yield from _type_constants(kind)
    for condition in resolver.conditions:
        yield from _literals(condition.smaller)
        yield from _literals(condition.larger)


def _type_constants(kind: Type) -> Iterator[int]:
    yield from _literals(kind.unenforced_capacity)
    if isinstance(kind, IntType):
        yield from (kind.lo, kind.hi)
    if isinstance(kind, SeqType):
        yield kind.max_len
    for part in kind.parts:
        yield from _type_constants(part)


def _literals(constant: Any) -> Iterator[int]:
    if isinstance(constant, BinaryExpression):
        yield from _literals(constant.left)
        yield from _literals(constant.right)
    elif isinstance(constant, int):
        yield constant


class _UnlimitedResolver(Resolver):
    """A resolver without the size limits of the search, which do not apply to Python."""

    resolves_probabilities = False
    max_nodes = sys.maxsize
    max_size = sys.maxsize


def large_instance(model: Model, values: Mapping[str, int]) -> Model | None:
    """Return the model at these parameter values, or None if a declaration is invalid or an assumption false there."""
    if not satisfies_assumptions(model, values):
        return None
    in_use = {**model._meta.parameters_in_use, **values}
    resolver = _UnlimitedResolver(in_use, capacity_scale(model._meta.node_counts(), in_use))
    instance = copy.copy(model)
    instance._meta.parameters_in_use = in_use
    try:
        # Resolving the model as a whole would turn this error into a LoadError.
        for declared in model._declared.values():
            resolver.type(declared)
        resolve_declarations(instance, resolver)
    except ParameterError:
        return None
    return None if instance._interpreter.unfit_initial_values() else instance


class BoundaryRandom(BiasedRandom):
    """A random generator whose integers and collection sizes are mostly at, or just below, `size`."""

    size = SMALL_SIZE

    def draw(self, kind: Type) -> Any:
        if self.random() < 0.2:
            return super().draw(kind)
        return self._filled(kind, self.size - self.choice((0, 0, 1, 1, 2)))

    def randrange(self, start: int, stop: int | None = None, step: int = 1) -> int:
        # An `@init` argument is drawn by rank, and the largest values have the highest ranks.
        if stop is None and start > self.size and self.random() < 0.5:
            return start - self.choice((1, 2))
        return super().randrange(start, stop, step)

    def _filled(self, kind: Type, count: int) -> Any:
        """Return a value in which each integer and the size of each collection is as close to `count` as possible."""
        match kind:
            case IntType():
                return max(kind.lo, min(count, kind.hi))
            case OptionType() if self.random() < 0.8:
                return self._filled(kind.of, count)
            case RecordType():
                return kind(**{name: self._filled(field, count) for name, field in kind.fields.items()})
            case MapType():
                common = self._filled(kind.value_type, count)
                rest = super().draw(kind.value_type)
                return kind.check({key: common if rank < count else rest for rank, key in enumerate(kind.key_type)})
            case SeqType() | BagType():
                return kind.check([super().draw(kind.element)] * min(count, kind.max_elements))
            case SetType():
                size = min(count, kind.max_elements, kind.element.cardinality)
                return kind.check(frozenset(map(kind.element.unrank, range(size))))
            case NetworkType() if kind.form != "fifo":
                return self._filled(kind.contents, count)
        return super().draw(kind)
