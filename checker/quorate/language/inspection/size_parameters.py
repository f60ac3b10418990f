"""The integer parameters of a model instance, from which analyses choose nearby sizes."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from quorate.language.model import Model, declared_parameters


@dataclass(frozen=True)
class SizeParameter:
    """An integer parameter's value in one instance, and its declared limits. `is_bound` is True for a `Bound`."""

    value: int
    minimum: int | None
    maximum: int | None
    is_bound: bool

    def can_exceed(self, value: int) -> bool:
        return self.maximum is None or value < self.maximum


def size_parameters(model: Model, only: Collection[str] | None = None) -> dict[str, SizeParameter]:
    """Return the integer parameters and then the literal node counts, in declaration order. `only` selects by name."""
    sizes = {}
    for name, param in declared_parameters(model).items():
        if param.choices is None and (only is None or name in only):
            value = param.resolve(model._meta.parameters_in_use)
            assert isinstance(value, int)
            sizes[name] = SizeParameter(value, param.minimum, param.maximum, param.is_bound)
    return sizes


def increment_sizes(sizes: Mapping[str, SizeParameter]) -> dict[str, int]:
    """Map each parameter that is below its maximum to its value plus one."""
    return {name: size.value + 1 for name, size in sizes.items() if size.can_exceed(size.value)}
