"""Arrays for machine code, of which a small search uses the first few bytes."""

from __future__ import annotations

import ctypes
import mmap
from typing import Any


def zeros(kind: Any, count: int) -> Any:
    """A ctypes array that takes time and memory only where it is written. Raises MemoryError if the system refuses."""
    array = kind * count
    try:
        return array.from_buffer(mmap.mmap(-1, ctypes.sizeof(array), flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS))
    except OSError as error:
        raise MemoryError(f"the system gives no {ctypes.sizeof(array):,} bytes: {error}") from error
