"""The entry point of dead-cell reduction: infer rules, prove them, and append their sweeps to the actions."""

import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from quorate.analyses.reduce.dead_cells.budget import NoAnswerError, SolverBudget, TurnOver
from quorate.analyses.reduce.dead_cells.candidates import candidate_rules
from quorate.analyses.reduce.dead_cells.describe import describe_rule
from quorate.analyses.reduce.dead_cells.inference import infer_rule
from quorate.analyses.reduce.dead_cells.rules import Rule, append_sweeps
from quorate.analyses.reduce.dead_cells.verifier import StatePair, SymbolicSystem, find_objection
from quorate.compiler import ir
from quorate.host.deadline import Deadline
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import find_asymmetries
from quorate.smt.values import CannotEncode

WORK_LIMIT = 60_000_000
"""The z3 resource units for the analysis of one system."""


@dataclass(frozen=True)
class SweptSystem:
    """A system with sweeps, the proved rules and a description of each. Without rules, the system is the original."""

    system: ir.System
    rules: tuple[Rule, ...] = ()
    descriptions: tuple[str, ...] = ()

    @property
    def swept_variables(self) -> frozenset[int]:
        """The indices of the variables in which a state may differ from the corresponding state without sweeps."""
        return frozenset(rule.place.variable for rule in self.rules)


def sweep_dead_cells(
    system: ir.System, initial: Mapping[str, Any], deadline: Deadline | None = None, work_limit: int = WORK_LIMIT
) -> SweptSystem:
    """Return a system with the same variables, actions and properties, whose actions also reset dead cells.

    Verdicts of invariants, step invariants and reachability properties are preserved, and so are runtime errors,
    whether a bound is reached, and the lengths of shortest paths to all of these. Deadlock and coverage are not. The
    original system can follow the actions of each shortest path, through states that differ only in `swept_variables`.

    `initial` maps variable names to their values in any initial state, before or after slicing. It only selects the
    reset values. Raises KeyboardInterrupt or DeadlineExceeded according to `deadline`.
    """
    analysis = DeadCellAnalysis(system, initial, work_limit)
    analysis.advance(deadline or Deadline())
    return analysis.swept_system()


class DeadCellAnalysis:
    """The work of `sweep_dead_cells`, which can be done in several turns. All `rules` are proved at any time."""

    def __init__(self, system: ir.System, initial: Mapping[str, Any], work_limit: int = WORK_LIMIT) -> None:
        self.rules: list[Rule] = []
        self.spent_units = 0
        self.lost_units = 0
        """The work that the last turn spent on a candidate that it did not finish."""
        self._system = system
        self._work_limit = work_limit
        self._candidates = [] if system.temporal else candidate_rules(system, initial)
        self._symbolic: SymbolicSystem | None = None

    @property
    def is_finished(self) -> bool:
        return not self._candidates

    def advance(self, deadline: Deadline, units: float = math.inf) -> None:
        """Analyze the remaining candidates with about this much work. The next call repeats an interrupted one."""
        if self.is_finished:
            return
        if self._symbolic is None:
            try:
                self._symbolic = SymbolicSystem(self._system, SolverBudget(self._work_limit, deadline))
            except CannotEncode:
                self._candidates.clear()
                return
        budget = self._symbolic.budget
        budget.deadline = deadline
        budget.turn = units
        while self._candidates:
            before = budget.remaining
            try:
                self._analyze(self._symbolic, self._candidates[0])
            except TurnOver:
                self.lost_units = before - budget.remaining
                self.spent_units += self.lost_units
                budget.remaining = before
                return
            self.spent_units += before - budget.remaining
            del self._candidates[0]

    def swept_system(self) -> SweptSystem:
        """Return the system with the sweeps of the rules proved so far."""
        if not self.rules:
            return SweptSystem(self._system)
        descriptions = tuple(describe_rule(self._system, rule) for rule in self.rules)
        return SweptSystem(append_sweeps(self._system, self.rules), tuple(self.rules), descriptions)

    def _analyze(self, symbolic: SymbolicSystem, candidate: Rule) -> None:
        share = max(self._work_limit // 3, symbolic.budget.remaining // len(self._candidates))
        with suppress(NoAnswerError, CannotEncode, RecursionError), symbolic.budget.share(share):
            pair = StatePair(symbolic, candidate.place, candidate.key, self.rules)
            rule = infer_rule(pair, candidate)
            if rule is None or not _keeps_symmetry(self._system, [*self.rules, rule]):
                return
            if find_objection(pair, rule) is None:
                self.rules.append(rule)


def _keeps_symmetry(system: ir.System, rules: Sequence[Rule]) -> bool:
    """Return False if the sweeps would cost symmetry reduction, which usually saves more than they do.

    Soundness does not depend on this test, because the search checks the symmetry of the swept system itself.
    """
    return _symmetric_types(system) <= _symmetric_types(append_sweeps(system, rules))


def _symmetric_types(system: ir.System) -> set[NodeType]:
    return {node for node, suspects in find_asymmetries(system).items() if not suspects}
