"""Code generation for folds: sums, extrema and comprehensions. Quantifiers are in `quantifiers`."""

from quorate.codegen import collections
from quorate.codegen.context import EmitContext
from quorate.codegen.conversions import check_range
from quorate.codegen.llvm.module import I1, I64, Value, bool_constant, i64
from quorate.codegen.loops import nested_loops
from quorate.codegen.packing import access, ranking
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import WORD, cell_layout, is_narrow
from quorate.codegen.quantifiers import emit_quantifier
from quorate.compiler import ir
from quorate.compiler.ops import OPERATORS
from quorate.language.types import WIDE_INT, MapType, SeqType, SetType


def emit_fold(ctx: EmitContext, node: ir.Fold) -> Value:
    match node.kind:
        case "any" | "all":
            return emit_quantifier(ctx, node)
        case "sum":
            return _emit_sum(ctx, node)
        case "min" | "max":
            return _emit_min_max(ctx, node)
        case _:
            return _emit_comprehension(ctx, node)


def _emit_sum(ctx: EmitContext, node: ir.Fold) -> Value:
    result = ctx.b.variable(I64, i64(0))
    with nested_loops(ctx, node.loops):
        result.add(ctx.emit(node.element))
        if node.type == WIDE_INT:
            check_range(ctx, result.get(), WIDE_INT, node.site)
    return result.get()


def _emit_min_max(ctx: EmitContext, node: ir.Fold) -> Value:
    b = ctx.b
    best = b.variable(I64, i64(0))
    has_value = b.variable(I1, bool_constant(False))
    operator = OPERATORS[f"{node.kind}2"]
    with nested_loops(ctx, node.loops):
        value = ctx.emit(node.element)
        best.set(b.select(has_value.get(), operator.llvm(b, best.get(), value), value))
        has_value.set(bool_constant(True))
    if node.default is None:
        ctx.fail_if(b.not_(has_value.get()), node.site)
    else:
        best.set(b.select(has_value.get(), best.get(), ctx.emit(node.default)))
    return best.get()


def _emit_comprehension(ctx: EmitContext, node: ir.Fold) -> Value:
    """Emit a comprehension. If it merely copies a bitset or selects one message type, copy the bits directly."""
    match node:
        case ir.Fold(
            SetType() as kind,
            "set",
            (ir.Loop(slot, ir.Elements(element_type, container, option), (), ()),),
            ir.Local(_, yielded),
        ) if (
            ctx.use_tables
            and slot == yielded
            and element_type == kind.element
            and kind.has_bits
            and is_narrow(kind)
            and container.type.has_bits
        ):
            element, first = collections.element_type_and_offset(container.type, option)
            return _load_bit_range(ctx, ctx.emit_ref(container), first, element.cardinality)
    return _emit_comprehension_loops(ctx, node)


def _emit_comprehension_loops(ctx: EmitContext, node: ir.Fold) -> Value:
    ref = access.allocate_zeroed(ctx.b, node.type)
    kind = node.type
    with nested_loops(ctx, node.loops):
        value = ctx.emit(node.element)
        if isinstance(kind, MapType):
            key = ctx.emit(ir.Local(kind.key_type, node.loops[0].slot))
            access.store(ctx.b, access.cell_ref(ctx.b, ref, ranking.rank(ctx.b, kind.key_type, key)), value)
        elif isinstance(kind, SeqType):
            collections.append(ctx.b, ref, value, ctx.fail_at(node.site))
        else:
            collections.add(ctx.b, ref, value, ctx.fail_at(node.site))
    return access.load(ctx.b, ref)


def _load_bit_range(ctx: EmitContext, ref: PackedRef, first: int, count: int) -> Value:
    """Load `count` (at most 64) bits of a bitset, starting at bit `first`."""
    if is_narrow(ref.type):
        return access.load_bits(ctx.b, ref.address, access.add_offsets(ctx.b, ref.shift, first), count)
    b = ctx.b
    word, shift = divmod(cell_layout(ref.type).offset(first), WORD)
    low_count = min(count, WORD - shift)
    bits = access.load_bits(b, b.gep(ref.address, word), shift, low_count)
    if low_count == count:
        return bits
    return b.or_(bits, b.shl(access.load_bits(b, b.gep(ref.address, word + 1), 0, count - low_count), i64(low_count)))
