"""A flow analysis that finds where the IR's values may differ from Python's objects.

Python has one object where the IR has a copy for each name. A write changes one copy, and makes the others *stale*.
The IR is exact unless it reads a stale copy, or ends the step with one in the state. Either is a *doubt*.

Every binding is an `Assign` in the IR, whichever syntax it comes from, and helpers are inlined. A step starts without
aliases, because `shared_objects.py` refuses a model in which they would matter.
An expression without a rule makes every later write doubtful.
"""

import ast
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from typing import Any, NamedTuple, assert_never

from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, read_set, walk_ir
from quorate.compiler.objects.aliases import Alias, Doubt, Facts, Origin, merge
from quorate.compiler.objects.marks import ObjectMarks, SourceNode
from quorate.compiler.objects.origins import OriginAnalysis, has_distinct_values, has_mutable_parts
from quorate.compiler.objects.paths import (
    ANY,
    SIZE,
    Path,
    PathKey,
    Root,
    excluded_keys,
    key_of,
    local,
    position_of,
    step_into,
)
from quorate.language.objects.cells import Cell, holds_immutable, types_along
from quorate.language.types import BagType, NetworkType, SeqType


class Write(NamedTuple):
    """A write, as Python makes it: it changes the object at `changed` in place, or assigns a whole variable."""

    source: SourceNode
    changed: Cell | None
    """None for a write to a local or to a whole variable."""


class Provenance(OriginAnalysis):
    """The analysis of one action or property of `model`. `start` is the source of its arguments."""

    def __init__(self, model: Any, part: ir.ActionIR | ir.PropertyIR, marks: ObjectMarks, start: SourceNode) -> None:
        super().__init__(marks, list(model._meta.variables.values()))
        self.model = model
        self.variable_names = list(model._meta.variables)
        self.writes: dict[int, Write] = {}
        self.unexplained_writes: set[int] = set()
        """The writes that follow an expression without a rule."""
        self.final_aliases: frozenset[Alias] = frozenset()
        """The pairs of paths that may hold one object when the step ends."""
        self._source = start
        self._reads = _count_reads(part)
        self._is_reachable = True
        self._at_label: dict[int, Facts | None] = {}
        # For each list that Python produces lazily, the roots whose changes it would see.
        self._watchers: dict[Root, tuple[set[Root], SourceNode]] = {}
        self._assigned_variables: set[Root] = set()
        if isinstance(part, ir.PropertyIR):
            self.read(part.condition)
        else:
            self._run_action(part)

    def _run_action(self, action: ir.ActionIR) -> None:
        for choice in action.choices:
            self.enter_loop(choice.slot, choice.domain)
            self.next_element(choice.slot, choice.domain)
        self.run_block(action.body)
        if (end := self._facts) is not None:
            self.tracker.doubts.update(doubt for path, doubt in end.stale if path[0].kind in ("variable", "constant"))
            self.final_aliases = end.aliases

    # -- control flow

    @property
    def _facts(self) -> Facts | None:
        return self.tracker.facts if self._is_reachable else None

    @_facts.setter
    def _facts(self, facts: Facts | None) -> None:
        self._is_reachable = facts is not None
        self.tracker.facts = facts or Facts()

    def run_block(self, body: Iterable[ir.Statement]) -> None:
        outer = self._source
        for statement in body:
            if self._is_reachable:
                self._source = self.marks.sources.get(statement) or outer
                self._run(statement)
        self._source = outer

    def _run(self, statement: ir.Statement) -> None:
        match statement:
            case ir.Assign() if not self.marks.write(statement).in_place:
                self._assign(statement)
            case ir.Assign() | ir.Store() | ir.Update():
                self._write(statement)
            case ir.Guard(_, condition):
                self.read(condition)
                self.assume(condition, True)
            case ir.Branch():
                self._run_branch(statement)
            case ir.For():
                self._run_loop(statement)
            case ir.Block(label, body):
                self.run_block(body)
                self._facts = merge(self._facts, self._at_label.pop(label, None))
            case ir.Leave(label):
                self._at_label[label] = merge(self._at_label.get(label), self._facts)
                self._facts = None
            case unknown:
                assert_never(unknown)

    def _run_branch(self, branch: ir.Branch) -> None:
        self.read(branch.condition)
        before = self._facts
        after = None
        for outcome, body in ((True, branch.then), (False, branch.otherwise)):
            self._facts = before
            self.assume(branch.condition, outcome)
            self.run_block(body)
            after = merge(after, self._facts)
        self._facts = after

    def _run_loop(self, loop: ir.For) -> None:
        """Repeat the body until the facts at its start stop growing."""
        self.enter_loop(loop.slot, loop.domain)
        start = None
        known = None
        while (grown := merge(start, self._facts)) != start or known != self._flow_insensitive_facts():
            self._facts = start = grown
            known = self._flow_insensitive_facts()
            self.next_element(loop.slot, loop.domain)
            self.run_block(loop.body)
            self._facts = merge(self._facts, self._at_label.pop(loop.label, None))
            self._end_iteration(loop.slot, loop.domain)
        self._facts = start

    def _flow_insensitive_facts(self) -> tuple[int, ...]:
        return len(self._assigned_variables), len(self._watchers), self.has_unknown_origin

    def enter_loop(self, slot: int, domain: ir.Domain) -> None:
        self.tracker.forget_keys(local(slot))
        if not isinstance(domain, ir.Elements):
            self.read(domain)
            return
        origins = self.origins(domain.container)
        for key in excluded_keys(domain.container):
            self.tracker.assume_unequal(_any_element(slot), key)
        # A bag is Quorate's own class, and iterates over a copy.
        is_bag = isinstance(domain.container.type, BagType)
        self._bind(Root("iterator", slot), self.elements(origins) if is_bag else origins)
        if slot in self.marks.lazy:
            self._watch(Root("iterator", slot), domain.container)

    def next_element(self, slot: int, domain: ir.Domain) -> None:
        if isinstance(domain, ir.Elements):
            element = (Root("iterator", slot), position_of(slot))
            self.tracker.locate(element)
            self._bind(local(slot), [Origin((), element)] if domain.type.is_mutable else [])
            for key in self.tracker.unequal_to(_any_element(slot)):
                self.tracker.assume_unequal(key_of(ir.Local(domain.type, slot)), key)

    def _end_iteration(self, slot: int, domain: ir.Domain) -> None:
        """Turn the loop's variable and position into keys that differ from those of all later iterations."""
        counters = [position_of(slot)]
        if has_distinct_values(domain):
            counters.append(key_of(ir.Local(domain.type, slot)))
        earlier = {key: PathKey("earlier", key, key.reads) for key in counters}
        self.tracker.forget_keys(local(slot), lambda key: key if key in earlier.values() else earlier.get(key, ANY))

    # -- bindings

    def _assign(self, statement: ir.Assign) -> None:
        root = local(statement.slot)
        # The lowering copies a local where two branches join.
        is_join = self.marks.sources.get(statement) is None and statement.slot in self.marks.names
        self._bind(root, self.origins(statement.value), keeps_links=is_join)
        self.tracker.forget_keys(root)
        if statement.slot in self.marks.lazy:
            self._watch(root, statement.value)

    def forget_own_locals(self, block: ir.Do) -> None:
        """Drop the names of a helper that has returned, so that no later write makes them stale."""
        inside = _count_reads(block)
        read_before: set[int] = set()
        for statement in block.body:
            read_before |= locals_read(statement)
            if not isinstance(statement, ir.Assign) or statement.slot in read_before:
                continue
            if inside[statement.slot] == self._reads[statement.slot]:
                self.tracker.remove((local(statement.slot),))

    def _watch(self, root: Root, value: ir.Expr) -> None:
        """Make a list stale whenever something changes that its `value` reads, since Python produces it lazily."""
        paths = (path for slot in locals_read(value) for path in self.tracker.all_paths((local(slot),)))
        watched = {path[0] for path in paths} | {Root("variable", index) for index in read_set(value)}
        self._watchers[root] = watched, self._source

    def _bind(self, root: Root, origins: list[Origin], *, keeps_links: bool = False) -> None:
        self.tracker.hold(origins, self._source, keeps_links=keeps_links)
        self.tracker.remove((root,))
        if origins:
            self.tracker.place([(root,)])
        self.bound_in[root] = self.clauses

    # -- writes

    def _write(self, statement: ir.Assign | ir.Store | ir.Update) -> None:
        if isinstance(statement, ir.Assign):
            root = local(statement.slot)
            self.writes[id(statement)] = Write(self._source, None)
            self._change_contents(statement, (root,))
        else:
            root = Root("variable", statement.target.variable)
            if isinstance(self.variables[root.number], NetworkType):
                # Sending copies the message.
                self.read(statement)
                self.tracker.forget_keys(root)
                return
            self._write_state(statement, root)
        if self.has_unknown_origin:
            self.unexplained_writes.add(id(statement))
        for watcher, (watched, link) in self._watchers.items():
            if root in watched:
                self.tracker.add(stale=[((watcher,), Doubt(link, id(statement)))])
        self.tracker.forget_keys(root)

    def _write_state(self, statement: ir.Store | ir.Update, root: Root) -> None:
        mark = self.marks.write(statement)
        selectors = [*(step if isinstance(step, str) else step[0] for step in statement.target.path), *mark.below]
        self.read(tuple(selector for selector in selectors if not isinstance(selector, str)))
        cell = (self.variable_names[root.number], *(step if isinstance(step, str) else None for step in selectors))
        owners = types_along(self.model._meta.variables, cell)
        path = (root, *(step_into(kinds[0], selector) for kinds, selector in zip(owners, selectors, strict=False)))
        is_in_place = isinstance(statement, ir.Update) or (
            mark.in_place and not self._rebinds(root, cell, mark.operand)
        )
        changed = cell if is_in_place else cell[:-1]
        self.writes[id(statement)] = Write(self._source, changed or None)
        if isinstance(statement, ir.Update):
            self._update(statement, path)
        elif is_in_place:
            self._change_contents(statement, path)
        else:
            self._replace(statement, path)
        stores_object = isinstance(statement, ir.Update) or (mark.value or statement.value).type.is_mutable
        if stores_object and (mark.operand is None or is_in_place):
            self._assigned_variables.add(root)

    def _rebinds(self, root: Root, cell: Cell, operand: ast.expr | None) -> bool:
        """Return True for `+=` or `|=` on a cell that certainly holds a tuple or a frozenset."""
        # An earlier assignment may have put a list or a set there.
        if operand is None or root in self._assigned_variables or not holds_immutable(self.model, cell):
            return False
        [kind, *_] = types_along(self.model._meta.variables, cell)[-1]
        # Models write `init=()` for any empty sequence, but an annotation is reliable.
        is_annotated = len(cell) > 1 and cell[-1] is not None
        return is_annotated or not isinstance(kind, SeqType) or isinstance(operand, ast.Tuple)

    def _replace(self, statement: ir.Store, path: Path) -> None:
        """Give the place at `path` another object."""
        owner, step = path[:-1], path[-1]
        self.tracker.hold(self.origins(self.marks.write(statement).value or statement.value), self._source)
        if owner:
            self.tracker.locate(owner)
            self.tracker.change(owner, step, id(statement))
        self.tracker.remove(path)
        self.tracker.place([(*name, step) for name in self.tracker.all_paths(owner)] if owner else [path])

    def _change_contents(self, statement: ir.Store | ir.Assign, path: Path) -> None:
        """Give the collection at `path` the elements of the assigned value."""
        value = self.marks.write(statement).value or statement.value
        if self.marks.write(statement).has_generator:
            self._read_during_change(statement, value, path)
        elements = self.elements(self.origins(value))
        self.tracker.locate((*path, SIZE))
        self.tracker.hold(elements if has_mutable_parts(value.type) else [], self._source)
        self.tracker.change(path, SIZE, id(statement))
        self.tracker.remove(path, only_parts=True)
        self.tracker.forget_positions(path, has_shifted=True)
        self.tracker.place(self.tracker.all_paths(path))

    def _read_during_change(self, statement: ir.Statement, value: ir.Expr, path: Path) -> None:
        """Doubt a generator that reads the collection that it fills, as in `s.update(x + 1 for x in s)`."""
        before = self.tracker.facts
        doubt = Doubt(self._source, id(statement))
        self.tracker.add(stale=[((*name, SIZE), doubt) for name in self.tracker.all_paths(path)])
        folds = (node for node in walk_ir(value) if isinstance(node, ir.Fold) and self.marks.converted(node) is None)
        for fold in folds:
            self.read(_without_duplicate_test(fold))
        self.tracker.facts = before

    def _update(self, statement: ir.Update, path: Path) -> None:
        self.tracker.locate((*path, SIZE))
        if statement.operator == "append":
            added = [origin._replace(part=(ANY, *origin.part)) for origin in self.origins(statement.arguments[0])]
            self.tracker.hold(added, self._source)
        else:
            # A set and a bag hold copies of their elements, since these must be hashable.
            self.read(statement.arguments)
        self.tracker.change(path, SIZE, id(statement))
        if statement.operator == "clear":
            self.tracker.remove(path, only_parts=True)
        elif statement.operator == "pop":
            self.tracker.remove((*path, step_into(statement.target.type, statement.arguments[0])))
        if isinstance(statement.target.type, SeqType):
            self.tracker.forget_positions(path, has_shifted=statement.operator != "append")
        self.tracker.place(self.tracker.all_paths(path))


def _count_reads(code: Any) -> Counter[int]:
    return Counter(node.slot for node in walk_ir(code) if isinstance(node, ir.Local))


def _any_element(slot: int) -> PathKey:
    """Return the key for every element that the loop with the variable `slot` will reach."""
    return PathKey("expression", Root("iterator", slot))


def _without_duplicate_test(fold: ir.Fold) -> ir.Fold:
    """Drop `if x not in ...` from the generator of a set, which has the same elements whenever the test runs."""

    def is_needed(condition: ir.Expr) -> bool:
        match condition:
            case ir.Operate(_, "not", (ir.Operate(_, "contains", (_, item)),)):
                return fold.kind != "set" or key_of(item) == ANY or key_of(item) != key_of(fold.element)
        return True

    loops = (replace(loop, conditions=tuple(filter(is_needed, loop.conditions))) for loop in fold.loops)
    return replace(fold, loops=tuple(loops))
