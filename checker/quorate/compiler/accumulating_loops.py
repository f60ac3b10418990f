"""Recognition of the `for` loops that amount to comprehensions, such as `for n in nodes: if up(n): votes += 1`."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read
from quorate.compiler.search_loops import (
    TRUE,
    Statements,
    assigned_slots,
    assigns_literal,
    carries_locals,
    has_many_branches,
    jump_targets,
)
from quorate.language.types import BoolType, IntType

FOLD_KINDS = {"add": "sum", "max2": "max", "min2": "min", "concat": "seq", "union": "set"}
"""The comprehension that repeats each operator."""
Loops = tuple[ir.Loop, ...]


class _NoAccumulationError(Exception):
    """The loop has an effect besides its updates, or an iteration reads what an earlier one has accumulated."""


@dataclass(frozen=True)
class Accumulation:
    """The `updates` that replace a loop. `checks` has every failure of the loop's other statements, and no effect."""

    checks: ir.Expr
    updates: tuple[ir.Assign, ...]


def as_accumulation(loop: ir.For, outer_slots: Collection[int]) -> Accumulation | None:
    """Return the comprehensions that a loop amounts to, or None. `outer_slots` is as in `as_search`.

    The loop may only add to sums, sets, lists, minima and maxima, or set flags. It must not read them otherwise, so
    that the iterations are independent.
    """
    if has_many_branches(loop):
        return None
    accumulators = assigned_slots(loop).keys() & outer_slots
    finder = _UpdateFinder(loop, accumulators)
    try:
        checks = finder.checks(loop)
        updates = list(finder.updates(loop.body, (_clause(loop),), loop.label))
    except _NoAccumulationError:
        return None
    if accumulators & (locals_read(checks) | assigned_slots(checks).keys()):
        return None
    for slot in accumulators:
        if not _commute([assignment for _, assignment in updates if assignment.slot == slot]):
            return None
    folds = [_repeat(assignment, loops, accumulators, loop.site) for loops, assignment in updates]
    return None if None in folds else Accumulation(checks, tuple(filter(None, folds)))


class _UpdateFinder:
    def __init__(self, loop: ir.For, accumulators: Collection[int]) -> None:
        self.loop = loop
        self.accumulators = accumulators

    def checks(self, loop: ir.For) -> ir.Expr:
        """Return an expression that runs all iterations without their updates."""
        if jump_targets(loop) or (loop is not self.loop and carries_locals(self.loop, loop, self.accumulators)):
            raise _NoAccumulationError
        body = ir.Block(loop.label, self._without_updates(loop.body))
        return ir.Fold(BoolType(), "all", (_clause(loop),), ir.Do(BoolType(), (body,), TRUE), None, ir.NO_SITE)

    def _without_updates(self, body: Statements) -> Statements:
        kept: list[ir.Statement] = []
        for statement in body:
            match statement:
                case ir.Assign(slot) if slot in self.accumulators:
                    pass
                case ir.Assign() | ir.Leave():
                    kept.append(statement)
                case ir.Branch(condition, then, otherwise):
                    kept.append(ir.Branch(condition, self._without_updates(then), self._without_updates(otherwise)))
                case ir.Block(_, (ir.For() as inner,)):
                    kept.append(ir.Branch(self.checks(inner), (), ()))
                case _:
                    raise _NoAccumulationError
        return tuple(kept)

    def updates(self, body: Statements, loops: Loops, label: int) -> Iterator[tuple[Loops, ir.Assign]]:
        """Yield each update in `body`, the rest of an iteration, with the clauses that select its executions."""
        for position, statement in enumerate(body):
            match statement:
                case ir.Leave():
                    return
                case ir.Assign(slot) if slot in self.accumulators:
                    yield loops, statement
                    continue
                case ir.Branch(condition, then, otherwise):
                    # After a `continue`, the rest of the iteration belongs to the branches that get there.
                    rest = body[position + 1 :] if label in jump_targets(statement) else None
                    negated = ir.Operate(BoolType(), "not", (condition,))
                    for test, branch in ((condition, then), (negated, otherwise)):
                        yield from self.updates((*branch, *(rest or ())), _with_filter(loops, test), label)
                    if rest is not None:
                        return
                case ir.Block(_, (ir.For() as inner,)):
                    yield from self.updates(inner.body, (*loops, _clause(inner)), inner.label)
                    continue
            # Later statements may read the temporaries that this one assigns.
            temporaries = self._without_updates((statement,))
            if assigned_slots(temporaries):
                loops = _with_filter(loops, ir.Do(BoolType(), temporaries, TRUE))


def _clause(loop: ir.For) -> ir.Loop:
    return ir.Loop(loop.slot, loop.domain, (), ())


def _with_filter(loops: Loops, condition: ir.Expr) -> Loops:
    *outer, inner = loops
    return (*outer, replace(inner, conditions=(*inner.conditions, condition)))


def _commute(updates: list[ir.Assign]) -> bool:
    """Return True if the updates of one accumulator may be applied in any order."""
    if all(map(assigns_literal, updates)):
        return len(set(updates)) <= 1
    operators = {update.value.operator if isinstance(update.value, ir.Operate) else None for update in updates}
    return len(updates) == 1 or (len(operators) == 1 and "concat" not in operators)


def _repeat(update: ir.Assign, loops: Loops, accumulators: Collection[int], site: int | None) -> ir.Assign | None:
    """Return one assignment with the effect of an update in all iterations of `loops`, or None."""
    site = ir.NO_SITE if site is None else site
    kind = update.value.type
    old = ir.Local(kind, update.slot)
    if assigns_literal(update):
        is_reached = ir.Fold(BoolType(), "any", loops, TRUE, None, site)
        return ir.Assign(update.slot, ir.Choose(kind, is_reached, update.value, old))
    match update.value:
        case ir.Operate(_, operator, (ir.Local(_, update.slot) as accumulator, operand)) if operator in FOLD_KINDS:
            if accumulator != old or (locals_read(operand) | assigned_slots(operand).keys()) & {*accumulators}:
                return None
        case _:
            return None
    match operator, operand:
        case "max2" | "min2", _ if isinstance(operand.type, IntType):
            total = ir.Fold(kind, FOLD_KINDS[operator], loops, operand, old, site)
        case "add", _ if isinstance(operand.type, IntType):
            total = ir.Fold(kind, "sum", loops, operand, None, site)
        case "concat" | "union", ir.Display(_, (item,)) if (item.type,) == tuple(kind.parts):
            total = ir.Fold(kind, FOLD_KINDS[operator], loops, item, None, site)
        case _:
            return None
    return ir.Assign(update.slot, replace(update.value, arguments=(old, total)))
