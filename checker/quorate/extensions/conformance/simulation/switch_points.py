"""The places in bytecode where CPython can release the GIL: function entries, calls, their returns, backward jumps.

The start of every call counts, because a C function may release the GIL before it has any effect.
"""

import dis
import functools
import re
import sysconfig
from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import CodeType, FrameType
from typing import NamedTuple

STDLIB_DIRS = tuple({str(Path(sysconfig.get_path(name)).resolve()) for name in ("stdlib", "platstdlib")})
NEVER_PREEMPTED = (
    *("threading", "queue", "concurrent", "asyncio", "importlib", "_frozen_importlib"),
    *("quorate", "quorate_invariants", "quorate_models", "quorate_reports", "pytest", "_pytest", "pluggy"),
)
"""The packages that implement synchronization, imports and the test run itself."""
TEST_TOOLS = re.compile(
    r"_?(pytest_\w+|hypothesis\w*|xdist|execnet|coverage|time_machine|freezegun|debugpy|pydev\w*|distutils_hack)"
)
"""The packages that, like the standard library, are preempted only if a test names them."""
STDLIB_CONTAINERS = ("collections", "copy", "functools", "weakref", "_weakrefset")
"""The standard library modules that are preempted by default, because their methods look atomic and are not."""
CALLS = ("CALL", "CALL_KW", "CALL_FUNCTION_EX")
RETURNS = ("RETURN_VALUE",)
RESUME_KIND_MASK, RESUME_AFTER_YIELD = 3, 1
"""The argument of RESUME. Resuming after `await` or `yield from` has a higher value and keeps the GIL."""


class SwitchPoint(NamedTuple):
    """One place where a thread can be preempted."""

    location: str
    """The identifier in replay strings: file name, line, and position among the points of that line."""
    label: str
    module: str
    sources: Collection[int] = ()
    """If other paths also lead to the point, the offsets of the instructions of which one must precede it."""
    callee: str | None = None
    """For the return from a call, the name that was called."""
    loop: str | None = None
    """For a backward jump, "for" or "while"."""


@dataclass
class CodePoints:
    """The switch points of one code object, by bytecode offset."""

    code: CodeType
    is_stdlib: bool = False
    entries: dict[int, SwitchPoint] = field(default_factory=dict)
    watched: dict[int, list[SwitchPoint]] = field(default_factory=dict)
    """The instructions that the tracer must report, with the points that directly precede each."""
    callees: dict[int, str | None] = field(default_factory=dict)
    """The name that each call instruction calls, if any."""
    returns: set[int] = field(default_factory=set)


class CodeIndex:
    """A cache of the switch points of the code that a test can preempt. `packages` are those that the test names."""

    def __init__(self, packages: Collection[str] = ()) -> None:
        self.packages = packages
        # Keyed by identity, because code objects from different files can be equal.
        self._points: dict[int, tuple[CodeType, CodePoints | None]] = {}

    def lookup(self, frame: FrameType) -> CodePoints | None:
        """Return the switch points of the frame's code, or None if that code is never preempted."""
        code = frame.f_code
        entry = self._points.get(id(code))
        if entry is None:
            module = str(frame.f_globals.get("__name__") or Path(code.co_filename).stem)
            points = find_switch_points(code, module) if self._is_selected(code.co_filename, module) else None
            entry = self._points[id(code)] = code, points
        return entry[1]

    def serves_selected_code(self, frame: FrameType | None) -> bool:
        """Return whether a standard library frame runs on behalf of the code under test, not of `threading`, say."""
        while frame is not None and (points := self.lookup(frame)) is not None:
            if not points.is_stdlib:
                return True
            frame = frame.f_back
        return False

    def _is_selected(self, file: str, module: str) -> bool:
        if is_in_packages(module, NEVER_PREEMPTED):
            return False
        if is_in_packages(module, self.packages):
            return True
        if _is_stdlib(file):
            return is_in_packages(module, STDLIB_CONTAINERS)
        return module == "__main__" if file.startswith("<") else not TEST_TOOLS.fullmatch(module.partition(".")[0])


@functools.cache
def _is_stdlib(file: str) -> bool:
    path = Path(file).resolve()
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(path.parts)
    return file.startswith("<frozen") or (str(path).startswith(STDLIB_DIRS) and not is_installed)


def is_in_packages(module: str, packages: Collection[str]) -> bool:
    return any(f"{module}.".startswith(f"{package}.") for package in packages)


def find_switch_points(code: CodeType, module: str) -> CodePoints:
    path, points, per_line = Path(code.co_filename), CodePoints(code, _is_stdlib(code.co_filename)), Counter[int]()
    file_name = f"{path.parent.name}/{path.name}" if path.name == "__init__.py" else path.name
    file = re.sub(r"[^\w.-]", "_", file_name.removesuffix("/__init__.py"), flags=re.ASCII)
    instructions = list(_without_prefixes(code))
    opnames = {instruction.offset: instruction.opname for instruction in instructions}
    jump_targets = {instruction.offset for instruction in dis.get_instructions(code) if instruction.is_jump_target}
    loaded_names: dict[object, str] = {}

    def new_point(instruction: dis.Instruction) -> SwitchPoint:
        line = (instruction.positions and instruction.positions.lineno) or code.co_firstlineno
        per_line[line] += 1
        return SwitchPoint(f"{file}:{line}.{per_line[line]}", f"{code.co_name}, {file_name}:{line}", module)

    for instruction, following in zip(instructions, [*instructions[1:], instructions[-1]], strict=True):
        name, offset, positions = instruction.opname, instruction.offset, instruction.positions
        # A call starts at the same source position as the expression that it calls.
        start = positions and (positions.lineno, positions.col_offset)
        if name.startswith("LOAD_") and isinstance(instruction.argval, str):
            loaded_names[start] = instruction.argval
        elif name == "RESUME" and (instruction.arg or 0) & RESUME_KIND_MASK <= RESUME_AFTER_YIELD:
            points.entries[offset] = new_point(instruction)
        elif name in RETURNS:
            points.returns.add(offset)
            points.watched.setdefault(offset, [])
        elif name in CALLS:
            callee = loaded_names.pop(start, None)
            points.watched.setdefault(offset, []).append(new_point(instruction))
            points.callees[offset] = callee
            sources = [offset] if following.offset in jump_targets else []
            point = new_point(instruction)._replace(sources=sources, callee=callee)
            points.watched.setdefault(following.offset, []).append(point)
        elif name == "PUSH_EXC_INFO" and points.callees:
            # A call can also end with an exception.
            points.watched.setdefault(offset, []).append(new_point(instruction)._replace(sources=points.callees))
        elif "JUMP_BACKWARD" in name and not name.endswith("NO_INTERRUPT"):
            loop = "for" if opnames[instruction.argval] == "FOR_ITER" else "while"
            points.watched.setdefault(offset, [])
            # Watch the next instruction too, to notice a conditional jump that is not taken.
            points.watched.setdefault(following.offset, [])
            point = new_point(instruction)._replace(sources=[offset], loop=loop)
            points.watched.setdefault(instruction.argval, []).append(point)
    return points


def _without_prefixes(code: CodeType) -> Iterator[dis.Instruction]:
    """Yield the instructions, each at the offset of its EXTENDED_ARG prefix, which is where tracers report it."""
    start = None
    for instruction in dis.get_instructions(code):
        start = instruction.offset if start is None else start
        if instruction.opname != "EXTENDED_ARG":
            yield instruction._replace(offset=start)
            start = None
