"""Code generation for quantifiers over bitsets, which become a few ANDs with precomputed masks instead of a loop.

The mask tables are filled at load time (see `quorate.codegen.llvm.lookup_tables`).
"""

from contextlib import ExitStack
from dataclasses import replace
from functools import reduce
from typing import Any

from quorate.codegen import collections
from quorate.codegen.context import EmitContext, EmitFrame
from quorate.codegen.coverage import condition_sites
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import has_initializer, table_initializer
from quorate.codegen.llvm.module import I1, Value, bool_constant, i64
from quorate.codegen.loops import nested_loops
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import WORD, is_narrow, max_code, width
from quorate.codegen.set_masks import ElementMask, MaskedQuantifier, MaskLookup, quantifier_to_masks
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.speculation_safety import can_speculate
from quorate.host.digest import digest


def emit_quantifier(ctx: EmitContext, node: ir.Fold) -> Value:
    """Emit `any` or `all` with mask operations where possible, and with loops otherwise."""
    if ctx.load_precomputed is not None and (precomputed := ctx.load_precomputed(node)) is not None:
        return precomputed
    if not ctx.use_tables:
        return _emit_quantifier_loops(ctx, node)
    masked = quantifier_to_masks(node)
    if masked is None or _tracks_coverage(ctx, (node.loops, node.element)):
        return _emit_quantifier_loops(ctx, _hoist_conditions(ctx, node))
    b = ctx.b
    bits = _load_masked_words(ctx, masked)
    failing = [i64(0)]
    for lookup in masked.conditions:
        bits = apply_mask(ctx, lookup, bits, failing)
    # The words may also hold messages of other types.
    type_masks = masked.decisive[0].mask.bits.values()
    in_range = [b.and_(word, i64(mask)) for word, mask in zip(bits, type_masks, strict=True)]
    for lookup in masked.decisive:
        bits = apply_mask(ctx, lookup, bits, failing)
    result = b.variable(I1)
    with b.if_else(b.icmp_unsigned("!=", reduce(b.or_, failing), i64(0)), likely=False) as (fails, succeeds):
        with fails:
            # Some element raises an error, but an earlier one may decide the result: fall back to the loop.
            result.set(_emit_quantifier_loops(ctx, node))
        with succeeds:
            ctx.coverage.mark(node.site, 1)
            with b.if_(b.icmp_unsigned("!=", reduce(b.or_, in_range), i64(0))):
                ctx.coverage.mark(node.site, 0)
            decided = reduce(b.or_, bits)
            result.set(b.icmp_unsigned("!=" if node.kind == "any" else "==", decided, i64(0)))
    return result.get()


def _emit_quantifier_loops(ctx: EmitContext, node: ir.Fold) -> Value:
    deciding_value = bool_constant(node.kind == "any")
    result = ctx.b.variable(I1, ctx.b.not_(deciding_value))
    ctx.coverage.mark(node.site, 1)
    with ctx.b.region("known") as leave, nested_loops(ctx, node.loops):
        ctx.coverage.mark(node.site, 0)
        value = ctx.emit(node.element)
        with ctx.b.if_(value if node.kind == "any" else ctx.b.not_(value)):
            result.set(deciding_value)
            ctx.b.branch(leave)
    return result.get()


def _tracks_coverage(ctx: EmitContext, part: Any) -> bool:
    """Return True if the IR subtree `part` contains a condition whose coverage is recorded."""
    return any(site in ctx.coverage.positions for _, site in condition_sites(part))


def _hoist_conditions(ctx: EmitContext, node: ir.Fold) -> ir.Fold:
    """Return an equivalent `any` with each conjunct moved to the outermost loop that binds its locals. In `any(v !=
    w and chosen(v) and chosen(w) for v in V for w in W)`, a false `chosen(v)` then skips all `w`."""
    if node.kind != "any" or len(node.loops) == 1 or _tracks_coverage(ctx, node) or not can_speculate(node):
        return node
    conditions = [*(test for loop in node.loops for test in loop.conditions), node.element]
    pending = [part for test in conditions for part in conjuncts(test)]
    loops = []
    for depth, loop in enumerate(node.loops, 1):
        later = {slot for inner in node.loops[depth:] for slot in (inner.slot, *(let.slot for let in inner.lets))}
        ready = tuple(test for test in pending if later.isdisjoint(locals_read(test)))
        pending = [test for test in pending if test not in ready]
        loops.append(replace(loop, conditions=ready))
    return replace(node, loops=tuple(loops), element=ir.Const(BOOL, True))


def _load_masked_words(ctx: EmitContext, masked: MaskedQuantifier) -> list[Value]:
    """Load the words of a bitset that hold the elements over which a quantifier ranges."""
    ref = ctx.emit_members(masked.container)
    if is_narrow(ref.type):
        return [access.load_bits(ctx.b, ref.address, ref.shift, width(ref.type))]
    return [ctx.b.load_at(ref.address, word) for word in masked.decisive[0].mask.bits]


def apply_mask(ctx: EmitContext, lookup: MaskLookup, bits: list[Value], failing: list[Value]) -> list[Value]:
    """Filter the bitset `bits` by a condition. Elements on which the condition raises are appended to `failing`."""
    b = ctx.b
    mask = lookup.mask
    row = i64(0)
    for key in lookup.keys:
        row = b.add(b.mul(row, i64(max_code(key.type) + 1)), access.to_packed(b, key.type, ctx.emit(key)))
    start = b.mul(row, i64(len(mask.bits)))

    def intersect(table: Value) -> list[Value]:
        return [b.and_(word, b.load_at(table, b.add(start, i64(k)))) for k, word in enumerate(bits)]

    if not can_speculate(mask.condition):
        failing += intersect(_mask_table(ctx, mask, "fails"))
    return intersect(_mask_table(ctx, mask, "holds"))


def _mask_table(ctx: EmitContext, mask: ElementMask, outcome: str) -> Value:
    """Return the address of the table of elements for which a condition is true ("holds") or raises ("fails"). Emit
    the table's initializer on first use."""
    module = ctx.b.module
    suffix = digest(repr(mask))[:20]
    size = mask.rows * len(mask.bits)
    tables = {name: module.global_array(f"{name}_{suffix}", size) for name in ("holds", "fails")}
    if not has_initializer(module, suffix):
        with table_initializer(module, suffix) as b:
            _MaskTableFiller(b, ctx, mask, tables).emit_body()
    return tables[outcome]


class _MaskTableFiller:
    """Emitter of the code that fills a mask's tables by evaluating its condition for all elements and keys."""

    def __init__(self, b: LLVMBuilder, parent: EmitContext, mask: ElementMask, tables: dict[str, Value]) -> None:
        self.b = b
        self.ctx = parent.for_table_initializer(b, EmitFrame((), mask.local_types, self.emit_fault))
        self.mask = mask
        self.tables = tables

    def emit_body(self) -> None:
        b = self.b
        mask = self.mask
        with ExitStack() as loops:
            row = i64(0)
            for slot, kind in enumerate(mask.keys, 1):
                value = self.ctx.unrank(kind, loops.enter_context(b.for_range(0, kind.cardinality)))
                self.ctx.assign_local(slot, value)
                row = b.add(b.mul(row, i64(max_code(kind) + 1)), access.to_packed(b, kind, value))
            self.row = row
            self.element = loops.enter_context(b.for_range(mask.first, mask.first + mask.element.cardinality))
            self.next = loops.enter_context(b.region("next"))
            self.ctx.assign_local(0, collections.element_at_bit(b, mask.element, self.element, mask.first))
            with b.if_(self.ctx.emit(mask.condition)):
                self.set_element_bit("holds")

    def set_element_bit(self, table: str) -> None:
        b = self.b
        word, bit = b.udivmod(self.element, WORD)
        index = b.add(b.mul(self.row, i64(len(self.mask.bits))), b.sub(word, i64(min(self.mask.bits))))
        bit = b.shl(i64(1), bit)
        b.store_at(self.tables[table], index, b.or_(b.load_at(self.tables[table], index), bit))

    def emit_fault(self, _: int) -> None:
        self.set_element_bit("fails")
        self.b.branch(self.next)
