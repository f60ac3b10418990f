"""The answer of a suite run: whether the models are broken, verified or undecided."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import TypeAlias

from quorate.data.errors import Exit, join_names
from quorate.data.results import CheckResult
from quorate_reports.commands.suite.config import SuiteEntry
from quorate_reports.commands.suite.outcome import EntryOutcome, baseline_counts, build_outcome, outcome_exit_code
from quorate_reports.text.console import BAD, GOOD, WARN
from quorate_reports.text.wording import failure_label, pluralize


class AnswerKind(Enum):
    """The answer to the question whether a protocol is still correct."""

    BROKEN = "broken"
    """A check found a violation that the suite does not expect."""
    UNDECIDED = "undecided"
    """No violation was found, but a proof or a search is inconclusive."""
    VERIFIED = "verified"
    """Every check has the expected result. The behavior may differ from the baseline."""
    FAILED = "failed"
    """The suite cannot answer: a check has an error, is vacuous, or misses an expected violation or count."""


@dataclass(frozen=True)
class FoundBug:
    """A violation that a search beyond the suite's bounds found.

    `entry` describes that search, and provides its name and the command that reproduces it. `check_to_add` is the
    `[[check]]` table, as TOML, with which the suite would find the bug.
    """

    entry: SuiteEntry
    result: CheckResult
    check_to_add: str


BugHunt: TypeAlias = Callable[[EntryOutcome], FoundBug | None]
"""A function that searches for a violation in the model of a lost proof."""


@dataclass(frozen=True)
class SuiteAnswer:
    """The answer of a run, with its `reason`. `outcomes` are in suite order, followed by those of found bugs."""

    kind: AnswerKind
    reason: str
    exit_code: Exit
    outcomes: tuple[EntryOutcome, ...]

    @property
    def headline(self) -> str:
        return f"{self.kind.value.capitalize()}: {self.reason}"

    @property
    def style(self) -> str:
        """The terminal style of the headline."""
        return {AnswerKind.VERIFIED: GOOD, AnswerKind.UNDECIDED: WARN}.get(self.kind, BAD)

    @property
    def is_verified(self) -> bool:
        return self.kind is AnswerKind.VERIFIED


def decide_answer(
    outcomes: Sequence[EntryOutcome], *, has_stale_checks: bool = False, hunt: BugHunt | None = None
) -> SuiteAnswer:
    """Return the answer of a run. Its exit code is the most severe one; a stale baseline entry contributes 10.

    If no check found a violation, `hunt` is called for each lost proof until it finds a bug. That bug becomes a further
    outcome, so every report shows it like any other violation.
    """
    if hunt is not None and not any(outcome.is_unexpected_violation for outcome in outcomes):
        outcomes = [*outcomes, *_hunt_bug(outcomes, hunt)]
    codes = [outcome_exit_code(outcome) for outcome in outcomes]
    exit_code = Exit.of_all([*codes, Exit.VACUOUS] if has_stale_checks else codes)
    kind, reason = _classify(outcomes, has_stale_checks)
    return SuiteAnswer(kind, reason, exit_code, tuple(outcomes))


def _hunt_bug(outcomes: Sequence[EntryOutcome], hunt: BugHunt) -> list[EntryOutcome]:
    """Return the outcome of the first bug that `hunt` finds, if any."""
    for lost in (outcome for outcome in outcomes if outcome.is_lost_proof):
        if (bug := hunt(lost)) is not None:
            # The entry may be a copy of the proof's, whose expectation does not apply.
            entry = replace(bug.entry, verdict=None)
            outcome = build_outcome(entry, bug.result, baseline_counts(bug.result), lost.model)
            return [replace(outcome, seconds=bug.result.seconds.total, check_to_add=bug.check_to_add)]
    return []


def _classify(outcomes: Sequence[EntryOutcome], has_stale_checks: bool) -> tuple[AnswerKind, str]:
    if violations := [outcome for outcome in outcomes if outcome.is_unexpected_violation]:
        return AnswerKind.BROKEN, _describe_violations(violations)
    failures = [outcome for outcome in outcomes if outcome.problems]
    if errors := sum(outcome.error is not None for outcome in failures):
        return AnswerKind.FAILED, f"{pluralize(errors, 'check')} could not run"
    if lost := sum(outcome.is_lost_proof for outcome in failures):
        proofs = "a proof does" if lost == 1 else f"{lost} proofs do"
        return AnswerKind.UNDECIDED, f"no violation was found, but {proofs} not pass"
    if unfinished := sum(outcome_exit_code(outcome) == Exit.INCONCLUSIVE for outcome in failures):
        return AnswerKind.UNDECIDED, f"no violation was found, but {pluralize(unfinished, 'check')} did not finish"
    if failures:
        return AnswerKind.FAILED, f"{pluralize(len(failures), 'check')} did not have the expected result"
    if any(outcome.differences for outcome in outcomes):
        return AnswerKind.VERIFIED, "every verdict is as expected, but the behavior changed"
    if has_stale_checks:
        return AnswerKind.VERIFIED, "every verdict is as expected, but the suite lacks checks that the baseline has"
    passed = [outcome for outcome in outcomes if outcome.properties and outcome.exit_code == Exit.HOLDS]
    if passed and all(outcome.is_sampled for outcome in passed):
        return AnswerKind.VERIFIED, "every verdict is as expected, but the behavior was only sampled"
    return AnswerKind.VERIFIED, "every verdict is as expected"


def _describe_violations(violations: Sequence[EntryOutcome]) -> str:
    traces = [outcome.counterexample for outcome in violations if outcome.entry.engine != "sequence"]
    labels = sorted({failure_label(trace) for trace in traces if trace is not None})
    if not labels:
        return f"{pluralize(len(violations), 'scenario')} failed"
    return f"found {'a counterexample' if len(labels) == 1 else 'counterexamples'} ({join_names(labels)})"
