"""Lowering of IR expressions to LLVM instructions."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.coverage_codegen import CoverageRecorder
from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Value, bool_constant, i64
from quorate.codegen.llvm.words import ALL_BITS, fill_words
from quorate.codegen.packing.access import PackedRef, state_var_ref
from quorate.codegen.packing.layout import StateLayout, is_narrow, word_count
from quorate.codegen.speculation_safety import is_always_defined, may_overflow
from quorate.compiler import ir
from quorate.compiler.ops import OPERATORS
from quorate.language.types import (
    WIDE_INT,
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
class EmitFrame:
    """The context of the code being emitted: state addresses, locals, jump labels and the runtime error handler."""

    states: tuple[Value, ...]
    local_types: tuple[Type, ...]
    on_fault: Callable[[int], None]
    slots: dict[int, MutableLocal | PackedRef] = field(default_factory=dict)
    labels: dict[int, BasicBlock] = field(default_factory=dict)


class ExpressionEmitter(CollectionEmitter):
    """Emitter of IR expressions. `coverage` records which conditions were ever true and ever false."""

    coverage: CoverageRecorder

    def __init__(self, builder: LLVMBuilder, system: ir.System, layout: StateLayout, frame: EmitFrame) -> None:
        super().__init__(builder)
        self.system, self.layout, self.frame = system, layout, frame

    # -- runtime errors

    def fail_if(self, condition: Value, site: int) -> None:
        with self.b.if_(condition, likely=False):
            self.frame.on_fault(site)

    def fail_at(self, site: int) -> Callable[[Value], None]:
        return lambda condition: self.fail_if(condition, site)

    # -- locals and variables

    def variable_ref(self, index: int, state: int) -> PackedRef:
        return state_var_ref(self.b, self.layout, *self.system.variables[index], self.frame.states[state])

    def local_storage(self, slot: int) -> MutableLocal | PackedRef:
        if slot not in self.frame.slots:
            kind = self.frame.local_types[slot]
            if kind.is_scalar:
                self.frame.slots[slot] = self.b.variable(I1 if isinstance(kind, BoolType) else I64)
            else:
                self.frame.slots[slot] = self.allocate(kind)
        return self.frame.slots[slot]

    def assign_local(self, slot: int, value: Value) -> None:
        storage = self.local_storage(slot)
        if isinstance(storage, MutableLocal):
            storage.set(value)
        elif is_narrow(storage.type):
            self.b.store(self.to_packed(storage.type, value), storage.address)
        else:
            self.store(storage, value)

    # -- expressions

    def emit_ref(self, node: ir.Expr) -> PackedRef:
        """Return a reference to the value of `node`: into the state, into a local, or to a spilled temporary."""
        match node:
            case ir.Variable(_, index, state):
                ref = self.variable_ref(index, state)
                # Copy the value, so that whole-word reads do not see the variables that share its last word.
                return replace(ref, address=self.load(ref), shared=False) if ref.shared else ref
            case ir.Local(_, slot):
                storage = self.local_storage(slot)
                if isinstance(storage, PackedRef):
                    return storage
            case ir.Field(_, record, name):
                return self.field_ref(self.emit_ref(record), name)
            case ir.Index(kind, container, index, site):
                return self.element_ref(self.emit_ref(container), kind, index, site)
        return self.spill(node.type, self.emit(node))

    def element_ref(self, container: PackedRef, kind: Type, index: ir.Expr, site: int) -> PackedRef:
        """Return a reference to `container[index]`, with a bounds check if the container is a sequence."""
        if isinstance(container.type, MapType):
            return self.cell_ref(container, self.rank(container.type.key_type, self.emit(index)))
        position = self.normalize_index(self.emit(index), self.seq_length(container), self.fail_at(site))
        if kind.cardinality == 0 or not container.type.max_len:  # type: ignore[attr-defined]
            return self.allocate_zeroed(kind)
        return self.cell_ref(container, position)

    def emit(self, node: ir.Expr) -> Value:
        """Emit an expression and return its value in register form."""
        match node:
            case ir.Const():
                return self.emit_constant(node)
            case ir.Local(_, slot):
                storage = self.local_storage(slot)
                return storage.get() if isinstance(storage, MutableLocal) else self.load(storage)
            case ir.Variable() | ir.Field() | ir.Index():
                return self.load(self.emit_ref(node))
            case ir.Operate():
                return self.emit_operator(node)
            case ir.Lazy():
                return self.emit_short_circuit(node)
            case ir.Choose(kind, condition, then, otherwise):
                return self.ternary(kind, self.emit(condition), lambda: self.emit(then), lambda: self.emit(otherwise))
            case ir.Convert(kind, value, site):
                return self.convert(self.emit(value), value.type, kind, site)
            case ir.Make(kind, fields):
                return self.emit_record(kind, fields)
            case ir.Display():
                return self.emit_collection_literal(node)
            case ir.Slice():
                return self.emit_slice(node)
            case ir.Fold():
                return self.emit_fold(node)
            case ir.Do(_, body, result):
                self.emit_statements(body)
                return self.emit(result)

    def emit_statements(self, body: tuple[ir.Statement, ...]) -> None:
        """Emit a list of statements. `StatementEmitter` implements this method."""
        raise NotImplementedError

    def emit_constant(self, node: ir.Const) -> Value:
        if isinstance(node.type, BoolType):
            return bool_constant(bool(node.value))
        if node.value is None and not is_narrow(node.type):
            return self.allocate_zeroed(node.type).address
        return i64(node.value or 0)

    def emit_short_circuit(self, node: ir.Lazy) -> Value:
        """Emit `and` or `or` with short-circuit evaluation, since later operands may be undefined."""
        deciding_value = bool_constant(node.operator == "or")
        result = self.b.variable(I1, deciding_value)
        with self.b.region("lazy") as leave:
            for argument in node.arguments:
                value = self.emit(argument)
                with self.b.if_(value if node.operator == "or" else self.b.not_(value)):
                    self.b.branch(leave)
            result.set(self.b.not_(deciding_value))
        return result.get()

    def ternary(self, kind: Type, condition: Value, then: Callable[[], Value], otherwise: Callable[[], Value]) -> Value:
        register = I1 if isinstance(kind, BoolType) else I64 if is_narrow(kind) else POINTER
        result = self.b.variable(register)
        with self.b.if_else(condition) as (then_arm, else_arm):
            with then_arm:
                result.set(then())
            with else_arm:
                result.set(otherwise())
        return result.get()

    # -- operators

    def emit_operator(self, node: ir.Operate) -> Value:
        if node.operator in OPERATORS:
            return self.emit_arithmetic(node)
        match node.operator, node.arguments:
            case "rank", (value,):
                return self.rank(value.type, self.emit(value))
            case "tag", (value,):
                assert isinstance(value.type, UnionType)
                return self.tag(value.type, self.emit(value))
            case "eq", (left, right):
                return self.equal(left.type, self.emit(left), self.emit(right))
            case "contains", (container, item):
                return self.contains(self.emit_ref(container), self.emit(item))
            case "count", (container, item):
                return self.count(self.emit_ref(container), self.emit(item))
            case "len", (container,):
                return self.length(self.emit_ref(container))
            case "subset", (left, right):
                return self.is_subset(self.emit_ref(left), self.emit_ref(right))
            case "full", ():
                return self.emit_full_set(node.type)
            case "concat", (left, right):
                result = self.allocate_zeroed(node.type)
                for part in (self.emit_ref(left), self.emit_ref(right)):
                    self.append_slice(result, part, i64(0), self.seq_length(part))
                return self.load(result)
            case name, (left, right):
                site = node.site or 0
                return self.load(self.combine_sets(name, self.emit_ref(left), self.emit_ref(right), self.fail_at(site)))
        raise TypeError(node.operator)

    def emit_arithmetic(self, node: ir.Operate) -> Value:
        operator, b = OPERATORS[node.operator], self.b
        values = [self.emit(argument) for argument in node.arguments]
        site = node.site or 0
        if operator.precondition is not None and not is_always_defined(node):
            self.fail_if(b.not_(operator.precondition(b, *values)), site)
        if may_overflow(node):
            return self.emit_overflow_checked(node.operator, values, node.overflow or 0)
        result: Value = operator.llvm(b, *values)
        return result

    def emit_overflow_checked(self, name: str, values: list[Value], site: int) -> Value:
        """Emit arithmetic that raises a runtime error, instead of wrapping, if the result is outside `WIDE_INT`."""
        b = self.b
        result: Value
        if name == "lshift":
            result = OPERATORS[name].llvm(b, *values)
            self.fail_if(b.icmp_signed("!=", OPERATORS["rshift"].llvm(b, result, values[1]), values[0]), site)
        elif name == "mul":
            result, too_large = b.mul_with_overflow(*values)
            self.fail_if(too_large, site)
        else:
            # Operands of at most 2**61 cannot overflow 64 bits.
            result = OPERATORS[name].llvm(b, *values)
        self.check_range(result, WIDE_INT, site)
        return result

    def check_range(self, value: Value, kind: IntType, site: int) -> None:
        b = self.b
        below = b.icmp_signed("<", value, i64(kind.lo))
        above = b.icmp_signed(">", value, i64(kind.hi))
        self.fail_if(b.or_(below, above), site)

    def emit_full_set(self, kind: Type) -> Value:
        assert isinstance(kind, SetType)
        count = kind.element.cardinality
        if is_narrow(kind):
            return i64((1 << count) - 1)
        ref = self.allocate(kind)
        last = word_count(kind) - 1
        fill_words(self.b, ref.address, last, ALL_BITS)
        self.b.store_at(ref.address, last, i64((1 << count - last * 64) - 1))
        return ref.address

    # -- conversions

    def convert(self, value: Value, source: Type, target: Type, site: int) -> Value:
        """Convert `value` from type `source` to `target`, with a runtime error at `site` if it does not fit."""
        if source == target:
            return value
        if isinstance(source, NothingType):
            # An element of an always-empty collection: this code is unreachable, so any value works.
            return self.emit_constant(ir.Const(target, None))
        if isinstance(target, OptionType):
            return self._to_option(value, source, target, site)
        if isinstance(source, OptionType):
            self.fail_if(self.b.not_(self.is_some(source, value)), site)
            return self.convert(self.unwrap(source, value), source.of, target, site)
        match source, target:
            case IntType(), IntType():
                if source.lo < target.lo or source.hi > target.hi:
                    self.check_range(value, target, site)
                return value
            case RecordType(), UnionType():
                return self.wrap_message(target, source, value)
            case UnionType(), MessageType():
                position = source.variant_index(target.name)
                self.fail_if(self.b.not_(self.has_tag(source, position, value)), site)
                return self.extract_message(source, position, value)
        raise TypeError(f"{source!r} to {target!r}")

    def _to_option(self, value: Value, source: Type, target: OptionType, site: int) -> Value:
        if not isinstance(source, OptionType):
            return self.wrap_some(target, self.convert(value, source, target.of, site))
        if isinstance(source.of, NothingType):
            return self.emit_constant(ir.Const(target, None))
        return self.ternary(
            target,
            self.is_some(source, value),
            lambda: self.wrap_some(target, self.convert(self.unwrap(source, value), source.of, target.of, site)),
            lambda: self.emit_constant(ir.Const(target, None)),
        )

    # -- composite values

    def emit_record(self, kind: Type, fields: tuple[ir.Expr, ...]) -> Value:
        assert isinstance(kind, RecordType)
        values = [self.emit(value) for value in fields]
        ref = self.allocate_zeroed(kind)
        for name, value in zip(kind.fields, values, strict=True):
            self.store(self.field_ref(ref, name), value)
        return self.load(ref)

    def emit_collection_literal(self, node: ir.Display) -> Value:
        values = [self.emit(element) for element in node.elements]
        ref = self.allocate_zeroed(node.type)
        for value in values:
            if isinstance(node.type, SeqType):
                self.append(ref, value, self.fail_at(node.site))
            else:
                self.add(ref, value, self.fail_at(node.site))
        return self.load(ref)

    def emit_slice(self, node: ir.Slice) -> Value:
        source = self.emit_ref(node.sequence)
        length, b = self.seq_length(source), self.b

        def clamp_bound(bound: ir.Expr) -> Value:
            value = self.emit(bound)
            value = b.select(b.icmp_signed("<", value, i64(0)), b.add(value, length), value)
            value = b.select(b.icmp_signed("<", value, i64(0)), i64(0), value)
            return b.select(b.icmp_signed(">", value, length), length, value)

        start = i64(0) if node.start is None else clamp_bound(node.start)
        stop = length if node.stop is None else clamp_bound(node.stop)
        result = self.allocate_zeroed(node.type)
        self.append_slice(result, source, start, stop)
        return self.load(result)

    # -- comprehensions

    @contextmanager
    def each_value(self, domain: ir.Domain, *, unroll: bool = False) -> Iterator[Value]:
        """Emit a loop over a domain. `unroll` applies only if the domain is all values of a type."""
        match domain:
            case ir.AllOf(kind):
                with self.b.for_range(0, kind.cardinality, hint="unrolled" if unroll else None) as rank:
                    yield self.unrank(kind, rank)
            case ir.Range(_, start, stop):
                with self.b.for_range(self.emit(start), self.emit(stop)) as number:
                    yield number
            case ir.Elements(_, container, option):
                with self.each_element(self.emit_ref(container), option) as element:
                    yield element

    @contextmanager
    def nested_loops(self, loops: tuple[ir.Loop, ...]) -> Iterator[None]:
        """Emit the nested loops of a comprehension, including their bindings and filter conditions."""
        if not loops:
            yield
            return
        loop = loops[0]
        with self.each_value(loop.domain) as value, self.b.region("next") as skip:
            self.assign_local(loop.slot, value)
            for let in loop.lets:
                self.assign_local(let.slot, self.emit(let.value))
            for condition in loop.conditions:
                with self.b.if_(self.b.not_(self.emit(condition))):
                    self.b.branch(skip)
            with self.nested_loops(loops[1:]):
                yield

    def emit_fold(self, node: ir.Fold) -> Value:
        match node.kind:
            case "any" | "all":
                return self.emit_quantifier(node)
            case "sum":
                return self.emit_sum(node)
            case "min" | "max":
                return self.emit_min_max(node)
            case _:
                return self.emit_comprehension(node)

    def emit_quantifier(self, node: ir.Fold) -> Value:
        deciding_value = bool_constant(node.kind == "any")
        result = self.b.variable(I1, self.b.not_(deciding_value))
        self.coverage.mark(node.site, 1)
        with self.b.region("known") as leave, self.nested_loops(node.loops):
            self.coverage.mark(node.site, 0)
            value = self.emit(node.element)
            with self.b.if_(value if node.kind == "any" else self.b.not_(value)):
                result.set(deciding_value)
                self.b.branch(leave)
        return result.get()

    def emit_sum(self, node: ir.Fold) -> Value:
        result = self.b.variable(I64, i64(0))
        with self.nested_loops(node.loops):
            result.add(self.emit(node.element))
            if node.type == WIDE_INT:
                self.check_range(result.get(), WIDE_INT, node.site)
        return result.get()

    def emit_min_max(self, node: ir.Fold) -> Value:
        b = self.b
        best, has_value = b.variable(I64, i64(0)), b.variable(I1, bool_constant(False))
        operator = OPERATORS[f"{node.kind}2"]
        with self.nested_loops(node.loops):
            value = self.emit(node.element)
            best.set(b.select(has_value.get(), operator.llvm(b, best.get(), value), value))
            has_value.set(bool_constant(True))
        if node.default is None:
            self.fail_if(b.not_(has_value.get()), node.site)
        else:
            best.set(b.select(has_value.get(), best.get(), self.emit(node.default)))
        return best.get()

    def emit_comprehension(self, node: ir.Fold) -> Value:
        ref = self.allocate_zeroed(node.type)
        kind = node.type
        with self.nested_loops(node.loops):
            value = self.emit(node.element)
            if isinstance(kind, MapType):
                key = self.emit(ir.Local(kind.key_type, node.loops[0].slot))
                self.store(self.cell_ref(ref, self.rank(kind.key_type, key)), value)
            elif isinstance(kind, SeqType):
                self.append(ref, value, self.fail_at(node.site))
            else:
                self.add(ref, value, self.fail_at(node.site))
        return self.load(ref)
