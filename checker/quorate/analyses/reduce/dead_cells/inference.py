"""Counterexample-guided inference of a rule's condition. The result is a guess until `verifier.py` has proved it.

Every valuation of the atoms starts out as dead. Each counterexample to the proof obligation marks one valuation as
live, until none is left. The valuations that remain dead are then covered by a few conjunctions.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import z3

from quorate.analyses.reduce.dead_cells.atoms import collect_atoms
from quorate.analyses.reduce.dead_cells.budget import BudgetedSolver
from quorate.analyses.reduce.dead_cells.candidates import BOOL
from quorate.analyses.reduce.dead_cells.places import places_read
from quorate.analyses.reduce.dead_cells.rules import KEY, Rule, free_slots, renumber_slots
from quorate.analyses.reduce.dead_cells.verifier import StatePair
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.smt.terms import BoolTerm, and_, or_, to_z3_bool
from quorate.smt.type_encodings import SymbolFactory, encoder_for
from quorate.smt.values import Value

MAX_ATOMS = 20


def infer_rule(pair: StatePair, candidate: Rule) -> Rule | None:
    """Return the candidate with the weakest condition found, or None if no cell seems dead. Raises NoAnswerError."""
    return _Inference(pair, candidate).run()


@dataclass
class _CounterexampleSearch:
    """The incremental search for counterexamples in one action, or in the properties.

    `after` is the valuation in the successor. That it is live is encoded as a chain of implications, one for each of
    the first `known` live valuations. The chain ends in `tail`, which a query assumes to be false.
    """

    solver: BudgetedSolver
    after: Any
    tail: Any
    known: int = 0


class _Inference:
    def __init__(self, pair: StatePair, candidate: Rule) -> None:
        self.pair, self.candidate, self.symbolic, self.budget = pair, candidate, pair.symbolic, pair.symbolic.budget
        self.vocabulary = collect_atoms(pair.system, candidate, pair.earlier)
        self.receiver = self.vocabulary.receiver
        symbols = SymbolFactory("receiver")
        self.node = None if self.receiver is None else symbols.fresh_value(self.receiver.type, "node")
        well_typed = and_(pair.well_typed, *symbols.constraints)
        self.atoms = self._select_atoms(well_typed)
        # The first valuation is that of the receiver in a counterexample. The others are those of all receivers.
        nodes = [self.node, *range(0 if self.receiver is None else self.receiver.type.cardinality)]
        encoded = [self._valuation(pair.s, node, f"valuation{position}") for position, node in enumerate(nodes)]
        self.valuations = [word for word, _ in encoded]
        self.background = and_(well_typed, *(definition for _, definition in encoded))
        self.live: list[int] = []
        self.queries: dict[int | None, _CounterexampleSearch] = {}

    def run(self) -> Rule | None:
        dead = BudgetedSolver(self.budget, self.background)
        parts = self.pair.affected_parts(places_read(self.pair.system, tuple(self.atoms)))
        previous = -1
        while previous != len(self.live):
            previous = len(self.live)
            for part in parts:
                while (valuation := self._find_live_valuation(part)) is not None:
                    self.live.append(valuation)
                    dead.add(*(word != valuation for word in self.valuations))
                if not dead.is_satisfiable():
                    return None
        condition = self._cover(dead)
        if self.receiver is not None and self.receiver.slot in free_slots(condition):
            loop = ir.Loop(self.receiver.slot, ir.AllOf(self.receiver.type), (), ())
            condition = ir.Fold(BOOL, "all", (loop,), condition, None, ir.NO_SITE)
        return self._rule_with(condition)

    def _evaluate(self, atom: ir.Expr, state: list[Value], node: Value) -> tuple[BoolTerm, BoolTerm]:
        slots = {KEY: self.pair.key} | ({} if self.receiver is None else {self.receiver.slot: node})
        return self.symbolic.evaluate(atom, state, slots)

    def _select_atoms(self, well_typed: BoolTerm) -> list[ir.Expr]:
        """Return the first atoms that are distinct, are not constant and cannot fail."""
        atoms: list[ir.Expr] = []
        terms: list[Any] = []
        for atom in self.vocabulary.atoms:
            value, fails = self._evaluate(atom, self.pair.s, self.node)
            term = z3.simplify(to_z3_bool(value))
            is_redundant = z3.is_true(term) or z3.is_false(term) or any(map(term.eq, terms))
            if not is_redundant and not self.symbolic.is_possible(well_typed, fails):
                atoms.append(atom)
                terms.append(term)
                if len(atoms) == MAX_ATOMS:
                    break
        return atoms

    def _valuation(self, state: list[Value], node: Value, name: str) -> tuple[Any, BoolTerm]:
        """Return a bit-vector with one bit per atom, and the constraint that defines it."""
        one, zero = z3.BitVecVal(1, 1), z3.BitVecVal(0, 1)
        bits = [z3.If(to_z3_bool(self._evaluate(atom, state, node)[0]), one, zero) for atom in reversed(self.atoms)]
        word = z3.BitVec(name, len(bits) + 1)
        return word, word == (z3.Concat(zero, *bits) if bits else zero)

    def _new_query(self, part: int | None) -> _CounterexampleSearch:
        effect = self.pair.effect(part)
        observed = effect.observed
        if self.receiver is not None and part is not None and self.pair.place in self.symbolic.reads[part]:
            # Blame the node that takes the step.
            choices = zip(self.pair.system.actions[part].choices, effect.choices, strict=True)
            nodes = [value for choice, value in choices if choice.domain == ir.AllOf(self.receiver.type)]
            observed = and_(observed, *(encoder_for(self.receiver.type).equal(self.node, node) for node in nodes[:1]))
        after, definition = self._valuation(effect.after, self.node, "after")
        revived = z3.Bool("revived")
        solver = BudgetedSolver(self.budget, self.background, definition, or_(observed, and_(effect.persists, revived)))
        return _CounterexampleSearch(solver, after, revived)

    def _find_live_valuation(self, part: int | None) -> int | None:
        if part not in self.queries:
            self.queries[part] = self._new_query(part)
        query = self.queries[part]
        for valuation in self.live[query.known :]:
            query.known += 1
            tail = z3.Bool(f"revived{query.known}")
            query.solver.add(z3.Implies(query.tail, z3.Or(query.after == valuation, tail)))
            query.solver.add(*(word != valuation for word in self.valuations))
            query.tail = tail
        return self._solve(query.solver, z3.Not(query.tail))

    def _solve(self, solver: BudgetedSolver, *assumptions: Any) -> int | None:
        return solver.value(self.valuations[0]) if solver.is_satisfiable(*assumptions) else None

    def _cover(self, dead: BudgetedSolver) -> ir.Expr:
        """Return a disjunction of conjunctions that holds for every solution of `dead`, and for no live valuation."""
        cubes = []
        while (valuation := self._solve(dead)) is not None:
            mask = (1 << len(self.atoms)) - 1
            for bit in reversed(range(len(self.atoms))):
                smaller = mask & ~(1 << bit)
                if all((live ^ valuation) & smaller for live in self.live):
                    mask = smaller
            cubes.append((mask.bit_count(), mask, valuation & mask))
            dead.add(self.valuations[0] & mask != valuation & mask)
        needed = self._without_redundant([(mask, valuation) for _, mask, valuation in sorted(cubes)])
        return _join("or", [self._conjunction(*cube) for cube in needed])

    def _without_redundant(self, cubes: list[tuple[int, int]]) -> list[tuple[int, int]]:
        """Drop each (mask, valuation) cube that the others imply, starting with the last."""
        if len(cubes) == 1:
            return cubes
        solver, holds = BudgetedSolver(self.budget, self.background), {}
        for position, (mask, valuation) in enumerate(cubes):
            holds[mask, valuation] = z3.Bool(f"cube{position}")
            solver.add(holds[mask, valuation] == (self.valuations[0] & mask == valuation))
        for cube in reversed(cubes):
            if not solver.is_satisfiable(*(term if other == cube else z3.Not(term) for other, term in holds.items())):
                del holds[cube]
        return list(holds)

    def _conjunction(self, mask: int, valuation: int) -> ir.Expr:
        atoms = [(atom, valuation >> bit & 1) for bit, atom in enumerate(self.atoms) if mask >> bit & 1]
        return _join("and", [atom if is_true else ir.Operate(BOOL, "not", (atom,)) for atom, is_true in atoms])

    def _rule_with(self, condition: ir.Expr) -> Rule:
        """Return the candidate with a condition, and only the slots that are in use."""
        expressions = (condition, self.candidate.reset)
        used = sorted({KEY, *(node.slot for node in walk_ir(expressions) if hasattr(node, "slot"))})
        condition, reset = renumber_slots(expressions, used.index)
        slots = tuple(self.vocabulary.slots[slot] for slot in used)
        return replace(self.candidate, condition=condition, reset=reset, locals=slots)


def _join(operator: str, operands: Sequence[ir.Expr]) -> ir.Expr:
    if not operands:
        return ir.Const(BOOL, operator == "and")
    return operands[0] if len(operands) == 1 else ir.Lazy(BOOL, operator, tuple(operands))
