"""Late binding of the methods that declarations refer to.

`answered = leads_to(has_paid, is_served)` captures two function objects. A subclass that overrides `is_served` must
change the property, as it would change a method that calls `self.is_served()`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.language.properties.base import Property
from quorate.language.properties.fairness import FairTogether
from quorate.language.reserved_names import refused

LISTS = ("properties", "lemmas", "fairness")
"""The class attributes that list declarations."""


def bound_property(model: type, prop: Property) -> Property:
    """Return a property with each method that it refers to as `model` overrides it. Raises LoadError."""
    origin = _declaring_class(model, prop)
    if origin is model:
        return prop
    overrides = _overrides(model, origin, prop.functions)
    if not overrides:
        return prop
    for function, override in overrides.items():
        # the arguments of a property for each node are passed by name
        if prop.each and _parameters(function) != _parameters(override):
            name = str(_method_name(origin, function))
            what = f"{prop.name} passes its arguments to {name} by name, and {model.__name__} renames them"
            raise refused(model, "Q008", what, name, f"override {name} with a method that has the same parameters")
    bound = prop.with_conditions(overrides)
    return bound if bound.name == prop.name else replace(bound, given=prop.name)


def bound_fairness(model: type, declared: Any) -> Any:
    """Return a `fairness` list with each `where=` method as `model` overrides it. Raises LoadError."""

    def bound(one: Any) -> Any:
        if not isinstance(one, FairTogether) or one.where is None:
            return one
        return replace(
            one, where=_overrides(model, _declaring_class(model, one), [one.where]).get(one.where, one.where)
        )

    if isinstance(declared, FairTogether):
        return [bound(declared)]
    return [bound(one) for one in declared] if isinstance(declared, list | tuple) else declared


def _parameters(function: Callable[..., Any]) -> tuple[str, ...]:
    return function.__code__.co_varnames[1 : function.__code__.co_argcount]


def _declaring_class(model: type, declaration: object) -> type:
    """Find the first base class that has a declaration, as an attribute or in one of its lists."""
    for base in reversed(model.__mro__):
        lists = (vars(base).get(name) for name in LISTS)
        listed = (one for some in lists if isinstance(some, list | tuple) for one in some)
        if any(one is declaration for some in (vars(base).values(), listed) for one in some):
            return base
    return model


def _overrides(model: type, origin: type, functions: Iterable[Callable[..., Any]]) -> dict[Any, Any]:
    """Map those of the functions that are methods of `origin` to what overrides them in `model`."""
    found = {}
    for function in functions:
        name = _method_name(origin, function)
        override = function if name is None else _function_of(_attribute(model, name))
        if override is function:
            continue
        if override is None or override.__code__.co_argcount != function.__code__.co_argcount:
            what = f"a declaration of {origin.__name__} refers to the method {name}, and {model.__name__} replaces it"
            raise refused(model, "Q008", what, name, f"override {name} with a method that has the same parameters")
        found[function] = override
    return found


def _method_name(owner: type, function: Callable[..., Any]) -> str | None:
    """Return the name under which a class has a function, preferring the function's own name."""
    own = getattr(function, "__name__", "")
    aliases = (name for base in owner.__mro__ for name, value in vars(base).items() if value is function)
    return next((name for name in (own, *aliases) if _function_of(_attribute(owner, name)) is function), None)


def _attribute(owner: type, name: str) -> Any:
    return next((vars(base)[name] for base in owner.__mro__ if name in vars(base)), None)


def _function_of(attribute: Any) -> FunctionType | None:
    """Return the function of a method, also of one under a property's decorator."""
    function = attribute.predicate if isinstance(attribute, Property) else attribute
    return function if isinstance(function, FunctionType) else None
