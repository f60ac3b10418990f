"""The outcomes of earlier runs: those that can be reused as they are, and the checks that failed last time."""

import io
import pickle
from collections.abc import Sequence
from dataclasses import replace

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import Exit, LabeledSpan, QuorateError, Span
from quorate.data.results import CheckResult, PropertyResults
from quorate.data.verdict import Violated
from quorate.host.cache import CacheEntry, ResultStore
from quorate.language.loading.finder import find_model
from quorate.language.loading.object_graph import model_entry
from quorate.smt.cache_key import z3_version


class OutcomeCache:
    """The cached outcomes for one run, during which no loaded model changes."""

    def __init__(self, store: ResultStore) -> None:
        self.store = store

    def find(self, check: SuiteCheck) -> CheckOutcome | None:
        """Return the outcome of an earlier run of the same check on the same model, or None."""
        if self.store.is_fresh or not self._applies_to(check):
            return None
        try:
            content = self.entry(check, find_model(check.spec)).read()
        except QuorateError:
            # Running the check will report this error.
            return None
        return None if content is None else deserialize_outcome(content, check)

    def entry(self, check: SuiteCheck, model: type) -> CacheEntry:
        """Return the entry of a check, whose `model` is given without injected faults."""
        if not check.expects_to_hold:
            return CacheEntry(None)
        return model_entry(self.store, model, "outcome", z3_version(), repr(check))

    def _applies_to(self, check: SuiteCheck) -> bool:
        return self.store.folder is not None and check.expects_to_hold

    def failed_last_time(self, checks: Sequence[SuiteCheck]) -> set[str]:
        """Return the names of the checks whose last run had an unexpected result."""
        return set(self._failures_entry(checks).read_json() or ())

    def record_failures(self, outcomes: Sequence[CheckOutcome]) -> None:
        checks = [outcome.check for outcome in outcomes]
        finished = [outcome for outcome in outcomes if outcome.has_run]
        names = self.failed_last_time(checks) - {outcome.check.name for outcome in finished}
        names |= {outcome.check.name for outcome in finished if outcome.problems}
        self._failures_entry(checks).write_json(sorted(names))

    def _failures_entry(self, checks: Sequence[SuiteCheck]) -> CacheEntry:
        return self.store.entry("failures", {str(check.origin.suite.resolve()) for check in checks})


def is_reusable(outcome: CheckOutcome) -> bool:
    """Return True for a pass that has no finding to report."""
    proof = outcome.proof
    verdicts = (
        [] if proof is None else [*(item.verdict for item in proof.liveness), *(item.verdict for item in proof.lemmas)]
    )
    has_finding = outcome.warning is not None or any(isinstance(verdict, Violated) for verdict in verdicts)
    has_finding |= proof is not None and (proof.mistranslation is not None or bool(proof.cut_short))
    return outcome.exit_code == Exit.HOLDS and not outcome.problems and not has_finding


def serialize_outcome(outcome: CheckOutcome) -> bytes:
    """Serialize an outcome for reuse, without the parts that have line numbers, which an edit may shift."""
    result = outcome.result
    if isinstance(result, CheckResult):
        properties = PropertyResults(replace(item, witness=None) for item in result.properties)
        result = replace(result, properties=properties, suspicions=(), uncaught_errors=())
        result = replace(result, coverage=(), undecided_coverage=())
    content = io.BytesIO()
    pickler = pickle.Pickler(content)
    # The remaining spans, such as those of bounds, are optional.
    pickler.dispatch_table = dict.fromkeys((Span, LabeledSpan), lambda _: (type(None), ()))
    pickler.dump(replace(outcome, result=result, seconds=0.0, is_reused=True))
    return content.getvalue()


def deserialize_outcome(content: bytes, check: SuiteCheck) -> CheckOutcome:
    # The cache also holds machine code, so unpickling from it needs no further trust.
    outcome: CheckOutcome = pickle.loads(content)
    return replace(outcome, check=check)
