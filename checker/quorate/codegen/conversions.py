"""Code generation for constants and for checked conversions between types."""

from collections.abc import Callable

from quorate.codegen.context import EmitContext
from quorate.codegen.llvm.module import I1, I64, POINTER, Value, bool_constant, i64
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import is_narrow
from quorate.compiler import ir
from quorate.language.types import BoolType, IntType, MessageType, NothingType, OptionType, RecordType, Type, UnionType


def emit_constant(ctx: EmitContext, node: ir.Const) -> Value:
    if isinstance(node.type, BoolType):
        return bool_constant(bool(node.value))
    if node.value is None and not is_narrow(node.type):
        return access.allocate_zeroed(ctx.b, node.type).address
    return i64(node.value or 0)


def convert(ctx: EmitContext, value: Value, source: Type, target: Type, site: int) -> Value:
    """Convert `value` from type `source` to `target`, with a runtime error at `site` if it does not fit."""
    if source == target:
        return value
    if isinstance(source, NothingType):
        # An element of an always-empty collection: this code is unreachable, so any value works.
        return emit_constant(ctx, ir.Const(target, None))
    if isinstance(target, OptionType):
        return _to_option(ctx, value, source, target, site)
    if isinstance(source, OptionType):
        ctx.fail_if(ctx.b.not_(access.is_some(ctx.b, source, value)), site)
        return convert(ctx, access.unwrap(ctx.b, source, value), source.of, target, site)
    match source, target:
        case IntType(), IntType():
            if source.lo < target.lo or source.hi > target.hi:
                check_range(ctx, value, target, site)
            return value
        case RecordType(), UnionType():
            return access.wrap_message(ctx.b, target, source, value)
        case UnionType(), MessageType():
            position = source.variant_index(target.name)
            ctx.fail_if(ctx.b.not_(access.has_tag(ctx.b, source, position, value)), site)
            return access.extract_message(ctx.b, source, position, value)
    raise TypeError(f"{source!r} to {target!r}")


def _to_option(ctx: EmitContext, value: Value, source: Type, target: OptionType, site: int) -> Value:
    if not isinstance(source, OptionType):
        return access.wrap_some(ctx.b, target, convert(ctx, value, source, target.of, site))
    if isinstance(source.of, NothingType):
        return emit_constant(ctx, ir.Const(target, None))
    return ternary(
        ctx,
        target,
        access.is_some(ctx.b, source, value),
        lambda: access.wrap_some(
            ctx.b, target, convert(ctx, access.unwrap(ctx.b, source, value), source.of, target.of, site)
        ),
        lambda: emit_constant(ctx, ir.Const(target, None)),
    )


def check_range(ctx: EmitContext, value: Value, kind: IntType, site: int) -> None:
    b = ctx.b
    below = b.icmp_signed("<", value, i64(kind.lo))
    above = b.icmp_signed(">", value, i64(kind.hi))
    ctx.fail_if(b.or_(below, above), site)


def ternary(
    ctx: EmitContext, kind: Type, condition: Value, then: Callable[[], Value], otherwise: Callable[[], Value]
) -> Value:
    register = I1 if isinstance(kind, BoolType) else I64 if is_narrow(kind) else POINTER
    result = ctx.b.variable(register)
    with ctx.b.if_else(condition) as (then_arm, else_arm):
        with then_arm:
            result.set(then())
        with else_arm:
            result.set(otherwise())
    return result.get()
