"""Paths to objects, such as `self.peer[s].votes`, with symbolic keys."""

from collections.abc import Callable
from typing import Any, Literal, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir import MAX_SEQ_LENGTH
from quorate.language.types import OptionType, RecordType, SeqType, Type


class Root(NamedTuple):
    """The start of a path. A "constant" is an object outside the state, and "new" is a value that is being assigned.

    A path from "former" is the place in a variable that an object has left during the step.
    """

    kind: Literal["variable", "former", "local", "iterator", "constant", "new"]
    number: int
    made_by: int | None = None
    """The site of a comprehension, for the object that this root held in one of its iterations."""


class PathKey(NamedTuple):
    """A subscript. Two equal keys denote the same element, unless their kind is in `VAGUE_KINDS`.

    A "constant" is the number `value`, and an "expression" keeps its value while the roots in `reads` do. "from the
    end" wraps an expression that may be negative. "from" and "before" wrap the bound of a slice, and "earlier" a loop
    variable in any earlier iteration. "size" stands for the length and the order of a collection.
    """

    kind: Literal["constant", "from", "before", "expression", "from the end", "earlier", "any", "size"]
    value: Any = None
    reads: frozenset[Root] = frozenset()


type Step = str | PathKey
type Path = tuple[Any, ...]
"""A `Root`, followed by field names and keys."""

VAGUE_KINDS = ("any", "earlier", "from", "before")
ANY = PathKey("any")
SIZE = PathKey("size")
NEW = Root("new", 0)


def local(slot: int) -> Root:
    return Root("local", slot)


def position_of(slot: int) -> PathKey:
    """Return the key of the element that the loop with the variable `slot` has reached."""
    return PathKey("expression", "position", frozenset({local(slot)}))


def key_of(value: ir.Expr) -> PathKey:
    match value:
        case ir.Convert(_, operand):
            return key_of(operand)
        case ir.Const(_, constant, None):
            return PathKey("expression") if constant is None else PathKey("constant", constant)
        case ir.Local(_, slot):
            return PathKey("expression", local(slot), frozenset({local(slot)}))
        case ir.Variable(_, index, 0):
            variable = Root("variable", index)
            return PathKey("expression", variable, frozenset({variable}))
        case ir.Field(_, record, name):
            return _combined(f".{name}", record)
        case ir.Index(_, container, index):
            return _combined("[]", container, index)
        case ir.Operate(_, operator, operands):
            return _combined(operator, *operands)
    return ANY


def _combined(operator: str, *operands: ir.Expr) -> PathKey:
    keys = tuple(map(key_of, operands))
    if ANY in keys:
        return ANY
    return PathKey("expression", (operator, *keys), frozenset().union(*(key.reads for key in keys)))


def step_into(owner: Type, selector: str | ir.Expr) -> Step:
    """Return the step that selects a field or an element of a value of the type `owner`."""
    if isinstance(selector, str):
        # The same tuple may be a record in one place and a sequence in another.
        is_tuple = isinstance(owner, RecordType) and owner.is_tuple
        return PathKey("constant", owner.positions[selector]) if is_tuple else selector  # type: ignore[attr-defined]
    index = selector
    while isinstance(index, ir.Convert):
        index = index.value
    match owner, index:
        case SeqType(), ir.Choose(_, _, position, otherwise) if key_of(otherwise) == PathKey(
            "constant", MAX_SEQ_LENGTH
        ):
            # Unpacking a sequence of the wrong length fails at this index.
            return step_into(owner, position)
    key = key_of(selector)
    index_type = index.type.of if isinstance(index.type, OptionType) else index.type
    may_be_negative = isinstance(owner, SeqType) and getattr(index_type, "lo", -1) < 0
    return PathKey("from the end", key, key.reads) if may_be_negative and key != ANY else key


def excluded_keys(container: ir.Expr) -> list[PathKey]:
    """Return keys that no element of a collection has, as in `set(N) - {n}` and `[k for k in N if k != n]`."""
    match container:
        case ir.Convert(_, operand) | ir.Do(_, (), operand):
            return excluded_keys(operand)
        case ir.Operate(_, "difference", (_, ir.Display(_, items) | ir.Convert(_, ir.Display(_, items)))):
            return list(map(key_of, items))
        case ir.Fold(_, "seq" | "set", (ir.Loop(slot, _, (), conditions),), ir.Local() as item) if item.slot == slot:
            pairs = [{key_of(left), key_of(right)} for left, right in filter(None, map(_unequal_operands, conditions))]
            keys = [key for pair in pairs if key_of(item) in pair for key in pair]
            return [key for key in keys if local(slot) not in key.reads]
    return []


def _unequal_operands(condition: ir.Expr) -> tuple[ir.Expr, ir.Expr] | None:
    match condition:
        case ir.Operate(_, "not", (ir.Operate(_, "eq", (left, right)),)):
            return left, right
    return None


def slice_keys(value: ir.Slice) -> PathKey:
    """Return a key for the positions that a slice may select."""
    kind: Literal["from", "before"] = "before" if value.start is None else "from"
    bound = value.stop if value.start is None else value.start
    position = ANY if bound is None else step_into(value.sequence.type, bound)
    return PathKey(kind, position, position.reads) if isinstance(position, PathKey) and position != ANY else ANY


def precedes(one: PathKey, other: PathKey) -> bool:
    """Return True if every position of one key is certainly lower than every position of the other."""
    lowest = other.value if other.kind == "from" else other
    if one.kind == "before":
        return one.value == lowest or _is_lower(one.value, lowest)
    return other.kind == "from" and _is_lower(one, lowest)


def _is_lower(one: PathKey, other: PathKey) -> bool:
    """Compare two single positions. The result is False if either may count from the end."""
    match one, other:
        case PathKey("constant", low), PathKey("constant", high):
            return bool(low < high)
        case PathKey("expression"), PathKey("expression", ("add", base, PathKey("constant", offset))):
            return bool(base == one and offset > 0)
    return False


def is_exact(path: Path) -> bool:
    """Return True if a path denotes a single place."""
    return not any(isinstance(step, PathKey) and step.kind in VAGUE_KINDS for step in path)


def map_keys(path: Path, change: Callable[[PathKey], PathKey]) -> Path:
    return tuple(change(step) if isinstance(step, PathKey) else step for step in path)
