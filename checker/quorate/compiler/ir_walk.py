"""Walks over the IR: which variables and locals a body reads and writes."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable, Iterator
from typing import Any

from quorate.compiler import ir
from quorate.language.types import Type

# the types, as they are written, of fields that hold no part of the IR
_LEAVES = ("Type", "int", "int | None", "str", "bool")


def nodes(part: Any) -> Iterator[Any]:
    """A part of the IR and all parts below it, outermost first."""
    todo = [part]
    while todo:
        one = todo.pop()
        if isinstance(one, tuple):
            todo += one[::-1]
        elif (fields := _fields(one.__class__)) is not None:
            yield one
            todo += [getattr(one, name) for name in fields]


def parts(one: Any) -> list[Any]:
    """The parts directly below a part of the IR, last one first."""
    if isinstance(one, tuple):
        return list(one[::-1])
    return [getattr(one, name) for name in _fields(one.__class__) or ()]


def depth(part: Any) -> int:
    """The number of parts of the IR that stand one inside the other. However many there are, this is no recursion."""
    deepest, todo = 0, [(part, 0)]
    while todo:
        one, above = todo.pop()
        if isinstance(one, tuple):
            todo += [(item, above) for item in one]
        elif (fields := _fields(one.__class__)) is not None:
            deepest = max(deepest, above + 1)
            todo += [(getattr(one, name), above + 1) for name in fields]
    return deepest


@functools.cache
def _fields(kind: type) -> tuple[str, ...] | None:
    """The fields of a class of the IR that may hold parts, last one first. None for a type of the language, a number, a
    text."""
    if not dataclasses.is_dataclass(kind) or issubclass(kind, Type):
        return None
    return tuple(field.name for field in reversed(dataclasses.fields(kind)) if field.type not in _LEAVES)


def read(part: Any) -> set[int]:
    """The indices of the state variables whose value a part of the IR asks for."""
    return {node.index for node in nodes(part) if isinstance(node, ir.Variable)}


def locals_of(part: Any) -> set[int]:
    """The slots of the locals whose value a part of the IR asks for."""
    return {node.slot for node in nodes(part) if isinstance(node, ir.Local)}


def with_locals(part: Any, values: dict[int, Any]) -> Any:
    """A part of the IR with expressions in the place of some of its locals."""
    if values.keys().isdisjoint(locals_of(part)):
        return part
    return values[part.slot] if isinstance(part, ir.Local) else rebuilt(part, lambda one: with_locals(one, values))


def rebuilt(part: Any, change: Callable[[Any], Any], *, sites: bool = True) -> Any:
    """A part of the IR with each part directly below it changed, in order. Without `sites`, its own are zero."""
    if isinstance(part, tuple):
        return tuple(map(change, part))
    changed = {name: change(getattr(part, name)) for name in reversed(_fields(part.__class__) or ())}
    if not sites:
        changed |= {name: 0 for name in ("site", "overflow") if hasattr(part, name)}
    return dataclasses.replace(part, **changed)


def written(part: Any) -> set[int]:
    """The indices of the state variables that a part of the IR may change."""
    return {node.target.variable for node in nodes(part) if isinstance(node, ir.Store | ir.Update)}


def asserts(part: Any) -> bool:
    """True if there is an `assert` in a part of the IR."""
    return any(isinstance(node, ir.Guard) and node.kind == "assert" for node in nodes(part))
