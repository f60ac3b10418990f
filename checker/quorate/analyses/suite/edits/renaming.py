"""The test whether two versions of a model instance compile to the same system, apart from names."""

import enum
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

from quorate.analyses.suite.definitions.catalog import bound_fingerprints
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.analyses.suite.new_names import names_by_kind, with_new_names
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.compiler.fingerprint import canonical_type
from quorate.compiler.ir_digest import StableDigester
from quorate.language.linearizability import Linearizability
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.ltl import Formula
from quorate.language.refinement import Refinement
from quorate.language.types import EnumType, NetworkType, NodeType, RecordType, Type

MAX_INITIAL_STATES = 1_000
LINK_FIELDS = ("src", "dst")
"""The fields whose names have a meaning for a network."""


def declared_names(model: Model) -> object:
    """Return a value that changes with the name of any declaration, field, enum member or stored node."""
    return set(model._declared), names_by_kind(model), canonical_type(tuple(model._meta.variables.values()))


def are_equal_apart_from_names(old: Model, new: Model, names: Mapping[str, str]) -> bool:
    """Compare two instances. Actions and properties must keep their names, or have new `names`. Raises LoadError."""
    pairs = zip(_nameless_parts(old, names), _nameless_parts(new, {}), strict=True)
    return all(map(_are_equal, pairs))


def are_equal_apart_from_actions(old: Model, new: Model) -> bool:
    """Compare the declarations, the properties and the initial states of two instances. Raises LoadError."""
    pairs = zip(*(_nameless_parts(model, {}, with_actions=False) for model in (old, new)), strict=True)
    return all(map(_are_equal, pairs))


def _are_equal(parts: tuple[object, ...]) -> bool:
    return parts[0] is not None and parts[0] == parts[1]


def _nameless_parts(model: Model, names: Mapping[str, str], *, with_actions: bool = True) -> Iterator[object]:
    """Yield everything that a claim depends on, or None for a part that cannot be compared."""
    metadata = model._meta
    properties = (*metadata.model_properties(), *metadata.model_lemmas())
    # The meaning of these is not only in their conditions.
    if any(isinstance(prop, Refinement | Linearizability) for prop in properties):
        yield None
    # Fairness is compared by its source, in which a filter could name another field than the actions do.
    if any(spec.where is not None for spec in metadata.fairness):
        yield None
    yield [_operators(prop.formula, prop.conditions) for prop in properties if prop.formula is not None]
    source = StepSource.shared(model)
    yield sorted((item.digest, item.variables, [names.get(n, n) for n in item.steps]) for item in source.fairness())
    yield [with_new_names(bound.name, names) for bound in bound_fingerprints(source) if not bound.steps]
    yield [getattr(model._declared[name], "durable", None) for name in metadata.variables]
    system = compile_model(model, properties)
    # The compiler omits a branch that this instance never takes, but a claim covers the assertions in it.
    compiled = {site.span for site in system.sites if site.kind == "assert"}
    assertions = source.assertions()
    yield [item.digest for item in assertions] if len(compiled) < len(assertions) else []
    digester = _NamelessDigester(system, metadata.variables, names)
    yield digester.variables
    yield digester.digest(
        (system.actions if with_actions else (), system.properties, system.constraints, system.temporal)
    )
    states = list(islice(iter_initial_states(model), MAX_INITIAL_STATES))
    values = [[kind.sort_key(state[name]) for name, kind in system.variables] for state in states]
    yield values if len(states) < MAX_INITIAL_STATES else None


def _operators(formula: Formula, conditions: tuple[object, ...]) -> object:
    if formula.operator == "is":
        return conditions.index(formula.parts[0])
    return formula.operator, [_operators(part, conditions) for part in formula.parts]


class _NamelessDigester(StableDigester):
    """A digester that identifies variables and fields by position, and named types by their order of appearance."""

    def __init__(self, system: ir.System, declared: Mapping[str, Type], names: Mapping[str, str]) -> None:
        self._names = names
        self._numbers: dict[str | None, int] = {}
        self._stored = [kind for _, kind in system.variables]
        super().__init__(system, declared)
        self.variables = [
            self.digest((index, kind, declared[name])) for index, (name, kind) in enumerate(system.variables)
        ]

    def _describe_object(self, value: Any) -> str:
        if isinstance(value, Type):
            return self.digest((type(value).__name__, self._type_key(value)))
        return super()._describe_object(value)

    def _type_key(self, kind: Type) -> object:
        match kind:
            case NodeType():
                return self._number(kind.name), kind.n, kind.symmetric
            case RecordType():
                link = [kind.positions.get(name) for name in LINK_FIELDS]
                return self._number(kind.name), kind.parts, link
            case EnumType():
                return self._number(kind.enum.__name__), list(map(_comparable_value, kind.members))
            case NetworkType():
                return kind.key(), kind.loss
        return kind.key()

    def _number(self, name: str | None) -> int:
        return self._numbers.setdefault(name, len(self._numbers))

    def _fields(self, node: Any) -> dict[str, object]:
        fields: dict[str, Any] = super()._fields(node)
        match node:
            case ir.Const():
                del fields["source"]
            case ir.ActionIR() | ir.PropertyIR() | ir.TemporalIR():
                fields["name"] = with_new_names(node.name, self._names)
            case ir.Choice():
                del fields["name"]
            case ir.Field():
                fields["name"] = _positions(node.record.type, node.name)
            case ir.Target():
                kind = self._stored[node.variable]
                fields["path"] = [_positions(kind, step) if isinstance(step, str) else step for step in fields["path"]]
        return fields


def _comparable_value(member: enum.Enum) -> object:
    return member.value if isinstance(member, int | str) else None


def _positions(kind: Type, field: str) -> object:
    """Identify a field by its position in each record within a type."""
    positions = [part.positions.get(field) for part in kind.walk() if isinstance(part, RecordType)]
    return positions if any(position is not None for position in positions) else field
