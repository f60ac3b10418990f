"""Mutual exclusion of the public functions that use z3, whose main context is not thread-safe."""

import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

_HAS_THREADS = threading.Event()
_LOCK = threading.RLock()
if hasattr(os, "register_at_fork"):
    # The thread that holds the lock may not exist in a forked child.
    os.register_at_fork(after_in_child=_LOCK._at_fork_reinit)  # type: ignore[attr-defined]


@contextmanager
def taking_turns() -> Iterator[None]:
    """Make other threads wait. As a decorator, it covers a whole call, whose time limit then excludes the wait."""
    with _LOCK:
        if threading.current_thread() is not threading.main_thread():
            _HAS_THREADS.set()
            allow_concurrent_release()
        yield


def allow_concurrent_release(context: Any = None) -> None:
    """Let any thread release the objects of a context (by default z3's main one), as garbage collection does.

    This changes the order of z3's terms, and so which lemmas are found. A program without threads is spared that.
    """
    if _HAS_THREADS.is_set():
        import z3

        z3.Z3_enable_concurrent_dec_ref((context or z3.main_ctx()).ref())
