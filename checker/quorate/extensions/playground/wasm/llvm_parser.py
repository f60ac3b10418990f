"""A parser for the subset of textual LLVM IR that `quorate.codegen.llvm.builder` emits.

Any construct outside that subset raises InternalError.
"""

import re
from typing import NamedTuple

from quorate.codegen.llvm.module import I1, I64, POINTER, VOID, Value
from quorate.data.errors import InternalError
from quorate.extensions.playground.wasm.binary import ARITHMETIC, BIT_COUNTS

CASTS = {"trunc", "zext", "ptrtoint", "inttoptr"}
CHECKED_MULTIPLY = "@llvm.smul.with.overflow.i64"

# Turns `call i64 @f(i64 %a, i64 %b), !prof !0` into space-separated tokens.
_PUNCTUATION = str.maketrans({",": None, "(": " ", ")": " "})
_GLOBAL_ARRAY = re.compile(r"@(\S+) = internal global \[(\d+) x i64\] zeroinitializer, align \d+")
_FUNCTION = re.compile(r"define (internal )?(\S+) @([^\s(]+)\((.*?)\) .*\{")
_ALLOCA = re.compile(r"(%\S+) = alloca (?:\[(\d+) x (\w+)\]|(\w+)), align 8")


class Instruction(NamedTuple):
    """An LLVM instruction. `result` names its value (empty if none), and `type` is the type of that or the stored
    value. `detail` holds the `icmp` predicate, array element type, callee or `extractvalue` index."""

    result: str
    operation: str
    type: str
    operands: tuple[Value, ...]
    detail: str = ""


class ParsedBlock(NamedTuple):
    """A basic block and its terminator. `then` and `otherwise` name the branch targets, and are empty if unused."""

    name: str
    instructions: list[Instruction]
    terminator: str
    value: Value | None = None
    then: str = ""
    otherwise: str = ""

    @property
    def targets(self) -> tuple[str, ...]:
        return tuple(filter(None, (self.then, self.otherwise)))


class StackSlot(NamedTuple):
    """An `alloca` of `length` elements."""

    type: str
    length: int


class ParsedFunction(NamedTuple):
    """A parsed LLVM function. The first of its `blocks` is the entry."""

    name: str
    is_internal: bool
    result: str
    arguments: tuple[Value, ...]
    stack: dict[str, StackSlot]
    blocks: dict[str, ParsedBlock]


class ParsedModule(NamedTuple):
    """A parsed LLVM module: its functions, and the length in 64-bit words of each global array."""

    functions: list[ParsedFunction]
    arrays: dict[str, int]


def parse_module(text: str) -> ParsedModule:
    """Parse textual LLVM IR. Raise InternalError for an unsupported construct."""
    module = ParsedModule([], {})
    lines = iter(text.splitlines())
    for line in lines:
        if match := _FUNCTION.fullmatch(line):
            internal, result, name, parameters = match.groups()
            arguments = _parse_operands(parameters.translate(_PUNCTUATION).split())
            function = ParsedFunction(name, internal is not None, result, arguments, {}, {})
            for body_line in lines:
                if body_line == "}":
                    break
                _parse_body_line(function, body_line)
            module.functions.append(function)
        elif match := _GLOBAL_ARRAY.fullmatch(line):
            module.arrays[f"@{match[1]}"] = int(match[2])
        elif not line.startswith(("declare ", "define internal ", "!")) and line:
            raise _unsupported_line_error(line)
    return module


def _parse_body_line(function: ParsedFunction, line: str) -> None:
    if line.endswith(":"):
        function.blocks[line[:-1]] = ParsedBlock(line[:-1], [], "unreachable")
        return
    if match := _ALLOCA.fullmatch(line):
        name, length, array_type, scalar_type = match.groups()
        function.stack[name] = StackSlot(array_type or scalar_type, int(length or 1))
        return
    block = next(reversed(function.blocks.values()))
    tokens = line.translate(_PUNCTUATION).split()
    terminated = _parse_terminator(block, tokens)
    if terminated is not None:
        function.blocks[block.name] = terminated
    elif tokens[1] == "=":
        block.instructions.append(_parse_assignment(tokens[0], tokens[2:], line))
    else:
        block.instructions.append(_parse_void_instruction(tokens, line))


def _parse_terminator(block: ParsedBlock, tokens: list[str]) -> ParsedBlock | None:
    # Drop the branch weights and loop metadata that follow a branch.
    while len(tokens) > 2 and tokens[-2].startswith("!"):
        tokens = tokens[:-2]
    match tokens:
        case ["br", "label", then]:
            return block._replace(terminator="br", then=then[1:])
        case ["br", "i1", condition, "label", then, "label", otherwise]:
            value = Value(I1, condition)
            return block._replace(terminator="br", value=value, then=then[1:], otherwise=otherwise[1:])
        case ["ret", "void"]:
            return block._replace(terminator="ret")
        case ["ret", kind, value]:
            return block._replace(terminator="ret", value=Value(kind, value))
        case ["unreachable"]:
            return block
    return None


def _parse_assignment(name: str, tokens: list[str], line: str) -> Instruction:
    match tokens:
        case ["load", kind, "ptr", address] | ["load", kind, "ptr", address, "align" | "!invariant.load", _]:
            return Instruction(name, "load", kind, (Value(POINTER, address),))
        case [operation, kind, left, right] if operation in ARITHMETIC:
            return Instruction(name, operation, kind, (Value(kind, left), Value(kind, right)))
        case ["add", "nsw", kind, left, right]:
            return Instruction(name, "add", kind, (Value(kind, left), Value(kind, right)))
        case ["getelementptr", *_, kind, "ptr", base, "i64", index]:
            return Instruction(name, "at", POINTER, (Value(POINTER, base), Value(I64, index)), kind)
        case ["icmp", comparison, kind, left, right]:
            return Instruction(name, "icmp", I1, (Value(kind, left), Value(kind, right)), comparison)
        case [operation, kind, value, "to", target] if operation in CASTS:
            return Instruction(name, operation, target, (Value(kind, value),))
        case ["select", "i1", condition, kind, then, _, otherwise]:
            return Instruction(name, "select", kind, (Value(kind, then), Value(kind, otherwise), Value(I1, condition)))
        case ["call", "{i64", "i1}", callee, *arguments] if callee == CHECKED_MULTIPLY:
            return Instruction(name, "multiply", I64, _parse_operands(arguments))
        case ["call", "i64", callee, "i64", value, *_] if callee in BIT_COUNTS:
            return Instruction(name, "count", I64, (Value(I64, value),), callee)
        case ["extractvalue", "{i64", "i1}", pair, position]:
            return Instruction(name, "part", I1 if position == "1" else I64, (Value("", pair),), position)
        case ["call", "i64", callee, *arguments] if callee.startswith("%"):
            return Instruction(name, "indirect", I64, (*_parse_operands(arguments), Value(POINTER, callee)))
        case ["call", kind, callee, *arguments]:
            return Instruction(name, "call", kind, _parse_operands(arguments), callee[1:])
    raise _unsupported_line_error(line)


def _parse_void_instruction(tokens: list[str], line: str) -> Instruction:
    match tokens:
        case ["store", kind, value, "ptr", address]:
            return Instruction("", "store", kind, (Value(kind, value), Value(POINTER, address)))
        case ["call", "void", "@llvm.prefetch.p0", *_]:
            return Instruction("", "nothing", VOID, ())
        case ["call", "void", callee, *arguments]:
            return Instruction("", "call", VOID, _parse_operands(arguments), callee[1:])
    raise _unsupported_line_error(line)


def _parse_operands(tokens: list[str]) -> tuple[Value, ...]:
    """Parse alternating type and name tokens, such as `i64 %a i64 %b`."""
    return tuple(Value(kind, name) for kind, name in zip(tokens[::2], tokens[1::2], strict=True))


def _unsupported_line_error(line: str) -> InternalError:
    return InternalError(f"cannot translate this LLVM IR to WebAssembly: {line}")
