"""The results of all checks on one property of one model, and their combined verdict and scope."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import IntEnum

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.config_schema import SAMPLED
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import join_names
from quorate.data.nouns import plural_node_noun, pluralize
from quorate.data.proof_scope import ProofScope
from quorate.data.results import PropertyResult
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proved, Vacuous, Violated
from quorate_reports.text.console import BAD, GOOD, WARN
from quorate_reports.text.proof_scope import format_full_scope
from quorate_reports.text.values import format_parameters
from quorate_reports.text.wording import format_assumptions


class Strength(IntEnum):
    """The weight of a result in the summary. A violation outweighs everything else."""

    NONE = 0
    SAMPLED = 1
    SEARCHED = 2
    PROVED = 3
    VIOLATED = 4


@dataclass(frozen=True)
class CheckedProperty:
    """The `result` on one property in the `outcome` of one check."""

    outcome: CheckOutcome
    result: PropertyResult

    @property
    def model(self) -> ModelFacts:
        assert self.outcome.model is not None
        return self.outcome.model

    @property
    def strength(self) -> Strength:
        proof = self.outcome.proof
        match self.result.verdict:
            case Violated():
                return Strength.VIOLATED
            case Proved() if proof is None or not isinstance(proof.verdict, Vacuous):
                return Strength.PROVED
            case Holds() | HoldsWithinBounds() if self.result.cannot_fail is None:
                return Strength.SEARCHED
            case Inconclusive() if self.outcome.is_sampled and self.result.kind != "reachable":
                return Strength.SAMPLED
            case _:
                return Strength.NONE

    @property
    def scope(self) -> ProofScope:
        """The parameter values that this property's proof covers."""
        if self.result.proof is not None:
            return self.result.proof.scope
        return ProofScope() if self.outcome.proof is None else self.outcome.proof.scope


@dataclass(frozen=True)
class PropertyEvidence:
    """All `findings` on the property `name` of one model."""

    name: str
    findings: tuple[CheckedProperty, ...]

    @property
    def model(self) -> ModelFacts:
        return self.findings[0].model

    @property
    def check(self) -> SuiteCheck:
        return self.findings[0].outcome.check

    @property
    def strength(self) -> Strength:
        return max(finding.strength for finding in self.findings)

    @property
    def is_settled(self) -> bool:
        """True if the property passed a check, and no check left it open."""
        return Strength.NONE < self.strength < Strength.VIOLATED and not self._open_searches and not self._is_lost

    @property
    def style(self) -> str:
        if self.strength is Strength.VIOLATED:
            return BAD
        return GOOD if self.is_settled and self.strength is not Strength.SAMPLED else WARN

    @property
    def assumptions(self) -> list[str]:
        """The kinds of fairness under which the property holds, followed by the assumptions that the suite lists."""
        if self.strength is Strength.VIOLATED:
            return []
        strengths = sorted({fair.strength for finding in self.findings for fair in finding.result.fairness})
        return list(
            dict.fromkeys([*(f"{strength} fairness" for strength in strengths), *self.check.origin.notes.assumptions])
        )

    def describe(self) -> str:
        """Return the strongest verdict with its scope: `proved for any size; searched on 2 to 4 servers`."""
        if self.strength is Strength.VIOLATED:
            return _describe_violation(self._with_strength(Strength.VIOLATED))
        proofs = self._with_strength(Strength.PROVED)
        searches = self._with_strength(Strength.SEARCHED)
        parts = []
        if proofs:
            parts.append(_describe_proof(proofs, is_lost=self._is_lost))
        elif self._is_lost:
            parts.append("not proved")
        if searches:
            parts.append(_describe_searches(searches, has_proof=any(proof.scope.free for proof in proofs)))
        if samples := [finding.model for finding in self._with_strength(Strength.SAMPLED)]:
            scope = _describe_nodes(samples) if proofs else ""
            parts.append(f"{SAMPLED} {scope or _describe_instances(samples)}".rstrip())
        if self._open_searches:
            parts.append(f"inconclusive in {pluralize(self._open_searches, 'search', 'searches')}")
        return "; ".join(parts) or _describe_no_evidence(self.findings)

    def _with_strength(self, strength: Strength) -> list[CheckedProperty]:
        return [finding for finding in self.findings if finding.strength is strength]

    @property
    def _is_lost(self) -> bool:
        """True if a proof of this property failed, or covers fewer parameters than its check requires."""
        for finding in (finding for finding in self.findings if finding.outcome.is_lost_proof):
            required = {name for name, value in finding.outcome.check.parameters.items() if value == "any"}
            if finding.strength is not Strength.PROVED or not required.issubset(finding.scope.names):
                return True
        return False

    @property
    def _open_searches(self) -> int:
        """The number of searches that stopped before they decided the property, although they should have finished."""
        return len(
            {
                finding.outcome.check.name
                for finding in self.findings
                if isinstance(finding.result.verdict, Inconclusive)
                and finding.outcome.problems
                and finding.outcome.proof is None
            }
        )


def _describe_violation(findings: Sequence[CheckedProperty]) -> str:
    traces = [finding.result.verdict.trace for finding in findings if isinstance(finding.result.verdict, Violated)]
    shortest = min(traces, key=len)
    return f"violated with {format_parameters(shortest.parameters)}" if shortest.parameters else "violated"


def _describe_proof(proofs: Sequence[CheckedProperty], *, is_lost: bool) -> str:
    best = max(proofs, key=lambda finding: (finding.scope.is_any_size, len(finding.scope.free)))
    if best.scope.is_any_size:
        scope = "for any size"
    elif best.scope.free:
        scope = format_full_scope(best.scope)
    else:
        scope = f"only {_describe_instances([best.model])}" if is_lost else _describe_instances([best.model])
    return f"proved {scope}".rstrip() + format_assumptions([best.result.proof])


def _describe_searches(searches: Sequence[CheckedProperty], *, has_proof: bool) -> str:
    models = [finding.model for finding in searches]
    if has_proof:
        # The proof gives the scope, so the sizes suffice.
        return f"searched {_describe_nodes(models) or _describe_instances(models)}".rstrip()
    if all(finding.result.kind == "reachable" for finding in searches):
        verdict = "reached"
    elif any(isinstance(finding.result.verdict, HoldsWithinBounds) for finding in searches):
        verdict = HoldsWithinBounds.name
    else:
        verdict = Holds.name
    return f"{verdict} {_describe_instances(models)}".rstrip()


def _describe_no_evidence(findings: Sequence[CheckedProperty]) -> str:
    if all(finding.result.cannot_fail is not None for finding in findings):
        return f"cannot fail {_describe_instances([finding.model for finding in findings])}".rstrip()
    is_open = any(isinstance(finding.result.verdict, Inconclusive) for finding in findings)
    return Inconclusive.name if is_open else Vacuous.name


def _describe_instances(models: Sequence[ModelFacts]) -> str:
    """Describe the sizes and integer parameters of some instances: `on 3 nodes with max_version=2`."""
    configurations = {(model.size, *model.numbers.values()) for model in models}
    values: dict[str, set[int]] = {}
    for model in models:
        # Injected faults add parameters to some instances.
        for name, value in model.numbers.items():
            values.setdefault(name, set()).add(value)
    varying = sum(len(options) > 1 for options in (*values.values(), {model.size for model in models}))
    if values and varying > 1:
        # Ranges would suggest that every combination was searched.
        largest = format_parameters({name: max(options) for name, options in values.items()})
        numbers = f"in {len(configurations)} configurations up to {largest}"
    elif values:
        numbers = f"with {', '.join(f'{name}={_format_values(options)}' for name, options in values.items())}"
    else:
        numbers = ""
    return f"{_describe_nodes(models)} {numbers}".strip()


def _describe_nodes(models: Sequence[ModelFacts]) -> str:
    """Describe the sizes of some instances, as in `on 2 to 4 servers`, or return "" if the model has no nodes."""
    name = models[0].nodes
    sizes = {model.size for model in models}
    if name is None:
        return ""
    return f"for {name}=1" if sizes == {1} else f"on {_format_values(sizes)} {plural_node_noun(name)}"


def _format_values(values: set[int]) -> str:
    """Format integers as `3`, `2 to 4` or `3 and 5`."""
    ordered = sorted(values)
    is_range = len(ordered) > 2 and ordered[-1] - ordered[0] == len(ordered) - 1
    return f"{ordered[0]} to {ordered[-1]}" if is_range else join_names([str(value) for value in ordered])
