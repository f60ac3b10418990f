"""Code generation for quantifiers over bitsets, which become a few ANDs with precomputed masks instead of a loop.

The mask tables are filled at load time (see `quorate.codegen.llvm.lookup_tables`).
"""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import replace
from functools import reduce
from typing import Any

from quorate.codegen.collections import element_type_and_offset
from quorate.codegen.coverage import CoveragePlan, condition_sites
from quorate.codegen.coverage_codegen import CoverageRecorder
from quorate.codegen.expressions import EmitFrame, ExpressionEmitter
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import has_initializer, table_initializer
from quorate.codegen.llvm.module import I1, Value, i64
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import WORD, cell_layout, is_narrow, max_code, width
from quorate.codegen.set_masks import MAX_TABLE_WORDS, ElementMask, MaskedQuantifier, MaskLookup, quantifier_to_masks
from quorate.codegen.speculation_safety import can_speculate
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read
from quorate.compiler.lowering.coercion import BOOL
from quorate.host.digest import digest
from quorate.language.types import RecordType, SetType, Type


class QuantifierEmitter(ExpressionEmitter):
    """An expression emitter that compiles quantifiers to mask operations where possible, and to loops otherwise."""

    def emit_quantifier(self, node: ir.Fold) -> Value:
        masked = quantifier_to_masks(node)
        if masked is None or self.tracks_coverage((node.loops, node.element)):
            return super().emit_quantifier(self.hoist_conditions(node))
        b = self.b
        bits = self.load_masked_words(masked)
        failing = [i64(0)]
        for lookup in masked.conditions:
            bits = self.apply_mask(lookup, bits, failing)
        # The words may also hold messages of other types.
        type_masks = masked.decisive[0].mask.bits.values()
        in_range = [b.and_(word, i64(mask)) for word, mask in zip(bits, type_masks, strict=True)]
        for lookup in masked.decisive:
            bits = self.apply_mask(lookup, bits, failing)
        result = b.variable(I1)
        with b.if_else(b.icmp_unsigned("!=", reduce(b.or_, failing), i64(0)), likely=False) as (fails, succeeds):
            with fails:
                # Some element raises an error, but an earlier one may decide the result: fall back to the loop.
                result.set(super().emit_quantifier(node))
            with succeeds:
                self.coverage.mark(node.site, 1)
                with b.if_(b.icmp_unsigned("!=", reduce(b.or_, in_range), i64(0))):
                    self.coverage.mark(node.site, 0)
                decided = reduce(b.or_, bits)
                result.set(b.icmp_unsigned("!=" if node.kind == "any" else "==", decided, i64(0)))
        return result.get()

    def tracks_coverage(self, part: Any) -> bool:
        """Return True if the IR subtree `part` contains a condition whose coverage is recorded."""
        return any(site in self.coverage.positions for _, site in condition_sites(part))

    def hoist_conditions(self, node: ir.Fold) -> ir.Fold:
        """Return an equivalent `any` with each conjunct moved to the outermost loop that binds its locals. In `any(v !=
        w and chosen(v) and chosen(w) for v in V for w in W)`, a false `chosen(v)` then skips all `w`."""
        if node.kind != "any" or len(node.loops) == 1 or self.tracks_coverage(node) or not can_speculate(node):
            return node
        conditions = [*(test for loop in node.loops for test in loop.conditions), node.element]
        pending, loops = [part for test in conditions for part in conjuncts(test)], []
        for depth, loop in enumerate(node.loops, 1):
            later = {slot for inner in node.loops[depth:] for slot in (inner.slot, *(let.slot for let in inner.lets))}
            ready = tuple(test for test in pending if later.isdisjoint(locals_read(test)))
            pending = [test for test in pending if test not in ready]
            loops.append(replace(loop, conditions=ready))
        return replace(node, loops=tuple(loops), element=ir.Const(BOOL, True))

    def unrank(self, kind: Type, rank: Value) -> Value:
        if not _needs_unrank_table(kind):
            return super().unrank(kind, rank)
        module = self.b.module
        name = "codes_" + digest(repr(kind))[:20]
        table = module.global_array(name, kind.cardinality)
        if not has_initializer(module, name):
            with table_initializer(module, name) as b, b.for_range(0, kind.cardinality) as index:
                inner = ExpressionEmitter(b, self.system, self.layout, EmitFrame((), (), lambda _: None))
                b.store_at(table, index, inner.to_packed(kind, inner.unrank(kind, index)))
        return self.from_code(kind, self.b.load_at(table, rank))

    def emit_comprehension(self, node: ir.Fold) -> Value:
        """Emit a comprehension. If it merely copies a bitset or selects one message type, copy the bits directly."""
        match node:
            case ir.Fold(
                SetType() as kind,
                "set",
                (ir.Loop(slot, ir.Elements(element_type, container, option), (), ()),),
                ir.Local(_, yielded),
            ) if (
                slot == yielded
                and element_type == kind.element
                and kind.has_bits
                and is_narrow(kind)
                and container.type.has_bits
            ):
                element, first = element_type_and_offset(container.type, option)
                return self.load_bit_range(self.emit_ref(container), first, element.cardinality)
        return super().emit_comprehension(node)

    def load_bit_range(self, ref: PackedRef, first: int, count: int) -> Value:
        """Load `count` (at most 64) bits of a bitset, starting at bit `first`."""
        if is_narrow(ref.type):
            return self.load_bits(ref.address, self.add_offsets(ref.shift, first), count)
        b, (word, shift) = self.b, divmod(cell_layout(ref.type).offset(first), WORD)
        low_count = min(count, WORD - shift)
        bits = self.load_bits(b.gep(ref.address, word), shift, low_count)
        if low_count == count:
            return bits
        return b.or_(bits, b.shl(self.load_bits(b.gep(ref.address, word + 1), 0, count - low_count), i64(low_count)))

    def load_masked_words(self, masked: MaskedQuantifier) -> list[Value]:
        """Load the words of a bitset that hold the elements over which a quantifier ranges."""
        ref = self.emit_ref(masked.container)
        if is_narrow(ref.type):
            return [self.load_bits(ref.address, ref.shift, width(ref.type))]
        return [self.b.load_at(ref.address, word) for word in masked.decisive[0].mask.bits]

    def apply_mask(self, lookup: MaskLookup, bits: list[Value], failing: list[Value]) -> list[Value]:
        """Filter the bitset `bits` by a condition. Elements on which the condition raises are appended to `failing`."""
        b, mask = self.b, lookup.mask
        row = i64(0)
        for key in lookup.keys:
            row = b.add(b.mul(row, i64(max_code(key.type) + 1)), self.to_packed(key.type, self.emit(key)))
        start = b.mul(row, i64(len(mask.bits)))

        def intersect(table: Value) -> list[Value]:
            return [b.and_(word, b.load_at(table, b.add(start, i64(k)))) for k, word in enumerate(bits)]

        if not can_speculate(mask.condition):
            failing += intersect(self.mask_table(mask, "fails"))
        return intersect(self.mask_table(mask, "holds"))

    def mask_table(self, mask: ElementMask, outcome: str) -> Value:
        """Return the address of the table of elements for which a condition is true ("holds") or raises ("fails"). Emit
        the table's initializer on first use."""
        module = self.b.module
        suffix = digest(repr(mask))[:20]
        size = mask.rows * len(mask.bits)
        tables = {name: module.global_array(f"{name}_{suffix}", size) for name in ("holds", "fails")}
        if not has_initializer(module, suffix):
            with table_initializer(module, suffix) as b:
                _MaskTableFiller(b, self, mask, tables).emit_body()
        return tables[outcome]


def _needs_unrank_table(kind: Type) -> bool:
    """Return True for a small record type whose unranking needs division, so that a table lookup is faster."""
    if not isinstance(kind, RecordType) or not is_narrow(kind) or not 0 < kind.cardinality <= MAX_TABLE_WORDS:
        return False
    later_fields = list(kind.fields.values())[1:]
    return any(field.cardinality & (field.cardinality - 1) for field in later_fields)


class _MaskTableFiller(ExpressionEmitter):
    """Emitter of the code that fills a mask's tables by evaluating its condition for all elements and keys."""

    def __init__(self, b: LLVMBuilder, parent: ExpressionEmitter, mask: ElementMask, tables: dict[str, Value]) -> None:
        super().__init__(b, parent.system, parent.layout, EmitFrame((), mask.local_types, self.emit_fault))
        self.mask, self.tables = mask, tables
        self.coverage = CoverageRecorder(b, CoveragePlan(0, ()))

    def emit_body(self) -> None:
        b, mask = self.b, self.mask
        with ExitStack() as loops:
            row = i64(0)
            for slot, kind in enumerate(mask.keys, 1):
                value = self.unrank(kind, loops.enter_context(b.for_range(0, kind.cardinality)))
                self.assign_local(slot, value)
                row = b.add(b.mul(row, i64(max_code(kind) + 1)), self.to_packed(kind, value))
            self.row = row
            self.element = loops.enter_context(b.for_range(mask.first, mask.first + mask.element.cardinality))
            self.next = loops.enter_context(b.region("next"))
            self.assign_local(0, self.element_at_bit(mask.element, self.element, mask.first))
            with b.if_(self.emit(mask.condition)):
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
