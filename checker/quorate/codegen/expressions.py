"""Code generation for IR expressions: the dispatch on the node, references, and composite values."""

from dataclasses import replace

from quorate.codegen import collections
from quorate.codegen.context import EmitContext
from quorate.codegen.conversions import convert, emit_constant, ternary
from quorate.codegen.folds import emit_fold
from quorate.codegen.llvm.builder import MutableLocal
from quorate.codegen.llvm.module import I1, Value, bool_constant, i64
from quorate.codegen.operators import emit_operator
from quorate.codegen.packing import access, ranking
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.stubs import emit_condition
from quorate.compiler import ir
from quorate.compiler.stubs import LOOKUP
from quorate.language.types import MapType, RecordType, SeqType, Type


def emit_expression(ctx: EmitContext, node: ir.Expr) -> Value:
    """Emit an expression and return its value in register form."""
    match node:
        case ir.Const():
            return emit_constant(ctx, node)
        case ir.Local(_, slot):
            storage = ctx.local_storage(slot)
            return storage.get() if isinstance(storage, MutableLocal) else access.load(ctx.b, storage)
        case ir.Variable() | ir.Field() | ir.Index():
            return access.load(ctx.b, emit_ref(ctx, node))
        case ir.Operate(_, operator, (ir.Const(_, int(table)), *_), int(site)) if operator == LOOKUP:
            return emit_condition(ctx, table, site)
        case ir.Operate():
            return emit_operator(ctx, node)
        case ir.Lazy():
            return _emit_short_circuit(ctx, node)
        case ir.Choose(kind, condition, then, otherwise):
            return ternary(
                ctx,
                kind,
                emit_expression(ctx, condition),
                lambda: emit_expression(ctx, then),
                lambda: emit_expression(ctx, otherwise),
            )
        case ir.Convert(kind, value, site):
            return convert(ctx, emit_expression(ctx, value), value.type, kind, site)
        case ir.Make(kind, fields):
            return _emit_record(ctx, kind, fields)
        case ir.Display():
            return _emit_collection_literal(ctx, node)
        case ir.Slice():
            return _emit_slice(ctx, node)
        case ir.Fold():
            return emit_fold(ctx, node)
        case ir.Do(_, body, result):
            ctx.emit_statements(body)
            return emit_expression(ctx, result)


def emit_ref(ctx: EmitContext, node: ir.Expr) -> PackedRef:
    """Return a reference to the value of `node`: into the state, into a local, or to a spilled temporary."""
    match node:
        case ir.Variable(_, index, state):
            ref = ctx.variable_ref(index, state)
            # Copy the value, so that whole-word reads do not see the variables that share its last word.
            return replace(ref, address=access.load(ctx.b, ref), shared=False) if ref.shared else ref
        case ir.Local(_, slot):
            storage = ctx.local_storage(slot)
            if isinstance(storage, PackedRef):
                return storage
        case ir.Field(_, record, name):
            return access.field_ref(ctx.b, emit_ref(ctx, record), name)
        case ir.Index(kind, container, index, site):
            return element_ref(ctx, emit_ref(ctx, container), kind, index, site)
    return access.spill(ctx.b, node.type, emit_expression(ctx, node))


def element_ref(ctx: EmitContext, container: PackedRef, kind: Type, index: ir.Expr, site: int) -> PackedRef:
    """Return a reference to `container[index]`, with a bounds check if the container is a sequence."""
    if isinstance(container.type, MapType):
        return access.cell_ref(
            ctx.b, container, ranking.rank(ctx.b, container.type.key_type, emit_expression(ctx, index))
        )
    position = collections.normalize_index(
        ctx.b, emit_expression(ctx, index), access.seq_length(ctx.b, container), ctx.fail_at(site)
    )
    if kind.cardinality == 0 or not container.type.max_len:  # type: ignore[attr-defined]
        return access.allocate_zeroed(ctx.b, kind)
    return access.cell_ref(ctx.b, container, position)


def _emit_short_circuit(ctx: EmitContext, node: ir.Lazy) -> Value:
    """Emit `and` or `or` with short-circuit evaluation, since later operands may be undefined."""
    deciding_value = bool_constant(node.operator == "or")
    result = ctx.b.variable(I1, deciding_value)
    with ctx.b.region("lazy") as leave:
        for argument in node.arguments:
            value = emit_expression(ctx, argument)
            with ctx.b.if_(value if node.operator == "or" else ctx.b.not_(value)):
                ctx.b.branch(leave)
        result.set(ctx.b.not_(deciding_value))
    return result.get()


def _emit_record(ctx: EmitContext, kind: Type, fields: tuple[ir.Expr, ...]) -> Value:
    assert isinstance(kind, RecordType)
    values = [emit_expression(ctx, value) for value in fields]
    ref = access.allocate_zeroed(ctx.b, kind)
    for name, value in zip(kind.fields, values, strict=True):
        access.store(ctx.b, access.field_ref(ctx.b, ref, name), value)
    return access.load(ctx.b, ref)


def _emit_collection_literal(ctx: EmitContext, node: ir.Display) -> Value:
    values = [emit_expression(ctx, element) for element in node.elements]
    ref = access.allocate_zeroed(ctx.b, node.type)
    for value in values:
        if isinstance(node.type, SeqType):
            collections.append(ctx.b, ref, value, ctx.fail_at(node.site))
        else:
            collections.add(ctx.b, ref, value, ctx.fail_at(node.site))
    return access.load(ctx.b, ref)


def _emit_slice(ctx: EmitContext, node: ir.Slice) -> Value:
    source = emit_ref(ctx, node.sequence)
    length = access.seq_length(ctx.b, source)
    b = ctx.b

    def clamp_bound(bound: ir.Expr) -> Value:
        value = emit_expression(ctx, bound)
        value = b.select(b.icmp_signed("<", value, i64(0)), b.add(value, length), value)
        value = b.select(b.icmp_signed("<", value, i64(0)), i64(0), value)
        return b.select(b.icmp_signed(">", value, length), length, value)

    start = i64(0) if node.start is None else clamp_bound(node.start)
    stop = length if node.stop is None else clamp_bound(node.stop)
    result = access.allocate_zeroed(b, node.type)
    collections.append_slice(b, result, source, start, stop)
    return access.load(b, result)
