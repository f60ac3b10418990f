"""Symbolic execution of IR statements and actions.

All paths are executed at once: each write is merged into the state under its path condition.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, assert_never

from quorate.compiler import ir
from quorate.language.types import BagType, MapType, SeqType, SetType, UnionType
from quorate.smt import collections as coll
from quorate.smt.expressions import SymbolicEvaluator
from quorate.smt.terms import BoolTerm, and_, implies, int_eq, not_, or_
from quorate.smt.type_encodings import SymbolFactory, encoder_for, inject_into_union
from quorate.smt.values import BoundedSequence, CannotEncode, Value, merge


@dataclass
class SymbolicStep:
    """The encoding of one action, over the pre-state and the action's symbolic arguments (`choices`).

    `after` is the successor state when `enabled` holds, even if a constraint drops it. `pruned` is the condition that a
    `within` bound blocks the step, and `faults` has a (site, condition) pair for each possible runtime error.
    """

    action: ir.ActionIR
    enabled: BoolTerm
    after: list[Value]
    faults: list[tuple[int, BoolTerm]]
    pruned: BoolTerm
    choices: list[Value]
    well_typed: BoolTerm = True
    """The condition that the `choices` are values of their types."""


class SymbolicExecutor(SymbolicEvaluator):
    """A symbolic interpreter for IR statements, which updates `states[0]` in place."""

    def __init__(self, system: ir.System, states: Sequence[list[Value]]) -> None:
        super().__init__(system, states)
        self.exits: dict[int, BoolTerm] = {}
        self.pruned: BoolTerm = False

    def exec_block(self, body: tuple[ir.Statement, ...]) -> None:
        for statement in body:
            self.exec_statement(statement)

    def exec_statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Assign(slot, value):
                new, live = self.evaluate(value), self.path_condition()
                self.locals[slot] = merge(live, new, self.locals[slot]) if slot in self.locals else new
            case ir.Store(target, value):
                new = self.evaluate(value)
                self.write(target, lambda old: new)
            case ir.Update():
                arguments = [self.evaluate(argument) for argument in node.arguments]
                self.write(node.target, lambda old: self.apply_update(node, old, arguments))
            case ir.Branch(condition, then, otherwise):
                self.exec_branch(self.evaluate(condition), then, otherwise)
            case ir.For():
                self.exec_loop(node)
            case ir.Block(label, body):
                self.exec_labeled(label, body)
            case ir.Leave(label):
                self.exits[label] = or_(self.exits[label], self.path_condition())
                self.path.append(False)
            case ir.Guard(kind, condition, site):
                self.exec_guard(kind, self.evaluate(condition), site)
            case _:
                assert_never(node)

    def exec_guard(self, kind: str, holds: BoolTerm, site: int) -> None:
        if kind == "assert":
            self.fail_if(not_(holds), site)
            return
        if kind not in ("require", "within"):
            raise CannotEncode(f"unsupported guard `{kind}`")
        blocks = and_(self.path_condition(), not_(holds))
        if kind == "within":
            self.pruned = or_(self.pruned, and_(self.running, blocks))
        # Code after a false guard can neither fail nor be pruned.
        self.running = and_(self.running, not_(blocks))

    def exec_branch(
        self, condition: BoolTerm, then: tuple[ir.Statement, ...], otherwise: tuple[ir.Statement, ...]
    ) -> None:
        if isinstance(condition, bool):
            self.exec_block(then if condition else otherwise)
            return
        has_jump, fallthrough = False, []
        for taken, body in ((condition, then), (not_(condition), otherwise)):
            depth = len(self.path)
            self.path.append(taken)
            self.exec_block(body)
            has_jump = has_jump or len(self.path) > depth + 1
            fallthrough.append(and_(*self.path[depth:]))
            del self.path[depth:]
        if has_jump:
            self.path.append(or_(*fallthrough))

    def exec_labeled(self, label: int, body: tuple[ir.Statement, ...]) -> None:
        """Execute a block, then join the paths that jumped to `label` with those that fell through."""
        depth, outer_exits = len(self.path), dict(self.exits)
        self.exits[label] = False
        self.exec_block(body)
        fallthrough = and_(*self.path[depth:])
        del self.path[depth:]
        jumped = self.exits.pop(label)
        if any(self.exits[other] is not condition for other, condition in outer_exits.items()):
            self.path.append(or_(fallthrough, jumped))

    def exec_loop(self, node: ir.For) -> None:
        depth = len(self.path)
        for present, item in list(self.iter_domain(node.domain)):
            if present is False:
                continue
            body_depth = len(self.path)
            self.path.append(present)
            self.locals[node.slot] = item
            self.exec_labeled(node.label, node.body)
            continues = self.path[body_depth + 1 :]
            del self.path[body_depth:]
            if continues:
                # A path that jumped out of the loop skips the remaining iterations.
                self.path.append(or_(not_(present), and_(*continues)))
        fallthrough = self.path[depth:]
        del self.path[depth:]
        if fallthrough:
            self.path.append(and_(*fallthrough))

    def write(self, target: ir.Target, update: Callable[[Value], Value]) -> None:
        """Replace the value at `target` with `update(old)` under the current path condition."""
        kind = self.system.variables[target.variable][1]
        path = [step if isinstance(step, str) else (self.evaluate(step[0]), step[1]) for step in target.path]
        state = self.states[0]
        state[target.variable] = self._update_path(kind, state[target.variable], path, update, self.path_condition())

    def _update_path(
        self, kind: Any, old: Value, path: list[Any], update: Callable[[Value], Value], guard: BoolTerm
    ) -> Value:
        if guard is False:
            return old
        if not path:
            return merge(guard, update(old), old)
        step, rest = path[0], path[1:]
        if isinstance(step, str):
            index = kind.positions[step]
            part = self._update_path(kind.fields[step], old[index], rest, update, guard)
            return (*old[:index], part, *old[index + 1 :])
        key, site = step
        if isinstance(kind, MapType):
            cells = []
            for rank, cell in enumerate(old):
                selected = and_(guard, coll.has_rank(kind.key_type, key, rank))
                with self.assuming(selected):
                    cells.append(self._update_path(kind.value_type, cell, rest, update, selected))
            return tuple(cells)
        assert isinstance(kind, SeqType)
        position = self.normalize_index(old, key, site)
        items = []
        for index, item in enumerate(old.items):
            selected = and_(guard, int_eq(position, index))
            with self.assuming(selected):
                items.append(self._update_path(kind.element, item, rest, update, selected))
        return BoundedSequence(old.length, tuple(items))

    def apply_update(self, node: ir.Update, old: Value, arguments: list[Value]) -> Value:
        """Return the value of a collection after `add`, `append`, `discard`, `pop` or `clear`."""
        kind: Any = node.target.type
        match node.operator, kind, arguments:
            case ("add", SetType() | BagType(), [item]) | ("append", SeqType(), [item]):
                return self.add_element_checked(kind, old, item, node.site)
            case "discard", SetType() | BagType(), [item]:
                return coll.discard_element(kind, old, item)
            case "pop", SeqType(), [index]:
                return coll.remove_at(old, self.normalize_index(old, index, node.site))
            case "clear", SeqType(), []:
                return BoundedSequence(0, old.items)
            case "clear", SetType() | BagType() | MapType(), []:
                return encoder_for(kind).zero()
            case _:
                raise CannotEncode(f"unsupported update `{node.operator}` of {kind.describe()}")


def encode_action(
    system: ir.System,
    index: int,
    before: list[Value],
    prefix: str,
    *,
    make_executor: Callable[[ir.System, Sequence[list[Value]]], SymbolicExecutor] = SymbolicExecutor,
) -> SymbolicStep:
    """Execute an action symbolically, naming its arguments' z3 constants with `prefix`. Raises CannotEncode."""
    action = system.actions[index]
    symbols = SymbolFactory(prefix)
    executor = make_executor(system, [list(before), before])
    choices, in_domain = [], []
    for position, choice in enumerate(action.choices):
        value = symbols.fresh_value(choice.domain.type, choice.name)
        executor.locals[choice.slot] = value
        choices.append(value)
        if position == 0 and action.receives is not None:
            in_domain.append(_receive_message(executor, action, value))
        else:
            in_domain.append(_is_in_domain(executor, choice, value))
    executor.exec_block(action.body)
    allowed: BoolTerm = True
    has_value: BoolTerm = True
    for constraint in system.constraints:
        # A fault in a constraint is a fault of the step; a false constraint only ends the execution.
        holds, faults = evaluate_property(system, constraint, [executor.states[0]])
        executor.faults += [(site, and_(executor.running, allowed, fails)) for site, fails in faults]
        is_defined = and_(*(not_(fails) for _, fails in faults))
        has_value = and_(has_value, implies(allowed, is_defined))
        allowed = and_(allowed, holds, is_defined)
    guard = and_(*in_domain, *symbols.constraints)
    return SymbolicStep(
        action,
        and_(guard, executor.running, has_value),
        executor.states[0],
        [(site, and_(guard, condition)) for site, condition in executor.faults],
        and_(guard, executor.pruned),
        choices,
        and_(*symbols.constraints),
    )


def _is_in_domain(executor: SymbolicExecutor, choice: ir.Choice, value: Value) -> BoolTerm:
    match choice.domain:
        case ir.AllOf():
            return True
        case ir.Elements(_, container, None):
            return coll.contains(container.type, executor.evaluate(container), value)
        case ir.Elements() | ir.Range():
            raise CannotEncode(f"unsupported domain of the argument {choice.name}")
        case _:
            assert_never(choice.domain)


def evaluate_property(
    system: ir.System, prop: ir.PropertyIR, states: Sequence[list[Value]]
) -> tuple[BoolTerm, list[tuple[int, BoolTerm]]]:
    """Encode a property over one state or (new, old) states. Return its truth value and (site, condition) faults."""
    evaluator = SymbolicExecutor(system, states)
    holds = evaluator.evaluate(prop.condition)
    return holds, evaluator.faults


def _receive_message(executor: SymbolicExecutor, action: ir.ActionIR, message: Value) -> BoolTerm:
    """Consume `message` (unless the network is a set) and return the condition that it can be received."""
    domain = action.choices[0].domain
    assert isinstance(domain, ir.Elements)
    assert domain.option is not None
    assert action.receives is not None
    kind: Any = domain.container.type
    network = executor.states[1][action.receives]
    if isinstance(kind, MapType):
        cases, queues = [], list(network)
        for present, head, link in coll.queue_heads(kind, network, domain.option):
            matches = and_(present, encoder_for(domain.type).equal(head, message))
            cases.append(matches)
            queues[link] = merge(matches, coll.remove_at(network[link], 0), network[link])
        executor.states[0][action.receives] = tuple(queues)
        return or_(*cases)
    union = kind.element
    assert isinstance(union, UnionType)
    tagged = inject_into_union(union, union.options[domain.option], message)
    if isinstance(kind, BagType):
        executor.states[0][action.receives] = coll.discard_element(kind, network, tagged)
    return coll.contains(kind, network, tagged)
