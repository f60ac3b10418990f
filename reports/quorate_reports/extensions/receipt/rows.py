"""The rows of a receipt, shared by all output formats: a summary, findings and hints for each topic."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from quorate.analyses.mutation.mutants import Mutant
from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.proof_results import ProofResult
from quorate.data.verdict import NO_LOSS, Holds, HoldsWithinBounds, Proved, describe_stopping, stopping_actions
from quorate.extensions.database.mutants import UNIQUE_DROPPED
from quorate.extensions.receipt.code_evidence import ConformanceEvidence
from quorate.extensions.receipt.receipt_findings import (
    ConformanceFinding,
    KillsNoMutants,
    MutationTimedOut,
    ReceiptFinding,
    TrueByDefinition,
    describe_finding,
    finding_hint,
)
from quorate.extensions.receipt.results import MutationSummary, Receipt
from quorate.host.files import relative_path
from quorate_reports.commands.prove.text import generalized_properties, is_fully_parameterized
from quorate_reports.text.proof_scope import format_scope
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_assumptions

type ReceiptTopic = Literal["design", "teeth", "code"]
MUTATION_FINDINGS = (TrueByDefinition, KillsNoMutants, MutationTimedOut)
MAX_SNIPPET_LENGTH = 60
"""The maximum number of characters of model source that a row quotes."""


@dataclass(frozen=True)
class ReceiptRow:
    """The formatted summary, findings and hints for one topic of a receipt."""

    topic: ReceiptTopic
    summary: str
    findings: tuple[str, ...] = ()
    hints: tuple[str, ...] = ()

    @property
    def label(self) -> str:
        return "mutation" if self.topic == "teeth" else self.topic

    @property
    def is_clean(self) -> bool:
        return not self.findings


def receipt_rows(receipt: Receipt) -> list[ReceiptRow]:
    """Return the rows of a receipt, omitting topics that have neither a summary nor a finding."""
    return [
        row
        for row in (
            _build_row(receipt, "design", _summarize_check(receipt)),
            _build_row(receipt, "teeth", "" if receipt.mutation is None else _summarize_mutation(receipt.mutation)),
            _build_row(receipt, "code", _summarize_tests(receipt.evidence)),
        )
        if row.summary or row.findings
    ]


def topic_of_finding(finding: ReceiptFinding) -> ReceiptTopic:
    if isinstance(finding, ConformanceFinding):
        return "code"
    return "teeth" if isinstance(finding, MUTATION_FINDINGS) else "design"


def _build_row(receipt: Receipt, topic: ReceiptTopic, summary: str) -> ReceiptRow:
    findings = [f for f in receipt.findings if topic_of_finding(f) == topic]
    hints = dict.fromkeys(hint for f in findings if (hint := finding_hint(f)) is not None)
    return ReceiptRow(topic, printable(summary), tuple(printable(describe_finding(f)) for f in findings), tuple(hints))


def _summarize_check(receipt: Receipt) -> str:
    result = receipt.check
    if not isinstance(result.verdict, Holds | HoldsWithinBounds):
        return ""
    scope = " within its bounds" if isinstance(result.verdict, HoldsWithinBounds) else ""
    if stopping := stopping_actions(result.verdict):
        scope += f", if {describe_stopping(stopping)}"
    if lossless := [item.name for item in result.properties if item.assumes_delivery]:
        scope += f" ({join_names(lossless)} only if {NO_LOSS})"
    proved = "" if receipt.proof is None else _summarize_proof(receipt.proof)
    return f"holds in {pluralize(result.states.distinct, 'state')}{scope}{proved}"


def _summarize_proof(proof: ProofResult) -> str:
    """Return a clause that states what was proved for all parameter values, or "" if nothing was."""
    names = generalized_properties(proof)
    proofs = [item.proof for item in proof.properties if item.proof is not None and item.proof.scope.free]
    bounds = list(dict.fromkeys(bound for item in proofs for bound in item.bounds))
    scope = (
        format_scope(proof.scope) + format_assumptions(proofs) + (f" (bounds: {join_names(bounds)})" if bounds else "")
    )
    if isinstance(proof.verdict, Proved) and is_fully_parameterized(proof):
        return f", and is proved {scope}"
    return f"; {join_names(names)} {'is' if len(names) == 1 else 'are'} proved {scope}" if names else ""


def _summarize_mutation(stats: MutationSummary) -> str:
    if not stats.tried:
        return "the model has no valid, non-equivalent mutant"
    score = f"{stats.killed:,} of {pluralize(stats.tried, 'mutant')} killed ({100 * stats.killed / stats.tried:.0f} %)"
    return score if stats.survivor is None else f"{score}; first survivor: {describe_mutant(stats.survivor.mutant)}"


def action_coverage(tests: Sequence[ConformanceEvidence]) -> tuple[set[str], set[str], set[str]]:
    """Return the actions that the monitored tests exercised, the other hidden ones, and the other unobserved ones."""
    monitored = [test for test in tests if test.runs]
    seen = {action for test in monitored for action, _ in test.callers}
    hidden = {action for test in monitored for action in test.hidden} - seen
    unobserved = {action for test in monitored for action in test.unseen} - seen
    return seen, hidden, unobserved


def _summarize_tests(tests: Sequence[ConformanceEvidence]) -> str:
    monitored = [test for test in tests if test.runs]
    if not monitored:
        return ""
    seen, hidden, unobserved = action_coverage(monitored)
    coverage = f"{len(seen)} of {len(seen) + len(unobserved)} actions were exercised"
    if not unobserved:
        coverage = f"all {len(seen)} actions were exercised" if len(seen) > 1 else "the only action was exercised"
    files = sorted({relative_path(file) for test in monitored for file in test.project_files()})
    ran = f" ran {join_names(files)}" if files else ""
    summary = f"{pluralize(sum(test.runs for test in monitored), 'schedule')}{ran}; {coverage}"
    return f"{summary}; hidden, so allowed at any time: {join_names(sorted(hidden))}" if hidden else summary


def describe_mutant(mutant: Mutant) -> str:
    """Describe a mutant in a few words, such as `stop() without require(self.runs)`."""
    if mutant.operator == UNIQUE_DROPPED:
        return f"{mutant.method} with unique={_truncate(mutant.edits[0].replacement)}"
    lines = [(" ".join(" ".join(part).split()) for part in hunk) for hunk in mutant.hunks()]
    old, new = (next(iter(parts), "") for parts in zip(*lines, strict=True))
    if new == "pass":
        return f"{mutant.method}() without {_truncate(old)}"
    return f"{mutant.method}() with {_truncate(new)}"


def _truncate(text: str) -> str:
    return text if len(text) <= MAX_SNIPPET_LENGTH else f"{text[: MAX_SNIPPET_LENGTH - 1]}…"
