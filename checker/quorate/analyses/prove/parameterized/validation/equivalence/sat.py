"""Satisfiability of formulas over Booleans and bit-vectors, within a limit that counts work."""

from typing import Any

import z3

from quorate.analyses.prove.parameterized.validation.evaluator import SampleUndecided
from quorate.analyses.prove.queries import solver_limit
from quorate.host.interrupt import call_abortably
from quorate.smt.contexts import new_z3_context
from quorate.smt.terms import BoolTerm, to_z3_bool

RLIMIT = 3_000_000
"""z3's resource limit for one query."""


def find_model(formula: BoolTerm, rlimit: int = RLIMIT) -> tuple[Any | None, int]:
    """Return a z3 model of the formula or None, and the resources used. Raises SampleUndecided at the limit."""
    # A fresh context makes z3's search independent of earlier queries.
    context = new_z3_context()
    solver = z3.SolverFor("QF_FD", ctx=context)
    # z3 would swallow Ctrl-C. An abandoned query shares its context with nothing.
    solver.set(rlimit=solver_limit(rlimit), ctrl_c=False)
    solver.add(to_z3_bool(formula).translate(context))
    answer = call_abortably(solver.check)
    if answer == z3.unknown:
        raise SampleUndecided(solver.reason_unknown())
    work = solver.statistics().get_key_value("rlimit count")
    return solver.model().translate(z3.main_ctx()) if answer == z3.sat else None, work
