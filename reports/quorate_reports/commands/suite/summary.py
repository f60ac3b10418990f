"""The summary of a suite run: the strongest verdict on each property, with its scope and assumptions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.suite.checks import PropertyCheck
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.vacuity import VacuousInvariant
from quorate.data.nouns import pluralize
from quorate.data.trace import violation_name
from quorate.data.verdict import Holds, HoldsWithinBounds, Proved
from quorate_reports.commands.suite.evidence import CheckedProperty, PropertyEvidence, Strength
from quorate_reports.text.properties import LIVENESS_KINDS
from quorate_reports.text.values import printable


@dataclass(frozen=True)
class SummaryRow:
    """One line of the summary. `verdict` includes the scope, and `style` is its terminal style."""

    title: str
    verdict: str
    style: str
    assumptions: str


@dataclass(frozen=True)
class RunSummary:
    """The `rows` on properties, and the `remarks` that follow them: gaps in the suite, and its expected violations."""

    rows: tuple[SummaryRow, ...]
    remarks: tuple[str, ...]


def summarize(
    suites: Sequence[Suite], outcomes: Sequence[CheckOutcome], vacuous: Sequence[VacuousInvariant] = ()
) -> RunSummary:
    """Summarize a run. Verdicts and scopes come from the results alone; a suite's notes only add to them."""
    rows: list[SummaryRow] = []
    remarks = []
    for suite in suites:
        # Shipped protocols can share a suite file, so its path does not identify a suite.
        names = {check.name for check in suite.checks}
        own = [
            outcome
            for outcome in outcomes
            if outcome.check.origin.suite == suite.path and (outcome.check.name in names or outcome.check_to_add)
        ]
        correct = [outcome for outcome in own if outcome.check.verdict != "violated"]
        rows += _rows(_collect_evidence(correct))
        where = f" in {suite.name}" if len(suites) > 1 else ""
        if invariants := [_describe_vacuous(item) for item in vacuous if item.suite is suite]:
            remarks.append(f"Cannot fail in any configuration{where}: {', '.join(invariants)}")
        if violations := _known_violations(own):
            remarks.append(f"Known violation{'s' if violations[1:] else ''}{where}: {', '.join(violations)}")
        if topics := _not_checked(correct):
            remarks.append(f"Not checked{where}: {', '.join(topics)}")
    return RunSummary(tuple(rows), tuple(map(printable, [*remarks, *_count_variants(outcomes)])))


def _collect_evidence(outcomes: Sequence[CheckOutcome]) -> list[PropertyEvidence]:
    """Group the results by model and property, keeping the highlighted and the violated properties."""
    groups: dict[tuple[str, str], list[CheckedProperty]] = {}
    for outcome in outcomes:
        for item in outcome.properties if outcome.model is not None else ():
            assert outcome.model is not None
            # The instances of a per-node property share one line.
            name = item.name.partition("(")[0]
            groups.setdefault((outcome.model.lineage[0], name), []).append(CheckedProperty(outcome, item))
    evidence = [PropertyEvidence(name, tuple(findings)) for (_, name), findings in groups.items()]
    listed = [item for item in evidence if _is_listed(item)]
    return [item for item in listed if not any(_is_represented_by(item, other) for other in listed)]


def _is_listed(evidence: PropertyEvidence) -> bool:
    highlights = [finding.outcome.check.origin.highlight for finding in evidence.findings]
    if evidence.strength is Strength.VIOLATED or any(evidence.name in highlight for highlight in highlights):
        return True
    return not all(highlights) and evidence.findings[0].result.kind != "reachable"


def _is_represented_by(evidence: PropertyEvidence, other: PropertyEvidence) -> bool:
    """Return True if `other` concerns a base class, and the subclass adds neither a stronger verdict nor bad news."""
    if other.name != evidence.name or other.model.lineage[0] not in evidence.model.lineage[1:]:
        return False
    if evidence.strength is Strength.VIOLATED:
        return other.strength is Strength.VIOLATED
    return evidence.strength <= other.strength and (evidence.is_settled or not other.is_settled)


def _rows(evidence: Sequence[PropertyEvidence]) -> Iterator[SummaryRow]:
    """Yield a row per highlighted property. A model's other properties share a row if their verdicts are the same."""
    labels = _model_labels(evidence)
    lines_per_property = Counter(item.name for item in evidence)
    groups: dict[tuple[str, str, str, str, str], list[PropertyEvidence]] = {}
    for item in evidence:
        has_own_row = item.name in item.check.origin.highlight or item.strength is Strength.VIOLATED
        key = (labels[item.model.lineage[0]], item.name if has_own_row else "")
        groups.setdefault((*key, item.describe(), item.style, ", ".join(item.assumptions)), []).append(item)
    for (label, _, verdict, style, assumptions), (first, *others) in groups.items():
        title = f"{label}, {len(others) + 1} properties" if others else f"{label} {first.name}"
        if custom := first.check.origin.notes.titles.get(first.name):
            title = custom if lines_per_property[first.name] == 1 else f"{custom} ({label})"
        yield SummaryRow(printable(title), printable(verdict), style, printable(assumptions))


def _model_labels(evidence: Sequence[PropertyEvidence]) -> dict[str, str]:
    """Label each model by its class name, or by its path if two models have the same name."""
    by_class: dict[str, tuple[ModelFacts, str]] = {
        item.model.lineage[0]: (item.model, Path(item.check.spec).as_posix()) for item in evidence
    }
    uses = Counter(model.name for model, _ in by_class.values())
    return {key: model.name if uses[model.name] == 1 else spec for key, (model, spec) in by_class.items()}


def _not_checked(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Return the topics that the suite's author lists, preceded by progress if no check has a liveness property."""
    results = [item for outcome in outcomes for item in outcome.properties]
    has_liveness = any(item.kind in LIVENESS_KINDS for item in results)
    has_passed = any(isinstance(item.verdict, Holds | HoldsWithinBounds | Proved) for item in results)
    has_passed = has_passed or any(outcome.is_sampled for outcome in outcomes)
    topics = ["progress"] if has_passed and not has_liveness else []
    topics += [topic for outcome in outcomes for topic in outcome.check.origin.notes.not_checked]
    return list(dict.fromkeys(topics))


def _describe_vacuous(invariant: VacuousInvariant) -> str:
    larger = " or ".join(f"{name}={value}" for name, value in invariant.unless)
    advice = f"add a check with {larger}" if larger else "raise the parameters, or strengthen it"
    return f"{invariant.label} ({advice})"


def _known_violations(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Return the names of the properties that correct models violate as expected."""
    names = [
        outcome.check.violates or violation_name(outcome.counterexample)
        for outcome in outcomes
        if isinstance(outcome.check, PropertyCheck)
        and outcome.check.is_known_violation
        and outcome.is_expected_violation
        and outcome.counterexample is not None
    ]
    return list(dict.fromkeys(names))


def _count_variants(outcomes: Sequence[CheckOutcome]) -> Iterator[str]:
    variants = [outcome for outcome in outcomes if outcome.check.is_broken_variant and outcome.has_run]
    if variants:
        caught = sum(outcome.is_expected_violation for outcome in variants)
        yield f"{caught} of {pluralize(len(variants), 'broken variant')} caught"
