"""A deterministic work budget for lemma search, independent of machine speed and load."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.host.deadline import Deadline

# Each rate is the amount of work that takes about one second on an idle machine.
FINITE_RATE, QUANTIFIED_RATE = 3_000_000, 1_500_000
"""z3 resource units per second, for bit-level and for parameterized queries."""
CLAUSE_RATE, WORD_RATE = 300_000, 300_000_000
"""Candidate atom sets tried per second, and 64-bit truth table words compared per second."""
NATIVE_EVAL_RATE, PYTHON_EVAL_RATE = 60_000_000, 100_000
"""Atom evaluations per second, in compiled code and in Python."""
COMPILE_RATE, ENCODE_RATE = 500, 2_000
"""Atoms compiled to machine code per second, and atoms encoded for z3 per second."""
HYPOTHESIS_RATE = 4_000
"""Hypotheses passed to parameterized z3 queries per second."""
STATE_RATE = 1_000_000
"""States explored per second."""
INSTANCE_RATE = 8
"""Small instances compiled and searched per second."""


class BudgetExhausted(Exception):  # noqa: N818 - an outcome, not an error
    """Raised when lemma search has used up its work budget."""


@dataclass
class LemmaSearchStats:
    """Counts of the clauses `tried`, those that `survived` the sampled states, the `inductive` ones, and the `ctis`."""

    tried: int = 0
    survived: int = 0
    inductive: int = 0
    ctis: int = 0


class WorkBudget:
    """A budget of work, in nominal seconds on an idle machine. The wall-clock `deadline` can end the search earlier."""

    def __init__(self, seconds: float, deadline: Deadline) -> None:
        self.remaining, self.deadline, self.stats = seconds, deadline, LemmaSearchStats()

    def spend(self, steps: float, rate: float) -> None:
        """Charge `steps` at `rate` steps per second. Raises `BudgetExhausted`, or the error of an expired deadline."""
        self.deadline.check()
        self.remaining -= steps / rate
        if self.remaining < 0:
            raise BudgetExhausted
