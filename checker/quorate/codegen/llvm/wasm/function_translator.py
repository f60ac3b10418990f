"""The WebAssembly of one function."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial

from quorate.codegen.llvm.module import I1, I64, POINTER, VOID, Value
from quorate.codegen.llvm.wasm.binary import (
    ARITHMETIC,
    BITS,
    COMPARISONS,
    CONST,
    COUNTS,
    IS_ZERO,
    LOAD,
    STORE,
    Op,
    is_wide,
    register,
    signed,
    sized,
    unsigned,
    vector,
)
from quorate.codegen.llvm.wasm.intrinsics import DEFINED
from quorate.codegen.llvm.wasm.llvm_parser import Instruction, ParsedBlock, ParsedFunction
from quorate.codegen.llvm.wasm.structured_control_flow import Flow
from quorate.data.errors import InternalError

PURE = {*ARITHMETIC, "icmp", "select", "zext", "trunc", "ptrtoint", "at", "count"} - {"sdiv", "udiv", "srem", "urem"}
"""What neither reads memory nor may trap, and so can be computed later."""
DEEPEST = 64
"""How many instructions are written inside one another."""
FAR = 1 << 20
"""An offset within a load is smaller than this."""


def stride(kind: str) -> int:
    """Bytes from one element of an array to the next. Addresses take 64 bits there, as everywhere."""
    return 8 if kind == POINTER else max(1, BITS[kind] // 8)


class FunctionCode:
    """Writes a function. WebAssembly has a stack of values, so an instruction that is used once is written where it is
    used; other results are in locals, and so are the variables of the function.

    `memory` has the places of arrays, `functions` the numbers of those that may be called.
    """

    def __init__(self, function: ParsedFunction, functions: Mapping[str, int], memory: Mapping[str, int]) -> None:
        self.function, self.functions = function, functions
        self.memory = memory
        self.flow = Flow(function)
        self.code, self.locals = bytearray(), bytearray()
        self.labels: list[int | None] = []
        self.place = {argument.name: number for number, argument in enumerate(function.arguments)}
        self.variables = self._variables()
        self.later: dict[str, Instruction] = {}
        self.depth: dict[str, int] = {}
        self.uses = self._uses()
        # what is still to be written, the next last; a function may nest deeper than Python
        self.todo: list[Callable[[], None]] = [partial(self._with_inside, 0)]
        while self.todo:
            self.todo.pop()()
        self.put(Op.UNREACHABLE)  # every way has returned

    def body(self) -> bytes:
        """The function in the code section."""
        kinds = vector(unsigned(1) + bytes([kind]) for kind in self.locals)
        return sized(kinds + bytes(self.code) + bytes([Op.END]))

    def put(self, opcode: int, *arguments: bytes) -> None:
        """Write an instruction."""
        self.code.append(opcode)
        for argument in arguments:
            self.code += argument

    def local(self, kind: str) -> int:
        """A new local."""
        self.locals += register(kind)
        return len(self.function.arguments) + len(self.locals) - 1

    def _variables(self) -> dict[str, int]:
        """The locals in place of memory on the stack that is only read and written, and always as a whole."""
        places = {name: slot.type for name, slot in self.function.stack.items() if slot.length == 1}
        for block in self.flow.blocks:
            for one in block.instructions:
                for position, operand in enumerate(one.operands):
                    as_place = (one.operation, position) in (("load", 0), ("store", 1))
                    if operand.name in places and not (as_place and one.type == places[operand.name]):
                        del places[operand.name]
        return {name: self.local(kind) for name, kind in places.items()}

    def _uses(self) -> Counter[str]:
        """How often each result is used; in another block than its own counts twice."""
        uses: Counter[str] = Counter()
        for block in self.flow.blocks:
            own = set()
            used = [operand.name for one in block.instructions for operand in one.operands]
            used += [block.value.name] if block.value is not None else []
            own = {one.result for one in block.instructions}
            for name in used:
                uses[name] += 1 if name in own else 2
        return uses

    # -- control flow

    def _with_inside(self, number: int) -> None:
        """Write a block, and all that it dominates."""
        if number in self.flow.loops:
            self._begin(Op.LOOP, number)
            self.todo.append(self._end)
        for merge in self.flow.inside[number]:
            self._begin(Op.BLOCK, merge)
            self.todo.append(partial(self._behind, merge))
        block = self.flow.blocks[number]
        for instruction in block.instructions:
            self._write(instruction)
        self._leave(number, block)

    def _begin(self, opcode: Op, label: int | None) -> None:
        self.put(opcode, bytes([Op.EMPTY]))
        self.labels.append(label)

    def _end(self) -> None:
        self.labels.pop()
        self.put(Op.END)

    def _behind(self, merge: int) -> None:
        self._end()
        self._with_inside(merge)

    def _is_jump(self, source: int, target: str) -> bool:
        """True if a block is not written right behind the one before it."""
        number = self.flow.number[target]
        return number <= source or number in self.flow.merges

    def _jump(self, opcode: Op, target: str) -> None:
        number = self.flow.number[target]
        self.put(opcode, unsigned(self.labels[::-1].index(number)))

    def _go(self, source: int, target: str) -> None:
        if self._is_jump(source, target):
            self._jump(Op.BR, target)
        else:
            self.todo.append(partial(self._with_inside, self.flow.number[target]))

    def _leave(self, number: int, block: ParsedBlock) -> None:
        if block.value is not None:
            self.value(block.value)
        if block.operation == "ret":
            self.put(Op.RETURN)
        elif block.operation == "unreachable":
            self.put(Op.UNREACHABLE)
        elif not block.otherwise:
            self._go(number, block.then)
        elif self._is_jump(number, block.then):
            self._jump(Op.BR_IF, block.then)
            self._go(number, block.otherwise)
        elif self._is_jump(number, block.otherwise):
            self.put(IS_ZERO[0])
            self._jump(Op.BR_IF, block.otherwise)
            self._go(number, block.then)
        else:
            self._begin(Op.IF, None)
            self.todo += [
                self._end,
                partial(self._go, number, block.otherwise),
                partial(self.put, Op.ELSE),
                partial(self._go, number, block.then),
            ]

    # -- instructions

    def _write(self, one: Instruction) -> None:
        """Write an instruction where it stands, or note it for later."""
        if one.operation in PURE and self.uses[one.result] <= 1:
            if not self.uses[one.result]:
                return
            self.later[one.result] = one
            self.depth[one.result] = depth = 1 + max(self.depth.get(operand.name, 0) for operand in one.operands)
            if depth < DEEPEST:
                return
            del self.later[one.result], self.depth[one.result]
        if one.operation == "store":
            self._store(*one.operands)
        elif one.operation == "multiply":
            self._multiply(one)
        elif one.operation == "part":
            self.place[one.result] = self.place[one.operands[0].name] + int(one.detail)
        elif one.operation != "nothing":
            self._compute(one)
            if one.type != VOID:
                self.place[one.result] = self.local(one.type)
                self.put(Op.SET, unsigned(self.place[one.result]))

    def _store(self, value: Value, address: Value) -> None:
        if address.name in self.variables:
            self.value(value)
            self.put(Op.SET, unsigned(self.variables[address.name]))
            return
        offset = self._address(address)
        self.value(value)
        opcode, align = STORE[BITS[value.type]]
        self.put(opcode, unsigned(align), unsigned(offset))

    def _multiply(self, one: Instruction) -> None:
        """A product, and whether it overflowed: it did unless the quotient gives the factor back."""
        left, right = one.operands
        product, over = self.local(I64), self.local(I1)
        self.place[one.result] = product
        self.value(left)
        self.value(right)
        self.put(ARITHMETIC["mul"][1])
        self.put(Op.SET, unsigned(product))
        # left == 0 ? false : left == -1 ? right is the least number : product / left != right
        self.value(left)
        self.put(IS_ZERO[1])
        self.put(Op.IF, bytes([Op.I32]))
        self.value(Value(I1, "false"))
        self.put(Op.ELSE)
        self.value(left)
        self.value(Value(I64, "-1"))
        self.put(COMPARISONS["eq"][1])
        self.put(Op.IF, bytes([Op.I32]))
        self.value(right)
        self.value(Value(I64, str(-(2**63))))
        self.put(COMPARISONS["eq"][1])
        self.put(Op.ELSE)
        self.put(Op.GET, unsigned(product))
        self.value(left)
        self.put(ARITHMETIC["sdiv"][1])
        self.value(right)
        self.put(COMPARISONS["ne"][1])
        self.put(Op.END)
        self.put(Op.END)
        self.put(Op.SET, unsigned(over))

    def value(self, value: Value) -> None:
        """Write what puts a value on the stack."""
        name = value.name
        if name in self.place:
            self.put(Op.GET, unsigned(self.place[name]))
        elif name in self.memory:
            self.put(Op.GLOBAL, unsigned(0))
            self.put(CONST[0], signed(self.memory[name]))
            self.put(ARITHMETIC["add"][0])
        elif name in self.later:
            self._compute(self.later[name])
        else:
            self.put(CONST[is_wide(value.type)], signed(_number(value)))

    def _address(self, address: Value) -> int:
        """Put an address on the stack; what is to be added to it is returned."""
        one = self.later.get(address.name)
        if one is not None and one.operation == "at" and one.operands[1].name.isdigit():
            offset = int(one.operands[1].name) * stride(one.detail)
            if offset < FAR:
                return self._address(one.operands[0]) + offset
        self.value(address)
        return 0

    def _compute(self, one: Instruction) -> None:
        operation, operands = one.operation, one.operands
        if operation == "load":
            self._load(one)
            return
        for operand in operands:
            self.value(operand)
        if operation in ARITHMETIC:
            self.put(_for(ARITHMETIC[operation], one.type, signed=operation in ("sdiv", "srem", "ashr")))
            if operation in ("add", "sub", "mul", "shl"):
                self._cut(one.type)
        elif operation == "icmp":
            self.put(_for(COMPARISONS[one.detail], operands[0].type, signed=one.detail[0] == "s"))
        elif operation == "select":
            self.put(Op.SELECT)
        elif operation == "at":
            self.put(Op.WRAP)
            self.put(CONST[0], signed(stride(one.detail).bit_length() - 1))
            self.put(ARITHMETIC["shl"][0])
            self.put(ARITHMETIC["add"][0])
        elif operation in ("zext", "ptrtoint"):
            if is_wide(one.type) and not is_wide(operands[0].type):
                self.put(Op.EXTEND)
        elif operation == "trunc":
            if is_wide(operands[0].type):
                self.put(Op.WRAP)
            self._cut(one.type)
        elif operation == "count":
            self.put(COUNTS[one.detail])
        else:
            self._call(one)

    def _load(self, one: Instruction) -> None:
        [address] = one.operands
        if address.name in self.variables:
            self.put(Op.GET, unsigned(self.variables[address.name]))
            return
        offset = self._address(address)
        opcode, align = LOAD[BITS[one.type]]
        self.put(opcode, unsigned(align), unsigned(offset))

    def _call(self, one: Instruction) -> None:
        name, *numbers = one.detail.split(".")
        if one.detail == self.function.name and self.function.stack.keys() - self.variables.keys():
            raise InternalError(f"there is no WebAssembly for {one.detail}, which calls itself and has arrays")
        if one.detail in self.functions:
            self.put(Op.CALL, unsigned(self.functions[one.detail]))
        elif name in DEFINED:
            places = [self.local(operand.type) for operand in one.operands]
            for place in reversed(places):
                self.put(Op.SET, unsigned(place))
            self.code += b"".join(DEFINED[name](*places, *map(int, numbers)))
        else:
            raise InternalError(f"there is no WebAssembly for a call of {one.detail}")

    def _cut(self, kind: str) -> None:
        """Leave only the bits of a type that is narrower than a register."""
        if BITS[kind] < 32:
            self.put(CONST[0], signed((1 << BITS[kind]) - 1))
            self.put(ARITHMETIC["and"][0])


def _for(opcodes: tuple[int, int], kind: str, *, signed: bool) -> int:
    if signed and BITS[kind] < 32:
        # the upper bits of its register are zero, whatever its sign
        raise InternalError(f"there is no WebAssembly for {kind} with a sign")
    return opcodes[is_wide(kind)]


def _number(value: Value) -> int:
    """A constant as WebAssembly has it: with a sign if it fills its register."""
    if value.name in ("true", "false"):
        return int(value.name == "true")
    try:
        number = int(value.name)
    except ValueError:
        raise InternalError(f"there is no WebAssembly for the value {value.name}") from None
    bits = BITS[value.type]
    number &= (1 << bits) - 1
    return number - (1 << bits) if bits >= 32 and number >> (bits - 1) else number
