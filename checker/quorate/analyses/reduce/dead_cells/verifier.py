"""The proof that a dead-cell rule is sound.

Let s and t be any two well-typed states that differ in one cell only, which the rule calls dead. z3 must show:

1. Each state property and each constraint has the same value in s and t, and fails in both or neither.
2. A step that fails or is pruned by a bound in s does so in t.
3. Each enabled step from s is *idle* or *matched*. An idle step violates no step invariant, and changes only this cell
   or only cells that earlier rules prove dead. A matched step is enabled in t too, and the two successors are equal or
   again differ only in this cell, which is still dead.

By induction on the length of a shortest path, s and t are equally far from each violation, witness, runtime error and
bound. Resetting a dead cell therefore preserves verdicts and counterexample lengths, but not deadlock or liveness.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.analyses.reduce.dead_cells.budget import BudgetedSolver, SolverBudget
from quorate.analyses.reduce.dead_cells.places import Place, places_read, places_written
from quorate.analyses.reduce.dead_cells.rules import KEY, Rule, free_slots, sweep_statement
from quorate.compiler import ir
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.language.types import BoolType, Type
from quorate.smt.collections import has_rank
from quorate.smt.statements import SymbolicExecutor, SymbolicStep, encode_action, evaluate_property
from quorate.smt.terms import BoolTerm, and_, bool_ite, not_, or_
from quorate.smt.type_encodings import SymbolFactory, encoder_for
from quorate.smt.values import CannotEncode, Value, merge


class SymbolicSystem:
    """An arbitrary well-typed state and the steps from it, shared by all rules. Raises CannotEncode."""

    def __init__(self, system: ir.System, budget: SolverBudget) -> None:
        self.system, self.budget = system, budget
        # A step that a constraint drops must be matched too, since properties are checked on it.
        self._unconstrained = replace(system, constraints=())
        symbols = SymbolFactory("s")
        self.state = [symbols.fresh_value(kind, name) for name, kind in system.variables]
        self.well_typed = and_(*symbols.constraints)
        self.reads = [places_read(system, action) for action in system.actions]
        self.writes = [places_written(system, action) for action in system.actions]
        self.step_invariants = tuple(prop for prop in system.properties if prop.is_step_invariant)
        self._steps: dict[int, SymbolicStep] = {}

    def step_from(self, state: list[Value], action: int) -> SymbolicStep:
        """Encode an action. Its arguments are the same z3 constants for every state."""
        if state is not self.state:
            return encode_action(self._unconstrained, action, state, f"a{action}.")
        if action not in self._steps:
            self._steps[action] = encode_action(self._unconstrained, action, state, f"a{action}.")
        return self._steps[action]

    def evaluate(self, expression: ir.Expr, state: list[Value], slots: dict[int, Value]) -> tuple[Value, BoolTerm]:
        """Return the value of an expression and the condition that evaluating it fails."""
        executor = SymbolicExecutor(self.system, [state, state])
        executor.locals.update(slots)
        try:
            return executor.evaluate(expression), _any_fault(executor.faults)
        except KeyError:
            raise CannotEncode("the expression uses a local or a label of the action that it was taken from") from None

    def is_possible(self, *facts: BoolTerm) -> bool:
        return and_(*facts) is not False and BudgetedSolver(self.budget, *facts).is_satisfiable()


@dataclass(frozen=True)
class Effect:
    """The effect of the differing cell on one action, or on the properties.

    `observed` is the condition that the difference is visible at once. `persists` is the condition that the successors
    still differ, so that the cell must be dead in `after`, the successor of s.
    """

    observed: BoolTerm
    persists: BoolTerm
    after: list[Value]
    choices: list[Value]


class StatePair:
    """The states s and t, which differ in the cell of `place` that `key` selects. `earlier` rules must be proved."""

    def __init__(self, symbolic: SymbolicSystem, place: Place, key_type: Type | None, earlier: Sequence[Rule]) -> None:
        self.symbolic, self.system, self.earlier = symbolic, symbolic.system, tuple(earlier)
        self.place, self.key_type = place, key_type
        kind: Any = self.system.variables[place.variable][1]
        symbols = SymbolFactory("cell")
        self.key: Value = None
        self._cell_type, self._selected = kind, [True]
        if key_type is not None:
            self.key = symbols.fresh_value(key_type, "key")
            self._selected = [has_rank(key_type, self.key, rank) for rank in range(key_type.cardinality)]
            self._cell_type = kind.value_type if place.option is None else BoolType()
        if place.option is not None:
            start = kind.element.offsets[kind.element.options[place.option].name]
            self._selected = [False] * start + self._selected
            self._selected += [False] * (kind.element.cardinality - len(self._selected))
        other = symbols.fresh_value(self._cell_type, "other")
        self.s, self.t = symbolic.state, list(symbolic.state)
        cells = tuple(merge(here, other, cell) for here, cell in zip(self._selected, self._cells(self.s), strict=True))
        self.t[place.variable] = cells[0] if key_type is None else cells
        self.well_typed = and_(symbolic.well_typed, *symbols.constraints)
        self._effects: dict[int | None, Effect] = {}

    def affected_parts(self, condition_reads: set[Place]) -> list[int | None]:
        """Return None, for the properties, and the actions that access the place or write what a condition reads.
        Every other action is trivially matched."""
        reads, writes = self.symbolic.reads, self.symbolic.writes
        readers = [action for action, places in enumerate(reads) if self.place in places]
        writers = [action for action, places in enumerate(writes) if places & {self.place, *condition_reads}]
        return [None, *dict.fromkeys(readers + writers)]

    def effect(self, part: int | None) -> Effect:
        if part not in self._effects:
            self._effects[part] = self._effect_on_properties() if part is None else self._effect_on_action(part)
        return self._effects[part]

    def _effect_on_properties(self) -> Effect:
        differences = []
        for prop in self.system.properties + self.system.constraints:
            if self.place in places_read(self.system, prop):
                in_s, s_faults = evaluate_property(self.system, prop, [self.s, self.s])
                in_t, t_faults = evaluate_property(self.system, prop, [self.t, self.t])
                differences += [_differ(in_s, in_t), _differ(_any_fault(s_faults), _any_fault(t_faults))]
        return Effect(or_(*differences), False, self.s, [])

    def _effect_on_action(self, index: int) -> Effect:
        from_s, from_t = self.symbolic.step_from(self.s, index), self.symbolic.step_from(self.t, index)
        idle = self._equal_elsewhere(from_s.after, self.s)
        if self.earlier and self.place in places_read(self.system, from_s.action.choices):
            idle = or_(idle, self._equal(self._swept(from_s.after), self._swept(self.s)))
        for prop in self.symbolic.step_invariants:
            holds, faults = evaluate_property(self.system, prop, [from_s.after, self.s])
            idle = and_(idle, holds, not_(_any_fault(faults)))
        moves = and_(from_s.enabled, not_(idle))
        observed = or_(
            and_(_any_fault(from_s.faults), not_(_any_fault(from_t.faults))),
            and_(from_s.pruned, not_(from_t.pruned)),
            and_(moves, not_(and_(from_t.enabled, self._equal_elsewhere(from_s.after, from_t.after)))),
        )
        persists = and_(moves, not_(self._equal(from_s.after, from_t.after)))
        return Effect(observed, persists, from_s.after, from_s.choices)

    def _cells(self, state: list[Value]) -> Sequence[Value]:
        value = state[self.place.variable]
        return (value,) if self.key_type is None else value

    def _equal(self, left: list[Value], right: list[Value]) -> BoolTerm:
        values = zip(self.system.variables, left, right, strict=True)
        return and_(*(encoder_for(kind).equal(a, b) for (_, kind), a, b in values))

    def _equal_elsewhere(self, left: list[Value], right: list[Value]) -> BoolTerm:
        """Return the condition that two states are equal except for the selected cell."""
        index, equal = self.place.variable, encoder_for(self._cell_type).equal
        cells = zip(self._selected, self._cells(left), self._cells(right), strict=True)
        others = self._equal(left, [*right[:index], left[index], *right[index + 1 :]])
        return and_(others, *(or_(here, equal(a, b)) for here, a, b in cells))

    def _swept(self, state: list[Value]) -> list[Value]:
        swept = list(state)
        for rule in self.earlier:
            SymbolicExecutor(self.system, [swept, swept]).exec_statement(sweep_statement(self.system, rule, 0))
        return swept


def find_objection(pair: StatePair, rule: Rule) -> str | None:
    """Return why a rule is not sound, or None if it is proved. Raises NoAnswerError and CannotEncode."""
    assert (pair.place, pair.key_type) == (rule.place, rule.key)
    symbolic, system = pair.symbolic, pair.system
    if (objection := _syntactic_objection(symbolic, rule)) is not None:
        return objection
    key = {} if rule.key is None else {KEY: pair.key}
    is_dead, fails = symbolic.evaluate(rule.condition, pair.s, key)
    reset_fails = rule.reset is not None and symbolic.evaluate(rule.reset, pair.s, {})[1]
    if symbolic.is_possible(pair.well_typed, or_(fails, reset_fails)):
        return "the sweep may fail"
    # The encoder assumes that a local is assigned before it is read, which a copied expression need not ensure.
    symbols = SymbolFactory("stale")
    assigned = sorted({node.slot for node in walk_ir(rule.condition) if isinstance(node, ir.Assign)})
    if stale := {slot: symbols.fresh_value(rule.locals[slot], "local") for slot in assigned}:
        value, fails = symbolic.evaluate(rule.condition, pair.s, stale | key)
        if symbolic.is_possible(pair.well_typed, *symbols.constraints, or_(fails, _differ(value, is_dead))):
            return "the condition reads an unassigned local"
    for part in pair.affected_parts(places_read(system, rule.condition)):
        effect = pair.effect(part)
        revived = part is not None and not_(symbolic.evaluate(rule.condition, effect.after, key)[0])
        if symbolic.is_possible(pair.well_typed, is_dead, or_(effect.observed, and_(effect.persists, revived))):
            return "a property reads the cell" if part is None else f"{system.actions[part].name} uses the cell"
    return None


def _syntactic_objection(symbolic: SymbolicSystem, rule: Rule) -> str | None:
    system, expressions = symbolic.system, (rule.condition, rule.reset)
    if system.temporal:
        return "temporal properties are not preserved"
    if rule.place in places_read(system, rule.condition):
        return "the condition reads the cells that it resets"
    if rule.place in places_read(system, symbolic.step_invariants):
        return "a step invariant reads the cell"
    if any(isinstance(node, ir.Guard | ir.Store | ir.Update) for node in walk_ir(expressions)):
        return "the sweep has a side effect"
    bound = {node.slot for node in walk_ir(expressions) if isinstance(node, ir.Assign | ir.For | ir.Loop)}
    if KEY in bound or free_slots(expressions) - (set() if rule.key is None else {KEY}):
        return "the condition reads an unassigned local"
    if read_set(rule.reset) or free_slots(rule.reset):
        return "the reset value is not constant"
    return None


def _any_fault(faults: Sequence[tuple[int, BoolTerm]]) -> BoolTerm:
    return or_(*(fails for _, fails in faults))


def _differ(left: BoolTerm, right: BoolTerm) -> BoolTerm:
    return bool_ite(left, not_(right), right)
