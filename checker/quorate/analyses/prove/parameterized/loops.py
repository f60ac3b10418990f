"""Loop summarization: a `for` loop that updates the state is encoded as all its iterations in parallel.

This is exact if the iterations access disjoint locations, as in `self.known[k] = ...` for each k, or if they only add
to a set. They may read that set's messages of other types, as a leader does that answers each promise.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.prove.parameterized import refusals
from quorate.analyses.prove.parameterized.values import (
    SymbolicSeq,
    SymbolicUnion,
    TaggedRecord,
    Value,
    exists,
    substitute,
    to_term,
)
from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.compiler.search_loops import assigned_slots, jump_targets
from quorate.language.types import BagType, MapType, MessageType, RecordType, SeqType, SetType, Type, UnionType
from quorate.smt.terms import or_
from quorate.smt.values import CannotEncode, Maybe

KeyPosition = tuple[Any, ...]
"""The position of a scalar in a location's keys: the key's index, then message tags and field indices."""


@dataclass(frozen=True)
class StateWrite:
    """A write to a state variable. `keys` identify the location, including the element of a set or bag. `is_set_add`
    means that the write only inserts into a set."""

    variable: int
    keys: tuple[Value, ...]
    is_set_add: bool


def find_key_positions(keys: Sequence[Value], variable: Any) -> set[KeyPosition]:
    """Return the positions in `keys` that hold exactly `variable`."""
    return {pos for i, key in enumerate(keys) for pos, part in _scalar_positions((i,), key) if part.eq(variable)}


def _scalar_positions(position: KeyPosition, value: Value) -> Iterator[tuple[KeyPosition, Any]]:
    match value:
        case TaggedRecord(tag, fields):
            yield from _scalar_positions((*position, f"kind {tag}"), fields)
        case tuple():
            for i, part in enumerate(value):
                yield from _scalar_positions((*position, i), part)
        case Maybe() | SymbolicUnion():
            return
        case _ if z3.is_ast(value):
            yield position, value


def require_order_independence(node: ir.For, outer_slots: Collection[int]) -> None:
    """Raise CannotEncode if the loop may exit early or its body assigns one of `outer_slots`."""
    if jump_targets(node):
        raise refusals.EARLY_EXIT.error()
    # The domain is evaluated before the first iteration, and assigns only the locals of the helpers that it calls.
    if assigned_slots(node.body).keys() & outer_slots:
        raise refusals.DEPENDENT_ITERATIONS.error()


def state_reads(root: Any) -> Iterator[tuple[int, list[ir.Expr]]]:
    """Yield the variable index and the key expressions of each state location that an IR fragment reads."""
    stack = [root]
    while stack:
        node = stack.pop()
        keys, inner = [], node
        is_lookup = isinstance(node, ir.Operate) and node.operator in ("contains", "count")
        if is_lookup and isinstance(node.arguments[0].type, SetType | BagType):
            inner, item = node.arguments
            keys = [item]
        while isinstance(inner, ir.Index | ir.Field):
            if isinstance(inner, ir.Field):
                inner = inner.record
                continue
            if isinstance(inner.container.type, MapType):
                keys.insert(0, inner.index)
            else:
                # Keys after a sequence index are not tracked, so only scan them for further reads.
                stack += [*keys, inner.index]
                keys = []
            inner = inner.container
        if isinstance(inner, ir.Variable):
            yield inner.index, keys
            stack += keys
        else:
            stack += child_nodes(node)


def reads_added_messages(body: Any, variable: int, writes: Sequence[StateWrite]) -> bool:
    """Return False if `writes` add only messages of types that `body` does not read from the set `variable`."""
    added = set()
    for write in writes:
        match write.keys:
            case (TaggedRecord(tag),):
                added.add(tag)
            case _:
                return True
    stack = [body]
    while stack:
        match node := stack.pop():
            case ir.Elements(_, ir.Variable(index=index), int(tag)) if index == variable and tag not in added:
                pass
            case ir.Operate(
                _,
                "contains",
                (ir.Variable(index=index), ir.Convert(UnionType() as union, message)),
            ) if index == variable and _is_other_message(union, message.type, added):
                stack.append(message)
            case ir.Variable(index=index) if index == variable:
                return True
            case _:
                stack += child_nodes(node)
    return False


def _is_other_message(union: UnionType, kind: Type, tags: Collection[int]) -> bool:
    return isinstance(kind, MessageType) and union.variant_index(kind.name) not in tags


def is_local_expr(node: ir.Expr) -> bool:
    """Return True if the expression only projects, combines or converts local variables."""
    return all(isinstance(child, ir.Local | ir.Field | ir.Make | ir.Convert) for child in walk_ir(node))


class ParallelLoopSummary:
    """The combined effect of a loop whose iterations access disjoint locations.

    `positions` gives each loop variable's position in the keys of those locations, with the tag if inside a message.
    """

    def __init__(self, variables: Sequence[Any], positions: Sequence[KeyPosition]) -> None:
        self.variables, self.positions = variables, positions

    def final_value(self, kind: Type, before: Value, iterated: Value, keys: tuple[Value, ...] = ()) -> Value:
        """Return the value after the loop, given its values `before` the loop and after one generic iteration."""
        if iterated is before:
            return before
        deepest = max(position[0] for position in self.positions)
        match kind:
            case RecordType():
                parts = zip(kind.fields.values(), before, iterated, strict=True)
                return tuple(self.final_value(part, old, new, keys) for part, old, new in parts)
            case MapType() | SetType() | BagType():
                value_type = kind.value_type if isinstance(kind, MapType) else None

                def lookup(key: Value) -> Value:
                    path = (*keys, key)
                    if len(path) <= deepest and value_type is not None:
                        return self.final_value(value_type, before(key), iterated(key), path)
                    bindings = [_scalar_at(path, position) for position in self.positions]
                    if any(part is None for part in bindings):
                        return before(key)
                    return substitute(iterated(key), list(zip(self.variables, map(to_term, bindings), strict=True)))

                return lookup
        # Every write has keys up to `deepest`, and `write_keys` follows only records and maps, so this is unchanged.
        return before


def _scalar_at(keys: tuple[Value, ...], position: KeyPosition) -> Any:
    """Return the scalar at `position`, or None if there are too few keys or a message has a different tag."""
    index, *steps = position
    if index >= len(keys):
        return None
    value = keys[index]
    for step in steps:
        if isinstance(value, SymbolicUnion):
            raise CannotEncode("unsupported key of a union type in a `for` loop")
        if isinstance(value, TaggedRecord):
            if step != f"kind {value.kind}":
                return None
            value = value.fields
        else:
            value = value[step]
    return value


def merge_set_adds(variables: Sequence[Any], kind: Type, before: Value, iterated: Value) -> Value:
    """Return a variable's value after a loop whose iterations only add to the sets in it."""
    match kind:
        case RecordType():
            parts = zip(kind.fields.values(), before, iterated, strict=True)
            return tuple(merge_set_adds(variables, part, old, new) for part, old, new in parts)
        case MapType():
            return lambda key: merge_set_adds(variables, kind.value_type, before(key), iterated(key))
        case SeqType():
            return SymbolicSeq(
                before.length, lambda i: merge_set_adds(variables, kind.element, before.at(i), iterated.at(i))
            )
        case SetType():
            return lambda item: or_(before(item), exists(variables, iterated(item)))
    # Write paths lead only through records, maps and sequences, so any other type is unchanged.
    return before


def write_keys(kind: Type, path: Sequence[Any], element: Sequence[Value]) -> tuple[Value, ...]:
    """Return the keys that identify a written location: the map keys on its path, then the set or bag `element`. They
    end at the first sequence, because sequence indices are not tracked."""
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
                raise CannotEncode(f"unsupported assignment to a part of {kind.describe()}")
    return (*keys, *element)
