"""What is plain of the condition of an action without a search: whether it is false in every state.

The types may say so, whatever the parameters are: that is a mistake. Or a constant does, as in `require(self.syncs)`
without syncs, or `within(self.crashed < self.crashes)` without crashes: then a parameter, or a variant of the model,
has switched the action off, and that is meant.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, read
from quorate.language import declarations
from quorate.language.model import Model
from quorate.language.params import Expression
from quorate.language.types import IntType, Type


def impossible(model: Model, action: ir.ActionIR) -> Iterator[ir.Guard]:
    """The conditions of an action that the types forbid, whatever the parameters are."""
    free = _bounded_by_parameters(model)
    return (
        guard for guard in _guards(action.body) if guard.kind == "require" and _truth(guard.condition, free) is False
    )


def switched_off(model: Model, action: ir.ActionIR) -> bool:
    """True if a constant, such as a parameter, keeps an action from ever happening."""
    return not any(impossible(model, action)) and any(
        _truth(guard.condition, None) is False for guard in _guards(action.body)
    )


class _ParameterBounds(declarations.Resolver):
    """Notes whether it meets an integer whose least or greatest value is computed from parameters."""

    computed = False

    def integers(self, declaration: declarations.Int) -> IntType:
        self.computed |= isinstance(declaration.lo, Expression) or isinstance(declaration.hi, Expression)
        return super().integers(declaration)


def _bounded_by_parameters(model: Model) -> frozenset[int]:
    """The indices of the variables whose numbers have another range at other parameters."""
    found = set()
    for index, name in enumerate(model.variables):
        bounds = _ParameterBounds(model.parameters_in_use)
        model._declared[name].resolve(bounds)
        if bounds.computed:
            found.add(index)
    return frozenset(found)


def _guards(body: tuple[ir.Statement, ...]) -> Iterator[ir.Guard]:
    """The `require`s and `within`s that every run of a body comes to, as far as is plain: before any branch or jump."""
    for statement in body:
        match statement:
            case ir.Block(_, inner):
                yield from _guards(inner)
                if any(isinstance(node, ir.Leave) for node in nodes(inner)):
                    return
            case ir.Guard(kind="require" | "within"):
                yield statement
            case ir.Branch() if any(isinstance(node, ir.Leave) for node in nodes(statement)):
                return
            case ir.Leave():
                return


def _truth(condition: ir.Expr, free: frozenset[int] | None) -> bool | None:
    """What a condition is in every state, or None if that is not plain. Constants and the `free` variables may be
    anything; if `free` is None, the parameters are as they are in use."""
    match condition:
        case ir.Const(_, bool(value)):
            return value if free is None else None
        case ir.Lazy(_, operator, parts):
            known = [_truth(part, free) for part in parts]
            decisive = operator == "or"
            if decisive in known:
                return decisive
            return None if None in known else not decisive
        case ir.Operate(_, "not", (inner,)):
            truth = _truth(inner, free)
            return None if truth is None else not truth
        case ir.Operate(_, "eq", (ir.Const(left_type, left), ir.Const(right_type, right))) if left_type == right_type:
            return left == right if free is None else None
        case ir.Operate(_, operator, (left, right)):
            return _comparison(operator, _range(left, free), _range(right, free))
    return None


def _comparison(operator: str, left: tuple[int, int] | None, right: tuple[int, int] | None) -> bool | None:
    """The answer where the ranges alone give it."""
    if left is None or right is None:
        return None
    match operator:
        case "lt":
            return True if left[1] < right[0] else False if left[0] >= right[1] else None
        case "le":
            return True if left[1] <= right[0] else False if left[0] > right[1] else None
        case "gt" | "ge":
            return _comparison("lt" if operator == "gt" else "le", right, left)
        case "eq":
            return False if left[1] < right[0] or right[1] < left[0] else None
    return None


def _range(value: ir.Expr, free: frozenset[int] | None) -> tuple[int, int] | None:
    """The least and greatest value of an integer, before it was made wider for a comparison."""
    while isinstance(value, ir.Convert):
        if not isinstance(value.value.type, IntType):
            break
        value = value.value
    kind: Type = value.type
    computed = any(isinstance(node, ir.Const) and node.source is not None for node in nodes(value))
    if not isinstance(kind, IntType) or (free is not None and (computed or read(value) & free)):
        return None
    assert isinstance(kind.lo, int)
    assert isinstance(kind.hi, int)
    return kind.lo, kind.hi
