"""The entry point of dead-cell reduction: infer rules, prove them, and append their sweeps to the actions."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from quorate.analyses.reduce.dead_cells.budget import NoAnswerError, SolverBudget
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
"""The z3 resource units for the analysis of one system: 10 to 30 CPU seconds."""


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
    if system.temporal or not (candidates := candidate_rules(system, initial)):
        return SweptSystem(system)
    budget = SolverBudget(work_limit, deadline or Deadline())
    try:
        symbolic = SymbolicSystem(system, budget)
    except CannotEncode:
        return SweptSystem(system)
    rules: list[Rule] = []
    for position, candidate in enumerate(candidates):
        share = max(work_limit // 3, budget.remaining // (len(candidates) - position))
        with suppress(NoAnswerError, CannotEncode, RecursionError), budget.share(share):
            pair = StatePair(symbolic, candidate.place, candidate.key, rules)
            rule = infer_rule(pair, candidate)
            if rule is not None and _keeps_symmetry(system, [*rules, rule]) and find_objection(pair, rule) is None:
                rules.append(rule)
    if not rules:
        return SweptSystem(system)
    return SweptSystem(append_sweeps(system, rules), tuple(rules), tuple(describe_rule(system, rule) for rule in rules))


def _keeps_symmetry(system: ir.System, rules: Sequence[Rule]) -> bool:
    """Return False if the sweeps would cost symmetry reduction, which usually saves more than they do.

    Soundness does not depend on this test, because the search checks the symmetry of the swept system itself.
    """
    return _symmetric_types(system) <= _symmetric_types(append_sweeps(system, rules))


def _symmetric_types(system: ir.System) -> set[NodeType]:
    return {node for node, suspects in find_asymmetries(system).items() if not suspects}
