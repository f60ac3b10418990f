"""Dataclasses that load ten times as fast: `@frozen` is `@dataclass(frozen=True)`, and `@changeable` is `@dataclass`.

`dataclass` compiles six functions for each class. That took a third of the time of a first check, since the
representation of a model alone has dozens of classes. Here nothing is done for the two thirds of the classes that a
check never uses, `dataclasses` only hears of those that it is asked about, and nothing is compiled for a few values.
"""

from __future__ import annotations

import dataclasses
import functools
import itertools
import threading
from collections.abc import Callable
from operator import attrgetter
from types import CodeType, FunctionType
from typing import Any, NoReturn, TypeVar, dataclass_transform

T = TypeVar("T")


_METHODS = ("__init__", "__eq__", "__hash__", "__match_args__")
_DECLARATIONS = ("__dataclass_fields__", "__dataclass_params__")
FEW = 100
"""A class gets a compiled `__init__` after this many values, which take about as long as compiling it."""
_FINISHING = threading.RLock()


@dataclass_transform(frozen_default=True, field_specifiers=(dataclasses.field,))
def frozen(cls: type[T]) -> type[T]:
    """Make a class a frozen dataclass, as soon as it is used as one."""
    return _prepared(cls, dict.fromkeys(("__setattr__", "__delattr__"), _refuse))


@dataclass_transform(field_specifiers=(dataclasses.field,))
def changeable(cls: type[T]) -> type[T]:
    """Make a class a dataclass, as soon as it is used as one."""
    return _prepared(cls, {"__hash__": None})


def _prepared(cls: type[T], own: dict[str, Any]) -> type[T]:
    for name, attribute in ({name: _Unfinished(cls, name) for name in (*_METHODS, *_DECLARATIONS)} | own).items():
        # a class without an own __hash__ that has an __eq__ has None there
        if vars(cls).get(name) is None:
            setattr(cls, name, attribute)
    if cls.__repr__ is object.__repr__:
        cls.__repr__ = _shown  # type: ignore[method-assign]
    return cls


class _Unfinished:
    """Stands in a class for an attribute of a dataclass, until one of them is asked for."""

    def __init__(self, cls: type, name: str) -> None:
        self.cls, self.name = cls, name

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        with _FINISHING:
            if vars(self.cls)[self.name] is self:
                (_give_methods if self.name in _METHODS else _declare)(self.cls)
        found = vars(self.cls)[self.name]
        return found.__get__(instance, owner) if isinstance(found, FunctionType) else found


def _declare(cls: Any) -> None:
    # else `dataclass` would ask for the arguments of `__init__`
    cls.__doc__ = cls.__doc__ or cls.__name__
    written = cls.__annotations__
    if not any("ClassVar" in str(kind) for kind in written.values()):
        # else each is searched for the words that mean something to `dataclass`
        cls.__annotations__ = dict.fromkeys(written, Any)
    dataclasses.dataclass(init=False, repr=False, eq=False, match_args=False)(cls)
    cls.__annotations__ = written
    for field in dataclasses.fields(cls):
        field.type = written.get(field.name, field.type)


def _fields(cls: Any) -> dict[str, dataclasses.Field[Any]]:
    """The fields by name. Most classes have nothing but names, types and defaults."""
    defaults: dict[str, Any] = {name: getattr(cls, name, dataclasses.MISSING) for name in cls.__annotations__}
    if (
        isinstance(vars(cls)[_DECLARATIONS[0]], _Unfinished)
        and not any(_DECLARATIONS[0] in vars(base) for base in cls.__mro__[1:])
        and not any(isinstance(default, dataclasses.Field) for default in defaults.values())
        and "ClassVar" not in str(cls.__annotations__)
    ):
        return {name: dataclasses.field(default=default) for name, default in defaults.items()}
    return {field.name: field for field in dataclasses.fields(cls)}


def _give_methods(cls: Any) -> None:
    own, fields = vars(cls), _fields(cls)
    compared = [name for name, field in fields.items() if field.compare]
    read: Callable[[Any], Any] = attrgetter(*compared) if compared else lambda _: ()

    def equal(self: Any, other: Any) -> Any:
        return read(self) == read(other) if other.__class__ is self.__class__ else NotImplemented

    def hashed(self: Any) -> int:
        return hash(read(self))

    methods = {
        "__init__": _initialiser(fields, is_checked=hasattr(cls, "__post_init__")),
        "__eq__": equal,
        "__hash__": hashed,
        "__match_args__": tuple(fields),
    }
    for name, method in methods.items():
        if isinstance(own[name], _Unfinished):
            setattr(cls, name, method)
    # for `copy.replace`
    cls.__replace__ = dataclasses.replace


def _initialiser(fields: dict[str, dataclasses.Field[Any]], *, is_checked: bool) -> Callable[..., None]:
    """An `__init__` that sets the fields, in their order. If they are to be checked, `__post_init__` does it."""
    missing, names = dataclasses.MISSING, ("self", *fields)
    factories = (field.default_factory for field in fields.values())
    makers = {n: make for n, make in enumerate(factories) if make is not missing}
    # a field whose value is made is missing by default
    defaults = tuple(one.default for n, one in enumerate(fields.values()) if one.default is not missing or n in makers)
    calls = itertools.count(1)

    def fill(given: dict[str, Any]) -> None:
        self = given["self"]
        for n, name in enumerate(fields):
            object.__setattr__(self, name, makers[n]() if n in makers and given[name] is missing else given[name])
        if next(calls) == FEW:
            template = _template(len(fields), frozenset(makers), is_checked)
            meant = {f"field{n}": name for n, name in enumerate(fields)}
            constants = (meant.get(value, value) if isinstance(value, str) else value for value in template.co_consts)
            made.__code__ = template.replace(co_varnames=names, co_consts=tuple(constants))
        if is_checked:
            self.__post_init__()

    scope = {"_fill": fill, "put": object.__setattr__, "missing": missing}
    scope |= {f"make{n}": make for n, make in makers.items()}
    slow = _SLOW.replace(co_varnames=names, co_argcount=len(names), co_nlocals=len(names))
    made = FunctionType(slow, scope, "__init__", defaults)
    return made


def _code_of(text: str) -> CodeType:
    scope: dict[str, Any] = {}
    exec(text, scope)
    code: CodeType = scope["__init__"].__code__
    return code


_SLOW = _code_of("def __init__(self): _fill(locals())")
"""The `__init__` for the first values; it works with any number of arguments."""


@functools.cache
def _template(count: int, made: frozenset[int], is_checked: bool) -> CodeType:
    """The code of an `__init__` with so many fields, which have other names in each class. The values of those `made`
    are made when none is given."""
    names = [f"field{number}" for number in range(count)]
    values = [f"make{n}() if {name} is missing else {name}" if n in made else name for n, name in enumerate(names)]
    body = [f"    put(self, {name!r}, {value})" for name, value in zip(names, values, strict=True)]
    if is_checked:
        body.append("    self.__post_init__()")
    return _code_of(f"def __init__({', '.join(['self', *names])}):\n" + ("\n".join(body) or "    pass"))


def _shown(self: Any) -> str:
    fields = (field for field in dataclasses.fields(self) if field.repr)
    return f"{type(self).__qualname__}({', '.join(f'{field.name}={getattr(self, field.name)!r}' for field in fields)})"


def _refuse(self: Any, name: str, *_: Any) -> NoReturn:
    raise dataclasses.FrozenInstanceError(f"{type(self).__name__}.{name} cannot be changed")
