"""Recognition of the `for` loops that amount to `any`, such as `for n in nodes: if bad(n): return False`."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Collection

from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, walk_ir
from quorate.language.types import BoolType

Statements = tuple[ir.Statement, ...]
TRUE = ir.Const(BoolType(), True)
FALSE = ir.Const(BoolType(), False)
MAX_BRANCHES = 8
"""Each branch may double the size of the condition."""


class _NoSearchError(Exception):
    """The loop has an effect besides its exit."""


def as_quantifier(loop: ir.For, outer_slots: Collection[int]) -> ir.Branch | None:
    """Return the equivalent `if any(...): exit`, or None if there is none.

    Every exit must assign the same constants and jump to the same place. No other statement may write the state, or one
    of `outer_slots`. These must include every local that is bound before the loop or read after it, such as the result
    of an inlined helper, because assignments to other locals do not outlive their iteration.
    """
    if sum(isinstance(node, ir.Branch) for node in walk_ir(loop.body)) > MAX_BRANCHES:
        return None
    search = _LoopExits(loop, outer_slots)
    try:
        condition = search.in_any_iteration(loop)
    except _NoSearchError:
        return None
    return ir.Branch(condition, search.exits[0], ()) if len(set(search.exits)) == 1 else None


class _LoopExits:
    """The conditions under which parts of a loop exit it. `exits` collects the statements that do so."""

    def __init__(self, loop: ir.For, outer_slots: Collection[int]) -> None:
        self.inner_labels = {node.label for node in walk_ir(loop) if isinstance(node, ir.For | ir.Block)}
        self.outer_slots = outer_slots
        self.assigned = _assigned_slots(loop)
        self.read = locals_read(loop)
        self.exits: list[Statements] = []

    def in_any_iteration(self, loop: ir.For) -> ir.Expr:
        clause = ir.Loop(loop.slot, loop.domain, (), ())
        return ir.Fold(BoolType(), "any", (clause,), self._in_rest(loop.body, loop.label), None, ir.NO_SITE)

    def _in_rest(self, body: Statements, next_iteration: int) -> ir.Expr:
        constants = tuple(itertools.takewhile(_assigns_literal, body))
        match body[len(constants) :]:
            case (ir.Leave(label) as jump, *_) if label not in self.inner_labels:
                self.exits.append((*constants, jump))
                return TRUE
        rest = body[1:]
        match body[0] if body else ir.Leave(next_iteration):
            case ir.Leave(label) if label == next_iteration:
                return FALSE
            case ir.Assign(slot) as assignment if slot not in self.outer_slots:
                return ir.Do(BoolType(), (assignment,), self._in_rest(rest, next_iteration))
            case ir.Branch(condition, then, otherwise):
                outcomes = (self._in_rest((*branch, *rest), next_iteration) for branch in (then, otherwise))
                return ir.Choose(BoolType(), condition, *outcomes)
            case ir.Block(_, (ir.For() as inner,)) if not self._carries_locals(inner):
                return ir.Lazy(BoolType(), "or", (self.in_any_iteration(inner), self._in_rest(rest, next_iteration)))
        raise _NoSearchError

    def _carries_locals(self, inner: ir.For) -> bool:
        """Return True if a nested loop changes a local of the loop around it."""
        inside = _assigned_slots(inner)
        return any(self.assigned[slot] > count for slot, count in inside.items() if slot in self.read)


def _assigned_slots(loop: ir.For) -> Counter[int]:
    return Counter(node.slot for node in walk_ir(loop) if isinstance(node, ir.Assign))


def _assigns_literal(statement: ir.Statement) -> bool:
    # Constants that depend on different parameters may compare equal.
    return isinstance(statement, ir.Assign) and isinstance(statement.value, ir.Const) and statement.value.source is None
