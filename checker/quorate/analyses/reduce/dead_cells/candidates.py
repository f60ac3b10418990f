"""The places that may have dead cells, and the values to which their cells are reset."""

from collections.abc import Mapping
from typing import Any

from quorate.analyses.reduce.dead_cells.places import Place, message_types, places_read, places_written
from quorate.analyses.reduce.dead_cells.rules import Rule
from quorate.compiler import ir
from quorate.language.types import (
    BoolType,
    EnumType,
    IntType,
    MapType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

BOOL = BoolType()
NEVER = ir.Const(BOOL, False)
MAX_CELLS = 1500
"""The largest number of possible messages in a network, or of entries in a map, that is analyzed."""


def candidate_rules(system: ir.System, initial: Mapping[str, Any]) -> list[Rule]:
    """Return a rule with a false condition for each place to analyze.

    Later rules can build on earlier ones. Variables therefore precede messages, and message types are reversed, because
    a reply is usually declared after its request.
    """
    variables: list[Rule] = []
    messages: list[Rule] = []
    for index, (name, kind) in enumerate(system.variables):
        if options := message_types(kind):
            if sum(option.cardinality for option in options) <= MAX_CELLS:
                rules = [Rule(Place(index, at), option, NEVER, None, (option,)) for at, option in enumerate(options)]
                messages += reversed(rules)
        elif name in initial and not any(action.receives == index for action in system.actions):
            key, cell, value = None, kind, initial[name]
            if isinstance(kind, MapType):
                key, cell, value = kind.key_type, kind.value_type, _first_entry(value)
            slots = [key or BOOL]
            reset = reset_value(cell, value, slots)
            if reset is not None and cell.cardinality > 1 and (key is None or key.cardinality <= MAX_CELLS):
                variables.append(Rule(Place(index, None), key, NEVER, reset, tuple(slots)))
    step_invariants = tuple(prop for prop in system.properties if prop.is_step_invariant)
    places = places_written(system, system.actions) - places_read(system, step_invariants)
    return [rule for rule in (*reversed(variables), *messages) if rule.place in places]


def reset_value(kind: Type, initial: Any, slots: list[Type]) -> ir.Expr | None:
    """Return a constant that names no node, or None if the type has none. Append the types of its locals to `slots`.

    Scalars keep their `initial` value, so that a reset cell equals one that was never written.
    """
    match kind:
        case BoolType() | IntType():
            return ir.Const(kind, initial)
        case EnumType():
            return ir.Const(kind, kind.rank(initial))
        case OptionType():
            return absent(kind)
        case SetType() | SeqType():
            return ir.Display(kind, (), ir.NO_SITE)
        case RecordType():
            fields = [reset_value(field, initial._component(name), slots) for name, field in kind.fields.items()]
            return None if None in fields else ir.Make(kind, tuple(field for field in fields if field is not None))
        case MapType():
            loop = ir.Loop(len(slots), ir.AllOf(kind.key_type), (), ())
            slots.append(kind.key_type)
            entry = reset_value(kind.value_type, _first_entry(initial), slots)
            return None if entry is None else ir.Fold(kind, "map", (loop,), entry, None, ir.NO_SITE)
    return None


def absent(kind: OptionType) -> ir.Expr:
    return ir.Convert(kind, ir.Const(OptionType(NothingType()), None), ir.NO_SITE)


def _first_entry(value: Mapping[Any, Any]) -> Any:
    return next(iter(value.values()))
