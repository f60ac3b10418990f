"""Name resolution in a model's method: its locals, and the module and class constants that it can read."""

import ast
import enum
import inspect
from types import FunctionType, ModuleType
from typing import Any

from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Record, unwrap_var
from quorate.language.params import Expression
from quorate.language.source.scopes import visible_names

UNKNOWN: Any = object()
"""The result of evaluating an expression that is not a constant."""


class MethodScope:
    """The names visible in `method`, a method of the class `owner`."""

    def __init__(self, owner: type, method: FunctionType, *, reads_class_constants: bool = True) -> None:
        self.owner, self.reads_class_constants = owner, reads_class_constants
        code = method.__code__
        self.self_name = next(iter(code.co_varnames), "self")
        self.local_names = {*code.co_varnames, *code.co_cellvars}
        self.namespace = visible_names(method)
        self.inlined: dict[str, Any] = {}
        """The class attributes that generated code depends on. A subclass that overrides one must be rebuilt."""

    def constant(self, node: ast.expr) -> Any:
        """Return the value of a literal, a module constant or a class constant, or UNKNOWN for anything else."""
        value = self._evaluate(node)
        return value if _is_constant(value) else UNKNOWN

    def _evaluate(self, node: ast.expr) -> Any:
        match node:
            case ast.Constant(value):
                return value
            case ast.Tuple(items) | ast.List(items) | ast.Set(items):
                return tuple(map(self._evaluate, items))
            case ast.UnaryOp(ast.Not(), operand) if (value := self.constant(operand)) is not UNKNOWN:
                return not value
            case ast.Name(name) if name not in self.local_names:
                return self.namespace.get(name, UNKNOWN)
            case ast.Attribute(ast.Name(self.self_name), name) if self.reads_class_constants:
                value = inspect.getattr_static(self.owner, name, UNKNOWN)
                if _is_constant(value):
                    self.inlined[name] = value
                return value
            case ast.Attribute(inner, name) if isinstance(outer := self._evaluate(inner), type | ModuleType):
                return getattr(outer, name, UNKNOWN)
        return UNKNOWN

    def declaration(self, node: ast.expr) -> Declaration | Expression | None:
        """Return the declaration of a parameter, a state variable, or a field or map entry of one."""
        match node:
            case ast.Attribute(ast.Name(self.self_name), name):
                declared = inspect.getattr_static(self.owner, name, None)
                return unwrap_var(declared) if isinstance(declared, Declaration | Expression) else None
            case ast.Attribute(inner, name) if isinstance(record := self.declaration(inner), Record):
                return record.fields.get(name)
            case ast.Subscript(inner) if isinstance(container := self.declaration(inner), Map):
                entry: Declaration = unwrap_var(container.value_type)
                return entry
        return None


def _is_constant(value: Any) -> bool:
    if isinstance(value, tuple | list | set | frozenset):
        return all(map(_is_constant, value))
    return value is None or isinstance(value, int | str | enum.Enum)
