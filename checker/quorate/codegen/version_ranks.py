"""Emission of the renumbering of versions: each becomes its rank among those that are in use.

That keeps their order, so nothing that is sorted has to be sorted anew.
"""

from __future__ import annotations

from collections.abc import Callable

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.module import I64, POINTER, VOID, Function, Module, Value, i64
from quorate.codegen.packing.access import PackedPlace, place_of
from quorate.codegen.packing.layout import StateLayout, narrow
from quorate.language.types import (
    BagType,
    GivenType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
    versions_in,
)


def emit_ranks(module: Module, variables: tuple[tuple[str, Type], ...], layout: StateLayout) -> Function | None:
    """Add `ranks(state)` to a module, if it is not there, which renumbers the versions in a packed state; None if the
    variables have none."""
    counters = [(name, kind) for name, kind in variables if isinstance(kind, GivenType)]
    if not counters or "ranks" in module.functions:
        return module.functions.get("ranks")
    b, (state,) = begin_function(module, "ranks", VOID, state=POINTER)
    b.function.attributes.append("noinline")
    for name, counter in counters:
        emitter = _RankEmitter(b, counter.of)
        places = [
            place_of(b, layout, other, kind, state) for other, kind in variables if counter.of in versions_in(kind)
        ]
        for place in places:
            emitter.collect(place)
        count = place_of(b, layout, name, counter, state)
        emitter.store(count, emitter.counted(emitter.load(count)))
        used = emitter.used.get()
        # most often there is no gap
        with b.if_(b.icmp_unsigned("!=", b.and_(used, b.add(used, i64(1))), i64(0))):
            for place in places:
                emitter.renumber(place)
    b.ret_void()
    return b.function


class _RankEmitter(CollectionEmitter):
    """Emits both passes over the places that hold versions of one type: their bits are collected in `used`, and then
    each gets the number of those below it."""

    def __init__(self, builder: Builder, wanted: VersionType) -> None:
        super().__init__(builder)
        self.wanted = wanted
        self.used = builder.variable(I64, i64(0))

    def collect(self, place: PackedPlace) -> None:
        """Note the versions at a place."""
        self._each(place, lambda one: self._note(self.b.shl(i64(1), self.load(one)), one.type), changes=False)

    def _note(self, bits: Value, kind: Type) -> None:
        """Keep some versions, given as bits, and what they may become when something is added."""
        assert isinstance(kind, VersionType)
        for more in range(kind.free + 1):
            self.used.set(self.b.or_(self.used.get(), self.b.shl(bits, i64(more))))

    def counted(self, given: Value) -> Value:
        """The counter, once all versions are noted."""
        b = self.b
        if not self.wanted.plus:
            return b.popcount(self.used.get())
        # how far a sum is from the last one that was given matters, for it may be the next
        some = b.icmp_unsigned("!=", given, i64(0))
        last = b.select(some, b.sub(given, i64(1)), i64(0))
        self._note(b.select(some, b.shl(i64(1), last), i64(0)), self.wanted)
        return b.select(some, b.add(self._rank_of(last), i64(1)), i64(0))

    def renumber(self, place: PackedPlace) -> None:
        """Put ranks in the place of the versions."""
        self._each(place, lambda one: self.store(one, self._rank_of(self.load(one))), changes=True)

    def _rank_of(self, version: Value) -> Value:
        b = self.b
        below = b.sub(b.shl(i64(1), version), i64(1))
        return b.popcount(b.and_(self.used.get(), below))

    def _each(self, place: PackedPlace, do: Callable[[PackedPlace], None], *, changes: bool) -> None:
        """Do something at each place that holds a version."""
        kind, b = place.type, self.b
        if self.wanted not in versions_in(kind):
            return
        match kind:
            case VersionType():
                do(place)
            case RecordType():
                for name in kind.fields:
                    self._each(self.field(place, name), do, changes=changes)
            case OptionType():
                value = self.load(place)
                with b.if_(self.is_some(kind, value)):
                    if not narrow(kind):
                        self._each(self.content(kind, kind.of, value), do, changes=changes)
                        return
                    inner = self.spilled(kind.of, self.inside(kind, value))
                    self._each(inner, do, changes=changes)
                    if changes:
                        self.store(place, self.some(kind, self.load(inner)))
            case UnionType():
                value = self.load(place)
                for number, option in enumerate(kind.options):
                    with b.if_(self.tagged(kind, number, value)):
                        if not narrow(kind):
                            self._each(self.content(kind, option, value), do, changes=changes)
                            continue
                        inner = self.spilled(option, self.payload(kind, number, value))
                        self._each(inner, do, changes=changes)
                        if changes:
                            self.store(place, self.inject(kind, option, self.load(inner)))
            case MapType():
                with b.for_range(0, kind.key_type.cardinality) as key:
                    self._each(self.cell(place, key), do, changes=changes)
            case SeqType():
                with b.for_range(i64(0), self.seq_length(place)) as index:
                    self._each(self.cell(place, index), do, changes=changes)
            case SetType() if kind.has_bits:
                self._bits(place, do, changes=changes)
            case SetType() | BagType():
                with b.for_range(0, kind.slots) as index:
                    self._each(self.cell(place, index), do, changes=changes)

    def _bits(self, place: PackedPlace, do: Callable[[PackedPlace], None], *, changes: bool) -> None:
        """Go through a set of bits. It is made anew if they change, for its elements have other ranks."""
        kind = place.type
        assert isinstance(kind, SetType)
        if isinstance(kind.element, VersionType) and not changes:
            self._note(self.load(place), kind.element)
            return
        made = self.zeroed(kind)
        with self.each_element(place) as element:
            inner = self.spilled(kind.element, element)
            self._each(inner, do, changes=changes)
            if changes:
                address, number = self.bit(made, self.rank(kind.element, self.load(inner)))
                self.b.store(self.b.or_(self.b.load(address), self.b.shl(i64(1), number)), address)
        if changes:
            self.store(place, self.load(made))
