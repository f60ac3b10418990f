"""The test whether a property may have another meaning, although its fingerprint is the same."""

from collections.abc import Mapping
from itertools import zip_longest
from typing import Any

from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError
from quorate.compiler import ir
from quorate.compiler.compile import compile_conditions
from quorate.compiler.ir_digest import StableDigester
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.execution.divergence.message_types import type_key
from quorate.language.linearizability import Linearizability
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.types import RecordType, Type
from quorate.language.types.python_classes import has_order


def compiles_differently(pair: InstancePair, old: Property, new: Property) -> bool:
    """Return True if the versions of a property must be compared. Raises LoadError if one does not compile."""
    if isinstance(old, Refinement | Linearizability):
        return False
    before = _compile(pair.old, old)
    after = _compile(pair.new, new)
    try:
        pair.counterparts(before, after, read_set(before.properties))
    except OtherTypesError:
        # A wider range or a further field changes the code of every reader, but not what it states.
        orders = zip_longest(_field_orders(before), _field_orders(after), fillvalue=())
        return any(new_fields[: len(old_fields)] != old_fields for old_fields, new_fields in orders)
    return _digest(pair.old, before, pair.renamed) != _digest(pair.new, after, {})


def _compile(model: Model, prop: Property) -> ir.System:
    conditions = [Property("invariant", atom) for atom in prop.conditions] if prop.is_temporal else [prop]
    return compile_conditions(model, conditions)


def _digest(model: Model, system: ir.System, renamed: Mapping[str, str]) -> str:
    digester = _VersionDigester(system, model._meta.variables)
    digester.variables = [renamed.get(name, name) for name, _ in system.variables]
    return digester.digest([prop.condition for prop in system.properties])


class _VersionDigester(StableDigester):
    """A digester that ignores the former names of nodes."""

    def _describe_object(self, value: Any) -> str:
        return self.digest(type_key(value)) if isinstance(value, Type) else super()._describe_object(value)


def _field_orders(system: ir.System) -> list[tuple[str, ...]]:
    """Return the fields of each class in the properties whose values are ordered by them."""
    kinds = (getattr(node, "type", None) for node in walk_ir(system.properties))
    records = (kind for kind in kinds if isinstance(kind, RecordType) and kind.python_class is not None)
    ordered = {kind.name: tuple(kind.fields) for kind in records if kind.is_tuple or has_order(kind.python_class)}
    return list(ordered.values())
