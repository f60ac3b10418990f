"""A `for` loop that changes the state, read as one step in which all turns happen at once.

That is what the loop does if each turn reads and writes places of its own: `self.known[k] = ...` for each k. Or if the
turns do nothing but add to a set.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.prove.parameterized.values import AnySequence, OneOf, SentMessage, Value, exists, replaced, term
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, parts
from quorate.language.types import BagType, MapType, RecordType, SeqType, SetType, Type
from quorate.smt.terms import or_
from quorate.smt.values import CannotEncode, Maybe

Spot = tuple[Any, ...]
"""Where in the keys that lead to a place something stands: the number of the key, the kind of a message, the numbers of
the fields."""


@dataclass(frozen=True)
class Write:
    """A change of a place in the state: the keys that lead there, and for one element of a set or bag the element.
    `adds` says that it only puts an element into a set."""

    variable: int
    keys: tuple[Value, ...]
    adds: bool


def spots(keys: Sequence[Value], sought: Any) -> set[Spot]:
    """Where in some keys a variable stands by itself."""
    return {spot for number, key in enumerate(keys) for spot, part in _scalars((number,), key) if part.eq(sought)}


def _scalars(spot: Spot, value: Value) -> Iterator[tuple[Spot, Any]]:
    match value:
        case SentMessage(kind, fields):
            yield from _scalars((*spot, f"kind {kind}"), fields)
        case tuple():
            for number, part in enumerate(value):
                yield from _scalars((*spot, number), part)
        case Maybe() | OneOf():
            return
        case _ if z3.is_ast(value):
            yield spot, value


def refuse_order(node: ir.For, given: Mapping[int, Any]) -> None:
    """Refuse a loop in which it matters which turn comes first. `given` are the locals that have a value already."""
    inside = list(nodes(node.body))
    labels = {node.label, *(one.label for one in inside if isinstance(one, ir.Block | ir.For))}
    if any(isinstance(one, ir.Leave) and one.label not in labels for one in inside):
        raise CannotEncode("a `for` loop that may end early")
    if any(isinstance(one, ir.Assign) and one.slot in given for one in inside):
        raise CannotEncode("a `for` loop in which one turn builds on another")


def accesses(part: Any) -> Iterator[tuple[int, list[ir.Expr]]]:
    """The places of the state that a part of the IR reads: the variable, and the keys that lead there."""
    todo = [part]
    while todo:
        one = todo.pop()
        keys, inner = [], one
        is_lookup = isinstance(one, ir.Operate) and one.operator in ("contains", "count")
        if is_lookup and isinstance(one.arguments[0].type, SetType | BagType):
            inner, item = one.arguments
            keys = [item]
        while isinstance(inner, ir.Index | ir.Field):
            if isinstance(inner, ir.Field):
                inner = inner.record
                continue
            if isinstance(inner.container.type, MapType):
                keys.insert(0, inner.index)
            else:
                # what comes behind a place in a sequence leads nowhere else
                todo += [*keys, inner.index]
                keys = []
            inner = inner.container
        if isinstance(inner, ir.Variable):
            yield inner.index, keys
            todo += keys
        else:
            todo += parts(one)


def is_plain(node: ir.Expr) -> bool:
    """Whether an expression only puts together what locals hold."""
    return all(isinstance(one, ir.Local | ir.Field | ir.Make | ir.Convert) for one in nodes(node))


class AllTurns:
    """What a variable of the state is after all turns of a loop, if each has places of its own.

    `own` says for each variable of the turn where in the keys of a place it stands; for places whose last key is a
    message, by the kind of the message.
    """

    def __init__(self, variables: Sequence[Any], own: Sequence[Spot]) -> None:
        self.variables, self.own = variables, own

    def after(self, kind: Type, before: Value, turn: Value, keys: tuple[Value, ...] = ()) -> Value:
        """The value after all turns, from that before the loop and that after one turn alone."""
        if turn is before:
            return before
        deepest = max(spot[0] for spot in self.own)
        match kind:
            case RecordType():
                parts = zip(kind.fields.values(), before, turn, strict=True)
                return tuple(self.after(part, old, new, keys) for part, old, new in parts)
            case MapType() | SetType() | BagType():
                within = kind.value_type if isinstance(kind, MapType) else None

                def at(key: Value) -> Value:
                    path = (*keys, key)
                    if len(path) <= deepest and within is not None:
                        return self.after(within, before(key), turn(key), path)
                    found = [_part(path, spot) for spot in self.own]
                    if any(part is None for part in found):
                        return before(key)
                    return replaced(turn(key), list(zip(self.variables, map(term, found), strict=True)))

                return at
        # Every write has keys up to `deepest`, and `write_keys` follows only records and maps: no turn writes here.
        return before


def _part(keys: tuple[Value, ...], spot: Spot) -> Any:
    """What stands at a spot; None if there is a message of another kind."""
    number, *inside = spot
    if number >= len(keys):
        return None
    value = keys[number]
    for step in inside:
        if isinstance(value, OneOf):
            raise CannotEncode("a key of one type or of another")
        if isinstance(value, SentMessage):
            if step != f"kind {value.kind}":
                return None
            value = value.fields
        else:
            value = value[step]
    return value


def gathered(variables: Sequence[Any], kind: Type, before: Value, turn: Value) -> Value:
    """A variable to whose sets the turns of a loop only add."""
    match kind:
        case RecordType():
            parts = zip(kind.fields.values(), before, turn, strict=True)
            return tuple(gathered(variables, part, old, new) for part, old, new in parts)
        case MapType():
            return lambda key: gathered(variables, kind.value_type, before(key), turn(key))
        case SeqType():
            return AnySequence(before.length, lambda at: gathered(variables, kind.element, before.at(at), turn.at(at)))
        case SetType():
            return lambda item: or_(before(item), exists(variables, turn(item)))
    # A written path leads only through records, maps and sequences, so no turn adds to a set in any other type.
    return before


def write_keys(kind: Type, path: Sequence[Any], element: Sequence[Value]) -> tuple[Value, ...]:
    """Return the keys that identify a written place: the map keys on its path, then the set or bag `element`.

    They end at the first sequence, whose positions are not tracked.
    """
    keys = []
    for step in path:
        match kind:
            case RecordType():
                kind = kind.fields[step]
            case MapType():
                keys.append(step[0])
                kind = kind.value_type
            case SeqType():
                return tuple(keys)
            case _:
                raise CannotEncode(f"a write into a part of {kind.describe()}")
    return (*keys, *element)
