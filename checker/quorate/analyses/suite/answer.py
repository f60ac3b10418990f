"""The answer of a suite run: whether the models are verified, broken or undecided."""

from collections.abc import Sequence
from enum import StrEnum

from quorate.analyses.suite.outcome import CheckOutcome, outcome_exit_code
from quorate.data.errors import Exit


class SuiteAnswer(StrEnum):
    """The answer to the question whether a protocol is still correct."""

    BROKEN = "broken"
    """A check found a violation that the suite does not expect."""
    UNDECIDED = "undecided"
    """No violation was found, but a proof or a search is inconclusive, or an edit was not compared."""
    VERIFIED = "verified"
    """Every check has the expected result. The run may still differ from the baseline."""
    FAILED = "failed"
    """The suite cannot answer: a check has an error, is vacuous, or misses an expected violation or count."""


def decide_answer(outcomes: Sequence[CheckOutcome]) -> SuiteAnswer:
    failures = [outcome for outcome in outcomes if outcome.problems and not outcome.is_skipped]
    if any(outcome.is_unexpected_violation for outcome in failures):
        return SuiteAnswer.BROKEN
    if any(outcome.error is not None for outcome in failures):
        return SuiteAnswer.FAILED
    if any(outcome_exit_code(outcome) == Exit.INCONCLUSIVE for outcome in failures):
        return SuiteAnswer.UNDECIDED
    return SuiteAnswer.FAILED if failures else SuiteAnswer.VERIFIED
