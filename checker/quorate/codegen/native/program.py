"""Loaded native code with its memory, and Python's view of the objects in it."""

import ctypes
import functools
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import Module
from quorate.codegen.native.primitives import CHUNK_WORDS, HEAP, LARGE_BLOCK, Heap, NativeList, Small, Words
from quorate.codegen.native.signatures import annotations_of, class_of, field_of, last_argument, size_of, words_in
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.host.memory import HUGE_PAGE, ReservedMemory, reservable_memory
from quorate.host.signatures import signature_of

WORD = ctypes.c_uint64
MAX_HEAP_BYTES = 8 << 32
"""The reach of a 32-bit reference."""
MIN_HEAP_BYTES = 1 << 24
_CELLS = {4: ctypes.c_uint32, 8: WORD}


class NativeProgram:
    """The machine code of some `entry_points`, and its heap. `on_growth` may raise to refuse further bytes."""

    def __init__(
        self, entry_points: Sequence[Callable[..., Any]], cache_dir: Path | None, max_bytes: int = MAX_HEAP_BYTES
    ) -> None:
        self._entry_points = tuple(entry_points)
        source = ModuleSource(_translate, self._entry_points)
        self._compile = functools.partial(compile_module, source, cache_dir, unroll=False)
        self._memory = _reserve_heap(max_bytes)
        self._load(quick=True)
        self.on_growth: Callable[[int], None] = lambda size: None
        self.memory_bytes = 8 * CHUNK_WORDS
        self._memory.commit(self.memory_bytes)
        self._callbacks: list[Any] = []
        self._error: BaseException | None = None
        self._heap: Any = NativeObject(self, HEAP, Heap)
        self._heap.free = HEAP + words_in(Heap)
        self._heap.left = CHUNK_WORDS - HEAP - words_in(Heap)
        self._heap.refill = self._refill
        self._heap.fail = _fail
        self._heap.freed = self._allocate(LARGE_BLOCK)

    def _load(self, *, quick: bool) -> None:
        self.code = self._compile(quick=quick)
        self._functions = {
            source: self.code.function(source.__qualname__, WORD, [WORD] * source.__code__.co_argcount)
            for source in self._entry_points
        }
        WORD.from_address(self.code.function("base", ctypes.c_void_p, [])()).value = self._memory.address

    def optimize(self) -> None:
        """Replace the code by an optimized version that continues on the same heap. No call may be running."""
        self._load(quick=False)

    def close(self) -> None:
        """Release the heap, which invalidates every object in it."""
        self._memory.close()

    def copy[T](self, value: T) -> T:
        """Copy a dataclass or a `Words` into the heap, with all that it refers to, and return a view of the copy."""
        view: T = self.view(self.word_of(value, type(value), {}), type(value))
        return view

    def call(self, source: Callable[..., Any], *arguments: Any) -> Any:
        kinds = annotations_of(source)
        names = source.__code__.co_varnames
        words = (self.word_of(argument, kinds.get(name), {}) for name, argument in zip(names, arguments, strict=False))
        result = self._functions[source](*words)
        if self._error is not None:
            error, self._error = self._error, None
            self._heap.is_unwinding = False
            raise error
        return self.view(result, kinds["return"])

    def abort(self, error: BaseException) -> None:
        """Unwind the running code as soon as it regains control, and raise the first such error from `call`."""
        self._error = self._error or error
        self._heap.is_unwinding = True

    def reference_to(self, address: int) -> int:
        """Return the reference to an array, which may lie outside the heap."""
        return (address - self._memory.address) // 8

    def cell(self, reference: int, offset: int, kind: Any) -> Any:
        """Return the ctypes integer that holds a value, `offset` bytes into an object."""
        return _CELLS[size_of(kind)].from_address(self._memory.address + 8 * reference + offset)

    def view(self, word: int, kind: Any) -> Any:
        """Return the value that a word of the type `kind` stands for."""
        if kind in (int, Small):
            return word
        if kind is bool:
            return bool(word)
        if not word:
            return None
        if kind is Words:
            return ctypes.cast(self._memory.address + 8 * word, ctypes.POINTER(WORD))
        if class_of(kind) is list:
            return NativeSequence(self, word, last_argument(kind))
        return NativeObject(self, word, kind)

    def word_of(self, value: Any, kind: Any, copies: dict[int, int]) -> int:
        """Return the word for a value. `copies` has the objects that have been copied, which must stay shared."""
        if isinstance(value, int | None):
            return value or 0
        if isinstance(value, NativeObject | NativeSequence):
            return value._reference
        if isinstance(value, ctypes._Pointer):
            return self.reference_to(ctypes.addressof(value.contents))
        if callable(value):
            return self._callback(value)
        if id(value) not in copies:
            self._copy_object(value, kind, copies)
        return copies[id(value)]

    def _copy_object(self, value: Any, kind: Any, copies: dict[int, int]) -> None:
        if isinstance(value, Words):
            copies[id(value)] = self._copy_array(value, int, copies)
            return
        cls: Any = NativeList if isinstance(value, list) else type(value)
        reference = copies[id(value)] = self._allocate(words_in(cls))
        if isinstance(value, list):
            value = NativeList(0, self._copy_array(value, last_argument(kind), copies), len(value), len(value))  # type: ignore[arg-type]
        for name in annotations_of(cls):
            offset, part = field_of(cls, name)
            self.cell(reference, offset, part).value = self.word_of(getattr(value, name), part, copies)

    def _copy_array(self, items: list[Any], kind: Any, copies: dict[int, int]) -> int:
        words = items if kind is int else [self.word_of(item, kind, copies) for item in items]
        reference = self._allocate(-(-len(items) * size_of(kind) // 8))
        (_CELLS[size_of(kind)] * len(items)).from_address(self._memory.address + 8 * reference)[:] = words
        return reference

    def _allocate(self, count: int) -> int:
        free = self.cell(HEAP, *field_of(Heap, "free"))
        left = self.cell(HEAP, *field_of(Heap, "left"))
        if count > left.value:
            self._refill(count)
        free.value += count
        left.value -= count
        return int(free.value) - count

    def _refill(self, count: int) -> None:
        size = 8 * max(count, CHUNK_WORDS, self.memory_bytes // 512)
        self.on_growth(size)
        if self.memory_bytes + size >= self._memory.size:
            raise MemoryError(f"a search cannot use more than {self._memory.size:,} bytes")
        self._memory.commit(self.memory_bytes + size)
        free = self.cell(HEAP, *field_of(Heap, "free"))
        if 8 * (free.value + self._heap.left) != self.memory_bytes:
            # The program was filling a spare block.
            free.value = self.memory_bytes // 8
            self._heap.left = 0
        self._heap.left += size // 8
        self.memory_bytes += size

    def _callback(self, function: Callable[..., Any]) -> int:
        """Return the address of a function that calls Python with integers."""

        def guarded(*arguments: int) -> int:
            try:
                return function(*arguments) or 0
            except BaseException as error:  # noqa: BLE001 - `call` raises it again
                self.abort(error)
                return 0

        parameters = signature_of(function).parameters
        self._callbacks.append(ctypes.CFUNCTYPE(WORD, *[WORD] * len(parameters))(guarded))
        return ctypes.cast(self._callbacks[-1], ctypes.c_void_p).value or 0


class NativeObject:
    """A view of a dataclass in a program's heap. Its methods can be called if they are entry points."""

    _program: NativeProgram
    _reference: int
    _kind: Any

    def __init__(self, program: NativeProgram, reference: int, kind: Any) -> None:
        vars(self).update(_program=program, _reference=reference, _kind=kind)

    def __getattr__(self, name: str) -> Any:
        cls = class_of(self._kind)
        if name not in annotations_of(cls):
            return functools.partial(self._program.call, getattr(cls, name), self)
        offset, kind = field_of(self._kind, name)
        return self._program.view(self._program.cell(self._reference, offset, kind).value, kind)

    def __setattr__(self, name: str, value: Any) -> None:
        offset, kind = field_of(self._kind, name)
        self._program.cell(self._reference, offset, kind).value = self._program.word_of(value, kind, {})


class NativeSequence(Sequence[Any]):
    """A view of a list in a program's heap."""

    def __init__(self, program: NativeProgram, reference: int, element: Any) -> None:
        self._reference = reference
        self._header: Any = NativeObject(program, reference, NativeList)
        self._pointer_type = ctypes.POINTER(_CELLS[size_of(element)])
        self._view = functools.partial(program.view, kind=element)

    def __len__(self) -> int:
        return int(self._header.length)

    def __getitem__(self, index: int | slice) -> Any:
        positions = range(len(self))[index]
        items = ctypes.cast(self._header.items, self._pointer_type)
        return self._view(items[positions]) if isinstance(positions, int) else [self._view(items[n]) for n in positions]


def _reserve_heap(max_bytes: int) -> ReservedMemory:
    size = min(max_bytes, reservable_memory())
    while True:
        try:
            # Most searches are small, and a huge page is cleared as a whole.
            return ReservedMemory(size, 2 * HUGE_PAGE)
        except MemoryError:
            size //= 4
            if size < MIN_HEAP_BYTES:
                raise


def _fail() -> None:
    raise InternalError("an assertion or a bounds check fails in Quorate's native code", hint=BUG_REPORT_HINT)


def _translate(entry_points: Sequence[Callable[..., Any]]) -> Module:
    # The translator is needed only on a cache miss.
    from quorate.codegen.native.translator import translate

    return translate(entry_points)
