"""Liveness analysis of an actor's private fields by its role: Raft's `nextIndex` is dead unless `role` is LEADER."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.language.types import BoolType, EnumType, IntType, MapType, NodeType, RecordType, Type, UnionType
from quorate.search.cover.accesses import AccessedCell, KnownValues

MAX_PATHS = 256


class DeadField(NamedTuple):
    """A cell that is overwritten before it is read, whenever the cell `role` of its actor has one of the `values`."""

    cell: AccessedCell
    role: AccessedCell
    values: frozenset[int]


class ActorStep(NamedTuple):
    action: ir.ActionIR
    actor: ir.Expr
    fixed: KnownValues


def can_be_role(kind: Type) -> bool:
    return isinstance(kind, EnumType | BoolType) and 1 < kind.cardinality < 64


def zero_names_a_node(kind: Type) -> bool:
    """Return True if the value whose bits are all zero contains a node. A reset to it would break symmetry."""
    if isinstance(kind, MapType):
        return zero_names_a_node(kind.value_type)
    if isinstance(kind, RecordType | UnionType):
        return any(map(zero_names_a_node, kind.parts))
    return isinstance(kind, NodeType) and kind.symmetric


def dead_roles(
    steps: Sequence[ActorStep], cell: AccessedCell, kind: Type, role: AccessedCell, count: int
) -> frozenset[int]:
    """Return those of the `count` roles in which a private cell is dead. `steps` are all that access either cell."""
    next_roles: dict[int, set[int | None]] = {}
    for value in range(count):
        with suppress(_MayReadError):
            next_roles[value] = {after for step in steps for after in _StaleFlow(step, cell, kind, role).exits(value)}
    while live := [value for value, after in next_roles.items() if not after <= next_roles.keys()]:
        del next_roles[live[0]]
    return frozenset(next_roles)


class _MayReadError(Exception):
    """The step may depend on the value that the cell had before it."""


class _EntryFacts(NamedTuple):
    """What is known of an entry of a variable at the time when it is read."""

    variable: int
    role: int | None
    is_stale: bool


class _PathFacts(NamedTuple):
    """The actor's role if it is known, whether the cell still has its old value, and the facts of local copies."""

    role: int | None
    is_stale: bool
    copies: frozenset[tuple[int, _EntryFacts]] = frozenset()


class _StaleFlow:
    """An abstract interpreter of one action. The cell is private, so each access to it is at the actor's key."""

    def __init__(self, step: ActorStep, cell: AccessedCell, kind: Type, role: AccessedCell) -> None:
        self.action, self.actor, self.fixed = step
        self.cell = cell
        self.kind = kind
        self.role = role
        self.jumps = defaultdict[int, set[_PathFacts]](set)

    def exits(self, role: int) -> set[int | None]:
        """Return the roles in which the step can end without overwriting the cell. None is an unknown role."""
        start = _PathFacts(role, True)
        self.evaluate(self.action.choices, start)
        return {path.role for path in self.block(self.action.body, {start}) if path.is_stale}

    # -- expressions

    def entry(self, node: ir.Expr, path: _PathFacts) -> _EntryFacts | None:
        entry = self.fixed.entry(node)
        if entry is None or entry[0] not in (self.cell.variable, self.role.variable):
            return None
        variable, key = entry
        if isinstance(node, ir.Local):
            # A path does not record the copies that an expression makes.
            return dict(path.copies).get(node.slot, _EntryFacts(variable, None, True))
        self.evaluate(key, path)
        return _EntryFacts(variable, path.role if self.fixed.of(key) == self.actor else None, path.is_stale)

    def load(self, entry: _EntryFacts, field: str | None) -> int | None:
        if entry.is_stale and entry.variable == self.cell.variable and field in (None, self.cell.part or field):
            raise _MayReadError
        return entry.role if (entry.variable, field) == self.role else None

    def evaluate(self, node: Any, path: _PathFacts) -> int | None:
        """Return the rank of a Boolean or an enum member if it is known. Raises _MayReadError."""
        match node:
            case ir.Const(EnumType() | BoolType(), int(value)):
                return int(value)
            case ir.Local() if isinstance(constant := self.fixed.of(node), ir.Const):
                return self.evaluate(constant, path)
            case ir.Field(_, record, name) if entry := self.entry(record, path):
                return self.load(entry, name)
            case ir.Index() | ir.Local() if entry := self.entry(node, path):
                return self.load(entry, None)
            case ir.Assign(slot, value) if self.fixed.is_copy(slot) and self.entry(value, path):
                return None
            case ir.Operate(_, "not", (operand,)):
                truth = self.evaluate(operand, path)
                return None if truth is None else 1 - truth
            case ir.Operate(_, "eq", (left, right)) if left.type == right.type:
                ranks = [self.evaluate(left, path), self.evaluate(right, path)]
                return None if None in ranks else int(ranks[0] == ranks[1])
            case ir.Lazy(_, operator, operands):
                return self.short_circuit(operands, int(operator == "or"), path)
            case ir.Do(_, body, result):
                results = {self.evaluate(result, after) for after in self.block(body, {path})}
                return results.pop() if len(results) == 1 else None
        for child in reversed(child_nodes(node)):
            self.evaluate(child, path)
        return None

    def short_circuit(self, operands: Iterable[ir.Expr], decisive: int, path: _PathFacts) -> int | None:
        result: int | None = 1 - decisive
        for operand in operands:
            truth = self.evaluate(operand, path)
            if truth == decisive:
                return decisive
            if truth is None:
                result = None
        return result

    # -- statements

    def block(self, body: Iterable[ir.Statement], paths: set[_PathFacts]) -> set[_PathFacts]:
        for node in body:
            paths = {after for path in paths for after in self.statement(node, path)}
            if len(paths) > MAX_PATHS:
                raise _MayReadError
        return paths

    def statement(self, node: ir.Statement, path: _PathFacts) -> set[_PathFacts]:
        match node:
            case ir.Assign(slot, value) if self.fixed.is_copy(slot) and (entry := self.entry(value, path)):
                copies = dict(path.copies) | {slot: entry}
                return {path._replace(copies=frozenset(copies.items()))}
            case ir.Assign(_, value):
                self.evaluate(value, path)
                return {path}
            case ir.Store() | ir.Update():
                return {self.write(node, path)}
            case ir.Branch(condition, then, otherwise):
                truth = self.evaluate(condition, path)
                bodies = [then, otherwise] if truth is None else [then if truth else otherwise]
                return {after for body in bodies for after in self.block(body, {path})}
            case ir.Guard(_, condition):
                return set() if self.evaluate(condition, path) == 0 else {path}
            case ir.Block(label, body):
                return self.block(body, {path}) | self.jumps.pop(label, set())
            case ir.Leave(label):
                self.jumps[label].add(path)
                return set()
            case ir.For(_, domain, body, label):
                self.evaluate(domain, path)
                paths = {path}
                while not (after := self.block(body, paths) | self.jumps.pop(label, set())) <= paths:
                    paths |= after
                return {item._replace(is_stale=False) for item in paths} if self.fills_map(node) else paths

    def write(self, node: ir.Store | ir.Update, path: _PathFacts) -> _PathFacts:
        rank = self.evaluate(node.value if isinstance(node, ir.Store) else node.arguments, path)
        self.evaluate(node.target.path, path)
        if _path_below(node.target, self.role) is not None:
            path = path._replace(role=rank)
        below = _path_below(node.target, self.cell)
        if below is None or not path.is_stale:
            return path
        if not below and (isinstance(node, ir.Store) or node.operator == "clear"):
            return path._replace(is_stale=False)
        # Whether any other write fails may depend on the old value, as it does for `append`.
        is_always_present = not below or (len(below) == 1 and isinstance(self.kind, MapType))
        if is_always_present and (isinstance(node, ir.Store) or node.target.type.has_bits):
            return path
        raise _MayReadError

    def fills_map(self, loop: ir.For) -> bool:
        """Return True if a loop stores a value under every key of the cell."""
        if not isinstance(self.kind, MapType) or loop.slot not in self.fixed.only_binding:
            return False
        keys = self.kind.key_type
        match loop.domain:
            case ir.Range(_, ir.Const(_, start), ir.Const(_, stop)) if isinstance(keys, IntType):
                has_every_key = (start, stop) == (keys.lo, keys.hi + 1)
            case domain:
                has_every_key = domain == ir.AllOf(keys)
        if not has_every_key or any(isinstance(node, ir.Leave) for node in walk_ir(loop.body)):
            return False
        paths = (_path_below(node.target, self.cell) or () for node in loop.body if isinstance(node, ir.Store))
        return any(len(path) == 1 and path[0][0] == ir.Local(keys, loop.slot) for path in paths)


def _path_below(target: ir.Target, cell: AccessedCell) -> tuple[Any, ...] | None:
    """Return the rest of a target's path below a cell, which is empty if it contains the cell. None: they are apart."""
    if target.variable != cell.variable:
        return None
    if cell.part is None:
        return target.path[1:]
    return target.path[2:] if target.path[1:2] in ((), (cell.part,)) else None
