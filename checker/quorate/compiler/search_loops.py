"""Recognition of the `for` loops that search for their first match, such as `for n in nodes: if bad(n): return n`."""

from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass

from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, walk_ir
from quorate.language.types import BoolType

Statements = tuple[ir.Statement, ...]
TRUE = ir.Const(BoolType(), True)
FALSE = ir.Const(BoolType(), False)
MAX_BRANCHES = 8
"""Each branch may double the size of the condition."""


class _NoSearchError(Exception):
    """An iteration may have an effect without ending the loop."""


@dataclass(frozen=True)
class SearchLoop:
    """A `loop` in which the first iteration that `matches` ends the loop, and no earlier one has an effect.

    `exits` are the statements with which a matching iteration may end, from its first effect on.
    """

    loop: ir.For
    matches: ir.Expr
    exits: tuple[Statements, ...]

    def as_quantifier(self) -> ir.Branch | None:
        """Return the equivalent `if any(...): exit`, or None if it may matter which iteration matches."""
        for *assignments, last in self.exits:
            if not isinstance(last, ir.Leave) or not all(map(assigns_literal, assignments)):
                return None
        if len(set(self.exits)) > 1:
            return None
        return ir.Branch(_in_any_iteration(self.loop, self.matches), self.exits[0], ())


def as_search(loop: ir.For, outer_slots: Collection[int]) -> SearchLoop | None:
    """Return the search that a loop amounts to, or None.

    An effect is a guard, a write to the state, or an assignment to one of `outer_slots`. These must include every local
    that is bound before the loop or read after it, such as the result of an inlined helper, because assignments to
    other locals do not outlive their iteration.
    """
    if has_many_branches(loop):
        return None
    finder = _LoopExits(loop, outer_slots)
    try:
        matches = finder.in_rest(loop.body, loop.label)
    except _NoSearchError:
        return None
    return SearchLoop(loop, matches, tuple(finder.exits)) if finder.exits else None


def has_many_branches(loop: ir.For) -> bool:
    return sum(isinstance(node, ir.Branch) for node in walk_ir(loop.body)) > MAX_BRANCHES


class _LoopExits:
    """The conditions under which parts of a loop exit it. `exits` collects the statements that do so."""

    def __init__(self, loop: ir.For, outer_slots: Collection[int]) -> None:
        self.inner_labels = labels_in(loop)
        self.outer_slots = outer_slots
        self.loop = loop
        self.exits: list[Statements] = []

    def in_rest(self, body: Statements, next_iteration: int) -> ir.Expr:
        """Return the condition that `body`, the rest of an iteration, exits the loop."""
        rest = body[1:]
        match body[0] if body else ir.Leave(next_iteration):
            case ir.Leave(label) if label == next_iteration:
                return FALSE
            case ir.Assign(slot, value) as assignment if slot not in self.outer_slots:
                self._check_is_pure(value)
                return ir.Do(BoolType(), (assignment,), self.in_rest(rest, next_iteration))
            case ir.Branch(condition, then, otherwise):
                self._check_is_pure(condition)
                outcomes = (self.in_rest((*branch, *rest), next_iteration) for branch in (then, otherwise))
                return ir.Choose(BoolType(), condition, *outcomes)
            case ir.Block(_, (ir.For() as inner,)) | (ir.For() as inner) if not carries_locals(self.loop, inner):
                # If the inner loop is no search, it may still be one of the effects before an exit.
                with suppress(_NoSearchError):
                    self._check_is_pure(inner.domain)
                    in_inner = _in_any_iteration(inner, self.in_rest(inner.body, inner.label))
                    return ir.Lazy(BoolType(), "or", (in_inner, self.in_rest(rest, next_iteration)))
        if (ending := self._certain_exit(body)) is None:
            raise _NoSearchError
        self.exits.append(ending)
        return TRUE

    def _certain_exit(self, body: Statements) -> Statements | None:
        """Return the statements up to the one by which every path has exited the loop, or None if some path stays."""
        for position, statement in enumerate(body):
            if jump_targets(statement) & self.inner_labels:
                return None
            match statement:
                case ir.Leave():
                    return body[: position + 1]
                case ir.Branch(_, then, otherwise) if self._certain_exit(then) and self._certain_exit(otherwise):
                    return body[: position + 1]
        return None

    def _check_is_pure(self, part: ir.Expr | ir.Domain) -> None:
        if any(slot in self.outer_slots for slot in assigned_slots(part)):
            raise _NoSearchError


def _in_any_iteration(loop: ir.For, condition: ir.Expr) -> ir.Expr:
    return ir.Fold(BoolType(), "any", (ir.Loop(loop.slot, loop.domain, (), ()),), condition, None, ir.NO_SITE)


def labels_in(code: object) -> set[int]:
    return {node.label for node in walk_ir(code) if isinstance(node, ir.For | ir.Block)}


def jump_targets(code: object) -> set[int]:
    """Return the labels outside some code to which it may jump."""
    return {node.label for node in walk_ir(code) if isinstance(node, ir.Leave)} - labels_in(code)


def carries_locals(outer: ir.For, inner: ir.For, ignored: Collection[int] = ()) -> bool:
    """Return True if a nested loop changes a local of the loop around it, other than the `ignored` ones."""
    assigned = assigned_slots(outer)
    read = locals_read(outer).difference(ignored)
    return any(assigned[slot] > count for slot, count in assigned_slots(inner).items() if slot in read)


def assigned_slots(code: object) -> Counter[int]:
    return Counter(node.slot for node in walk_ir(code) if isinstance(node, ir.Assign))


def assigns_literal(statement: ir.Statement) -> bool:
    # Constants that depend on different parameters may compare equal.
    return isinstance(statement, ir.Assign) and isinstance(statement.value, ir.Const) and statement.value.source is None
