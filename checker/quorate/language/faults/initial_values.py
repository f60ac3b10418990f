"""The `init=` of a variable as an expression, in which parameters stay symbolic."""

from __future__ import annotations

import ast
import contextlib
import enum
import operator
from collections.abc import Mapping
from typing import Any

from quorate.language.declarations import Party, RecordConstant, constant
from quorate.language.model import Model
from quorate.language.params import Computed, Expression, NodeCount, Param
from quorate.language.transform import fault_templates as templates
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import call, item, load, same_code
from quorate.language.types import (
    BagType,
    MapType,
    ModelFault,
    NodeValue,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)

_OPERATORS: dict[Any, ast.operator] = {
    operator.add: ast.Add(),
    operator.sub: ast.Sub(),
    operator.mul: ast.Mult(),
    operator.floordiv: ast.FloorDiv(),
    operator.mod: ast.Mod(),
}
_UNIFORM = "it has no one initial value", "give it an init= that is the same for every node, or durable=True"
_VERSION = "its initial Version may no longer be in use", "write durable=True, or `Version | None` with init=None"


class InexpressibleError(Exception):
    """An initial value has no expression. The arguments are the reason and a hint."""


class InitialValues:
    """Writes initial values for the methods of a generated subclass.

    `example` is any instance of the model. Only the structure of its types is used, which no parameter changes.
    """

    def __init__(self, example: Model, module: GeneratedModule) -> None:
        self.example, self.module = example, module

    def of_entry(self, init: Any, kind: MapType, place: ast.expr | None) -> ast.expr:
        """Return the value that every entry of a map has initially. `place` is an expression for such an entry.

        Raises InexpressibleError.
        """
        values = init.values() if isinstance(init, Mapping) else [init]
        first, *others = (self._value(value, kind.value_type, place) for value in values)
        if not all(same_code([first], [other]) for other in others):
            raise InexpressibleError(*_UNIFORM)
        return first

    def _value(self, init: Any, kind: Type, place: ast.expr | None = None) -> ast.expr:
        if init is ...:
            raise InexpressibleError(*_UNIFORM)
        if not _has_parameters(init):
            # the model itself reports a value that does not fit its type at the parameters in use
            with contextlib.suppress(ModelFault):
                init = kind.initial(constant(init, self.example._resolver))
        match kind, init:
            case MapType() as table, _:
                return self._map(init, table, place)
            case _, None:
                return ast.Constant(None)
            case OptionType(of=inner), _:
                return self._value(init, inner)
            case VersionType(), _:
                raise InexpressibleError(*_VERSION)
            case SetType() | SeqType() | BagType() as collection, _ if not isinstance(init, Expression | int):
                return self._collection(init, collection)
            case RecordType() | UnionType(), RecordConstant(record, fields):
                return self._record(self.example._resolver.type(record), dict(fields))
            case RecordType() | UnionType(), RecordValue() as value:
                return self._record(value._type, {name: getattr(value, name) for name in value._type.fields})
            case _:
                return self._scalar(init)

    def _scalar(self, init: Any) -> ast.expr:
        match init:
            case enum.Enum():
                return load(self.module.bind(type(init).__name__, type(init)), init.name)
            case int():
                return ast.Constant(init)
            case NodeCount(name=str(name)):
                return call(load("len"), load("self", name))
            case Param(name=str(name)):
                return load("self", name)
            case Computed() if init.function in _OPERATORS:
                return ast.BinOp(self._scalar(init.left), _OPERATORS[init.function], self._scalar(init.right))
            case NodeValue() if isinstance(self._member(init._type), Party):
                return load("self", str(init._type.name))
        raise InexpressibleError(f"its initial value {init} cannot be written in an action", "write durable=True")

    def _map(self, init: Any, kind: MapType, place: ast.expr | None) -> ast.expr:
        value = self.of_entry(init, kind, None if place is None else item(place, load("k")))
        keys = self._member(kind.key_type)
        if keys is not None and not isinstance(keys, Party):
            return templates.uniform_map.expression(KEYS=load("self", str(kind.key_type.name)), VALUE=value)
        if place is None:
            raise InexpressibleError("the keys of a map in it have no named type", "name that type in the class body")
        return templates.uniform_map.expression(KEYS=place, VALUE=value)

    def _collection(self, init: Any, kind: SetType | SeqType | BagType) -> ast.expr:
        items = [self._value(value, kind.element) for value in init]
        if isinstance(init, set | frozenset):
            # a Python set of parameters has no stable order
            items.sort(key=ast.dump)
        if isinstance(kind, SetType):
            return ast.Set(items) if items else call(load("set"))
        return ast.Tuple(items, ast.Load())

    def _record(self, kind: Any, fields: Mapping[str, Any]) -> ast.expr:
        if self._member(kind) is None:
            raise InexpressibleError("a record in it has no named type", "name that type in the class body")
        values = {name: self._value(fields[name], field) for name, field in kind.fields.items()}
        return call(load("self", kind.name), **values)

    def _member(self, kind: Type) -> Any:
        """Return the class attribute that names a type; None if there is none."""
        name = kind.name
        return None if name is None or name in self.example.variables else type(self.example).lookup(name)


def _has_parameters(init: Any) -> bool:
    match init:
        case RecordConstant(_, fields):
            return _has_parameters(fields)
        case dict():
            return _has_parameters(tuple(init.items()))
        case list() | tuple() | set() | frozenset():
            return any(map(_has_parameters, init))
    return isinstance(init, Expression)
