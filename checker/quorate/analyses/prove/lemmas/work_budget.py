"""How much work a search may take, in steps that are the same on every machine, however busy it is."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.host.deadline import Patience

# What takes about a second on a machine with nothing else to do.
SOLVER_STEPS, ANY_STEPS = 3_000_000, 1_500_000
"""z3's own steps: over bits, and for any number of nodes."""
CLAUSE_STEPS, WORDS = 300_000, 300_000_000
"""Sets of conditions that are tried, and words of rows that are compared."""
VALUES, EVALUATED = 60_000_000, 100_000
"""Conditions that are evaluated in a state: by machine code, and by Python."""
COMPILED, ENCODED = 500, 2_000
"""Conditions of which machine code is made, and formulas."""
HYPOTHESES = 4_000
"""Hypotheses that z3 is told, for any number of nodes."""
STATES = 1_000_000
"""States that are found."""


class OutOfEffort(Exception):  # noqa: N818 - an outcome, not an error
    """The work that a search may take is done."""


@dataclass
class WorkDone:
    """What a search did: it `tried` so many clauses, of which some were `true` of all reachable states, and some of
    these `inductive`, because of so many `odd` states."""

    tried: int = 0
    true: int = 0
    inductive: int = 0
    odd: int = 0


class Effort:
    """So many `seconds` of work on a machine with nothing else to do. `patience` may end it before."""

    def __init__(self, seconds: float, patience: Patience) -> None:
        self.left, self.patience, self.tally = seconds, patience, WorkDone()

    def spend(self, steps: float, in_a_second: float) -> None:
        """Note some work. Raises OutOfEffort if there was none left for it, and what `Patience.check` does."""
        self.patience.check()
        self.left -= steps / in_a_second
        if self.left < 0:
            raise OutOfEffort
