"""Step invariants that compare each cell of a map with what it was: `all(new.term[i] >= old.term[i] for i in N)`.

They hold or not for a pair of small values, so a table has the answer for each pair. The step invariant itself fills it
when the code is loaded; there is no second meaning.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.codegen.expressions import ExpressionEmitter, Frame
from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.lookup_tables import filling
from quorate.codegen.llvm.module import I1, I8, I64, Function, Module, Value, i64
from quorate.codegen.packing.layout import StateLayout, cells, width
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, parts
from quorate.language.types import MapType

WIDEST = 3
"""The bits of a cell for whose pairs of values there is a table: a word has room for the pairs of three bits."""
MOST_KNOWN = 6
"""How many conditions on the old state there may be then: a word has a bit for each way they come out."""


def depends_on_cells(condition: ir.Expr, index: int, beforehand: tuple[ir.Fold, ...]) -> bool:
    """True if a condition on all keys of a map reads no more of a key than its cells, and what is known `beforehand`.

    `index` is the variable that has the map.
    """
    assert isinstance(condition, ir.Fold)
    key = condition.loops[0].slot
    todo = [condition.element, condition.loops[0].lets, condition.loops[0].conditions]
    # what such a local is set to is looked at as well
    assigned = {part.slot for part in nodes(condition) if isinstance(part, ir.Assign)}
    while todo:
        match todo.pop():
            case ir.Index(container=ir.Variable(index=container), index=ir.Local(slot=slot)):
                if (container, slot) != (index, key):
                    return False
            case ir.Fold() as fold if fold in beforehand:
                continue
            case ir.Local(slot=slot) if slot in assigned:
                continue
            case ir.Fold() | ir.Variable() | ir.Local():
                return False
            case part:
                todo += parts(part)
    return True


@dataclass(frozen=True)
class Pairs:
    """A table of the pairs of values of a cell for which a step invariant holds: a word for each way in which the
    conditions on the old state come out. The bits of the word `still` say whether it holds wherever nothing changes.
    `variable` is the one that has the map, of type `kind`."""

    variable: int
    kind: MapType
    table: Value
    still: Value

    def row(self, b: Builder, known: Value) -> Value:
        """Emit the reading of the pairs for which it holds of steps from a state, given what `still` noted of that."""
        row = b.load_at(self.table, b.zext(b.lshr(known, Value(I8, "1")), I64))
        # only where it holds if nothing changes does it depend on what changes alone
        return b.select(b.trunc(known, I1), row, i64(0))

    def holds_for(self, b: Builder, key: Value, new: Value, old: Value, row: Value) -> Value:
        """Emit whether it surely holds of a step that changes no cell but that of the key with this rank, given the
        bits of the map in both states, and the `row` of the old one: one bit."""
        found = cells(self.kind)
        bits, shift = found.bits, found.emit_shift(b, key)
        before, after = (b.and_(b.lshr(code, shift), i64((1 << bits) - 1)) for code in (old, new))
        return b.trunc(b.lshr(row, _bit(b, bits, before, after)), I1)


def only_key(action: ir.ActionIR, variable: int) -> ir.Local | None:
    """The argument of an action whose cell is the only one that it may change in a map; None if there is no such."""
    found = list(nodes(action.body))
    keys = {
        node.target.path[:1]
        for node in found
        if isinstance(node, ir.Store | ir.Update) and node.target.variable == variable
    }
    assigned = {node.slot for node in found if isinstance(node, ir.Assign | ir.For)}
    match [key for path in keys for key in path]:
        case [(ir.Local(slot=slot) as key, _)] if slot in {choice.slot for choice in action.choices} - assigned:
            return key
    return None


def emit_table(
    module: Module, system: ir.System, layout: StateLayout, name: str, step: Function, variable: int, beforehand: int
) -> Pairs | None:
    """Add a table of pairs of values to a module, and what asks it. None if there would be too many pairs.

    `step` is the function of the step invariant, `variable` the one that has the map, and `beforehand` how many
    conditions on the old state `known` tells of.
    """
    kind = system.variables[variable][1]
    assert isinstance(kind, MapType)
    if not kind.value_type.is_scalar or width(kind.value_type) > WIDEST or beforehand > MOST_KNOWN:
        return None
    table = module.array(f"pairs_{name}", 1 << beforehand)
    still = module.array(f"still_{name}", 1)
    with filling(module, f"pairs_{name}") as b:
        _PairFilling(b, system, layout, variable).emit_body(step, table, still, beforehand)
    return Pairs(variable, kind, table, still)


def _bit(b: Builder, bits: int, before: Value, after: Value) -> Value:
    """The place of a pair of values in a word."""
    return b.or_(b.shl(before, i64(bits)), after)


class _PairFilling(ExpressionEmitter):
    """Asks a step invariant about each pair of values, as those of the first key."""

    def __init__(self, b: Builder, system: ir.System, layout: StateLayout, variable: int) -> None:
        states = tuple(b.stack_array(I64, layout.words) for _ in range(2))
        super().__init__(b, system, layout, Frame(states, (), lambda _: b.unreachable()))
        self.places = [self.variable_place(variable, state) for state in range(2)]

    def emit_body(self, step: Function, table: Value, still: Value, beforehand: int) -> None:
        b, kind = self.b, self.places[0].type
        assert isinstance(kind, MapType)
        new, old = self.frame.states
        for state in (new, old):
            for word in range(self.layout.words):
                b.store_at(state, word, i64(0))
        bits, values = width(kind.value_type), kind.value_type.cardinality
        b.store(i64(-1), still)
        with (
            b.for_range(0, 1 << beforehand) as known,
            b.for_range(0, values) as before,
            b.for_range(0, values) as after,
        ):
            for place, value in zip(self.places, (after, before), strict=True):
                first = self.cell(place, i64(0))
                self.store_bits(first.address, first.shift, bits, value)
            # not as if it held where nothing changes: then the pairs of equal values are asked too
            is_same = b.icmp_unsigned("==", before, after)
            noted = b.or_(b.shl(known, i64(1)), b.select(is_same, i64(0), i64(1)))
            # 0 is StepValue.HOLDS
            holds = b.icmp_unsigned("==", b.call(step, [old, new, b.trunc(noted, I8)]), i64(0))
            with b.if_(b.and_(is_same, b.not_(holds))):
                b.store(b.and_(b.load(still), b.not_(b.shl(i64(1), known))), still)
            pair = b.shl(b.zext(holds, I64), _bit(b, bits, before, after))
            b.store_at(table, known, b.or_(b.load_at(table, known), pair))
