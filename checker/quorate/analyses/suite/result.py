"""The result of running suites."""

from dataclasses import dataclass
from pathlib import Path
from typing import Self

from quorate.analyses.suite.answer import SuiteAnswer
from quorate.analyses.suite.base_comparison import BaseComparison
from quorate.analyses.suite.behavior import BehaviorChange
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.outcome import CheckOutcome, RuleDeparture, outcome_exit_code
from quorate.analyses.suite.vacuity import VacuousInvariant
from quorate.data.errors import Exit, UsageError
from quorate.data.renderer_hook import Renderable


@dataclass(frozen=True)
class BaselineUpdate:
    """The result of rewriting one baseline: its number of `records`, or the `error` that left it unchanged."""

    path: Path
    records: int = 0
    error: UsageError | None = None
    accepted: tuple[LostClaim, ...] = ()
    edits: tuple[str, ...] = ()
    """The new, removed, changed and renamed actions and the new properties, as a line for each kind."""


@dataclass(frozen=True, repr=False, kw_only=True)
class SuiteResult(Renderable):
    """The result of `run_suite`. It is truthy if `quorate test` would exit with 0.

    `answer` is "verified", "broken", "undecided" or "failed". A verified run can still differ from the baseline, so use
    `assert_verified` as a gate. `outcomes` are in suite order, followed by that of a bug that the hunt found.

    `stale` names the checks that only the baseline has, `new` those that it lacks, and `left_out` counts the big checks
    that did not run. `vacuous` lists the invariants that cannot fail, and is None if the run did not look for them.
    """

    suites: tuple[Suite, ...]
    outcomes: tuple[CheckOutcome, ...]
    answer: SuiteAnswer
    stale: tuple[str, ...] = ()
    removed: tuple[LostClaim, ...] = ()
    new: tuple[str, ...] = ()
    left_out: int = 0
    is_partial: bool = False
    """True if `only` left out some checks."""
    unfinished: str = ""
    """The reason why the steps that follow an edit, such as the hunt, did not finish."""
    vacuous: tuple[VacuousInvariant, ...] | None = None
    changes: tuple[BehaviorChange, ...] = ()
    base: BaseComparison | None = None
    updates: tuple[BaselineUpdate, ...] = ()
    notes: tuple[str, ...] = ()
    seconds: float = 0.0

    @property
    def name(self) -> str:
        return " ".join(suite.name for suite in self.suites)

    @property
    def lost_claims(self) -> tuple[LostClaim, ...]:
        """The ways in which the run claims less than its baselines."""
        return (*self.removed, *(loss for outcome in self.outcomes for loss in outcome.lost))

    @property
    def uncompared(self) -> tuple[LostClaim, ...]:
        """The edits that were not compared with the recorded version. They may lose a claim, or change a step."""
        lost = {loss.subject for loss in self.lost_claims}
        return tuple(edit for outcome in self.outcomes for edit in outcome.uncompared if edit.subject not in lost)

    @property
    def reachably_equal(self) -> tuple[str, ...]:
        """The edited actions that were compared with their recorded versions only in the states of the searches."""
        return tuple(dict.fromkeys(item.code.label(name) for item in self.outcomes for name in item.reachably_equal))

    @property
    def accepted_losses(self) -> tuple[LostClaim, ...]:
        """The lost claims that this run has written into its baselines."""
        return tuple(loss for update in self.updates for loss in update.accepted)

    @property
    def departures(self) -> list[tuple[SuiteCheck, RuleDeparture]]:
        """For each design choice that a model violates, the shortest trace and the check that found it."""
        found = [(outcome.check, departure) for outcome in self.outcomes for departure in outcome.departures]
        by_rule: dict[str, tuple[SuiteCheck, RuleDeparture]] = {}
        for check, departure in sorted(found, key=lambda pair: len(pair[1].trace)):
            by_rule.setdefault(departure.rule, (check, departure))
        return list(by_rule.values())

    @property
    def exit_code(self) -> Exit:
        """The exit code of the most severe finding."""
        unexpected = (outcome for outcome in self.outcomes if not outcome.is_as_expected and not outcome.is_skipped)
        codes = [outcome_exit_code(outcome) if outcome.problems else Exit.VACUOUS for outcome in unexpected]
        codes += [Exit.INCONCLUSIVE] if self.answer is SuiteAnswer.UNDECIDED else []
        codes += [Exit.VACUOUS for _ in (*self.stale, *self.removed)]
        codes += [update.error.exit_code for update in self.updates if update.error is not None]
        return Exit.of_all(codes)

    def __bool__(self) -> bool:
        return self.exit_code is Exit.HOLDS

    def assert_verified(self) -> Self:
        """Raise AssertionError, with the report as its message, unless all checks pass and match the baseline."""
        __tracebackhide__ = True
        if not self:
            raise AssertionError(str(self))
        return self
