"""Cures for values that have another type than is wanted."""

from __future__ import annotations

from quorate.language.types import (
    BoolType,
    EnumType,
    IntType,
    LaterType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)


def for_conversion(source: Type, target: Type) -> str | None:
    """The cure for a value of the wrong type, where Python converts by itself."""
    target = target.of if isinstance(target, OptionType) else target
    match source, target:
        case LaterType(), VersionType():
            return f"declare what holds it as {source.describe()}"
        case _, VersionType():
            return f"write self.{target.describe()}.new() for a new one, or take one that was given before"
        case VersionType(), _:
            return "only its order matters; a number to compute with is an Int(lo, hi)"
        case BoolType(), IntType():
            return "write int(...) to count a boolean as 0 or 1"
        case IntType(), BoolType():
            return "write True or False, or a comparison"
        case _, EnumType():
            return f"write a member, such as {target.describe()}.{target.members[0].name}"
        case IntType(), NodeType():
            return "nodes have no numbers: take one as an argument of the action"
    return None


def for_condition(kind: Type) -> str | None:
    """The cure for a value that is used as a condition and is none."""
    if isinstance(kind, VersionType):
        return f"compare it with another {kind.describe()}"
    return "compare it, for example with `is not None`" if isinstance(kind, OptionType) else None


def for_comparison(left: Type, right: Type) -> str | None:
    """The cure for two values that cannot be compared."""
    if {type(left), type(right)} == {BoolType, IntType}:
        return "a boolean is a condition by itself: write it alone, or with `not`"
    version = next((kind for kind in (left, right) if isinstance(kind, VersionType)), None)
    if version is not None:
        name = version.describe()
        return f"compare with another {name}; where there may be none yet, declare {name} | None"
    node = next((kind for kind in (left, right) if isinstance(kind, NodeType)), None)
    if node is not None and isinstance(left if node is right else right, IntType):
        cure = "nodes have no numbers: compare with a node"
        return cure if node.symmetric else "write .index for the number of a node"
    record = next((kind for kind in (left, right) if isinstance(kind, RecordType | UnionType)), None)
    if record is not None and record.fields:
        return f"compare one of its fields, such as .{next(iter(record.fields))}"
    members = next((kind for kind in (left, right) if isinstance(kind, EnumType)), None)
    if members is None:
        return None
    return f"compare with a member: {members.enum.__name__}.{members.members[0].name}"


def for_number(kind: Type) -> str | None:
    """A cure where an operator is given what is no number."""
    match kind:
        case BoolType():
            return "write int(...) to count a boolean as 0 or 1"
        case EnumType():
            return "only the members of an IntEnum are ordered: derive the class from that, or use `match`"
        case NodeType(symmetric=True):
            return "nodes have no numbers; with symmetric=False they have an order and .index"
        case NodeType():
            return "write .index for the number of a node"
        case SeqType():
            return "write .append(x) to add one element, and + between two sequences"
        case SetType():
            return "write .add(x) to add one element, and | between two sets"
    return None
