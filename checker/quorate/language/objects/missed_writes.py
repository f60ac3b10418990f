"""The lines at which a step on plain objects departs from the same step on copies, found by tracing both.

Code that runs in CPython has no IR to analyze, but its author may rely on the copies that compiled code makes.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import pairwise
from types import FrameType
from typing import Any, NamedTuple

from quorate.data.errors import Span
from quorate.host.step_polling import call_traced
from quorate.language.objects.findings import DEEP_COPY, MissedWrite
from quorate.language.objects.sharing import walk_objects
from quorate.language.source.locations import is_library_path, node_span
from quorate.language.source.parse_cache import parse_file
from quorate.language.types import untyped_sort_key
from quorate.language.types.python_classes import is_mutable_class
from quorate.language.types.record_objects import RecordObject

MAX_EVENTS = 5_000
_OBJECT_TYPES = (set, list, Mapping, RecordObject)
Holder = tuple[int | None, str]
"""A local, as the depth of its frame and its name, or None and the name of a state variable."""


class _LineEvent(NamedTuple):
    """The start of a line. `contents` has the comparable value of each holder, and `objects` the locals themselves."""

    path: str
    line: int
    depth: int
    contents: dict[Holder, Any]
    objects: dict[Holder, Any]
    shared: dict[str, Any]
    """For each variable that has one, a collection or record in it that a local or another cell also holds."""


Run = tuple[Any, Callable[[], Any]]
"""A view at the start of a step, and the function that runs the step on it."""


def find_missed_write(on_objects: Run, on_values: Run) -> MissedWrite | None:
    """Run a step in both ways, and return the first snapshot or stored copy that makes a difference, if one does."""
    events = _trace(*on_objects)
    missed_in: dict[Holder, int] = {}
    for number, (event, other) in enumerate(zip(events, _trace(*on_values), strict=False)):
        if (event.path, event.line) != (other.path, other.line):
            # The last line has read something else without naming a local that differs.
            is_header = bool(_nodes_in_line(events[number - 1], ast.For))
            return _for_store(events, missed_in) or (_for_loop(events[: number + 1]) if is_header else None)
        differing = [holder for holder, value in event.contents.items() if other.contents.get(holder, value) != value]
        missed_in = {holder: missed_in.get(holder, number - 1) for holder in differing}
        names = _names_in_line(event) if differing else ()
        for local in (holder for holder in differing if holder[0] == event.depth and holder[1] in names):
            if missed := _for_local(events[: missed_in[local] + 2], local):
                return missed
    return _for_store(events, missed_in)


def _for_local(events: list[_LineEvent], local: Holder) -> MissedWrite | None:
    """Describe a local that differs after the last line but one."""
    item = events[-1].objects[local]
    binding = max((n for n, event in enumerate(events) if event.objects.get(local, events) is not item), default=0)
    if binding == len(events) - 2:
        # The local has received another value, from an iterator or from something that differed before.
        return _for_loop(events) if _nodes_in_line(events[binding], ast.For) else None
    if is_mutable_class(type(item)):
        return None
    return MissedWrite("local", local[1], _span(events[binding]), _span(events[-2]), _copier(item))


def _for_loop(events: list[_LineEvent]) -> MissedWrite:
    """Describe a loop whose header is the last line but one, and which sees the latest write."""
    header = events[-2]
    return MissedWrite("loop", "", _span(header), _span(next(_writes(events[:-1]), header)), "list({})")


def _for_store(events: list[_LineEvent], missed_in: Mapping[Holder, int]) -> MissedWrite | None:
    """Describe the first variable that has missed a write to a collection or record with a second name."""
    for holder, number in sorted(missed_in.items(), key=lambda pair: pair[1]):
        if holder[0] is None and (shared := events[number + 1].shared.get(holder[1])) is not None:
            # The store is the last line that gave the variable this object.
            pairs = pairwise(events[: number + 2])
            stores = [event for event, _ in pairs if event.shared.get(holder[1]) is not shared]
            store = stores[-1] if stores else events[0]
            return MissedWrite("store", "", _span(store), _span(events[number]), _copier(shared))
    return None


def _copier(item: Any) -> str:
    parts = item.values() if isinstance(item, dict) else item if isinstance(item, list) else ()
    if not isinstance(item, set | list | dict) or any(isinstance(part, _OBJECT_TYPES) for part in parts):
        return DEEP_COPY
    return "set({})" if isinstance(item, set) else "list({})" if isinstance(item, list) else "dict({})"


def _writes(events: list[_LineEvent]) -> Iterator[_LineEvent]:
    """Yield the lines that change the state, latest first."""
    for before, after in reversed(list(pairwise(events))):
        if any(before.contents.get(holder) != value for holder, value in after.contents.items() if holder[0] is None):
            yield before


def _trace(view: Any, run: Callable[[], Any]) -> list[_LineEvent]:
    events: list[_LineEvent] = []
    frames: list[FrameType] = []

    def on_event(frame: FrameType, event: str, _: Any) -> Any:
        if event == "call":
            # A comprehension has a frame of its own only before Python 3.12.
            code = frame.f_code
            if code.co_name.startswith("<") or code.co_filename == "<string>" or is_library_path(code.co_filename):
                return None
            frames.append(frame)
        elif len(events) < MAX_EVENTS and (event == "line" or len(frames) == 1):
            events.append(_event(view, frames))
        if event == "return":
            frames.pop()
        return on_event

    # The outcome is known already.
    with suppress(Exception):
        call_traced(on_event, run)
    return events


def _event(view: Any, frames: list[FrameType]) -> _LineEvent:
    objects: dict[Holder, Any] = {
        (depth, name): item for depth, frame in enumerate(frames) for name, item in frame.f_locals.items()
    }
    # A constant that a step stores is like a second variable with that object.
    constants = {f"constant {id(item)}": item for item in view._interpreter.constants.objects}
    built = getattr(view._interpreter, "objects", {}) | constants
    variables = {**view._working, **built}
    contents = {}
    for holder, item in (objects | {(None, name): value for name, value in variables.items()}).items():
        # The model, an iterator or a function has no contents to compare.
        with suppress(Exception):
            contents[holder] = untyped_sort_key(item)
    shared = _shared_parts(built, objects.values())
    return _LineEvent(frames[-1].f_code.co_filename, frames[-1].f_lineno, len(frames) - 1, contents, objects, shared)


def _shared_parts(variables: Mapping[str, Any], local_objects: Iterable[Any]) -> dict[str, Any]:
    parts = [(cell[0], item) for cell, item in walk_objects(variables)]
    names = Counter(id(item) for item in (*local_objects, *(item for _, item in parts)))
    # The innermost object wins, since the outer ones may only be references that lead to it.
    return {str(name): item for name, item in parts if names[id(item)] > 1 and isinstance(item, _OBJECT_TYPES)}


def _nodes_in_line(event: _LineEvent, kind: type[ast.AST]) -> list[Any]:
    try:
        tree = parse_file(event.path).tree
    except (OSError, SyntaxError):
        return []
    return [node for node in ast.walk(tree) if isinstance(node, kind) and getattr(node, "lineno", 0) == event.line]


def _names_in_line(event: _LineEvent) -> set[str]:
    return {node.id for node in _nodes_in_line(event, ast.Name) if isinstance(node.ctx, ast.Load)}


def _span(event: _LineEvent) -> Span:
    """Return the span of the statement in a line, or of its header."""
    for node in _nodes_in_line(event, ast.stmt):
        return node_span(getattr(node, "iter", None) or getattr(node, "test", node), event.path)
    return Span(event.path, event.line, 0, event.line, 0)
