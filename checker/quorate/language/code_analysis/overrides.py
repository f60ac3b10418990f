"""Late binding of the methods that declarations refer to.

`answered = leads_to(has_paid, is_served)` captures two function objects. A subclass that overrides `is_served` must
change the property, as it would change a method that calls `self.is_served()`.
"""

import itertools
import operator
from collections.abc import Callable, Iterable
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.language.code_analysis.members import method_function
from quorate.language.properties.base import Property
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.reserved_names import error_at

LIST_ATTRIBUTES = ("properties", "lemmas", "fairness")
"""The class attributes that hold lists of declarations."""


def rebind_property(model: type, prop: Property) -> Property:
    """Return `prop` with its methods replaced by their overrides in `model`. Raise LoadError on a mismatch."""
    origin = _declaring_class(model, prop)
    if origin is model:
        return prop
    overrides = _find_overrides(model, origin, prop.functions)
    if not overrides:
        return prop
    for function, override in overrides.items():
        # A quantified property passes its arguments by name.
        if prop.each and _parameter_names(function) != _parameter_names(override):
            name = str(_method_name(origin, function))
            msg = f"{prop.name} passes its arguments to {name} by name, but {model.__name__} renames them"
            raise error_at(model, "Q008", msg, name, f"override {name} with a method that has the same parameters")
    bound = prop.with_conditions(overrides)
    return bound if bound.name == prop.name else replace(bound, given=prop.name)


def rebind_fairness(model: type, declared: Any) -> Any:
    """Return a `fairness` list with each `where=` method replaced by its override in `model`."""

    def rebind(entry: Any) -> Any:
        if not isinstance(entry, FairnessSpec) or entry.where is None:
            return entry
        overrides = _find_overrides(model, _declaring_class(model, entry), [entry.where])
        return replace(entry, where=overrides.get(entry.where, entry.where))

    if isinstance(declared, FairnessSpec):
        return [rebind(declared)]
    return [rebind(entry) for entry in declared] if isinstance(declared, list | tuple) else declared


def _parameter_names(function: Callable[..., Any]) -> tuple[str, ...]:
    return function.__code__.co_varnames[1 : function.__code__.co_argcount]


def _declaring_class(model: type, declaration: object) -> type:
    """Return the base class that first defines `declaration`, as an attribute or in a list such as `properties`."""
    for base in reversed(model.__mro__):
        members = vars(base)
        lists = (group for name in LIST_ATTRIBUTES if isinstance(group := members.get(name), list | tuple))
        # This runs for every property of every instance. In a suite, each call of `id` would run the audit hook.
        if any(map(operator.is_, itertools.chain(members.values(), *lists), itertools.repeat(declaration))):
            return base
    return model


def _find_overrides(model: type, origin: type, functions: Iterable[Callable[..., Any]]) -> dict[Any, Any]:
    """Map each function that is a method of `origin` to its override in `model`, if there is one."""
    overrides = {}
    for function in functions:
        name = _method_name(origin, function)
        override = function if name is None else _unwrap_method(_class_attr(model, name))
        if override is function:
            continue
        if override is None or override.__code__.co_argcount != function.__code__.co_argcount:
            msg = f"{model.__name__} overrides {name} incompatibly, and a declaration of {origin.__name__} uses it"
            raise error_at(model, "Q008", msg, name, f"override {name} with a method that has the same parameters")
        overrides[function] = override
    return overrides


def _method_name(owner: type, function: Callable[..., Any]) -> str | None:
    """Return the attribute name of `function` in `owner`, preferring the function's `__name__`."""
    def_name = getattr(function, "__name__", "")
    aliases = (name for base in owner.__mro__ for name, value in vars(base).items() if value is function)
    return next((name for name in (def_name, *aliases) if _unwrap_method(_class_attr(owner, name)) is function), None)


def _class_attr(owner: type, name: str) -> Any:
    return next((vars(base)[name] for base in owner.__mro__ if name in vars(base)), None)


def _unwrap_method(attribute: Any) -> FunctionType | None:
    """Return the function behind a method or a decorated property. No other attribute can serve as a predicate."""
    return method_function(attribute) if isinstance(attribute, Property | FunctionType) else None
