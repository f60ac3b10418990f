"""Dataclasses that load ten times as fast: `@frozen` is `@dataclass(frozen=True)`, and `@changeable` is `@dataclass`.

`dataclass` compiles six functions for each class. That took a third of the time of a first check, since the
representation of a model alone has dozens of classes. Here none is compiled but one for each number of fields, and
nothing is done for the two thirds of the classes that a check never uses.
"""

from __future__ import annotations

import dataclasses
import functools
import threading
from collections.abc import Callable
from operator import attrgetter
from types import CodeType, FunctionType
from typing import Any, NoReturn, TypeVar, dataclass_transform

T = TypeVar("T")


_MADE_LATE = ("__init__", "__eq__", "__hash__", "__match_args__", "__dataclass_fields__", "__dataclass_params__")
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
    for name, attribute in ({name: _Unfinished(cls, name) for name in _MADE_LATE} | own).items():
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
                _finish(self.cls)
        found = vars(self.cls)[self.name]
        return found.__get__(instance, owner) if isinstance(found, FunctionType) else found


def _finish(cls: Any) -> None:
    # else `dataclass` would ask for the arguments of `__init__`
    cls.__doc__ = cls.__doc__ or cls.__name__
    own, written = vars(cls), cls.__annotations__
    if not any("ClassVar" in str(kind) for kind in written.values()):
        # else each is searched for the words that mean something to `dataclass`
        cls.__annotations__ = dict.fromkeys(written, Any)
    dataclasses.dataclass(init=False, repr=False, eq=False, match_args=False)(cls)
    cls.__annotations__ = written
    fields = dataclasses.fields(cls)
    for field in fields:
        field.type = written.get(field.name, field.type)
    compared = [field.name for field in fields if field.compare]
    read: Callable[[Any], Any] = attrgetter(*compared) if compared else lambda _: ()

    def equal(self: Any, other: Any) -> Any:
        return read(self) == read(other) if other.__class__ is self.__class__ else NotImplemented

    def hashed(self: Any) -> int:
        return hash(read(self))

    methods = {
        "__init__": _initialiser(fields, is_checked=hasattr(cls, "__post_init__")),
        "__eq__": equal,
        "__hash__": hashed,
        "__match_args__": tuple(field.name for field in fields),
    }
    for name, method in methods.items():
        if isinstance(own[name], _Unfinished):
            setattr(cls, name, method)


def _initialiser(fields: tuple[dataclasses.Field[Any], ...], *, is_checked: bool) -> Callable[..., None]:
    """An `__init__` that sets the fields, in their order. If they are to be checked, `__post_init__` does it."""
    missing = dataclasses.MISSING
    makers = {n: field.default_factory for n, field in enumerate(fields) if field.default_factory is not missing}
    # a field whose value is made is missing by default
    defaults = tuple(field.default for n, field in enumerate(fields) if field.default is not missing or n in makers)
    template = _template(len(fields), frozenset(makers), is_checked)
    names = {f"field{n}": field.name for n, field in enumerate(fields)}
    constants = (names.get(value, value) if isinstance(value, str) else value for value in template.co_consts)
    code = template.replace(co_varnames=("self", *names.values()), co_consts=tuple(constants))
    scope = {"put": object.__setattr__, "missing": missing} | {f"make{n}": make for n, make in makers.items()}
    return FunctionType(code, scope, "__init__", defaults)


@functools.cache
def _template(count: int, made: frozenset[int], is_checked: bool) -> CodeType:
    """The code of an `__init__` with so many fields, which have other names in each class. The values of those `made`
    are made when none is given. To compile it costs more than all the rest."""
    names = [f"field{number}" for number in range(count)]
    values = [f"make{n}() if {name} is missing else {name}" if n in made else name for n, name in enumerate(names)]
    body = [f"    put(self, {name!r}, {value})" for name, value in zip(names, values, strict=True)]
    if is_checked:
        body.append("    self.__post_init__()")
    scope: dict[str, Any] = {}
    exec(f"def __init__({', '.join(['self', *names])}):\n" + ("\n".join(body) or "    pass"), scope)
    code: CodeType = scope["__init__"].__code__
    return code


def _shown(self: Any) -> str:
    fields = (field for field in dataclasses.fields(self) if field.repr)
    return f"{type(self).__qualname__}({', '.join(f'{field.name}={getattr(self, field.name)!r}' for field in fields)})"


def _refuse(self: Any, name: str, *_: Any) -> NoReturn:
    raise dataclasses.FrozenInstanceError(f"{type(self).__name__}.{name} cannot be changed")
