"""Names that every model has already: what a class declares under one of them is refused, before anybody reads it."""

from __future__ import annotations

from quorate.data.errors import Diagnostic, LoadError
from quorate.language.actions import ActionDeclaration
from quorate.language.declarations import Declaration
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.source.locations import class_span, declaration

FREE = {"properties", "lemmas", "expected", "fault_actions", "_failing", "_has_database", "_has_processes"}
"""These are there to be set, to anything but a part of the model."""
OVERRIDDEN = {"declarations", "chance_questions", "declared_value", "idea"}
"""A model may have variables of these names: they came after the first release, whose models go on working. Quorate
reads none of them from a model, but for an `idea` that is a text. A new name begins with an underscore."""


def refuse_reserved_names(model: type, base: type) -> None:
    """Refuse a class that hides what `base` gives to every model. Raises LoadError, naming all that do."""
    reserved = {name for name in (*vars(base), *base.__annotations__) if not is_special(name)}
    kinds = Declaration | Expression | ActionDeclaration | Property
    declared = [(name, value) for name, value in vars(model).items() if name in reserved - OVERRIDDEN]
    taken = [name for name, value in declared if name not in FREE or isinstance(value, kinds)]
    if taken:
        message = f"{model.__name__} declares {', '.join(taken)}, which every model has already"
        single = taken[0] in ("properties", "lemmas") and isinstance(vars(model)[taken[0]], Property)
        cure = f"{taken[0]} is a list: write {taken[0]} = [...]" if single else "choose another name"
        raise refused(model, "Q007", message, taken[0], cure)


def refused(model: type, code: str, message: str, name: str | None, hint: str) -> LoadError:
    """The error of a declaration, or of the class itself, with its place."""
    place = None if name is None else declaration(model, name)
    span = class_span(model) if place is None else place.span()
    return LoadError(f"{model.__name__} has 1 mistake", diagnostics=(Diagnostic(code, message, span, hint),))


def is_special(name: str) -> bool:
    """True if Python gives a class attribute its meaning: each release adds some to every class, such as
    `__annotations__`, `__firstlineno__` and `__annotate_func__`."""
    return name.startswith("__") and name.endswith("__")
