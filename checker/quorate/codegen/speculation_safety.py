"""Which expressions of an action are *silent*: evaluated out of turn they neither fail nor mark coverage."""

from __future__ import annotations

from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    WIDE,
    IntType,
    MapType,
    NothingType,
    OptionType,
    RecordType,
    SetType,
    Type,
    UnionType,
)


def silent(part: ir.Expr | tuple[ir.Expr, ...]) -> bool:
    """True if evaluating an expression can neither fail nor mark coverage; False where that is not plain."""
    return all(_silent(node) for node in nodes(part))


def may_fail(part: Any) -> bool:
    """True if evaluating or doing something may fail, as far as its types say."""
    return any(node_may_fail(node) for node in nodes(part))


def node_may_fail(node: Any) -> bool:
    """The same of one node, without its parts."""
    match node:
        case ir.Branch():
            return False
        case ir.Guard(kind):
            return kind == "assert"
        case ir.Update(target, operator):
            return operator not in ("discard", "clear") and not target.type.has_bits
    return not _silent(node)


def surely_defined(node: ir.Operate) -> bool:
    """True if the range of the second operand rules out the case in which an operator of the table is not defined."""
    row = OPERATORS[node.operator]
    if row.defined is None:
        return True
    kind = node.arguments[1].type
    assert isinstance(kind, IntType)
    return kind.lo >= 0 if node.operator in ("lshift", "rshift") else kind.lo > 0 or kind.hi < 0


def may_overflow(node: ir.Operate) -> bool:
    """True if the result of an operator of the table may be beyond `WIDE`."""
    return node.type == WIDE and node.operator in ("add", "sub", "mul", "lshift")


def _silent(node: Any) -> bool:
    """The same of one node, without its parts."""
    match node:
        case ir.Index(_, container):
            return isinstance(container.type, MapType)
        case ir.Operate(kind, operator):
            if operator in OPERATORS:
                return surely_defined(node) and not may_overflow(node)
            return operator == "concat" or not isinstance(kind, SetType) or kind.has_bits
        case ir.Convert(target, value):
            return always_fits(value.type, target)
        case ir.Fold(kind, "sum"):
            return kind != WIDE
        case ir.Fold(_, "min" | "max", default=default):
            return default is not None
        case ir.Fold(kind, "set") | ir.Display(kind):
            return kind.has_bits
        case ir.Fold(_, "seq"):
            return False
        case ir.Branch(site=site):
            return site is None
        case ir.Guard():
            return False
    return True


def always_fits(source: Type, target: Type) -> bool:
    """True if each value of a type is one of another."""
    match source, target:
        case _ if source == target:
            return True
        case OptionType(), OptionType():
            return isinstance(source.of, NothingType) or always_fits(source.of, target.of)
        case _, OptionType():
            return always_fits(source, target.of)
        case IntType(), IntType():
            return target.lo <= source.lo and source.hi <= target.hi
    return isinstance(source, RecordType) and isinstance(target, UnionType)
