"""Emits LLVM instructions, with structured control flow, so that emitting code reads like the code it emits."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

from quorate.codegen.llvm.module import (
    I1,
    I64,
    POINTER,
    VOID,
    BasicBlock,
    Function,
    Module,
    Value,
    Wish,
    boolean,
    i32,
    i64,
)

_COMPARED = {"==": "eq", "!=": "ne", "<": "lt", "<=": "le", ">": "gt", ">=": "ge"}


class MutableLocal:
    """A mutable local of the emitted function. LLVM turns it into registers."""

    def __init__(self, builder: Builder, address: Value, kind: str) -> None:
        self._builder = builder
        self._kind = kind
        self.address = address

    def get(self) -> Value:
        """Emit a read."""
        return self._builder.load(self.address, self._kind)

    def set(self, value: Value) -> None:
        """Emit a write."""
        self._builder.store(value, self.address)

    def add(self, value: Value) -> None:
        """Emit `variable += value`."""
        self.set(self._builder.add(self.get(), value))


def _binary(operation: str) -> Callable[[Builder, Value, Value], Value]:
    def emit(self: Builder, left: Value, right: Value) -> Value:
        kind, name = left
        return self.result(kind, f"{operation} {kind} {name}, {right[1]}")

    return emit


def _cast(operation: str) -> Callable[[Builder, Value, str], Value]:
    def emit(self: Builder, value: Value, kind: str) -> Value:
        if value.type == kind:
            return value
        return self.result(kind, f"{operation} {value.type} {value.name} to {kind}")

    return emit


class Builder:
    """Emits into one block of a function after the other.

    The context managers nest freely. A body may end in a jump (`branch`, `ret`): nothing is added after it, and what is
    emitted behind it lands in a block that nothing reaches, which LLVM removes. A function whose last blocks are such
    ends with `finish()`.
    """

    # for the operator table, which imports nothing of the kernel
    i64_type = I64
    i64 = staticmethod(i64)

    def __init__(self, function: Function) -> None:
        """Begin with the entry of a function."""
        self.function, self.module = function, function.module
        self._names = 0
        self.block = self.append_basic_block("entry")

    def emit(self, line: str) -> None:
        """Add an instruction that has no result."""
        if self.block.ended:
            self.position_at_end(self.append_basic_block("unreachable"))
        self.block.lines.append(line)

    def result(self, kind: str, instruction: str) -> Value:
        """Add an instruction; its result."""
        name = self._new_name()
        self.emit(f"{name} = {instruction}")
        return Value(kind, name)

    def _new_name(self) -> str:
        self._names += 1
        return f"%.{self._names}"

    def append_basic_block(self, name: str) -> BasicBlock:
        """A new block at the end of the function."""
        block = BasicBlock(f"{name}.{len(self.function.blocks)}")
        self.function.blocks.append(block)
        return block

    def position_at_end(self, block: BasicBlock) -> None:
        """Go on in a block."""
        self.block = block

    def fall_through(self, target: BasicBlock, note: str = "") -> None:
        """Jump to `target` unless the current block has already ended. `note` is for LLVM."""
        if not self.block.ended:
            self._end(f"br label %{target.name}{note}")

    def finish(self) -> None:
        """End the function: mark each block that was left open as never reached."""
        for block in self.function.blocks:
            if not block.ended:
                self.position_at_end(block)
                self.unreachable()

    # --- control flow

    def _end(self, jump: str) -> None:
        self.emit(jump)
        self.block.ended = True

    def branch(self, target: BasicBlock) -> None:
        """Jump."""
        self._end(f"br label %{target.name}")

    def cbranch(self, condition: Value, then: BasicBlock, otherwise: BasicBlock, *, likely: bool | None = None) -> None:
        """Jump to one of two blocks. `likely` tells LLVM which way to lay out the code."""
        weights = "" if likely is None else ", !prof !0" if likely else ", !prof !1"
        self._end(f"br i1 {condition.name}, label %{then.name}, label %{otherwise.name}{weights}")

    def ret(self, value: Value) -> None:
        """Return a value."""
        self._end(f"ret {value.type} {value.name}")

    def unreachable(self) -> None:
        """Tell LLVM that the code never comes here."""
        self._end("unreachable")

    def ret_void(self) -> None:
        """Return."""
        self._end("ret void")

    @contextmanager
    def region(self, name: str = "region") -> Iterator[BasicBlock]:
        """A stretch of code that can be left early: `with b.region() as leave: … b.branch(leave) …`.

        Inside a loop body it serves as `continue`, around a loop as `break`.
        """
        end = self.append_basic_block(f"{name}.end")
        yield end
        self.fall_through(end)
        self.position_at_end(end)

    @contextmanager
    def if_(self, condition: Value, *, likely: bool | None = None) -> Iterator[None]:
        """Code that runs when `condition` (one bit) is true."""
        then, end = self.append_basic_block("then"), self.append_basic_block("endif")
        self.cbranch(condition, then, end, likely=likely)
        with self._arm(then, end):
            yield
        self.position_at_end(end)

    @contextmanager
    def if_else(
        self, condition: Value, *, likely: bool | None = None
    ) -> Iterator[tuple[AbstractContextManager[None], AbstractContextManager[None]]]:
        """Two arms: `with b.if_else(condition) as (then, otherwise):`, and in it a `with` for each."""
        then, otherwise, end = (self.append_basic_block(name) for name in ("then", "else", "endif"))
        self.cbranch(condition, then, otherwise, likely=likely)
        yield self._arm(then, end), self._arm(otherwise, end)
        self.position_at_end(end)

    @contextmanager
    def _arm(self, block: BasicBlock, end: BasicBlock) -> Iterator[None]:
        self.position_at_end(block)
        yield
        self.fall_through(end)

    @contextmanager
    def while_(self, condition: Callable[[], Value], *, wish: Wish | None = None) -> Iterator[None]:
        """A loop; `condition` emits its test, which runs before each pass."""
        test, body, end = (self.append_basic_block(f"while.{name}") for name in ("test", "body", "end"))
        self.fall_through(test)
        self.position_at_end(test)
        self.cbranch(condition(), body, end)
        self.position_at_end(body)
        yield
        self.fall_through(test, self.module.loop_note(wish) if wish else "")
        self.position_at_end(end)

    @contextmanager
    def for_range(
        self, start: Value | int, stop: Value | int, step: int = 1, *, wish: Wish | None = None
    ) -> Iterator[Value]:
        """`for i in range(start, stop, step)` over signed 64-bit integers, `step` positive; yields the value of i."""
        begin = i64(start) if isinstance(start, int) else start
        limit = i64(stop) if isinstance(stop, int) else stop
        counter = self.variable(I64, begin)
        with self.while_(lambda: self.icmp_signed("<", counter.get(), limit), wish=wish):
            value = counter.get()
            with self.region("next"):
                yield value
            counter.set(self.result(I64, f"add nsw i64 {value.name}, {step}"))

    def if_leave(self, condition: Value, target: BasicBlock) -> None:
        """Jump to `target` when `condition` is true."""
        stay = self.append_basic_block("stay")
        self.cbranch(condition, target, stay)
        self.position_at_end(stay)

    # --- variables and memory

    def variable(self, kind: str, initial: Value | None = None) -> MutableLocal:
        """A local of type `kind`; its stack slot is made once, at the entry, wherever this is called from."""
        made = MutableLocal(self, self._on_stack(kind), kind)
        if initial is not None:
            made.set(initial)
        return made

    def stack_array(self, kind: str, length: int) -> Value:
        """The address of an array of `length` uninitialised elements that lives as long as the call."""
        return self._on_stack(f"[{length} x {kind}]")

    def _on_stack(self, kind: str) -> Value:
        name = self._new_name()
        self.function.stack.append(f"{name} = alloca {kind}, align 8")
        return Value(POINTER, name)

    def load(self, address: Value, kind: str = I64) -> Value:
        """What is at an address."""
        return self.result(kind, f"load {kind}, ptr {address.name}")

    def store(self, value: Value, address: Value) -> None:
        """Put a value at an address."""
        self.emit(f"store {value.type} {value.name}, ptr {address.name}")

    def load_packed(self, address: Value) -> Value:
        """The 64-bit word at an address that need not be a multiple of eight."""
        return self.result(I64, f"load i64, ptr {address.name}, align 1")

    def store_packed(self, value: Value, address: Value) -> None:
        """Put a 64-bit word at an address that need not be a multiple of eight."""
        self.emit(f"store i64 {value.name}, ptr {address.name}, align 1")

    def at(self, base: Value, index: Value | int, kind: str = I64, *, inside: bool = True) -> Value:
        """The address of element `index` of the array of `kind` at `base`; not `inside` the array, it may be any."""
        if index == 0:
            return base
        offset = index if isinstance(index, int) else index.name
        return self.result(
            POINTER, f"getelementptr {'inbounds ' if inside else ''}{kind}, ptr {base.name}, i64 {offset}"
        )

    def load_at(self, base: Value, index: Value | int, kind: str = I64) -> Value:
        """`base[index]`."""
        return self.load(self.at(base, index, kind), kind)

    def load_wide(self, base: Value, index: Value | int, kind: str) -> Value:
        """`base[index]` of an array of narrow elements, as an i64."""
        return self.zext(self.load_at(base, index, kind), I64)

    def store_at(self, base: Value, index: Value | int, value: Value) -> None:
        """`base[index] = value`; the element type is the value's."""
        self.store(value, self.at(base, index, value.type))

    # --- single instructions

    add, sub, mul = _binary("add"), _binary("sub"), _binary("mul")
    and_, or_, xor = _binary("and"), _binary("or"), _binary("xor")
    shl, lshr, ashr = _binary("shl"), _binary("lshr"), _binary("ashr")
    udiv, urem, sdiv, srem = _binary("udiv"), _binary("urem"), _binary("sdiv"), _binary("srem")
    trunc, zext, ptrtoint = _cast("trunc"), _cast("zext"), _cast("ptrtoint")

    def divided(self, value: Value, by: int) -> tuple[Value, Value]:
        """Quotient and remainder of a number without a sign. Even code that is not optimised does not divide by 64."""
        if by & (by - 1):
            return self.udiv(value, i64(by)), self.urem(value, i64(by))
        return self.lshr(value, i64(by.bit_length() - 1)), self.and_(value, i64(by - 1))

    def not_(self, value: Value) -> Value:
        """Every bit turned over."""
        return self.xor(value, boolean(True) if value.type == I1 else Value(value.type, "-1"))

    def icmp_signed(self, symbol: str, left: Value, right: Value) -> Value:
        """Compare two numbers with a sign, by Python's symbol."""
        return self._compare("s", symbol, left, right)

    def icmp_unsigned(self, symbol: str, left: Value, right: Value) -> Value:
        """Compare two numbers without a sign, or two addresses, by Python's symbol."""
        return self._compare("u", symbol, left, right)

    def _compare(self, sign: str, symbol: str, left: Value, right: Value) -> Value:
        name = _COMPARED[symbol] if symbol in ("==", "!=") else sign + _COMPARED[symbol]
        return self.result(I1, f"icmp {name} {left.type} {left.name}, {right.name}")

    def select(self, condition: Value, then: Value, otherwise: Value) -> Value:
        """One of two values."""
        values = f"{then.type} {then.name}, {then.type} {otherwise.name}"
        return self.result(then.type, f"select i1 {condition.name}, {values}")

    def least(self, one: Value, other: Value) -> Value:
        """The smaller of two signed numbers."""
        return self.select(self.icmp_signed("<", one, other), one, other)

    def call(self, function: Function, arguments: Sequence[Value]) -> Value:
        """Call a function of the module."""
        return self._call(function.name, function.result, arguments)

    def _call(self, name: str, result: str, arguments: Sequence[Value]) -> Value:
        call = f"call {result} @{name}({', '.join(f'{kind} {value}' for kind, value in arguments)})"
        if result != VOID:
            return self.result(result, call)
        self.emit(call)
        return Value(VOID, "")

    def multiplied(self, left: Value, right: Value) -> tuple[Value, Value]:
        """The product of two numbers with a sign, and whether it needs more than 64 bits."""
        both = "{i64, i1}"
        self.module.declare("llvm.smul.with.overflow.i64", both, "i64, i64")
        pair = self._call("llvm.smul.with.overflow.i64", both, [left, right]).name
        return self.result(I64, f"extractvalue {both} {pair}, 0"), self.result(I1, f"extractvalue {both} {pair}, 1")

    def prefetch(self, address: Value) -> None:
        """Ask for the cache line at `address`; never faults."""
        self.module.declare("llvm.prefetch.p0", VOID, "ptr, i32, i32, i32")
        # for reading, to be kept in all levels of the cache, as data
        self._call("llvm.prefetch.p0", VOID, [address, i32(0), i32(3), i32(1)])

    def call_defined(self, name: str, result: str, arguments: dict[str, Value], *body: str) -> Value:
        """Call a function that is given as LLVM's text (`Module.define`), with arguments by their names there."""
        parameters = ", ".join(f"{value.type} %{parameter}" for parameter, value in arguments.items())
        self.module.define(name, result, parameters, *body)
        return self._call(name, result, list(arguments.values()))

    def claim(self, address: Value, value: Value) -> Value:
        """Store 32 bits atomically if the address holds zero. Returns True if it did."""
        return self.call_defined(
            "claim",
            I1,
            {"address": address, "value": value},
            "%both = cmpxchg ptr %address, i32 0, i32 %value monotonic monotonic",
            "%done = extractvalue {i32, i1} %both, 1",
            "ret i1 %done",
        )

    def popcount(self, value: Value) -> Value:
        """The number of one bits of a 64-bit `value`."""
        self.module.declare("llvm.ctpop.i64", I64, I64)
        return self._call("llvm.ctpop.i64", I64, [value])

    def trailing_zeros(self, value: Value) -> Value:
        """The index of the lowest one bit; `value` has 64 bits and is not zero."""
        self.module.declare("llvm.cttz.i64", I64, "i64, i1")
        return self._call("llvm.cttz.i64", I64, [value, boolean(True)])

    def leading_zeros(self, value: Value) -> Value:
        """How many zero bits stand above the highest one bit; `value` has 64 bits and is not zero."""
        self.module.declare("llvm.ctlz.i64", I64, "i64, i1")
        return self._call("llvm.ctlz.i64", I64, [value, boolean(True)])


def begin_function(module: Module, name: str, result: str, **parameters: str) -> tuple[Builder, list[Value]]:
    """Start an exported function: its builder, placed in the entry block, and its arguments in order."""
    function = Function(module, name, result, parameters)
    return Builder(function), function.arguments
