"""The claims of all checks about one property of one model, and their wording in the summary."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import ClaimScope, EvidenceKind, SuiteClaim
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import Exit, join_names
from quorate.data.nouns import plural_node_noun, pluralize
from quorate.data.proof_results import ProofResult
from quorate.data.proof_scope import ProofScope
from quorate.data.results import CheckResult
from quorate_reports.commands.suite.scopes import (
    Configuration,
    describe_configurations,
    describe_sizes,
    list_configurations,
)
from quorate_reports.text.console import BAD, GOOD, WARN
from quorate_reports.text.proof_scope import format_full_scope
from quorate_reports.text.values import format_parameters
from quorate_reports.text.wording import format_proof_caveats

BY_WEIGHT = (
    EvidenceKind.VACUOUS,
    EvidenceKind.INCONCLUSIVE,
    EvidenceKind.SAMPLED,
    EvidenceKind.SEARCHED,
    EvidenceKind.PROVED,
    EvidenceKind.VIOLATED,
)
"""The kinds of evidence on a property. A violation outweighs everything else."""
REDELIVERY = "every remaining message keeps arriving"
MAX_OPTIONS_WIDTH = 40
"""The width up to which a proof's Boolean and enum parameters are part of its verdict."""


@dataclass(frozen=True)
class PropertyEvidence:
    """All `findings` on the property `name` of one model: each claim, with the outcome that has it."""

    name: str
    findings: tuple[tuple[CheckOutcome, SuiteClaim], ...]

    @property
    def model(self) -> ModelFacts:
        model = self.findings[0][0].model
        assert model is not None
        return model

    @property
    def check(self) -> SuiteCheck:
        return self.findings[0][0].check

    @property
    def claims(self) -> list[SuiteClaim]:
        return [claim for _, claim in self.findings]

    @property
    def strongest(self) -> EvidenceKind:
        return max(
            (claim.evidence for claim in self.claims if claim.can_fail),
            key=BY_WEIGHT.index,
            default=EvidenceKind.VACUOUS,
        )

    @property
    def is_settled(self) -> bool:
        """True if the property passed a check, and no check left it open."""
        return self.strongest.is_passing and not self._open_searches and not self._is_lost

    @property
    def style(self) -> str:
        if self.strongest is EvidenceKind.VIOLATED:
            return BAD
        return GOOD if self.is_settled and self.strongest is not EvidenceKind.SAMPLED else WARN

    @property
    def assumptions(self) -> list[str]:
        """The `model_assumptions`, the assumption that messages arrive, and any long list of options."""
        if self.strongest is EvidenceKind.VIOLATED:
            return []
        is_long = len(self._options) > MAX_OPTIONS_WIDTH
        options = [f"the options {self._options.removeprefix('with ')}"] if is_long else []
        return [*self.model_assumptions, *self._delivery_assumptions(), *options]

    @property
    def model_assumptions(self) -> list[str]:
        """The fairness under which the property holds, the assumptions of the suite, and the atomic steps."""
        names = [fair.name for claim in self.claims for fair in claim.scope.fairness]
        # A claim lists the weak fairness that strong fairness implies.
        implied = {name.replace("strong", "weak", 1) for name in names if name.startswith("strong")}
        fairness = sorted({name.partition(" of ")[0] for name in names if name not in implied})
        stated = [phrase for claim in self.claims for phrase in claim.scope.assumptions]
        return list(dict.fromkeys([*fairness, *stated, *self._atomic_steps()]))

    def _atomic_steps(self) -> list[str]:
        """Name the steps that the injected crashes do not interrupt. They are no part of a claim."""
        results = (outcome.result for outcome, _ in self.findings)
        assumed = (result.atomic_steps for result in results if isinstance(result, CheckResult | ProofResult))
        return [f"that {steps.describe()}" for steps in assumed if steps]

    @property
    def engines_assuming_delivery(self) -> set[str]:
        """The engines, "search" or "proof", whose verdict rests on a default network with `loss=False`."""
        return {
            "search" if outcome.proof is None else "proof"
            for outcome, claim in self.findings
            for result in outcome.properties
            if result.name == claim.subject.name and result.assumes_delivery
        }

    def _delivery_assumptions(self) -> list[str]:
        engines = self.engines_assuming_delivery
        if not engines:
            return []
        is_general = len(engines) == len({outcome.proof is None for outcome, _ in self.findings})
        return [f"that {REDELIVERY}" if is_general else f"that in the {min(engines)} {REDELIVERY}"]

    def describe(self) -> str:
        """Return the strongest verdict with its scope: `proved for any size; searched on 2 to 4 servers`."""
        if violations := self._with(EvidenceKind.VIOLATED):
            values = violations[0].scope.fixed
            shown = {name: value for name, value in values.items() if value != self.model.defaults.get(name)}
            return f"violated with {format_parameters(shown)}" if shown else "violated"
        parts = []
        if self.proofs:
            parts.append(self.describe_proofs())
        elif self._is_lost:
            parts.append("not proved")
        if searches := self._with(EvidenceKind.SEARCHED):
            parts.append(f"{self._search_verdict(searches)} {self._describe_instances(searches)}")
        if samples := self._with(EvidenceKind.SAMPLED):
            parts.append(f"sampled {self._describe_instances(samples)}")
        if self._open_searches:
            parts.append(f"inconclusive in {pluralize(self._open_searches, 'search', 'searches')}")
        return "; ".join(part.rstrip() for part in parts) or self._describe_no_evidence()

    def _with(self, evidence: EvidenceKind) -> list[SuiteClaim]:
        return [claim for claim in self.claims if claim.evidence is evidence and claim.can_fail]

    @cached_property
    def proofs(self) -> list[ClaimScope]:
        """The scopes of the most general proofs, which differ only in their fixed parameters."""
        scopes = [claim.scope for claim in self._with(EvidenceKind.PROVED)]
        best = max(scopes, key=lambda scope: (scope.integers.is_any_size, len(scope.free)), default=ClaimScope())
        return [scope for scope in scopes if scope.integers == best.integers or not best.free]

    @cached_property
    def _options(self) -> str:
        """The Boolean and enum values of the general proofs, or "" if one of them has the defaults."""
        general = [scope.fixed for scope in self.proofs if scope.free]
        options = [{name: value for name, value in fixed.items() if type(value) is not int} for fixed in general]
        return "" if self.model.defaults in options else list_configurations(options, self.model)

    @property
    def _condition(self) -> str:
        """The `_options` in the words of a parameter's `doc`, if they are a single Boolean that has one."""
        for name, doc in self.model.boolean_docs.items():
            for value, conjunction in ((False, "unless"), (True, "only if")):
                if self._options == f"with {name}={value}":
                    return f"{conjunction} {doc}"
        return ""

    def describe_proofs(self) -> str:
        """Describe the scope of the proofs, for a row of the summary."""
        integers = self.proofs[0].integers
        if not integers.free:
            implied = {name: value for name, value in self.model.defaults.items() if name not in self._narrower_options}
            model = replace(self.model, defaults=implied)
            words = [describe_configurations([scope.fixed for scope in self.proofs], model)]
        else:
            defaults = [f"{name}={self.model.defaults[name]}" for name in self._narrower_options]
            words = [self.describe_proved_sizes()]
            options = self._options if len(self._options) <= MAX_OPTIONS_WIDTH else ""
            settings = ["" if self._condition else options, f"with {join_names(defaults)}" if defaults else ""]
            stated = " and ".join(filter(None, settings))
            words.append("and" if stated and integers.fixed else "")
            words.append(", ".join(filter(None, [stated, self._condition])))
        is_weaker = self._is_lost and not integers.is_any_size
        return " ".join(filter(None, ["proved only" if is_weaker else "proved", *words])) + self.proof_caveats

    def describe_proved_sizes(self) -> str:
        """Describe the integer parameters of proofs in which some are free."""
        integers = self.proofs[0].integers
        if not integers.is_any_size:
            return format_full_scope(integers)
        limits = self._free_limits()
        return _describe_any_size(integers, self.model) + (f" and any {join_names(limits)}" if limits else "")

    @property
    def proof_caveats(self) -> str:
        failures = {kind for scope in self.proofs for kind in scope.possible_failures}
        return format_proof_caveats(failures, is_bounded=any(scope.bounds for scope in self.proofs))

    @cached_property
    def _narrower_options(self) -> list[str]:
        """The parameters whose default a proof must name, because another value is searched but not proved."""
        options = []
        for name, default in self.model.defaults.items():
            proved = {scope.fixed.get(name) for scope in self.proofs}
            searched = {values.get(name) for values in self.completed_searches}
            is_implied = not self._options or proved == {default}
            if is_implied and searched - proved:
                options.append(name)
        return options

    def _free_limits(self) -> list[str]:
        """Return the parameters in the bounds of the general proofs, if those cover every value of every bound."""
        limits: list[str] = []
        for outcome, claim in self.findings:
            if claim.evidence is EvidenceKind.PROVED and claim.scope in self.proofs and claim.scope.bounds:
                bounds = (
                    [bound for bound in outcome.proof.bounds if not bound.lifted_by]
                    if outcome.proof is not None
                    else []
                )
                if not bounds or not all(bound.varies_with for bound in bounds):
                    return []
                limits += (name for bound in bounds for name in bound.varies_with)
        covered = (free for free in self.proofs[0].free if free.name in limits)
        return [str(free) if (free.minimum or 0) > 1 else free.name for free in covered]

    @property
    def is_proved_for_any_size(self) -> bool:
        return bool(self.proofs) and self.proofs[0].integers.is_any_size

    @property
    def is_proved_generally(self) -> bool:
        return self.is_proved_for_any_size and not self._options

    @property
    def has_conditional_proof(self) -> bool:
        """True if a proof for any size lacks the default options, has a bound, or assumes that no step fails."""
        has_caveat = any(scope.bounds or scope.possible_failures for scope in self.proofs)
        return self.is_proved_for_any_size and (bool(self._options) or has_caveat)

    def _search_verdict(self, searches: Sequence[SuiteClaim]) -> str:
        if self.is_proved_generally:
            return "searched"
        if all(claim.kind == "reachable" for claim in searches):
            return "reached"
        return "holds within bounds" if any(claim.scope.bounds for claim in searches) else "holds"

    def _describe_instances(self, claims: Sequence[SuiteClaim]) -> str:
        configurations = [claim.scope.fixed for claim in claims]
        # After a proof for any size, the sizes suffice. The summary gives the bounds below its rows.
        sizes = describe_sizes(configurations, self.model) if self.is_proved_generally else ""
        return sizes or describe_configurations(configurations, self.model)

    def unstated_configurations(self) -> list[Configuration]:
        """Return the searched configurations, unless the verdict lists them in full."""
        is_stated = not self.searched or list_configurations(self.searched, self.model) in self.describe()
        return [] if is_stated or self.strongest is EvidenceKind.VIOLATED else self.searched

    @property
    def searched(self) -> list[Configuration]:
        return [claim.scope.fixed for claim in self._with(EvidenceKind.SEARCHED)]

    @property
    def searched_with_faults(self) -> list[Configuration]:
        """The `searched` configurations, with each fault budget under its name in the suite: `crash(Client)`."""
        configurations: list[Configuration] = []
        for outcome, claim in self.findings:
            if claim.evidence is EvidenceKind.SEARCHED and claim.can_fail and outcome.model is not None:
                own = claim.scope.fixed.keys() - outcome.model.fault_budgets
                values = {name: value for name, value in claim.scope.fixed.items() if name in own}
                configurations.append(values | (outcome.check.faults or {}))
        return configurations

    @property
    def completed_searches(self) -> list[Configuration]:
        """The `searched` configurations, and those that are too small for the property to fail."""
        return [claim.scope.fixed for claim in self.claims if claim.evidence is EvidenceKind.SEARCHED]

    def _describe_no_evidence(self) -> str:
        if any(claim.can_fail for claim in self.claims):
            return self.strongest.value
        if any(claim.scope.free for claim in self.claims):
            return "cannot fail"
        return f"cannot fail {self._describe_instances(self.claims)}".rstrip()

    @property
    def _is_lost(self) -> bool:
        """True if a proof of this property failed, or covers fewer values than its check requires."""
        for outcome, claim in self.findings:
            if outcome.proof is not None and outcome.problems and outcome.exit_code == Exit.INCONCLUSIVE:
                required = {name for name, value in outcome.check.parameters.items() if value == "any"}
                covered = {free.name for free in claim.scope.free if free.maximum is None}
                if claim.evidence is not EvidenceKind.PROVED or not required <= covered:
                    return True
        return False

    @property
    def _open_searches(self) -> int:
        """The number of the suite's searches that should have decided the property, but stopped before."""
        stopped = [outcome for outcome, claim in self.findings if claim.evidence is EvidenceKind.INCONCLUSIVE]
        return len(
            {item.check.name for item in stopped if item.problems and item.proof is None and not item.check_to_add}
        )


def _describe_any_size(scope: ProofScope, model: ModelFacts) -> str:
    """Name each declared minimum above 2, and each node type whose size depends on that of another."""
    limits = [str(free) for free in scope.free if (free.minimum or 0) > 2]
    first_sized: dict[str, str] = {}
    for kind, size in model.node_sizes.items():
        nouns = plural_node_noun(kind)
        if size not in scope.names:
            limits.append(f"{size} {nouns}")
        elif first_sized.setdefault(size, nouns) != nouns:
            limits.append(f"as many {nouns} as {first_sized[size]}")
    return f"for any size ({', '.join(limits)})" if limits else "for any size"
