"""The copies of a model's constants in which each set picks its order. A step reads them in place of the originals.

The originals stay as they are, because the compiler, the fingerprints and the user's other code read them. The garbage
collector finds the sets in a constant and `deepcopy` rebuilds it, so no list names the objects that can hold a set.

A set *picks* its order if a search tries every order of its elements (`types/unordered.py`). Instrumented model code
calls the hooks `constant` and `created` on each value that may be a set (`runtime/set_sources.py`).
"""

import copy
import dataclasses
import enum
import functools
import gc
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from types import (
    BuiltinMethodType,
    FunctionType,
    GeneratorType,
    MappingProxyType,
    MethodWrapperType,
    ModuleType,
    NoneType,
)
from typing import Any, NamedTuple

from quorate.language.code_analysis.containers import reachable
from quorate.language.objects.python_sets import SET_CLASSES, as_picking, is_python_set, picking_class
from quorate.language.types import ModelFault, NodeValue
from quorate.language.types.python_classes import cached_by_class
from quorate.language.types.unordered import ACTIVE_RUN

NAMESPACES = (type, ModuleType, FunctionType, enum.Enum)
"""The objects that are never copied. Code names their attributes, which are constants of their own."""
ATOM_CLASSES = frozenset({bool, int, NoneType, NodeValue})


class _Copy(NamedTuple):
    """The `copied` form of an `original`, or None if it cannot be copied, and the `parts` that it then had."""

    original: Any
    parts: list[Any]
    copied: Any


_COPIES: dict[int, _Copy] = {}
"""The copy of each constant that is or holds a set, by the `id` of the original."""


def copy_constants(constants: list[Any]) -> None:
    """Copy those constants that hold a set. Keep the earlier copies, unless a script has since changed an original."""
    # Code can read the attributes of an enum's members without naming either.
    enums: Iterator[Any] = (item for item in constants if isinstance(item, enum.EnumType))
    objects = reachable([*constants, *(vars(member) for kind in enums for member in kind.__members__.values())], _parts)
    known = [_COPIES[id(item)] for item in objects if id(item) in _COPIES]
    if any(list(map(id, entry.parts)) != list(map(id, _snapshot(entry.original))) for entry in known):
        # Another model's constant may hold one of these, and its copy then holds the old copy.
        dropped = {id(entry.original) for entry in known}
        for key, entry in list(_COPIES.items()):
            if not dropped.isdisjoint(map(id, reachable([entry.original], _parts))):
                del _COPIES[key]
    _COPIES.update(_new_copies(objects))
    for cls in constants:
        if isinstance(cls, type):
            _wrap_default_factories(cls)


def _wrap_default_factories(cls: type) -> None:
    """Let the generated `__init__` of a dataclass create sets that pick, since `__post_init__` may read them."""
    for base in filter(dataclasses.is_dataclass, cls.__mro__):
        factories = [field.default_factory for field in dataclasses.fields(base) if callable(field.default_factory)]
        # That method has the factories in its closure. Outside a step, the wrapper returns their results unchanged.
        for cell in getattr(vars(base).get("__init__"), "__closure__", None) or ():
            if any(cell.cell_contents is factory for factory in factories):
                cell.cell_contents = functools.partial(_default_value, cell.cell_contents)


def _default_value(factory: Callable[[], Any]) -> Any:
    return with_picking_sets(factory())


def _is_set_source(value: Any) -> bool:
    """Return True for a Python set, and for a dict that creates them."""
    return is_python_set(value) or (isinstance(value, defaultdict) and value.default_factory in (set, frozenset))


def copy_of(constant: Any) -> Any:
    """Return the copy of a constant, or else the constant."""
    entry = _COPIES.get(id(constant))
    return constant if entry is None or entry.copied is None else entry.copied


def constant(value: Any) -> Any:
    """Return what a step reads in place of an existing object. Raise ModelFault if it would see one order of a set."""
    # This is the most frequent hook, so it makes no call for a value that is no set.
    if id(value) not in _COPIES and not (issubclass(type(value), SET_CLASSES) and is_python_set(value)):
        return value
    return value if ACTIVE_RUN.get() is None else _required(value, _COPIES)


def created(value: Any) -> Any:
    """Return what a step gets in place of the result of Python's own code, which may be a new set."""
    if type(value) in ATOM_CLASSES:
        return value
    is_new_set = is_python_set(value) and id(value) not in _COPIES and ACTIVE_RUN.get() is not None
    if is_new_set and type(value) in SET_CLASSES:
        return picking_class(value.__class__)(value)
    return as_picking(value) if is_new_set else constant(value)


def with_picking_sets(value: Any) -> Any:
    """Like `created`, for a new object that may hold sets at any depth."""
    copies = {} if ACTIVE_RUN.get() is None else _new_copies(reachable([value], _parts))
    return _required(value, copies) if id(value) in copies else value


def _required(value: Any, copies: dict[int, _Copy]) -> Any:
    entry = copies.get(id(value))
    if entry is not None and entry.copied is not None:
        return entry.copied
    advice = "keep a constant set in a list, a dict or a dataclass, and write a factory as `lambda: set()`"
    raise ModelFault("pick", f"Quorate cannot try each order of the elements in this {type(value).__name__}: {advice}")


def _new_copies(objects: list[Any]) -> dict[int, _Copy]:
    """Copy each of the objects that reaches a set, and has no copy yet. The copies share all other parts."""
    if not any(map(_is_set_source, objects)):
        return {}
    reached = [reachable([item], _parts) for item in objects if id(item) not in _COPIES]
    # Each list starts with its root. Outside a cycle, an object reaches more than its parts do, so they precede it.
    holders = [parts[0] for parts in sorted(reached, key=len) if any(map(_is_set_source, parts))]
    # `deepcopy` returns the entry in its memo for an object, and so copies only the holders, which have none.
    memo = {id(item): copy_of(item) for item in objects}
    for holder in holders:
        del memo[id(holder)]
        if isinstance(holder, set):
            # A cycle may lead to this set before its elements have been copied.
            memo[id(holder)] = as_picking(holder)
    for holder in holders:
        # A class may refuse in any way, which matters only if a step reads the constant.
        with suppress(Exception):
            memo[id(holder)] = _copy(holder, lambda part: copy.deepcopy(part, memo))
    copies = {}
    for holder in holders:
        copied = memo.get(id(holder), holder)
        # This test makes the copy safe, whatever a cycle or a `__deepcopy__` has done: no plain set may remain.
        has_failed = any(map(_is_set_source, reachable([copied], _parts)))
        copies[id(holder)] = _Copy(holder, _snapshot(holder), None if has_failed else copied)
    return copies


def _copy(holder: Any, convert: Callable[[Any], Any]) -> Any:
    """Copy an object. `deepcopy` would keep the class of a set, and cannot rebuild a proxy or a built-in method."""
    match holder:
        case set():
            # This fills the copy in the memo, which the last line then returns.
            set.__init__(convert(holder), as_picking(holder, convert))
        case frozenset():
            return as_picking(holder, convert)
        case defaultdict() if _is_set_source(holder):
            convert(holder).default_factory = picking_class(holder.default_factory)
        case MappingProxyType():
            return MappingProxyType(*map(convert, _parts(holder)))
        case BuiltinMethodType() | MethodWrapperType():
            return getattr(convert(holder.__self__), holder.__name__)
    return convert(holder)


def _snapshot(value: Any) -> list[Any]:
    """Return the parts of an object, with the keys of a dict, which the garbage collector omits if all are strings."""
    return [*_parts(value), *(dict.keys(value) if isinstance(value, dict) else ())]


def _parts(value: Any) -> list[Any]:
    return [] if _is_opaque(value) else gc.get_referents(value)


@cached_by_class
def _is_opaque(value: Any) -> bool:
    is_own = type(value).__module__.startswith("quorate.") or hasattr(type(value), "_declaring_classes")
    return is_own or isinstance(value, (*NAMESPACES, GeneratorType))
