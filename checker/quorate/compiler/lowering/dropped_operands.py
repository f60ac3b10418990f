"""Preservation of the runtime errors of operands that Python evaluates, but that a result does not read.

The length of a map follows from its type, yet `len(self.nested[key])` raises for a bad key. Such an operand is assigned
to a temporary first. An operand that cannot fail leaves no trace in the IR.
"""

from collections.abc import Iterable
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import with_prelude
from quorate.compiler.speculation_safety import node_may_fail
from quorate.language.types import SeqType, SetType


def keep_errors(ctx: LoweringContext, operand: ir.Expr, checks: list[ir.Assign]) -> ir.Expr:
    """Return an equal expression that is safe to skip. If `operand` may fail, `checks` receives its evaluation."""
    if not may_raise(ctx, operand):
        return operand
    slot = ctx.new_slot(operand.type)
    ctx.check_slots.add(slot)
    checks.append(ir.Assign(slot, operand))
    return ir.Local(operand.type, slot)


def after_evaluating(ctx: LoweringContext, operands: Iterable[ir.Expr], result: ir.Expr) -> ir.Expr:
    """Return `result`, preceded by the evaluation of those `operands` that may fail."""
    checks: list[ir.Assign] = []
    for operand in operands:
        keep_errors(ctx, operand, checks)
    return with_prelude(checks, result)


def split_checks(ctx: LoweringContext, condition: ir.Expr) -> tuple[tuple[ir.Statement, ...], ir.Expr]:
    """Separate a constant condition from the checks that precede it. Return any other condition unchanged."""
    match condition:
        case ir.Do(_, (ir.Assign(slot), *_) as checks, ir.Const() as constant) if slot in ctx.check_slots:
            return checks, constant
        case ir.Operate(kind, "not", (operand,)):
            inner_checks, negated = split_checks(ctx, operand)
            if inner_checks and isinstance(negated, ir.Const):
                return inner_checks, ir.Const(kind, not negated.value)
    return (), condition


def may_raise(ctx: LoweringContext, part: Any) -> bool:
    """Return True if an IR subtree may fail. This is `may_fail`, refined by what the lowering knows."""
    return any(node_may_fail(node) and not _is_safe(ctx, node) for node in walk_ir(part))


def _is_safe(ctx: LoweringContext, node: Any) -> bool:
    match node:
        case ir.Display(SeqType() | SetType() as kind, elements):
            return len(elements) <= kind.max_elements
        case ir.Convert(target, ir.Local(_, slot)):
            return ctx.narrowed.get(slot) == target
    return False
