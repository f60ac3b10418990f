"""Name resolution: lowering of identifiers, attributes and literals."""

from __future__ import annotations

import ast
import builtins
import enum
import functools
import types
from abc import abstractmethod
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CascadingError
from quorate.compiler.lowering.coercion import BOOL, NOTHING, describe_type, int_range
from quorate.compiler.lowering.python_containers import tag_native
from quorate.compiler.lowering.scope import Method, ModelRef, Scope, StaticValue
from quorate.compiler.lowering.unions import UnionLowerer
from quorate.data.errors import ParameterError, did_you_mean
from quorate.language.actions import ActionDeclaration
from quorate.language.declaration_hints import DSL
from quorate.language.declarations import Declaration
from quorate.language.params import Expression, evaluate_constant
from quorate.language.properties.base import Property
from quorate.language.types import (
    WIDE_INT,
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

Lowered = ir.Expr | StaticValue | ModelRef | Method


LOGIC_HINTS = {
    "implies": "write not a or b",
    "forall": "write all(... for w in self.Worker)",
    "exists": "write any(... for w in self.Worker)",
}
"""Hints that give the Python spelling of logical operators that users may expect to exist."""


class NameLowerer(UnionLowerer):
    @abstractmethod
    def lower(self, node: ast.expr, expected: Type | None = None) -> Lowered:
        """Lower an expression (implemented in `expressions`)."""

    @abstractmethod
    def lower_helper_call(self, method: Method, node: ast.Call) -> ir.Expr:
        """Lower a helper call that is used as a value (implemented in `calls`)."""

    def lower_literal(self, node: ast.Constant) -> Lowered:
        if isinstance(node.value, float | complex):
            raise self.unsupported(node, "a fractional number", "use integers; scale them if necessary", "Q105")
        if isinstance(node.value, str | dict | type | types.BuiltinFunctionType):
            return StaticValue(node.value)
        constant = self.to_constant(node.value)
        if constant is None:
            raise self.unsupported(node, "this literal", "use a boolean, an integer, an Enum member or a node")
        return constant

    def to_constant(self, value: Any) -> ir.Expr | None:
        """Convert a Python value to an IR constant, or return None if the language has no such value."""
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
            return ir.Const(int_range(value, value), value) if abs(value) <= WIDE_INT.hi else None
        if isinstance(value, set | frozenset) and not value:
            return ir.Display(tag_native(type(value), SetType(NOTHING), NOTHING), (), 0)
        if isinstance(value, list | tuple) and not value:
            return ir.Display(tag_native(type(value), SeqType(NOTHING, 0), NOTHING), (), 0)
        return None

    def lower_parameter(self, declared: int | Expression) -> Lowered:
        """Evaluate an expression over model parameters to an IR constant, which also records the expression."""
        value = evaluate_constant(declared, self.model._meta.parameters_in_use)
        constant = self.to_constant(value)
        resolver = self.model._resolver
        try:
            if not isinstance(constant, ir.Const) or not isinstance(declared, Expression):
                # The resolver of a parameterized proof refuses a value that depends on a free parameter.
                return constant or StaticValue(evaluate_constant(declared, resolver.values))
            is_number = isinstance(constant.type, IntType)
            kind = int_range(*resolver.constant_bounds(declared)) if is_number else constant.type
        except ParameterError as error:
            raise self.error("Q801", f"cannot encode {declared}: {error}", None) from None
        return ir.Const(kind, constant.value, declared)

    @staticmethod
    def format_object(value: Any) -> str:
        if isinstance(value, str):
            return f"the string {value!r}"
        text = str(getattr(value, "__name__", None) or getattr(value, "name", None) or repr(value))
        return text if len(text) < 40 else f"this {type(value).__name__}"

    def lower_name(self, node: ast.Name) -> Lowered:
        scope = self.scope
        if node.id in scope.poisoned:
            raise CascadingError("Q202", f"{node.id} has no value because of an earlier error", self.span(node))
        if node.id in scope.names:
            binding = scope.names[node.id]
            if isinstance(binding, ir.Local):
                return self.apply_narrowing(binding, node)
            if not isinstance(binding, int):
                return binding
            if node.id not in scope.assigned:
                raise self.error("Q202", f"{node.id} may be unassigned here", node, "assign to it on every path")
            return self.apply_narrowing(self.read_slot(binding, node), node)
        if node.id in scope.function.local_names:
            # Python treats the name as local throughout the function, even if a global has the same name.
            is_global = node.id in scope.function.code.__globals__
            fix = (
                "declare a state variable instead of assigning to a global"
                if is_global
                else "assign to it on every path"
            )
            raise self.error("Q202", f"{node.id} may be unassigned here", node, fix)
        if node.id in scope.function.variadic_parameters:
            raise self.unsupported(node, f"the variadic parameter {node.id}", "name each parameter, or pass a tuple")
        enclosing = (self.closure_variables(scope), scope.function.code.__globals__, vars(builtins))
        for namespace in (scope.function.keyword_defaults, *enclosing):
            if node.id in namespace:
                return StaticValue(namespace[node.id])
        if node.id in scope.function.bound_names:
            raise self.error("Q202", f"{node.id} may be unassigned here", node, "assign to it on every path")
        if type(self.model)._meta.lookup(node.id) is not None:
            model = next((name for name, binding in scope.names.items() if isinstance(binding, ModelRef)), "self")
            fix = f"did you mean {model}.{node.id}?"
            raise self.error("Q208", f"{node.id} is an attribute of the model, not a local or global name", node, fix)
        hint = LOGIC_HINTS.get(node.id.lower()) or did_you_mean(
            node.id, [*scope.names, *scope.function.code.__globals__, *vars(builtins)]
        )
        if node.id in DSL:
            hint = f"write from quorate import {node.id}"
        raise self.error("Q201", f"{node.id} is not defined", node, hint)

    @staticmethod
    def closure_variables(scope: Scope) -> dict[str, Any]:
        code = scope.function.code
        cells = code.__closure__ or ()
        return {name: cell.cell_contents for name, cell in zip(code.__code__.co_freevars, cells, strict=True)}

    def lower_attribute(self, node: ast.Attribute) -> Lowered:
        owner = self.lower(node.value)
        match owner:
            case ModelRef(state):
                return self.lower_model_attribute(owner, state, node)
            case StaticValue(value):
                if isinstance(value, VersionType) and node.attr == "new":
                    reason = f"{value.describe()}.new() must be called unconditionally and without arguments"
                    raise self.error("Q505", reason, node, f"write v = {ast.unparse(node)}() in a statement of its own")
                if isinstance(value, Type | RecordType):
                    hint = "read the field from a value of this type"
                    raise self.error("Q204", f"a type has no attribute {node.attr}", node, hint)
                try:
                    return StaticValue(getattr(value, node.attr))
                except AttributeError:
                    names = list(value.__members__) if isinstance(value, enum.EnumMeta) else dir(value)
                    raise self.error(
                        "Q209",
                        f"{self.format_object(value)} has no attribute {node.attr}",
                        node,
                        did_you_mean(node.attr, names),
                    ) from None
            case Method():
                raise self.error("Q209", f"a function has no attribute {node.attr}", node)
        owner = self.unwrap_optional_of(owner, RecordType | UnionType | NodeType, node)
        if isinstance(owner.type, UnionType):
            fields = dict.fromkeys(name for option in owner.type.options for name in option.fields)
            if node.attr not in fields:
                hint = did_you_mean(node.attr, fields) or f"their fields are {', '.join(fields)}"
                raise self.error("Q204", f"{owner.type.describe()} has no field {node.attr}", node, hint)
            return self.read_union_field(owner, node.attr, node)
        if isinstance(owner.type, RecordType):
            if node.attr not in owner.type.fields:
                raise self.error(
                    "Q204",
                    f"{owner.type.describe()} has no field {node.attr}",
                    node,
                    did_you_mean(node.attr, owner.type.fields) or f"its fields are {', '.join(owner.type.fields)}",
                )
            return ir.Field(owner.type.fields[node.attr], owner, node.attr)
        if isinstance(owner.type, NodeType) and node.attr == "index" and not owner.type.symmetric:
            return ir.Operate(IntType(0, owner.type.cardinality - 1), "rank", (owner,))
        hint = f"see `quorate help language` for the operations on {describe_type(owner.type)}"
        if isinstance(owner.type, NodeType) and node.attr == "index":
            hint = f"declare {owner.type.describe()} with symmetric=False to use .index"
        if isinstance(owner.type, EnumType):
            hint = f"compare it with a member, such as {owner.type.describe()}.{owner.type.members[0].name}"
        raise self.error("Q204", f"{owner.type.describe()} has no attribute {node.attr} in a model", node, hint)

    def lower_model_attribute(self, owner: ModelRef, state: int, node: ast.Attribute) -> Lowered:
        name, model = node.attr, self.model
        if model._has_history:
            self.check_history_access(name, node)
        if name in model._meta.variables:
            kind = model._meta.variables[name]
            # A network lowers to its contents. Callers recover the network type from the variable index.
            inner = kind.contents if isinstance(kind, NetworkType) else kind
            return ir.Variable(inner, self.shared.variables.index(name), state)
        if name in model._meta.types:
            kind = model._meta.types[name]
            return ir.Const(kind, 0) if isinstance(kind, NodeType) and kind.is_party else StaticValue(kind)
        declared = type(model)._meta.lookup(name)
        if isinstance(declared, Expression):
            return self.lower_parameter(declared)
        if declared is None:
            is_store = isinstance(node.ctx, ast.Store)
            names = (
                model._meta.variables
                if is_store
                else [*model._meta.types, *model._meta.parameters_in_use, *vars(type(model))]
            )
            hint = did_you_mean(name, names) or f"declare it in the class body, as in {name} = Int(0, 3, init=0)"
            if name.startswith("__"):
                hint = "use one leading underscore: Python mangles names that start with two"
            raise self.error("Q203", f"{type(model).__name__} has no attribute {name}", node, hint)
        if isinstance(declared, functools.cached_property):
            raise self.error("Q310", f"{name} would cache its value across states", node, "write @property")
        if isinstance(declared, property) and declared.fget is not None:
            return self.lower_helper_call(Method(declared.fget, owner), ast.copy_location(ast.Call(node, [], []), node))
        return self.bind_class_attribute(declared, owner)

    def check_history_access(self, name: str, node: ast.AST | None) -> None:
        """Reject a history variable outside lemmas and history updates."""
        declared = type(self.model)._meta.lookup(name)
        if not isinstance(declared, Declaration) or not declared._is_history:
            return
        if (self.sees_history or self.model._watches_lemma) and name in self.model._meta.variables:
            return
        message = f"{name} is a history variable, but {self.call_stack[0].__name__} depends on it here"
        hint = (
            "only lemmas and history updates may use history: update it in separate statements of the model's methods, "
            "and define a lemma outside the class and list it in `lemmas`"
        )
        raise self.error("Q507", message, node, hint)

    @staticmethod
    def bind_class_attribute(declared: Any, owner: ModelRef) -> Lowered:
        """Resolve a class attribute as if it were read from the model instance, binding methods to `owner`."""
        match declared:
            case ActionDeclaration():
                return Method(declared.body, owner)
            case Property():
                return Method(declared.predicate, owner)
            case staticmethod():
                return Method(declared.__func__, None)
            case _ if callable(declared) and not isinstance(declared, type):
                return Method(declared, owner)
        return StaticValue(declared)
