"""Recognition of a lack of memory, which libraries report with many kinds of exception."""

import errno
import sys

from quorate.data.errors import StoppedError

_ALLOCATION_FAILURES = ("out of memory", "std::bad_alloc", "Cannot allocate memory", "can't allocate lock")
_THREAD_FAILURE = "can't start new thread"
_LOADER_FAILURES = ("failed to map segment", "cannot map zero-fill pages", "libz3")
"""The messages for a library that does not load. Without a memory limit, a damaged installation is more likely."""


def memory_limit() -> int | None:
    """Return the bytes to which `ulimit -v` or `ulimit -d` restricts this process, or None."""
    if sys.platform == "linux":
        import resource

        limits = (resource.getrlimit(kind)[0] for kind in (resource.RLIMIT_AS, resource.RLIMIT_DATA))
        return min((limit for limit in limits if limit != resource.RLIM_INFINITY), default=None)
    else:  # noqa: RET505 - mypy skips only a branch
        return None


def require_memory(size: int) -> None:
    """Raise MemoryError unless `size` more bytes fit the limit. Call it before native code that would crash instead."""
    if memory_limit() is not None:
        bytes(size)


def as_memory_error(error: BaseException) -> StoppedError | None:
    """Return the error to report if a lack of memory caused `error`, or else None."""
    try:
        limit = memory_limit()
    except ImportError, MemoryError:
        # Even the small `resource` module no longer fits.
        return StoppedError("not enough memory")
    hint: str | None = None
    if limit is not None:
        hint = f"raise this process's limit of {limit // 10**6:,} MB (`ulimit -v` or `ulimit -d`)"
    messages = _ALLOCATION_FAILURES if limit is None else (*_ALLOCATION_FAILURES, *_LOADER_FAILURES)
    for cause in _causes(error):
        if _THREAD_FAILURE in str(cause):
            return StoppedError("cannot start a thread: not enough memory, or too many processes", hint=hint)
        is_refused = isinstance(cause, MemoryError) or (isinstance(cause, OSError) and cause.errno == errno.ENOMEM)
        if is_refused or any(message in str(cause) for message in messages):
            return StoppedError("not enough memory", hint=hint)
    return None


def _causes(error: BaseException | None) -> list[BaseException]:
    chain: list[BaseException] = []
    while error is not None and error not in chain:
        chain.append(error)
        error = error.__cause__ or error.__context__
    return chain
