"""The explanation of a proof that a suite expects to pass, but that is inconclusive."""

from pathlib import Path

from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import join_names
from quorate.data.reasons.parameterized import LemmaUnproved, describe_proof_gap
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Proved
from quorate_reports.commands.prove.diagnosis import (
    describe_complete_search,
    explain_obligation,
    guard_advice,
    obligation_headline,
)
from quorate_reports.commands.prove.validation import describe_mistranslation
from quorate_reports.text.step_labels import with_step_labels

MAX_OBLIGATIONS = 4


def explain_lost_proof(outcome: CheckOutcome) -> list[str]:
    """Return the lines that explain a lost proof in every report format, the most important first."""
    assert outcome.proof is not None
    result = with_step_labels(outcome.proof, outcome.proof.step_labels)
    assert isinstance(result.verdict, Inconclusive)
    unproved = [item.name for item in result.properties if not isinstance(item.verdict, Proved)]
    lines = [f"not proved: {join_names(unproved)}" if unproved else result.verdict.reason]
    if result.mistranslation is not None:
        lines.append(describe_mistranslation(result.mistranslation))
    for diagnostic in result.refused[:1]:
        place = "" if diagnostic.span is None else f" ({Path(diagnostic.span.path).name}:{diagnostic.span.line})"
        lines.append(f"no proof for any size: {diagnostic.message}{place}")
    if result.complete_search is not None:
        lines.append(describe_complete_search(result.complete_search))
    if result.diagnosis.error is not None:
        lines.append(result.diagnosis.error)
    if obligations := result.diagnosis.obligations:
        for obligation in obligations[:MAX_OBLIGATIONS]:
            lines.append(f"{obligation_headline(obligation)}. {' '.join(explain_obligation(obligation, result))}")
        if len(obligations) > MAX_OBLIGATIONS:
            lines.append(f"and {len(obligations) - MAX_OBLIGATIONS} more")
        return [*lines, *guard_advice(result)]
    # An obligation that only relies on an unproved lemma is a consequence, not a cause.
    gaps = [gap for gap in result.gaps or result.instance_gaps if not isinstance(gap, LemmaUnproved)]
    lines += [f"failed obligation: {describe_proof_gap(gap)}" for gap in gaps[:MAX_OBLIGATIONS]]
    if len(gaps) > MAX_OBLIGATIONS:
        lines.append(f"and {len(gaps) - MAX_OBLIGATIONS} more")
    if unproved and not gaps:
        lines.append(result.verdict.reason)
    return lines


def obligation_traces(outcome: CheckOutcome) -> list[Trace]:
    """Return the counterexamples to the obligations that cause a lost proof, or none for any other outcome."""
    obligations = outcome.proof.diagnosis.obligations if outcome.proof is not None and outcome.is_lost_proof else ()
    return [obligation.trace for obligation in obligations[:MAX_OBLIGATIONS] if obligation.trace is not None]
