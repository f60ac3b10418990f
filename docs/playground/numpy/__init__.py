"""A pure-Python subset of NumPy for checking temporal properties, because PyPI has no NumPy wheel for browsers.

Arrays are one-dimensional, and unsupported operations raise an error. Each element costs about 100 times as much as in
NumPy, which is acceptable for the state spaces that a browser can search.
"""

from __future__ import annotations

import ctypes
import operator
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator
from itertools import accumulate, chain, compress, repeat
from typing import Any

from quorate.data.errors import UsageError

FORMATS = {"bool": "?", "uint8": "B", "uint16": "H", "uint32": "I", "uint64": "Q", "int64": "q"}
SIZES = {"?": 1, "B": 1, "H": 2, "I": 4, "Q": 8, "q": 8}


class Kind(int):
    """An element type (dtype). Calling it returns a plain int."""

    name: str

    def __new__(cls, name: str) -> Kind:
        """Create the type with the given NumPy name."""
        kind = super().__new__(cls, SIZES[FORMATS[name]])
        kind.name = name
        return kind

    def __call__(self, value: int) -> int:
        return int(value)


bool_, uint8, uint16, uint32, uint64, int64 = map(Kind, FORMATS)
intp = int64


class Address:
    """The type of `array.ctypes`."""

    def __init__(self, data: int) -> None:
        self.data = data


class ndarray:  # noqa: N801 - NumPy's name
    """An array backed by a buffer that its slices share."""

    def __init__(self, memory: memoryview) -> None:
        self.memory = memory

    @property
    def ctypes(self) -> Address:
        """The address of the buffer."""
        if not self.memory:
            return Address(0)
        return Address(ctypes.addressof(ctypes.c_char.from_buffer(self.memory.cast("B"))))

    def __len__(self) -> int:
        return len(self.memory)

    def __iter__(self) -> Iterator[Any]:
        return iter(self.memory)

    def tolist(self) -> list[Any]:
        """Return the elements as a list."""
        return self.memory.tolist()

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            return ndarray(self.memory[index])
        if not isinstance(index, ndarray | list):
            return self.memory[index]
        if isinstance(index, ndarray) and index.memory.format == "?":
            _same_length(self, index)
            return _made(compress(self, index), self.memory.format)
        return _made(map(self.memory.__getitem__, index), self.memory.format)

    def __setitem__(self, index: Any, value: Any) -> None:
        if isinstance(index, slice):
            places: Iterable[int] = range(*index.indices(len(self)))
        elif isinstance(index, ndarray):
            places = flatnonzero(index) if index.memory.format == "?" else index
        else:
            places = [index]
        if isinstance(value, ndarray):
            places = list(places)
            _same_length(places, value)
        for place, one in zip(places, value if isinstance(value, ndarray) else repeat(value), strict=False):
            self.memory[place] = one

    def _each(self, operation: Callable[[Any, Any], Any], other: Any, kind: str | None = None) -> ndarray:
        """Apply an operation elementwise, with another array or a scalar as the second operand."""
        if isinstance(other, ndarray):
            _same_length(self, other)
        wider = max(self, other, key=_rank) if isinstance(other, ndarray) else self
        # A numeric operand promotes a Boolean array to integers.
        is_number = not isinstance(other, ndarray) and wider.memory.format == "?" and not isinstance(other, bool)
        found = ("B" if other < 256 else "H") if is_number else wider.memory.format
        return _made(map(operation, self, other if isinstance(other, ndarray) else repeat(other)), kind or found)

    def __and__(self, other: Any) -> ndarray:
        return self._each(operator.and_, other)

    def __or__(self, other: Any) -> ndarray:
        return self._each(operator.or_, other)

    def __ior__(self, other: Any) -> ndarray:
        self[:] = self | other
        return self

    def __add__(self, other: Any) -> ndarray:
        return self._each(operator.add, other)

    __radd__ = __add__

    def __mul__(self, other: Any) -> ndarray:
        return self._each(operator.mul, other)

    def __mod__(self, other: Any) -> ndarray:
        return self._each(operator.mod, other)

    def __floordiv__(self, other: Any) -> ndarray:
        return self._each(operator.floordiv, other)

    def __eq__(self, other: object) -> Any:
        return self._each(operator.eq, other, "?")

    def __ne__(self, other: object) -> Any:
        return self._each(operator.ne, other, "?")

    __hash__ = None  # type: ignore[assignment]

    def __invert__(self) -> ndarray:
        assert self.memory.format == "?"
        return _made(map(operator.not_, self), "?")

    def astype(self, kind: Kind) -> ndarray:
        """Unsupported: only the product with an LTL automaton calls this, and it needs much more of NumPy."""
        message = "this formula about runs is too much for a page in a browser"
        raise UsageError(message, hint="quorate check decides it, where Quorate is installed")

    def copy(self) -> ndarray:
        """Return a copy."""
        return _made(self, self.memory.format)

    def any(self) -> bool:
        """True if an element is not zero."""
        return any(self)

    def all(self) -> bool:
        """True if no element is zero."""
        return all(self)

    def sum(self) -> int:
        """Return the sum of the elements."""
        return sum(self)


def zeros(length: int, kind: Kind | type[bool]) -> ndarray:
    """Return an array of zeros."""
    return _zeros(length, "?" if kind is bool else FORMATS[kind.name])


empty = zeros


def ones(length: int, kind: type[bool]) -> ndarray:
    """Return a Boolean array of true values."""
    assert kind is bool
    return _made(repeat(True, length), "?")


def arange(length: int) -> ndarray:
    """Return the integers from 0 to `length - 1`."""
    return _made(range(length), "q")


def array(values: int | Iterable[int], kind: Kind = int64) -> Any:
    """Return an array of the values, or a scalar unchanged."""
    return values if isinstance(values, int) else _made(values, FORMATS[kind.name])


def frombuffer(values: bytes, kind: type[bool]) -> ndarray:
    """Return a Boolean array of the given bytes."""
    assert kind is bool
    return _made(map(bool, values), "?")


def flatnonzero(values: ndarray) -> ndarray:
    """Return the indices of the nonzero elements."""
    return _made(compress(range(len(values)), values), "q")


def cumsum(values: ndarray) -> ndarray:
    """Return the running totals."""
    return _made(accumulate(map(int, values)), "q")


def concatenate(arrays: list[ndarray]) -> ndarray:
    """Join arrays of one type."""
    return _made(chain(*arrays), arrays[0].memory.format)


def argmax(values: ndarray) -> int:
    """Return the index of the first true element."""
    assert values.memory.format == "?"
    return next((place for place, value in enumerate(values) if value), 0)


def count_nonzero(values: ndarray) -> int:
    """Count the nonzero elements."""
    return sum(map(bool, values))


class Reduced:
    """A Boolean operation that can be reduced over any number of arrays."""

    def __init__(self, together: Callable[[Iterable[Any]], bool]) -> None:
        self.together = together

    def reduce(self, arrays: Iterable[ndarray]) -> ndarray:
        """Combine the arrays elementwise."""
        return _made(map(self.together, zip(*arrays, strict=True)), "?")


logical_and, logical_or = Reduced(all), Reduced(any)


def copyto(to: ndarray, value: int) -> None:
    """Set every element."""
    to[:] = value


def searchsorted(ordered: ndarray, values: Any, side: str = "left") -> Any:
    """Return the insertion index in a sorted array for one value, or for each of several."""
    place = {"left": bisect_left, "right": bisect_right}[side]
    if isinstance(values, ndarray):
        return _made((place(ordered.memory, value) for value in values), "q")
    return place(ordered.memory, values)


def _zeros(length: int, code: str) -> ndarray:
    # A buffer cannot have size zero.
    memory = memoryview((ctypes.c_uint8 * max(8, length * SIZES[code]))()).cast("B").cast(code)
    return ndarray(memory[:length])


def _made(values: Iterable[Any], code: str) -> ndarray:
    found = list(values)
    result = _zeros(len(found), code)
    for place, value in enumerate(found):
        result.memory[place] = value
    return result


def _rank(values: ndarray) -> int:
    return "?BHIQq".index(values.memory.format)


def _same_length(one: Any, other: Any) -> None:
    if len(one) != len(other):
        raise ValueError(f"{len(one)} elements do not match {len(other)}")
