"""The result of a suite run, and its JSON format."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from functools import cached_property
from typing import Any

from quorate.analyses.suite.base_comparison import BaseComparison
from quorate.analyses.suite.baseline.lock_file import COUNT_FIELDS
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.claim import ASSERTION, SuiteClaim
from quorate.analyses.suite.claims.loss_entries import LossEntry
from quorate.analyses.suite.outcome import CheckOutcome, outcome_exit_code
from quorate.analyses.suite.result import SuiteResult
from quorate.analyses.suite.vacuity import VacuousInvariant
from quorate.data.nouns import pluralize
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate_reports.commands.prove.assumptions import failure_lines, obstacle_lines, proof_remarks
from quorate_reports.commands.prove.validation import describe_mistranslation
from quorate_reports.commands.suite.headline import format_suite_headline, headline_style
from quorate_reports.commands.suite.losses import describe_losses, loss_entries
from quorate_reports.commands.suite.lost_proof import explain_lost_proof
from quorate_reports.commands.suite.summary import RunSummary, summarize
from quorate_reports.formats.limits_json import limits_to_data
from quorate_reports.formats.proof_json import validation_to_data
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration


@dataclass(frozen=True)
class SuiteReport:
    """The `result` of a run with the command that reproduces it, and the parts that all formats share."""

    result: SuiteResult
    reproduce: str

    @property
    def outcomes(self) -> tuple[CheckOutcome, ...]:
        return self.result.outcomes

    @property
    def headline(self) -> str:
        return format_suite_headline(self.result)

    @property
    def style(self) -> str:
        return headline_style(self.result)

    @property
    def losses(self) -> list[LossEntry]:
        return loss_entries(self.result.lost_claims)

    @property
    def uncompared(self) -> list[LossEntry]:
        return loss_entries(self.result.uncompared)

    @property
    def base_losses(self) -> list[LossEntry]:
        """The claims that were lost since `--base`, and that the baseline has accepted."""
        lost = () if self.result.base is None else self.result.base.lost
        return loss_entries([loss for loss in lost if loss not in self.result.lost_claims])

    @property
    def claim_changes(self) -> list[tuple[str, list[LossEntry]]]:
        """The lost and gained claims, in groups with a label."""
        groups = [("lost", self.losses), ("lost and accepted", loss_entries(self.result.accepted_losses))]
        # Next to a failed check, they are only noise.
        groups.append(("undecided", [] if self.failures else self.uncompared))
        if (base := self.result.base) is not None:
            since = f"since {printable(base.revision)}"
            gained = [LossEntry(printable(line)) for line in base.gained]
            groups += [(f"lost {since}", self.base_losses), (f"gained {since}", gained)]
        return [(label, entries) for label, entries in groups if entries]

    @cached_property
    def summary(self) -> RunSummary:
        return summarize(self.result.suites, self.outcomes, self.result.vacuous or ())

    @property
    def short_summary(self) -> RunSummary:
        return summarize(self.result.suites, self.outcomes, self.result.vacuous or (), is_short=True)

    def notes(self, *, verbose: bool = False) -> list[str]:
        result = self.result
        notes = [*result.notes, *(() if result.base is None else result.base.notes)]
        notes += dict.fromkeys(line for outcome in self.outcomes for line in _proof_notes(outcome, verbose=verbose))
        if result.is_partial:
            selected = sum(outcome.check_to_add is None for outcome in self.outcomes)
            total = sum(len(suite.checks) for suite in result.suites)
            notes.append(f"the answer covers only the {selected} of {total} checks that --only selects")
        return notes

    @property
    def failures(self) -> list[CheckOutcome]:
        """The finished checks with an unexpected result, in order of importance."""
        return sorted((item for item in self.outcomes if item.problems and item.has_run), key=_failure_sort_key)

    @property
    def featured_failures(self) -> list[CheckOutcome]:
        """The most important failure with a trace in each model. Reports show these traces in full."""
        by_model: dict[str, CheckOutcome] = {}
        for outcome in self.failures:
            if outcome.counterexample is not None:
                by_model.setdefault(outcome.check.spec, outcome)
        return list(by_model.values())


def _proof_notes(outcome: CheckOutcome, *, verbose: bool) -> Iterator[str]:
    if outcome.proof is None:
        return
    # A lost proof names its cause with the failure.
    if outcome.proof.mistranslation is not None and not outcome.is_lost_proof:
        yield describe_mistranslation(outcome.proof.mistranslation)
    if outcome.lost or outcome.accepted or outcome.is_lost_proof:
        yield from failure_lines(outcome.proof)
    yield from obstacle_lines(outcome.proof)
    # The reader of a shipped suite cannot edit its `uses`.
    yield from proof_remarks(outcome.proof, with_uses=outcome.check.origin.has_baseline, verbose=verbose)


def _failure_sort_key(outcome: CheckOutcome) -> tuple[int, int]:
    """Order failures: violations of highlighted properties, other violations, and then other problems."""
    trace = outcome.counterexample
    if trace is None:
        return 2, 0
    return (0 if trace.property in outcome.check.origin.highlight else 1), len(trace)


def list_findings(outcome: CheckOutcome, *, with_differences: bool = True) -> tuple[str, ...]:
    """Return a check's unmet expectations, plus its baseline differences unless it has an unexpected counterexample."""
    if outcome.is_lost_proof:
        return tuple(explain_lost_proof(outcome))
    notes = () if outcome.upgrade_note is None else (f"note: {outcome.upgrade_note}",)
    if not with_differences or (outcome.problems and outcome.counterexample is not None):
        return (*outcome.problems, *notes)
    losses = [f"lost: {line}" for line in describe_losses(outcome.lost, with_checks=False)]
    losses += [f"undecided: {line}" for line in describe_losses(outcome.uncompared, with_checks=False)]
    departures = [f'departs from the rule "{departure.rule}"' for departure in outcome.departures]
    return (
        *outcome.problems,
        *departures,
        *losses,
        *notes,
        *(f"baseline: {difference}" for difference in outcome.differences),
    )


def report_to_data(report: SuiteReport) -> dict[str, Any]:
    return {
        "suite": report.result.name,
        "exit_code": int(report.result.exit_code),
        "answer": report.result.answer.value,
        "summary": report.summary.lines(),
        "seconds": report.result.seconds,
        "checks": [_outcome_to_data(outcome) for outcome in report.outcomes],
        "stale": list(report.result.stale),
        "partial": report.result.is_partial,
        "lost_claims": [asdict(loss) for loss in report.result.lost_claims],
        "uncompared": [asdict(edit) for edit in report.result.uncompared],
        "accepted_losses": [asdict(loss) for loss in report.result.accepted_losses],
        "accepted_edits": [line for update in report.result.updates if not update.error for line in update.edits],
        "reachably_equal": list(report.result.reachably_equal),
        "base": None if report.result.base is None else _base_to_data(report.result.base),
        "new": list(report.result.new),
        "left_out": report.result.left_out,
        "cannot_fail": None
        if report.result.vacuous is None
        else [_vacuous_to_data(item) for item in report.result.vacuous],
        "reproduce": report.reproduce,
    }


def _base_to_data(base: BaseComparison) -> dict[str, Any]:
    return {
        "revision": base.revision,
        "differences": {outcome.check.name: list(outcome.differences) for outcome in base.changed},
        "lost_claims": [asdict(loss) for loss in base.lost],
        "gained_claims": list(base.gained),
        "notes": list(base.notes),
    }


def _vacuous_to_data(item: VacuousInvariant) -> dict[str, Any]:
    return {"suite": item.suite.name, "model": item.model, "property": item.name, "unless": dict(item.unless)}


def _outcome_to_data(outcome: CheckOutcome) -> dict[str, Any]:
    counts, walks, trace = outcome.counts, outcome.walks, outcome.counterexample
    violated = None if counts is None else counts.property
    if (walks is not None or outcome.has_further_violation) and trace is not None:
        violated = trace.property or trace.kind
    return {
        "name": outcome.check.name,
        "label": outcome.check.label,
        "model": outcome.check.model,
        "parameters": dict(outcome.check.parameters),
        "expected": outcome.check.verdict,
        "known_violation": outcome.check.is_known_violation,
        "verdict": outcome.verdict,
        "property": violated,
        "exit_code": int(outcome_exit_code(outcome)),
        "seconds": outcome.seconds,
        "reused": outcome.is_reused,
        "states": None if counts is None else {name: getattr(counts, name) for name in COUNT_FIELDS},
        "walks": None if walks is None else {"seed": walks.seed, "count": walks.count, "longest": walks.longest},
        "digest": None if counts is None else counts.digest or None,
        "claims": [
            _claim_to_data(claim) for claim in outcome.claims if claim.evidence.is_decided and claim.kind != ASSERTION
        ],
        "departures": [{"rule": item.rule, "trace": trace_to_data(item.trace)} for item in outcome.departures],
        "validation": None if outcome.proof is None else validation_to_data(outcome.proof),
        "waived": list(outcome.check.waived),
        "problems": list(outcome.problems),
        "differences": list(outcome.differences),
        "upgrade_note": outcome.upgrade_note,
        "warning": outcome.warning,
        "error": outcome.error,
        "trace": None if trace is None else trace_to_data(trace),
    }


def _claim_to_data(claim: SuiteClaim) -> dict[str, Any]:
    return {
        "subject": claim.subject.name,
        "fingerprint": claim.subject.digest,
        "evidence": claim.evidence.value,
        "scope": claim.scope.to_data(lambda assumption: assumption.name),
        "limits": limits_to_data(claim.scope.limits),
    }


def count_results(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Count the finished checks by how they compare with the suite and with its baseline."""
    finished = [outcome for outcome in outcomes if outcome.has_run]
    checks = pluralize(len(finished), "check")
    failed = sum(bool(outcome.problems) for outcome in finished)
    parts = [f"{failed} of {checks} not as expected" if failed else f"{checks} as expected"]
    if changed := sum(bool(outcome.differences or outcome.lost) and not outcome.problems for outcome in finished):
        parts.append(f"{changed} different from the baseline")
    if departing := sum(bool(outcome.departures) for outcome in finished):
        parts.append(f"{departing} repeated without a design choice")
    return parts


def count_checks(report: SuiteReport) -> str:
    """Count the checks by result, as in `2 of 9 checks not as expected; 1 proof skipped; 12 s`."""
    finished = [outcome for outcome in report.outcomes if outcome.has_run]
    parts = count_results(finished)
    if unfinished := sum(outcome.is_interrupted for outcome in report.outcomes):
        parts.insert(0, f"interrupted with {pluralize(unfinished, 'check')} unfinished")
    if sampled := sum(outcome.is_sampled for outcome in finished):
        parts.append(f"{sampled} only sampled")
    if reused := sum(outcome.is_reused for outcome in finished):
        parts.append(f"{reused} reused")
    if skipped := [outcome.check for outcome in report.outcomes if outcome.is_skipped]:
        noun = "proof" if all(isinstance(check, ProofCheck) for check in skipped) else "check"
        parts.append(f"{pluralize(len(skipped), noun)} skipped")
    if report.result.stale:
        parts.append(f"{pluralize(len(report.result.stale), 'stale check')} in the baseline")
    if report.result.left_out:
        parts.append(f"{pluralize(report.result.left_out, 'big check')} skipped (--all runs them)")
    return "; ".join([*parts, format_duration(report.result.seconds)])
