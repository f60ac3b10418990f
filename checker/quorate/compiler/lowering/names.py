"""Lowering of names, attributes and literals: what a word in a body stands for."""

from __future__ import annotations

import ast
import builtins
import enum
import functools
import types
from abc import abstractmethod
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import Consequence
from quorate.compiler.lowering.coercion import BOOL, NOTHING, in_words, integers
from quorate.compiler.lowering.python_containers import made_as
from quorate.compiler.lowering.scope import Method, Scope, Self, Static
from quorate.compiler.lowering.unions import UnionLowerer
from quorate.data.errors import nearest
from quorate.language.actions import ActionDeclaration
from quorate.language.declaration_hints import NAMES
from quorate.language.params import Expression, resolve
from quorate.language.properties.base import Property
from quorate.language.types import (
    WIDE,
    EnumType,
    IntType,
    NetworkType,
    NodeType,
    NodeValue,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)

Lowered = ir.Expr | Static | Self | Method


FORMULAS = {
    "implies": "write not a or b",
    "forall": "write all(... for w in self.Worker)",
    "exists": "write any(... for w in self.Worker)",
}
"""What Python has for words of logic."""


class NameLowerer(UnionLowerer):
    """Lowers what has a name, or stands for itself."""

    @abstractmethod
    def lower(self, node: ast.expr, expected: Type | None = None) -> Lowered:
        """Lower an expression (in `expressions`)."""

    @abstractmethod
    def helper(self, method: Method, node: ast.Call) -> ir.Expr:
        """Lower a call of a helper for its value (in `calls`)."""

    def literal(self, node: ast.Constant) -> Lowered:
        if isinstance(node.value, float | complex):
            raise self.refuse(node, "a fractional number", "use integers; scale them if need be", "Q105")
        if isinstance(node.value, str | dict | type | types.BuiltinFunctionType):
            return Static(node.value)
        constant = self.constant(node.value)
        if constant is None:
            raise self.refuse(node, "this literal", "state is made of booleans, integers, enum members and nodes")
        return constant

    def constant(self, value: Any) -> ir.Expr | None:
        """A Python value that is known now as a constant, or None if it is no value of the language."""
        if value is None:
            return ir.Const(OptionType(NOTHING), None)
        if isinstance(value, bool):
            return ir.Const(BOOL, value)
        if isinstance(value, enum.Enum):
            kind = EnumType(type(value))
            return ir.Const(kind, kind.rank(value))
        if isinstance(value, NodeValue):
            return ir.Const(value._type, value.index)
        if isinstance(value, int):
            return ir.Const(integers(value, value), value) if abs(value) <= WIDE.hi else None
        if isinstance(value, set | frozenset) and not value:
            return ir.Display(made_as(type(value), SetType(NOTHING), NOTHING), (), 0)
        if isinstance(value, list | tuple) and not value:
            return ir.Display(made_as(type(value), SeqType(NOTHING, 0), NOTHING), (), 0)
        return None

    def parameter(self, declared: int | Expression) -> Lowered:
        """A constant of the model, with the expression that it came from."""
        value = resolve(declared, self.model.parameters_in_use)
        constant = self.constant(value)
        if not isinstance(constant, ir.Const) or not isinstance(declared, Expression):
            return constant or Static(value)
        kind = constant.type
        if isinstance(kind, IntType):
            kind = integers(*self.model._resolver.ends(declared))
        return ir.Const(kind, constant.value, declared)

    @staticmethod
    def named(value: Any) -> str:
        if isinstance(value, str):
            return f"the string {value!r}"
        text = str(getattr(value, "__name__", None) or getattr(value, "name", None) or repr(value))
        return text if len(text) < 40 else f"this {type(value).__name__}"

    def name(self, node: ast.Name) -> Lowered:
        scope = self.scope
        if node.id in scope.poisoned:
            raise Consequence("Q202", f"{node.id} has no value because of the mistake above", self.span(node))
        if node.id in scope.names:
            binding = scope.names[node.id]
            if isinstance(binding, ir.Local):
                return self.as_known(binding, node)
            if not isinstance(binding, int):
                return binding
            if node.id not in scope.assigned:
                raise self.mistake("Q202", f"{node.id} may have no value here", node, "assign to it on every path")
            return self.as_known(self.local(binding, node), node)
        if node.id in scope.function.own:
            # Python takes it for a local everywhere in the function, whatever the file has under that name
            is_global = node.id in scope.function.code.__globals__
            cure = "a value that changes is a variable of the model" if is_global else "assign to it on every path"
            raise self.mistake("Q202", f"{node.id} may have no value here", node, cure)
        if node.id in scope.function.variadic:
            raise self.refuse(node, f"the variadic parameter {node.id}", "name each parameter, or pass a tuple")
        around = (self.closure(scope), scope.function.code.__globals__, vars(builtins))
        for space in (scope.function.keyword_defaults, *around):
            if node.id in space:
                return Static(space[node.id])
        if node.id in scope.function.stored:
            raise self.mistake("Q202", f"{node.id} may have no value here", node, "assign to it on every path")
        if type(self.model).lookup(node.id) is not None:
            model = next((name for name, binding in scope.names.items() if isinstance(binding, Self)), "self")
            cure = f"did you mean {model}.{node.id}?"
            raise self.mistake("Q208", f"{node.id} belongs to the model, and is read through it", node, cure)
        hint = FORMULAS.get(node.id.lower()) or nearest(
            node.id, [*scope.names, *scope.function.code.__globals__, *vars(builtins)]
        )
        if node.id in NAMES:
            hint = f"write from quorate import {node.id}"
        raise self.mistake("Q201", f"{node.id} is not defined", node, hint)

    @staticmethod
    def closure(scope: Scope) -> dict[str, Any]:
        """What a function has from around it, by name."""
        code = scope.function.code
        cells = code.__closure__ or ()
        return {name: cell.cell_contents for name, cell in zip(code.__code__.co_freevars, cells, strict=True)}

    def attribute(self, node: ast.Attribute) -> Lowered:
        owner = self.lower(node.value)
        match owner:
            case Self(state):
                return self.member(owner, state, node)
            case Static(value):
                if isinstance(value, VersionType) and node.attr == "new":
                    what = f"a new {value.describe()} is made without arguments, and whenever its statement runs"
                    raise self.mistake("Q505", what, node, f"write v = {ast.unparse(node)}() in a statement of its own")
                if isinstance(value, Type | RecordType):
                    cure = "values have fields; a type is iterated over"
                    raise self.mistake("Q204", f"a type has no attribute {node.attr}", node, cure)
                try:
                    return Static(getattr(value, node.attr))
                except AttributeError:
                    known = list(value.__members__) if isinstance(value, enum.EnumMeta) else dir(value)
                    raise self.mistake(
                        "Q209", f"{self.named(value)} has no {node.attr}", node, nearest(node.attr, known)
                    ) from None
            case Method():
                raise self.mistake("Q209", f"a function has no attribute {node.attr}", node)
        if isinstance(owner.type, OptionType) and isinstance(owner.type.of, RecordType | UnionType | NodeType):
            owner = ir.Convert(owner.type.of, owner, self.site("none", node))
        if isinstance(owner.type, UnionType):
            fields = dict.fromkeys(name for one in owner.type.options for name in one.fields)
            if node.attr not in fields:
                cure = nearest(node.attr, fields) or f"their fields are {', '.join(fields)}"
                raise self.mistake("Q204", f"{owner.type.describe()} has no field {node.attr}", node, cure)
            return self.field_of_one(owner, node.attr, node)
        if isinstance(owner.type, RecordType):
            if node.attr not in owner.type.fields:
                raise self.mistake(
                    "Q204",
                    f"{owner.type.describe()} has no field {node.attr}",
                    node,
                    nearest(node.attr, owner.type.fields) or f"its fields are {', '.join(owner.type.fields)}",
                )
            return ir.Field(owner.type.fields[node.attr], owner, node.attr)
        if isinstance(owner.type, NodeType) and node.attr == "index" and not owner.type.symmetric:
            return ir.Operate(IntType(0, owner.type.cardinality - 1), "rank", (owner,))
        cure = f"`quorate help language` shows what {in_words(owner.type)} has"
        if isinstance(owner.type, NodeType) and node.attr == "index":
            cure = f"nodes have numbers if {owner.type.describe()} is declared with symmetric=False"
        if isinstance(owner.type, EnumType):
            cure = f"compare it with a member, such as {owner.type.describe()}.{owner.type.members[0].name}"
        raise self.mistake("Q204", f"{owner.type.describe()} has no {node.attr} in a model", node, cure)

    def member(self, owner: Self, state: int, node: ast.Attribute) -> Lowered:
        """An attribute of the model."""
        name, model = node.attr, self.model
        if name in model.variables:
            kind = model.variables[name]
            # a network is its contents; `calls` knows the network by the variable
            inner = kind.contents if isinstance(kind, NetworkType) else kind
            return ir.Variable(inner, self.shared.variables.index(name), state)
        if name in model.types:
            kind = model.types[name]
            return ir.Const(kind, 0) if isinstance(kind, NodeType) and kind.is_party else Static(kind)
        declared = type(model).lookup(name)
        if isinstance(declared, Expression):
            return self.parameter(declared)
        if declared is None:
            is_written = isinstance(node.ctx, ast.Store)
            known = model.variables if is_written else [*model.types, *model.parameters_in_use, *vars(type(model))]
            cure = nearest(name, known) or f"declare it in the class body, as in {name} = Int(0, 3, init=0)"
            if name.startswith("__"):
                cure = "a name with two underscores is private to its class body: write one"
            raise self.mistake("Q203", f"{type(model).__name__} has no {name}", node, cure)
        if isinstance(declared, functools.cached_property):
            raise self.mistake("Q310", f"{name} would keep the value of one state", node, "write @property")
        if isinstance(declared, property) and declared.fget is not None:
            return self.helper(Method(declared.fget, owner), ast.copy_location(ast.Call(node, [], []), node))
        return self.bound(declared, owner)

    @staticmethod
    def bound(declared: Any, owner: Self) -> Lowered:
        """What a class attribute is when it is read from the model."""
        match declared:
            case ActionDeclaration():
                return Method(declared.body, owner)
            case Property():
                return Method(declared.predicate, owner)
            case staticmethod():
                return Method(declared.__func__, None)
            case _ if callable(declared) and not isinstance(declared, type):
                return Method(declared, owner)
        return Static(declared)
