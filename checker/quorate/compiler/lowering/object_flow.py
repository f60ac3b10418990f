"""A flow analysis that verifies that an action's references and snapshots behave like Python's names.

The IR has only values and paths. A reference is a path, which is correct unless the object has left it. A local that
holds a mutable dataclass is a value, which is correct unless the object has changed since. Both conditions are checked
conservatively: any two subscripts may be equal. CPython decides the doubtful cases exactly.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import child_nodes, locals_read, map_children, read_set
from quorate.compiler.lowering.object_events import ObjectEvent, ObjectWrite, Reference, ReferenceUse
from quorate.language.types import Type
from quorate.language.types.python_classes import is_mutable_class


@dataclass(frozen=True)
class _Tracked:
    """The fact that a reference or a slot is bound to objects in the state, and that `write` may have followed."""

    subject: Reference | int
    write: ObjectWrite | None = None


type _Facts = frozenset[_Tracked]


class ObjectFlow:
    """The analysis of one action. `events` has the meaning of its marker statements, by slot."""

    def __init__(self, body: tuple[ir.Statement, ...], events: Mapping[int, ObjectEvent]) -> None:
        self.events = events
        self.errors: list[CompileError] = []
        self.has_stale_snapshot = False
        self._at_label: dict[int, _Facts] = {}
        self._after_block(body, frozenset())

    def _after_block(self, body: tuple[ir.Statement, ...], facts: _Facts) -> _Facts:
        for statement in body:
            facts = self._after(statement, facts)
        return facts

    def _after(self, statement: ir.Statement, facts: _Facts) -> _Facts:
        """Return the facts that may hold after a statement. None hold after a jump."""
        match statement:
            case ir.Assign(slot) if slot in self.events:
                return self._after_event(self.events[slot], facts)
            case ir.Assign(slot, value):
                self._check_reads(value, facts)
                return _rebind(facts, slot, is_tracked=_holds_state_objects(value, facts))
            case ir.Branch(condition, then, otherwise):
                self._check_reads(condition, facts)
                return self._after_block(then, facts) | self._after_block(otherwise, facts)
            case ir.For():
                return self._after_loop(statement, facts)
            case ir.Block(label, body):
                return self._after_block(body, facts) | self._at_label.pop(label, frozenset())
            case ir.Leave(label):
                self._at_label[label] = self._at_label.get(label, frozenset()) | facts
                return frozenset()
            case ir.Store() | ir.Update() | ir.Guard():
                self._check_reads(statement, facts)
                return facts

    def _after_loop(self, loop: ir.For, facts: _Facts) -> _Facts:
        self._check_reads(loop.domain, facts)
        # Every element is as old as the loop, because the loop takes a snapshot of its domain.
        is_tracked = isinstance(loop.domain, ir.Elements) and _holds_state_objects(loop.domain.container, facts)
        facts = _rebind(facts, loop.slot, is_tracked=is_tracked)
        while True:
            after = self._after_block(loop.body, facts) | self._at_label.pop(loop.label, frozenset())
            if after <= facts:
                return facts
            facts |= after

    def _after_event(self, event: ObjectEvent, facts: _Facts) -> _Facts:
        match event:
            case Reference():
                return _rebind(facts, event, is_tracked=True)
            case ObjectWrite():
                affected = (fact.subject for fact in facts if _may_affect(event, fact.subject))
                return facts | {_Tracked(subject, event) for subject in affected}
            case ReferenceUse(reference, span):
                if lines := [fact.write.span.line for fact in facts if fact.subject is reference and fact.write]:
                    message = f"{reference.name} is used after line {min(lines)} may have replaced or moved its object"
                    hint = f"move this use above line {min(lines)}, or use the path through self instead"
                    self.errors.append(CompileError("Q509", message, span, hint, is_limit=True))
                return facts

    def _check_reads(self, part: Any, facts: _Facts) -> None:
        """Report each write that a snapshot in `part` may have missed."""
        stale = [fact for fact in facts if fact.write is not None and isinstance(fact.subject, int)]
        for slot, fields in _object_reads(part) if stale else ():
            for fact in stale:
                assert fact.write is not None
                if fact.subject == slot and any(map(fields.includes, fact.write.fields)):
                    self.has_stale_snapshot = True
                    message = "a local that was bound earlier may hold the object that this changes, and is read later"
                    hint = "read the object through self after this change"
                    self.errors.append(CompileError("Q509", message, fact.write.span, hint, is_limit=True))


@dataclass(frozen=True)
class _FieldsRead:
    """What an expression reads: the `named` fields, and every field of the `classes`."""

    named: frozenset[tuple[Any, str]]
    classes: frozenset[type]

    def includes(self, field: tuple[type, str]) -> bool:
        return field in self.named or field[0] in self.classes


def _object_reads(node: Any) -> Iterator[tuple[int, _FieldsRead]]:
    """Yield the slot of each local in an IR tree, with the fields of mutable dataclasses that are read through it."""
    inner = node
    named = set()
    while isinstance(inner, ir.Field | ir.Convert):
        if isinstance(inner, ir.Field):
            named.add((getattr(inner.record.type, "python_class", None), inner.name))
        inner = inner.record if isinstance(inner, ir.Field) else inner.value
    if isinstance(inner, ir.Local):
        yield inner.slot, _FieldsRead(frozenset(named), mutable_classes(node.type))
    else:
        for child in child_nodes(inner):
            yield from _object_reads(child)


def _rebind(facts: _Facts, subject: Reference | int, *, is_tracked: bool) -> _Facts:
    others = frozenset(fact for fact in facts if fact.subject != subject)
    return others | {_Tracked(subject)} if is_tracked else others


def _may_affect(write: ObjectWrite, subject: Reference | int) -> bool:
    if isinstance(subject, Reference):
        return write.replaced is not None and subject.shape[: len(write.replaced)] == write.replaced
    return bool(write.fields)


def _holds_state_objects(value: ir.Expr, facts: _Facts) -> bool:
    """Return True if a value may contain a mutable dataclass that is also in the state."""
    if not mutable_classes(value.type):
        return False
    result = value
    while isinstance(result, ir.Do):
        result = result.result
    if isinstance(result, ir.Make) and not any(mutable_classes(field.type) for field in result.fields):
        # It is a new object.
        return False
    tracked = {fact.subject for fact in facts}
    return bool(read_set(value)) or not tracked.isdisjoint(locals_read(value))


def mutable_classes(kind: Type) -> frozenset[type]:
    """Return the dataclasses in a type that are not frozen."""
    classes: Iterator[Any] = (getattr(part, "python_class", None) for part in kind.walk())
    return frozenset(filter(is_mutable_class, classes))


def without_markers(node: Any, events: Mapping[int, ObjectEvent]) -> Any:
    """Return a copy of an IR tree without its marker statements."""
    if isinstance(node, tuple):
        node = tuple(item for item in node if not (isinstance(item, ir.Assign) and item.slot in events))
    elif not isinstance(node, ir.ActionIR | ir.Branch | ir.For | ir.Block):
        return node
    return map_children(node, lambda child: without_markers(child, events))
