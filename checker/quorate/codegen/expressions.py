"""Emission of IR expressions."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.llvm.builder import Builder, MutableLocal
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Value, boolean, i64
from quorate.codegen.packing.access import PackedPlace, place_of
from quorate.codegen.packing.layout import StateLayout, narrow, words
from quorate.codegen.speculation_safety import may_overflow, surely_defined
from quorate.compiler import ir
from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    WIDE,
    BoolType,
    IntType,
    MapType,
    MessageType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)


@dataclass
class Frame:
    """The data of the code that is being emitted: the states, the locals, the labels, what a fault does."""

    states: tuple[Value, ...]
    locals: tuple[Type, ...]
    fault: Callable[[int], None]
    slots: dict[int, MutableLocal | PackedPlace] = field(default_factory=dict)
    labels: dict[int, BasicBlock] = field(default_factory=dict)


class ExpressionEmitter(CollectionEmitter):
    """Emits expressions in a frame; `observer` keeps which conditions were ever true and ever false."""

    observer: Observer

    def __init__(self, builder: Builder, system: ir.System, layout: StateLayout, frame: Frame) -> None:
        super().__init__(builder)
        self.system, self.layout, self.frame = system, layout, frame

    # -- faults

    def fail_if(self, condition: Value, site: int) -> None:
        """Leave with a fault when the condition holds."""
        with self.b.if_(condition, likely=False):
            self.frame.fault(site)

    def failing(self, site: int) -> Callable[[Value], None]:
        return lambda condition: self.fail_if(condition, site)

    # -- locals and variables

    def variable_place(self, index: int, state: int) -> PackedPlace:
        return place_of(self.b, self.layout, *self.system.variables[index], self.frame.states[state])

    def slot_of(self, slot: int) -> MutableLocal | PackedPlace:
        if slot not in self.frame.slots:
            kind = self.frame.locals[slot]
            if kind.is_scalar:
                self.frame.slots[slot] = self.b.variable(I1 if isinstance(kind, BoolType) else I64)
            else:
                self.frame.slots[slot] = self.room(kind)
        return self.frame.slots[slot]

    def assign(self, slot: int, value: Value) -> None:
        holder = self.slot_of(slot)
        if isinstance(holder, MutableLocal):
            holder.set(value)
        elif narrow(holder.type):
            self.b.store(self.code(holder.type, value), holder.address)
        else:
            self.store(holder, value)

    # -- expressions

    def place(self, node: ir.Expr) -> PackedPlace:
        """The place of a value with parts: in the state, in a local, or spilled."""
        match node:
            case ir.Variable(_, index, state):
                place = self.variable_place(index, state)
                # whoever reads whole words must not see the neighbours
                return replace(place, address=self.load(place), shared=False) if place.shared else place
            case ir.Local(_, slot):
                holder = self.slot_of(slot)
                if isinstance(holder, PackedPlace):
                    return holder
            case ir.Field(_, record, name):
                return self.field(self.place(record), name)
            case ir.Index(kind, container, index, site):
                return self.element_place(self.place(container), kind, index, site)
        return self.spilled(node.type, self.emit(node))

    def element_place(self, whole: PackedPlace, kind: Type, index: ir.Expr, site: int) -> PackedPlace:
        """The place of an element; a fault when a sequence has none there."""
        if isinstance(whole.type, MapType):
            return self.cell(whole, self.rank(whole.type.key_type, self.emit(index)))
        position = self.position(self.emit(index), self.seq_length(whole), self.failing(site))
        if kind.cardinality == 0 or not whole.type.max_len:  # type: ignore[attr-defined]
            return self.zeroed(kind)
        return self.cell(whole, position)

    def emit(self, node: ir.Expr) -> Value:
        """The value of an expression in register form."""
        match node:
            case ir.Const():
                return self.constant(node)
            case ir.Local(_, slot):
                holder = self.slot_of(slot)
                return holder.get() if isinstance(holder, MutableLocal) else self.load(holder)
            case ir.Variable() | ir.Field() | ir.Index():
                return self.load(self.place(node))
            case ir.Operate():
                return self.operate(node)
            case ir.Lazy():
                return self.lazy(node)
            case ir.Choose(kind, condition, then, otherwise):
                return self.choose(kind, self.emit(condition), lambda: self.emit(then), lambda: self.emit(otherwise))
            case ir.Convert(kind, value, site):
                return self.convert(self.emit(value), value.type, kind, site)
            case ir.Make(kind, fields):
                return self.make(kind, fields)
            case ir.Display():
                return self.display(node)
            case ir.Slice():
                return self.slice(node)
            case ir.Fold():
                return self.fold(node)
            case ir.Do(_, body, result):
                self.statements(body)
                return self.emit(result)

    def statements(self, body: tuple[ir.Statement, ...]) -> None:
        """Emit statements (in `statements`)."""
        raise NotImplementedError

    def constant(self, node: ir.Const) -> Value:
        if isinstance(node.type, BoolType):
            return boolean(bool(node.value))
        if node.value is None and not narrow(node.type):
            return self.zeroed(node.type).address
        return i64(node.value or 0)

    def lazy(self, node: ir.Lazy) -> Value:
        """`and` / `or`: the rest is not evaluated once the result is known, for it may be undefined."""
        ends = boolean(node.operator == "or")
        result = self.b.variable(I1, ends)
        with self.b.region("lazy") as leave:
            for argument in node.arguments:
                value = self.emit(argument)
                with self.b.if_(value if node.operator == "or" else self.b.not_(value)):
                    self.b.branch(leave)
            result.set(self.b.not_(ends))
        return result.get()

    def choose(self, kind: Type, condition: Value, then: Callable[[], Value], otherwise: Callable[[], Value]) -> Value:
        register = I1 if isinstance(kind, BoolType) else I64 if narrow(kind) else POINTER
        result = self.b.variable(register)
        with self.b.if_else(condition) as (first, second):
            with first:
                result.set(then())
            with second:
                result.set(otherwise())
        return result.get()

    # -- operators

    def operate(self, node: ir.Operate) -> Value:
        if node.operator in OPERATORS:
            return self.arithmetic(node)
        match node.operator, node.arguments:
            case "rank", (value,):
                return self.rank(value.type, self.emit(value))
            case "tag", (value,):
                assert isinstance(value.type, UnionType)
                return self.tag(value.type, self.emit(value))
            case "eq", (left, right):
                return self.equal(left.type, self.emit(left), self.emit(right))
            case "contains", (whole, item):
                return self.contains(self.place(whole), self.emit(item))
            case "count", (whole, item):
                return self.count(self.place(whole), self.emit(item))
            case "len", (whole,):
                return self.length(self.place(whole))
            case "subset", (left, right):
                return self.subset(self.place(left), self.place(right))
            case "full", ():
                return self.full(node.type)
            case "concat", (left, right):
                result = self.zeroed(node.type)
                for part in (self.place(left), self.place(right)):
                    self.extracted(result, part, i64(0), self.seq_length(part))
                return self.load(result)
            case name, (left, right):
                site = node.site or 0
                return self.load(self.combined(name, self.place(left), self.place(right), self.failing(site)))
        raise TypeError(node.operator)

    def arithmetic(self, node: ir.Operate) -> Value:
        row, b = OPERATORS[node.operator], self.b
        values = [self.emit(argument) for argument in node.arguments]
        site = node.site or 0
        if row.defined is not None and not surely_defined(node):
            self.fail_if(b.not_(row.defined(b, *values)), site)
        if may_overflow(node):
            return self.checked(node.operator, values, node.overflow or 0)
        result: Value = row.llvm(b, *values)
        return result

    def checked(self, name: str, values: list[Value], site: int) -> Value:
        """Arithmetic whose result may be beyond `WIDE`: then a fault, never a wrapped number."""
        b = self.b
        result: Value
        if name == "lshift":
            result = OPERATORS[name].llvm(b, *values)
            self.fail_if(b.icmp_signed("!=", OPERATORS["rshift"].llvm(b, result, values[1]), values[0]), site)
        elif name == "mul":
            result, too_large = b.multiplied(*values)
            self.fail_if(too_large, site)
        else:
            # operands of at most 2**61 cannot overflow 64 bits
            result = OPERATORS[name].llvm(b, *values)
        self.check_range(result, WIDE, site)
        return result

    def check_range(self, value: Value, kind: IntType, site: int) -> None:
        b = self.b
        below = b.icmp_signed("<", value, i64(kind.lo))
        above = b.icmp_signed(">", value, i64(kind.hi))
        self.fail_if(b.or_(below, above), site)

    def full(self, kind: Type) -> Value:
        assert isinstance(kind, SetType)
        count = kind.element.cardinality
        if narrow(kind):
            return i64((1 << count) - 1)
        place = self.room(kind)
        for word in range(words(kind)):
            self.b.store_at(place.address, word, i64((1 << min(64, count - word * 64)) - 1))
        return place.address

    # -- conversions

    def convert(self, value: Value, source: Type, target: Type, site: int) -> Value:
        """A value in another type; a fault at the site when it does not fit."""
        if source == target:
            return value
        if isinstance(source, NothingType):
            # an element of what is always empty: this is never reached, and any value will do
            return self.constant(ir.Const(target, None))
        if isinstance(target, OptionType):
            return self._to_option(value, source, target, site)
        if isinstance(source, OptionType):
            self.fail_if(self.b.not_(self.is_some(source, value)), site)
            return self.convert(self.inside(source, value), source.of, target, site)
        match source, target:
            case IntType(), IntType():
                if source.lo < target.lo or source.hi > target.hi:
                    self.check_range(value, target, site)
                return value
            case RecordType(), UnionType():
                return self.inject(target, source, value)
            case UnionType(), MessageType():
                position = source.position(target.name)
                self.fail_if(self.b.not_(self.tagged(source, position, value)), site)
                return self.payload(source, position, value)
        raise TypeError(f"{source!r} to {target!r}")

    def _to_option(self, value: Value, source: Type, target: OptionType, site: int) -> Value:
        if not isinstance(source, OptionType):
            return self.some(target, self.convert(value, source, target.of, site))
        if isinstance(source.of, NothingType):
            return self.constant(ir.Const(target, None))
        return self.choose(
            target,
            self.is_some(source, value),
            lambda: self.some(target, self.convert(self.inside(source, value), source.of, target.of, site)),
            lambda: self.constant(ir.Const(target, None)),
        )

    # -- values with parts

    def make(self, kind: Type, fields: tuple[ir.Expr, ...]) -> Value:
        assert isinstance(kind, RecordType)
        values = [self.emit(value) for value in fields]
        place = self.zeroed(kind)
        for name, value in zip(kind.fields, values, strict=True):
            self.store(self.field(place, name), value)
        return self.load(place)

    def display(self, node: ir.Display) -> Value:
        values = [self.emit(element) for element in node.elements]
        place = self.zeroed(node.type)
        for value in values:
            if isinstance(node.type, SeqType):
                self.append(place, value, self.failing(node.site))
            else:
                self.add(place, value, self.failing(node.site))
        return self.load(place)

    def slice(self, node: ir.Slice) -> Value:
        source = self.place(node.sequence)
        length, b = self.seq_length(source), self.b

        def clamped(bound: ir.Expr) -> Value:
            value = self.emit(bound)
            value = b.select(b.icmp_signed("<", value, i64(0)), b.add(value, length), value)
            value = b.select(b.icmp_signed("<", value, i64(0)), i64(0), value)
            return b.select(b.icmp_signed(">", value, length), length, value)

        start = i64(0) if node.start is None else clamped(node.start)
        stop = length if node.stop is None else clamped(node.stop)
        result = self.zeroed(node.type)
        self.extracted(result, source, start, stop)
        return self.load(result)

    # -- comprehensions

    @contextmanager
    def each(self, domain: ir.Domain, *, unroll: bool = False) -> Iterator[Value]:
        """A loop over a domain; `unroll` is for all values of a type."""
        match domain:
            case ir.AllOf(kind):
                with self.b.for_range(0, kind.cardinality, wish="unrolled" if unroll else None) as rank:
                    yield self.unrank(kind, rank)
            case ir.Range(_, start, stop):
                with self.b.for_range(self.emit(start), self.emit(stop)) as number:
                    yield number
            case ir.Elements(_, container, option):
                with self.each_element(self.place(container), option) as element:
                    yield element

    @contextmanager
    def nested(self, loops: tuple[ir.Loop, ...]) -> Iterator[None]:
        """The loops of a comprehension, one inside the other."""
        if not loops:
            yield
            return
        loop = loops[0]
        with self.each(loop.domain) as value, self.b.region("next") as skip:
            self.assign(loop.slot, value)
            for let in loop.lets:
                self.assign(let.slot, self.emit(let.value))
            for condition in loop.conditions:
                with self.b.if_(self.b.not_(self.emit(condition))):
                    self.b.branch(skip)
            with self.nested(loops[1:]):
                yield

    def fold(self, node: ir.Fold) -> Value:
        match node.kind:
            case "any" | "all":
                return self.quantifier(node)
            case "sum":
                return self.total(node)
            case "min" | "max":
                return self.extreme(node)
            case _:
                return self.collected(node)

    def quantifier(self, node: ir.Fold) -> Value:
        ends = boolean(node.kind == "any")
        result = self.b.variable(I1, self.b.not_(ends))
        self.observer.mark(node.site, 1)
        with self.b.region("known") as leave, self.nested(node.loops):
            self.observer.mark(node.site, 0)
            value = self.emit(node.element)
            with self.b.if_(value if node.kind == "any" else self.b.not_(value)):
                result.set(ends)
                self.b.branch(leave)
        return result.get()

    def total(self, node: ir.Fold) -> Value:
        result = self.b.variable(I64, i64(0))
        with self.nested(node.loops):
            result.add(self.emit(node.element))
            if node.type == WIDE:
                self.check_range(result.get(), WIDE, node.site)
        return result.get()

    def extreme(self, node: ir.Fold) -> Value:
        b = self.b
        best, found = b.variable(I64, i64(0)), b.variable(I1, boolean(False))
        row = OPERATORS[f"{node.kind}2"]
        with self.nested(node.loops):
            value = self.emit(node.element)
            best.set(b.select(found.get(), row.llvm(b, best.get(), value), value))
            found.set(boolean(True))
        if node.default is None:
            self.fail_if(b.not_(found.get()), node.site)
        else:
            best.set(b.select(found.get(), best.get(), self.emit(node.default)))
        return best.get()

    def collected(self, node: ir.Fold) -> Value:
        place = self.zeroed(node.type)
        kind: Any = node.type
        with self.nested(node.loops):
            value = self.emit(node.element)
            if isinstance(kind, MapType):
                key = self.emit(ir.Local(kind.key_type, node.loops[0].slot))
                self.store(self.cell(place, self.rank(kind.key_type, key)), value)
            elif isinstance(kind, SeqType):
                self.append(place, value, self.failing(node.site))
            else:
                self.add(place, value, self.failing(node.site))
        return self.load(place)
