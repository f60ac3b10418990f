"""Loaded native code with its memory, and Python's view of the objects in it."""

from __future__ import annotations

import ctypes
import functools
import inspect
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import Module
from quorate.codegen.native.primitives import CHUNK_WORDS, Heap, NativeList, Words
from quorate.codegen.native.signatures import annotations_of, class_of, field_of, last_argument
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.host.memory import ReservedMemory

WORD = ctypes.c_uint64
T = TypeVar("T")


class NativeProgram:
    """The machine code of some `entry_points`, and its heap. `on_growth` may raise to refuse further bytes."""

    def __init__(self, entry_points: Sequence[Callable[..., Any]], cache_dir: Path | None) -> None:
        self._entry_points = tuple(entry_points)
        source = ModuleSource(_translate, self._entry_points)
        self._compile = functools.partial(compile_module, source, cache_dir, unroll=False)
        self._load(quick=True)
        self.on_growth: Callable[[int], None] = lambda size: None
        self.memory_bytes = 0
        self._chunks: list[ReservedMemory] = []
        self._callbacks: list[Any] = []
        self._error: BaseException | None = None
        self._heap.refill = self._refill
        self._heap.fail = _fail
        self._refill(CHUNK_WORDS)

    def _load(self, *, quick: bool) -> None:
        self.code = self._compile(quick=quick)
        self._functions = {
            source: self.code.function(source.__qualname__, WORD, [WORD] * source.__code__.co_argcount)
            for source in self._entry_points
        }
        self._heap: Any = NativeObject(self, self.code.function("heap", WORD, [])(), Heap)

    def optimize(self) -> None:
        """Replace the code by an optimized version that continues on the same heap. No call may be running."""
        fields = ctypes.string_at(self._heap._address, 8 * len(annotations_of(Heap)))
        self._load(quick=False)
        ctypes.memmove(self._heap._address, fields, len(fields))

    def close(self) -> None:
        """Release the heap, which invalidates every object in it."""
        while self._chunks:
            self._chunks.pop().close()

    def copy(self, value: T) -> T:
        """Copy a dataclass or a `Words` into the heap, with all that it refers to, and return a view of the copy."""
        view: T = self.view(self.word_of(value, {}), type(value))
        return view

    def call(self, source: Callable[..., Any], *arguments: Any) -> Any:
        result = self._functions[source](*(self.word_of(argument, {}) for argument in arguments))
        if self._error is not None:
            error, self._error = self._error, None
            self._heap.is_unwinding = False
            raise error
        return self.view(result, annotations_of(source)["return"])

    def view(self, word: int, kind: Any) -> Any:
        """Return the value that a word of the type `kind` stands for."""
        if kind in (int, bool):
            return kind(word)
        if not word:
            return None
        if kind is Words:
            return ctypes.cast(word, ctypes.POINTER(WORD))
        if class_of(kind) is list:
            return NativeSequence(self, word, last_argument(kind))
        return NativeObject(self, word, kind)

    def word_of(self, value: Any, copies: dict[int, tuple[Any, int]]) -> int:
        """Return the word for a value. `copies` has the objects that have been copied, which must stay shared."""
        if isinstance(value, int | None):
            return value or 0
        if isinstance(value, NativeObject | NativeSequence):
            return value._address
        if isinstance(value, ctypes._Pointer):
            return ctypes.addressof(value.contents)
        if callable(value):
            return self._callback(value)
        if id(value) not in copies:
            stored: Any = NativeList(Words(value), len(value), len(value)) if type(value) is list else value
            kind: Any = type(stored)
            parts = stored if kind is Words else [getattr(stored, name) for name in annotations_of(kind)]
            address = self._allocate(len(parts))
            copies[id(value)] = value, address
            (WORD * len(parts)).from_address(address)[:] = [self.word_of(part, copies) for part in parts]
        return copies[id(value)][1]

    def _allocate(self, count: int) -> int:
        if count > self._heap.left:
            self._refill(count)
        address = self.word_of(self._heap.free, {})
        self._heap.free = address + 8 * count
        self._heap.left -= count
        return address

    def _refill(self, count: int) -> None:
        size = 8 * max(count, CHUNK_WORDS, self.memory_bytes // 64)
        self.on_growth(size)
        chunk = ReservedMemory(size)
        chunk.commit(size)
        self._chunks.append(chunk)
        self.memory_bytes += size
        self._heap.free = chunk.address
        self._heap.left = size // 8

    def _callback(self, function: Callable[..., Any]) -> int:
        """Return the address of a function that calls Python with integers."""

        def guarded(*arguments: int) -> int:
            try:
                return function(*arguments) or 0
            except BaseException as error:  # noqa: BLE001 - `call` raises it again
                self._error = error
                self._heap.is_unwinding = True
                return 0

        parameters = inspect.signature(function).parameters
        self._callbacks.append(ctypes.CFUNCTYPE(WORD, *[WORD] * len(parameters))(guarded))
        return ctypes.cast(self._callbacks[-1], ctypes.c_void_p).value or 0


class NativeObject:
    """A view of a dataclass in a program's heap. Its methods can be called if they are entry points."""

    _program: NativeProgram
    _address: int
    _kind: Any

    def __init__(self, program: NativeProgram, address: int, kind: Any) -> None:
        vars(self).update(_program=program, _address=address, _kind=kind)

    def __getattr__(self, name: str) -> Any:
        cls = class_of(self._kind)
        if name not in annotations_of(cls):
            return functools.partial(self._program.call, getattr(cls, name), self)
        position, kind = field_of(self._kind, name)
        return self._program.view(WORD.from_address(self._address + 8 * position).value, kind)

    def __setattr__(self, name: str, value: Any) -> None:
        position, _ = field_of(self._kind, name)
        WORD.from_address(self._address + 8 * position).value = self._program.word_of(value, {})


class NativeSequence(Sequence[Any]):
    """A view of a list in a program's heap."""

    def __init__(self, program: NativeProgram, address: int, element: Any) -> None:
        self._address = address
        self._header: Any = NativeObject(program, address, NativeList)
        self._view = functools.partial(program.view, kind=element)

    def __len__(self) -> int:
        return int(self._header.length)

    def __getitem__(self, index: int | slice) -> Any:
        positions = range(len(self))[index]
        items = self._header.items
        return self._view(items[positions]) if isinstance(positions, int) else [self._view(items[n]) for n in positions]


def _fail() -> None:
    raise InternalError("an assertion or a bounds check fails in Quorate's native code", hint=BUG_REPORT_HINT)


def _translate(entry_points: Sequence[Callable[..., Any]]) -> Module:
    # The translator is needed only on a cache miss.
    from quorate.codegen.native.translator import translate

    return translate(entry_points)
