"""Decide whether a condition is valid: true, without raising, in every type-correct state.

Random states refute most conditions. z3 decides the rest, and only its `unsat` makes a condition valid. Constraints and
`within` bounds are ignored: that admits more states, so it can hide a valid condition but never invent one.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from quorate.analyses.check.vacuity.compiled_invariant import CompiledInvariant
from quorate.compiler.ir_walk import read
from quorate.language.state import State
from quorate.language.types import Type, versions_in
from quorate.language.types.sampling import sample
from quorate.language.types.versions import counted
from quorate.language.unbounded_int import is_endless

SAMPLES = 200
Z3_RESOURCE_LIMIT = 2_000_000
"""z3's `rlimit` for one condition. It counts solver steps, so the answer does not depend on the machine's speed."""


def decide(conditions: Sequence[CompiledInvariant]) -> Iterator[tuple[int, bool]]:
    """Yield the index and the validity of each condition that can be decided, those that a sample refutes first."""
    unrefuted = []
    for index, condition in enumerate(conditions):
        kinds = [condition.system.variables[variable][1] for variable in read(condition.compiled)]
        # the formulas cover only a finite part of an unbounded type
        if any(is_endless(kind) or versions_in(kind) for kind in kinds):
            continue
        if any(_fails(condition, states) for states in _samples(condition)):
            yield index, False
        else:
            unrefuted.append(index)
    for index in unrefuted:
        if (is_valid := _solve(conditions[index])) is not None:
            yield index, is_valid


def _samples(condition: CompiledInvariant) -> Iterator[list[dict[int, Any]]]:
    """Yield random values, by index, of the variables that the condition reads: one set for each of its states."""
    random, kinds = Random(0), list(condition.model.variables.values())
    variables = sorted(read(condition.compiled))
    for _ in range(SAMPLES if variables else 1):
        yield [{index: sample(kinds[index], random) for index in variables} for _ in range(_arity(condition))]


def _arity(condition: CompiledInvariant) -> int:
    return 2 if condition.invariant.kind == "step_invariant" else 1


@functools.cache
def _defaults(kinds: tuple[Type, ...]) -> tuple[Any, ...]:
    """Return arbitrary values of all variables, to complete a state with those that a condition does not read."""
    random = Random(0)
    return tuple(sample(kind, random) for kind in kinds)


def _fails(condition: CompiledInvariant, states: Sequence[dict[int, Any]]) -> bool:
    """Return whether CPython finds the condition false, or raises, in states with these values (the old one first)."""
    model, views = condition.model, []
    defaults = _defaults(tuple(model.variables.values()))
    for values in states:
        complete = tuple(values.get(index, other) for index, other in enumerate(defaults))
        views.append(model.at(State(model.variables, counted(model.variables, complete))))
    try:
        return not condition.invariant(*views)
    except Exception:  # noqa: BLE001 - a search reports any exception of an invariant as a failure
        return True


def _solve(condition: CompiledInvariant) -> bool | None:
    """Ask z3 for a violation. Return None if it gives up, or if the condition has no formula."""
    import z3

    from quorate.smt.encoding import unknown_state
    from quorate.smt.statements import condition as encode
    from quorate.smt.terms import not_, or_, truth
    from quorate.smt.type_encodings import terms_of
    from quorate.smt.values import CannotEncode

    system, variables = condition.system, read(condition.compiled)
    try:
        states = [unknown_state(condition.model, system, f"s{n}_", only=variables) for n in range(_arity(condition))]
        holds, faults = encode(system, condition.compiled, [states[-1].values, states[0].values])
        solver = z3.SolverFor("QF_FD")
        solver.set("rlimit", Z3_RESOURCE_LIMIT)
        solver.add(*(truth(state.typed) for state in states), truth(or_(not_(holds), *(fails for _, fails in faults))))
        answer = solver.check()
    except (CannotEncode, z3.Z3Exception):
        return None
    if answer != z3.sat:
        return True if answer == z3.unsat else None
    solution = solver.model()
    violation = [
        {index: terms_of(system.variables[index][1]).native(state.values[index], solution) for index in variables}
        for state in states
    ]
    # the formulas also count an overflow of their bit vectors as a fault, which CPython does not have
    return False if _fails(condition, violation) else None
