"""Lookup tables for pointwise step invariants, such as `all(new.term[i] >= old.term[i] for i in N)`.

Such an invariant depends on the old and new value of one small map cell, so a table can hold the result for each pair.
The table is filled at load time by calling the compiled invariant, so the two cannot disagree.
"""

from dataclasses import dataclass

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import table_initializer
from quorate.codegen.llvm.module import I1, I8, I64, Function, Module, Value, i64
from quorate.codegen.llvm.words import fill_words
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import StateLayout, cell_layout, width
from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.language.types import MapType

MAX_CELL_BITS = 3
"""The widest cell that gets a table: all pairs of 3-bit values fit in one 64-bit word."""
MAX_TABLE_CONDITIONS = 6
"""The limit on precomputed pre-state conditions: one word has a bit for each combination of their values."""


def is_pointwise(condition: ir.Expr, index: int, precomputed: tuple[ir.Fold, ...]) -> bool:
    """Return True if a quantifier over the keys of the map variable `index` reads only `map[key]` in each iteration. It
    may also use the results of the `precomputed` quantifiers."""
    assert isinstance(condition, ir.Fold)
    key = condition.loops[0].slot
    todo = [condition.element, condition.loops[0].lets, condition.loops[0].conditions]
    # The values assigned to these locals are visited too, so reading the locals is safe.
    assigned = {part.slot for part in walk_ir(condition) if isinstance(part, ir.Assign)}
    while todo:
        match todo.pop():
            case ir.Index(container=ir.Variable(index=container), index=ir.Local(slot=slot)):
                if (container, slot) != (index, key):
                    return False
            case ir.Fold() as fold if fold in precomputed:
                continue
            case ir.Local(slot=slot) if slot in assigned:
                continue
            case ir.Fold() | ir.Variable() | ir.Local():
                return False
            case part:
                todo += child_nodes(part)
    return True


@dataclass(frozen=True)
class CellPairTable:
    """A lookup table of the (old, new) entry values of the map `variable` that satisfy a step invariant. For each
    combination of precomputed conditions, `table` has a word of allowed pairs, and `stutter` has a bit that is set if
    stuttering is allowed."""

    variable: int
    kind: MapType
    table: Value
    stutter: Value

    def load_row(self, b: LLVMBuilder, flags: Value) -> Value:
        """Emit a load of the bitset of allowed (old, new) pairs, selected by the pre-state's `Job.STUTTER` byte."""
        row = b.load_at(self.table, b.zext(b.lshr(flags, Value(I8, "1")), I64))
        # Checking only the changed cell is sound only if the invariant holds on the stuttering step.
        return b.select(b.trunc(flags, I1), row, i64(0))

    def allows_step(self, b: LLVMBuilder, key: Value, new: Value, old: Value, row: Value) -> Value:
        """Emit a test that `row` allows a step from the packed map `old` to `new` that changes only the entry at
        `key`."""
        cells = cell_layout(self.kind)
        bits = cells.bits
        shift = cells.emit_shift(b, key)
        before, after = (b.and_(b.lshr(code, shift), i64((1 << bits) - 1)) for code in (old, new))
        return b.trunc(b.lshr(row, _emit_pair_index(b, bits, before, after)), I1)


def only_written_key(action: ir.ActionIR, variable: int) -> ir.Local | None:
    """Return the argument that indexes every write of `action` to the map `variable`, or None if there is none."""
    body_nodes = list(walk_ir(action.body))
    keys = {
        node.target.path[:1]
        for node in body_nodes
        if isinstance(node, ir.Store | ir.Update) and node.target.variable == variable
    }
    assigned = {node.slot for node in body_nodes if isinstance(node, ir.Assign | ir.For)}
    # A write to the whole map has an empty path, and may change every cell.
    match list(keys):
        case [[(ir.Local(slot=slot) as key, _)]] if slot in {choice.slot for choice in action.choices} - assigned:
            return key
    return None


def emit_pair_table(
    module: Module, system: ir.System, layout: StateLayout, name: str, step: Function, variable: int, conditions: int
) -> CellPairTable | None:
    """Add the pair table of the compiled step invariant `step` over the map `variable`, and the code that fills it.
    `conditions` counts the precomputed quantifiers. Return None if the table would be too large."""
    kind = system.variables[variable][1]
    assert isinstance(kind, MapType)
    if not kind.value_type.is_scalar or width(kind.value_type) > MAX_CELL_BITS or conditions > MAX_TABLE_CONDITIONS:
        return None
    table = module.global_array(f"pairs_{name}", 1 << conditions)
    stutter = module.global_array(f"stutter_{name}", 1)
    with table_initializer(module, f"pairs_{name}") as b:
        _PairTableFiller(b, system, layout, variable).emit_body(step, table, stutter, conditions)
    return CellPairTable(variable, kind, table, stutter)


def _emit_pair_index(b: LLVMBuilder, bits: int, before: Value, after: Value) -> Value:
    """Emit the bit index of the pair (`before`, `after`) in a table row."""
    return b.or_(b.shl(before, i64(bits)), after)


class _PairTableFiller:
    """Emitter of the code that fills a pair table by calling the invariant with each pair in the map's first cell."""

    def __init__(self, b: LLVMBuilder, system: ir.System, layout: StateLayout, variable: int) -> None:
        self.b = b
        self.layout = layout
        self.states = tuple(b.stack_array(I64, layout.words) for _ in range(2))
        self.map_refs = [access.state_var_ref(b, layout, *system.variables[variable], state) for state in self.states]

    def emit_body(self, step: Function, table: Value, stutter: Value, conditions: int) -> None:
        b = self.b
        kind = self.map_refs[0].type
        assert isinstance(kind, MapType)
        new, old = self.states
        for state in (new, old):
            fill_words(b, state, self.layout.words)
        bits = width(kind.value_type)
        values = kind.value_type.cardinality
        b.store(i64(-1), stutter)
        with (
            b.for_range(0, 1 << conditions) as row,
            b.for_range(0, values) as before,
            b.for_range(0, values) as after,
        ):
            for ref, value in zip(self.map_refs, (after, before), strict=True):
                first = access.cell_ref(b, ref, i64(0))
                access.store_bits(b, first.address, first.shift, bits, value)
            # Clear the stutter flag for equal values, or the invariant would skip the unchanged cell.
            is_same = b.icmp_unsigned("==", before, after)
            flags = b.or_(b.shl(row, i64(1)), b.select(is_same, i64(0), i64(1)))
            # 0 is `StepResult.HOLDS`.
            holds = b.icmp_unsigned("==", b.call(step, [old, new, b.trunc(flags, I8)]), i64(0))
            with b.if_(b.and_(is_same, b.not_(holds))):
                b.store(b.and_(b.load(stutter), b.not_(b.shl(i64(1), row))), stutter)
            pair = b.shl(b.zext(holds, I64), _emit_pair_index(b, bits, before, after))
            b.store_at(table, row, b.or_(b.load_at(table, row), pair))
