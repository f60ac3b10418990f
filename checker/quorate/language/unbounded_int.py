"""Integers without an end: a proof knows them, a search refuses them."""

from __future__ import annotations

from quorate.language.model import Model
from quorate.language.reserved_names import refused
from quorate.language.types import EndlessType, Type


def is_endless(kind: Type) -> bool:
    """True if a value of a type may hold any integer."""
    return isinstance(kind, EndlessType) or any(map(is_endless, kind.parts))


def refuse_endless(model: Model) -> None:
    """Refuse to search a model whose variables hold any integer. Raises LoadError."""
    for name, kind in model.variables.items():
        if is_endless(kind):
            what = f"{name} has infinitely many values, so a search would never end"
            raise refused(type(model), "Q004", what, name, "write Int(lo, hi); only `quorate prove` needs no range")
