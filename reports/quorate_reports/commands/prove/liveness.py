"""The part of a proof report that explains why each liveness proof succeeded or failed."""

from collections.abc import Iterator, Sequence
from itertools import groupby

from quorate.data.errors import join_names
from quorate.data.liveness_proof import LivenessExplanation, LivenessOutcome, SettledVariable
from quorate.data.proof_scope import ProofScope
from quorate.data.reasons.liveness import OutsideLivenessRule, describe_obstacle
from quorate.data.verdict import Inconclusive, Proved, Vacuous
from quorate_reports.text.console import DIM, GOOD, WARN, TextPage
from quorate_reports.text.proof_scope import format_full_scope
from quorate_reports.text.properties import DELIVERY_NOTE
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_assumptions, format_fairness, format_setup

TREND_PHRASES = {
    "grows": ("only grows, so it stops changing", "only grow, so they stop changing"),
    "shrinks": ("only shrinks, so it stops changing", "only shrink, so they stop changing"),
    "monotone": ("never changes back, so it stops changing", "never change back, so they stop changing"),
    "follows": ("stops changing", "stop changing"),
}
"""The singular and plural verb phrase for each trend."""


def write_liveness(page: TextPage, outcomes: Sequence[LivenessOutcome]) -> None:
    """Write a paragraph for each liveness property. The table of proofs has the verdicts of the goals."""
    for outcome in outcomes:
        if isinstance(outcome.verdict, Proved):
            _write_proved(page, outcome)
        elif not outcome.is_goal:
            _write_other_verdict(page, outcome)
        elif isinstance(outcome.verdict, Inconclusive):
            _write_unproved(page, outcome.name, outcome.explanation)


def _write_proved(page: TextPage, outcome: LivenessOutcome) -> None:
    name = printable(outcome.name)
    proof = outcome.proof
    page.blank()
    if not outcome.is_goal:
        claim = f"{name} (liveness) is proved {_format_scope(proof.scope)}{format_assumptions([proof])}"
        page.line((claim, GOOD), indent=2, hang=2)
    fairness = format_fairness(proof.fairness) or "without fairness"
    page.line(f"{name if outcome.is_goal else 'It'} holds {fairness}:", indent=2, hang=2)
    explanation = outcome.explanation
    for sentence in _settling_sentences(explanation.settled):
        page.line(sentence, indent=4, hang=2)
    if explanation.progress:
        actions = join_names([printable(action) for action in explanation.progress])
        conclusion = f"If the goal were still false then, fairness would force another change by {actions}."
        page.line(conclusion, indent=4, hang=2)
    else:
        page.line("The goal then holds." if explanation.settled else "The invariants imply the goal.", indent=4)
    if outcome.assumes_delivery:
        page.line(f"{DELIVERY_NOTE}.", indent=2, hang=2)
    if (item := explanation.vacuous) is not None and item.cannot_fail is not None:
        remark = f"{name} cannot fail in the instances that were searched: {item.cannot_fail.explain(item.kind)}."
        page.line((remark, WARN), indent=2, hang=2)


def _format_scope(scope: ProofScope) -> str:
    """Describe the scope in full, because it may be narrower than that of the invariants."""
    return f"only {format_setup(dict(scope.fixed))}" if scope.fixed and not scope.free else format_full_scope(scope)


def _settling_sentences(settled: Sequence[SettledVariable]) -> Iterator[str]:
    """Yield sentences that list the variables in the order in which they stop changing."""
    opening = "While the goal is pending,"
    for trend, group in groupby(settled, key=lambda variable: variable.trend):
        names = [f"{'part of ' * variable.is_partial}{printable(variable.name)}" for variable in group]
        singular, plural = TREND_PHRASES[trend]
        yield f"{opening} {join_names(names)} {singular if len(names) == 1 else plural}."
        opening = "After that,"


def _write_other_verdict(page: TextPage, outcome: LivenessOutcome) -> None:
    """Write why a property that is not a goal has no proof, and how to find out more."""
    name = printable(outcome.name)
    verdict = outcome.verdict
    page.blank()
    if isinstance(verdict, Inconclusive | Vacuous):
        page.line((f"{name} (liveness) is not proved", WARN), f": {printable(verdict.reason)}", indent=2, hang=2)
        if not isinstance(verdict.why, OutsideLivenessRule):
            page.line((f"`--only {name}` tries harder, and explains the result.", DIM), indent=2)


def _write_unproved(page: TextPage, name: str, explanation: LivenessExplanation) -> None:
    """Write how far the proof of a goal got, what it could not use, and a state in which nothing fair helps."""
    if explanation.settled or explanation.obstacles:
        page.blank()
        page.line(f"The proof of {printable(name)} got this far:", indent=2)
    for sentence in _settling_sentences(explanation.settled):
        page.line(sentence, indent=4, hang=2)
    for obstacle in explanation.obstacles:
        page.line(f"It cannot use {printable(describe_obstacle(obstacle))}.", indent=4, hang=2)
    if explanation.stuck is not None:
        page.blank()
        page.line(
            "In this state the goal is false, and no fair step changes anything. If the state is unreachable, add an "
            "invariant that excludes it to `lemmas`:",
            indent=2,
            hang=0,
        )
        page.blank()
        write_trace(page, explanation.stuck)
