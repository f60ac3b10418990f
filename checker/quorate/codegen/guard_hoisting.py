"""Conditions of an action are evaluated as soon as the arguments that they need are chosen.

The `require`s and assignments that a body begins with need not wait for the last argument. They keep the order of the
text, so the same conditions are evaluated of the same choices, only once for all choices of the later arguments.

A later `require` may need fewer arguments than one before it. Then a part of it is also a *filter*: if it is false, the
choices of the other arguments are skipped. Nobody can tell: nothing on the way to it can fail, and they are only
skipped once everything that could be observed on the way has been. A condition on the argument that is chosen next is
a *sieve* in the same way: it may be asked of all its values at once, before one is chosen. If it also needs a later
argument that has few values, the sieve is that it holds with one of them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import takewhile

from quorate.codegen.speculation_safety import silent
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_of, nodes, read, with_locals, written
from quorate.language.types import BagType, IntType, NodeType, SetType, Type

LEAST_SIFTED = 4
"""The values that an argument must have for its sieves to save more than they cost."""


@dataclass(frozen=True)
class Filter:
    """A part of the `require` at `site`; the sites `passed` are those of the `require`s between here and there."""

    condition: ir.Expr
    site: int
    passed: tuple[int, ...]


@dataclass(frozen=True)
class EvaluationOrder:
    """An action in the order of its evaluation: `early[N]` and `filters[N]` once N arguments are chosen, and `rest` as
    part of the step.

    `sieves[N]` are the conditions on argument N, counted from 0, that may be asked before it is chosen. `required`
    are those that may be asked before anything else: they read no local but arguments.
    """

    early: tuple[tuple[ir.Statement, ...], ...]
    filters: tuple[tuple[Filter, ...], ...]
    sieves: tuple[tuple[Filter, ...], ...]
    rest: tuple[ir.Statement, ...]
    required: tuple[Filter, ...]


@dataclass(frozen=True)
class _EarlyPart:
    """Something that the body evaluates once `level` arguments are chosen."""

    level: int
    is_silent: bool
    site: int | None = None


def schedule(action: ir.ActionIR, variables: tuple[tuple[str, Type], ...]) -> EvaluationOrder:
    """Find out when each condition of an action is evaluated. `variables` are those of the system."""
    return _Scheduler(action, variables).run()


class _Scheduler:
    def __init__(self, action: ir.ActionIR, variables: tuple[tuple[str, Type], ...]) -> None:
        self.action = action
        self.chosen = len(action.choices)
        self.step = self.chosen + 1
        # how many arguments must be chosen before a local has its value
        self.level_of_local = {choice.slot: number for number, choice in enumerate(action.choices, 1)}
        # locals that only name an expression, with that expression
        self.named: dict[int, ir.Expr] = {}
        self.assigned = Counter(node.slot for node in nodes(action.body) if isinstance(node, ir.Assign))
        # receiving takes the message out of a bag or queue, and what the body reads is what is left
        taken_from = action.receives is not None and not isinstance(variables[action.receives][1], SetType)
        self.changed_by_receive = {action.receives} if taken_from else set()

    def run(self) -> EvaluationOrder:
        leading, rest = _split(self.action.body)
        levels: list[list[ir.Statement]] = [[] for _ in range(self.step + 1)]
        filters: list[list[Filter]] = [[] for _ in range(self.chosen + 1)]
        sieves: list[list[Filter]] = [[] for _ in range(self.chosen)]
        asked: list[_EarlyPart] = []
        required: list[Filter] = []
        # nothing is evaluated where no message has come, or where a collection that an argument is from is empty
        held = (number for number, one in enumerate(self.action.choices, 1) if isinstance(one.domain, ir.Elements))
        level = max(held, default=0)
        for statement in leading:
            if isinstance(statement, ir.Assign):
                # a local that changes later must begin anew with each choice
                changes = self.assigned[statement.slot] > 1
                level = self.step if changes else max(level, self.level(statement.value))
                self.level_of_local[statement.slot] = level
                asked.append(_EarlyPart(level, silent(statement.value)))
                if not changes and silent(statement.value):
                    self.named[statement.slot] = with_locals(statement.value, self.named)
            elif isinstance(statement, ir.Guard):
                level = max(level, self.level(statement.condition))
                for part in conjuncts(statement.condition):
                    own = self.level(part)
                    if own < min(level, self.chosen):
                        filters[own] += _skipping(part, statement.site, [one for one in asked if one.level > own])
                    spelled = with_locals(part, self.named)
                    if own < self.step and locals_of(spelled).isdisjoint(self.assigned):
                        required += _skipping(spelled, statement.site, asked)
                    for needs, whole in self.sieves(spelled, own):
                        before = [one for one in asked if one.level >= needs]
                        sieves[needs - 1] += _skipping(whole, statement.site, before)
                    asked.append(_EarlyPart(level, silent(part)))
                asked.append(_EarlyPart(level, True, statement.site))
            levels[level].append(statement)
        *early, late = map(tuple, levels)
        return EvaluationOrder(
            tuple(early), tuple(map(tuple, filters)), tuple(map(tuple, sieves)), (*late, *rest), tuple(required)
        )

    def level(self, value: ir.Expr) -> int:
        """The number of arguments that must be chosen before a value is known."""
        if read(value) & self.changed_by_receive:
            return self.step
        slots = locals_of(value)
        return max((self.level_of_local.get(slot, 0) for slot in slots), default=0)

    def sieves(self, condition: ir.Expr, level: int) -> Iterator[tuple[int, ir.Expr]]:
        """The sieves that a condition of some level makes, each with its own level."""
        if not 0 < level <= self.chosen or not self.is_of_argument(condition, level - 1):
            return
        yield level, condition
        choice = self.action.choices[level - 1]
        match choice.domain:
            case ir.AllOf(NodeType() as kind) if 0 < kind.cardinality < LEAST_SIFTED:
                each = (with_locals(condition, {choice.slot: ir.Const(kind, n)}) for n in range(kind.cardinality))
                some = ir.Lazy(condition.type, "or", tuple(each))
                if 0 < (before := self.level(some)) < level and self.is_of_argument(some, before - 1):
                    yield before, some

    def is_of_argument(self, value: ir.Expr, number: int) -> bool:
        """True if a value is known as soon as the argument is chosen: it needs no local that is computed later."""
        slots = locals_of(value)
        argument = self.action.choices[number].slot
        computed = {slot for slot, level in self.level_of_local.items() if level > number} - {argument}
        return not slots & computed and argument not in self.assigned


def _skipping(condition: ir.Expr, site: int, passed: list[_EarlyPart]) -> list[Filter]:
    """The filter that a part of the `require` at `site` makes, if what it would skip cannot fail."""
    if not silent(condition) or not all(one.is_silent for one in passed):
        return []
    return [Filter(condition, site, tuple(one.site for one in passed if one.site is not None))]


def after_step(constraint: ir.PropertyIR, action: ir.ActionIR) -> ir.PropertyIR:
    """The parts of a constraint that a step may break. The others hold: they did in the state that it began in."""
    changed = {*written(action.body), action.receives}
    parts = tuple(part for part in conjuncts(constraint.condition) if read(part) & changed)
    kind = constraint.condition.type
    return replace(constraint, condition=ir.Lazy(kind, "and", parts) if parts else ir.Const(kind, True))


def before_step(constraint: ir.PropertyIR, action: ir.ActionIR) -> ir.Expr | None:
    """A part of a constraint that is known before a step, in terms of the old state: a limit to the size of a bag that
    the action surely adds to. Most steps that send a message are dropped for that. None if there is no such part."""
    for part in takewhile(silent, conjuncts(after_step(constraint, action).condition)):
        match part:
            case ir.Operate(
                _, _, (ir.Operate(kind, "len", (ir.Variable(BagType(), index) as bag,)), ir.Const() as most)
            ):
                added = sum(_is_added_to(one, index) for one in _surely_done(action.body))
                changes = (one.target.variable for one in nodes(action.body) if isinstance(one, ir.Store | ir.Update))
                if added and added == Counter(changes)[index] and index != action.receives:
                    before = ir.Operate(kind, "len", (replace(bag, state=1),))
                    after = ir.Operate(kind, "add", (before, ir.Const(IntType(added, added), added)))
                    return replace(part, arguments=(after, most))
    return None


def _is_added_to(statement: ir.Statement, variable: int) -> bool:
    return isinstance(statement, ir.Update) and (statement.target.variable, statement.operator) == (variable, "add")


def _surely_done(body: tuple[ir.Statement, ...]) -> Iterator[ir.Statement]:
    """Statements that each step of a body does, once."""
    for statement in body:
        if isinstance(statement, ir.Block):
            yield from _surely_done(statement.body)
        if any(isinstance(node, ir.Leave) for node in nodes(statement)):
            return
        yield statement


def conjuncts(condition: ir.Expr) -> tuple[ir.Expr, ...]:
    """The conditions that all hold if this one does, in the order in which they are evaluated."""
    if isinstance(condition, ir.Lazy) and condition.operator == "and":
        return tuple(part for argument in condition.arguments for part in conjuncts(argument))
    return (condition,)


def _split(body: tuple[ir.Statement, ...]) -> tuple[tuple[ir.Statement, ...], tuple[ir.Statement, ...]]:
    """The `require`s and assignments that a body begins with, also inside inlined helpers, and what follows them."""
    leading: tuple[ir.Statement, ...] = ()
    for position, statement in enumerate(body):
        behind = body[position + 1 :]
        match statement:
            case ir.Assign() | ir.Guard("require"):
                leading += (statement,)
            case ir.Block(label, inner):
                first, rest = _split(inner)
                leading += first
                if rest:
                    return leading, (ir.Block(label, rest), *behind)
            case _:
                return leading, (statement, *behind)
    return leading, ()
