"""Observation of the files that Python code opens, lists or tests."""

import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from pathlib import Path
from typing import Any, Literal

type AccessKind = Literal["read", "write", "list", "stat"]
type AccessListener = Callable[[AccessKind, Path], None]

AUDITED: dict[str, AccessKind] = {"open": "read", "os.listdir": "list", "os.scandir": "list"}
UNAUDITED = ((os, "stat"), (os, "lstat"), (os.path, "exists"), (os.path, "isfile"), (os.path, "isdir"))
"""The functions that test a file without an audit event."""
_listeners: ContextVar[tuple[AccessListener, ...]] = ContextVar("file_listeners", default=())


@contextlib.contextmanager
def watching_files(listener: AccessListener, *, with_stat: bool = False) -> Iterator[None]:
    """Call `listener` before this thread accesses a file. It may create the file, or raise to refuse the access."""
    _install_audit_hook()
    with contextlib.ExitStack() as stack:
        stack.callback(_listeners.reset, _listeners.set((*_listeners.get(), listener)))
        for module, name in UNAUDITED if with_stat else ():
            original = getattr(module, name)
            stack.callback(setattr, module, name, original)
            setattr(module, name, functools.partial(_watched_stat, original))
        yield


@contextlib.contextmanager
def unwatched() -> Iterator[None]:
    """Hide the accesses of a block from the listeners."""
    token = _listeners.set(())
    try:
        yield
    finally:
        _listeners.reset(token)


@functools.cache
def _install_audit_hook() -> None:
    # Python cannot remove a hook, so it must be cheap while there is no listener.
    sys.addaudithook(_audit)


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    if event not in AUDITED or not _listeners.get():
        return
    is_write = event == "open" and arguments[2] & (os.O_WRONLY | os.O_CREAT)
    # The import system lists every folder of the import path. A finder is the way to observe imports.
    is_import = event != "open" and "importlib._bootstrap" in sys._getframe(1).f_code.co_filename
    if not is_import:
        _notify("write" if is_write else AUDITED[event], "." if arguments[0] is None else arguments[0])


def _watched_stat(original: Callable[..., Any], path: Any, **options: Any) -> Any:
    _notify("stat", path)
    return original(path, **options)


def _notify(kind: AccessKind, path: Any) -> None:
    if isinstance(path, int):
        return
    listeners = _listeners.get()
    with unwatched():
        for listener in listeners:
            listener(kind, Path(os.fsdecode(path)).absolute())
