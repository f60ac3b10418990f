"""IR → formulas over any number of nodes: what an action does to a state.

What has no formula in a guard is left out: there are more steps then, never fewer, and what is proved of them is proved
of the model's.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.prove.parameterized import sequences
from quorate.analyses.prove.parameterized.expressions import AnyEvaluator, own_type
from quorate.analyses.prove.parameterized.fifo_channels import received
from quorate.analyses.prove.parameterized.loops import (
    AllTurns,
    Write,
    accesses,
    gathered,
    is_plain,
    refuse_order,
    spots,
    write_keys,
)
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.symbolic_parameters import LONG
from quorate.analyses.prove.parameterized.values import AnySequence, SentMessage, Value, for_all, merged, remembering
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.language.types import BagType, MapType, RecordType, SeqType, SetType
from quorate.smt.terms import Truth, and_, if_, less, not_, or_
from quorate.smt.values import CannotEncode


@dataclass(frozen=True)
class AnyStep:
    """What an action does: if it can be taken, `after` is the state it leads to.

    `failures` has the conditions under which it may fail, by site (None if unknown). Loop variables are free in them.
    """

    enabled: Truth
    after: list[Value]
    failures: tuple[tuple[int | None, Truth], ...] = ()


class AnyExecutor(AnyEvaluator):
    """Executes the statements of an action with a `name`; `states[0]` is the state that they change."""

    def __init__(self, world: World, system: ir.System, states: Sequence[list[Value]], name: str) -> None:
        super().__init__(world, system, states)
        self.name = name
        self.writes: list[Write] = []
        self.guesses = 0
        self.failures: list[tuple[int | None, Truth]] = []

    def fail_if(self, condition: Truth, site: int) -> None:
        """Record a possible failure. A failing step has no successor; in a loop, which may end before the failure, the
        step is kept."""
        if condition is not False:
            self.failures.append((site, and_(self.sound, self.live(), condition)))
        if not self.turning:
            self.sound = and_(self.sound, not_(and_(self.live(), condition)))

    def statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Store(target, value):
                kept = self.plain(value)
                self.write(target, lambda old: kept)
            case ir.Update(target, operator, _):
                arguments, kind = [self.plain(argument) for argument in node.arguments], target.type
                item = arguments if isinstance(kind, SetType | BagType) else []
                adds = operator == "add" and isinstance(kind, SetType)
                self.write(target, lambda old: self.updated(node, old, arguments), item, adds=adds)
            case ir.Branch(condition, then, otherwise):
                self.branch(self.decided(condition), then, otherwise)
            case ir.Guard(kind, condition, site):
                self.guard(kind, self.decided(condition), site)
            case _:
                super().statement(node)

    def decided(self, node: ir.Expr) -> Truth:
        """A condition; a part of it that has no formula may be true or false."""
        depth, outside = len(self.path), dict(self.exits)
        try:
            return self.value(node)
        except CannotEncode:
            if self.turning:
                raise
            del self.path[depth:]
            self.exits = outside
        match node:
            case ir.Lazy(_, operator, arguments):
                parts = []
                for argument in arguments:
                    parts.append(self.decided(argument))
                    self.path.append(not_(parts[-1]) if operator == "or" else parts[-1])
                del self.path[depth:]
                return or_(*parts) if operator == "or" else and_(*parts)
            case ir.Operate(_, "not", (argument,)):
                return not_(self.decided(argument))
        # a condition without a formula may also fail
        self.failures.append((None, and_(self.sound, self.live())))
        self.guesses += 1
        return z3.Bool(f"perhaps {self.name} {self.guesses}")

    # -- loops

    def loop(self, node: ir.For) -> None:
        turns = list(self._domain(node.domain))
        if not any(variables for variables, *_ in turns):
            super().loop(node)
            return
        if len(turns) > 1 or z3.is_ast(turns[0][3]):
            raise CannotEncode("a `for` loop over things of several kinds")
        [(variables, there, item, _)] = turns
        refuse_order(node, self.locals)
        given, before, sound = dict(self.locals), list(self.states[0]), self.sound
        depth, known, earlier = len(self.path), len(self.writes), len(self.failures)
        self.locals[node.slot], self.sound = item, True
        self.turning += 1
        read = [(variable, self._keys(keys)) for variable, keys in accesses(node.body)]
        self.path.append(there)
        self.labelled(node.label, node.body)
        self.turning -= 1
        del self.path[depth:]
        self.locals = given
        self.failures[earlier:] = [(site, and_(sound, fails)) for site, fails in self.failures[earlier:]]
        self.sound = and_(sound, for_all(variables, self.sound))
        written = self.writes[known:]
        for changed in dict.fromkeys(one.variable for one in written):
            kind, turn = self.system.variables[changed][1], self.states[0][changed]
            reads = [keys for variable, keys in read if variable == changed]
            writes = [one for one in written if one.variable == changed]
            if not reads and all(one.adds for one in writes):
                self.states[0][changed] = gathered(variables, kind, before[changed], turn)
                continue
            places = [*reads, *(one.keys for one in writes)]
            own = [set.intersection(*(spots(keys, one) for keys in places)) for one in variables]
            if not all(own):
                raise CannotEncode("a `for` loop whose turns read or write the same places")
            together = AllTurns(variables, [min(found, key=str) for found in own])
            self.states[0][changed] = together.after(kind, before[changed], turn)

    def _keys(self, keys: Sequence[ir.Expr]) -> tuple[Value, ...]:
        """The keys that a turn of a loop reads a place with, as far as they are known when it begins."""
        known: list[Value] = []
        for key in keys:
            if not is_plain(key) or any(isinstance(n, ir.Local) and n.slot not in self.locals for n in nodes(key)):
                break
            known.append(self.value(key))
        return tuple(known)

    # -- writing

    def write(
        self, target: ir.Target, new: Callable[[Value], Value], item: Sequence[Value] = (), *, adds: bool = False
    ) -> None:
        kind = self.system.variables[target.variable][1]
        path = [
            step if isinstance(step, str) else (self.plain(step[0]), own_type(step[0]), step[1]) for step in target.path
        ]
        self.writes.append(Write(target.variable, write_keys(kind, path, item), adds))
        state, live = self.states[0], self.live()
        whole = state[target.variable]
        state[target.variable] = merged(live, self._placed(kind, whole, path, new), whole)

    def _placed(self, kind: Any, whole: Value, path: Sequence[Any], new: Callable[[Value], Value]) -> Value:
        """A value with another in a place of it."""
        if not path:
            return new(whole)
        step, rest = path[0], path[1:]
        if isinstance(kind, RecordType):
            place = kind.positions[step]
            part = self._placed(kind.fields[step], whole[place], rest, new)
            return (*whole[:place], part, *whole[place + 1 :])
        key, index, site = step
        if isinstance(kind, SeqType):
            place = self.place(whole, key, index, site)
            return sequences.placed(whole, place, self._placed(kind.element, whole.at(place), rest, new))
        if not isinstance(kind, MapType):
            raise CannotEncode(f"a write into a part of {kind.describe()}")
        cell = self._placed(kind.value_type, whole(key), rest, new)
        return lambda other: merged(self.world.of(kind.key_type).equal(other, key), cell, whole(other))

    def updated(self, node: ir.Update, old: Value, arguments: list[Value]) -> Value:
        kind: Any = node.target.type
        match kind, node.operator:
            case SeqType(), "append" | "pop" | "clear":
                return self._relength(kind, node, old, arguments)
            case SetType() | BagType(), "clear":
                return lambda item: 0 if isinstance(kind, BagType) else False
            case SetType() | BagType(), "add" | "discard":
                return self.changed(kind, old, arguments[0], more=node.operator == "add")
        raise CannotEncode(f"`{node.operator}` on {kind.describe()}")

    def _relength(self, kind: SeqType, node: ir.Update, old: AnySequence, arguments: list[Value]) -> AnySequence:
        """A sequence after it was changed in place."""
        if node.operator == "append":
            if kind.max_len < LONG:
                self.fail_if(not_(less(old.length, kind.max_len)), node.site)
            return sequences.appended(old, arguments[0])
        if node.operator == "pop":
            return sequences.popped(old, self.place(old, arguments[0], own_type(node.arguments[0]), node.site))
        return AnySequence(0, old.at)

    def changed(self, kind: SetType | BagType, old: Value, item: Value, *, more: bool) -> Value:
        """A set or bag with an element more, or without it."""

        def held(other: Value) -> Any:
            here, before = self.world.of(kind.element).equal(other, item), old(other)
            if isinstance(kind, SetType):
                return if_(here, more, before)
            return merged(here, before + 1 if more else merged(less(0, before), before - 1, 0), before)

        return remembering(held)


def step(world: World, system: ir.System, number: int, before: list[Value]) -> AnyStep:
    """A step by an action from a state. Raises CannotEncode."""
    action, name = system.actions[number], f"{system.actions[number].name} {number}"
    steps = AnyExecutor(world, system, [list(before), before], name)
    possible: list[Truth] = []
    for place, choice in enumerate(action.choices):
        value = world.of(choice.domain.type).unknown(f"{name}.{choice.name}")
        steps.locals[choice.slot] = value
        if isinstance(choice.domain, ir.Elements):
            kind: Any = choice.domain.container.type
            whole = steps.value(choice.domain.container)
            sent = value if choice.domain.option is None else SentMessage(choice.domain.option, value)
            if isinstance(kind, MapType) and action.receives is not None:
                first, steps.states[0][action.receives] = received(world, kind, whole, sent)
                possible.append(first)
                continue
            if not isinstance(kind, SetType | BagType):
                raise CannotEncode("an argument out of a sequence")
            possible.append(less(0, whole(sent)) if isinstance(kind, BagType) else whole(sent))
            if place == 0 and action.receives is not None and isinstance(kind, BagType):
                steps.states[0][action.receives] = steps.changed(kind, whole, sent, more=False)
    steps.run(action.body)
    failures = tuple((site, and_(*possible, fails)) for site, fails in steps.failures)
    return AnyStep(and_(*possible, steps.sound), steps.states[0], failures)
