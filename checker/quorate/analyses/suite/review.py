"""The baselines of one run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from quorate.analyses.suite.answer import SuiteAnswer
from quorate.analyses.suite.baseline import format_baseline, read_baseline, with_differences
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.outcome import BaselineCounts, CheckOutcome
from quorate.analyses.suite.result import BaselineUpdate, SuiteResult
from quorate.data.errors import Exit, UsageError
from quorate.data.reasons.advice import BaselineDiffers, ChecksNotInBaseline, describe_note
from quorate.host.user_files import require_writable, write_user_file


class SuiteBaselines:
    """The baselines of a run's suites. The run is either compared with them, or updates them."""

    def __init__(self, suites: Sequence[Suite], *, is_update: bool) -> None:
        self.is_update = is_update
        self.records: dict[Path, dict[str, BaselineCounts]] = {}
        for suite in suites:
            if is_update:
                _require_updatable(suite)
            try:
                self.records[suite.path] = {} if suite.protocol else read_baseline(suite.lock)
            except UsageError:
                if not is_update:
                    raise
                self.records[suite.path] = {}

    def compare(self, outcome: CheckOutcome) -> CheckOutcome:
        recorded = self.records[outcome.check.origin.suite].get(outcome.check.name)
        return outcome if self.is_update else with_differences(outcome, recorded)

    def review(self, result: SuiteResult) -> SuiteResult:
        keys = {(suite.path, check.name) for suite in result.suites for check in suite.checks}
        stale = tuple(name for path, records in self.records.items() for name in records if (path, name) not in keys)
        searched = [
            (item.check.origin.suite, item.check.name)
            for item in result.outcomes
            if item.counts and not item.check_to_add
        ]
        new = tuple(name for path, name in searched if self.records[path] and name not in self.records[path])
        result = replace(result, stale=stale, new=new)
        return replace(result, notes=(*result.notes, *_advice(result)))

    def update(self, result: SuiteResult) -> SuiteResult:
        return replace(result, updates=tuple(self._update(suite, result) for suite in result.suites))

    def _update(self, suite: Suite, result: SuiteResult) -> BaselineUpdate:
        is_rejected = result.answer in (SuiteAnswer.BROKEN, SuiteAnswer.UNDECIDED)
        names = {check.name for check in suite.checks}
        updated = {name: counts for name, counts in self.records[suite.path].items() if name in names or is_rejected}
        for item in (item for item in result.outcomes if item.check.origin.suite == suite.path and item.has_run):
            if item.counts is not None and not ((item.problems or is_rejected) and item.check.name in updated):
                updated[item.check.name] = item.counts
        try:
            write_user_file(suite.lock, format_baseline(updated).encode())
        except OSError as error:
            return BaselineUpdate(suite.lock, error=UsageError(f"{suite.lock} cannot be written: {error.strerror}"))
        return BaselineUpdate(suite.lock, len(updated))


def _require_updatable(suite: Suite) -> None:
    if suite.protocol is not None:
        hint = f"run `quorate new mine --like {suite.protocol}` for a copy with a baseline"
        raise UsageError(f"the shipped suite {suite.protocol} has no baseline to update", hint=hint)
    require_writable(suite.lock.parent, "--update in")


def _advice(result: SuiteResult) -> Iterator[str]:
    """Yield the reasons to run --update. Only a verified run has any."""
    if result.answer is not SuiteAnswer.VERIFIED:
        return
    for suite in result.suites:
        if suite.protocol is None and not suite.lock.exists():
            yield f"{suite.lock} is missing, so only verdicts were compared; `quorate test --update` creates it"
    if result.new:
        yield describe_note(ChecksNotInBaseline(len(result.new)))
    if result.exit_code != Exit.HOLDS:
        # A check that --only left out, such as the proof, might reject the change.
        yield (
            "run the whole suite before you accept the change"
            if result.is_partial
            else describe_note(BaselineDiffers())
        )
