"""Consecution (relative inductiveness) queries to z3, over a bit-level encoding of one finite model instance."""

import itertools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

import z3

from quorate.analyses.prove.lemmas.truth_table import CompiledVocabulary
from quorate.analyses.prove.lemmas.vocabulary import Clause
from quorate.analyses.prove.lemmas.work_budget import ENCODE_RATE, FINITE_RATE, BudgetExhausted, WorkBudget
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import NodeType, Type
from quorate.smt.contexts import new_z3_context
from quorate.smt.encoding import ModelEncoding
from quorate.smt.solving import check_sat
from quorate.smt.statements import evaluate_property
from quorate.smt.terms import BoolTerm, and_, implies, not_, to_z3_bool
from quorate.smt.values import CannotEncode

type Claim = int | Clause
"""A model property, given by its index, or a clause."""
type Assignment = Mapping[str, int]
"""The rank of each bound variable's value within its type."""
BEFORE, AFTER = 0, 1


class ConsecutionChecker:
    """An incremental solver that checks whether a step can violate a claim when given claims hold before it.

    Each ground atom gets its own boolean variable, so a claim is a few short clauses and queries are cheap to build.
    The solver has a private z3 context, which keeps its answers independent of unrelated earlier queries.
    """

    def __init__(self, compiled: CompiledVocabulary, properties: Sequence[Property], budget: WorkBudget) -> None:
        self.compiled, self.vocabulary, self.budget = compiled, compiled.vocabulary, budget
        self.context = new_z3_context()
        with budget.encoding():
            self.encoding = ModelEncoding(compiled.build, properties)
        self.action_names = [action.name for action in self.encoding.system.actions]
        self.states = before, after = self.encoding.pre_state, self.encoding.fresh_state("next")
        self._solver = z3.SolverFor("QF_FD", ctx=self.context)
        taken = [z3.Bool(f"action {index}") for index in range(len(self.action_names))]
        steps = [
            implies(is_taken, and_(step.enabled, self.encoding.equal(after.values, step.after)))
            for is_taken, step in zip(taken, self.encoding.action_steps, strict=True)
        ]
        self._solver.add(
            *map(
                self._translate_to_context,
                (before.well_typed, self.encoding.encode_constraints(before.values), z3.Or(taken), *steps),
            )
        )
        self._taken = list(map(self._translate_to_context, taken))
        self._variables: dict[tuple[int, int, tuple[int, ...]], tuple[Any, Any]] = {}
        self._labels: dict[tuple[int, Claim], Any] = {}
        self._claim_by_label: dict[int, Claim] = {}
        self._translated: dict[int, tuple[Any, Any]] = {}
        self.unsat_core: frozenset[Claim] = frozenset()
        """The assumed claims that the last unsatisfiable `has_cti` query depended on."""
        self._spent = 0

    def _translate_to_context(self, formula: BoolTerm) -> Any:
        return to_z3_bool(formula).translate(self.context)

    # -- encoding claims

    def unencodable_atoms(self) -> list[int]:
        failed = set()
        for shape, atom in enumerate(self.vocabulary.shapes):
            try:
                self._encode_atom(BEFORE, shape, (0,) * len(atom.names))
            except CannotEncode:
                failed.add(shape)
        return [index for index, (shape, _) in enumerate(self.vocabulary.shape_uses) if shape in failed]

    def _encode_atom(self, when: int, shape: int, ranks: tuple[int, ...]) -> BoolTerm:
        self.budget.spend(self.vocabulary.shapes[shape].weight, ENCODE_RATE)
        state = self.states[when].values
        value, faults = evaluate_property(self.compiled.system, self.compiled.ground_atom(shape, ranks), [state, state])
        return and_(value, *(not_(fails) for _, fails in faults))

    def _literal(self, when: int, atom: int, positive: bool, assignment: Assignment) -> Any:
        """Return the z3 literal for a ground atom or its negation, in the state `BEFORE` or `AFTER` the step."""
        shape, names = self.vocabulary.shape_uses[atom]
        key = when, shape, tuple([assignment[name] for name in names])
        if key not in self._variables:
            variable = z3.Bool(f"condition {len(self._variables)}", self.context)
            self._solver.add(variable == self._translate_to_context(self._encode_atom(*key)))
            self._variables[key] = z3.Not(variable), variable
        return self._variables[key][positive]

    def _ground_instances(self, when: int, clause: Clause) -> Iterator[list[Any]]:
        """Yield the literals of each ground instance of a clause. In the post-state (`AFTER`), the literals are
        negated, and instances that differ only by symmetric nodes are yielded once."""
        used = {name for atom, _ in clause for name in self.vocabulary.atoms[atom].names}
        bound = {name: kind for name, kind in self.compiled.bound.items() if name in used}
        for ranks in enumerate_assignments(bound, exhaustive=when == BEFORE):
            yield [self._literal(when, atom, sign == (when == BEFORE), ranks) for atom, sign in clause]

    def _assumption_literal(self, when: int, claim: Claim) -> Any:
        """Return an assumption literal that implies the claim before the step, or its negation after the step."""
        if (when, claim) not in self._labels:
            label = self._labels[when, claim] = z3.Bool(f"claim {len(self._labels)}", self.context)
            self._solver.add(z3.Implies(label, self._encode_claim(when, claim)))
            if when == BEFORE:
                self._claim_by_label[label.get_id()] = claim
        return self._labels[when, claim]

    def _encode_claim(self, when: int, claim: Claim) -> Any:
        if isinstance(claim, int):
            # A step invariant takes the state after the step, then the state before it.
            states = reversed(self.states) if self._is_step_invariant(claim) else (self.states[when],)
            holds = self.encoding.encode_property(claim, *(state.values for state in states))
            return self._translate_to_context(holds if when == BEFORE else not_(holds))
        inner, outer = (z3.Z3_mk_or, z3.Z3_mk_and) if when == BEFORE else (z3.Z3_mk_and, z3.Z3_mk_or)
        parts = [self._fast_and_or(inner, literals) for literals in self._ground_instances(when, claim)]
        self.budget.spend(len(parts) / 20, ENCODE_RATE)
        return self._fast_and_or(outer, parts)

    def _fast_and_or(self, join: Any, parts: Sequence[Any]) -> Any:
        """Build a z3 `And` or `Or` through the C API. The Python wrappers' argument checks take 20 times as long."""
        return z3.BoolRef(join(self.context.ref(), len(parts), _ast_array(parts)), self.context)

    def _is_step_invariant(self, claim: Claim) -> bool:
        return isinstance(claim, int) and self.encoding.properties[claim].is_step_invariant

    # -- queries

    def has_cti(
        self, claim: Claim, assumed: Iterable[Claim], action: int | None = None, switches: Sequence[Any] = ()
    ) -> bool:
        """Return True if a step can violate `claim` given `assumed`. Then read `last_cti`, otherwise `unsat_core`.

        The formulas of the `switches` are assumed too.
        """
        labels = [self._assumption_literal(BEFORE, other) for other in assumed if not self._is_step_invariant(other)]
        taken = [] if action is None else [self._taken[action]]
        if self._is_satisfiable([self._assumption_literal(AFTER, claim), *taken, *labels, *switches]):
            return True
        core = (self._claim_by_label.get(label.get_id()) for label in self._solver.unsat_core())
        self.unsat_core = frozenset(other for other in core if other is not None)
        return False

    def new_switch(self, formula: BoolTerm) -> Any:
        """Return a literal with which `has_cti` assumes a formula."""
        literal = z3.FreshBool("switch", self.context)
        self._solver.add(z3.Implies(literal, self._translate_to_context(formula)))
        return literal

    def core_literals(self) -> set[int]:
        """Return the z3 ids of the literals that the last unsatisfiable query depended on."""
        return {literal.get_id() for literal in self._solver.unsat_core()}

    def is_inductive(self, clause: Clause, assumed: Iterable[Claim]) -> bool:
        """Return True if a clause is inductive relative to `assumed`. Its encoding is not kept, as most are
        rejected."""
        labels = [self._assumption_literal(BEFORE, claim) for claim in assumed if not self._is_step_invariant(claim)]
        return not self._is_satisfiable(labels, self._encode_claim(BEFORE, clause), self._encode_claim(AFTER, clause))

    def can_become_true(self, clause: Clause) -> bool:
        """Return True if a step can change some ground instance of a clause from false to true."""
        used = {name for atom, _ in clause for name in self.vocabulary.atoms[atom].names}
        flips = []
        for ranks in enumerate_assignments({name: kind for name, kind in self.compiled.bound.items() if name in used}):
            before, after = ([self._literal(when, *literal, ranks) for literal in clause] for when in (BEFORE, AFTER))
            flips.append(z3.And(z3.Not(z3.Or(before)), z3.Or(after)))
        return self._is_satisfiable([], z3.Or(flips))

    def _is_satisfiable(self, labels: Sequence[Any], *temporary: Any) -> bool:
        if temporary:
            self._solver.push()
            self._solver.add(*temporary)
        result = check_sat(self._solver, self.budget.deadline, *labels)
        if temporary:
            self._solver.pop()
        # The count is cumulative across all solvers of a context.
        spent = self._solver.statistics().get_key_value("rlimit count")
        self._spent, steps = spent, spent - self._spent
        self.budget.spend(steps, FINITE_RATE)
        if result == z3.unknown:
            raise BudgetExhausted
        return bool(result == z3.sat)

    def last_cti(self) -> CtiStep:
        return CtiStep(self, self._solver.model())


class CtiStep:
    """A counterexample to induction decoded from a z3 model: an `action` taken from the state `before`."""

    def __init__(self, checker: ConsecutionChecker, solution: Any) -> None:
        self._checker, self._solution = checker, solution
        self.action = next(i for i, taken in enumerate(checker._taken) if z3.is_true(solution.eval(taken)))

    @cached_property
    def before(self) -> State:
        return self._checker.encoding.decode_state(self._checker.states[BEFORE].values, self)

    @property
    def after(self) -> State:
        return self._checker.encoding.decode_state(self._checker.encoding.action_steps[self.action].after, self)

    def eval(self, formula: Any, model_completion: bool = False) -> Any:
        """Evaluate a formula from z3's main context in this solution."""
        translated = self._checker._translated
        if (ast_id := formula.get_id()) not in translated:
            # Keep the formula alive so that z3 does not reuse its id.
            translated[ast_id] = formula, formula.translate(self._checker.context)
        return self._solution.eval(translated[ast_id][1], model_completion=model_completion)


def enumerate_assignments(bound: Mapping[str, Type], *, exhaustive: bool = False) -> list[Assignment]:
    """Return the assignments to bound variables, up to permutation of symmetric nodes unless `exhaustive`."""
    groups: dict[Type, list[str]] = {}
    for name, kind in bound.items():
        groups.setdefault(kind, []).append(name)
    options = []
    for kind, names in groups.items():
        choices: Iterable[tuple[int, ...]] = itertools.product(range(kind.cardinality), repeat=len(names))
        if isinstance(kind, NodeType) and kind.symmetric and not exhaustive:
            choices = filter(_is_orbit_representative, choices)
        options.append(list(choices))
    names = list(itertools.chain(*groups.values()))
    return [dict(zip(names, itertools.chain(*ranks), strict=True)) for ranks in itertools.product(*options)]


def _is_orbit_representative(choice: Sequence[int]) -> bool:
    """Return True if the ranks first appear in the order 0, 1, 2, ... (a restricted growth string)."""
    return all(rank <= max((-1, *choice[:i])) + 1 for i, rank in enumerate(choice))


def _ast_array(formulas: Sequence[Any]) -> Any:
    return (z3.Ast * len(formulas))(*[formula.ast for formula in formulas])
