"""Paths to objects, such as `self.peer[s].votes`, with symbolic keys."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal, NamedTuple, TypeAlias

from quorate.compiler import ir
from quorate.language.types import OptionType, RecordType, SeqType, Type


class Root(NamedTuple):
    """The start of a path. A "constant" is an object outside the state, and "new" is a value that is being assigned."""

    kind: Literal["variable", "local", "iterator", "constant", "new"]
    number: int


class Key(NamedTuple):
    """A subscript. Two equal keys denote the same element, unless their kind is in `VAGUE_KINDS`.

    A "constant" is the number `value`, and "from" is any position that is at least that number. An "expression"
    keeps its value while the roots in `reads` do. "from the end" wraps an expression that may be negative, and
    "earlier" wraps a loop variable in any earlier iteration. "size" stands for the length and the order of a
    collection.
    """

    kind: Literal["constant", "from", "expression", "from the end", "earlier", "any", "size"]
    value: Any = None
    reads: frozenset[Root] = frozenset()


Step: TypeAlias = str | Key
Path: TypeAlias = tuple[Any, ...]
"""A `Root`, followed by field names and keys."""

VAGUE_KINDS = ("any", "earlier", "from")
ANY = Key("any")
SIZE = Key("size")
NEW = Root("new", 0)


def local(slot: int) -> Root:
    return Root("local", slot)


def position_of(slot: int) -> Key:
    """Return the key of the element that the loop with the variable `slot` has reached."""
    return Key("expression", "position", frozenset({local(slot)}))


def key_of(value: ir.Expr) -> Key:
    match value:
        case ir.Convert(_, operand):
            return key_of(operand)
        case ir.Const(_, constant, None):
            return Key("expression") if constant is None else Key("constant", constant)
        case ir.Local(_, slot):
            return Key("expression", local(slot), frozenset({local(slot)}))
        case ir.Variable(_, index, 0):
            variable = Root("variable", index)
            return Key("expression", variable, frozenset({variable}))
        case ir.Field(_, record, name):
            return _combined(f".{name}", record)
        case ir.Index(_, container, index):
            return _combined("[]", container, index)
        case ir.Operate(_, operator, operands):
            return _combined(operator, *operands)
    return ANY


def _combined(operator: str, *operands: ir.Expr) -> Key:
    keys = tuple(map(key_of, operands))
    if ANY in keys:
        return ANY
    return Key("expression", (operator, *keys), frozenset().union(*(key.reads for key in keys)))


def step_into(owner: Type, selector: str | ir.Expr) -> Step:
    """Return the step that selects a field or an element of a value of the type `owner`."""
    if isinstance(selector, str):
        # The same tuple may be a record in one place and a sequence in another.
        is_tuple = isinstance(owner, RecordType) and owner.is_tuple
        return Key("constant", owner.positions[selector]) if is_tuple else selector  # type: ignore[attr-defined]
    key = key_of(selector)
    index = selector.value if isinstance(selector, ir.Convert) else selector
    index_type = index.type.of if isinstance(index.type, OptionType) else index.type
    may_be_negative = isinstance(owner, SeqType) and getattr(index_type, "lo", -1) < 0
    return Key("from the end", key, key.reads) if may_be_negative and key != ANY else key


def is_exact(path: Path) -> bool:
    """Return True if a path denotes a single place."""
    return not any(isinstance(step, Key) and step.kind in VAGUE_KINDS for step in path)


def map_keys(path: Path, change: Callable[[Key], Key]) -> Path:
    return tuple(change(step) if isinstance(step, Key) else step for step in path)
