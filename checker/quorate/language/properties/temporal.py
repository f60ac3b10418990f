"""Temporal properties: decorators for common liveness patterns, and combinators for arbitrary LTL formulas."""

import sys
import types
from collections.abc import Callable, Mapping
from dataclasses import replace
from types import MappingProxyType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.data.property_kinds import TemporalKind, is_ltl
from quorate.data.trace import TEMPORAL_KINDS
from quorate.language.declarations import as_declaration
from quorate.language.hints.declaration_hints import LTL_USAGE
from quorate.language.properties.base import LTL_SHORTHANDS, Property, leads_to_operands
from quorate.language.properties.ltl import Formula, Operator
from quorate.language.properties.usage import mark_used

SETTING_TYPES = (int, float, str, types.NoneType, types.FunctionType)
"""The classes of keyword values that are meant as a setting, because a property cannot be quantified over them."""


def _temporal_property(kind: TemporalKind, operand: Any, each: dict[str, Any]) -> Any:
    """Build a temporal property quantified over the arguments in `each`. Without an `operand`, return a decorator."""
    if operand is None:
        return lambda function: _quantify(Property(kind, function, is_decorator=True), each)
    if isinstance(operand, types.FunctionType) or kind not in LTL_SHORTHANDS:
        return _quantify(Property(kind, operand, is_decorator=_is_decorator_call(operand)), each)
    *outer, operator = LTL_SHORTHANDS[kind]
    for enclosing in reversed(outer):
        operand = compose_ltl(operator, operand)
        operator = enclosing
    return compose_ltl(operator, operand, each=each)


def _is_decorator_call(function: Any) -> bool:
    """Return True if the caller is being applied to `function` with `@` syntax, judging by source lines."""
    frame, code = sys._getframe(3), getattr(function, "__code__", None)
    if code is None or code.co_name == "<lambda>" or frame.f_code.co_filename != code.co_filename:
        return False
    last = max(line for _, _, line in code.co_lines() if line is not None)
    return bool(code.co_firstlineno <= frame.f_lineno < last)


def compose_ltl(
    operator: Operator, *operands: Any, name: str = "", each: Mapping[str, Any] = MappingProxyType({})
) -> Property:
    """Build a temporal property by applying `operator` to predicates or other temporal properties."""
    formula = Formula(operator, tuple(_as_formula(operand, operator) for operand in operands))
    return _quantify(Property("temporal", formula.conditions[0], formula, name), each)


def _as_formula(value: Any, operator: str) -> Formula:
    """Convert an operand of `operator` to a formula. Raise DeclarationError if it cannot be one."""
    name = f"{operator}_" if operator in ("not", "and", "or") else operator
    hint = f"write {LTL_USAGE.get(name, f'{name}(is_served)')}, with functions of the model"
    if isinstance(value, types.FunctionType):
        return Formula("is", (value,))
    if isinstance(value, bool):
        # Python's `not`, applied to a function, yields False.
        hint = "write not_(is_served) for `not`, and and_(is_paid, is_served) for `and`"
    if not isinstance(value, Property) or not isinstance(value.predicate, types.FunctionType):
        raise DeclarationError("Q021", f"{name} needs predicates or formulas, not {value!r}", hint)
    mark_used([value])
    if value.each:
        msg, arg = f"{value.name} has an argument {value.each[0][0]}, so {name} cannot use it", value.each[0][0]
        raise DeclarationError("Q021", msg, f"quantify the whole formula instead: {name}(..., {arg}=...)")
    if value.kind in ("invariant", "reachable") or (value.is_decorator and value.kind in TEMPORAL_KINDS):
        return Formula("is", (value.predicate,))
    if not is_ltl(value.kind):
        msg = f"the {value.kind.replace('_', ' ')} property {value.name} cannot be an operand of {name}"
        raise DeclarationError("Q021", msg, hint)
    return value.of_runs


def _quantify(prop: Property, each: Mapping[str, Any]) -> Property:
    """Quantify `prop` over `each`. Raise DeclarationError if its predicates take different arguments."""
    params = {name: fn for fn in prop.conditions for name in fn.__code__.co_varnames[1 : fn.__code__.co_argcount]}
    for name, function in params.items():
        if each and name not in each:
            hint = f"declare it: {name}=..., with a type of the model"
            raise DeclarationError("Q008", f"{function.__name__} takes {name}, which is not declared", hint)
    unused = [name for name in each if name not in params]
    if settings := [name for name in unused if isinstance(each[name], SETTING_TYPES)]:
        raise _setting_error(prop, settings)
    for name in unused:
        msg = f"{prop.name} does not take {name}"
        raise DeclarationError("Q008", msg, f"write def {prop.predicate.__name__}(self, {name})")
    mark_used([prop])
    return replace(prop, each=tuple((name, as_declaration(kind)) for name, kind in each.items()))


def _setting_error(prop: Property, keywords: list[str]) -> DeclarationError:
    """Build the error for keywords whose values are not types, such as `always=True`."""
    from quorate.language.hints.keyword_hints import CalleeKeywords

    shorthands: dict[str, Callable[..., Any]] = {
        "eventually": eventually,
        "always_eventually": always_eventually,
        "eventually_always": eventually_always,
        "recoverable": recoverable,
    }
    if prop.kind in shorthands:
        return CalleeKeywords(shorthands[prop.kind]).error(keywords)
    hint = "a keyword quantifies the property over a type, as in `w=Worker`"
    return DeclarationError("Q008", f"{keywords[0]}= of a temporal formula must be a type", hint)


def eventually(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Declare that the predicate must become true at least once in every behavior (`<>P` in LTL).

    Every temporal property can be quantified by keyword: `@eventually(w=Worker)` must hold for each worker `w`.
    """
    return _temporal_property("eventually", predicate, each)


def always_eventually(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Declare that the predicate must be true infinitely often in every behavior (`[]<>P` in LTL)."""
    return _temporal_property("always_eventually", predicate, each)


def eventually_always(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Declare that the predicate must eventually become true and stay true in every behavior (`<>[]P` in LTL)."""
    return _temporal_property("eventually_always", predicate, each)


def leads_to(premise: Any, goal: Any, *, name: str = "", **each: Any) -> Property:
    """Declare that whenever `premise` holds, `goal` holds then or later (`P ~> Q`, or `[](P => <>Q)` in LTL).

    The property is named `name`, or else after the class attribute that it is assigned to. With `o=Order` it must hold
    for each order, and either predicate may take `o` as a parameter.
    """
    if not all(isinstance(side, types.FunctionType | Property) for side in (premise, goal)):
        message = "leads_to needs two predicates or formulas"
        raise DeclarationError("Q008", message, "write leads_to(asked, answered), with two functions of the model")
    prop = compose_ltl("always", compose_ltl("implies", premise, compose_ltl("eventually", goal)), name=name, each=each)
    assert prop.formula is not None
    is_atomic = all(isinstance(side, types.FunctionType) for side in leads_to_operands(prop.formula))
    mark_used([prop])
    return replace(prop, kind="leads_to" if is_atomic else prop.kind)


def always(claim: Any = None, **each: Any) -> Any:
    """Build the LTL formula `[]claim`, which holds if `claim` holds now and at every later point.

    Operands are predicates or other formulas: `always(implies(is_asked, until(is_waiting, is_served)))`. A formula is
    named after the class attribute that it is assigned to. `o=Order` quantifies the outermost formula over all orders.
    """
    if claim is None and each:
        return lambda function: compose_ltl("always", function, each=each)
    return compose_ltl("always", claim, each=each)


def until(waits: Any, comes: Any, **each: Any) -> Property:
    """Build the LTL formula `waits U comes`: `comes` holds now or later, and `waits` holds at all times before."""
    return compose_ltl("until", waits, comes, each=each)


def implies(premise: Any, claim: Any, **each: Any) -> Property:
    """Build the formula that holds if `premise` is false or `claim` is true."""
    return compose_ltl("implies", premise, claim, each=each)


def not_(claim: Any, **each: Any) -> Property:
    """Build the negation of the predicate or formula `claim`."""
    return compose_ltl("not", claim, each=each)


def and_(first: Any, *others: Any, **each: Any) -> Property:
    """Build the conjunction of the given predicates or formulas."""
    return compose_ltl("and", first, *others, each=each)


def or_(first: Any, *others: Any, **each: Any) -> Property:
    """Build the disjunction of the given predicates or formulas."""
    return compose_ltl("or", first, *others, each=each)


def recoverable(predicate: Callable[..., bool] | None = None, **each: Any) -> Any:
    """Declare that the predicate must always remain reachable, though no behavior need reach it (`AG EF P` in CTL)."""
    return _temporal_property("recoverable", predicate, each)
