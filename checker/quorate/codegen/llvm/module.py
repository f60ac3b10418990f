"""A minimal representation of textual LLVM IR: modules, functions, basic blocks and values.

`llvmlite.ir` creates an object for each part of each instruction, which is slow. Here each instruction is stored as a
line of text as soon as it is emitted.
"""

from typing import Literal, NamedTuple

I1, I8, I16, I32, I64 = "i1", "i8", "i16", "i32", "i64"
POINTER, VOID = "ptr", "void"
type LoopHint = Literal["unrolled", "short", "scalar"]
"""A hint for LLVM: unroll a loop fully, or keep its code short, with or without vectorizing it."""
_LOOP_METADATA = {
    "unrolled": '!{!"llvm.loop.unroll.full"}',
    "short": '!{!"llvm.loop.unroll.disable"}, !{!"llvm.loop.interleave.count", i32 1}',
    "scalar": '!{!"llvm.loop.vectorize.width", i32 1}, !{!"llvm.loop.interleave.count", i32 1}',
}


class Value(NamedTuple):
    """An instruction operand: its LLVM type and its spelling in the IR (a register name or a literal)."""

    type: str
    name: str


def i64(value: int) -> Value:
    """Return an i64 constant with the bits of `value`, which may range from -2**63 to 2**64 - 1."""
    return Value(I64, str(value & 0xFFFF_FFFF_FFFF_FFFF))


def i32(value: int) -> Value:
    """Return an i32 constant with the low 32 bits of `value`."""
    return Value(I32, str(value & 0xFFFF_FFFF))


def bool_constant(value: bool) -> Value:
    return Value(I1, "true" if value else "false")


class BasicBlock:
    """A straight-line sequence of instructions. `terminated` is True once it ends in a branch or return."""

    def __init__(self, name: str) -> None:
        self.name, self.terminated = name, False
        self.lines: list[str] = []


class Function:
    """An LLVM function under construction: its basic blocks (the entry first) and its stack allocations.

    A function without blocks is defined by another module.
    """

    def __init__(self, module: Module, name: str, result: str, parameters: dict[str, str]) -> None:
        self.module, self.name, self.return_type = module, name, result
        self.arguments = [Value(kind, f"%{parameter}") for parameter, kind in parameters.items()]
        self.internal = False
        self.attributes: list[str] = []
        self.allocas: list[str] = []
        self.array_words = 0
        self.blocks: list[BasicBlock] = []
        module.functions[name] = self

    def __str__(self) -> str:
        arguments = ", ".join(f"{kind} {name}" for kind, name in self.arguments)
        if not self.blocks:
            return f"declare {self.return_type} @{self.name}({arguments})"
        linkage = "internal " if self.internal else ""
        lines = [f"define {linkage}{self.return_type} @{self.name}({arguments}) {' '.join(self.attributes)} {{"]
        for block in self.blocks:
            lines.append(f"{block.name}:")
            if block is self.blocks[0]:
                lines += self.allocas
            lines += block.lines
        return "\n".join([*lines, "}"])


class Module:
    """An LLVM module under construction. `str(module)` returns its textual IR."""

    def __init__(self) -> None:
        self.functions: dict[str, Function] = {}
        self._arrays: dict[str, int] = {}
        self._declared: dict[str, str] = {}
        self._loop_hints: list[LoopHint] = []
        self.site_positions: dict[int, int] = {}
        """The position of each site in the module's table of site numbers (see `quorate.codegen.units`)."""
        self.is_unit = False
        """True if the module is linked with others."""

    def global_array(self, name: str, length: int) -> Value:
        """Define a zero-initialized internal array of `length` 64-bit words and return its address."""
        self._arrays[name] = length
        return Value(POINTER, f"@{name}")

    def loop_metadata(self, hint: LoopHint) -> str:
        """Register a loop hint and return the metadata suffix for the loop's back edge."""
        self._loop_hints.append(hint)
        return f", !llvm.loop !{len(self._loop_hints) + 1}"

    def declare(self, name: str, result: str, parameters: str) -> None:
        """Declare an LLVM intrinsic, or a memory function of the C library."""
        self._declared[name] = f"declare {result} @{name}({parameters})"

    def define_intrinsic(self, name: str, result: str, parameters: str, *body: str) -> None:
        """Define an always-inlined helper that acts as a custom instruction. It occupies a single line of IR, so that
        the WebAssembly back end can skip it and substitute its own implementation."""
        self._declared[name] = f"define internal {result} @{name}({parameters}) alwaysinline {{ {' '.join(body)} }}"

    def __str__(self) -> str:
        # Align each array to a cache line.
        arrays = [
            f"@{name} = internal global [{n} x i64] zeroinitializer, align 64" for name, n in self._arrays.items()
        ]
        weights = ['!0 = !{!"branch_weights", i32 99, i32 1}', '!1 = !{!"branch_weights", i32 1, i32 99}']
        loops = [f"!{n} = distinct !{{!{n}, {_LOOP_METADATA[hint]}}}" for n, hint in enumerate(self._loop_hints, 2)]
        return "\n".join([*arrays, *self._declared.values(), *map(str, self.functions.values()), *weights, *loops, ""])
