"""The kernel's LLVM text, read back: functions, blocks and instructions, as `quorate.codegen.llvm.builder` writes them.

It is a small part of LLVM's language. Whatever else stands in a module is an error.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from quorate.codegen.llvm.module import I1, I64, POINTER, VOID, Value
from quorate.data.errors import InternalError

BINARY = {"add", "sub", "mul", "and", "or", "xor", "shl", "lshr", "ashr", "udiv", "urem", "sdiv", "srem"}
CASTS = {"trunc", "zext", "ptrtoint"}
OVERFLOWING = "@llvm.smul.with.overflow.i64"
COUNTING = {"@llvm.ctpop.i64", "@llvm.cttz.i64", "@llvm.ctlz.i64"}

# `call i64 @f(i64 %a, i64 %b), !prof !0` becomes words with spaces between them
_PUNCTUATION = str.maketrans({",": None, "(": " ", ")": " "})
_ARRAY = re.compile(r"@(\S+) = internal global \[(\d+) x i64\] zeroinitializer, align \d+")
_FUNCTION = re.compile(r"define (internal )?(\S+) @([^\s(]+)\((.*?)\) .*\{")
_STACK = re.compile(r"(%\S+) = alloca (?:\[(\d+) x (\w+)\]|(\w+)), align 8")


class Instruction(NamedTuple):
    """An instruction. `result` is the name of what it gives, or empty; `type` that of the result, or of what is
    stored. `detail` is the comparison, the type of an array's elements, the function that is called, or a position."""

    result: str
    operation: str
    type: str
    operands: tuple[Value, ...]
    detail: str = ""


class ParsedBlock(NamedTuple):
    """Instructions, and the jump behind them: `then` and `otherwise` name blocks, and are empty where it returns."""

    name: str
    instructions: list[Instruction]
    operation: str
    value: Value | None = None
    then: str = ""
    otherwise: str = ""

    @property
    def targets(self) -> tuple[str, ...]:
        """The blocks that may be next."""
        return tuple(filter(None, (self.then, self.otherwise)))


class Slot(NamedTuple):
    """Memory on the stack: `length` elements."""

    type: str
    length: int


class ParsedFunction(NamedTuple):
    """A function; the first of its blocks is the entry."""

    name: str
    is_internal: bool
    result: str
    arguments: tuple[Value, ...]
    stack: dict[str, Slot]
    blocks: dict[str, ParsedBlock]


class ParsedModule(NamedTuple):
    """The functions of a module, and its arrays of 64-bit words with their lengths."""

    functions: list[ParsedFunction]
    arrays: dict[str, int]


def read(text: str) -> ParsedModule:
    """Read a module. Raises InternalError for what is not known here."""
    module = ParsedModule([], {})
    lines = iter(text.splitlines())
    for line in lines:
        if match := _FUNCTION.fullmatch(line):
            internal, result, name, parameters = match.groups()
            arguments = _values(parameters.translate(_PUNCTUATION).split())
            function = ParsedFunction(name, internal is not None, result, arguments, {}, {})
            for inside in lines:
                if inside == "}":
                    break
                _read_inside(function, inside)
            module.functions.append(function)
        elif match := _ARRAY.fullmatch(line):
            module.arrays[f"@{match[1]}"] = int(match[2])
        elif not line.startswith(("declare ", "define internal ", "!")) and line:
            raise _unknown(line)
    return module


def _read_inside(function: ParsedFunction, line: str) -> None:
    if line.endswith(":"):
        function.blocks[line[:-1]] = ParsedBlock(line[:-1], [], "unreachable")
        return
    if match := _STACK.fullmatch(line):
        name, length, of_array, of_variable = match.groups()
        function.stack[name] = Slot(of_array or of_variable, int(length or 1))
        return
    block = next(reversed(function.blocks.values()))
    words = line.translate(_PUNCTUATION).split()
    jump = _jump(block, words)
    if jump is not None:
        function.blocks[block.name] = jump
    elif words[1] == "=":
        block.instructions.append(_with_result(words[0], words[2:], line))
    else:
        block.instructions.append(_without_result(words, line))


def _jump(block: ParsedBlock, words: list[str]) -> ParsedBlock | None:
    # what is likely, and how a loop is to be compiled, is told LLVM behind the jump
    while len(words) > 2 and words[-2].startswith("!"):
        words = words[:-2]
    match words:
        case ["br", "label", then]:
            return block._replace(operation="br", then=then[1:])
        case ["br", "i1", condition, "label", then, "label", otherwise]:
            value = Value(I1, condition)
            return block._replace(operation="br", value=value, then=then[1:], otherwise=otherwise[1:])
        case ["ret", "void"]:
            return block._replace(operation="ret")
        case ["ret", kind, value]:
            return block._replace(operation="ret", value=Value(kind, value))
        case ["unreachable"]:
            return block
    return None


def _with_result(name: str, words: list[str], line: str) -> Instruction:
    match words:
        case ["load", kind, "ptr", address] | ["load", kind, "ptr", address, "align", _]:
            return Instruction(name, "load", kind, (Value(POINTER, address),))
        case [operation, kind, left, right] if operation in BINARY:
            return Instruction(name, operation, kind, (Value(kind, left), Value(kind, right)))
        case ["add", "nsw", kind, left, right]:
            return Instruction(name, "add", kind, (Value(kind, left), Value(kind, right)))
        case ["getelementptr", "inbounds", kind, "ptr", base, "i64", index] | [
            "getelementptr",
            kind,
            "ptr",
            base,
            "i64",
            index,
        ]:
            return Instruction(name, "at", POINTER, (Value(POINTER, base), Value(I64, index)), kind)
        case ["icmp", comparison, kind, left, right]:
            return Instruction(name, "icmp", I1, (Value(kind, left), Value(kind, right)), comparison)
        case [operation, kind, value, "to", target] if operation in CASTS:
            return Instruction(name, operation, target, (Value(kind, value),))
        case ["select", "i1", condition, kind, then, _, otherwise]:
            return Instruction(name, "select", kind, (Value(kind, then), Value(kind, otherwise), Value(I1, condition)))
        case ["call", "{i64", "i1}", callee, *arguments] if callee == OVERFLOWING:
            return Instruction(name, "multiply", I64, _values(arguments))
        case ["call", "i64", callee, "i64", value, *_] if callee in COUNTING:
            return Instruction(name, "count", I64, (Value(I64, value),), callee)
        case ["extractvalue", "{i64", "i1}", pair, position]:
            return Instruction(name, "part", I1 if position == "1" else I64, (Value("", pair),), position)
        case ["call", kind, callee, *arguments]:
            return Instruction(name, "call", kind, _values(arguments), callee[1:])
    raise _unknown(line)


def _without_result(words: list[str], line: str) -> Instruction:
    match words:
        case ["store", kind, value, "ptr", address]:
            return Instruction("", "store", kind, (Value(kind, value), Value(POINTER, address)))
        case ["call", "void", "@llvm.prefetch.p0", *_]:
            return Instruction("", "nothing", VOID, ())
        case ["call", "void", callee, *arguments]:
            return Instruction("", "call", VOID, _values(arguments), callee[1:])
    raise _unknown(line)


def _values(words: list[str]) -> tuple[Value, ...]:
    """The values in `i64 %a i64 %b`."""
    return tuple(Value(kind, name) for kind, name in zip(words[::2], words[1::2], strict=True))


def _unknown(line: str) -> InternalError:
    return InternalError(f"there is no WebAssembly for this LLVM text: {line}")
