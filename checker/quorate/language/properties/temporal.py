"""Properties of runs: the patterns that are asked most, and any formula made of conditions."""

from __future__ import annotations

import sys
import types
from collections.abc import Callable, Mapping
from dataclasses import replace
from types import MappingProxyType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.data.trace import TEMPORAL
from quorate.language.declaration_hints import FORMULAS
from quorate.language.declarations import declared
from quorate.language.properties.base import SHORT, Property, both_sides
from quorate.language.properties.ltl import Formula, Operator


def _of_runs(kind: str, given: Any, each: dict[str, Any]) -> Any:
    """A property of runs, or its decorator with the types of the arguments that it is promised for."""
    if given is None:
        return lambda function: _each(Property(kind, function, is_decorator=True), each)
    if isinstance(given, types.FunctionType) or kind not in SHORT:
        return _each(Property(kind, given, is_decorator=_stands_above(given)), each)
    *outer, operator = SHORT[kind]
    for one in reversed(outer):
        given = composed(operator, given)
        operator = one
    return composed(operator, given, each=each)


def _stands_above(function: Any) -> bool:
    """True if `eventually`, say, is called as a decorator of a function: from a line above the function's last one."""
    frame, code = sys._getframe(3), getattr(function, "__code__", None)
    if code is None or code.co_name == "<lambda>" or frame.f_code.co_filename != code.co_filename:
        return False
    last = max(line for _, _, line in code.co_lines() if line is not None)
    return bool(code.co_firstlineno <= frame.f_lineno < last)


def composed(
    operator: Operator, *given: Any, name: str = "", each: Mapping[str, Any] = MappingProxyType({})
) -> Property:
    """A property of runs that is made of conditions, and of other such properties."""
    formula = Formula(operator, tuple(_formula(one, operator) for one in given))
    return _each(Property("temporal", formula.conditions[0], formula, name), each)


def _formula(given: Any, operator: str) -> Formula:
    """A part of a formula, as a formula. Raises DeclarationError if it is none."""
    name = f"{operator}_" if operator in ("not", "and", "or") else operator
    cure = f"write {FORMULAS.get(name, f'{name}(is_served)')}, with functions of the model"
    if isinstance(given, types.FunctionType):
        return Formula("is", (given,))
    if isinstance(given, bool):
        # `not is_served` of a function is False
        cure = "write not_(is_served) for `not`, and and_(is_paid, is_served) for `and`"
    if not isinstance(given, Property) or not isinstance(given.predicate, types.FunctionType):
        raise DeclarationError("Q021", f"{name} takes conditions, and {given!r} is none", cure)
    if given.each:
        what, each = f"{given.name} has an argument {given.each[0][0]}, and cannot stand in {name}", given.each[0][0]
        raise DeclarationError("Q021", what, f"give the argument to the whole formula: {name}(..., {each}=...)")
    if given.kind in ("invariant", "reachable") or (given.is_decorator and given.kind in TEMPORAL):
        return Formula("is", (given.predicate,))
    if given.kind not in TEMPORAL or given.kind in ("recoverable", "refines"):
        what = f"{given.name} is a {given.kind.replace('_', ' ')}, and cannot stand in {name}"
        raise DeclarationError("Q021", what, cure)
    return given.of_runs


def _each(prop: Property, each: Mapping[str, Any]) -> Property:
    """The property for each choice of some arguments. Raises DeclarationError where its functions take others."""
    taken = {name: one for one in prop.conditions for name in one.__code__.co_varnames[1 : one.__code__.co_argcount]}
    for name, function in taken.items():
        if each and name not in each:
            cure = f"declare it: {name}=..., with a type of the model"
            raise DeclarationError("Q008", f"{function.__name__} takes {name}, which is not declared", cure)
    for name in each.keys() - taken.keys():
        what = f"{prop.name} does not take {name}"
        raise DeclarationError("Q008", what, f"write def {prop.predicate.__name__}(self, {name})")
    return replace(prop, each=tuple((name, declared(kind)) for name, kind in each.items()))


def eventually(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Must become true in every run, at least once (`<>P` of temporal logic).

    Each property of runs may have arguments: with `@eventually(w=Worker)` it is promised for each worker.
    """
    return _of_runs("eventually", predicate, each)


def always_eventually(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Must be true again and again in every run, without an end (`[]<>P`)."""
    return _of_runs("always_eventually", predicate, each)


def eventually_always(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Must be true for good from some moment on, in every run (`<>[]P`)."""
    return _of_runs("eventually_always", predicate, each)


def leads_to(premise: Any, goal: Any, *, name: str = "", **each: Any) -> Property:
    """Whenever the premise is true, the goal is true then or later, in every run (`P ~> Q`, that is `[](P => <>Q)`).

    Assigned in a class body it has the name of the attribute. With `o=Order` it is promised for each order, and each of
    the two functions may take it.
    """
    if not all(isinstance(one, types.FunctionType | Property) for one in (premise, goal)):
        message = "leads_to takes two conditions"
        raise DeclarationError("Q008", message, "write leads_to(asked, answered), with two functions of the model")
    found = composed("always", composed("implies", premise, composed("eventually", goal)), name=name, each=each)
    assert found.formula is not None
    is_plain = all(isinstance(one, types.FunctionType) for one in both_sides(found.formula))
    return replace(found, kind="leads_to") if is_plain else found


def always(claim: Any = None, **each: Any) -> Any:
    """A formula that is true from every moment of a run on: `always(implies(is_asked, until(is_waiting, is_served)))`.

    Formulas are made of conditions and of other formulas. Assigned in a class body they have the name of the attribute.
    With `o=Order` the outermost one is promised for each order.
    """
    if claim is None and each:
        return lambda function: composed("always", function, each=each)
    return composed("always", claim, each=each)


def until(waits: Any, comes: Any, **each: Any) -> Property:
    """A formula that is true if the second comes true, now or later, and the first is true all the time before."""
    return composed("until", waits, comes, each=each)


def implies(premise: Any, claim: Any, **each: Any) -> Property:
    """A formula that is true if the second is, or the first is not."""
    return composed("implies", premise, claim, each=each)


def not_(claim: Any, **each: Any) -> Property:
    """A formula that is true if another is not."""
    return composed("not", claim, each=each)


def and_(first: Any, *others: Any, **each: Any) -> Property:
    """A formula that is true if all the others are."""
    return composed("and", first, *others, each=each)


def or_(first: Any, *others: Any, **each: Any) -> Property:
    """A formula that is true if one of the others is."""
    return composed("or", first, *others, each=each)


def recoverable(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Must still be reachable from every reachable state, though no run need get there (`AG EF P` of CTL)."""
    return _of_runs("recoverable", predicate, each)
