"""The cells of the state that an action or a property may access, according to its IR.

A use of a variable that has no rule here counts as a read of all its cells, at an unknown key.
"""

from collections import Counter
from typing import Any, Literal, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.language.types import EnumType, IntType, MapType, NodeType, RecordType, SetType, Type, UnionType

MAX_ACTORS_PER_TYPE = 64
AccessMode = Literal["read", "write", "receive", "add", "discard"]


class AccessedCell(NamedTuple):
    """A part of a variable: a field of the records in a per-actor map, a message type's tag, or None for the whole."""

    variable: int
    part: str | int | None


class CellAccess(NamedTuple):
    """An access to a cell. `key` selects the entry of a per-actor map, if the arguments of the action determine that.
    `site` is the nearest one that encloses the access."""

    cell: AccessedCell
    mode: AccessMode
    key: ir.Expr | None
    site: int | None


def actor_type(kind: Type) -> Type | None:
    """Return the key type of a map that can have an entry per actor, or None for any other type."""
    if isinstance(kind, MapType) and isinstance(kind.key_type, NodeType | IntType | EnumType):
        return kind.key_type if kind.key_type.cardinality <= MAX_ACTORS_PER_TYPE else None
    return None


def is_message_set(kind: Type) -> bool:
    return isinstance(kind, SetType) and isinstance(kind.element, UnionType)


def cells_of(system: ir.System, variable: int) -> dict[AccessedCell, Type]:
    """Return the cells of a variable, each with the type of its value, or of its messages."""
    kind: Any = system.variables[variable][1]
    parts: dict[Any, Type] = {None: kind}
    if is_message_set(kind):
        parts = dict(enumerate(kind.element.options))
    elif actor_type(kind) is not None:
        entry = kind.value_type
        parts = dict(entry.fields) if isinstance(entry, RecordType) else {None: entry}
    return {AccessedCell(variable, part): part_type for part, part_type in parts.items()}


class KnownValues:
    """The expressions in an action that depend only on its arguments, and cannot fail."""

    def __init__(self, part: ir.ActionIR | ir.PropertyIR) -> None:
        bindings = [node for node in walk_ir(part) if isinstance(node, ir.Assign | ir.For | ir.Loop | ir.Choice)]
        counts = Counter(node.slot for node in bindings)
        self._local_types = part.locals
        self.only_binding = {node.slot: node for node in bindings if counts[node.slot] == 1}

    def of(self, node: ir.Expr) -> ir.Expr | None:
        """Return the normal form of such an expression, or None for any other."""
        match node:
            case ir.Const():
                return node
            case ir.Local(kind, slot):
                binding = self.only_binding.get(slot)
                if isinstance(binding, ir.Assign) and binding.value.type == kind:
                    return self.of(binding.value)
                return node if isinstance(binding, ir.Choice) else None
            case ir.Field(kind, record, name) if isinstance(record.type, RecordType):
                return (owner := self.of(record)) and ir.Field(kind, owner, name)
            # A handler of several message types wraps its message in their union, and tests the tag for each field.
            case ir.Convert(UnionType() as kind, value) if value.type in kind.options:
                return (message := self.of(value)) and ir.Convert(kind, message, ir.NO_SITE)
            case ir.Convert(RecordType() as kind, value) if isinstance(wrapped := self.of(value), ir.Convert):
                return wrapped.value if wrapped.value.type == kind else None
            case ir.Choose(_, ir.Operate(_, "eq", (ir.Operate(_, "tag", (value,)), ir.Const(_, tag))), then, otherwise):
                actual = self.tag_of(value)
                return None if actual is None else self.of(then if actual == tag else otherwise)
        return None

    def entry(self, node: ir.Expr) -> tuple[int, ir.Expr] | None:
        """Return the variable and the key if an expression is an entry of a per-actor map, or a local copy of one."""
        match node:
            case ir.Index(_, ir.Variable(kind, variable), key) if actor_type(kind) == key.type:
                return variable, key
            case ir.Local(_, slot) if isinstance(binding := self.only_binding.get(slot), ir.Assign):
                return self.entry(binding.value) if binding.value.type == self._local_types[slot] else None
        return None

    def is_copy(self, slot: int) -> bool:
        return self.entry(ir.Local(self._local_types[slot], slot)) is not None

    def tag_of(self, message: ir.Expr) -> int | None:
        """Return the tag of a value of a union type, or None if it varies."""
        match self.of(message) or message:
            case ir.Convert(UnionType() as union, record) if isinstance(record.type, RecordType):
                return union.variant_index(record.type.name)
        return None


def find_accesses(system: ir.System, part: ir.ActionIR | ir.PropertyIR) -> list[CellAccess]:
    finder = _AccessFinder(system, part)
    finder.visit(part, None)
    return finder.accesses


class _AccessFinder:
    def __init__(self, system: ir.System, part: ir.ActionIR | ir.PropertyIR) -> None:
        self.system = system
        self.fixed = KnownValues(part)
        self.accesses: list[CellAccess] = []

    def record(self, cell: AccessedCell, mode: AccessMode, key: ir.Expr | None, site: int | None) -> None:
        known = cells_of(self.system, cell.variable)
        fixed_key = key and self.fixed.of(key)
        self.accesses += [CellAccess(part, mode, fixed_key, site) for part in ([cell] if cell in known else known)]

    def visit(self, node: Any, site: int | None) -> None:
        site = site if getattr(node, "site", None) in (None, ir.NO_SITE) else node.site
        for child in self.record_node(node, site):
            self.visit(child, site)

    def record_node(self, node: Any, site: int | None) -> tuple[Any, ...]:
        """Record the access of one node, and return the parts of it that remain to be visited."""
        match node:
            case ir.ActionIR(
                _, (ir.Choice(domain=ir.Elements(_, ir.Variable(kind), int(tag))), *others), int(network), body
            ) if is_message_set(kind):
                self.record(AccessedCell(network, tag), "receive", None, site)
                return *others, body
            case ir.Assign(slot, value) if self.fixed.is_copy(slot):
                # Only the fields that are later read from the copy count.
                return (getattr(value, "index", ()),)
            case ir.Field(_, record, name) if entry := self.fixed.entry(record):
                self.record(AccessedCell(entry[0], name), "read", entry[1], site)
                return (getattr(record, "index", ()),)
            case ir.Local() | ir.Index() if entry := self.fixed.entry(node):
                self.record(AccessedCell(entry[0], None), "read", entry[1], site)
                return (getattr(node, "index", ()),)
            case ir.Update(ir.Target(kind, variable, ()), "add" | "discard", (item,)) if is_message_set(kind):
                mode: AccessMode = "add" if node.operator == "add" else "discard"
                self.record(AccessedCell(variable, self.fixed.tag_of(item)), mode, None, site)
                return (item,)
            case ir.Target(_, variable, path):
                self.record_write(variable, path, site)
                return path
        return self.record_read(node, site)

    def record_write(self, variable: int, path: tuple[Any, ...], site: int | None) -> None:
        keys = actor_type(self.system.variables[variable][1])
        if keys is None or not path or path[0][0].type != keys:
            self.record(AccessedCell(variable, None), "write", None, site)
        else:
            field = path[1] if len(path) > 1 and isinstance(path[1], str) else None
            self.record(AccessedCell(variable, field), "write", path[0][0], site)

    def record_read(self, node: Any, site: int | None) -> tuple[Any, ...]:
        rest: tuple[Any, ...]
        match node:
            case ir.Loop(slot, ir.Elements(_, ir.Variable(_, variable), None), (), (test, *_)) | ir.For(
                slot, ir.Elements(_, ir.Variable(_, variable), None), (ir.Branch(test, _, ()),)
            ):
                tag = _required_tag(test, slot)
                rest = node.conditions if isinstance(node, ir.Loop) else node.body
                site = getattr(rest[0], "site", None) or site
            case ir.Fold(_, "any", (ir.Loop(slot, ir.Elements(_, ir.Variable(_, variable), None), (), ()),), test):
                tag, rest = _required_tag(test, slot), (test,)
            case ir.Elements(_, ir.Variable(_, variable), tag):
                rest = ()
            case ir.Operate(_, "contains", (ir.Variable(kind, variable), item)) if kind.parts == (item.type,):
                tag, rest = self.fixed.tag_of(item), (item,)
            case ir.Variable(_, variable):
                tag, rest = None, ()
            case _:
                return tuple(reversed(child_nodes(node)))
        self.record(AccessedCell(variable, tag), "read", None, site)
        return rest


def _required_tag(condition: ir.Expr, slot: int) -> int | None:
    """Return the tag if a condition starts by testing the type of the message in a local."""
    match condition:
        case ir.Lazy(_, "and", (first, *_)):
            return _required_tag(first, slot)
        case ir.Operate(_, "eq", (ir.Operate(_, "tag", (ir.Local(_, tested),)), ir.Const(_, tag))) if tested == slot:
            return tag
    return None
