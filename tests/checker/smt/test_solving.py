"""z3 stops by the clock of its deadline."""

import itertools

import pytest
import z3

from quorate.analyses.prove.queries import unknown_reason
from quorate.data.reasons.unproved import QueryTimedOut
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.smt.solving import check_sat, check_within


def pigeonholes(holes):
    solver = z3.SolverFor("QF_FD")
    pigeons = [[z3.Bool(f"{pigeon} in {hole}") for hole in range(holes)] for pigeon in range(holes + 1)]
    solver.add(*map(z3.Or, pigeons))
    for first, second in itertools.combinations(pigeons, 2):
        solver.add(*(z3.Not(z3.And(pair)) for pair in zip(first, second, strict=True)))
    return solver


def test_a_query_ends_after_its_cpu_time():
    solver = pigeonholes(14)
    assert check_within(solver, 0.0) == z3.unknown
    assert unknown_reason(solver, "unknown") == QueryTimedOut()
    # The interrupt does not affect the next query.
    assert check_within(solver, 60.0, z3.Bool("0 in 0"), z3.Bool("1 in 0")) == z3.unsat


def test_a_query_continues_while_its_clock_stands_still():
    assert check_sat(pigeonholes(8), Deadline(1e-9, clock=lambda: 0.0)) == z3.unsat


def test_a_query_raises_at_its_deadline():
    ticks = itertools.count(step=0.01)
    with pytest.raises(DeadlineExceeded):
        check_sat(pigeonholes(14), Deadline(0.07, clock=lambda: next(ticks)))
