"""The slice of a system: a smaller system over a cone of influence, and the projection of states onto it."""

from dataclasses import replace
from typing import Any

from quorate.analyses.reduce.cone import Cone, FieldKey, KnownSlices, UnknownTargetError, message_types, record_types
from quorate.analyses.reduce.supported import can_slice
from quorate.compiler import ir
from quorate.compiler.ir_walk import map_children
from quorate.data.search_statistics import Removed
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    BagValue,
    MapType,
    MapValue,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SeqValue,
    SetType,
    SetValue,
    Type,
    UnionType,
)

REMOVED_STEP = "(a step outside the cone)"
"""The name of the empty action that represents all removed actions, whose steps must satisfy step invariants too."""


def slice_system(system: ir.System, known_slices: KnownSlices | None = None) -> ModelSlice | None:
    """Return the slice for a system's properties, or None if it removes no state or the system cannot be sliced."""
    if not can_slice(system):
        return None
    try:
        sliced = ModelSlice(Cone(system, known_slices))
    except UnknownTargetError, RecursionError:
        return None
    return sliced if sliced.removed else None


class ModelSlice:
    """A cone of influence as a system of its own. `removed` lists the parts of the state that it lacks."""

    def __init__(self, cone: Cone) -> None:
        self._cone, self._types = cone, dict[Type, Type]()
        self._indices = sorted({index for index, _ in cone.places})
        kept = (cone.system.variables[index] for index in self._indices)
        self.variables = {name: self._slice_type(kind) for name, kind in kept}
        self.removed = self._list_removed()

    @property
    def actions(self) -> tuple[ir.ActionIR, ...]:
        """The remaining actions, with the types and variable indices of the full system."""
        return self._cone.actions

    def contains(self, other: ModelSlice) -> bool:
        """Return True if this slice keeps every part of the state that another slice of the same model keeps."""
        return self._cone.places >= other._cone.places and self._stored_fields >= other._stored_fields

    @property
    def _stored_fields(self) -> set[FieldKey]:
        """The kept fields that distinguish states, unlike those of local values and those with a single value."""
        records = (record for kind in self.variables.values() for record in record_types(kind))
        return {(r.name, name) for r in records for name, kind in r.fields.items() if kind.cardinality > 1}

    def system(self) -> ir.System:
        """Return the sliced system, with renumbered variables and without the removed fields in its types."""
        cone = self._cone
        cone.keep_inner_asserts()
        actions = self._retype(cone.actions)
        checks_steps = any(prop.is_step_invariant for prop in cone.properties)
        if not actions or (checks_steps and len(actions) < len(cone.system.actions)):
            actions += (ir.ActionIR(REMOVED_STEP, (), None, (), ()),)
        return replace(
            cone.system,
            variables=tuple(self.variables.items()),
            actions=actions,
            properties=self._retype(cone.properties),
            constraints=self._retype(cone.constraints),
        )

    def project(self, state: State) -> State:
        """Return the state of the slice that corresponds to a state of the full model."""
        values = []
        for index in self._indices:
            name, kind = self._cone.system.variables[index]
            value = state[name]
            if options := message_types(kind):
                kept = {option.name for at, option in enumerate(options) if (index, at) in self._cone.places}
                values.append(self._project_elements(kind, [item for item in value if item._type.name in kept]))
            else:
                values.append(self._project_value(kind, value))
        return State(self.variables, tuple(values))

    def _list_removed(self) -> Removed:
        cone, variables, messages = self._cone, [], []
        records: dict[RecordType, None] = {}
        for index, (name, kind) in enumerate(cone.system.variables):
            if index not in self._indices:
                variables.append(name)
                continue
            parts: list[tuple[int | None, Type]] = list(enumerate(message_types(kind)))
            for position, part in parts or [(None, kind)]:
                if (index, position) in cone.places:
                    records |= dict.fromkeys(record_types(part))
                else:
                    messages.append(f"{part.name} in {name}")
        fields = (
            f"{record.name}.{name}" if record.name else name
            for record in records
            for name, kind in record.fields.items()
            if (record.name, name) not in cone.fields and kind.cardinality > 1
        )
        return Removed(tuple(variables), tuple(messages), tuple(dict.fromkeys(fields)))

    # -- types

    def _slice_type(self, kind: Type) -> Type:
        if kind not in self._types:
            fields = ((record.name, name) for record in record_types(kind) for name in record.fields)
            self._types[kind] = kind if self._cone.fields.issuperset(fields) else self._rebuild_type(kind)
        return self._types[kind]

    def _rebuild_type(self, kind: Type) -> Type:
        match kind:
            case RecordType():
                kept = [name for name in kind.fields if (kind.name, name) in self._cone.fields]
                return type(kind)(**{name: self._slice_type(kind.fields[name]) for name in kept}).with_name(kind.name)
            case UnionType():
                return UnionType(tuple(map(self._slice_type, kind.options)))
            case OptionType():
                return OptionType(self._slice_type(kind.of))
            case MapType():
                return MapType(self._slice_type(kind.key_type), self._slice_type(kind.value_type))
            case SetType():
                return SetType(self._slice_type(kind.element), capacity=kind.capacity)
            case BagType():
                return BagType(self._slice_type(kind.element), kind.capacity)
            case SeqType():
                return SeqType(self._slice_type(kind.element), kind.max_len)
        raise TypeError(kind)

    def _retype(self, node: Any) -> Any:
        if node is None or isinstance(node, int | str):
            return node
        if isinstance(node, Type):
            return self._slice_type(node)
        if not isinstance(node, ir.Const):
            node = map_children(node, self._retype)
        match node:
            case ir.Variable():
                node = replace(node, index=self._indices.index(node.index))
            case ir.Target():
                node = replace(node, variable=self._indices.index(node.variable))
            case ir.ActionIR(receives=int(network)):
                node = replace(node, receives=self._indices.index(network))
        return replace(node, type=self._slice_type(node.type)) if hasattr(node, "type") else node

    # -- values

    def _project_value(self, kind: Type, value: Any) -> Any:
        sliced = self._slice_type(kind)
        if sliced == kind or value is None:
            return value
        match kind:
            case RecordType():
                assert isinstance(sliced, RecordType)
                items = (self._project_value(kind.fields[name], value._component(name)) for name in sliced.fields)
                return RecordValue(sliced, tuple(items))
            case UnionType():
                return self._project_value(kind.options[kind.variant_index(value._type.name)], value)
            case OptionType():
                return self._project_value(kind.of, value)
            case MapType():
                return MapValue(sliced, tuple(self._project_value(kind.value_type, item) for item in value._items))
        return self._project_elements(kind, list(value))

    def _project_elements(self, kind: Type, elements: list[Any]) -> Any:
        sliced = self._slice_type(kind)
        assert isinstance(kind, SetType | BagType | SeqType)
        items = [self._project_value(kind.element, item) for item in elements]
        if isinstance(sliced, BagType):
            return BagValue(sliced, tuple(sorted(items, key=sliced.element.sort_key)))
        return SetValue(sliced, frozenset(items)) if isinstance(sliced, SetType) else SeqValue(sliced, tuple(items))
