"""The summary of a suite run: the strongest verdict on each property, with its scope and assumptions."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import groupby
from pathlib import Path

from quorate.analyses.suite.checks import PropertyCheck
from quorate.analyses.suite.claim import ASSERTION, EvidenceKind, SuiteClaim
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.vacuity import VacuousInvariant
from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.proof_scope import ScopeLimit
from quorate.data.trace import TEMPORAL_KINDS, violation_name
from quorate_reports.commands.suite.blocks import SummaryBlock, fits_one_block, summary_block
from quorate_reports.commands.suite.evidence import BY_WEIGHT, PropertyEvidence
from quorate_reports.commands.suite.scopes import (
    describe_grid,
    describe_largest,
    without_small_fault_searches,
)
from quorate_reports.text.proof_scope import format_limits
from quorate_reports.text.properties import LIVENESS_KINDS
from quorate_reports.text.values import printable


@dataclass(frozen=True)
class SummaryRow:
    """One line of the summary. `verdict` includes the scope, and `style` is its terminal style."""

    title: str
    verdict: str
    style: str
    premises: tuple[str, ...]
    is_secondary: bool = False
    """True if the row is about the properties above it, in another model."""

    @property
    def assumptions(self) -> str:
        return ("; " if any("," in premise for premise in self.premises) else ", ").join(self.premises)


@dataclass(frozen=True)
class RunSummary:
    """The `rows` on properties, and the `remarks` that follow them: gaps in the suite, and its expected violations."""

    rows: tuple[SummaryRow, ...]
    remarks: tuple[str, ...]
    limits: Mapping[str, tuple[ScopeLimit, ...]] = field(default_factory=dict)
    """For each model, the limits that no parameter changes, which apply to all its rows."""
    blocks: tuple[SummaryBlock, ...] = ()

    def lines(self) -> list[str]:
        """Return the rows, the limits and the remarks as plain text."""
        rows = [f"{row.title}: {row.verdict}{f' ({row.assumptions})' if row.premises else ''}" for row in self.rows]
        return [*rows, *self.limit_lines(), *self.remarks]

    def limit_lines(self, width: int | None = None) -> list[str]:
        """Return a line for each group of models with the same limits. A `width` cuts it as `format_limits` does."""
        models: dict[tuple[ScopeLimit, ...], list[str]] = {}
        for model, limits in self.limits.items():
            models.setdefault(limits, []).append(printable(model))
        titles = {limits: f"Given in {join_names(names)}" for limits, names in models.items() if limits}
        return [format_limits(limits, width, title if len(models) > 1 else "Given") for limits, title in titles.items()]


def summarize(
    suites: Sequence[Suite],
    outcomes: Sequence[CheckOutcome],
    vacuous: Sequence[VacuousInvariant] = (),
    *,
    is_short: bool = False,
) -> RunSummary:
    """Summarize a run. Verdicts and scopes come from the claims alone; a suite's notes only add to them.

    If `is_short`, a block replaces the rows of each model that fits one.
    """
    rows: list[SummaryRow] = []
    blocks: list[SummaryBlock] = []
    remarks = []
    searched: list[str] = []
    listed: list[PropertyEvidence] = []
    for suite in suites:
        own = _outcomes_of(suite, outcomes)
        correct = [outcome for outcome in own if outcome.check.verdict != "violated"]
        evidence = _collect_evidence(correct)
        listed += evidence
        topics = _not_checked(correct)
        labels = _model_labels(evidence)
        in_rows: list[PropertyEvidence] = []
        for identity, label in labels.items():
            of_model = [item for item in sorted(evidence, key=_highlight_order) if item.model.lineage[0] == identity]
            if is_short and fits_one_block(of_model, evidence):
                # The topics belong to the suite, so only its sole model can list them.
                omitted, topics = (topics, []) if len(labels) == 1 else ([], topics)
                configurations = [values for item in of_model for values in item.searched_with_faults]
                if len(suites) > 1:
                    # The summary of several protocols has to fit on a screen.
                    configurations = without_small_fault_searches(configurations)
                blocks.append(summary_block(label, of_model, configurations, omitted))
            else:
                in_rows += of_model
                unstated = [values for item in of_model for values in item.unstated_configurations()]
                largest = describe_largest(unstated, partial(describe_grid, model=of_model[0].model))
                searched += (f"Searched {label} {phrase}" for phrase in largest)
        rows += _rows([item for item in evidence if any(item is other for other in in_rows)], labels)
        where = f" in {suite.name}" if len(suites) > 1 else ""
        if invariants := [_describe_vacuous(item) for item in vacuous if item.suite is suite]:
            remarks.append(f"Cannot fail in any configuration{where}: {', '.join(invariants)}")
        if violations := _known_violations(own):
            remarks.append(f"Known violation{'s' if violations[1:] else ''}{where}: {'; '.join(violations)}")
        if scenarios := _bounded_scenarios(own):
            remarks.append(f"Forbidden within the bounds{where}: {', '.join(dict.fromkeys(scenarios))}")
        if waived := dict.fromkeys(rule for check in suite.checks for rule in check.origin.notes.waived):
            remarks.append(f"Waived{where}: {'; '.join(waived)}")
        if topics:
            remarks.append(f"Not checked{where}: {', '.join(topics)}")
    lines = tuple(map(printable, [*searched, *remarks, *_count_variants(outcomes)]))
    return RunSummary(tuple(rows), lines, _limits(listed), tuple(blocks))


def _outcomes_of(suite: Suite, outcomes: Sequence[CheckOutcome]) -> list[CheckOutcome]:
    # Shipped protocols can share a suite file, so its path does not identify a suite.
    names = {check.name for check in suite.checks}
    in_file = (outcome for outcome in outcomes if outcome.check.origin.suite == suite.path)
    return [outcome for outcome in in_file if outcome.check.name in names or outcome.check_to_add]


def listed_evidence(suites: Sequence[Suite], outcomes: Sequence[CheckOutcome]) -> list[PropertyEvidence]:
    """Return the evidence on each property that the summary lists."""
    correct = [outcome for outcome in outcomes if outcome.check.verdict != "violated"]
    return [item for suite in suites for item in _collect_evidence(_outcomes_of(suite, correct))]


def unchecked_highlights(suites: Sequence[Suite], outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Return the highlighted properties about which no check of a correct model has a claim.

    A property that a big check selects by name is left to `--all` on purpose, so it is not returned.
    """
    unchecked: list[str] = []
    for suite in suites:
        own = _outcomes_of(suite, outcomes)
        claims = [claim for outcome in own if not outcome.check.is_broken_variant for claim in outcome.claims]
        checked = {name for claim in claims for name in (claim.subject.name, claim.property_name)}
        for check in suite.checks:
            if check.is_big and isinstance(check, PropertyCheck) and not check.is_broken_variant:
                checked.update(check.properties)
        unchecked += (name for check in suite.checks for name in check.origin.highlight if name not in checked)
    return list(dict.fromkeys(unchecked))


def _limits(evidence: Sequence[PropertyEvidence]) -> dict[str, tuple[ScopeLimit, ...]]:
    labels = _model_labels(evidence)
    by_model: dict[str, dict[ScopeLimit, None]] = {}
    for item in evidence:
        limits = (limit for claim in item.claims for limit in claim.scope.limits if not limit.parameters)
        by_model.setdefault(labels[item.model.lineage[0]], {}).update(dict.fromkeys(limits))
    return {model: tuple(limits) for model, limits in by_model.items()}


def _collect_evidence(outcomes: Sequence[CheckOutcome]) -> list[PropertyEvidence]:
    """Group the claims by model and property, keeping the highlighted and the violated properties."""
    groups: dict[tuple[str, str], list[tuple[CheckOutcome, SuiteClaim]]] = {}
    for outcome in outcomes:
        if outcome.model is None or not isinstance(outcome.check, PropertyCheck):
            continue
        for claim in (claim for claim in outcome.claims if claim.kind != ASSERTION):
            # The instances of a per-node property share one line, unless the check selects only some.
            name = claim.subject.name if claim.subject.name in outcome.check.properties else claim.property_name
            groups.setdefault((outcome.model.lineage[0], name), []).append((outcome, claim))
    evidence = [PropertyEvidence(name, tuple(findings)) for (_, name), findings in groups.items()]
    listed = [item for item in evidence if _is_listed(item)]
    return [item for item in listed if not any(_is_represented_by(item, other) for other in listed)]


def _is_listed(evidence: PropertyEvidence) -> bool:
    highlights = [outcome.check.origin.highlight for outcome, _ in evidence.findings]
    claim = evidence.claims[0]
    if evidence.strongest is EvidenceKind.VIOLATED or any(
        claim.property_name in names or evidence.name in names for names in highlights
    ):
        return True
    return not all(highlights) and claim.kind != "reachable"


def _is_represented_by(evidence: PropertyEvidence, base: PropertyEvidence) -> bool:
    """Return True if a base class's line is also true of its subclass, which adds no stronger verdict or bad news."""
    if base.name != evidence.name or base.model.lineage[0] not in evidence.model.observed:
        return False
    if evidence.claims[0].subject != base.claims[0].subject:
        return False
    # A write to an added variable can turn a stuttering step into one that counts for fairness.
    if evidence.claims[0].kind in TEMPORAL_KINDS and set(evidence.model.variable_names) - set(
        base.model.variable_names
    ):
        return False
    is_stronger = BY_WEIGHT.index(evidence.strongest) > BY_WEIGHT.index(base.strongest)
    return not is_stronger and (evidence.is_settled or not base.is_settled)


def _rows(evidence: Sequence[PropertyEvidence], labels: Mapping[str, str]) -> Iterator[SummaryRow]:
    """Yield a row per highlighted property. A model's other properties share a row if their verdicts are the same."""
    groups: dict[tuple[str, str, str, str, tuple[str, ...]], list[PropertyEvidence]] = {}
    for item in sorted(evidence, key=_highlight_order):
        has_own_row = item.name in item.check.origin.highlight or item.strongest is EvidenceKind.VIOLATED
        key = (labels[item.model.lineage[0]], item.name if has_own_row else "")
        groups.setdefault((*key, item.describe(), item.style, tuple(map(printable, item.assumptions))), []).append(item)
    by_title: dict[object, list[SummaryRow]] = {}
    for number, ((label, _, verdict, style, assumptions), (first, *others)) in enumerate(groups.items()):
        title = f"{label}, {len(others) + 1} properties" if others else f"{label} {first.name}"
        custom = "" if others else first.check.origin.notes.titles.get(first.name, "")
        # A violation keeps its full title, because a brief summary shows only violations.
        namesakes = [item for item in evidence if item.name == first.name]
        if custom and namesakes[1:] and any(item.strongest is EvidenceKind.VIOLATED for item in namesakes):
            custom = f"{custom} ({label})"
        rows = by_title.setdefault((first.name, custom) if custom else number, [])
        is_base = all(first.model.lineage[0] in item.model.lineage for item in namesakes)
        if custom and not is_base and not custom.endswith(f"({label})"):
            custom = f"{custom} ({label})"
        title = f"in {label}" if rows else custom or title
        rows.append(SummaryRow(printable(title), printable(verdict), style, assumptions, bool(rows)))
    yield from _share_secondary_rows(list(by_title.values()))


def _share_secondary_rows(blocks: Sequence[list[SummaryRow]]) -> Iterator[SummaryRow]:
    """Yield the rows of each property. Consecutive properties with the same secondary rows list these once."""
    for secondary, group in groupby(blocks, key=lambda rows: rows[1:]):
        primary = [rows[0] for rows in group]
        yield from primary
        prefix = f"these {len(primary)} " if primary[1:] else ""
        yield from (replace(row, title=prefix + row.title) for row in secondary)


def _highlight_order(evidence: PropertyEvidence) -> int:
    names = evidence.check.origin.highlight
    return names.index(evidence.name) if evidence.name in names else len(names)


def _model_labels(evidence: Sequence[PropertyEvidence]) -> dict[str, str]:
    """Label each model by its class name, or by its path if two models have the same name."""
    by_class: dict[str, tuple[ModelFacts, str]] = {
        item.model.lineage[0]: (item.model, Path(item.check.spec).as_posix()) for item in evidence
    }
    uses = Counter(model.name for model, _ in by_class.values())
    return {key: model.name if uses[model.name] == 1 else spec for key, (model, spec) in by_class.items()}


def _not_checked(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Return the topics that the suite's author lists, preceded by progress if no check has a liveness property."""
    claims = [claim for outcome in outcomes for claim in outcome.claims]
    has_liveness = any(claim.kind in LIVENESS_KINDS and claim.can_fail for claim in claims)
    has_passed = any(claim.evidence.is_passing for claim in claims)
    topics = list(dict.fromkeys(topic for outcome in outcomes for topic in outcome.check.origin.notes.not_checked))
    is_listed = any(topic.split()[:1] == ["progress"] for topic in topics)
    return ["progress", *topics] if has_passed and not has_liveness and not is_listed else topics


def _describe_vacuous(invariant: VacuousInvariant) -> str:
    larger = " or ".join(f"{name}={value}" for name, value in invariant.unless)
    advice = f"add a check with {larger}" if larger else "raise the parameters, or strengthen it"
    return f"{invariant.label} ({advice})"


def _known_violations(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Describe the expected violations of correct models."""
    passing = [claim for outcome in outcomes for claim in outcome.claims if claim.evidence.is_passing]
    phrases = []
    for outcome in outcomes:
        if not (outcome.check.is_known_violation and outcome.is_expected_violation and outcome.counterexample):
            continue
        assert outcome.model is not None
        for claim in (claim for claim in outcome.claims if claim.evidence is EvidenceKind.VIOLATED):
            name = violation_name(outcome.counterexample) if claim.kind == "fault" else claim.property_name
            phrases.append(name + _distinguish(claim, outcome.model, passing))
    return list(dict.fromkeys(phrases))


def _distinguish(violation: SuiteClaim, model: ModelFacts, passing: Sequence[SuiteClaim]) -> str:
    """Name a violation's non-default options, and how it differs from the nearest configuration without it."""
    values = violation.scope.fixed
    differences = [
        [name for name in values if claim.scope.fixed.get(name) != values[name]]
        for claim in passing
        if claim.property_name == violation.property_name
    ]
    nearest = min(differences, key=len, default=[])
    shown = [
        f"{name}={value}"
        for name, value in values.items()
        if name in nearest or value != model.defaults.get(name, value)
    ]
    return f" with {join_names(shown)}" if shown else ""


def _bounded_scenarios(outcomes: Sequence[CheckOutcome]) -> list[str]:
    """Return the scenarios whose last step might be possible without the model's bounds."""
    return [
        f'"{outcome.check.title or claim.subject.name}"'
        for outcome in outcomes
        for claim in outcome.claims
        if claim.evidence is EvidenceKind.FORBIDDEN and claim.scope.bounds and not outcome.problems
    ]


def _count_variants(outcomes: Sequence[CheckOutcome]) -> Iterator[str]:
    variants = [outcome for outcome in outcomes if outcome.check.is_broken_variant and outcome.has_run]
    if variants:
        caught = sum(outcome.is_expected_violation for outcome in variants)
        yield f"{caught} of {pluralize(len(variants), 'broken variant')} caught"
