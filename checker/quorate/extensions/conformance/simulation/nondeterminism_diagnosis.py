"""Diagnosis of flaky schedules: global state that leaks between runs, and sets ordered by memory address."""

import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from types import FrameType, FunctionType, ModuleType
from typing import Any
from weakref import WeakSet

from quorate.extensions.conformance.simulation.deadlock_report import LIBRARY_DIRS, is_user_code

MAX_VALUES = 100_000
"""The size limit of a snapshot of globals."""
MAX_DEPTH = 6
"""The longest access path that a snapshot follows through dicts, sequences and attributes."""
MAX_SUSPECTS = 3
MAX_STACK_SCANS = 1_000
ADDRESS_HASH: Any = object.__hash__
"""The default hash function, which depends on the object's memory address."""
TEST_TOOL_PACKAGES = ("_pytest", "pytest", "pluggy", "hypothesis", "quorate", "quorate_reports", "xdist", "execnet")
SCALAR_TYPES = (int, float, str, bytes, type(None))

type GlobalsSnapshot = dict[tuple[str, ...], Any]
"""The values that outlive a run, keyed by access path: file name, global name, then keys or attributes."""


def snapshot_globals() -> GlobalsSnapshot:
    """Record module globals and class attributes, visiting project modules before installed packages."""
    snapshot: GlobalsSnapshot = {}
    modules = [(Path(file), module) for module in list(sys.modules.values()) if (file := _source_file(module))]
    for path, module in sorted(modules, key=lambda item: "site-packages" in item[0].parts):
        for name, value in _non_dunder_items(module):
            if not issubclass(type(value), type):
                _record_value(snapshot, (path.name, name), value)
            elif value.__module__ == module.__name__:
                for attribute, member in _non_dunder_items(value):
                    _record_value(snapshot, (path.name, f"{name}.{attribute}"), member)
    return snapshot


def _non_dunder_items(owner: ModuleType | type) -> list[tuple[str, Any]]:
    return [(name, value) for name, value in vars(owner).items() if not name.startswith("__")]


def _source_file(module: ModuleType) -> str:
    """Return a module's file, or "" if the module belongs to the standard library or a test tool."""
    file, name = getattr(module, "__file__", None) or "", getattr(module, "__name__", "")
    is_library = file.startswith(LIBRARY_DIRS) and "site-packages" not in file
    return "" if is_library or name.partition(".")[0] in TEST_TOOL_PACKAGES else file


def _record_value(snapshot: GlobalsSnapshot, path: tuple[str, ...], value: Any) -> None:
    # Avoid isinstance(), which proxy objects can fool through `__class__`.
    cls = type(value)
    if len(snapshot) >= MAX_VALUES or len(path) > MAX_DEPTH or issubclass(cls, type | ModuleType | FunctionType):
        return
    children: Mapping[Any, Any] = {}
    if issubclass(cls, dict):
        children = dict(value)
    elif issubclass(cls, list | tuple):
        children = dict(enumerate(value))
    elif not issubclass(cls, SCALAR_TYPES):
        with suppress(Exception):
            children = dict(object.__getattribute__(value, "__dict__"))
    snapshot[path] = len(value) if issubclass(cls, set) else len(children), PinnedValue(value)
    for key, child in children.items():
        _record_value(snapshot, (*path, str(key) if issubclass(type(key), SCALAR_TYPES) else str(id(key))), child)


class PinnedValue:
    """A value compared by identity (scalars by equality), kept alive so that its address is not reused."""

    def __init__(self, value: Any) -> None:
        self.value = value

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, PinnedValue):
            return NotImplemented
        return self.value is other.value or (type(self.value) in SCALAR_TYPES and bool(self.value == other.value))

    __hash__ = None  # type: ignore[assignment]


def changed_globals(before: GlobalsSnapshot, after: GlobalsSnapshot) -> list[str]:
    """Name the first few globals that differ between two snapshots, as in `CACHE in shop.py`."""
    keys = [key for key in {**after, **before} if key not in before or key not in after or before[key] != after[key]]
    return list(dict.fromkeys(f"{name} in {file}" for file, name, *_ in keys))[:MAX_SUSPECTS]


class UnorderedSetDetector:
    """A detector of sets ordered by memory address that user code can see at a choice point or in a traceback."""

    def __init__(self) -> None:
        self.names: list[str] = []
        self._scans_left = MAX_STACK_SCANS

    def __call__(self) -> None:
        self._scans_left -= 1
        if self._scans_left < 0:
            return
        frame: FrameType | None = sys._getframe(1)
        while frame is not None:
            self._scan_frame(frame)
            frame = frame.f_back

    def scan_traceback(self, failure: BaseException | None) -> None:
        traceback = None if failure is None else failure.__traceback__
        while traceback is not None:
            self._scan_frame(traceback.tb_frame)
            traceback = traceback.tb_next

    def _scan_frame(self, frame: FrameType) -> None:
        code = frame.f_code
        if len(self.names) >= MAX_SUSPECTS or not is_user_code(code):
            return
        variables: dict[str, Any] = {name: frame.f_globals.get(name) for name in code.co_names}
        variables |= frame.f_locals
        with suppress(Exception):
            attributes = object.__getattribute__(variables.get("self"), "__dict__")
            variables |= {f"self.{name}": value for name, value in attributes.items()}
        for name, value in variables.items():
            if issubclass(type(value), set | frozenset | WeakSet) and len(value) > 1:
                cls = next((type(item) for item in value if type(item).__hash__ is ADDRESS_HASH), None)
                suspect = f"{name}, a set of {cls and cls.__name__} ({Path(code.co_filename).name}, {code.co_name})"
                if cls is not None and suspect not in self.names:
                    self.names.append(suspect)
