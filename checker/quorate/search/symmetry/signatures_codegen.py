"""Emission of hashes that do not change when interchangeable nodes are exchanged.

Each node of a state has a *colour*: the sum of the hashes of all places that name it, in which the other nodes have no
names. This is a round of colour refinement (Weisfeiler and Leman, 1968).
"""

from __future__ import annotations

from collections.abc import Callable

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.packing.access import place_of
from quorate.codegen.packing.layout import StateLayout
from quorate.language.types import (
    BagType,
    BoolType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.search.symmetry.permutations import nodes_in

MARK = 1
"""The hash of the node whose colour is being made; the others' is 0 then."""


class Colours(CollectionEmitter):
    """Emits the colours of the nodes in a state: `colours` has an array for each type of nodes."""

    def __init__(
        self,
        builder: Builder,
        variables: tuple[tuple[str, Type], ...],
        layout: StateLayout,
        colours: dict[NodeType, Value],
    ) -> None:
        super().__init__(builder)
        self.variables, self.layout, self.colours = variables, layout, colours
        self.marks = {kind: builder.stack_array(I64, kind.cardinality) for kind in colours}
        self.seen = self.marks
        self._reset(self.marks)

    def refine(self, state: Value) -> None:
        """Emit the colours of the nodes in the state at an address."""
        self._reset(self.colours)
        self.seen = self.marks
        for position, (kind, value) in enumerate(self.values(state)):
            self.colour_variable(kind, value, position)

    def colour_variable(self, kind: Type, value: Value, place: int) -> None:
        """Add what one variable says of the nodes to their colours."""
        self.colour(kind, value, place, lambda: i64(0))

    def _reset(self, arrays: dict[NodeType, Value]) -> None:
        for kind, array in arrays.items():
            with self.b.for_range(0, kind.cardinality) as node:
                self.b.store_at(array, node, i64(0))

    def values(self, state: Value) -> list[tuple[Type, Value]]:
        """The variables of a state, in register form."""
        return [(kind, self.load(place_of(self.b, self.layout, name, kind, state))) for name, kind in self.variables]

    # -- hashes

    def mixed(self, value: Value) -> Value:
        """The next number of SplitMix64 (Steele, Lea, Flood, Fast splittable pseudorandom number generators, 2014)."""
        b = self.b
        value = b.add(value, i64(0x9E37_79B9_7F4A_7C15))
        value = b.mul(b.xor(value, b.lshr(value, i64(30))), i64(0xBF58_476D_1CE4_E5B9))
        value = b.mul(b.xor(value, b.lshr(value, i64(27))), i64(0x94D0_49BB_1331_11EB))
        return b.xor(value, b.lshr(value, i64(31)))

    def hashed(self, kind: Type, value: Value) -> Value:
        """The hash of a value in register form."""
        b = self.b
        if isinstance(kind, BoolType):
            return b.zext(value, I64)
        if isinstance(kind, RecordType):
            return self.sequence(self.fields(kind, value))
        if kind.is_scalar:
            return b.load_at(self.seen[kind], value) if isinstance(kind, NodeType) and kind in self.colours else value
        result = b.variable(I64, i64(0))
        match kind:
            case OptionType():
                with b.if_(self.is_some(kind, value)):
                    result.set(self.mixed(self.hashed(kind.of, self.inside(kind, value))))
            case UnionType():
                for number, option in enumerate(kind.options):
                    with b.if_(self.tagged(kind, number, value)):
                        result.set(
                            self.mixed(b.add(self.hashed(option, self.payload(kind, number, value)), i64(number)))
                        )
            case MapType():
                self.each_entry(kind, value, lambda key, item: result.add(self.entry(kind, key, item)))
            case SeqType():
                with self.each_element(self.spilled(kind, value)) as element:
                    result.set(self.followed(result.get(), self.hashed(kind.element, element)))
            case SetType() | BagType():
                with self.each_element(self.spilled(kind, value)) as element:
                    result.add(self.mixed(self.hashed(kind.element, element)))
            case _:
                raise TypeError(kind)
        return result.get()

    def sequence(self, values: list[tuple[Type, Value]]) -> Value:
        """The hash of values in their order."""
        result = i64(0)
        for kind, value in values:
            result = self.followed(result, self.hashed(kind, value))
        return result

    def followed(self, before: Value, value: Value) -> Value:
        # a sum that the two could be exchanged in would not tell i -> j from j -> i
        return self.mixed(self.b.add(self.b.mul(before, i64(3)), value))

    def entry(self, kind: MapType, key: Value, item: Value) -> Value:
        """The hash of an entry of a map."""
        return self.sequence([(kind.key_type, key), (kind.value_type, item)])

    def fields(self, kind: RecordType, value: Value) -> list[tuple[Type, Value]]:
        place = self.spilled(kind, value)
        return [(field, self.load(self.field(place, name))) for name, field in kind.fields.items()]

    def each_entry(self, kind: MapType, value: Value, look: Callable[[Value, Value], None]) -> None:
        place = self.spilled(kind, value)
        with self.b.for_range(0, kind.key_type.cardinality) as rank:
            look(self.unrank(kind.key_type, rank), self.load(self.cell(place, rank)))

    # -- colours

    def colour(self, kind: Type, value: Value, place: int, around: Callable[[], Value]) -> None:
        """Add to the colour of each node that a value names. `place` tells apart what in a state the value is; `around`
        emits the hash of the record or the entry that it is a part of."""
        b = self.b
        if self.colours.keys().isdisjoint(nodes_in(kind)):
            return
        match kind:
            case NodeType():
                b.store_at(self.marks[kind], value, i64(MARK))
                found = self.mixed(b.add(around(), i64(place)))
                b.store_at(self.marks[kind], value, i64(0))
                b.store_at(self.colours[kind], value, b.add(b.load_at(self.colours[kind], value), found))
            case OptionType():
                with b.if_(self.is_some(kind, value)):
                    self.colour(kind.of, self.inside(kind, value), place, around)
            case UnionType():
                for number, option in enumerate(kind.options):
                    with b.if_(self.tagged(kind, number, value)):
                        self.colour(option, self.payload(kind, number, value), part(place, number), around)
            case RecordType():
                for number, (field, item) in enumerate(self.fields(kind, value)):
                    self.colour(field, item, part(place, number), lambda: self.hashed(kind, value))
            case MapType():
                self.each_entry(kind, value, lambda key, item: self.colour_entry(kind, key, item, place))
            case SetType() | BagType() | SeqType():
                with self.each_element(self.spilled(kind, value)) as element:
                    self.colour(kind.element, element, part(place, 0), lambda: i64(0))
            case _:
                raise TypeError(kind)

    def colour_entry(self, kind: MapType, key: Value, item: Value, place: int) -> None:
        def around() -> Value:
            return self.entry(kind, key, item)

        self.colour(kind.key_type, key, part(place, 0), around)
        self.colour(kind.value_type, item, part(place, 1), around)


def part(place: int, number: int) -> int:
    """The place of a part of what has a place."""
    return (place + 1) * 64 + number
