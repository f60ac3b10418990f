"""The headline of a suite's report: the answer, with its reason."""

from collections.abc import Sequence
from typing import assert_never

from quorate.analyses.suite.answer import SuiteAnswer
from quorate.analyses.suite.checks import ScenarioCheck
from quorate.analyses.suite.claim import EvidenceKind, LostClaim
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.result import SuiteResult
from quorate.data.errors import Exit, join_names
from quorate.data.nouns import pluralize
from quorate_reports.commands.suite.blocks import subject_and_titles
from quorate_reports.commands.suite.evidence import PropertyEvidence
from quorate_reports.commands.suite.losses import describe_losses
from quorate_reports.commands.suite.summary import listed_evidence, unchecked_highlights
from quorate_reports.text.console import BAD, GOOD, WARN
from quorate_reports.text.values import printable
from quorate_reports.text.wording import failure_label

MAX_NAMED_LOSSES = 3


def format_suite_headline(result: SuiteResult) -> str:
    partial = " (partial run)" if result.is_partial else ""
    if result.answer is not SuiteAnswer.VERIFIED or (result and not _leading_losses(result)[1]):
        return printable(f"{result.answer.capitalize()}{partial}: {_reason(result)}")
    if result.departures:
        rules = [f'"{departure.rule}"' for _, departure in result.departures]
        lost = ", and claims were lost" if result.lost_claims else ""
        return printable(f"Departs from the rule{'s' if rules[1:] else ''} {join_names(rules)}{partial}{lost}")
    if not _leading_losses(result)[1]:
        has_changed = any(outcome.differences for outcome in result.outcomes)
        heading = "Behavior changed" if has_changed else "The baseline was not updated"
        return f"{heading}{partial}: every verdict is as expected{_basis(result)}"
    heading, losses = _leading_losses(result)
    lines = describe_losses(losses, with_checks=False)
    if len(lines) > MAX_NAMED_LOSSES:
        lines[MAX_NAMED_LOSSES:] = [f"and {len(lines) - MAX_NAMED_LOSSES} more"]
    return f"{printable(heading)}{partial}: {'; '.join(lines)}"


def headline_style(result: SuiteResult) -> str:
    if result.answer is SuiteAnswer.VERIFIED:
        return GOOD if result and not _leading_losses(result)[1] else WARN
    return WARN if result.answer is SuiteAnswer.UNDECIDED else BAD


def _leading_losses(result: SuiteResult) -> tuple[str, Sequence[LostClaim]]:
    """Return the losses that the headline names, with its first words."""
    if result.accepted_losses:
        return "Lost claims were accepted", result.accepted_losses
    if result.lost_claims or result.base is None:
        return "Claims were lost", result.lost_claims
    return f"Claims were lost since {result.base.revision}", result.base.lost


def _reason(result: SuiteResult) -> str:
    failures = [outcome for outcome in result.outcomes if outcome.problems and not outcome.is_skipped]
    match result.answer:
        case SuiteAnswer.BROKEN:
            return _describe_violations([outcome for outcome in failures if outcome.is_unexpected_violation])
        case SuiteAnswer.UNDECIDED if lemmas := [item for outcome in failures for item in outcome.false_lemmas]:
            names = list(dict.fromkeys(lemma.property for lemma in lemmas))
            subject = "a run violates the lemma" if len(names) == 1 else "runs violate the lemmas"
            return f"no property was found violated, but {subject} {join_names(names)}"
        case SuiteAnswer.UNDECIDED if not failures:
            return f"every verdict is as expected, but {result.unfinished or _describe_uncompared(result.uncompared)}"
        case SuiteAnswer.UNDECIDED:
            return f"no violation was found, but {_describe_open_checks(failures)}"
        case SuiteAnswer.FAILED:
            if errors := sum(outcome.error is not None for outcome in failures):
                return f"{pluralize(errors, 'check')} could not run"
            return f"{pluralize(len(failures), 'check')} did not have the expected result"
        case SuiteAnswer.VERIFIED:
            caveat = _caveat(result)
            return "every verdict is as expected" + (f", but {caveat}" if caveat else _basis(result))
        case _:
            assert_never(result.answer)


def _describe_violations(violations: Sequence[CheckOutcome]) -> str:
    traces = [outcome.counterexample for outcome in violations if not isinstance(outcome.check, ScenarioCheck)]
    labels = sorted({failure_label(trace) for trace in traces if trace is not None})
    if not labels:
        return f"{pluralize(len(violations), 'scenario')} failed"
    return f"found {'a counterexample' if len(labels) == 1 else 'counterexamples'} ({join_names(labels)})"


def _describe_open_checks(failures: Sequence[CheckOutcome]) -> str:
    if lost := sum(
        outcome.proof is not None and outcome.has_run and outcome.exit_code == Exit.INCONCLUSIVE for outcome in failures
    ):
        return "a proof does not pass" if lost == 1 else f"{lost} proofs do not pass"
    unfinished = sum(outcome.exit_code == Exit.INCONCLUSIVE for outcome in failures)
    return f"{pluralize(unfinished, 'check')} did not finish"


def _caveat(result: SuiteResult) -> str | None:
    base = result.base
    if base is not None and base.changed:
        return f"the behavior changed since {base.revision}"
    if base is not None and base.notes:
        return f"the comparison with {base.revision} is incomplete"
    if result.reachably_equal:
        edit = f"the edit of {join_names(result.reachably_equal)}"
        return f"{edit} was compared only in the states that the searches reach"
    if not any(claim.evidence.is_decided for outcome in result.outcomes for claim in outcome.claims):
        return "no property was decided"
    passed = [outcome for outcome in result.outcomes if outcome.properties and outcome.exit_code == Exit.HOLDS]
    if passed and all(outcome.is_sampled for outcome in passed):
        return "the behavior was only sampled"
    return None


def _describe_uncompared(edits: Sequence[LostClaim]) -> str:
    subjects = list(dict.fromkeys(edit.subject for edit in edits))
    others = f" (and {len(subjects) - 1} more)" if subjects[1:] else ""
    return f"{subjects[0]}{others} could not be compared with the recorded version: {edits[0].obstacle}"


def _basis(result: SuiteResult) -> str:
    """Say how many of the summary's properties are proved for any size, unless one was not checked at all."""
    if not result.is_partial and (names := unchecked_highlights(result.suites, result.outcomes)):
        return f", but {join_names(names)} {'were' if names[1:] else 'was'} not checked"
    evidence = listed_evidence(result.suites, result.outcomes)
    others = [item for item in evidence if not item.is_proved_for_any_size]
    caveat = _conditions(evidence)
    if not others:
        return f"; proved for any size{caveat}" if evidence else ""
    verb = "searched" if all(item.strongest is EvidenceKind.SEARCHED for item in others) else "checked"
    if proved := len(evidence) - len(others):
        return f"; {proved} of {len(evidence)} properties proved for any size{caveat}, the rest only {verb}"
    return f"; only {verb}, within the stated scope"


def _conditions(evidence: Sequence[PropertyEvidence]) -> str:
    """Point to the models with a proof that needs other options, has a bound, or assumes that no step fails."""
    by_model: dict[str, list[PropertyEvidence]] = {}
    for item in evidence:
        if item.is_proved_for_any_size:
            by_model.setdefault(item.model.name, []).append(item)
    conditional = {name: own for name, own in by_model.items() if any(item.has_conditional_proof for item in own)}
    if not conditional:
        return ""
    if len(conditional) == len(by_model):
        return " under the stated conditions"
    return f" (but see {join_names([subject_and_titles(name, own)[0] for name, own in conditional.items()])})"
