"""The SMT encoding matches native Python on random models, on all values of small types, and on the operators."""

import itertools
import re

import pytest
import z3
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

from quorate.compiler.ops import OPERATORS
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model
from quorate.language.types import (
    BagType,
    BoolType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
)
from quorate.smt.terms import apply_operator, not_, to_z3_bool
from quorate.smt.type_encodings import SymbolFactory, encoder_for

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}


def check(text, probe, solved, folder, most):
    model = probe.load(text, folder)()
    try:
        engine = solved.Solved(model)
    except LoadError as refused:
        # Rarely, a random helper has no inferable return type, or a random loop has no bound.
        if refused.diagnostics:
            return
        raise
    note(text)
    solved.agree(probe, engine, most)


def has_formula(text):
    """Return True if the model can be encoded for z3, which excludes models with `Version` values."""
    return "Version(" not in text


def is_short(text):
    """Return True if encoding should be fast. Nested quantifiers, especially over messages, can be slow."""
    return len(text) < 2_500 and len(re.findall(r"for \w+ in self\.network", text)) < 2


@pytest.mark.never_demoted
@settings(max_examples=2, **SETTINGS)
@given(data=st.data())
def test_encoding_matches_python_on_two_random_models(data, probe, programs, solved, folder):
    check(data.draw(programs.models.filter(has_formula).filter(is_short)), probe, solved, folder, most=5)


@pytest.mark.slow
@settings(max_examples=12, **SETTINGS)
@given(data=st.data())
def test_encoding_matches_python_on_random_models(data, probe, programs, solved, folder):
    check(data.draw(programs.models.filter(has_formula).filter(is_short)), probe, solved, folder, most=5)


@pytest.mark.full
@settings(max_examples=scaled(400), **SETTINGS)
@given(data=st.data())
def test_encoding_matches_python_on_many_random_models(data, probe, programs, solved, folder):
    check(data.draw(programs.models.filter(has_formula)), probe, solved, folder, most=10)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["two-phase-commit", "gossip", "paxos"])
def test_encoding_matches_python_on_shipped_models(name, probe, solved):
    assert solved.agree(probe, solved.Solved(find_model(name)()), 12) == 12


@pytest.mark.full
def test_encoding_matches_python_on_raft_with_two_messages(probe, solved):
    model = find_model("raft-tla")(servers=2, max_messages=2)
    assert solved.agree(probe, solved.Solved(model), 25) == 25


SMALL = [
    BoolType(),
    IntType(-2, 3),
    NodeType(3),
    OptionType(IntType(0, 2)),
    RecordType(x=BoolType(), y=IntType(1, 3)),
    MapType(NodeType(2), IntType(0, 2)),
    SetType(IntType(0, 3)),
    SetType(IntType(0, 3), capacity=2),
    BagType(IntType(0, 2), 2),
    SeqType(IntType(0, 1), 3),
    OptionType(RecordType(x=OptionType(BoolType()), y=IntType(0, 1))),
    SeqType(OptionType(BoolType()), 2),
]


@pytest.mark.parametrize("kind", SMALL, ids=lambda kind: kind.describe())
def test_type_constraints_admit_exactly_the_values_of_the_type(kind):
    unknowns = SymbolFactory("u")
    value = unknowns.fresh_value(kind, "x")
    solver = z3.Solver()
    solver.add(*map(to_z3_bool, unknowns.constraints))
    solutions = []
    while solver.check() == z3.sat:
        solutions.append(encoder_for(kind).decode(value, solver.model()))
        solver.add(to_z3_bool(not_(encoder_for(kind).equal(value, encoder_for(kind).encode(solutions[-1])))))
    assert len(set(map(repr, solutions))) == len(solutions) == kind.cardinality


@pytest.mark.parametrize("kind", [k for k in SMALL if not isinstance(k, BagType)], ids=lambda kind: kind.describe())
def test_encoded_order_matches_rank_order(kind):
    values = [encoder_for(kind).encode(value) for value in itertools.islice(kind.values(), 40)]
    for (i, left), (j, right) in itertools.product(enumerate(values), repeat=2):
        assert encoder_for(kind).precedes(left, right) is (i < j)


CORNERS = [-(2**40), -9, -8, -7, -3, -2, -1, 0, 1, 2, 3, 7, 8, 9, 2**40]
UNBOUNDED = [name for name, row in OPERATORS.items() if row.operands[0] == "int" and not row.bitwise]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", UNBOUNDED)
def test_operator_on_unbounded_integers_matches_python(name):
    row = OPERATORS[name]
    unknown = [z3.Int("x"), z3.Int("y")][: len(row.operands)]
    result = apply_operator(name, unknown, 0, 0)
    checked = 0
    for numbers in itertools.product(CORNERS, repeat=len(row.operands)):
        if row.fault_kind == "division" and numbers[1] == 0:
            continue
        substitution = [(term, z3.IntVal(number)) for term, number in zip(unknown, numbers, strict=True)]
        value = z3.simplify(z3.substitute(result, *substitution))
        expected = row.python(*numbers)
        assert (z3.is_true(value) if row.result == "bool" else value.as_long()) == expected, numbers
        checked += 1
    assert checked >= len(CORNERS)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("width", [5, 64])
@pytest.mark.parametrize("name", [name for name, row in OPERATORS.items() if row.operands[0] == "int"])
def test_operator_on_bit_vectors_matches_python(name, width):
    # Regression: a constant in the operator table was truncated to the width of narrow operands.
    row = OPERATORS[name]
    unknown = [z3.BitVec("x", width), z3.BitVec("y", width)][: len(row.operands)]
    checked = 0
    for numbers in itertools.product([n for n in CORNERS if abs(n) < 16], repeat=len(row.operands)):
        if (row.fault_kind == "division" and numbers[1] == 0) or (row.fault_kind == "shift" and numbers[1] < 0):
            continue
        expected = row.python(*numbers)
        result = apply_operator(name, unknown, min(0, int(expected)), max(0, int(expected)))
        substitution = [(term, z3.BitVecVal(number, width)) for term, number in zip(unknown, numbers, strict=True)]
        value = z3.simplify(z3.substitute(result, *substitution))
        assert (z3.is_true(value) if row.result == "bool" else value.as_signed_long()) == expected, numbers
        checked += 1
    assert checked >= 9
