"""Why a schedule does not end as it did before: the code remembers an earlier run, or goes through a set whose order is
that of addresses in memory."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from types import FrameType, FunctionType, ModuleType
from typing import Any, TypeAlias
from weakref import WeakSet

from quorate.analyses.conformance.simulation.deadlock_report import LIBRARIES, is_of_the_user

MOST_SEEN = 100_000
"""The values that are compared."""
DEEP = 6
"""How deep they are looked for, in dicts, lists and objects."""
MOST_NAMED = 3
MOST_LOOKS = 1_000
"""How often sets are looked for in a run."""
BY_ADDRESS: Any = object.__hash__
"""How objects are hashed whose class does not say how."""
TOOLS = ("_pytest", "pytest", "pluggy", "hypothesis", "quorate", "quorate_reports", "xdist", "execnet")
SIMPLE = (int, float, str, bytes, type(None))

Values: TypeAlias = dict[tuple[str, ...], Any]
"""Values that outlive a run, by the way to them: the file, the name there, and so on."""


def values_of_modules() -> Values:
    """What modules keep, in their names and those of their classes. The test and its neighbours come first."""
    found: Values = {}
    modules = [(Path(file), module) for module in list(sys.modules.values()) if (file := _file(module))]
    for path, module in sorted(modules, key=lambda one: "site-packages" in one[0].parts):
        for name, value in _own(module):
            if not issubclass(type(value), type):
                _add(found, (path.name, name), value)
            elif value.__module__ == module.__name__:
                for attribute, one in _own(value):
                    _add(found, (path.name, f"{name}.{attribute}"), one)
    return found


def _own(place: ModuleType | type) -> list[tuple[str, Any]]:
    """The values that a module or class has under names of its own."""
    return [(name, value) for name, value in vars(place).items() if not name.startswith("__")]


def _file(module: ModuleType) -> str:
    """The file of a module, unless it belongs to Python or to what runs the test."""
    file, name = getattr(module, "__file__", None) or "", getattr(module, "__name__", "")
    is_library = file.startswith(LIBRARIES) and "site-packages" not in file
    return "" if is_library or name.partition(".")[0] in TOOLS else file


def _add(found: Values, way: tuple[str, ...], value: Any) -> None:
    # proxies of all kinds answer for others if they are asked what they are
    kind = type(value)
    if len(found) >= MOST_SEEN or len(way) > DEEP or issubclass(kind, type | ModuleType | FunctionType):
        return
    parts: Mapping[Any, Any] = {}
    if issubclass(kind, dict):
        parts = dict(value)
    elif issubclass(kind, list | tuple):
        parts = dict(enumerate(value))
    elif not issubclass(kind, SIMPLE):
        with suppress(Exception):
            parts = dict(object.__getattribute__(value, "__dict__"))
    found[way] = len(value) if issubclass(kind, set) else len(parts), FoundValue(value)
    for key, one in parts.items():
        _add(found, (*way, str(key) if issubclass(type(key), SIMPLE) else str(id(key))), one)


class FoundValue:
    """An object as it was found. It is kept, so that no other one gets its address."""

    def __init__(self, value: Any) -> None:
        self.value = value

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, FoundValue):
            return NotImplemented
        return self.value is other.value or (type(self.value) in SIMPLE and bool(self.value == other.value))

    __hash__ = None  # type: ignore[assignment]


def what_changed(before: Values, after: Values) -> list[str]:
    """The names whose values differ: `CACHE in shop.py`."""
    ways = [way for way in {**after, **before} if way not in before or way not in after or before[way] != after[way]]
    return list(dict.fromkeys(f"{name} in {file}" for file, name, *_ in ways))[:MOST_NAMED]


class SetsSeen:
    """The sets without an order of their own that code can see while something takes its time, or where it fails."""

    def __init__(self) -> None:
        self.names: list[str] = []
        self._left = MOST_LOOKS

    def __call__(self) -> None:
        """Look at whoever has called this."""
        self._left -= 1
        if self._left < 0:
            return
        frame: FrameType | None = sys._getframe(1)
        while frame is not None:
            self._look(frame)
            frame = frame.f_back

    def look_at(self, failure: BaseException | None) -> None:
        """Look at the lines that a failure came through."""
        trace = None if failure is None else failure.__traceback__
        while trace is not None:
            self._look(trace.tb_frame)
            trace = trace.tb_next

    def _look(self, frame: FrameType) -> None:
        code = frame.f_code
        if len(self.names) >= MOST_NAMED or not is_of_the_user(code):
            return
        names: dict[str, Any] = {name: frame.f_globals.get(name) for name in code.co_names}
        names |= frame.f_locals
        with suppress(Exception):
            own = object.__getattribute__(names.get("self"), "__dict__")
            names |= {f"self.{name}": value for name, value in own.items()}
        for name, value in names.items():
            if issubclass(type(value), set | frozenset | WeakSet) and len(value) > 1:
                kind = next((type(one) for one in value if type(one).__hash__ is BY_ADDRESS), None)
                told = f"{name}, a set of {kind and kind.__name__} ({Path(code.co_filename).name}, {code.co_name})"
                if kind is not None and told not in self.names:
                    self.names.append(told)
