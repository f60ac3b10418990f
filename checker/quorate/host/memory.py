"""Memory on each operating system: how much there is, and address space that takes memory only as it is used."""

from __future__ import annotations

import ctypes
import mmap
import sys
import weakref
from contextlib import suppress
from typing import Any

from quorate.host import cgroups

HUGE_PAGE = 1 << 21
IN_BROWSER = 1 << 27
"""The bytes that a search in a browser may reserve. There, reserved memory is allocated at once."""
_ASSUMED = 1 << 36
"""The physical memory of a machine that does not report it."""


def _system_memory() -> Any:
    """Return psutil's figures, or None in a browser and on a Linux without /proc."""
    if sys.platform == "emscripten":
        return None
    import psutil

    try:
        return psutil.virtual_memory()
    except OSError:
        return None


def available_memory() -> int | None:
    """Return the bytes that this process can still take without swapping or exceeding its container's limit."""
    system = _system_memory()
    limits = (None if system is None else system.available, cgroups.free_memory())
    return min((limit for limit in limits if limit is not None), default=None)


def reservable_memory() -> int:
    """Return the bytes of address space worth reserving for an array that may grow to fill the machine."""
    if sys.platform == "emscripten":
        return IN_BROWSER
    system = _system_memory()
    return _ASSUMED if system is None else int(system.total)


def peak_memory() -> int:
    """Return the largest resident size that this process has had, in bytes."""
    if sys.platform == "win32":
        import psutil

        return int(psutil.Process().memory_info().peak_wset)
    else:  # noqa: RET505 - mypy skips only a branch
        # psutil has the peak on Windows only
        import resource

        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)


if sys.platform == "win32":
    _MEM_COMMIT, _MEM_RESERVE, _MEM_RELEASE, _PAGE_READWRITE = 0x1000, 0x2000, 0x8000, 4
    _kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)
    _kernel32.VirtualAlloc.restype = ctypes.c_void_p
    _kernel32.VirtualAlloc.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_uint32, ctypes.c_uint32]
    _kernel32.VirtualFree.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_uint32]

    def _allocate(address: int | None, size: int, kind: int) -> int:
        allocated: int | None = _kernel32.VirtualAlloc(address, size, kind, _PAGE_READWRITE)
        if allocated is None:
            raise ctypes.WinError(ctypes.get_last_error())
        return allocated

    class _ReservedPages:
        """Reserved pages. Windows charges committed pages against a system-wide limit, written or not."""

        def __init__(self, size: int) -> None:
            # ctypes would silently truncate a size of more than 64 bits
            self.address = _allocate(None, min(size, sys.maxsize), _MEM_RESERVE)
            self.buffer = (ctypes.c_char * size).from_address(self.address)
            self.close = weakref.finalize(self.buffer, _kernel32.VirtualFree, self.address, 0, _MEM_RELEASE)
            # daemon threads may still use the pages while Python exits
            self.close.atexit = False

        def commit(self, start: int, end: int) -> None:
            _allocate(self.address + start, end - start, _MEM_COMMIT)

        def advise(self, advice: str, start: int = 0) -> None:
            pass

    _Pages = _ReservedPages

else:
    # Python names this flag from 3.13 on. Without it Linux counts the whole mapping against its overcommit limit.
    _NO_RESERVE = getattr(mmap, "MAP_NORESERVE", 0x4000) if sys.platform == "linux" else 0

    class _MappedPages:
        """An anonymous mapping, whose pages the system commits when they are first written."""

        def __init__(self, size: int) -> None:
            self.buffer = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | _NO_RESERVE)
            self.address = ctypes.addressof(ctypes.c_char.from_buffer(self.buffer))
            self.close = self.buffer.close

        def commit(self, start: int, end: int) -> None:
            pass

        def advise(self, advice: str, start: int = 0) -> None:
            # only Linux has this advice, and a kernel may be built without it
            if hasattr(mmap, advice):
                with suppress(OSError):
                    self.buffer.madvise(getattr(mmap, advice), start)

    _Pages = _MappedPages


class Memory:
    """`size` bytes of zeroed address space that never moves. Only the committed part may be read or written."""

    def __init__(self, size: int, small: int = 0) -> None:
        """Reserve the space; its first `small` bytes get no huge pages. Raises MemoryError if the system refuses."""
        self.size, self.committed = size, 0
        try:
            self._pages = _Pages(size)
        except (OSError, OverflowError, ValueError) as error:
            raise MemoryError(f"the system gives no {size:,} bytes of address space: {error}") from error
        self.address = self._pages.address
        if size >= HUGE_PAGE:
            self._pages.advise("MADV_HUGEPAGE", small)
        # a forked child does not need it, and would force a copy of each page that changes
        self._pages.advise("MADV_DONTFORK")

    def commit(self, size: int) -> None:
        """Make at least the first `size` bytes usable. Raises MemoryError if the system refuses."""
        end = min(self.size, -(-size // HUGE_PAGE) * HUGE_PAGE)
        if end > self.committed:
            try:
                self._pages.commit(self.committed, end)
            except OSError as error:
                raise MemoryError(f"the system gives no {end:,} bytes: {error}") from error
            self.committed = end

    def words(self, code: str) -> memoryview:
        """Return the memory as an array of `code` ("Q" for u64, "I" for u32). Release it before `close`."""
        return memoryview(self._pages.buffer).cast("B").cast(code)  # type: ignore[call-overload,no-any-return]

    def go_along(self) -> None:
        """Let forked children inherit the memory."""
        self._pages.advise("MADV_DOFORK")

    def close(self) -> None:
        """Release the memory, which invalidates its address."""
        self._pages.close()


def zeros(kind: Any, count: int) -> Any:
    """Return a committed ctypes array whose pages are touched only when written. Raises MemoryError."""
    array = kind * count
    size = ctypes.sizeof(array)
    try:
        pages = _Pages(size)
        pages.commit(0, size)
    except OSError as error:
        raise MemoryError(f"the system gives no {size:,} bytes: {error}") from error
    return array.from_buffer(pages.buffer)
