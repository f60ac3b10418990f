"""Code generation for IR statements, and the constructor of the context that all emitting functions take."""

from typing import Any

from quorate.codegen import collections
from quorate.codegen.context import NO_COVERAGE, Dispatchers, EmitContext, EmitFrame
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.coverage_codegen import CoverageRecorder
from quorate.codegen.expressions import element_ref, emit_expression, emit_ref
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import Value, i64
from quorate.codegen.loops import each_value
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import StateLayout, is_narrow
from quorate.codegen.packing.sorted_collections import has_few_slots
from quorate.codegen.picks import emit_pick
from quorate.compiler import ir
from quorate.language.types import BagType, MapType, UnionType


def new_context(
    b: LLVMBuilder, system: ir.System, layout: StateLayout, frame: EmitFrame, plan: CoveragePlan = NO_COVERAGE
) -> EmitContext:
    """Return the context for emitting IR at the builder's position. `plan` lists the conditions to record."""
    dispatchers = Dispatchers(emit_expression, emit_ref, emit_statements)
    return EmitContext(b, system, layout, frame, dispatchers, CoverageRecorder(b, plan))


def emit_statements(ctx: EmitContext, body: tuple[ir.Statement, ...]) -> None:
    for statement in body:
        _emit_statement(ctx, statement)


def _emit_statement(ctx: EmitContext, node: ir.Statement) -> None:
    match node:
        case ir.Assign(slot, value):
            ctx.assign_local(slot, ctx.emit(value))
        case ir.Store(target, value):
            # Python evaluates the right-hand side before the target's subscripts.
            new = _snapshot(ctx, value.type, ctx.emit(value))
            access.store(ctx.b, _target_ref(ctx, target), new)
        case ir.Update():
            if ctx.divert_update is None or not ctx.divert_update(node):
                _emit_update(ctx, node)
        case ir.Branch(condition, then, otherwise, site):
            with ctx.b.if_else(ctx.emit(condition)) as (then_arm, else_arm):
                with then_arm:
                    ctx.coverage.mark(site, 0)
                    emit_statements(ctx, then)
                with else_arm:
                    ctx.coverage.mark(site, 1)
                    emit_statements(ctx, otherwise)
        case ir.For():
            _emit_for(ctx, node)
        case ir.Block(label, body):
            with ctx.b.region("block") as leave:
                ctx.frame.labels[label] = leave
                emit_statements(ctx, body)
        case ir.Leave(label):
            ctx.b.branch(ctx.frame.labels[label])
        case ir.Guard("require", ir.Operate(_, "contains", (items, ir.Local(_, slot)))) if slot in ctx.frame.picks:
            emit_pick(ctx, items, slot)
        case ir.Guard(kind, condition, site):
            with ctx.b.if_(ctx.b.not_(ctx.emit(condition))):
                ctx.coverage.mark(site, 1)
                if kind == "assert":
                    ctx.frame.on_fault(site)
                else:
                    ctx.fail_guard(kind, site)
            ctx.coverage.mark(site, 0)


def _snapshot(ctx: EmitContext, kind: Any, value: Value) -> Value:
    """Return `value` in a form that later stores to the state cannot change, by copying it if it is wide."""
    if is_narrow(kind):
        return value
    copy = access.allocate(ctx.b, kind)
    access.store(ctx.b, copy, value)
    return copy.address


def _target_ref(ctx: EmitContext, target: ir.Target) -> PackedRef:
    ref = ctx.variable_ref(target.variable, 0)
    for position, step in enumerate(target.path):
        if isinstance(step, str):
            ref = access.field_ref(ctx.b, ref, step)
        else:
            index, site = step
            ref = element_ref(ctx, ref, _step_type(ref, target, position), index, site)
    return ref


def _step_type(ref: PackedRef, target: ir.Target, position: int) -> Any:
    kind: Any = ref.type
    if position == len(target.path) - 1:
        return target.type
    return kind.value_type if isinstance(kind, MapType) else kind.element


def _emit_update(ctx: EmitContext, node: ir.Update) -> None:
    ref = _target_ref(ctx, node.target)
    values = [_snapshot(ctx, argument.type, ctx.emit(argument)) for argument in node.arguments]
    fail_if = ctx.fail_at(node.site)
    match node.operator:
        case "add":
            collections.add(ctx.b, ref, values[0], fail_if)
        case "discard":
            collections.discard(ctx.b, ref, values[0])
        case "append":
            collections.append(ctx.b, ref, values[0], fail_if)
        case "pop":
            collections.pop(ctx.b, ref, values[0], fail_if)
        case "clear":
            access.clear(ctx.b, ref)
        case _:
            raise TypeError(node.operator)


def _emit_for(ctx: EmitContext, node: ir.For) -> None:
    domain = node.domain
    if isinstance(domain, ir.Elements):
        # Iterate over a snapshot, because the body may modify the collection.
        kind = domain.container.type
        copy = access.spill(ctx.b, kind, _snapshot(ctx, kind, ctx.emit(domain.container)))
        with ctx.each_element(copy, domain.option) as value:
            _emit_iteration(ctx, node, value)
    else:
        with each_value(ctx, domain) as value:
            _emit_iteration(ctx, node, value)


def _emit_iteration(ctx: EmitContext, node: ir.For, value: Value) -> None:
    with ctx.b.region("turn") as leave:
        ctx.frame.labels[node.label] = leave
        ctx.assign_local(node.slot, value)
        emit_statements(ctx, node.body)


def consume_message(ctx: EmitContext, ref: PackedRef, message: Value, option: int) -> None:
    """Remove a received message from the network if it is a bag; a set keeps its messages."""
    kind = ref.type
    if isinstance(kind, BagType):
        assert isinstance(kind.element, UnionType)
        collections.discard(ctx.b, ref, access.wrap_message(ctx.b, kind.element, kind.element.options[option], message))
        if has_few_slots(kind) and kind.slots:
            # The last slot is now free. Clearing it explicitly lets LLVM drop the overflow check of a reply.
            access.clear(ctx.b, access.cell_ref(ctx.b, ref, i64(kind.slots - 1)))


def dequeue(ctx: EmitContext, queue: PackedRef) -> None:
    collections.pop(ctx.b, queue, i64(0), lambda _: None)
