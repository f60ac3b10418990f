"""A check beside its record in the baseline, and the kinds of difference between the two.

These tests read only the record and the outcome. They select the comparisons of the two versions of the model that are
worth making, and never prove a renaming by themselves: the caller confirms one on the source or on the IR.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.claim import SCENARIO_EVIDENCE, SuiteClaim
from quorate.analyses.suite.claims.code_comparison import CodeComparison
from quorate.analyses.suite.claims.comparison import claims_record, compare_counts
from quorate.analyses.suite.new_names import with_new_names
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.proof_scope import ParameterRange
from quorate.data.trace import Trace


@dataclass(frozen=True, eq=False)
class RecordedCheck:
    """A check that has its expected verdict, and its record. Their counts and claims may differ."""

    outcome: CheckOutcome
    record: CheckRecord

    @cached_property
    def code(self) -> CodeComparison:
        return CodeComparison("", self.record, claims_record(self.outcome, self.record))

    @property
    def claims(self) -> Sequence[SuiteClaim]:
        """The claims of the outcome, with the record's kind of fingerprints."""
        return claims_record(self.outcome, self.record).claims or ()

    @property
    def size(self) -> tuple[bool, int]:
        """The key that orders the searches by their states, and puts all other checks last."""
        counts = self.outcome.counts
        return counts is None or counts.stopped_early, 0 if counts is None else counts.distinct

    @property
    def is_reduced(self) -> bool:
        """True for a passing search that has no counts to compare, such as a covering one."""
        counts = self.outcome.counts
        return counts is not None and counts.is_reduced and self.outcome.check.expects_to_hold

    @property
    def is_counted(self) -> bool:
        """True for a passing search whose counts can be compared with the recorded ones."""
        counts = self.outcome.counts
        return counts is not None and not counts.is_reduced and self.outcome.check.expects_to_hold

    @property
    def is_complete_search(self) -> bool:
        """True for a passing search that stands for every reachable state. It may be `is_reduced`, but must not have
        the option `reduce`."""
        check, counts = self.outcome.check, self.outcome.counts
        is_search = isinstance(check, SearchCheck) and check.expects_to_hold and not check.reduce
        return is_search and counts is not None and not counts.stopped_early

    @property
    def switches(self) -> tuple[object, ...]:
        """The values of the parameters that are not integers."""
        assert self.outcome.model is not None
        return tuple(value for value in self.outcome.model.values.values() if type(value) is not int)

    @property
    def free(self) -> set[ParameterRange]:
        """The parameters of which a recorded proof covers every value."""
        return {parameter for claim in self.record.claims or () for parameter in claim.scope.free}

    @property
    def has_other_declarations(self) -> bool:
        """True if a network, a type or a constraint has changed, which can affect the steps of every action."""

        def declared(claims: Sequence[SuiteClaim]) -> set[object]:
            # A bound with `steps` is a `within` of an action. "fires" follows from actions, and "loses" adds no step.
            settings = {item for claim in claims for item in claim.scope.setting.items()}
            constraints = {bound.digest for claim in claims for bound in claim.scope.bounds if not bound.steps}
            return {item for item in settings if not item[0].startswith(("fires ", "loses "))} | constraints

        return declared(self.record.claims or ()) != declared(self.claims)

    @property
    def has_relevant_actions(self) -> bool:
        """True if actions have changed. For an expected violation, only an action that is gone counts."""
        code = self.code
        if self.outcome.check.verdict == "violated":
            known = {action.name for action in code.new.actions} | code.renamed_actions.keys()
            return any(action.name not in known for action in code.old.actions)
        return not code.is_unchanged

    @property
    def has_other_steps(self) -> bool:
        """True if a search has other counts, not merely under other names."""
        old = self.record.counts
        new = self.outcome.counts
        if old is None or new is None or (old.generated, old.levels) == (new.generated, new.levels):
            return False
        # Searches with different reductions have no comparable counts.
        return bool(compare_counts(self.outcome, self.record).differences)

    @property
    def may_be_renaming(self) -> bool:
        """True if the run may differ from its record, but not in a way that rules out a mere renaming."""
        # An unchanged run needs no explanation, but a reduced search has no counts to show that it is unchanged.
        # Walks compare its versions instead, and they would mistake a new name for another value.
        if not self.is_reduced and self.outcome.is_as_expected and self.code.is_unchanged:
            return False
        has_other_options = (self.record.counts is None) != (self.outcome.counts is None)
        # The digest of a reduced search depends on names.
        return not has_other_options and (self.is_reduced or not self.has_other_steps)

    def has_recorded_outlines(self, names: Mapping[str, str]) -> bool:
        """Return True if the run has a claim like each recorded one, given the new `names` of declarations."""
        recorded = Counter(_outline(claim, names) for claim in self.record.claims or ())
        return recorded <= Counter(_outline(claim, {}) for claim in self.claims)

    @cached_property
    def redefined(self) -> list[SuiteClaim]:
        """The recorded claims whose property now has another fingerprint."""
        current = {claim.subject.name: claim.subject for claim in self.claims if not claim.subject.steps}
        kept = [claim for claim in self.record.claims or () if claim.subject.name in current]
        return [claim for claim in kept if not self.code.means_the_same(claim.subject, current[claim.subject.name])]


type Examples = Mapping[RecordedCheck, tuple[Trace | None, Trace | None]]
"""For some checks, a run that only the new version allows, and one that only the old version allows."""


def _outline(claim: SuiteClaim, names: Mapping[str, str]) -> object:
    """Return the parts of a claim that a renaming keeps, apart from these `names`. Equal outlines are only necessary:
    values lose their parameters, and bounds and fairness are merely counted, since their text may have new names."""
    scope = claim.scope
    subject = claim.subject.name if claim.evidence in SCENARIO_EVIDENCE else claim.property_name
    groups = claim.subject.steps or [subject], map(str, scope.free), scope.conditions, scope.assumptions
    texts = tuple(frozenset(with_new_names(text, names) for text in group) for group in groups)
    values = tuple(sorted(map(str, scope.fixed.values())))
    assumed = scope.possible_failures, len(set(scope.bounds)), len(scope.fairness)
    return texts, claim.evidence, values, scope.faults, assumed
