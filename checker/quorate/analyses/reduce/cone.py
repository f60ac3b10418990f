"""The cone of influence of a system's properties: the variables, message types and record fields they depend on.

An action that writes into the cone keeps every `require`, `within` and early `return`, and all that these read is in
the cone. Any other action changes nothing in it. The slice therefore reaches the same values of the cone as the full
model, after the same least number of steps, provided that no removed code fails.
"""

import copy
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, NamedTuple

from quorate.analyses.reduce.supported import IDENTITY_OPERATORS
from quorate.compiler import ir
from quorate.compiler.ir_walk import map_children, walk_ir
from quorate.language.types import (
    BagType,
    MapType,
    MessageType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

type Place = tuple[int, int | None]
"""The index of a variable, with the index of one message type if the variable is a set or bag of messages."""
type FieldKey = tuple[str | None, str]
"""The names of a record type and of a field. Records of one name convert into each other, so they share keys."""


class _KnownSlice(NamedTuple):
    """The remaining code of an action, and the cone after slicing it. Holding the `action` keeps its ID unique."""

    action: ir.ActionIR
    sliced: ir.ActionIR | None
    places: frozenset[Place]
    fields: frozenset[FieldKey]


type KnownSlices = dict[tuple[int, frozenset[Place], frozenset[FieldKey]], _KnownSlice]
"""Slices by the ID of their action and by the cone before them."""


class UnknownTargetError(Exception):
    """An assignment target whose path the slicer cannot follow."""


def message_types(kind: Type) -> tuple[RecordType, ...]:
    """Return the message types of a set or bag. A queue has none, because any message blocks those behind it."""
    if isinstance(kind, SetType | BagType) and isinstance(kind.element, UnionType):
        return kind.element.options
    return ()


def record_types(kind: Type) -> Iterator[RecordType]:
    return (part for part in kind.walk() if isinstance(part, RecordType))


class Cone:
    """The least fixpoint of `places` and `fields` on which a system's properties and constraints depend.

    `actions`, `properties` and `constraints` hold the remaining code, still with the types and variable indices of
    the full system. The system must pass `can_slice`.
    """

    def __init__(self, system: ir.System, known_slices: KnownSlices | None = None) -> None:
        """`known_slices` is shared by the cones of one model's properties, whose fixpoints soon take the same path."""
        self.system = system
        known_slices = {} if known_slices is None else known_slices
        self.places: set[Place] = set()
        self.fields: set[FieldKey] = set()
        self._kept_asserts: set[int] = set()
        self._slots: set[int] = set()
        size = None
        while size != (size := self._size):
            self.properties = tuple(map(self._slice_property, system.properties))
            self.constraints = tuple(map(self._slice_property, system.constraints))
            slices = [self._recall_slice(action, known_slices) for action in system.actions]
            self.actions = tuple(filter(None, slices))
            for index, _ in self.places:
                self._need_keys(system.variables[index][1])

    @property
    def _size(self) -> int:
        return len(self.places) + len(self.fields)

    def keep_inner_asserts(self) -> None:
        """Restore each `assert` that can be evaluated without enlarging the cone."""
        for action in self.system.actions:
            for site in {node.site for node in walk_ir(action) if isinstance(node, ir.Guard) and node.kind == "assert"}:
                trial = copy.copy(self)
                trial.places, trial.fields, trial._kept_asserts = set(self.places), set(self.fields), {site}
                for other in self.system.actions:
                    if any(isinstance(node, ir.Guard) and node.site == site for node in walk_ir(other)):
                        trial._slice_action(other)
                if trial._size == self._size:
                    self._kept_asserts.add(site)
        if self._kept_asserts:
            size = self._size
            self.actions = tuple(filter(None, map(self._slice_action, self.system.actions)))
            assert size == self._size, "asserts that fit the cone separately also fit it together"

    # -- statements: each method returns the remaining code, and adds what that code reads to the cone

    def _slice_property(self, prop: ir.PropertyIR) -> ir.PropertyIR:
        self._slots, count = set(), None
        while count != (count := len(self._slots)):
            condition = self._slice_value(prop.condition)
        return replace(prop, condition=condition)

    def _recall_slice(self, action: ir.ActionIR, known_slices: KnownSlices) -> ir.ActionIR | None:
        """Do what `_slice_action` does, which depends only on the action and the present cone."""
        key = id(action), frozenset(self.places), frozenset(self.fields)
        if key not in known_slices:
            sliced = self._slice_action(action)
            known_slices[key] = _KnownSlice(action, sliced, frozenset(self.places), frozenset(self.fields))
        known = known_slices[key]
        self.places |= known.places
        self.fields |= known.fields
        return known.sliced

    def _slice_action(self, action: ir.ActionIR) -> ir.ActionIR | None:
        if not self._consumes_from_cone(action) and not any(map(self._has_effect, walk_ir(action))):
            return None
        self._slots, count = set(), None
        while count != (count := len(self._slots)):
            sliced = replace(action, choices=self._slice_value(action.choices), body=self._slice_body(action.body))
        return sliced

    def _consumes_from_cone(self, action: ir.ActionIR) -> bool:
        if action.receives is None or isinstance(self.system.variables[action.receives][1], SetType):
            return False
        domain = action.choices[0].domain
        assert isinstance(domain, ir.Elements)
        return not self.places.isdisjoint(self._places_of(action.receives, domain.option))

    def _has_effect(self, node: Any) -> bool:
        """Return True if a node writes into the cone, or is an `assert` that is kept."""
        if isinstance(node, ir.Store | ir.Update):
            is_written = not self.places.isdisjoint(self._written_places(node))
            return is_written and self.fields.issuperset(self._fields_on_path(node.target))
        return isinstance(node, ir.Guard) and node.site in self._kept_asserts

    def _is_needed(self, root: Any) -> bool:
        """Return True if code has an effect, can disable the step, assigns a needed local or jumps out of itself."""
        labels = set()
        for node in walk_ir(root):
            match node:
                case ir.Block() | ir.For():
                    labels.add(node.label)
                case ir.Guard("require" | "within"):
                    return True
                case ir.Assign() if node.slot in self._slots:
                    return True
                case ir.Leave() if node.label not in labels:
                    return True
            if self._has_effect(node):
                return True
        return False

    def _slice_body(self, body: tuple[ir.Statement, ...]) -> tuple[ir.Statement, ...]:
        # Going backwards finds most needed locals in one pass.
        kept = (node for node in reversed(body) if self._is_send_marker(node) or self._is_needed(node))
        return tuple(reversed([self._slice_statement(node) for node in kept]))

    def _is_send_marker(self, node: ir.Statement) -> bool:
        return isinstance(node, ir.Branch) and node.site is not None and self.system.sites[node.site].kind == ir.SEND

    def _slice_statement(self, node: ir.Statement) -> ir.Statement:
        match node:
            case ir.Branch(condition, then, otherwise):
                then, otherwise = self._slice_body(then), self._slice_body(otherwise)
                return replace(node, condition=self._slice_value(condition), then=then, otherwise=otherwise)
            case ir.Block(_, body):
                return replace(node, body=self._slice_body(body))
            case ir.For(_, domain, body):
                self._need_order(domain)
                return replace(node, body=self._slice_body(body), domain=self._slice_value(domain))
            case ir.Store() | ir.Update():
                self._need_target(node)
        sliced: ir.Statement = map_children(node, self._slice_value)
        return sliced

    def _need_target(self, node: ir.Store | ir.Update) -> None:
        """Add all that a remaining statement writes. It may remain only because its value contains a `require`."""
        operator = node.operator if isinstance(node, ir.Update) else None
        if operator != "clear" or not self._has_effect(node):
            self.places |= self._written_places(node)
        self.fields.update(self._fields_on_path(node.target))
        if isinstance(node, ir.Update) and operator == "discard":
            self._need_identity(_message_type(node.target.type, node.arguments[0]) or node.target.type)

    # -- expressions

    def _slice_value(self, node: Any) -> Any:
        if node is None or isinstance(node, int | str | ir.Const):
            return node
        if hasattr(node, "type") and not node.type.is_scalar:
            self._need_keys(node.type)
        match node:
            case ir.Elements(_, ir.Variable(_, index), option):
                self.places |= self._places_of(index, option)
                return node
            case ir.Operate(_, "contains" | "count", (ir.Variable(kind, index) as network, message)) if (
                sought := _message_type(kind, message)
            ) is not None:
                self.places.add((index, message_types(kind).index(sought)))
                self._need_identity(sought)
                return replace(node, arguments=(network, self._slice_value(message)))
            case ir.Make(RecordType() as kind, values):
                pairs = [((kind.name, name), value) for name, value in zip(kind.fields, values, strict=True)]
                self.fields.update(key for key, value in pairs if self._is_needed(value))
                return replace(node, fields=self._slice_value(tuple(v for key, v in pairs if key in self.fields)))
            case ir.Do(_, body, result):
                return replace(node, result=self._slice_value(result), body=self._slice_body(body))
        self._need_operands(node)
        return map_children(node, self._slice_value)

    def _need_operands(self, node: Any) -> None:
        """Add the places, locals and fields that an expression reads itself, apart from its subexpressions."""
        match node:
            case ir.Variable(_, index):
                self.places |= self._places_of(index)
            case ir.Local(_, slot):
                self._slots.add(slot)
            case ir.Field(_, record, name):
                variants = record.type.options if isinstance(record.type, UnionType) else (record.type,)
                self.fields.update((variant.name, name) for variant in variants)
            case ir.Operate(_, operator, arguments) if operator in IDENTITY_OPERATORS:
                if operator != "eq" or not any(map(_is_none, arguments)):
                    for argument in arguments:
                        self._need_identity(argument.type)
            case ir.Operate(_, "len", (collection,)) if isinstance(collection.type, SetType):
                # Without a field, two elements could become one.
                self._need_identity(collection.type)
            case ir.Fold(_, kind, loops, element):
                if kind in ("min", "max"):
                    self._need_identity(element.type)
                # With a guard in the body, it matters at which element `any` and `all` stop.
                if kind in ("sum", "seq") or any(isinstance(part, ir.Guard) for part in walk_ir(node)):
                    for loop in loops:
                        self._need_order(loop.domain)

    # -- fields

    def _need_identity(self, kind: Type) -> None:
        """Add every field in a type, because its values must stay distinct."""
        self.fields.update((record.name, name) for record in record_types(kind) for name in record.fields)

    def _need_order(self, domain: ir.Domain) -> None:
        """Add the fields that determine the number and the order of a loop's iterations."""
        if not (isinstance(domain, ir.Elements) and isinstance(domain.container.type, SeqType)):
            self._need_identity(domain.type)

    def _need_keys(self, kind: Type) -> None:
        """Add the fields of all map keys in a type, and those that assign a message to its queue."""
        for part in kind.walk():
            if isinstance(part, MapType):
                self._need_identity(part.key_type)
                if isinstance(part.value_type, SeqType) and isinstance(part.value_type.element, UnionType):
                    options = part.value_type.element.options
                    self.fields.update((option.name, end) for option in options for end in ("src", "dst"))

    def _fields_on_path(self, target: ir.Target) -> Iterator[FieldKey]:
        kind = self.system.variables[target.variable][1]
        for step in target.path:
            kind = kind.of if isinstance(kind, OptionType) else kind
            match kind, step:
                case RecordType() as record, str(name):
                    yield record.name, name
                    kind = record.fields[name]
                case MapType(value_type=inner) | SeqType(element=inner), tuple():
                    kind = inner
                case _:
                    raise UnknownTargetError

    # -- places

    def _places_of(self, index: int, option: int | None = None) -> set[Place]:
        """Return the places of a variable, or only that of its message type `option`."""
        count = len(message_types(self.system.variables[index][1]))
        if not count:
            return {(index, None)}
        return {(index, position) for position in range(count) if option in (None, position)}

    def _written_places(self, node: ir.Store | ir.Update) -> set[Place]:
        target = node.target
        if isinstance(node, ir.Update) and not target.path and node.operator in ("add", "discard"):
            message = _message_type(target.type, node.arguments[0])
            if message is not None:
                return {(target.variable, message_types(target.type).index(message))}
        return self._places_of(target.variable)


def _message_type(network: Type, message: ir.Expr) -> RecordType | None:
    """Return the type of a message that is added to or looked up in a network, if it is known statically."""
    kind = message.value.type if isinstance(message, ir.Convert) else None
    return kind if isinstance(kind, MessageType) and kind in message_types(network) else None


def _is_none(value: ir.Expr) -> bool:
    if isinstance(value, ir.Convert):
        return _is_none(value.value)
    return isinstance(value, ir.Const) and value.value is None
