"""Removal of the code that parameters switch off: whatever follows a guard that is false in every state."""

from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.ir_walk import once_per_object, walk_ir
from quorate.compiler.never_enabled import static_truth


@once_per_object
def switched_off_prefix(action: ir.ActionIR) -> ir.ActionIR | None:
    """Return the part of an action up to a guard that always stops it, or None if the action may complete.

    The part has the same runtime errors, pruned steps and coverage as the whole, at the current parameter values.
    """
    body = _until_false_guard(action.body)
    return None if body is None else replace(action, body=body)


def stops_before(action: ir.ActionIR, site: int) -> bool:
    """Return True if a guard always stops an action before the code from `site` on."""
    prefix = switched_off_prefix(action)
    return prefix is not None and all(node.site < site for node in walk_ir(prefix.body) if isinstance(node, ir.Guard))


def _until_false_guard(body: tuple[ir.Statement, ...]) -> tuple[ir.Statement, ...] | None:
    for position, statement in enumerate(body):
        match statement:
            case ir.Guard("require" | "within", condition) if static_truth(condition, None) is False:
                return *body[:position], replace(statement, condition=_evaluated_part(condition))
            case ir.Guard() | ir.Assign():
                continue
            case ir.Block(label, inner) if (prefix := _until_false_guard(inner)) is not None:
                return *body[:position], ir.Block(label, prefix)
        if position == len(body) - 1 or _may_jump_out(statement):
            break
    return None


def _may_jump_out(statement: ir.Statement) -> bool:
    nodes = list(walk_ir(statement))
    own_labels = {node.label for node in nodes if isinstance(node, ir.Block | ir.For)}
    return any(isinstance(node, ir.Leave) and node.label not in own_labels for node in nodes)


def _evaluated_part(condition: ir.Expr) -> ir.Expr:
    """Drop the operands of a false conjunction that short-circuiting never evaluates."""
    if not isinstance(condition, ir.Lazy) or condition.operator != "and":
        return condition
    last = [static_truth(part, None) for part in condition.arguments].index(False)
    return replace(condition, arguments=condition.arguments[: last + 1])
