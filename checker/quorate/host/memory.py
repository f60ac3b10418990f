"""Portable memory statistics, and reserved address space that is backed by memory only as it is used."""

import ctypes
import mmap
import sys
import weakref
from contextlib import suppress
from typing import Any

from quorate.host import cgroups

HUGE_PAGE = 1 << 21
BROWSER_RESERVE_BYTES = 1 << 27
"""The maximum that a search may reserve in a browser, where reserved memory is allocated immediately."""
_FALLBACK_MEMORY_BYTES = 1 << 36
"""The physical memory assumed for a machine that does not report it."""


def _system_memory() -> Any:
    """Return psutil's memory statistics, or None in a browser and on Linux without /proc."""
    if sys.platform == "emscripten":
        return None
    import psutil

    try:
        return psutil.virtual_memory()
    except OSError:
        return None


def available_memory() -> int | None:
    """Return the bytes that this process can still allocate without swapping or exceeding its container's limit."""
    system = _system_memory()
    limits = (None if system is None else system.available, cgroups.free_memory())
    return min((limit for limit in limits if limit is not None), default=None)


def reservable_memory() -> int:
    """Return the bytes of address space worth reserving for an array that may grow to fill the machine."""
    if sys.platform == "emscripten":
        return BROWSER_RESERVE_BYTES
    system = _system_memory()
    return _FALLBACK_MEMORY_BYTES if system is None else int(system.total)


def peak_memory() -> int:
    """Return the peak resident set size of this process in bytes."""
    if sys.platform == "win32":
        import psutil

        return int(psutil.Process().memory_info().peak_wset)
    else:  # noqa: RET505 - mypy skips only a branch
        # psutil reports the peak only on Windows.
        import resource

        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)


if sys.platform == "win32":
    _MEM_COMMIT, _MEM_RESERVE, _MEM_RELEASE, _PAGE_READWRITE = 0x1000, 0x2000, 0x8000, 4
    _kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)
    _kernel32.VirtualAlloc.restype = ctypes.c_void_p
    _kernel32.VirtualAlloc.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_uint32, ctypes.c_uint32]
    _kernel32.VirtualFree.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_uint32]

    def _virtual_alloc(address: int | None, size: int, flags: int) -> int:
        allocated: int | None = _kernel32.VirtualAlloc(address, size, flags, _PAGE_READWRITE)
        if allocated is None:
            raise ctypes.WinError(ctypes.get_last_error())
        return allocated

    class _ReservedPages:
        """VirtualAlloc pages. Windows charges committed pages to a system-wide limit, even if they are untouched."""

        def __init__(self, size: int) -> None:
            # ctypes would silently truncate a size of more than 64 bits.
            self.address = _virtual_alloc(None, min(size, sys.maxsize), _MEM_RESERVE)
            self.buffer = (ctypes.c_char * size).from_address(self.address)
            self.close = weakref.finalize(self.buffer, _kernel32.VirtualFree, self.address, 0, _MEM_RELEASE)
            # Daemon threads may still use the pages while Python exits.
            self.close.atexit = False

        def commit(self, start: int, end: int) -> None:
            _virtual_alloc(self.address + start, end - start, _MEM_COMMIT)

        def advise(self, advice: str, start: int = 0) -> None:
            pass

    _Pages = _ReservedPages

else:
    # Without this flag, Linux counts the whole mapping against its overcommit limit.
    _NO_RESERVE = mmap.MAP_NORESERVE if sys.platform == "linux" else 0

    class _MappedPages:
        """An anonymous mapping, whose pages the system commits when they are first written."""

        def __init__(self, size: int) -> None:
            self.buffer = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | _NO_RESERVE)
            self.address = ctypes.addressof(ctypes.c_char.from_buffer(self.buffer))
            self.close = self.buffer.close

        def commit(self, start: int, end: int) -> None:
            pass

        def advise(self, advice: str, start: int = 0) -> None:
            # Only Linux has these madvise flags, and a kernel may be built without them.
            if hasattr(mmap, advice):
                with suppress(OSError):
                    self.buffer.madvise(getattr(mmap, advice), start)

    _Pages = _MappedPages


class ReservedMemory:
    """A zeroed range of `size` bytes at a fixed address. Only the committed part may be read or written."""

    def __init__(self, size: int, huge_offset: int = 0) -> None:
        """Reserve the range, with huge pages from `huge_offset` on. Raise MemoryError if the system refuses."""
        self.size, self.committed = size, 0
        try:
            self._pages = _Pages(size)
        except (OSError, OverflowError, ValueError) as error:
            raise MemoryError(f"cannot reserve {size:,} bytes of address space: {error}") from error
        self.address = self._pages.address
        if size >= HUGE_PAGE:
            self._pages.advise("MADV_HUGEPAGE", huge_offset)
        # A forked child rarely needs the memory, and sharing it would force a copy of each modified page.
        self._pages.advise("MADV_DONTFORK")

    def commit(self, size: int) -> None:
        """Make at least the first `size` bytes usable. Raise MemoryError if the system refuses."""
        end = min(self.size, -(-size // HUGE_PAGE) * HUGE_PAGE)
        if end > self.committed:
            try:
                self._pages.commit(self.committed, end)
            except OSError as error:
                raise MemoryError(f"cannot allocate {end:,} bytes: {error}") from error
            self.committed = end

    def view(self, typecode: str) -> memoryview:
        """Return a typed view ("Q" for u64, "I" for u32), which must be released before `close`."""
        return memoryview(self._pages.buffer).cast("B").cast(typecode)  # type: ignore[call-overload,no-any-return]

    def inherit_on_fork(self) -> None:
        """Let forked children inherit the memory."""
        self._pages.advise("MADV_DOFORK")

    def close(self) -> None:
        """Release the memory, which invalidates its address."""
        self._pages.close()


def keep_freed_memory() -> None:
    """Make glibc keep some freed memory. Each z3 context has large tables, whose pages the system would otherwise map
    and zero again for every query."""
    trim_threshold, mmap_threshold = -1, -3
    if sys.platform == "linux":
        # Another C library may lack the function.
        with suppress(AttributeError):
            set_option = ctypes.CDLL(None).mallopt
            set_option(trim_threshold, 64 << 20)
            set_option(mmap_threshold, 32 << 20)


def zeroed_array(ctype: Any, count: int) -> Any:
    """Return a committed ctypes array whose pages are touched only when written. Raise MemoryError on failure."""
    array_type = ctype * count
    size = ctypes.sizeof(array_type)
    try:
        pages = _Pages(size)
        pages.commit(0, size)
    except OSError as error:
        raise MemoryError(f"cannot allocate {size:,} bytes: {error}") from error
    return array_type.from_buffer(pages.buffer)
