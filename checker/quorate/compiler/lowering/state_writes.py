"""Lowering of what writes to the state: places, and the methods that change a collection."""

from __future__ import annotations

import ast
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import Consequence, Mistake
from quorate.compiler.diagnostics import builtin_hints
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.calls import UPDATES
from quorate.compiler.lowering.coercion import in_words, names_of
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.scope import Self
from quorate.compiler.lowering.versions import VersionLowerer
from quorate.data.errors import nearest
from quorate.language.actions import ActionDeclaration
from quorate.language.declaration_hints import variable_for
from quorate.language.properties.base import Property
from quorate.language.types import WIDE, MapType, NetworkType, OptionType, RecordType, SeqType, SetType, Type, UnionType

CHANGES = "a value that changes is a variable of the model: declare it in the class body"


class WriteLowerer(VersionLowerer):
    """Lowers what writes to the state."""

    def target(self, node: ast.expr) -> ir.Target:
        """A place in the state that may be written."""
        if self.pure:
            reads = "properties only read, and so does a helper within an expression: write x = ... of its call alone"
            raise self.mistake("Q504", "the state cannot be changed here", node, reads)
        match node:
            case ast.Attribute(ast.Name() as name, attribute) if isinstance(self.scope.names.get(name.id), Self):
                if attribute not in self.model.variables:
                    self.lower(node)  # names the mistake if there is no such thing at all
                    raise self.not_a_variable(attribute, node)
                index = self.shared.variables.index(attribute)
                value = self.as_value(self.lower(node), node)
                return ir.Target(value.type, index, ())
            case ast.Attribute(owner, attribute):
                below = self.target(owner)
                if not isinstance(below.type, RecordType):
                    cure = "store the record as a whole" if isinstance(below.type, OptionType) else None
                    raise self.mistake("Q204", f"{below.type.describe()} has no field {attribute}", node, cure)
                if attribute not in below.type.fields:
                    near = nearest(attribute, below.type.fields)
                    raise self.mistake("Q204", f"{below.type.describe()} has no field {attribute}", node, near)
                return ir.Target(below.type.fields[attribute], below.variable, (*below.path, attribute))
            case ast.Subscript(owner, index) if not isinstance(index, ast.Slice):
                below = self.target(owner)
                match below.type:
                    case MapType(key_type=key_type, value_type=kind):
                        key = self.convert(self.value(index, key_type), key_type, index, "key")
                        step = (key, self.site("key", node))
                    case SeqType(element=kind):
                        step = (self.convert(self.value(index), WIDE, index, "none"), self.site("index", node))
                    case _:
                        raise self.mistake("Q308", f"{in_words(below.type)} has no elements in brackets", node)
                return ir.Target(kind, below.variable, (*below.path, step))
        root = next((one.id for one in ast.walk(node) if isinstance(one, ast.Name)), "")
        if root in self.scope.poisoned:
            raise Consequence("Q503", f"{root} has no value because of the mistake above", self.span(node))
        if root and root not in self.scope.names and root not in self.scope.function.own:
            raise self.mistake("Q503", f"{root} of the module never changes", node, CHANGES)
        hint = "values are snapshots; write to self.variable[...]"
        raise self.mistake("Q503", "only places in the state can be changed", node, hint)

    def not_a_variable(self, name: str, node: ast.AST) -> Mistake:
        """The mistake of writing an attribute of the model that is no state variable."""
        if name in self.model.parameters():
            cure = "a value that changes is a state variable: declare it as Int(lo, hi, init=...)"
            return self.mistake("Q501", f"{name} is a parameter, which never changes", node, cure)
        if name in self.model.types:
            what = f"{name} names a type, and has no value that could change"
            return self.mistake("Q502", what, node, f"give it init=... to make {name} a state variable")
        declared = type(self.model).lookup(name)
        is_method = isinstance(declared, ActionDeclaration | Property | FunctionType)
        near = nearest(name, self.model.variables) if is_method else None
        cure = near or f"declare it as one: {name} = {variable_for(declared)}"
        return self.mistake("Q502", f"{name} is not a state variable", node, cure)

    def is_on_condition(self, node: ast.expr) -> bool:
        """True if a place, or one on the way to it, may hold None, or a record of several types."""
        while isinstance(node, ast.Attribute | ast.Subscript):
            lowered = self.lower(node)
            if not isinstance(lowered, ir.Expr):
                return False
            if isinstance(lowered.type, OptionType | UnionType):
                return True
            node = node.value
        return False

    def assign_within(self, target: ast.Attribute, value: ir.Expr, before: list[ir.Statement]) -> list[ir.Statement]:
        """Set a field of a record that may be None, or of several types: it is made anew, and stored as a whole."""
        owner = target.value
        record = self.value(owner)
        if isinstance(record.type, OptionType):
            record = ir.Convert(record.type.of, record, self.site("none", target))
        held: list[ir.Assign] = []
        record, value = self.held(record, held), self.held(value, held)
        before += held
        whole = self.with_field(record, target.attr, value, target)
        if isinstance(owner, ast.Attribute) and self.is_on_condition(owner.value):
            return self.assign_within(owner, whole, before)
        place = self.target(owner)
        return [*before, ir.Store(place, self.convert(whole, place.type, target))]

    def update(self, node: ast.Call, function: ast.Attribute) -> list[ir.Statement]:
        """A method that changes a collection of the state."""
        name = function.attr
        whole = self.as_value(self.lower(function.value), function.value)
        if isinstance(function.value, ast.Name):
            raise self.local_change(function.value, name, node, whole.type)
        if node.keywords and builtin_hints.of_method(whole.type, name, "", ""):
            raise self.no_method(function, whole.type, node)
        arguments = self.positional(node)
        network = self.network_of(whole)
        if network is not None:
            return self.network_update(name, network, node, function.value)
        if isinstance(whole.type, SeqType) and (several := desugar.moved(function.value, name, arguments, node)):
            return list(self.body(several))
        within = isinstance(function.value, ast.Attribute) and self.is_on_condition(function.value.value)
        kind: Any = whole.type if within else self.target(function.value).type
        if (within or isinstance(kind, OptionType)) and len(arguments) == 1:
            changed = desugar.changed(function.value, name, arguments[0], node)
            inside = kind.of if isinstance(kind, OptionType) else kind
            if changed is not None and isinstance(inside, SetType | SeqType):
                given = self.convert(self.value(changed), kind, node, "capacity")
                if isinstance(function.value, ast.Attribute) and within:
                    return self.assign_within(function.value, given, [])
                return [ir.Store(self.target(function.value), given)]
        place = self.target(function.value)
        if name not in UPDATES or not isinstance(place.type, UPDATES[name]):
            raise self.no_method(function, place.type, node)
        kind = place.type
        wanted = {"add": 1, "discard": 1, "append": 1, "extend": 1, "clear": 0}.get(name)
        if len(arguments) != wanted and not (name == "pop" and len(arguments) <= 1):
            raise self.mistake("Q210", f"{name} takes {wanted} argument{'s' * (wanted != 1)}", node)
        if name == "extend":
            more = self.value(arguments[0], kind)
            if not isinstance(more.type, SeqType):
                raise self.mistake("Q301", f"this is {self.words(more)}, not a sequence", arguments[0])
            return [ir.Store(place, self.convert(self.concatenated(whole, more, node), kind, node))]
        if name == "pop":
            position = self.value(arguments[0]) if arguments else ir.Const(WIDE, -1)
            return [ir.Update(place, "pop", (self.convert(position, WIDE, node),), self.site("index", node))]
        if name == "discard":
            return self.discard(place, whole, self.value(arguments[0], kind.element), node)
        parts = tuple(self.converted(argument, kind.element) for argument in arguments)
        return [ir.Update(place, name, parts, self.site("capacity", node))]

    def local_change(self, local: ast.Name, method: str, node: ast.Call, kind: Type) -> Mistake:
        """The mistake of changing a local name in place, with the expression that makes the new value."""
        if local.id not in self.scope.names:
            return self.mistake("Q503", f"{local.id} of the module never changes", local, CHANGES)
        parts = {
            "append": f"[{ast.unparse(node.args[0])}]" if node.args else "[x]",
            "add": f"{{{ast.unparse(node.args[0])}}}" if node.args else "{x}",
        }
        operator = "|" if isinstance(kind, SetType) else "+"
        cure = f"write {local.id} = {local.id} {operator} {parts.get(method, '...')}; or self... to change the state"
        return self.mistake("Q503", f"{local.id} is a value, and is not changed", local, cure)

    def discard(self, place: ir.Target, whole: ir.Expr, item: ir.Expr, node: ast.Call) -> list[ir.Statement]:
        """Take an element out; one that the collection can never hold is not in it."""
        element = self.element_type(whole.type, node)
        before: list[ir.Assign] = []
        if not self.always_fits(item.type, element):
            item = self.held(item, before)
        update = ir.Update(place, "discard", (self.convert(item, element, node),), self.site("capacity", node))
        if self.always_fits(item.type, element):
            return [update]
        return [*before, ir.Branch(self.contains(whole, item, node), (update,), ())]

    def network_update(self, name: str, kind: NetworkType, node: ast.Call, network: ast.expr) -> list[ir.Statement]:
        if name not in ("send", "discard"):
            raise self.mistake("Q212", f"a network has no method {name}", node, "it has send and discard")
        place = self.target(network)
        if len(node.args) != 1 or node.keywords:
            raise self.mistake("Q210", f"{name} takes one message", node)
        if kind.form == "fifo":
            return self.queue_send(name, place, kind, node)
        if name == "discard":
            contents = self.as_value(self.lower(network), network)
            return self.discard(place, contents, self.value(node.args[0], kind.union), node)
        message = self.converted(node.args[0], kind.union)
        return [ir.Update(place, "add", (message,), self.site("capacity", node))]

    def queue_send(self, name: str, place: ir.Target, kind: Any, node: ast.Call) -> list[ir.Statement]:
        if name != "send":
            raise self.mistake("Q212", "a message is taken out of a queue only by receiving it", node)
        bare = self.value(node.args[0])
        slot = self.slot(bare.type)
        message = ir.Local(bare.type, slot)
        if isinstance(bare.type, UnionType):
            # a record of another type fits into no queue: it is a fault of the last one
            carried = [one for one in bare.type.options if one.name in names_of(kind.union)]
            if not carried:
                what = f"this is {self.words(bare)}, which the network does not carry"
                raise self.mistake("Q301", what, node.args[0])
            *others, last = carried
            sent = self.put_into_queue(ir.Convert(last, message, self.site("range", node)), place, kind, node)
            for one in reversed(others):
                here = self.put_into_queue(ir.Convert(one, message, self.site("range", node)), place, kind, node)
                sent = ir.Branch(has_type(message, one), (here,), (sent,))
            return [ir.Assign(slot, bare), sent]
        if not isinstance(bare.type, RecordType):
            raise self.mistake("Q301", "a message made here is wanted", node.args[0])
        return [ir.Assign(slot, bare), self.put_into_queue(message, place, kind, node)]

    def put_into_queue(self, message: ir.Expr, place: ir.Target, kind: NetworkType, node: ast.Call) -> ir.Statement:
        """Send a message of a known type on its link."""
        record, contents = message.type, kind.contents
        assert isinstance(record, RecordType)
        assert isinstance(contents, MapType)
        ends = tuple(ir.Field(record.fields[end], message, end) for end in ("src", "dst"))
        link = self.convert(ir.Make(kind.link_type(record), ends), contents.key_type, node)
        queue = ir.Target(contents.value_type, place.variable, ((link, self.site("key", node)),))
        return ir.Update(queue, "append", (self.convert(message, kind.union, node),), self.site("capacity", node))
