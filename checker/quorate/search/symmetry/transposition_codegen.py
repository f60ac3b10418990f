"""Emission of the exchange of two neighbouring nodes, wherever a value names them."""

from __future__ import annotations

import hashlib
from typing import Any

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.lookup_tables import filling, is_filled
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.codegen.packing.layout import WORD, cells, narrow, slot, width, words
from quorate.language.types import BagType, MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType
from quorate.search.symmetry.permutations import exchanged_ranks, nodes_in

MOST_MOVES = 24
"""How many distances the elements of a set may move by for it to be changed as a whole."""


class Exchange(CollectionEmitter):
    """Emits the exchange of node `first` of a type with the next one."""

    def __init__(self, builder: Builder, node: NodeType, first: int) -> None:
        super().__init__(builder)
        self.node, self.first = node, first

    def exchange(self, place: PackedPlace) -> None:
        """Change the value at a place."""
        kind, b = place.type, self.b
        if self.node not in nodes_in(kind):
            return
        match kind:
            case NodeType():
                value, one, other = self.load(place), i64(self.first), i64(self.first + 1)
                moved = b.select(b.icmp_unsigned("==", value, other), one, value)
                self.store(place, b.select(b.icmp_unsigned("==", value, one), other, moved))
            case RecordType():
                for name in kind.fields:
                    self.exchange(self.field(place, name))
            case OptionType() | UnionType():
                self._inside(place)
            case MapType():
                self._entries(place)
            case SeqType():
                with b.for_range(i64(0), self.seq_length(place)) as index:
                    self.exchange(self.cell(place, index))
            case SetType() if kind.has_bits:
                self._bits_of_set(place)
            case SetType() | BagType():
                self._slots_of(place)
            case _:
                raise TypeError(kind)

    def _inside(self, place: PackedPlace) -> None:
        """The value in an option, or the message in a union."""
        kind: Any = place.type
        b, value = self.b, self.load(place)
        if isinstance(kind, OptionType):
            with b.if_(self.is_some(kind, value)):
                if narrow(kind):
                    self.store(place, self.some(kind, self._exchanged(kind.of, self.inside(kind, value))))
                else:
                    self.exchange(self.content(kind, kind.of, value))
            return
        for number, option in enumerate(kind.options):
            if self.node in nodes_in(option):
                with b.if_(self.tagged(kind, number, value)):
                    if narrow(kind):
                        inner = self._exchanged(option, self.payload(kind, number, value))
                        self.store(place, self.inject(kind, option, inner))
                    else:
                        self.exchange(self.content(kind, option, value))

    def _exchanged(self, kind: Type, value: Value) -> Value:
        """A value in register form with the nodes exchanged; a wide one is changed where it is."""
        place = self.spilled(kind, value)
        self.exchange(place)
        return self.load(place)

    def _entries(self, place: PackedPlace) -> None:
        """The entries of a map change places, and what they hold changes too."""
        kind: Any = place.type
        for one, other in enumerate(exchanged_ranks(kind.key_type, self.node, self.first)):
            if one < other:
                self._swap(*(self.cell(place, i64(key)) for key in (one, other)))
        if self.node in nodes_in(kind.value_type):
            with self.b.for_range(0, kind.key_type.cardinality) as key:
                self.exchange(self.cell(place, key))

    def _swap(self, one: PackedPlace, other: PackedPlace) -> None:
        b = self.b
        if narrow(one.type):
            bits = width(one.type)
            values = [self.load_bits(place.address, place.shift, bits) for place in (one, other)]
            self.store_bits(one.address, one.shift, bits, values[1])
            self.store_bits(other.address, other.shift, bits, values[0])
            return
        for word in range(words(one.type)):
            held = b.load_at(one.address, word)
            b.store_at(one.address, word, b.load_at(other.address, word))
            b.store_at(other.address, word, held)

    def _slots_of(self, place: PackedPlace) -> None:
        """A bag, or a set with a capacity, is put together anew, for its elements come in another order."""
        kind: Any = place.type
        holder, b, made = slot(kind), self.b, self.zeroed(kind)
        if not narrow(holder):
            with self.each_element(place) as element:
                self.insert(made, self._exchanged(kind.element, element))
            self.store(place, self.load(made))
            return
        codes, count = b.stack_array(I64, kind.slots), b.variable(I64, i64(0))
        with self.each_slot(place) as (_, held):
            code = self.some(holder, self._exchanged(kind.element, self.inside(holder, held)))
            self._put_in_order(codes, count.get(), code)
            count.add(i64(1))
        with b.for_range(0, count.get()) as index:
            self.store(self.cell(made, index), b.load_at(codes, index))
        self.store(place, self.load(made))

    def _put_in_order(self, codes: Value, count: Value, code: Value) -> None:
        """Put a code among `count` others that are in order."""
        b = self.b
        position = b.variable(I64, count)
        with b.region("place") as found, b.while_(lambda: b.icmp_unsigned("!=", position.get(), i64(0))):
            before = b.sub(position.get(), i64(1))
            other = b.load_at(codes, before)
            b.if_leave(b.icmp_unsigned("<=", other, code), found)
            b.store_at(codes, position.get(), other)
            position.set(before)
        b.store_at(codes, position.get(), code)

    def _bits_of_set(self, place: PackedPlace) -> None:
        """The elements of a set of bits change places: those that move by the same distance do so at once."""
        kind: Any = place.type
        b, bits = self.b, cells(kind)
        moves: dict[tuple[int, int, int], int] = {}
        for one, other in enumerate(exchanged_ranks(kind.element, self.node, self.first)):
            if one < other:
                (word, shift), (to, there) = (divmod(bits.bit(rank), WORD) for rank in (one, other))
                moves[word, to, there - shift] = moves.get((word, to, there - shift), 0) | 1 << shift
        if len(moves) > MOST_MOVES:
            self._elements_of_set(place)
            return
        if narrow(kind):
            value = self.load(place)
            for (_, _, distance), mask in moves.items():
                changed = b.and_(b.xor(value, b.lshr(value, i64(distance))), i64(mask))
                value = b.xor(value, b.or_(changed, b.shl(changed, i64(distance))))
            self.store(place, value)
            return
        for (word, to, distance), mask in moves.items():
            low, high = b.load_at(place.address, word), b.load_at(place.address, to)
            moved = b.lshr(high, i64(distance)) if distance >= 0 else b.shl(high, i64(-distance))
            changed = b.and_(b.xor(low, moved), i64(mask))
            b.store_at(place.address, word, b.xor(low, changed))
            back = b.shl(changed, i64(distance)) if distance >= 0 else b.lshr(changed, i64(-distance))
            b.store_at(place.address, to, b.xor(b.load_at(place.address, to), back))

    def _elements_of_set(self, place: PackedPlace) -> None:
        """The same element by element: there are few in a set whose elements have many parts."""
        kind: Any = place.type
        b, table, made = self.b, self._ranks(kind.element), self.zeroed(kind)
        for each in self.ranks_in(kind, self.load(place)):
            with each as rank:
                address, number = self.bit(made, b.load_at(table, rank))
                b.store(b.or_(b.load(address), b.shl(i64(1), number)), address)
        self.store(place, self.load(made))

    def _ranks(self, kind: Type) -> Value:
        """A table with the rank that each value of a type has after the exchange, filled when the code is loaded."""
        module = self.b.module
        name = f"ranks_{self.first}_{hashlib.sha256(f'{self.node!r}{kind!r}'.encode()).hexdigest()[:16]}"
        table = module.array(name, kind.cardinality)
        if not is_filled(module, name):
            with filling(module, name, effort="optnone") as b, b.for_range(0, kind.cardinality) as rank:
                inner = Exchange(b, self.node, self.first)
                changed = inner._exchanged(kind, inner.unrank(kind, rank))
                b.store_at(table, rank, inner.rank(kind, changed))
        return table
