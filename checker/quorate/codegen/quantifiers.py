"""Emission of quantifiers over sets of bits: a few ANDs in place of a loop.

The tables of the masks are filled when the code is loaded (`quorate.codegen.llvm.lookup_tables`).
"""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import replace
from functools import reduce
from typing import Any

from quorate.codegen.collections import ranked
from quorate.codegen.coverage import Plan, condition_sites
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.expressions import ExpressionEmitter, Frame
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.lookup_tables import filling, is_filled
from quorate.codegen.llvm.module import I1, Value, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.codegen.packing.layout import WORD, cells, most, narrow, width
from quorate.codegen.set_masks import MOST_WORDS, Mask, Masked, MaskUse, masked
from quorate.codegen.speculation_safety import silent
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_of
from quorate.compiler.lowering.coercion import BOOL
from quorate.host.digest import digest
from quorate.language.types import RecordType, SetType, Type


class QuantifierEmitter(ExpressionEmitter):
    """Emits quantifiers with masks where there are any, else as loops."""

    def quantifier(self, node: ir.Fold) -> Value:
        found = masked(node)
        if found is None or self.is_observed((node.loops, node.element)):
            return super().quantifier(self.sooner(node))
        b = self.b
        bits = self.bits_of(found)
        failing = [i64(0)]
        for asked in found.conditions:
            bits = self.passing(asked, bits, failing)
        # the words may hold messages of other kinds too
        own = found.decisive[0].mask.bits.values()
        ranging = [b.and_(word, i64(bits_there)) for word, bits_there in zip(bits, own, strict=True)]
        for asked in found.decisive:
            bits = self.passing(asked, bits, failing)
        result = b.variable(I1)
        with b.if_else(b.icmp_unsigned("!=", reduce(b.or_, failing), i64(0)), likely=False) as (fails, succeeds):
            with fails:
                # some element fails, but one before it may decide
                result.set(super().quantifier(node))
            with succeeds:
                self.observer.mark(node.site, 1)
                with b.if_(b.icmp_unsigned("!=", reduce(b.or_, ranging), i64(0))):
                    self.observer.mark(node.site, 0)
                decided = reduce(b.or_, bits)
                result.set(b.icmp_unsigned("!=" if node.kind == "any" else "==", decided, i64(0)))
        return result.get()

    def is_observed(self, part: Any) -> bool:
        """True if the coverage of a condition in a part of the IR is noted."""
        return any(site in self.observer.places for _, site in condition_sites(part))

    def sooner(self, node: ir.Fold) -> ir.Fold:
        """The same quantifier, with each condition in the first loop that has all it needs. So `chosen(v)` of
        `any(v != w and chosen(v) and chosen(w) for v in V for w in W)` is asked once for all `w`, most often in vain.
        """
        if node.kind != "any" or len(node.loops) == 1 or self.is_observed(node) or not silent(node):
            return node
        conditions = [*(one for loop in node.loops for one in loop.conditions), node.element]
        left, loops = [part for one in conditions for part in conjuncts(one)], []
        for number, loop in enumerate(node.loops, 1):
            later = {slot for inner in node.loops[number:] for slot in (inner.slot, *(let.slot for let in inner.lets))}
            ready = tuple(one for one in left if later.isdisjoint(locals_of(one)))
            left = [one for one in left if one not in ready]
            loops.append(replace(loop, conditions=ready))
        return replace(node, loops=tuple(loops), element=ir.Const(BOOL, True))

    def unrank(self, kind: Type, rank: Value) -> Value:
        if not _is_listed(kind):
            return super().unrank(kind, rank)
        module = self.b.module
        name = "codes_" + digest(repr(kind))[:20]
        table = module.array(name, kind.cardinality)
        if not is_filled(module, name):
            with filling(module, name) as b, b.for_range(0, kind.cardinality) as each:
                inner = ExpressionEmitter(b, self.system, self.layout, Frame((), (), lambda _: None))
                b.store_at(table, each, inner.code(kind, inner.unrank(kind, each)))
        return self.from_code(kind, self.b.load_at(table, rank))

    def collected(self, node: ir.Fold) -> Value:
        """The elements of a set of bits, or its messages of one kind, as a set: a part of its bits."""
        match node:
            case ir.Fold(
                SetType() as kind,
                "set",
                (ir.Loop(slot, ir.Elements(kept, container, option), (), ()),),
                ir.Local(_, same),
            ) if slot == same and kept == kind.element and kind.has_bits and narrow(kind) and container.type.has_bits:
                element, first = ranked(container.type, option)
                return self.bits_between(self.place(container), first, element.cardinality)
        return super().collected(node)

    def bits_between(self, place: PackedPlace, first: int, count: int) -> Value:
        """At most 64 bits of a set."""
        if narrow(place.type):
            return self.load_bits(place.address, self.plus(place.shift, first), count)
        b, (word, shift) = self.b, divmod(cells(place.type).bit(first), WORD)
        here = min(count, WORD - shift)
        bits = self.load_bits(b.at(place.address, word), shift, here)
        if here == count:
            return bits
        return b.or_(bits, b.shl(self.load_bits(b.at(place.address, word + 1), 0, count - here), i64(here)))

    def bits_of(self, found: Masked) -> list[Value]:
        """The words of the set in which the masks have their bits."""
        place = self.place(found.container)
        if narrow(place.type):
            return [self.load_bits(place.address, place.shift, width(place.type))]
        return [self.b.load_at(place.address, word) for word in found.decisive[0].mask.bits]

    def passing(self, asked: MaskUse, bits: list[Value], failing: list[Value]) -> list[Value]:
        """Those of the elements that a condition is true of. Those it fails for are added to `failing`."""
        b, mask = self.b, asked.mask
        row = i64(0)
        for key in asked.keys:
            row = b.add(b.mul(row, i64(most(key.type) + 1)), self.code(key.type, self.emit(key)))
        start = b.mul(row, i64(len(mask.bits)))

        def met(table: Value) -> list[Value]:
            return [b.and_(word, b.load_at(table, b.add(start, i64(k)))) for k, word in enumerate(bits)]

        if not silent(mask.condition):
            failing += met(self.table(mask, "fails"))
        return met(self.table(mask, "holds"))

    def table(self, mask: Mask, what: str) -> Value:
        """The address of a mask's table: of the elements that its condition "holds" or "fails" for."""
        module = self.b.module
        mark = digest(repr(mask))[:20]
        size = mask.rows * len(mask.bits)
        tables = {name: module.array(f"{name}_{mark}", size) for name in ("holds", "fails")}
        if not is_filled(module, mark):
            with filling(module, mark) as b:
                _MaskFilling(b, self, mask, tables).emit_body()
        return tables[what]


def _is_listed(kind: Type) -> bool:
    """True if the codes of a record's values are better looked up than computed from their ranks."""
    if not isinstance(kind, RecordType) or not narrow(kind) or not 0 < kind.cardinality <= MOST_WORDS:
        return False
    behind = list(kind.fields.values())[1:]
    return any(field.cardinality & (field.cardinality - 1) for field in behind)


class _MaskFilling(ExpressionEmitter):
    """Evaluates a mask's condition for all elements and keys."""

    def __init__(self, b: Builder, user: ExpressionEmitter, mask: Mask, tables: dict[str, Value]) -> None:
        super().__init__(b, user.system, user.layout, Frame((), mask.locals, self.fault))
        self.mask, self.tables = mask, tables
        self.observer = Observer(b, Plan(0, ()))

    def emit_body(self) -> None:
        b, mask = self.b, self.mask
        with ExitStack() as loops:
            row = i64(0)
            for slot, kind in enumerate(mask.keys, 1):
                value = self.unrank(kind, loops.enter_context(b.for_range(0, kind.cardinality)))
                self.assign(slot, value)
                row = b.add(b.mul(row, i64(most(kind) + 1)), self.code(kind, value))
            self.row = row
            self.element = loops.enter_context(b.for_range(mask.first, mask.first + mask.element.cardinality))
            self.next = loops.enter_context(b.region("next"))
            self.assign(0, self.element_at(mask.element, self.element, mask.first))
            with b.if_(self.emit(mask.condition)):
                self.put("holds")

    def put(self, table: str) -> None:
        """Set the bit of the element."""
        b = self.b
        word, bit = b.divided(self.element, WORD)
        at = b.add(b.mul(self.row, i64(len(self.mask.bits))), b.sub(word, i64(min(self.mask.bits))))
        bit = b.shl(i64(1), bit)
        b.store_at(self.tables[table], at, b.or_(b.load_at(self.tables[table], at), bit))

    def fault(self, _: int) -> None:
        self.put("fails")
        self.b.branch(self.next)
