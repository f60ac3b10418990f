"""Finds interchangeable nodes: exchanging two of them everywhere in a state makes no difference to the model.

Nodes can only be compared for equality, so a model can tell them apart in two ways: by naming one, or by the order in
which a loop comes to them. Each turn of a loop over nodes must therefore be independent of the turns before. What is
accepted here is sound; what is refused may still be interchangeable.
"""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeAlias

from quorate.codegen.speculation_safety import may_fail
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, parts
from quorate.compiler.lowering.conversion import converted
from quorate.data.reasons.symmetry import HowTold, TellsApart
from quorate.language.types import IntType, NodeType, RecordType, SeqType, SetType
from quorate.search.symmetry.partial_expressions import Evaluation
from quorate.search.symmetry.permutations import nodes_in

COMMUTING = ("add", "union", "intersection", "bitor", "bitand", "bitxor", "min2", "max2", "and", "or")
"""Operators with which a loop may collect something: the order of what is collected does not matter."""
TAKING = ("sub", "difference")
"""The same for operators whose first operand is what was collected so far."""
Part: TypeAlias = ir.ActionIR | ir.PropertyIR


def told_apart(system: ir.System) -> dict[NodeType, dict[Part, TellsApart]]:
    """The node types in the states of a system, each with the parts of the model that seem to tell its nodes apart, and
    how.

    Temporal properties are not looked at.
    """
    found: dict[NodeType, dict[Part, TellsApart]] = {
        node: {} for _, kind in system.variables for node in nodes_in(kind)
    }
    parts: tuple[Part, ...] = (*system.actions, *system.constraints, *system.properties)
    for part in parts:
        for node, how in _differences(part, system):
            if node in found:
                found[node].setdefault(part, TellsApart(part.name, node.describe(), how))
    return found


def _differences(part: Part, system: ir.System) -> Iterator[tuple[NodeType, HowTold]]:
    """Each way in which an action or property tells nodes apart, with their type."""
    evaluation = Evaluation()
    evaluation.may_fail(part)
    unsure = {id(fold) for fold in evaluation.unsure}
    for one in nodes(part):
        match one:
            case ir.Const(kind, value) if value is not None:
                for node in nodes_in(kind):
                    yield node, "names one"
            case ir.Fold():
                how: HowTold | None = "lists in order" if one.kind == "seq" else None
                if id(one) in unsure:
                    how = "any may fail" if one.kind == "any" else "all may fail"
                if how is not None:
                    yield from ((node, how) for node in _ordered(loop.domain for loop in one.loops))
            case ir.For():
                how = _Turns(one, part, system).difference() if _ordered([one.domain]) else None
                if how is not None:
                    yield from ((node, how) for node in _ordered([one.domain]))


def _ordered(domains: Iterable[ir.Domain]) -> list[NodeType]:
    """The types of nodes whose exchange changes the order in which loops go through their domains."""
    found: list[NodeType] = []
    for domain in domains:
        if isinstance(domain, ir.AllOf):
            found += nodes_in(domain.type)
        elif isinstance(domain, ir.Elements) and not isinstance(domain.container.type, SeqType):
            found += nodes_in(domain.container.type)
    return found


class _Turns:
    """The turns of a loop over nodes."""

    def __init__(self, loop: ir.For, part: Part, system: ir.System) -> None:
        self.loop, self.part, self.system = loop, part, system
        self.body = list(nodes(loop.body))
        given = Counter(one.slot for one in self.body if isinstance(one, ir.Assign))
        self.values = {one.slot: one.value for one in self.body if isinstance(one, ir.Assign) and given[one.slot] == 1}
        self.changing = {*given, loop.slot, *(one.slot for one in self.body if isinstance(one, ir.For | ir.Loop))}

    def difference(self) -> HowTold | None:
        """The reason why the order of the turns matters, if it does."""
        labels = {self.loop.label, *(one.label for one in self.body if isinstance(one, ir.For | ir.Block))}
        if any(isinstance(one, ir.Leave) and one.label not in labels for one in self.body):
            return "ends early"
        if len(self._outcomes()) > 1:
            return "ends differ"
        if not all(map(self._is_free, self._carried())):
            return "keeps"
        written = {one.target.variable for one in self.body if isinstance(one, ir.Store | ir.Update)}
        if not all(self._has_places(variable) or self._collects(variable) for variable in written):
            return "same place"
        return None

    def _outcomes(self) -> set[Any]:
        """The ways in which a turn may end the step."""
        guards = {one.site if one.kind == "within" else one.kind for one in self.body if isinstance(one, ir.Guard)}
        fails = may_fail(self.loop.body) or any(
            isinstance(one, ir.Target) and self._enters_sequence(one) for one in self.body
        )
        return (guards - {"assert"}) | ({"fault"} if fails or "assert" in guards else set())

    def _enters_sequence(self, target: ir.Target) -> bool:
        """True if the way to a place leads to a position of a sequence, which it may not have."""
        kind: Any = self.system.variables[target.variable][1]
        for step in target.path:
            if isinstance(kind, SeqType):
                return True
            kind = kind.fields[step] if isinstance(step, str) else kind.value_type
        return False

    # -- locals

    def _carried(self) -> list[int]:
        """The locals that the turns change and something outside of the loop knows."""
        inside, everywhere = _mentions(self.body), _mentions(nodes(self.part))
        return [slot for slot in self.changing if slot != self.loop.slot and everywhere[slot] > inside[slot]]

    def _is_free(self, slot: int) -> bool:
        """True if the turns only collect something in a local."""
        changes = [one.value for one in self.body if isinstance(one, ir.Assign) and one.slot == slot]
        operators = {
            _collecting(value, lambda one: isinstance(one, ir.Local) and one.slot == slot) for value in changes
        }
        return len(operators) == 1 and None not in operators and _mentions(self.body)[slot] == 2 * len(changes)

    # -- variables of the state

    def _has_places(self, variable: int) -> bool:
        """True if each turn reads and writes a place of its own in a variable."""
        if not isinstance(self.loop.domain, ir.AllOf) and not isinstance(self.loop.domain.container.type, SetType):  # type: ignore[union-attr]
            return False
        written = [
            tuple(map(_key, one.path)) for one in self.body if isinstance(one, ir.Target) and one.variable == variable
        ]
        ways = [*written, *_reads(self.loop.body, variable)]
        return bool(set.intersection(*({at for at, key in enumerate(way) if self._is_own(key)} for way in ways)))

    def _is_own(self, key: Any) -> bool:
        """True if a key is another one in each turn."""
        match self._known(key):
            case ir.Local(_, slot):
                return slot == self.loop.slot
            case ir.Make(_, fields):
                return any(map(self._is_own, fields))
        return False

    def _known(self, value: Any) -> Any:
        """The value that a local stands for, or the field of a record that is made in the loop."""
        match value:
            case ir.Local(_, slot) if slot in self.values:
                return self._known(self.values[slot])
            case ir.Field(_, record, name):
                made = self._known(record)
                if isinstance(made, ir.Make) and isinstance(made.type, RecordType):
                    return self._known(made.fields[list(made.type.fields).index(name)])
        return value

    def _collects(self, variable: int) -> bool:
        """True if the turns only add to a variable, or only take away from it, or all store one value."""
        reads = sum(1 for _ in _reads(self.loop.body, variable))
        updates = [one for one in self.body if isinstance(one, ir.Update) and one.target.variable == variable]
        stores = [one for one in self.body if isinstance(one, ir.Store) and one.target.variable == variable]
        if updates:
            return not stores and not reads and {one.operator for one in updates} in ({"add"}, {"discard"})
        if not reads:
            return len({one.value for one in stores}) == 1 and not self._changes(stores[0].value)
        operators = {_collecting(one.value, functools.partial(_is_at, one.target)) for one in stores}
        return len(operators) == 1 and None not in operators and reads == len(stores)

    def _changes(self, value: ir.Expr) -> bool:
        """True if an expression may have another value in each turn."""
        written = {one.target.variable for one in self.body if isinstance(one, ir.Store | ir.Update)}
        return any(
            (isinstance(one, ir.Local) and one.slot in self.changing)
            or (isinstance(one, ir.Variable) and one.index in written)
            for one in nodes(value)
        )


def _mentions(body: Iterable[Any]) -> Counter[int]:
    """The times that each local is read or set."""
    return Counter(one.slot for one in body if isinstance(one, ir.Local | ir.Assign | ir.For | ir.Loop | ir.Choice))


def _way(value: Any) -> tuple[int | None, tuple[Any, ...]]:
    """The variable that an expression reads a place of, and the fields and keys on the way there."""
    steps: list[Any] = []
    while isinstance(value, ir.Index | ir.Field):
        steps.append(value.index if isinstance(value, ir.Index) else value.name)
        value = value.container if isinstance(value, ir.Index) else value.record
    return value.index if isinstance(value, ir.Variable) else None, tuple(reversed(steps))


def _reads(body: Any, variable: int) -> Iterator[tuple[Any, ...]]:
    """The way that each read of a variable goes into it."""
    todo = [body]
    while todo:
        one = todo.pop()
        root, way = _way(one)
        if root == variable:
            yield way
            todo += [step for step in way if not isinstance(step, str)]
        else:
            todo += parts(one)


def _is_at(target: ir.Target, value: ir.Expr) -> bool:
    """True if an expression reads the place that a target is."""
    return _way(value) == (target.variable, tuple(map(_key, target.path)))


def _key(step: str | tuple[ir.Expr, int]) -> str | ir.Expr:
    """A step of the way to a place without its site."""
    return step if isinstance(step, str) else step[0]


def _collecting(value: ir.Expr, is_current: Callable[[ir.Expr], bool]) -> str | None:
    """The operator by which an expression adds something to a current value, if it does no more than that."""
    may_leave_its_range = isinstance(value, ir.Convert)
    value = _bare(value)
    if not isinstance(value, ir.Operate | ir.Lazy) or len(value.arguments) != 2:
        return None
    first, second = map(_bare, value.arguments)
    if value.operator in COMMUTING and is_current(second):
        first, second = second, first
    if not is_current(first) or value.operator not in (*COMMUTING, *TAKING):
        return None
    if isinstance(value, ir.Lazy) and may_fail(second):
        return None
    if isinstance(second.type, IntType) and may_leave_its_range and value.operator in ("add", "sub"):
        # a sum that goes up and down may leave its range in one order and not in another
        rises = second.type.lo >= 0
        return f"{value.operator} {rises}" if rises or second.type.hi <= 0 else None
    return value.operator


def _bare(value: ir.Expr) -> ir.Expr:
    inner = converted(value)
    return value if inner is None else _bare(inner)
