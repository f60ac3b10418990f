"""The tests that tell valid Python, which the compiler merely cannot type, from a mistake."""

import ast
import enum
from collections.abc import Callable
from typing import Any

from quorate.compiler.lowering.coercion import BOOL, is_assignable, is_int_enum, join, non_optional
from quorate.language.objects.containers import PlainList
from quorate.language.types import (
    WIDE_INT,
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    SeqType,
    SetType,
    Type,
    VersionType,
)

ARGUMENT_ERRORS = ("Q205", "Q206", "Q210")
ATTRIBUTE_ERRORS = ("Q203", "Q204", "Q209", "Q212")
UNSTORED_VALUE_ERRORS = ("Q105", "Q106", "Q404")
"""The errors for a float, a string and a partial dict, which are mistakes only if the state must hold the value."""


def misread_syntax(code: str, node: ast.AST | None) -> tuple[str, str] | None:
    """Return the construct and its rewrite, if an error may be due only to syntax that the compiler lacks."""
    arguments = [*node.args, *node.keywords] if code in ARGUMENT_ERRORS and isinstance(node, ast.Call) else []
    if any(isinstance(part, ast.Starred) or getattr(part, "arg", "") is None for part in arguments):
        return "'*' or '**' in this call", "pass each argument separately"
    name = getattr(getattr(node, "func", node), "attr", "")
    if code in ATTRIBUTE_ERRORS and name.startswith("__"):
        return f"the private or special name {name}", "use a name with at most one leading underscore"
    return None


def python_accepts(operation: Callable[..., Any], *kinds: Type) -> bool:
    """Return True if CPython applies an operation to values of these types without a TypeError."""
    try:
        operation(*map(_sample, kinds))
    except TypeError, AttributeError:
        return False
    except ArithmeticError, LookupError, ValueError:
        pass
    return True


def _sample(kind: Type) -> Any:
    """Return an object of the class that CPython has for a type. Nodes, versions and records support no operation."""
    match kind := non_optional(kind):
        case BoolType() | IntType() if not isinstance(kind, VersionType):
            return 1
        case EnumType(members=[member, *_]):
            return member
        case SeqType() | BagType():
            return min(kind.made_as, key=repr, default=PlainList)()
        case SetType():
            return set()
        case MapType():
            return {}
    return () if getattr(kind, "is_tuple", False) else object()


def may_be_equal(left: Type, right: Type) -> bool:
    """Return True if values of two types may be equal in Python, as `True` and 1 are, or two string enums."""
    left, right = non_optional(left), non_optional(right)
    samples = _sample(left), _sample(right)
    if all(isinstance(sample, str) for sample in samples):
        return not set(left.values()).isdisjoint(right.values())
    if all(isinstance(sample, int) for sample in samples):
        # The members of two IntEnums have nothing to do with each other.
        return left == right or not all(isinstance(sample, enum.Enum) for sample in samples)
    if all(isinstance(sample, list | tuple) for sample in samples) or samples == (set(), set()):
        items = right.parts if len(left.parts) == len(right.parts) else None
        if items is None:
            return any(may_be_equal(one, other) for one in left.parts for other in right.parts)
        return all(map(may_be_equal, left.parts, items))
    return join(left, right) is not None


def python_converts(source: Type, target: Type) -> bool:
    """Return True if CPython accepts a value where the compiler needs a `target`, which is WIDE_INT for an index."""
    source, target = non_optional(source), non_optional(target)
    if isinstance(source, SeqType) and isinstance(target, BagType):
        return is_assignable(source.element, target.element)
    if isinstance(_sample(target), str):
        return may_be_equal(source, target)
    is_number = isinstance(target, IntType) and not isinstance(target, VersionType)
    return is_number and (is_int_enum(source) or (source == BOOL and target == WIDE_INT))
