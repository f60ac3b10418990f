"""Code generation for the operators of the IR."""

from quorate.codegen import collections
from quorate.codegen.context import EmitContext
from quorate.codegen.conversions import check_range
from quorate.codegen.llvm.module import Value, i64
from quorate.codegen.llvm.words import ALL_BITS, fill_words
from quorate.codegen.packing import access, ranking, sorted_collections
from quorate.codegen.packing.layout import is_narrow, word_count
from quorate.compiler import ir
from quorate.compiler.ops import OPERATORS
from quorate.compiler.speculation_safety import is_always_defined, may_overflow
from quorate.language.types import WIDE_INT, SetType, Type, UnionType


def emit_operator(ctx: EmitContext, node: ir.Operate) -> Value:
    if node.operator in OPERATORS:
        return _emit_arithmetic(ctx, node)
    match node.operator, node.arguments:
        case "rank", (value,):
            return ranking.rank(ctx.b, value.type, ctx.emit(value))
        case "tag", (value,):
            assert isinstance(value.type, UnionType)
            return access.tag(ctx.b, value.type, ctx.emit(value))
        case "eq", (left, right):
            return sorted_collections.equal(ctx.b, left.type, ctx.emit(left), ctx.emit(right))
        case "contains", (container, item):
            return collections.contains(ctx.b, ctx.emit_members(container), ctx.emit(item))
        case "count", (container, item):
            return collections.count(ctx.b, ctx.emit_ref(container), ctx.emit(item))
        case "len", (container,):
            return collections.length(ctx.b, ctx.emit_ref(container))
        case "subset", (left, right):
            return collections.is_subset(ctx.b, ctx.emit_ref(left), ctx.emit_ref(right))
        case "full", ():
            return _emit_full_set(ctx, node.type)
        case "concat", (left, right):
            result = access.allocate_zeroed(ctx.b, node.type)
            for part in (ctx.emit_ref(left), ctx.emit_ref(right)):
                collections.append_slice(ctx.b, result, part, i64(0), access.seq_length(ctx.b, part))
            return access.load(ctx.b, result)
        case name, (left, right):
            site = node.site or 0
            return access.load(
                ctx.b, collections.combine_sets(ctx.b, name, ctx.emit_ref(left), ctx.emit_ref(right), ctx.fail_at(site))
            )
    raise TypeError(node.operator)


def _emit_arithmetic(ctx: EmitContext, node: ir.Operate) -> Value:
    operator = OPERATORS[node.operator]
    b = ctx.b
    values = [ctx.emit(argument) for argument in node.arguments]
    site = node.site or 0
    if operator.precondition is not None and not is_always_defined(node):
        ctx.fail_if(b.not_(operator.precondition(b, *values)), site)
    if may_overflow(node):
        return _emit_overflow_checked(ctx, node.operator, values, node.overflow or 0)
    result: Value = operator.llvm(b, *values)
    return result


def _emit_overflow_checked(ctx: EmitContext, name: str, values: list[Value], site: int) -> Value:
    """Emit arithmetic that raises a runtime error, instead of wrapping, if the result is outside `WIDE_INT`."""
    b = ctx.b
    result: Value
    if name == "lshift":
        result = OPERATORS[name].llvm(b, *values)
        ctx.fail_if(b.icmp_signed("!=", OPERATORS["rshift"].llvm(b, result, values[1]), values[0]), site)
    elif name == "mul":
        result, too_large = b.mul_with_overflow(*values)
        ctx.fail_if(too_large, site)
    else:
        # Operands of at most 2**61 cannot overflow 64 bits.
        result = OPERATORS[name].llvm(b, *values)
    check_range(ctx, result, WIDE_INT, site)
    return result


def _emit_full_set(ctx: EmitContext, kind: Type) -> Value:
    assert isinstance(kind, SetType)
    count = kind.element.cardinality
    if is_narrow(kind):
        return i64((1 << count) - 1)
    ref = access.allocate(ctx.b, kind)
    last = word_count(kind) - 1
    fill_words(ctx.b, ref.address, last, ALL_BITS)
    ctx.b.store_at(ref.address, last, i64((1 << count - last * 64) - 1))
    return ref.address
