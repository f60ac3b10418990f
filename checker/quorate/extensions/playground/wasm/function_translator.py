"""Translation of one parsed LLVM function to WebAssembly bytecode."""

from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial

from quorate.codegen.llvm.module import I1, I64, POINTER, VOID, Value
from quorate.data.errors import InternalError
from quorate.extensions.playground.wasm.binary import (
    ARITHMETIC,
    BIT_COUNTS,
    COMPARISONS,
    CONST,
    IS_ZERO,
    LOAD,
    MAX_INDIRECT_ARGUMENTS,
    STORE,
    TYPE_BITS,
    WasmOp,
    encode_vector,
    is_64_bit,
    length_prefixed,
    sleb128,
    uleb128,
    value_type,
)
from quorate.extensions.playground.wasm.intrinsics import INTRINSICS
from quorate.extensions.playground.wasm.llvm_parser import Instruction, ParsedBlock, ParsedFunction
from quorate.extensions.playground.wasm.structured_control_flow import ControlFlowGraph

PURE = {*ARITHMETIC, "icmp", "select", "zext", "trunc", "ptrtoint", "at", "count"} - {"sdiv", "udiv", "srem", "urem"}
"""Operations that neither read memory nor trap, and can therefore be deferred to their use."""
MAX_NESTING = 64
"""The depth limit for expression trees built from deferred instructions."""
MAX_STATIC_OFFSET = 1 << 20
"""The exclusive upper bound on a constant offset that is folded into a load or store."""


def element_size(kind: str) -> int:
    """Return the size in bytes of an array element. Pointers take 8 bytes in memory, as on native targets."""
    return 8 if kind == POINTER else max(1, TYPE_BITS[kind] // 8)


class FunctionTranslator:
    """Translator of one function to WebAssembly's stack machine. A pure instruction with a single use is emitted at
    that use; other results, and the function's scalar variables, are kept in locals.

    `memory` maps arrays to their byte offsets, and `functions` maps callable functions to their indices.
    """

    def __init__(self, function: ParsedFunction, functions: Mapping[str, int], memory: Mapping[str, int]) -> None:
        self.function, self.functions, self.memory = function, functions, memory
        self.flow = ControlFlowGraph(function)
        self.code, self.locals = bytearray(), bytearray()
        self.labels: list[int | None] = []
        self.local_index = {argument.name: index for index, argument in enumerate(function.arguments)}
        self.variables = self._promote_allocas()
        self.deferred: dict[str, Instruction] = {}
        self.depth: dict[str, int] = {}
        self.uses = self._count_uses()
        # An explicit stack of pending work, because blocks can nest deeper than Python's recursion limit.
        self.todo: list[Callable[[], None]] = [partial(self._emit_dominator_subtree, 0)]
        while self.todo:
            self.todo.pop()()
        self.emit(WasmOp.UNREACHABLE)  # every path has already returned

    def encode_body(self) -> bytes:
        """Return the function's entry in the code section."""
        declarations = encode_vector(uleb128(1) + bytes([kind]) for kind in self.locals)
        return length_prefixed(declarations + bytes(self.code) + bytes([WasmOp.END]))

    def emit(self, opcode: int, *immediates: bytes) -> None:
        self.code.append(opcode)
        for immediate in immediates:
            self.code += immediate

    def new_local(self, kind: str) -> int:
        """Allocate a local for the LLVM type `kind` and return its index."""
        self.locals += value_type(kind)
        return len(self.function.arguments) + len(self.locals) - 1

    def _promote_allocas(self) -> dict[str, int]:
        """Allocate a local for each scalar stack slot that is only ever loaded and stored as a whole."""
        candidates = {name: slot.type for name, slot in self.function.stack.items() if slot.length == 1}
        for block in self.flow.blocks:
            for inst in block.instructions:
                for position, operand in enumerate(inst.operands):
                    is_address = (inst.operation, position) in (("load", 0), ("store", 1))
                    if operand.name in candidates and not (is_address and inst.type == candidates[operand.name]):
                        del candidates[operand.name]
        return {name: self.new_local(kind) for name, kind in candidates.items()}

    def _count_uses(self) -> Counter[str]:
        """Count the uses of each result. A use in another block counts twice, so that the result is kept in a local."""
        uses: Counter[str] = Counter()
        for block in self.flow.blocks:
            used = [operand.name for inst in block.instructions for operand in inst.operands]
            used += [block.value.name] if block.value is not None else []
            defined = {inst.result for inst in block.instructions}
            for name in used:
                uses[name] += 1 if name in defined else 2
        return uses

    # -- control flow

    def _emit_dominator_subtree(self, number: int) -> None:
        """Emit a basic block and all blocks that it dominates."""
        if number in self.flow.loop_headers:
            self._open_scope(WasmOp.LOOP, number)
            self.todo.append(self._close_scope)
        for merge in self.flow.merge_children[number]:
            self._open_scope(WasmOp.BLOCK, merge)
            self.todo.append(partial(self._emit_merge, merge))
        block = self.flow.blocks[number]
        for instruction in block.instructions:
            self._emit_or_defer(instruction)
        self._emit_terminator(number, block)

    def _open_scope(self, opcode: WasmOp, label: int | None) -> None:
        self.emit(opcode, bytes([WasmOp.EMPTY]))
        self.labels.append(label)

    def _close_scope(self) -> None:
        self.labels.pop()
        self.emit(WasmOp.END)

    def _emit_merge(self, merge: int) -> None:
        self._close_scope()
        self._emit_dominator_subtree(merge)

    def _needs_branch(self, source: int, target: str) -> bool:
        """Return True if `target` is a loop header or merge block, and so cannot be emitted inline after `source`."""
        number = self.flow.block_index[target]
        return number <= source or number in self.flow.merges

    def _emit_branch(self, opcode: WasmOp, target: str) -> None:
        number = self.flow.block_index[target]
        self.emit(opcode, uleb128(self.labels[::-1].index(number)))

    def _emit_edge(self, source: int, target: str) -> None:
        if self._needs_branch(source, target):
            self._emit_branch(WasmOp.BR, target)
        else:
            self.todo.append(partial(self._emit_dominator_subtree, self.flow.block_index[target]))

    def _emit_terminator(self, number: int, block: ParsedBlock) -> None:
        if block.value is not None:
            self.push(block.value)
        if block.terminator == "ret":
            self.emit(WasmOp.RETURN)
        elif block.terminator == "unreachable":
            self.emit(WasmOp.UNREACHABLE)
        elif not block.otherwise:
            self._emit_edge(number, block.then)
        elif self._needs_branch(number, block.then):
            self._emit_branch(WasmOp.BR_IF, block.then)
            self._emit_edge(number, block.otherwise)
        elif self._needs_branch(number, block.otherwise):
            self.emit(IS_ZERO[0])
            self._emit_branch(WasmOp.BR_IF, block.otherwise)
            self._emit_edge(number, block.then)
        else:
            self._open_scope(WasmOp.IF, None)
            self.todo += [
                self._close_scope,
                partial(self._emit_edge, number, block.otherwise),
                partial(self.emit, WasmOp.ELSE),
                partial(self._emit_edge, number, block.then),
            ]

    # -- instructions

    def _emit_or_defer(self, inst: Instruction) -> None:
        """Emit an instruction now, or defer it to its only use if it is pure. Unused pure instructions are dropped."""
        if inst.operation in PURE and self.uses[inst.result] <= 1:
            if not self.uses[inst.result]:
                return
            self.deferred[inst.result] = inst
            self.depth[inst.result] = depth = 1 + max(self.depth.get(operand.name, 0) for operand in inst.operands)
            if depth < MAX_NESTING:
                return
            del self.deferred[inst.result], self.depth[inst.result]
        if inst.operation == "store":
            self._emit_store(*inst.operands)
        elif inst.operation == "multiply":
            self._emit_checked_multiply(inst)
        elif inst.operation == "part":
            self.local_index[inst.result] = self.local_index[inst.operands[0].name] + int(inst.detail)
        elif inst.operation != "nothing":
            self._emit_operation(inst)
            if inst.type != VOID:
                self.local_index[inst.result] = self.new_local(inst.type)
                self.emit(WasmOp.LOCAL_SET, uleb128(self.local_index[inst.result]))

    def _emit_store(self, value: Value, address: Value) -> None:
        if address.name in self.variables:
            self.push(value)
            self.emit(WasmOp.LOCAL_SET, uleb128(self.variables[address.name]))
            return
        offset = self._push_address(address)
        self.push(value)
        opcode, align = STORE[TYPE_BITS[value.type]]
        self.emit(opcode, uleb128(align), uleb128(offset))

    def _emit_checked_multiply(self, inst: Instruction) -> None:
        """Emit `a * b` and its overflow flag. Overflow is detected by dividing the product by one factor."""
        left, right = inst.operands
        product, overflow = self.new_local(I64), self.new_local(I1)
        self.local_index[inst.result] = product
        self.push(left)
        self.push(right)
        self.emit(ARITHMETIC["mul"][1])
        self.emit(WasmOp.LOCAL_SET, uleb128(product))
        # left == 0 ? false : left == -1 ? right == INT64_MIN : product / left != right
        self.push(left)
        self.emit(IS_ZERO[1])
        self.emit(WasmOp.IF, bytes([WasmOp.I32]))
        self.push(Value(I1, "false"))
        self.emit(WasmOp.ELSE)
        self.push(left)
        self.push(Value(I64, "-1"))
        self.emit(COMPARISONS["eq"][1])
        self.emit(WasmOp.IF, bytes([WasmOp.I32]))
        self.push(right)
        self.push(Value(I64, str(-(2**63))))
        self.emit(COMPARISONS["eq"][1])
        self.emit(WasmOp.ELSE)
        self.emit(WasmOp.LOCAL_GET, uleb128(product))
        self.push(left)
        self.emit(ARITHMETIC["sdiv"][1])
        self.push(right)
        self.emit(COMPARISONS["ne"][1])
        self.emit(WasmOp.END)
        self.emit(WasmOp.END)
        self.emit(WasmOp.LOCAL_SET, uleb128(overflow))

    def push(self, value: Value) -> None:
        """Emit code that pushes `value` onto the operand stack."""
        name = value.name
        if name in self.local_index:
            self.emit(WasmOp.LOCAL_GET, uleb128(self.local_index[name]))
        elif name in self.memory:
            self.emit(WasmOp.GLOBAL_GET, uleb128(0))
            self.emit(CONST[0], sleb128(self.memory[name]))
            self.emit(ARITHMETIC["add"][0])
        elif name in self.deferred:
            self._emit_operation(self.deferred[name])
        else:
            self.emit(CONST[is_64_bit(value.type)], sleb128(_parse_constant(value)))

    def _push_address(self, address: Value) -> int:
        """Push the base of an address, and return the constant offset to fold into the load or store."""
        inst = self.deferred.get(address.name)
        if inst is not None and inst.operation == "at" and inst.operands[1].name.isdigit():
            offset = int(inst.operands[1].name) * element_size(inst.detail)
            if offset < MAX_STATIC_OFFSET:
                return self._push_address(inst.operands[0]) + offset
        self.push(address)
        return 0

    def _emit_operation(self, inst: Instruction) -> None:
        operation, operands = inst.operation, inst.operands
        if operation == "load":
            self._emit_load(inst)
            return
        for operand in operands:
            self.push(operand)
        if operation in ARITHMETIC:
            self.emit(_select_opcode(ARITHMETIC[operation], inst.type, signed=operation in ("sdiv", "srem", "ashr")))
            if operation in ("add", "sub", "mul", "shl"):
                self._mask_to_width(inst.type)
        elif operation == "icmp":
            self.emit(_select_opcode(COMPARISONS[inst.detail], operands[0].type, signed=inst.detail[0] == "s"))
        elif operation == "select":
            self.emit(WasmOp.SELECT)
        elif operation == "at":
            self.emit(WasmOp.WRAP)
            self.emit(CONST[0], sleb128(element_size(inst.detail).bit_length() - 1))
            self.emit(ARITHMETIC["shl"][0])
            self.emit(ARITHMETIC["add"][0])
        elif operation in ("zext", "ptrtoint"):
            if is_64_bit(inst.type) and not is_64_bit(operands[0].type):
                self.emit(WasmOp.EXTEND)
        elif operation in ("trunc", "inttoptr"):
            if is_64_bit(operands[0].type):
                self.emit(WasmOp.WRAP)
            self._mask_to_width(inst.type)
        elif operation == "count":
            self.emit(BIT_COUNTS[inst.detail])
        elif operation == "indirect":
            assert len(operands) - 1 <= MAX_INDIRECT_ARGUMENTS
            self.emit(WasmOp.CALL_INDIRECT, uleb128(len(operands) - 1), uleb128(0))
        else:
            self._emit_call(inst)

    def _emit_load(self, inst: Instruction) -> None:
        [address] = inst.operands
        if address.name in self.variables:
            self.emit(WasmOp.LOCAL_GET, uleb128(self.variables[address.name]))
            return
        offset = self._push_address(address)
        opcode, align = LOAD[TYPE_BITS[inst.type]]
        self.emit(opcode, uleb128(align), uleb128(offset))

    def _emit_call(self, inst: Instruction) -> None:
        name, *suffixes = inst.detail.split(".")
        if inst.detail == self.function.name and self.function.stack.keys() - self.variables.keys():
            raise InternalError(f"cannot translate {inst.detail} to WebAssembly: it is recursive and has stack arrays")
        if inst.detail in self.functions:
            self.emit(WasmOp.CALL, uleb128(self.functions[inst.detail]))
        elif name in INTRINSICS:
            indices = [self.new_local(operand.type) for operand in inst.operands]
            for index in reversed(indices):
                self.emit(WasmOp.LOCAL_SET, uleb128(index))
            self.code += b"".join(INTRINSICS[name](*indices, *map(int, suffixes)))
        else:
            raise InternalError(f"cannot translate a call of {inst.detail} to WebAssembly")

    def _mask_to_width(self, kind: str) -> None:
        """Clear the bits above `kind` in the top stack value, if `kind` is narrower than 32 bits."""
        if TYPE_BITS[kind] < 32:
            self.emit(CONST[0], sleb128((1 << TYPE_BITS[kind]) - 1))
            self.emit(ARITHMETIC["and"][0])


def _select_opcode(opcodes: tuple[int, int], kind: str, *, signed: bool) -> int:
    if signed and TYPE_BITS[kind] < 32:
        # Narrow values are zero-extended in their register, so a signed operation would be wrong.
        raise InternalError(f"cannot translate a signed {kind} operation to WebAssembly")
    return opcodes[is_64_bit(kind)]


def _parse_constant(value: Value) -> int:
    """Return the value of an LLVM literal as a WebAssembly immediate: signed for 32 and 64 bits, else unsigned."""
    if value.name in ("true", "false"):
        return int(value.name == "true")
    try:
        number = int(value.name)
    except ValueError:
        raise InternalError(f"cannot translate the value {value.name} to WebAssembly") from None
    bits = TYPE_BITS[value.type]
    number &= (1 << bits) - 1
    return number - (1 << bits) if bits >= 32 and number >> (bits - 1) else number
