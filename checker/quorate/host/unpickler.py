"""The receiving side of `pickler`: it rebuilds modules, classes and functions without rerunning user code."""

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

IMMUTABLE_TYPE_FLAG = 1 << 8
"""The bit of `type.__flags__` that marks a class written in C."""
_uninitialized: dict[int, Callable[[], None]] = {}


class TransferError(BaseException):
    """The error for a task that needs an object that could not be sent to its process.

    It derives from `BaseException`, because an `Exception` in a step would be reported as a fault of the model.
    """


class UnpicklableStub:
    """A placeholder for an object that cannot be pickled. Every use raises TransferError."""

    def __init__(self, type_name: str) -> None:
        self._type_name = type_name

    def _raise_error(self, *_: Any, **__: Any) -> NoReturn:
        raise TransferError(f"it uses an object of type {self._type_name}, which cannot be pickled")

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        self._raise_error()

    __hash__ = object.__hash__


_DUNDERS = """bool call contains enter exit eq ne lt le gt ge float format getitem setitem index int iter len next
str neg add radd sub rsub mul rmul floordiv rfloordiv mod rmod and rand or ror"""
for _name in _DUNDERS.split():
    setattr(UnpicklableStub, f"__{_name}__", UnpicklableStub._raise_error)


def loads(data: bytes) -> Any:
    """Restore the value that `pickler.dumps` serialized. Raise TransferError on failure."""
    unpickler = pickle.Unpickler(io.BytesIO(data))
    try:
        value = unpickler.load()
        for namespace, names in iter(unpickler.load, None):
            # Restore the original key order in place, because functions already refer to this dict.
            for name in names:
                namespace.pop(name, None)
            namespace.update(names)
        for path, lines in unpickler.load().items():
            if lines:
                # Without a modification time, linecache never compares the entry with the file.
                linecache.cache[path] = sum(map(len, lines)), None, lines, path
    except Exception as error:
        raise TransferError(f"{type(error).__name__}: {error}") from error
    while _uninitialized:
        _uninitialized.pop(next(iter(_uninitialized)))()
    return value


def defer_init_call(value: Any, arguments: tuple[tuple[Any, ...], dict[str, Any]]) -> None:
    """Queue a call of an object's `__init__`, to run after the calls queued for its arguments."""
    _uninitialized[id(value)] = functools.partial(type(value).__init__, value, *arguments[0], **arguments[1])


def make_module(name: str, spec: ModuleSpec | None, file: str | None, is_registered: bool) -> types.ModuleType:
    """Create an empty module, and register it in `sys.modules` if the original was registered."""
    module = types.ModuleType(name)
    module.__spec__ = spec
    if file is not None:
        module.__file__ = file
    if is_registered and (name == "__main__" or name not in sys.modules):
        sys.modules[name] = module
    return module


def make_module_view(name: str, names: dict[str, Any]) -> types.ModuleType:
    """Create a module whose attributes are read from an existing dict."""

    def get_attribute(key: str) -> Any:
        if key not in names:
            raise AttributeError(f"module {name!r} has no attribute {key!r}")
        return names[key]

    module = types.ModuleType(name)
    vars(module)["__getattr__"] = get_attribute
    return module


def make_function(code: types.CodeType, names: dict[str, Any], cells: tuple[types.CellType, ...] | None) -> Any:
    """Create a function whose globals and cells `fill_function` fills later."""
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


def make_cached_function(wrapped: Callable[..., Any], parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(wrapped)


def make_empty_class(metaclass: type[type], name: str, bases: tuple[type, ...], body: dict[str, Any]) -> type:
    """Create a class without running `__init_subclass__` or its metaclass; `fill_class` restores their effects."""
    hooks = {base: vars(base).get("__init_subclass__") for base in bases if not base.__flags__ & IMMUTABLE_TYPE_FLAG}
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
    """Set a class's attributes in their original order, since a model's variables and actions follow that order."""
    for name, value in attributes.items():
        type.__setattr__(cls, name, value)


def make_enum_member(cls: type, base: Any, arguments: tuple[Any, ...], name: str) -> Any:
    """Create an enum member, and set its name immediately because its hash depends on the name."""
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
