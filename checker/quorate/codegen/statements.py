"""Emission of IR statements."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from quorate.codegen.llvm.module import Value, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.codegen.packing.layout import narrow
from quorate.codegen.packing.sorted_collections import has_few_slots
from quorate.codegen.quantifiers import QuantifierEmitter
from quorate.compiler import ir
from quorate.language.types import BagType, MapType, UnionType


class StatementEmitter(QuantifierEmitter):
    """Emits statements in a frame. `on_guard(kind, site)` emits what happens when a `require` or `within` is false."""

    on_guard: Callable[[str, int], None]

    def statements(self, body: tuple[ir.Statement, ...]) -> None:
        for statement in body:
            self.statement(statement)

    def statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Assign(slot, value):
                self.assign(slot, self.emit(value))
            case ir.Store(target, value):
                # Python evaluates the right side before the keys on the left
                new = self.held(value.type, self.emit(value))
                self.store(self.target(target), new)
            case ir.Update():
                self.update(node)
            case ir.Branch(condition, then, otherwise, site):
                with self.b.if_else(self.emit(condition)) as (first, second):
                    with first:
                        self.observer.mark(site, 0)
                        self.statements(then)
                    with second:
                        self.observer.mark(site, 1)
                        self.statements(otherwise)
            case ir.For():
                self.loop(node)
            case ir.Block(label, body):
                with self.b.region("block") as leave:
                    self.frame.labels[label] = leave
                    self.statements(body)
            case ir.Leave(label):
                self.b.branch(self.frame.labels[label])
            case ir.Guard(kind, condition, site):
                with self.b.if_(self.b.not_(self.emit(condition))):
                    self.observer.mark(site, 1)
                    if kind == "assert":
                        self.frame.fault(site)
                    else:
                        self.on_guard(kind, site)
                self.observer.mark(site, 0)

    def held(self, kind: Any, value: Value) -> Value:
        """A value that a store to the state cannot change: a wide one is copied."""
        if narrow(kind):
            return value
        copy = self.room(kind)
        self.store(copy, value)
        return copy.address

    def target(self, target: ir.Target) -> PackedPlace:
        """The place in the state that a target means."""
        place = self.variable_place(target.variable, 0)
        for position, step in enumerate(target.path):
            if isinstance(step, str):
                place = self.field(place, step)
            else:
                index, site = step
                place = self.element_place(place, self._part_type(place, target, position), index, site)
        return place

    @staticmethod
    def _part_type(place: PackedPlace, target: ir.Target, position: int) -> Any:
        kind: Any = place.type
        if position == len(target.path) - 1:
            return target.type
        return kind.value_type if isinstance(kind, MapType) else kind.element

    def update(self, node: ir.Update) -> None:
        place = self.target(node.target)
        values = [self.held(argument.type, self.emit(argument)) for argument in node.arguments]
        full = self.failing(node.site)
        match node.operator:
            case "add":
                self.add(place, values[0], full)
            case "discard":
                self.discard(place, values[0])
            case "append":
                self.append(place, values[0], full)
            case "pop":
                self.pop(place, values[0], full)
            case "clear":
                self.clear(place)
            case _:
                raise TypeError(node.operator)

    def loop(self, node: ir.For) -> None:
        domain = node.domain
        if isinstance(domain, ir.Elements):
            # the loop goes over the collection as it was, whatever the body does to it
            kind = domain.container.type
            copy = self.spilled(kind, self.held(kind, self.emit(domain.container)))
            with self.each_element(copy, domain.option) as value:
                self._turn(node, value)
        else:
            with self.each(domain) as value:
                self._turn(node, value)

    def _turn(self, node: ir.For, value: Value) -> None:
        with self.b.region("turn") as leave:
            self.frame.labels[node.label] = leave
            self.assign(node.slot, value)
            self.statements(node.body)

    # -- receiving

    def consume(self, place: PackedPlace, message: Value, option: int) -> None:
        """Take a received message out of a bag."""
        kind = place.type
        if isinstance(kind, BagType):
            assert isinstance(kind.element, UnionType)
            self.discard(place, self.inject(kind.element, kind.element.options[option], message))
            if has_few_slots(kind) and kind.slots:
                # the message was there, so the last slot is free now: LLVM need not ask whether an answer fits
                self.clear(self.cell(place, i64(kind.slots - 1)))

    def dequeue(self, queue: PackedPlace) -> None:
        """Take the head out of a queue."""
        self.pop(queue, i64(0), lambda _: None)
