"""The test by z3 whether a property implies its old version, at fixed parameter values or for any size."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.suite.claims.edit_findings import PropertyEdit
from quorate.analyses.suite.edits.shared_state import InstancePair, SharedState, satisfy
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_conditions
from quorate.compiler.ir_walk import read_set
from quorate.host.deadline import Deadline
from quorate.language.linearizability import Linearizability
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Formula, Predicate
from quorate.language.refinement import Refinement
from quorate.language.types import NetworkType
from quorate.smt.solving import check_sat
from quorate.smt.statements import evaluate_property
from quorate.smt.terms import BoolTerm, and_, not_, to_z3_bool
from quorate.smt.type_encodings import encoder_for
from quorate.smt.values import CannotEncode, Value

ANY_SIZE_SECONDS = 5.0


@dataclass(frozen=True)
class _Obligation:
    """Two versions of a condition. The new one must imply the old one, or conversely if it occurs negated."""

    old: Property
    new: Property
    is_negated: bool


def compare_property(
    pair: InstancePair, old: Property, new: Property, free: Sequence[str], deadline: Deadline, *, is_violated: bool
) -> PropertyEdit:
    """Compare a property at the pair's values, and for all values of the parameters `free`.

    If the claim is that the property `is_violated`, the direction is reversed, because a stronger one claims less.
    Raises CannotEncode or LoadError if the comparison is impossible.
    """
    if old.kind != new.kind and not (old.is_temporal and new.is_temporal):
        return PropertyEdit()
    obligations = _obligations(old, new, is_negated=is_violated)
    for obligation in obligations:
        if (witness := _find_witness(pair, obligation, deadline)) is not None:
            # A temporal formula may imply another although one of its conditions does not.
            return PropertyEdit(witness=() if old.is_temporal or is_violated else witness)
    if free and not all(_holds_for_any_size(pair, item, free) for item in obligations):
        raise CannotEncode("z3 did not show for every size that it implies the recorded version")
    return PropertyEdit(implies_old=True)


def _obligations(old: Property, new: Property, *, is_negated: bool) -> list[_Obligation]:
    # The meaning of these is not only in their conditions.
    if any(isinstance(prop, Refinement | Linearizability) for prop in (old, new)):
        raise CannotEncode("the property has a specification of its own")
    if old.kind == new.kind == "recoverable":
        atoms = [(old.predicate, new.predicate, is_negated)]
    elif old.is_temporal and new.is_temporal and "recoverable" not in (old.kind, new.kind):
        atoms = list(dict.fromkeys(_corresponding_atoms(old.of_runs, new.of_runs, is_negated=is_negated)))
    elif old.kind == new.kind:
        return [_Obligation(old, new, is_negated)]
    else:
        raise CannotEncode("the property is of another kind")
    return [_Obligation(Property("invariant", a), Property("invariant", b), sign) for a, b, sign in atoms]


def _corresponding_atoms(
    old: Formula, new: Formula, *, is_negated: bool
) -> Iterator[tuple[Predicate, Predicate, bool]]:
    """Yield the atoms in the same places of two formulas. All operators are monotone, apart from these negations."""
    if (old.operator, len(old.parts)) != (new.operator, len(new.parts)):
        raise CannotEncode("the formula has another form")
    if old.operator == "is":
        yield old.parts[0], new.parts[0], is_negated
        return
    for position, (before, after) in enumerate(zip(old.parts, new.parts, strict=True)):
        negates = old.operator == "not" or (old.operator == "implies" and position == 0)
        yield from _corresponding_atoms(before, after, is_negated=is_negated != negates)


def _compile(pair: InstancePair, obligation: _Obligation) -> tuple[ir.System, ir.System]:
    return compile_conditions(pair.old, [obligation.old]), compile_conditions(pair.new, [obligation.new])


def _violation(obligation: _Obligation, old: BoolTerm, new: BoolTerm) -> BoolTerm:
    return and_(old, not_(new)) if obligation.is_negated else and_(new, not_(old))


# -- at fixed parameter values


def _find_witness(pair: InstancePair, obligation: _Obligation, deadline: Deadline) -> tuple[str, ...] | None:
    """Describe a state, or a step, that refutes an obligation. Return None if the obligation holds."""
    systems = _compile(pair, obligation)
    used = read_set(systems[0].properties), read_set(systems[1].properties)
    prefixes = ("after", "before") if obligation.old.is_step_invariant else ("state",)
    states = [SharedState(pair, systems, used, prefix) for prefix in prefixes]
    old = _holds(systems[0], [states[0].old, states[-1].old])
    new = _holds(systems[1], [states[0].new, states[-1].new])
    solver = satisfy(deadline, *(state.well_typed for state in states), _violation(obligation, old, new))
    if solver is None:
        return None
    if states[0].shared.keys() != used[0]:
        # The old version reads a variable that is gone, whose value in the solution is arbitrary.
        return ()
    solution = _nearest_to_start(solver, pair.new, systems[1], [state.new for state in states], deadline)
    subject = "step" if obligation.old.is_step_invariant else "state"
    verb = "new goal accepts" if obligation.old.kind == "reachable" else "old version rejects"
    lines = [f"only the {verb} this {subject}:"]
    for prefix, state in reversed(list(zip(prefixes, states, strict=True))):
        label = f"{prefix}: " if len(states) > 1 else ""
        lines += [f"  {label}{text}" for text in _describe_values(pair.new, systems[1], state.new, solution)]
    return tuple(lines)


def _holds(system: ir.System, states: list[list[Value]]) -> BoolTerm:
    value, faults = evaluate_property(system, system.properties[0], states)
    return and_(value, *(not_(fails) for _, fails in faults))


def _nearest_to_start(
    solver: Any, model: Model, system: ir.System, states: list[list[Value]], deadline: Deadline
) -> Any:
    """Return a solution in which few symbols differ from an initial state, because z3 would fill them at random."""
    solution = solver.model()
    start = next(iter_initial_states(model), None)
    if start is None:
        return solution
    equalities = [
        encoder_for(kind).equal(value, encoder_for(kind).encode(start[name]))
        for state in states
        for (name, kind), value in zip(system.variables, state, strict=True)
        if value is not None
    ]
    wishes = {z3.FreshBool(): part for part in _conjuncts(to_z3_bool(and_(*equalities)))}
    solver.add(*(z3.Implies(wish, part) for wish, part in wishes.items()))
    while (status := check_sat(solver, deadline, *wishes)) == z3.unsat:
        del wishes[solver.unsat_core()[0]]
    return solver.model() if status == z3.sat else solution


def _conjuncts(formula: Any) -> list[Any]:
    return [part for child in formula.children() for part in _conjuncts(child)] if z3.is_and(formula) else [formula]


def _describe_values(model: Model, system: ir.System, state: list[Value], solution: Any) -> Iterator[str]:
    for (name, kind), value in zip(system.variables, state, strict=True):
        if value is not None:
            declared = model._meta.variables[name]
            decoded = encoder_for(kind).decode(value, solution)
            yield f"{name} = {(kind if isinstance(declared, NetworkType) else declared).show(decoded)}"


# -- for any size


def _holds_for_any_size(pair: InstancePair, obligation: _Obligation, free: Sequence[str]) -> bool:
    """Return True if the first-order formulas of both versions prove an obligation."""
    # Imported lazily, because only a suite with a proof needs them.
    from quorate.analyses.prove.parameterized.evaluator import evaluate_condition
    from quorate.analyses.prove.parameterized.parametric_model import parameterize_model
    from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver

    solver = ParameterizedSolver(ModelBuild(pair.new), [], free)
    general = InstancePair(parameterize_model(pair.old, free)[0], solver.model, pair.renamed)
    systems = _compile(general, obligation)
    used = read_set(systems[0].properties)
    shared = general.counterparts(*systems, used)
    if shared.keys() != used:
        return False
    earlier = [solver.theory.encoding(kind).unknown(f"earlier {name}") for name, kind in systems[1].variables]
    new_states = [solver.before, earlier if obligation.old.is_step_invariant else solver.before]
    old_indices = range(len(systems[0].variables))
    old_states = [[state[shared[index]] if index in shared else None for index in old_indices] for state in new_states]

    def holds(system: ir.System, states: list[list[Any]]) -> BoolTerm:
        value, faults = evaluate_condition(solver.theory, system, states, system.properties[0].condition)
        return and_(value, *(not_(fails) for _, fails in faults))

    violation = _violation(obligation, holds(systems[0], old_states), holds(systems[1], new_states))
    return solver.refutes(violation, ANY_SIZE_SECONDS)
