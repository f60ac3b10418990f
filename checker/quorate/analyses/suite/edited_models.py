"""The models whose steps differ from the baseline, and in which a suite therefore hunts for bugs at larger sizes.

An edit that changes nothing at the sizes of the suite's checks may still break the model at other sizes.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import PropertyCheck
from quorate.analyses.suite.claims.code_comparison import CodeComparison
from quorate.analyses.suite.claims.comparison import claims_record
from quorate.analyses.suite.outcome import CheckOutcome


@dataclass(frozen=True)
class ExaminedCheck:
    """A check that has its expected result, and its `record`."""

    outcome: CheckOutcome
    record: CheckRecord

    @property
    def changed_actions(self) -> list[str]:
        code = CodeComparison("", self.record, claims_record(self.outcome, self.record))
        return list(map(self.outcome.code.label, code.changed_actions))

    @property
    def has_other_counts(self) -> bool:
        """True if the results differ from the baseline, although no action is known to have other steps."""
        return bool(self.outcome.differences) and not self.outcome.changes.differing_actions

    @property
    def rests_on_counts(self) -> bool:
        """True if only the counts of this search could show whether it runs the edited code."""
        is_counted = self.outcome.counts is not None and not self.outcome.counts.is_reduced
        return is_counted and bool(self.outcome.uncompared)


@dataclass(frozen=True)
class EditedModel:
    """The changed `actions` of a model. The hunt starts from `search`, a passing check, with state counts if possible.
    The edit `may_be_unexercised` if it was not compared, and has changed no search's counts."""

    search: CheckOutcome
    actions: tuple[str, ...]
    may_be_unexercised: bool


def find_edited_models(checks: Sequence[ExaminedCheck]) -> Iterator[EditedModel]:
    """Yield an edit for each setting of an edited model's faults and switches, its non-integer parameters."""
    passed = [item for item in checks if isinstance(item.outcome.check, PropertyCheck)]
    passed = [item for item in passed if item.outcome.check.expects_to_hold]
    starts: dict[object, CheckOutcome] = {}
    for outcome in sorted((item.outcome for item in passed), key=lambda outcome: outcome.counts is None):
        assert outcome.model is not None
        switches = tuple(value for value in outcome.model.values.values() if type(value) is not int)
        starts.setdefault((outcome.check.spec, str(outcome.check.faults), switches), outcome)
    for search in starts.values():
        related = [item for item in passed if item.outcome.check.spec == search.check.spec]
        actions = dict.fromkeys(name for item in related for name in item.changed_actions)
        is_exercised = any(item.has_other_counts for item in related)
        if actions or is_exercised:
            rests_on_counts = any(item.rests_on_counts for item in related)
            yield EditedModel(search, tuple(actions), may_be_unexercised=rests_on_counts and not is_exercised)
