"""The IR constructs for which slicing is known to be exact. A system with any other construct is not sliced."""

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.ops import OPERATORS
from quorate.language import types

IDENTITY_OPERATORS = frozenset(
    ("eq", "contains", "count", "subset", "intersection", "difference", "symmetric_difference", "rank")
)
"""The operators that compare whole values, and therefore depend on every field of a record."""
_OPERATORS = frozenset((*OPERATORS, *IDENTITY_OPERATORS, "len", "union", "concat", "full", "tag"))
_PLAIN_NODES = frozenset((
    ir.Local, ir.Variable, ir.Index, ir.Lazy, ir.Choose, ir.Convert, ir.Make, ir.Display, ir.Slice, ir.AllOf, ir.Range,
    ir.Elements, ir.Loop, ir.Do, ir.Target, ir.Assign, ir.Store, ir.Branch, ir.For, ir.Block, ir.Leave, ir.Choice,
    ir.Pick, ir.ActionIR, ir.PropertyIR,
))  # fmt: skip
# Versions are absent: a state stores each one as its rank among all versions, which couples the variables.
_TYPES = frozenset((
    types.BoolType, types.IntType, types.EnumType, types.NodeType, types.NothingType, types.OptionType,
    types.RecordType, types.MessageType, types.UnionType, types.MapType, types.SetType, types.BagType, types.SeqType,
))  # fmt: skip


def can_slice(system: ir.System) -> bool:
    """Return True if the slicer knows every node, operator and type in a system."""
    kinds = {kind for _, kind in system.variables}
    for node in walk_ir((system.actions, system.properties, system.constraints)):
        if not _is_known(node):
            return False
        if hasattr(node, "type"):
            kinds.add(node.type)
    return not system.temporal and all(type(part) in _TYPES for kind in kinds for part in kind.walk())


def _is_known(node: object) -> bool:
    match node:
        case ir.Const(kind, value):
            return value is None or not any(isinstance(part, types.RecordType) for part in kind.walk())
        case ir.Field(_, record, _):
            return isinstance(record.type, types.RecordType | types.UnionType)
        case ir.Operate():
            return node.operator in _OPERATORS
        case ir.Fold():
            return node.kind in ("all", "any", "sum", "min", "max", "set", "seq", "map")
        case ir.Update():
            return node.operator in ("add", "discard", "append", "pop", "clear")
        case ir.Guard():
            return node.kind in ("require", "within", "assert")
    return type(node) in _PLAIN_NODES
