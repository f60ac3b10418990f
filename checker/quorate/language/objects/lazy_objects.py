"""The dicts and records that build each part when code first uses it, because a search memoizes a step by its reads.

A part that has not been built has only a placeholder, so no code can read it unnoticed, whether in Python or in C. The
user's classes remain unchanged: a lazy record is an instance of a subclass, whose fields are properties.
"""

import copyreg
import functools
import inspect
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NoReturn

from quorate.language.objects.containers import PlainDict
from quorate.language.types import ModelFault
from quorate.language.types.python_classes import is_data_class, is_mutable_class


class _Unbuilt:
    """The placeholder for a part. Only a comparison in C, as that of an `OrderedDict`, can reach it."""

    __hash__ = object.__hash__

    def __eq__(self, other: object) -> NoReturn:
        # A lazy run that fails is repeated on complete objects.
        raise ModelFault("exception", "this comparison bypasses a dict's methods")


UNBUILT = _Unbuilt()


class LazyDict(PlainDict):
    """The entries of a map, or the `__dict__` of a record, for the value `source`.

    `layout` has the position and the builder of each part, and `originals` the value that each was built from.
    """

    source: Any = None
    on_build: Callable[[Any, int, Any], None] | None = None
    layout: Mapping[Any, tuple[int, Any]]
    originals: dict[Any, Any]

    @classmethod
    def of(cls, source: Any, layout: Mapping[Any, tuple[int, Any]]) -> LazyDict:
        parts = cls.__new__(cls)
        dict.update(parts, dict.fromkeys(layout, UNBUILT))
        parts.source = source
        parts.layout = layout
        parts.originals = {}
        return parts

    def __getitem__(self, key: Any) -> Any:
        part = dict.__getitem__(self, key)
        if part is UNBUILT:
            position, builder = self.layout[key]
            original = self.originals[key] = self.source._items[position]
            part = builder.build_lazily(original)
            dict.__setitem__(self, key, part)
            if self.on_build is not None:
                self.on_build(key, position, part)
        return part

    def get(self, key: Any, default: Any = None, /) -> Any:
        return self[key] if key in self else default

    def __setitem__(self, key: Any, part: Any) -> None:
        # A write also reads, because the old value decides whether the step changes this object in place (Q510).
        self.get(key)
        dict.__setitem__(self, key, part)

    def __iter__(self) -> Iterator[Any]:
        # With this override, `dict(...)`, `update` and `**` call `__getitem__`.
        return dict.__iter__(self)

    def __reduce_ex__(self, protocol: Any) -> Any:
        return PlainDict, (), None, None, iter(self.items())


def build_parts(item: Any) -> Any:
    """Return an object, after building its remaining parts if it is a `LazyDict`."""
    if type(item) is LazyDict:
        for key in item:
            item[key]
    return item


def _on_complete_dict(method: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(method, assigned=("__name__",))
    def call(*arguments: Any, **keywords: Any) -> Any:
        return method(*map(build_parts, arguments), **keywords)

    return call


KEY_METHODS = ("keys", "fromkeys", "__contains__", "__len__", "__reversed__")
"""The methods of `dict` that use no value."""
OBJECT_METHODS = ("__new__", "__getattribute__", "__class_getitem__", "__hash__")
for _name in vars(dict).keys() - {*vars(LazyDict), *KEY_METHODS, *OBJECT_METHODS}:
    setattr(LazyDict, _name, _on_complete_dict(getattr(dict, _name)))


def is_built(parts: dict[Any, Any], key: Any) -> bool:
    return dict.get(parts, key) is not UNBUILT


def lazy_record_class(cls: Any, fields: Mapping[str, Any]) -> type | None:
    """Return the subclass whose instances have a `LazyDict` and pass for those of `cls`. Return None for a class that
    may keep a field outside its `__dict__`, as in a slot, or whose metaclass would notice a subclass."""
    defaults = (inspect.getattr_static(cls, name, None) for name in fields)
    if type(cls) is not type or any(hasattr(type(default), "__get__") for default in defaults):
        return None
    members: dict[str, Any] = {name: _field(cls, name) for name in fields}
    members["__module__"] = cls.__module__
    members["__class__"] = property(lambda _: cls)
    members["__reduce_ex__"] = lambda self, _: (copyreg.__newobj__, (cls,), dict(vars(self)))  # type: ignore[attr-defined]
    if is_data_class(cls) and not is_mutable_class(cls):
        # The inherited method would allow a subclass any attribute that is no field.
        members["__setattr__"] = lambda _, name, value: setattr(object.__new__(cls), name, value)
    return type(cls.__name__, (cls,), members)


def _field(cls: type, name: str) -> property:
    def get(self: Any) -> Any:
        # After `del`, Python finds the default in the class.
        return self.__dict__[name] if name in self.__dict__ else getattr(cls, name)

    def put(self: Any, value: Any) -> None:
        self.__dict__[name] = value

    def delete(self: Any) -> None:
        if self.__dict__.pop(name, UNBUILT) is UNBUILT:
            raise AttributeError(name)

    return property(get, put, delete)
