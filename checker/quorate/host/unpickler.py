"""The receiving side of `transfer`: rebuild modules, classes and functions without running the code that made them."""

from __future__ import annotations

import abc
import functools
import io
import linecache
import pickle
import sys
import types
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from typing import Any, NoReturn

IMMUTABLE_TYPE = 1 << 8
"""The bit of `type.__flags__` that marks a class written in C."""
_uninitialized: dict[int, Callable[[], None]] = {}


class NotTransferred(BaseException):
    """A task needs something that could not be sent to its process.

    It is no `Exception`, because an exception in a step of a model would be reported as a fault of the model.
    """


class Missing:
    """A placeholder for an object that cannot be pickled. Every use raises NotTransferred."""

    def __init__(self, kind: str) -> None:
        self._kind = kind

    def _refuse(self, *_: Any, **__: Any) -> NoReturn:
        raise NotTransferred(f"it uses an object of type {self._kind}, which cannot be pickled")

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        self._refuse()

    __hash__ = object.__hash__


_OPERATIONS = """bool call contains enter exit eq ne lt le gt ge float format getitem setitem index int iter len next
str neg add radd sub rsub mul rmul floordiv rfloordiv mod rmod and rand or ror"""
for _name in _OPERATIONS.split():
    setattr(Missing, f"__{_name}__", Missing._refuse)


def loads(data: bytes) -> Any:
    """Restore the value that `transfer.dumps` serialized. Raises NotTransferred."""
    unpickler = pickle.Unpickler(io.BytesIO(data))
    try:
        value = unpickler.load()
        for namespace, names in iter(unpickler.load, None):
            # in the order of the original, and without replacing the dict that functions refer to
            for name in names:
                namespace.pop(name, None)
            namespace.update(names)
        for path, lines in unpickler.load().items():
            if lines:
                # without a modification time, linecache never compares the entry with the file
                linecache.cache[path] = sum(map(len, lines)), None, lines, path
    except Exception as error:
        raise NotTransferred(f"{type(error).__name__}: {error}") from error
    while _uninitialized:
        _uninitialized.pop(next(iter(_uninitialized)))()
    return value


def initialize_later(value: Any, arguments: tuple[tuple[Any, ...], dict[str, Any]]) -> None:
    """Queue the call of an object's `__init__`. The objects among its arguments are queued already."""
    _uninitialized[id(value)] = functools.partial(type(value).__init__, value, *arguments[0], **arguments[1])


def module(name: str, spec: ModuleSpec | None, file: str | None, is_registered: bool) -> types.ModuleType:
    """Create an empty module, and enter it in `sys.modules` if the original is there."""
    created = types.ModuleType(name)
    created.__spec__ = spec
    if file is not None:
        created.__file__ = file
    if is_registered and (name == "__main__" or name not in sys.modules):
        sys.modules[name] = created
    return created


def module_view(name: str, names: dict[str, Any]) -> types.ModuleType:
    """Create a module whose attributes are read from an existing dict."""

    def attribute(key: str) -> Any:
        if key not in names:
            raise AttributeError(f"module {name!r} has no attribute {key!r}")
        return names[key]

    created = types.ModuleType(name)
    vars(created)["__getattr__"] = attribute
    return created


def function(code: types.CodeType, names: dict[str, Any], cells: tuple[types.CellType, ...] | None) -> Any:
    """Create a function whose globals and cells are still to be filled."""
    names.setdefault("__builtins__", __builtins__)
    return types.FunctionType(code, names, None, None, cells)


def fill_function(target: Any, state: tuple[dict[str, Any], dict[int, Any], dict[str, Any]]) -> None:
    """Set a function's attributes, the contents of its cells, and the globals that it uses."""
    attributes, cells, names = state
    for name, value in attributes.items():
        setattr(target, name, value)
    for index, value in cells.items():
        target.__closure__[index].cell_contents = value
    target.__globals__.update(names)


def cached_function(wrapped: Callable[..., Any], parameters: dict[str, Any]) -> Any:
    """Wrap a function in an empty `lru_cache`."""
    return functools.lru_cache(**parameters)(wrapped)


def empty_class(metaclass: type[type], name: str, bases: tuple[type, ...], body: dict[str, Any]) -> type:
    """Create a class without calling `__init_subclass__` or its metaclass, whose results are among its attributes."""
    hooks = {base: vars(base).get("__init_subclass__") for base in bases if not base.__flags__ & IMMUTABLE_TYPE}
    for base in hooks:
        type.__setattr__(base, "__init_subclass__", classmethod(lambda cls: None))
    try:
        creator: Any = abc.ABCMeta if issubclass(metaclass, abc.ABCMeta) else type
        created: type = creator.__new__(metaclass, name, bases, body)
        return created
    finally:
        for base, hook in hooks.items():
            if hook is None:
                type.__delattr__(base, "__init_subclass__")
            else:
                type.__setattr__(base, "__init_subclass__", hook)


def fill_class(cls: type, attributes: dict[str, Any]) -> None:
    """Set the attributes of a class in their order, which is the order of a model's variables and actions."""
    for name, value in attributes.items():
        type.__setattr__(cls, name, value)


def enum_member(cls: type, base: Any, arguments: tuple[Any, ...], name: str) -> Any:
    """Create a member of an enum. It has its name at once, because its hash is that of the name."""
    member = base.__new__(cls, *arguments)
    vars(member)["_name_"] = name
    return member


def fill_slots(target: Any, state: tuple[dict[str, Any] | None, dict[str, Any]]) -> None:
    """Set the attributes and slots of an object, bypassing its `__setattr__`."""
    attributes, slots = state
    if attributes:
        vars(target).update(attributes)
    for name, value in slots.items():
        object.__setattr__(target, name, value)
