"""LLVM's text: modules, functions, blocks and values, no more than what a kernel needs.

llvmlite can build it too, with an object for each part of each instruction; for a protocol of some hundred lines that
took a third of a second. Here an instruction is a line of text as soon as it is emitted.
"""

from __future__ import annotations

from typing import Literal, NamedTuple, TypeAlias

I1, I8, I16, I32, I64 = "i1", "i8", "i16", "i32", "i64"
POINTER, VOID = "ptr", "void"
Wish: TypeAlias = Literal["unrolled", "short"]
"""A hint to LLVM about a loop: unroll it fully, or keep it short (vectorised if possible, and quick to compile)."""
_WISHES = {
    "unrolled": '!{!"llvm.loop.unroll.full"}',
    "short": '!{!"llvm.loop.unroll.disable"}, !{!"llvm.loop.interleave.count", i32 1}',
}


class Value(NamedTuple):
    """What an instruction can be given: the type of a value, and how it is named in the text."""

    type: str
    name: str


def i64(value: int) -> Value:
    """The 64-bit constant with the bits of `value` (an int in -2**63 .. 2**64 - 1)."""
    return Value(I64, str(value & 0xFFFF_FFFF_FFFF_FFFF))


def i32(value: int) -> Value:
    """The 32-bit constant with the bits of `value`."""
    return Value(I32, str(value & 0xFFFF_FFFF))


def boolean(value: bool) -> Value:
    """The constant true or false (one bit)."""
    return Value(I1, "true" if value else "false")


class BasicBlock:
    """A stretch of instructions that ends in a jump, once it `ended`."""

    def __init__(self, name: str) -> None:
        self.name, self.ended = name, False
        self.lines: list[str] = []


class Function:
    """A function of a module: its blocks, the first of them the entry, and the memory it has on the stack."""

    def __init__(self, module: Module, name: str, result: str, parameters: dict[str, str]) -> None:
        self.module, self.name, self.result = module, name, result
        self.arguments = [Value(kind, f"%{parameter}") for parameter, kind in parameters.items()]
        self.internal = False
        self.attributes: list[str] = []
        self.stack: list[str] = []
        self.blocks: list[BasicBlock] = []
        module.functions[name] = self

    def __str__(self) -> str:
        arguments = ", ".join(f"{kind} {name}" for kind, name in self.arguments)
        linkage = "internal " if self.internal else ""
        lines = [f"define {linkage}{self.result} @{self.name}({arguments}) {' '.join(self.attributes)} {{"]
        for block in self.blocks:
            lines.append(f"{block.name}:")
            if block is self.blocks[0]:
                lines += self.stack
            lines += block.lines
        return "\n".join([*lines, "}"])


class Module:
    """A module under construction; `str` is its text."""

    def __init__(self) -> None:
        self.functions: dict[str, Function] = {}
        self._arrays: dict[str, int] = {}
        self._declared: dict[str, str] = {}
        self._wishes: list[Wish] = []

    def array(self, name: str, length: int) -> Value:
        """The address of an array of `length` 64-bit words of the module's own, all zero at first."""
        self._arrays[name] = length
        return Value(POINTER, f"@{name}")

    def loop_note(self, wish: Wish) -> str:
        """The metadata for the jump back of a loop that gives LLVM a hint."""
        self._wishes.append(wish)
        return f", !llvm.loop !{len(self._wishes) + 1}"

    def declare(self, name: str, result: str, parameters: str) -> None:
        """Name a function that LLVM provides."""
        self._declared[name] = f"declare {result} @{name}({parameters})"

    def define(self, name: str, result: str, parameters: str, *body: str) -> None:
        """Add a function that stands for one instruction, which LLVM has no name for. It takes one line, so that a
        translation for another machine can leave it out and have its own."""
        self._declared[name] = f"define internal {result} @{name}({parameters}) alwaysinline {{ {' '.join(body)} }}"

    def __str__(self) -> str:
        # each begins a line of the processor's cache
        arrays = [
            f"@{name} = internal global [{n} x i64] zeroinitializer, align 64" for name, n in self._arrays.items()
        ]
        weights = ['!0 = !{!"branch_weights", i32 99, i32 1}', '!1 = !{!"branch_weights", i32 1, i32 99}']
        loops = [f"!{n} = distinct !{{!{n}, {_WISHES[wish]}}}" for n, wish in enumerate(self._wishes, 2)]
        return "\n".join([*arrays, *self._declared.values(), *map(str, self.functions.values()), *weights, *loops, ""])
