"""A deterministic work budget for lemma search, independent of machine speed and load."""

import math
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from quorate.host.deadline import Deadline, WorkLimit, WorkLimitExceeded

# Each rate is the amount of work that takes about one second on an idle machine.
FINITE_RATE, QUANTIFIED_RATE = 3_000_000, 1_500_000
"""z3 resource units per second, for bit-level and for parameterized queries."""
CLAUSE_RATE, WORD_RATE = 300_000, 300_000_000
"""Candidate atom sets tried per second, and 64-bit truth table words compared per second."""
NATIVE_EVAL_RATE, PYTHON_EVAL_RATE = 60_000_000, 100_000
"""Atom evaluations per second, in compiled code and in Python."""
COMPILE_RATE, ENCODE_RATE = 500, 2_000
"""Atoms compiled to machine code per second, and atoms encoded for z3 per second."""
TERM_RATE = 50_000
"""Terms of a model's fixed-size encoding built per second."""
HYPOTHESIS_RATE = 4_000
"""Hypotheses passed to parameterized z3 queries per second."""
STATE_RATE = 1_000_000
"""States explored per second."""
INSTANCE_RATE = 8
"""Small instances compiled and searched per second."""


class BudgetExhausted(Exception):  # noqa: N818 - an outcome, not an error
    """Raised when lemma search has used up its work budget."""


class SearchStalled(BudgetExhausted):
    """Raised when lemma search has used up the work that it may do without progress."""


@dataclass
class LemmaSearchStats:
    """Counts of the clauses `tried`, those that `survived` the sampled states, the `inductive` ones, and the `ctis`."""

    tried: int = 0
    survived: int = 0
    inductive: int = 0
    ctis: int = 0


class WorkBudget:
    """A budget of work, in nominal seconds on an idle machine. The wall-clock `deadline` can end the search earlier.

    One round of the search may use at most `patience` of those seconds.
    """

    def __init__(self, seconds: float, deadline: Deadline, patience: float = math.inf) -> None:
        self.remaining, self.deadline, self.stats = seconds, deadline, LemmaSearchStats()
        self.patience = patience
        self._stalls_at = -math.inf

    @contextmanager
    def round(self) -> Iterator[None]:
        """Make `spend` raise `SearchStalled` once the `with` block has used `patience` seconds."""
        self._stalls_at = self.remaining - self.patience
        try:
            yield
        finally:
            self._stalls_at = -math.inf

    @contextmanager
    def encoding(self) -> Iterator[None]:
        """End the search if encoding the model in the `with` block takes more work than a whole round may."""
        seconds = min(self.remaining, self.patience)
        try:
            with WorkLimit(int(min(seconds * TERM_RATE, sys.maxsize)), self.deadline.interrupted).activate():
                yield
        except WorkLimitExceeded:
            raise (SearchStalled if seconds < self.remaining else BudgetExhausted) from None

    def spend(self, steps: float, rate: float) -> None:
        """Charge `steps` at `rate` steps per second. Raises `BudgetExhausted`, or the error of an expired deadline."""
        self.deadline.check()
        self.remaining -= steps / rate
        if self.remaining < 0:
            raise BudgetExhausted
        if self.remaining < self._stalls_at:
            raise SearchStalled
