"""Emission of what rules an action out in a state, before it is tried there.

Most actions are not possible in most states: no such message is on its way, or no node has the role. An action's
*gate* is what tells so in a few instructions. The gates of all actions are asked of a strip of states together, word by
word, so that LLVM makes vector instructions of it; the action then goes through the states that are left. As with the
filters of `quorate.codegen.guard_hoisting`, nobody can tell.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import reduce

from quorate.codegen.coverage import Plan
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.expressions import Frame
from quorate.codegen.guard_hoisting import EvaluationOrder, Filter
from quorate.codegen.kernel_abi import STRIP, STRIP_CELLS, Job
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, VOID, Function, Module, Value, boolean, i64
from quorate.codegen.packing.layout import WORD, StateLayout, narrow
from quorate.codegen.packing.sorted_collections import has_few_slots
from quorate.codegen.speculation_safety import may_fail
from quorate.codegen.statements import StatementEmitter
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_of, nodes, read
from quorate.language.types import MapType

MOST_VALUES = 8
"""With more values of an argument, one of them passes in nearly each state."""
MOST_NODES = 120
"""A larger gate takes longer to compile than it saves."""
_TOGETHER = 12
"""The gates in one loop: each needs a register."""
_PLAIN = (ir.Const, ir.Local, ir.Variable, ir.Field, ir.Index, ir.Operate, ir.Lazy, ir.Convert)


@dataclass(frozen=True)
class Gate:
    """A quick test that an action may be possible in a state: its `conditions`, with some value of the `argument` if
    they read one; and a message in the `bag`, if there is one."""

    conditions: tuple[Filter, ...]
    argument: ir.Choice | None
    bag: ir.Elements | None


def gate_of(action: ir.ActionIR, order: EvaluationOrder) -> Gate | None:
    """The gate of an action; None if nothing rules it out so quickly."""
    if may_fail(action.choices):
        return None
    first = action.choices[0].domain if action.receives is not None else None
    bag = first if isinstance(first, ir.Elements) and has_few_slots(first.container.type) else None
    plain = [(one, locals_of(one.condition)) for one in order.required if _is_plain(one.condition)]
    few = (one for one in action.choices if isinstance(one.domain, ir.AllOf) and one.domain.type.is_scalar)
    asked = (one for one in few if any(slots == {one.slot} for _, slots in plain))
    argument = next((one for one in asked if 0 < one.domain.type.cardinality <= MOST_VALUES), None)
    conditions, size = [], 0
    for one, slots in plain:
        if slots <= (set() if argument is None else {argument.slot}):
            size += len([*nodes(one.condition)]) * (argument.domain.type.cardinality if argument and slots else 1)
            conditions += [one] if size <= MOST_NODES else []
    return Gate(tuple(conditions), argument, bag) if conditions or bag else None


def _is_plain(condition: ir.Expr) -> bool:
    """True for what needs no loop, and no memory but the words of the state."""
    match condition:
        case ir.Index(kind, ir.Variable(MapType()), ir.Local() | ir.Const()) if narrow(kind):
            return True
    parts = [part for part in vars(condition).values() if isinstance(part, ir.Expr)]
    parts += getattr(condition, "arguments", ())
    return isinstance(condition, _PLAIN) and narrow(condition.type) and all(map(_is_plain, parts))


@dataclass(frozen=True)
class Gates:
    """`function(job, out)` writes `STRIP_CELLS` words for each of the `actions` to its place in `out`: a one for each
    state from `Job.STRIP` on in which that need not be tried."""

    function: Function
    actions: frozenset[int]


def emit_gates(
    module: Module, system: ir.System, layout: StateLayout, gates: dict[int, Gate], plans: Sequence[Plan]
) -> Gates:
    """Add the function to a module that asks the gates, which are given by the numbers of their actions."""
    b, (job, out) = begin_function(module, "gates", VOID, job=POINTER, out=POINTER)
    b.function.attributes.append("noinline")
    given = list(gates.items())
    variables = {index for _, gate in given for index in read((gate.bag, *(one.condition for one in gate.conditions)))}
    words = sorted({word for index in variables for word in layout.bits(*system.variables[index])})
    columns, state = {word: b.stack_array(I64, WORD) for word in words}, b.stack_array(I64, layout.words)
    store, coverage = (b.load_at(job, int(cell), POINTER) for cell in (Job.STORE, Job.COVERAGE))
    strip, limit = (b.load_at(job, int(cell)) for cell in (Job.STRIP, Job.LIMIT))
    # what lies behind the last state is asked too
    with b.for_range(0, WORD) as place:
        for column in columns.values():
            b.store_at(column, place, i64(0))
    with b.for_range(0, STRIP_CELLS, wish="short") as part:
        first = b.add(strip, b.mul(part, i64(WORD)))
        count = b.least(b.sub(limit, first), i64(WORD))
        with b.for_range(0, count, wish="short") as place:
            source = b.at(store, b.mul(b.add(first, place), i64(layout.words)))
            for word, column in columns.items():
                b.store_at(column, place, b.load_at(source, word))
        for begin in range(0, len(given), _TOGETHER):
            some = [
                _GateEmitter(b, system, layout, state, number, gate, plans[number], coverage)
                for number, gate in given[begin : begin + _TOGETHER]
            ]
            with b.for_range(0, WORD, wish="short") as place:
                for word, column in columns.items():
                    b.store_at(state, word, b.load_at(column, place))
                for one in some:
                    one.ask(b.shl(i64(1), place))
            for one in some:
                b.store_at(out, b.add(part, i64(STRIP_CELLS * one.number)), one.ruled_out.get())
    b.ret_void()
    return Gates(b.function, frozenset(gates))


class _GateEmitter(StatementEmitter):
    """Emits the asking of one gate, of the state at an address."""

    def __init__(
        self,
        b: Builder,
        system: ir.System,
        layout: StateLayout,
        state: Value,
        number: int,
        gate: Gate,
        plan: Plan,
        coverage: Value,
    ) -> None:
        super().__init__(b, system, layout, Frame((state, state), system.actions[number].locals, lambda _: None))
        self.number, self.gate, self.ruled_out = number, gate, b.variable(I64, i64(0))
        self.observer = Observer(b, plan)
        self.observer.resume(coverage)
        # as long as the way to a condition may show something new, the action has to go it
        self.is_open = [b.not_(self.observer.complete(one.passed, one.site)) for one in gate.conditions]

    def ask(self, bit: Value) -> None:
        """Set a bit if the action is ruled out."""
        b, gate, passes = self.b, self.gate, boolean(False)
        for rank in range(1 if gate.argument is None else gate.argument.domain.type.cardinality):
            if gate.argument is not None:
                self.assign(gate.argument.slot, self.unrank(gate.argument.domain.type, i64(rank)))
            each = (
                b.or_(self.emit(one.condition), is_open)
                for one, is_open in zip(gate.conditions, self.is_open, strict=True)
            )
            passes = b.or_(passes, reduce(b.and_, each, boolean(True)))
        if gate.bag is not None:
            assert gate.bag.option is not None
            slots = self.slots_with(self.place(gate.bag.container), gate.bag.option)
            passes = b.and_(passes, reduce(b.or_, slots, boolean(False)))
        self.ruled_out.set(b.or_(self.ruled_out.get(), b.select(passes, i64(0), bit)))


class GateAnswers:
    """Emits the use of gates in a function that takes `strip` states at a time: `STRIP` of them, or one."""

    def __init__(self, b: Builder, job: Value, gates: Gates, strip: int) -> None:
        self.b, self.job, self.gates, self.strip = b, job, gates, strip
        self.ruled_out = b.stack_array(I64, STRIP_CELLS * (max(gates.actions) + 1))
        self.place = b.variable(I64, i64(STRIP))
        """The position of the strip among the states that were asked last."""

    def ask(self) -> None:
        """Have the answers for the next strip."""
        b = self.b
        self.place.add(i64(self.strip))
        with b.if_(b.icmp_unsigned(">=", self.place.get(), i64(STRIP))):
            b.call(self.gates.function, [self.job, self.ruled_out])
            self.place.set(i64(0))

    @contextmanager
    def unless_ruled_out(self, number: int) -> Iterator[None]:
        """The call of an action, which is told of the states that it need not try."""
        b, own = self.b, self.b.at(self.ruled_out, STRIP_CELLS * number, inside=False)
        with b.region("tried") as skip:
            if number in self.gates.actions and self.strip == 1:
                part, bit = b.divided(self.place.get(), WORD)
                b.if_leave(b.trunc(b.lshr(b.load_at(own, part), bit), I1), skip)
            elif number in self.gates.actions:
                for word in range(STRIP_CELLS):
                    b.store_at(self.job, Job.RULED_OUT + word, b.load_at(own, word))
            yield


def next_left(b: Builder, job: Value, strip: Value, state: Value) -> Value:
    """The first state from one on that is not `Job.RULED_OUT`, or one on the way to it. `strip` is `Job.STRIP`.

    A loop over the bits of each word would be a little faster, and take LLVM an eighth longer for all of a model.
    """
    byte, bit = b.divided(b.and_(b.sub(state, strip), i64(STRIP - 1)), 8)
    ruled_out = b.lshr(b.load_packed(b.at(b.at(job, int(Job.RULED_OUT)), byte, I8)), bit)
    return b.add(state, b.trailing_zeros(b.or_(b.not_(ruled_out), i64(1 << WORD - 1))))
