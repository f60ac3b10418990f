"""Triggers for claims about a sequence whose elements a step has moved."""

import itertools

import pytest
import z3

from quorate.analyses.prove.parameterized.instantiation_hints import add_shifted_copies

QUEUE = z3.Function("queue", z3.IntSort(), z3.IntSort())
K, N, ITEM, LENGTH = z3.Ints("k n item length")
IN_TAIL = z3.Exists([K], z3.And(K >= 0, K < LENGTH - 1, QUEUE(K + 1) == ITEM))
FORMULAS = {
    "negated existential": z3.Not(IN_TAIL),
    "universal": z3.ForAll([K], z3.Or(K < 0, K >= LENGTH - 1, QUEUE(K) < QUEUE(K + 1))),
    "outer offset": z3.Exists([N], z3.And(N > 0, N < 3, z3.ForAll([K], z3.Or(K < 0, K > 1, QUEUE(N + K) != ITEM)))),
    "inner offset": z3.ForAll([K], z3.Or(K < 0, K > 1, z3.Exists([N], z3.And(N > 0, N < 3, QUEUE(K + N) == ITEM)))),
    "both polarities": z3.Or(z3.And(IN_TAIL, LENGTH > 2), z3.Not(z3.Or(IN_TAIL, LENGTH > 2))),
}


def is_satisfiable(formula):
    solver = z3.SolverFor("LIA")
    solver.add(formula)
    status = solver.check()
    assert status != z3.unknown
    return status == z3.sat


@pytest.mark.parametrize("name", FORMULAS)
@pytest.mark.parametrize("negate", [False, True])
def test_shifted_copies_preserve_the_meaning(name, negate):
    formula = z3.Not(FORMULAS[name]) if negate else FORMULAS[name]
    differs = formula != add_shifted_copies(formula)
    index = z3.Var(0, z3.IntSort())
    # With known elements, the formulas are in linear arithmetic, which is decidable.
    for first, second, third in itertools.permutations(range(3)):
        elements = z3.If(index == 0, first, z3.If(index == 1, second, z3.If(index == 2, third, 3)))
        assert not is_satisfiable(z3.substitute_funs(differs, (QUEUE, elements)))


def test_e_matching_finds_an_element_after_the_head_is_removed():
    solver = z3.SimpleSolver()
    solver.set(mbqi=False, auto_config=False)
    solver.add(N > 0, N < LENGTH, QUEUE(N) == ITEM, add_shifted_copies(z3.Not(IN_TAIL)))
    assert solver.check() == z3.unsat


def test_formula_without_offsets_is_unchanged():
    formula = z3.Not(z3.And(LENGTH > 0, z3.Exists([K], z3.And(K >= 0, QUEUE(K) == ITEM + 1))))
    assert add_shifted_copies(formula).eq(formula)


def test_shared_subformulas_are_rewritten_once():
    formula = IN_TAIL
    # As a tree, this formula has 2**60 leaves.
    for level in range(60):
        formula = z3.Or(z3.And(formula, level < LENGTH), z3.And(z3.Not(formula), level < ITEM))
    assert not add_shifted_copies(formula).eq(formula)
