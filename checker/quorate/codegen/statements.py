"""Lowering of IR statements to LLVM instructions."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from quorate.codegen.llvm.module import Value, i64
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import is_narrow
from quorate.codegen.packing.sorted_collections import has_few_slots
from quorate.codegen.quantifiers import QuantifierEmitter
from quorate.compiler import ir
from quorate.language.types import BagType, MapType, UnionType


class StatementEmitter(QuantifierEmitter):
    """Emitter of IR statements. Subclasses define `on_guard(kind, site)` to handle a false `require` or `within`."""

    on_guard: Callable[[str, int], None]

    def emit_statements(self, body: tuple[ir.Statement, ...]) -> None:
        for statement in body:
            self.emit_statement(statement)

    def emit_statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Assign(slot, value):
                self.assign_local(slot, self.emit(value))
            case ir.Store(target, value):
                # Python evaluates the right-hand side before the target's subscripts.
                new = self.snapshot(value.type, self.emit(value))
                self.store(self.target_ref(target), new)
            case ir.Update():
                self.emit_update(node)
            case ir.Branch(condition, then, otherwise, site):
                with self.b.if_else(self.emit(condition)) as (then_arm, else_arm):
                    with then_arm:
                        self.coverage.mark(site, 0)
                        self.emit_statements(then)
                    with else_arm:
                        self.coverage.mark(site, 1)
                        self.emit_statements(otherwise)
            case ir.For():
                self.emit_for(node)
            case ir.Block(label, body):
                with self.b.region("block") as leave:
                    self.frame.labels[label] = leave
                    self.emit_statements(body)
            case ir.Leave(label):
                self.b.branch(self.frame.labels[label])
            case ir.Guard(kind, condition, site):
                with self.b.if_(self.b.not_(self.emit(condition))):
                    self.coverage.mark(site, 1)
                    if kind == "assert":
                        self.frame.on_fault(site)
                    else:
                        self.on_guard(kind, site)
                self.coverage.mark(site, 0)

    def snapshot(self, kind: Any, value: Value) -> Value:
        """Return `value` in a form that later stores to the state cannot change, by copying it if it is wide."""
        if is_narrow(kind):
            return value
        copy = self.allocate(kind)
        self.store(copy, value)
        return copy.address

    def target_ref(self, target: ir.Target) -> PackedRef:
        ref = self.variable_ref(target.variable, 0)
        for position, step in enumerate(target.path):
            if isinstance(step, str):
                ref = self.field_ref(ref, step)
            else:
                index, site = step
                ref = self.element_ref(ref, self._element_type(ref, target, position), index, site)
        return ref

    @staticmethod
    def _element_type(ref: PackedRef, target: ir.Target, position: int) -> Any:
        kind: Any = ref.type
        if position == len(target.path) - 1:
            return target.type
        return kind.value_type if isinstance(kind, MapType) else kind.element

    def emit_update(self, node: ir.Update) -> None:
        ref = self.target_ref(node.target)
        values = [self.snapshot(argument.type, self.emit(argument)) for argument in node.arguments]
        fail_if = self.fail_at(node.site)
        match node.operator:
            case "add":
                self.add(ref, values[0], fail_if)
            case "discard":
                self.discard(ref, values[0])
            case "append":
                self.append(ref, values[0], fail_if)
            case "pop":
                self.pop(ref, values[0], fail_if)
            case "clear":
                self.clear(ref)
            case _:
                raise TypeError(node.operator)

    def emit_for(self, node: ir.For) -> None:
        domain = node.domain
        if isinstance(domain, ir.Elements):
            # Iterate over a snapshot, because the body may modify the collection.
            kind = domain.container.type
            copy = self.spill(kind, self.snapshot(kind, self.emit(domain.container)))
            with self.each_element(copy, domain.option) as value:
                self._emit_iteration(node, value)
        else:
            with self.each_value(domain) as value:
                self._emit_iteration(node, value)

    def _emit_iteration(self, node: ir.For, value: Value) -> None:
        with self.b.region("turn") as leave:
            self.frame.labels[node.label] = leave
            self.assign_local(node.slot, value)
            self.emit_statements(node.body)

    # -- receiving messages

    def consume_message(self, ref: PackedRef, message: Value, option: int) -> None:
        """Remove a received message from the network if it is a bag; a set keeps its messages."""
        kind = ref.type
        if isinstance(kind, BagType):
            assert isinstance(kind.element, UnionType)
            self.discard(ref, self.wrap_message(kind.element, kind.element.options[option], message))
            if has_few_slots(kind) and kind.slots:
                # The last slot is now free. Clearing it explicitly lets LLVM drop the overflow check of a reply.
                self.clear(self.cell_ref(ref, i64(kind.slots - 1)))

    def dequeue(self, queue: PackedRef) -> None:
        self.pop(queue, i64(0), lambda _: None)
