"""Decide whether a condition is valid: true, without raising, in every type-correct state.

Random states refute most conditions. z3 decides the rest, and only its `unsat` makes a condition valid. Constraints and
`within` bounds are ignored: that admits more states, so it can hide a valid condition but never invent one.
"""

import functools
import itertools
from collections.abc import Callable, Iterator, Sequence
from random import Random
from typing import Any

from quorate.analyses.vacuity.compiled_invariant import CompiledInvariant
from quorate.compiler.ir_walk import read_set
from quorate.data.property_kinds import state_count
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.language.inspection.unbounded_int import has_unbounded_int
from quorate.language.state import State
from quorate.language.types import Type, version_types
from quorate.language.types.sampling import sample_value
from quorate.language.types.versions import init_version_counters

SAMPLES = 200
Z3_RESOURCE_LIMIT = 2_000_000
"""z3's `rlimit` for one condition. It counts solver steps, so the answer does not depend on the machine's speed."""


def decide_validity(conditions: Sequence[CompiledInvariant]) -> Iterator[tuple[int, bool]]:
    """Yield (index, is valid) for each condition that can be decided, starting with those that sampling refutes."""
    unrefuted = []
    for index, condition in enumerate(conditions):
        if not is_decidable(condition):
            continue
        if any(_is_violated(condition, states) for states in _random_valuations(condition)):
            yield index, False
        else:
            unrefuted.append(index)
    for index in unrefuted:
        if (is_valid := _decide_with_z3(conditions[index])) is not None:
            yield index, is_valid


def is_decidable(condition: CompiledInvariant) -> bool:
    """Return False if a condition reads an unbounded type, of which the SMT encoding covers only a finite part."""
    kinds = [condition.system.variables[variable][1] for variable in read_set(condition.compiled)]
    return not any(has_unbounded_int(kind) or version_types(kind) for kind in kinds)


def is_any_refuted(conditions: Sequence[CompiledInvariant], stopped: Callable[[], bool]) -> bool:
    """Return True at the first random state that violates a condition. `decide_validity` draws the same states."""
    for samples in itertools.zip_longest(*map(_random_valuations, conditions)):
        for condition, states in zip(conditions, samples, strict=True):
            if states is not None and _is_violated(condition, states):
                return True
        if stopped():
            break
    return False


def _random_valuations(condition: CompiledInvariant) -> Iterator[list[dict[int, Any]]]:
    """Yield random values for the variables that a condition reads, as one {index: value} dict per state argument."""
    random, kinds = Random(0), list(condition.model._meta.variables.values())
    variables = sorted(read_set(condition.compiled))
    for _ in range(SAMPLES if variables else 1):
        yield [{index: sample_value(kinds[index], random) for index in variables} for _ in range(_arity(condition))]


def _arity(condition: CompiledInvariant) -> int:
    return state_count(condition.invariant.kind)


@functools.lru_cache(maxsize=1)
def _filler_values(kinds: tuple[Type, ...]) -> tuple[Any, ...]:
    """Return an arbitrary value of each type, to fill in the variables that a condition does not read."""
    random = Random(0)
    return tuple(sample_value(kind, random) for kind in kinds)


def _is_violated(condition: CompiledInvariant, states: Sequence[dict[int, Any]]) -> bool:
    """Return True if the condition is false or raises in CPython, given one valuation per state (old state first)."""
    model, views = condition.model, []
    defaults = _filler_values(tuple(model._meta.variables.values()))
    for values in states:
        complete = tuple(values.get(index, filler) for index, filler in enumerate(defaults))
        views.append(
            model._interpreter.at(State(model._meta.variables, init_version_counters(model._meta.variables, complete)))
        )
    try:
        return not condition_holds(condition.invariant, *views)
    except ConditionError:
        # A search reports a runtime error in an invariant as a failure.
        return True


def _decide_with_z3(condition: CompiledInvariant) -> bool | None:
    """Return whether the condition is valid, or None if it cannot be encoded, z3 gives up or its model is spurious."""
    import z3

    from quorate.smt.encoding import symbolic_state
    from quorate.smt.statements import evaluate_property as encode
    from quorate.smt.terms import not_, or_, to_z3_bool
    from quorate.smt.type_encodings import encoder_for
    from quorate.smt.values import CannotEncode

    system, variables = condition.system, read_set(condition.compiled)
    try:
        states = [symbolic_state(condition.model, system, f"s{n}_", only=variables) for n in range(_arity(condition))]
        holds, faults = encode(system, condition.compiled, [states[-1].values, states[0].values])
        solver = z3.SolverFor("QF_FD")
        solver.set(rlimit=Z3_RESOURCE_LIMIT, ctrl_c=False)
        solver.add(
            *(to_z3_bool(state.well_typed) for state in states),
            to_z3_bool(or_(not_(holds), *(fails for _, fails in faults))),
        )
        answer = solver.check()
    except CannotEncode, z3.Z3Exception:
        return None
    if answer != z3.sat:
        return True if answer == z3.unsat else None
    solution = solver.model()
    violation = [
        {index: encoder_for(system.variables[index][1]).decode(state.values[index], solution) for index in variables}
        for state in states
    ]
    # Confirm in CPython, because the encoding also treats bit-vector overflow as a runtime error.
    return False if _is_violated(condition, violation) else None
