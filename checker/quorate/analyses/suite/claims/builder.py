"""The translation of a check's result into claims."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, assert_never

from quorate.analyses.suite.checks import ProofCheck, ReplayCheck, ScenarioCheck, SearchCheck
from quorate.analyses.suite.claim import (
    ASSERTION,
    ClaimScope,
    EvidenceKind,
    Fingerprinted,
    StepCode,
    SuiteClaim,
    rule_of,
)
from quorate.analyses.suite.claims.setting import describe_implicit_loss, describe_setting
from quorate.analyses.suite.definitions.catalog import bound_fingerprints, property_fingerprints
from quorate.analyses.suite.definitions.meaning import ModelSource
from quorate.analyses.suite.definitions.module_text import describe_interpreted_parts
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.analyses.suite.definitions.versions import step_source
from quorate.analyses.suite.model_facts import describe_model
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.step_sequence import SequenceResult
from quorate.data.errors import Exit
from quorate.data.proof_results import ProofResult
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import (
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Proved,
    Vacuous,
    Violated,
    describe_stopping,
    stopping_actions,
)
from quorate.language.derived.unmonitored import without_monitor
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.model import Model

RENAMED = "renamed "
"""The prefix of an old name in the setting of a saved trace."""


def with_claims(outcome: CheckOutcome, model: Model) -> CheckOutcome:
    """Add the facts about a check's model, and its claims."""
    check = outcome.check
    facts = describe_model(check, model)
    source = StepSource.shared(model)
    scope = ClaimScope(fixed=facts.values, faults=str(check.faults or ""), assumptions=check.origin.notes.assumptions)
    scope = replace(scope, limits=fixed_limits(model))
    older = {version: _older_fingerprints(outcome, model, scope, version) for version in check.origin.older_versions}
    claims = _with_settings(outcome, source, scope)
    outcome = replace(outcome, model=facts, claims=claims, older_fingerprints=older)
    return replace(outcome, code=source.step_code()) if check.origin.has_baseline else outcome


def _older_fingerprints(
    outcome: CheckOutcome, model: Model, scope: ClaimScope, version: int
) -> tuple[tuple[SuiteClaim, ...], StepCode | None]:
    if version == 5:
        from quorate.analyses.suite.definitions.version_5 import Version5Source

        return _claims(outcome, Version5Source.shared(model), scope), None
    source = step_source(model, version)
    return _with_settings(outcome, source, scope), source.step_code()


def _with_settings(outcome: CheckOutcome, source: ModelSource, scope: ClaimScope) -> tuple[SuiteClaim, ...]:
    interpreted = describe_interpreted_parts(source.model)
    return tuple(_with_setting(claim, outcome, source.model, interpreted) for claim in _claims(outcome, source, scope))


def _with_setting(claim: SuiteClaim, outcome: CheckOutcome, model: Model, interpreted: dict[str, str]) -> SuiteClaim:
    check, result = outcome.check, outcome.result
    is_universal = (claim.evidence.is_passing and claim.kind != "reachable") or claim.evidence is EvidenceKind.FORBIDDEN
    if not check.origin.has_baseline:
        return claim
    if not is_universal:
        return replace(claim, scope=replace(claim.scope, setting=interpreted))
    # Walks and reduced searches may miss an action that can fire.
    is_complete = isinstance(check, SearchCheck) and not check.reduce and outcome.exit_code == Exit.HOLDS
    actions = result.actions if is_complete and isinstance(result, CheckResult) else ()
    setting = describe_setting(model, claim.scope.limits, actions) | interpreted
    if claim.kind in ("recoverable", "refines") or claim.scope.fairness:
        setting |= describe_implicit_loss(model)
    return replace(claim, scope=replace(claim.scope, setting=setting))


def _claims(outcome: CheckOutcome, source: ModelSource, scope: ClaimScope) -> tuple[SuiteClaim, ...]:
    if isinstance(outcome.check, ScenarioCheck):
        return _scenario_claims(outcome.check, outcome, source, scope)
    return _PropertyClaims(outcome, source, scope).claims()


def replay_claim(check: ReplayCheck, trace: Trace) -> SuiteClaim:
    """Return the claim that a saved trace replays as it should."""
    steps = [(step.action, step.arguments) for step in trace.steps]
    content = json.dumps([str(trace.source), trace.kind, trace.property, trace.parameters, steps], sort_keys=True)
    scope = ClaimScope(setting={RENAMED + old: new for old, new in check.new_names.items()})
    return SuiteClaim(check.model, Fingerprinted.of_text(check.name, content), EvidenceKind.REPLAYED, scope, "trace")


def _scenario_claims(
    check: ScenarioCheck, outcome: CheckOutcome, source: ModelSource, scope: ClaimScope
) -> tuple[SuiteClaim, ...]:
    assert isinstance(outcome.result, SequenceResult)
    if outcome.result.is_bounded:
        scope = replace(scope, bounds=bound_fingerprints(source))
    return (
        SuiteClaim(
            check.model, Fingerprinted.of_text(check.sequence), EvidenceKind(outcome.verdict), scope, "scenario"
        ),
    )


@dataclass
class _PropertyClaims:
    """The claims of a search, a proof or a simulation. `scope` is that of its model instance."""

    outcome: CheckOutcome
    source: ModelSource
    scope: ClaimScope

    def claims(self) -> tuple[SuiteClaim, ...]:
        results = self.outcome.properties
        subjects = property_fingerprints(self.source, [item.name for item in results])
        claims = [self._claim(item, subjects[item.name]) for item in results]
        return (*claims, *self._assertion_claims(claims))

    def _claim(self, item: PropertyResult, subject: Fingerprinted) -> SuiteClaim:
        evidence = self._evidence(item)
        # The parameterized prover does not test whether a step invariant is trivial.
        is_constant = (
            evidence is EvidenceKind.PROVED and item.kind == "step_invariant" and self._reads_no_variable(item.name)
        )
        is_trivial = is_constant or (item.proof is not None and item.proof.status == "trivial")
        can_fail = item.cannot_fail is None and not is_trivial
        return SuiteClaim(self.outcome.check.model, subject, evidence, self._scope(item, evidence), item.kind, can_fail)

    def _reads_no_variable(self, name: str) -> bool:
        predicates = [prop.predicate for prop in self.source.model._meta.model_properties() if prop.name == name]
        return bool(predicates) and self.source.calls.names(predicates).isdisjoint(self.source.variables)

    def _assertion_claims(self, claims: Sequence[SuiteClaim]) -> list[SuiteClaim]:
        """Return a claim for each assertion, so that a baseline notices its removal."""
        check = self.outcome.check
        passing = [claim for claim in claims if claim.evidence.is_passing]
        # A reduced search omits the assertions outside its slices.
        is_reduced = isinstance(check, SearchCheck) and check.reduce
        if self.outcome.exit_code != Exit.HOLDS or is_reduced or not check.origin.has_baseline:
            return []
        source = self.source
        if isinstance(check, ProofCheck):
            source = source.shared(without_monitor(source.model))
            evidence = EvidenceKind.PROVED
            scope = replace(min(passing, key=lambda claim: len(claim.scope.free)).scope, fairness=())
        else:
            evidence = EvidenceKind.SAMPLED if self.outcome.is_sampled else EvidenceKind.SEARCHED
            scope = replace(self.scope, bounds=self._bounds)
        return [
            SuiteClaim(check.model, subject, evidence, scope, ASSERTION)
            for subject in source.assertions()
            if rule_of(subject.name) not in check.waived
        ]

    def _evidence(self, item: PropertyResult) -> EvidenceKind:
        match item.verdict:
            case Violated():
                return EvidenceKind.VIOLATED
            case Proved():
                return EvidenceKind.VACUOUS if self.outcome.verdict == Vacuous.name else EvidenceKind.PROVED
            case Holds() | HoldsWithinBounds():
                return EvidenceKind.SEARCHED
            case Inconclusive():
                return (
                    EvidenceKind.SAMPLED
                    if self.outcome.is_sampled and item.kind != "reachable"
                    else EvidenceKind.INCONCLUSIVE
                )
            case Vacuous():
                return EvidenceKind.VACUOUS
            case _:
                assert_never(item.verdict)

    def _scope(self, item: PropertyResult, evidence: EvidenceKind) -> ClaimScope:
        scope = self.scope
        if isinstance(item.verdict, Violated):
            # A proof may find its counterexample at other parameter values.
            values: Mapping[str, Any] = item.verdict.trace.parameters
            return replace(scope, fixed={**scope.fixed, **values}, assumptions=())
        # A witness depends on no bound.
        if not evidence.is_passing or item.kind == "reachable":
            return scope
        if item.fairness:
            scope = replace(scope, fairness=self._fairness)
        if item.proof is None:
            stopping = (describe_stopping([action]) for action in stopping_actions(item.verdict))
            scope = replace(scope, assumptions=(*scope.assumptions, *stopping))
            return replace(scope, bounds=() if isinstance(item.verdict, Holds) else self._bounds)
        proved = item.proof.scope
        return replace(
            scope,
            fixed={name: value for name, value in scope.fixed.items() if name not in proved.names} | dict(proved.fixed),
            free=proved.free,
            conditions=proved.conditions,
            limits=proved.limits,
            bounds=self._bounds if item.proof.bounds else (),
            possible_failures=tuple(sorted(item.proof.possible_failures)),
        )

    @cached_property
    def _bounds(self) -> tuple[Fingerprinted, ...]:
        result = self.outcome.result
        if isinstance(result, ProofResult):
            return bound_fingerprints(self.source, [bound for bound in result.bounds if not bound.lifted_by] or None)
        assert isinstance(result, CheckResult)
        is_bounded = result.states.cut or any(isinstance(item.verdict, HoldsWithinBounds) for item in result.properties)
        return bound_fingerprints(self.source) if is_bounded else ()

    @cached_property
    def _fairness(self) -> tuple[Fingerprinted, ...]:
        return self.source.fairness()
