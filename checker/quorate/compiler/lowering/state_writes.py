"""Lowering of writes to the state: assignment targets, mutating collection methods and network operations."""

from __future__ import annotations

import ast
from types import FunctionType
from typing import Any

from quorate.compiler import builtin_hints, ir
from quorate.compiler.compile_error import CascadingError, CompileError
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.calls import MUTATING_METHODS
from quorate.compiler.lowering.coercion import describe_type, non_optional, record_names
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.scope import ModelRef
from quorate.compiler.lowering.versions import VersionLowerer
from quorate.data.errors import did_you_mean
from quorate.language.actions import ActionDeclaration
from quorate.language.declaration_hints import suggest_declaration
from quorate.language.properties.base import Property
from quorate.language.types import (
    WIDE_INT,
    MapType,
    NetworkType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

DECLARE_VARIABLE_HINT = "declare a state variable in the class body instead"


class WriteLowerer(VersionLowerer):
    def lower_target(self, node: ast.expr) -> ir.Target:
        """Lower an assignment target to a state variable and a path of fields, keys and indices into it."""
        if self.pure:
            advice = "properties and helpers inside expressions are read-only; in an action, write x = self.helper()"
            raise self.error("Q504", "the state cannot be changed here", node, advice)
        match node:
            case ast.Attribute(ast.Name() as name, attribute) if isinstance(self.scope.names.get(name.id), ModelRef):
                if attribute not in self.model._meta.variables:
                    self.lower(node)  # Raises a more specific error if the attribute does not exist.
                    raise self.not_a_variable_error(attribute, node)
                idx = self.shared.variables.index(attribute)
                value = self.as_value(self.lower(node), node)
                return ir.Target(value.type, idx, ())
            case ast.Attribute(owner, attribute):
                parent = self.lower_target(owner)
                if not isinstance(parent.type, RecordType):
                    fix = "store the record as a whole" if isinstance(parent.type, OptionType) else None
                    raise self.error("Q204", f"{parent.type.describe()} has no field {attribute}", node, fix)
                if attribute not in parent.type.fields:
                    suggestion = did_you_mean(attribute, parent.type.fields)
                    raise self.error("Q204", f"{parent.type.describe()} has no field {attribute}", node, suggestion)
                return ir.Target(parent.type.fields[attribute], parent.variable, (*parent.path, attribute))
            case ast.Subscript(owner, idx) if not isinstance(idx, ast.Slice):
                parent = self.lower_target(owner)
                match parent.type:
                    case MapType(key_type=key_type, value_type=kind):
                        key = self.convert(self.lower_value(idx, key_type), key_type, idx, "key")
                        step = (key, self.new_site("key", node))
                    case SeqType(element=kind):
                        step = (
                            self.convert(self.lower_value(idx), WIDE_INT, idx, "none"),
                            self.new_site("index", node),
                        )
                    case _:
                        raise self.error("Q308", f"{describe_type(parent.type)} cannot be indexed", node)
                return ir.Target(kind, parent.variable, (*parent.path, step))
        root = next((part.id for part in ast.walk(node) if isinstance(part, ast.Name)), "")
        if root in self.scope.poisoned:
            raise CascadingError("Q503", f"{root} has no value because of an earlier error", self.span(node))
        if root and root not in self.scope.names and root not in self.scope.function.local_names:
            raise self.error("Q503", f"the module-level {root} is read-only", node, DECLARE_VARIABLE_HINT)
        hint = "locals are copies: write to self.variable[...]"
        raise self.error("Q503", "only state variables can be modified in place", node, hint)

    def not_a_variable_error(self, name: str, node: ast.AST) -> CompileError:
        """Return the compile error for writing to a model attribute that is not a state variable."""
        if name in self.model._meta.parameters():
            hint = "make it a state variable: declare it as Int(lo, hi, init=...)"
            return self.error("Q501", f"{name} is a parameter and cannot be assigned", node, hint)
        if name in self.model._meta.types:
            message = f"{name} is a type, not a state variable"
            return self.error("Q502", message, node, f"give it init=... to make {name} a state variable")
        declared = type(self.model)._meta.lookup(name)
        is_method = isinstance(declared, ActionDeclaration | Property | FunctionType)
        suggestion = did_you_mean(name, self.model._meta.variables) if is_method else None
        hint = suggestion or f"declare it as one: {name} = {suggest_declaration(declared)}"
        return self.error("Q502", f"{name} is not a state variable", node, hint)

    def has_variant_on_path(self, node: ast.expr) -> bool:
        """Return True if an access path, or any prefix of it, has an optional or union type."""
        while isinstance(node, ast.Attribute | ast.Subscript):
            lowered = self.lower(node)
            if not isinstance(lowered, ir.Expr):
                return False
            if isinstance(lowered.type, OptionType | UnionType):
                return True
            node = node.value
        return False

    def set_variant_field(self, target: ast.Attribute, value: ir.Expr, setup: list[ir.Statement]) -> list[ir.Statement]:
        """Assign to a field of an optional or union-typed record by rebuilding and storing the whole record."""
        owner = target.value
        record = self.lower_value(owner)
        if isinstance(record.type, OptionType):
            record = ir.Convert(record.type.of, record, self.new_site("none", target))
        temps: list[ir.Assign] = []
        record, value = self.hoist(record, temps), self.hoist(value, temps)
        setup += temps
        updated = self.replace_field(record, target.attr, value, target)
        if isinstance(owner, ast.Attribute) and self.has_variant_on_path(owner.value):
            return self.set_variant_field(owner, updated, setup)
        lvalue = self.lower_target(owner)
        return [*setup, ir.Store(lvalue, self.convert(updated, lvalue.type, target))]

    def lower_mutating_call(self, node: ast.Call, function: ast.Attribute) -> list[ir.Statement]:
        """Lower a method call that mutates a collection or network in the state."""
        name = function.attr
        owner = self.as_value(self.lower(function.value), function.value)
        if isinstance(function.value, ast.Name):
            raise self.local_mutation_error(function.value, name, node, owner.type)
        if node.keywords and builtin_hints.hint_for_method(owner.type, name, "", ""):
            raise self.unknown_method_error(function, owner.type, node)
        arguments = self.positional_args(node)
        network = self.network_type(owner)
        if network is not None:
            return self.lower_network_call(name, network, node, function.value)
        if isinstance(owner.type, SeqType) and (
            stmts := desugar.expand_insert_or_remove(function.value, name, arguments, node)
        ):
            return list(self.lower_block(stmts))
        in_variant = isinstance(function.value, ast.Attribute) and self.has_variant_on_path(function.value.value)
        kind: Any = owner.type if in_variant else self.lower_target(function.value).type
        if (in_variant or isinstance(kind, OptionType)) and len(arguments) == 1:
            updated = desugar.mutation_as_operator(function.value, name, arguments[0], node)
            inner = non_optional(kind)
            if updated is not None and isinstance(inner, SetType | SeqType):
                stored = self.convert(self.lower_value(updated), kind, node, "capacity")
                if isinstance(function.value, ast.Attribute) and in_variant:
                    return self.set_variant_field(function.value, stored, [])
                return [ir.Store(self.lower_target(function.value), stored)]
        lvalue = self.lower_target(function.value)
        if name not in MUTATING_METHODS or not isinstance(lvalue.type, MUTATING_METHODS[name]):
            raise self.unknown_method_error(function, lvalue.type, node)
        kind = lvalue.type
        arity = {"add": 1, "discard": 1, "append": 1, "extend": 1, "clear": 0}.get(name)
        if len(arguments) != arity and not (name == "pop" and len(arguments) <= 1):
            raise self.error("Q210", f"{name} takes {arity} argument{'s' * (arity != 1)}", node)
        if name == "extend":
            suffix = self.lower_value(arguments[0], kind)
            if not isinstance(suffix.type, SeqType):
                raise self.error("Q301", f"expected a sequence, got {self.describe(suffix)}", arguments[0])
            return [ir.Store(lvalue, self.convert(self.concatenate(owner, suffix, node), kind, node))]
        if name == "pop":
            position = self.lower_value(arguments[0]) if arguments else ir.Const(WIDE_INT, -1)
            return [ir.Update(lvalue, "pop", (self.convert(position, WIDE_INT, node),), self.new_site("index", node))]
        if name == "discard":
            return self.lower_discard(lvalue, owner, self.lower_value(arguments[0], kind.element), node)
        parts = tuple(self.lower_as(argument, kind.element) for argument in arguments)
        return [ir.Update(lvalue, name, parts, self.new_site("capacity", node))]

    def local_mutation_error(self, local: ast.Name, method: str, node: ast.Call, kind: Type) -> CompileError:
        """Return the compile error for mutating a local in place, with a hint to reassign it instead."""
        if local.id not in self.scope.names:
            return self.error("Q503", f"the module-level {local.id} is read-only", local, DECLARE_VARIABLE_HINT)
        operands = {
            "append": f"[{ast.unparse(node.args[0])}]" if node.args else "[x]",
            "add": f"{{{ast.unparse(node.args[0])}}}" if node.args else "{x}",
        }
        operator = "|" if isinstance(kind, SetType) else "+"
        hint = (
            f"write {local.id} = {local.id} {operator} {operands.get(method, '...')}, or modify the state through self"
        )
        return self.error("Q503", f"{local.id} is a local and cannot be modified in place", local, hint)

    def lower_discard(self, lvalue: ir.Target, container: ir.Expr, item: ir.Expr, node: ast.Call) -> list[ir.Statement]:
        """Lower `discard(item)`. An item outside the element type is ignored instead of causing a runtime error."""
        element = self.element_type(container.type, node)
        prelude: list[ir.Assign] = []
        if not self.is_subtype(item.type, element):
            item = self.hoist(item, prelude)
        update = ir.Update(lvalue, "discard", (self.convert(item, element, node),), self.new_site("capacity", node))
        if self.is_subtype(item.type, element):
            return [update]
        return [*prelude, ir.Branch(self.contains(container, item, node), (update,), ())]

    def lower_network_call(self, name: str, kind: NetworkType, node: ast.Call, network: ast.expr) -> list[ir.Statement]:
        if name not in ("send", "discard"):
            raise self.error("Q212", f"a network has no method {name}", node, "use send or discard")
        lvalue = self.lower_target(network)
        if len(node.args) != 1 or node.keywords:
            raise self.error("Q210", f"{name} takes one message", node)
        if kind.form == "fifo":
            return self.lower_fifo_send(name, lvalue, kind, node)
        if name == "discard":
            contents = self.as_value(self.lower(network), network)
            return self.lower_discard(lvalue, contents, self.lower_value(node.args[0], kind.union), node)
        message = self.lower_as(node.args[0], kind.union)
        return [ir.Update(lvalue, "add", (message,), self.new_site("capacity", node))]

    def lower_fifo_send(self, name: str, lvalue: ir.Target, kind: Any, node: ast.Call) -> list[ir.Statement]:
        if name != "send":
            raise self.error("Q212", "a message leaves a FIFO network only by being received", node)
        value = self.lower_value(node.args[0])
        slot = self.new_slot(value.type)
        message = ir.Local(value.type, slot)
        if isinstance(value.type, UnionType):
            # A type that the network does not carry fails the conversion to the last carried type.
            carried = [option for option in value.type.options if option.name in record_names(kind.union)]
            if not carried:
                problem = f"this is {self.describe(value)}, which the network does not carry"
                raise self.error("Q301", problem, node.args[0])
            *others, last = carried
            sent = self.enqueue(ir.Convert(last, message, self.new_site("range", node)), lvalue, kind, node)
            for option in reversed(others):
                enqueue = self.enqueue(ir.Convert(option, message, self.new_site("range", node)), lvalue, kind, node)
                sent = ir.Branch(has_type(message, option), (enqueue,), (sent,))
            return [ir.Assign(slot, value), sent]
        if not isinstance(value.type, RecordType):
            raise self.error("Q301", f"expected a message, got {self.describe(value)}", node.args[0])
        return [ir.Assign(slot, value), self.enqueue(message, lvalue, kind, node)]

    def enqueue(self, message: ir.Expr, lvalue: ir.Target, kind: NetworkType, node: ast.Call) -> ir.Statement:
        """Append a message of a single record type to the queue of its (src, dst) link."""
        record, contents = message.type, kind.contents
        assert isinstance(record, RecordType)
        assert isinstance(contents, MapType)
        ends = tuple(ir.Field(record.fields[end], message, end) for end in ("src", "dst"))
        link = self.convert(ir.Make(kind.link_type(record), ends), contents.key_type, node)
        queue = ir.Target(contents.value_type, lvalue.variable, ((link, self.new_site("key", node)),))
        return ir.Update(queue, "append", (self.convert(message, kind.union, node),), self.new_site("capacity", node))
