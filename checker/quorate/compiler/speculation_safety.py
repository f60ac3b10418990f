"""Speculation safety: an expression may be evaluated early or skipped if it can neither fail nor record coverage."""

from typing import Any

from quorate.compiler import ir, stubs
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    WIDE_INT,
    IntType,
    MapType,
    NothingType,
    OptionType,
    RecordType,
    SetType,
    Type,
    UnionType,
)


def can_speculate(part: ir.Expr | tuple[ir.Expr, ...]) -> bool:
    """Return True if evaluating `part` can neither fail nor record coverage. The analysis is conservative."""
    return all(_can_speculate_node(node) for node in walk_ir(part))


def may_fail(part: Any) -> bool:
    """Return True unless the types show that an IR subtree cannot raise a runtime error."""
    return any(node_may_fail(node) for node in walk_ir(part))


def node_may_fail(node: Any) -> bool:
    """Return True if this IR node, ignoring its children, may raise a runtime error."""
    match node:
        case ir.Branch():
            return False
        case ir.Guard(kind):
            return kind == "assert"
        case ir.Update(target, operator):
            return operator not in ("discard", "clear") and not target.type.has_bits
    return not _can_speculate_node(node)


def is_always_defined(node: ir.Operate) -> bool:
    """Return True if the range of the second operand excludes division by zero and negative shift counts."""
    if OPERATORS[node.operator].precondition is None:
        return True
    kind = node.arguments[1].type
    assert isinstance(kind, IntType)
    return kind.lo >= 0 if node.operator in ("lshift", "rshift") else kind.lo > 0 or kind.hi < 0


def may_overflow(node: ir.Operate) -> bool:
    """Return True if the result of an arithmetic operator may fall outside `WIDE_INT`."""
    return node.type == WIDE_INT and node.operator in ("add", "sub", "mul", "lshift")


def _can_speculate_node(node: Any) -> bool:
    """Return True if this IR node, ignoring its children, can neither fail nor record coverage."""
    match node:
        case ir.Index(_, container):
            return isinstance(container.type, MapType)
        case ir.Operate(_, "least" | "greatest" | stubs.LOOKUP):
            return False
        case ir.Operate(kind, operator):
            if operator in OPERATORS:
                return is_always_defined(node) and not may_overflow(node)
            return operator == "concat" or not isinstance(kind, SetType) or kind.has_bits
        case ir.Convert(target, value):
            return always_fits(value.type, target)
        case ir.Fold(kind, "sum"):
            return kind != WIDE_INT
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
    """Return True if converting any value of type `source` to type `target` succeeds."""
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
