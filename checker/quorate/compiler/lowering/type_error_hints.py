"""Hints that suggest how to fix type errors."""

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


def hint_for_conversion(source: Type, target: Type) -> str | None:
    """Return a hint for a `source` value that is used where `target` is required, or None."""
    target = target.of if isinstance(target, OptionType) else target
    if hint := _hint_for_row_id(source, target):
        return hint
    match source, target:
        case LaterType(), VersionType():
            return f"declare the target as {source.describe()}"
        case _, VersionType():
            return f"write self.{target.describe()}.new() for a new version, or use an existing one"
        case VersionType(), _:
            return "a Version is order-only: declare an Int(lo, hi) for arithmetic"
        case BoolType(), IntType():
            return "write int(...) to count a boolean as 0 or 1"
        case IntType(), BoolType():
            return "write True or False, or a comparison"
        case _, EnumType():
            return f"write a member, such as {target.describe()}.{target.members[0].name}"
        case IntType(), NodeType():
            return "nodes are not integers: take one as an action argument"
    return None


def hint_for_condition(kind: Type) -> str | None:
    """Return a hint for a non-boolean value that is used as a condition, or None."""
    if isinstance(kind, VersionType):
        return f"compare it with another {kind.describe()}"
    if isinstance(kind, OptionType):
        return "write `is not None` to test for a version: Python's truth test is also false for version 0"
    return "it is always true in Python: compare it with another value"


def hint_for_comparison(left: Type, right: Type) -> str | None:
    """Return a hint for a comparison between incompatible types, or None."""
    if {type(left), type(right)} == {BoolType, IntType}:
        return "use the boolean directly, or with `not`"
    if hint := _hint_for_row_id(left, right):
        return hint
    version = next((kind for kind in (left, right) if isinstance(kind, VersionType)), None)
    if version is not None:
        name = version.describe()
        return f"compare with another {name}; if it may be absent, declare {name} | None"
    node = next((kind for kind in (left, right) if isinstance(kind, NodeType)), None)
    if node is not None and isinstance(left if node is right else right, IntType):
        hint = "nodes are not integers: compare with a node"
        return hint if node.symmetric else "write .index for the number of a node"
    record = next((kind for kind in (left, right) if isinstance(kind, RecordType | UnionType)), None)
    if record is not None and record.fields:
        return f"compare one of its fields, such as .{next(iter(record.fields))}"
    enum_type = next((kind for kind in (left, right) if isinstance(kind, EnumType)), None)
    if enum_type is None:
        return None
    return f"compare with a member: {enum_type.enum.__name__}.{enum_type.members[0].name}"


def hint_for_arithmetic(kind: Type) -> str | None:
    """Return a hint for a non-integer operand of an integer operator, or None."""
    if hint := _hint_for_row_id(kind):
        return hint
    match kind:
        case BoolType():
            return "write int(...) to count a boolean as 0 or 1"
        case EnumType() if issubclass(kind.enum, str):
            return "only CPython orders and combines strings: declare an IntEnum, or pass key="
        case EnumType():
            return "only the members of an IntEnum are ordered: derive the class from that, or use `match`"
        case NodeType(symmetric=True):
            return "declare the nodes with symmetric=False to give them an order and .index"
        case NodeType():
            return "write .index for the number of a node"
        case RecordType(is_comparable=False):
            fields = ", ".join(f"r.{name}" for name in kind.fields)
            return f"only a @dataclass(order=True) has an order; min, max and sorted also take key=lambda r: ({fields})"
        case SeqType():
            return "write .append(x) to add one element, and + between two sequences"
        case SetType():
            return "write .add(x) to add one element, and | between two sets"
    return None


def _hint_for_row_id(*kinds: Type) -> str | None:
    """Return a hint if `kinds` has the id of a table declared with `count=`, and otherwise only integers."""
    match [kind for kind in kinds if not isinstance(kind, IntType)]:
        case [NodeType(name=str(name))] if name.endswith("_id"):
            return f"for integer ids, declare the table {name.removesuffix('_id')} with id=Int(1, N) instead of count=N"
    return None
