"""Emission of step invariants: a function `step_K(old, new, known)` for each, which the expansion calls.

Most steps change little, so a step invariant is asked only of those that change what it reads of the new state. Where
nothing of that changes its value is the one that it has if nothing changes at all; that is asked once for each state
(`still`), and if it does not hold there, it is asked of every step.

The same is true of each node alone in `all(new.term[i] >= old.term[i] for i in N)`. So where it holds if nothing
changes, only the keys are asked whose cells a step changes. And a quantifier that reads nothing but the old state has
one value for all steps from it: `still` notes that too.

What is left of many such conditions depends on a cell before and after the step alone. Then a table says for which
pairs of values it holds, and `step_K` is called for the others only. The table is filled by `step_K` itself.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from quorate.codegen.coverage import Plan
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.expressions import Frame
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, VOID, Function, Module, Value, boolean, i64
from quorate.codegen.packing.layout import WORD, StateLayout, cells, narrow, width
from quorate.codegen.pointwise_step_invariants import Pairs, depends_on_cells, emit_table
from quorate.codegen.speculation_safety import silent
from quorate.codegen.statements import StatementEmitter
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.language.types import MapType

MOST_BEFOREHAND = 7
"""A byte has room for so many, beside whether the step invariant holds if nothing changes."""


class StepValue(enum.IntEnum):
    """What `step_K` returns; from FAULT on, the site of a fault more."""

    HOLDS = 0
    VIOLATED = 1
    FAULT = 2


@dataclass(frozen=True)
class StepInvariant:
    """An emitted step invariant: its number among the properties, its function, the bits, by word, that it reads of
    the new state, what is asked of the old state beforehand, and a table of `pairs` if it compares cells alone."""

    number: int
    function: Function
    bits: dict[int, int]
    beforehand: tuple[ir.Fold, ...]
    pairs: Pairs | None = None


def map_of_each(condition: ir.Expr) -> int | None:
    """The variable `m` of a condition `all(... for k in keys)` that reads nothing of the new state but `m[k]`; None if
    it is no such condition, or `m` takes more than a word."""
    if not isinstance(condition, ir.Fold) or condition.kind != "all" or len(condition.loops) != 1:
        return None
    key = condition.loops[0].slot
    read = [node for node in nodes(condition) if isinstance(node, ir.Variable) and node.state == 0]
    cells = [
        node.container
        for node in nodes(condition)
        if isinstance(node, ir.Index) and isinstance(node.index, ir.Local) and node.index.slot == key
    ]
    if len(set(read)) != 1 or len(read) != sum(cell == read[0] for cell in cells):
        return None
    kind = read[0].type
    if not isinstance(kind, MapType) or condition.loops[0].domain != ir.AllOf(kind.key_type):
        return None
    return read[0].index if narrow(kind) and width(kind.value_type) else None


def asked_beforehand(condition: ir.Expr) -> tuple[ir.Fold, ...]:
    """The first quantifiers in a condition that read nothing but the old state."""
    found = (node for node in nodes(condition) if isinstance(node, ir.Fold) and node.kind in ("any", "all"))
    return tuple(dict.fromkeys(fold for fold in found if _reads_old_state_only(fold)))[:MOST_BEFOREHAND]


def _reads_old_state_only(fold: ir.Fold) -> bool:
    parts = list(nodes(fold))
    bound = {loop.slot for part in parts if isinstance(part, ir.Fold) for loop in part.loops}
    is_closed = all(part.slot in bound for part in parts if isinstance(part, ir.Local))
    return is_closed and silent(fold) and all(part.state == 1 for part in parts if isinstance(part, ir.Variable))


class StepInvariantBody(StatementEmitter):
    """Emits `step_K(old, new, known) -> StepValue`, given the addresses of two states, and what `still` noted."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        b, (old, new, self.known) = begin_function(module, f"step_{number}", I64, old=POINTER, new=POINTER, known=I8)
        self.property = system.properties[number]
        super().__init__(b, system, layout, Frame((new, old), self.property.locals, self.fault))
        self.observer = Observer(b, Plan(0, ()))
        self.beforehand = asked_beforehand(self.property.condition)
        self.changing = map_of_each(self.property.condition)

    def emit_function(self) -> Function:
        """Emit all of it; returns the function."""
        b = self.b
        value = self.emit(self.property.condition)
        b.ret(b.select(value, i64(StepValue.HOLDS), i64(StepValue.VIOLATED)))
        b.finish()
        return b.function

    def is_known(self, bit: int) -> Value:
        """A bit of what `still` noted."""
        return self.b.trunc(self.b.lshr(self.known, Value(I8, str(bit))), I1)

    def quantifier(self, node: ir.Fold) -> Value:
        """Its value, which may be known."""
        if node in self.beforehand:
            return self.is_known(1 + self.beforehand.index(node))
        return super().quantifier(node)

    @contextmanager
    def each(self, domain: ir.Domain, *, unroll: bool = False) -> Iterator[Value]:
        """A loop over a domain; the outermost one, which asks first, only over what may matter."""
        index, self.changing = self.changing, None
        with super().each(domain, unroll=unroll) if index is None else self._each_changed(index) as value:
            yield value

    @contextmanager
    def _each_changed(self, index: int) -> Iterator[Value]:
        """A loop over the keys of a map whose cells differ; over all keys, unless `still`."""
        b = self.b
        new, old = (self.variable_place(index, state) for state in (0, 1))
        kind = new.type
        assert isinstance(kind, MapType)
        found = cells(kind)
        codes = [self.load_bits(place.address, place.shift, width(kind)) for place in (new, old)]
        left = b.variable(I64, b.select(self.is_known(0), b.xor(*codes), i64((1 << found.bits * found.count) - 1)))
        with b.while_(lambda: b.icmp_unsigned("!=", left.get(), i64(0))):
            # the first key has the highest bits
            key = found.emit_index(b, b.sub(i64(WORD - 1), b.leading_zeros(left.get())))
            left.set(b.and_(left.get(), b.sub(b.shl(i64(1), found.emit_shift(b, key)), i64(1))))
            with b.region("next"):
                yield self.unrank(kind.key_type, key)

    def fault(self, site: int) -> None:
        self.b.ret(i64(StepValue.FAULT + site))

    @property
    def bits(self) -> dict[int, int]:
        """The bits that it reads of the new state, by word."""
        found: dict[int, int] = {}
        for node in nodes(self.property.condition):
            if isinstance(node, ir.Variable) and node.state == 0:
                for word, mask in self.layout.bits(*self.system.variables[node.index]).items():
                    found[word] = found.get(word, 0) | mask
        return found


def emit_step_invariants(module: Module, system: ir.System, layout: StateLayout) -> tuple[StepInvariant, ...]:
    """Add `step_K(old, new, known) -> StepValue` for each step invariant K of a system to a module."""
    bodies = {
        number: StepInvariantBody(module, system, layout, number)
        for number, prop in enumerate(system.properties)
        if prop.kind == "step_invariant"
    }
    emitted = []
    for number, body in bodies.items():
        cells, function = body.changing, body.emit_function()
        known = len(body.beforehand)
        pairs = None
        if cells is not None and depends_on_cells(body.property.condition, cells, body.beforehand):
            pairs = emit_table(module, system, layout, f"{number}", function, cells, known)
        if pairs is not None:
            # hardly ever called, and in the way of the registers of who does
            function.attributes += ["noinline", "cold"]
        emitted.append(StepInvariant(number, function, body.bits, body.beforehand, pairs))
    return tuple(emitted)


def emit_still(
    module: Module, system: ir.System, layout: StateLayout, invariants: tuple[StepInvariant, ...]
) -> Function:
    """Add `still(job)` to a module, which fills in `Job.STILL` for the states FIRST .. END. Returns the function.

    It has a byte for each step invariant: in bit 0 whether it holds if nothing changes, in those above what was asked
    beforehand.
    """
    b, (job,) = begin_function(module, "still", VOID, job=POINTER)
    store, still = (b.load_at(job, int(cell), POINTER) for cell in (Job.STORE, Job.STILL))
    first, end = (b.load_at(job, int(cell)) for cell in (Job.FIRST, Job.END))
    with b.for_range(first, end) as state:
        source = b.at(store, b.mul(state, i64(layout.words)))
        row = b.at(still, b.mul(b.sub(state, first), i64(len(invariants))), I8)
        for position, invariant in enumerate(invariants):
            frame = Frame((source, source), system.properties[invariant.number].locals, lambda _: b.unreachable())
            asking, known = StatementEmitter(b, system, layout, frame), Value(I8, "0")
            asking.observer = Observer(b, Plan(0, ()))
            for bit, fold in enumerate(invariant.beforehand, 1):
                known = b.or_(known, b.shl(b.zext(asking.emit(fold), I8), Value(I8, str(bit))))
            holds = b.variable(I64, i64(1))
            always = boolean(False)
            if invariant.pairs is not None:
                bits = b.lshr(b.load(invariant.pairs.still), b.lshr(b.zext(known, I64), i64(1)))
                always = b.trunc(bits, I1)
            with b.if_(b.not_(always)):
                value = b.call(invariant.function, [source, source, known])
                holds.set(b.zext(b.icmp_unsigned("==", value, i64(StepValue.HOLDS)), I64))
            b.store_at(row, position, b.or_(known, b.trunc(holds.get(), I8)))
    b.ret_void()
    return b.function
