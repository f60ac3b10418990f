"""The assembly of a proof's result from its best attempt."""

from collections.abc import Sequence
from dataclasses import replace

from quorate.analyses.prove.assumptions import ProofAssumptions
from quorate.analyses.prove.attempts import InstanceProof, ProofAttempt
from quorate.analyses.prove.fixed_constants import find_fixed_constants
from quorate.analyses.prove.goals import GoalSelection
from quorate.analyses.prove.history_failures import require_total_history
from quorate.analyses.prove.parameterized.prover import ParameterizedResult
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import join_names
from quorate.data.obligations import Diagnosis, FailedObligation
from quorate.data.proof_results import ProofResult
from quorate.data.property_kinds import PropertyKind
from quorate.data.reasons.unproved import ProvedForInstance, ReachableFailure, UsesFalseLemma, ValuesNotCovered
from quorate.data.results import FoundLemma, PropertyResult, PropertyResults, fault_result
from quorate.data.trace import Trace
from quorate.data.verdict import PROVED_STATUSES, Inconclusive, Proof, Proved, Violated
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import step_labels


def assemble_result(
    build: ModelBuild, selection: GoalSelection, best: ProofAttempt, required: Sequence[str], optional: Sequence[str]
) -> ProofResult:
    """Return the result of an attempt that had to cover all values of the `required` parameters, and was meant to cover
    those of the `optional` ones. Cache its proofs."""
    result = require_total_history(build.model, best.to_result(selection.goals))
    inferred = _used_lemmas(selection, best)
    proofs = {item.name: item.proof for item in result.properties if item.proof is not None}
    has_proof = any(proof.status in PROVED_STATUSES for proof in proofs.values())
    if selection.is_cacheable and (has_proof or inferred):
        ProofCache(best.build, best.build.model._meta.model_properties()).add(proofs, inferred)
    result = _mark_instance_lemmas(result, best.build.model, required)
    if required and best.general.unsupported_transactions:
        hint = f"Give {join_names(required)} a value to prove the properties for that instance."
        result = replace(result, refused=tuple(replace(diagnostic, hint=hint) for diagnostic in result.refused))
    if isinstance(result.verdict, Proved):
        result = replace(result, fixed_constants=find_fixed_constants(build.model))
    is_smallest = best.build is not build and not best.is_enlarged
    only_at = tuple((name, value) for name, value in result.scope.fixed if name in optional and result.scope.free)
    return replace(
        result, is_smallest=is_smallest, found=inferred, step_labels=step_labels(build.model), only_at=only_at
    )


def result_without_proofs(build: ModelBuild, selection: GoalSelection, false_lemma: str) -> ProofResult:
    """Return the result of a proof that is abandoned, because it needs a false lemma."""
    why = UsesFalseLemma(false_lemma)
    verdict = Inconclusive(why)
    goals = {
        goal.name: PropertyResult(goal.name, goal.kind, verdict, goal.doc, proof=Proof("unknown", why=why))
        for goal in selection.goals
    }
    attempt = ProofAttempt(build, ParameterizedResult(), goals, (), verdict, ProofAssumptions(), InstanceProof())
    return replace(attempt.to_result(selection.goals), step_labels=step_labels(build.model))


def require_all_values(result: ProofResult, required: Sequence[str]) -> ProofResult:
    """Make a passing result inconclusive if a declaration or an `Assume` caps a parameter that must be `any`."""
    scopes = [item.proof.scope for item in result.properties if item.proof is not None]
    capped = tuple(name for name in required if any(name in scope.capped for scope in scopes))
    if not result or not capped:
        return result
    restrictions = tuple(dict.fromkeys(text for scope in scopes for text in scope.restrictions))
    return replace(result, verdict=Inconclusive(ValuesNotCovered(capped, restrictions)))


def with_false_lemmas(result: ProofResult, false_lemmas: Sequence[FailedObligation]) -> ProofResult:
    """Add the lemmas that a search has violated. Unless the proof succeeds without them, they are its diagnosis."""
    if not false_lemmas:
        return result
    lemmas = list(result.lemmas)
    for lemma in false_lemmas:
        assert lemma.trace is not None
        kind: PropertyKind = "step_invariant" if lemma.trace.kind == "step_invariant" else "invariant"
        lemmas.append(PropertyResult(lemma.property, kind, Violated(lemma.trace), lemma.doc, proof=Proof("violated")))
    result = replace(result, lemmas=tuple(lemmas))
    if not isinstance(result.verdict, Inconclusive):
        return result
    return replace(result, diagnosis=Diagnosis(tuple(false_lemmas)), missing_lemma=None, why_no_lemmas=None)


def _used_lemmas(selection: GoalSelection, best: ProofAttempt) -> tuple[FoundLemma, ...]:
    """Return the inferred lemmas that the proofs use."""
    proofs = [proof for prop in selection.goals if (proof := best.goal_results[prop.name].proof) is not None]
    used = {name for proof in proofs for name in proof.lemmas}
    if proofs:
        used |= {lemma.name for lemma in best.lemma_results if isinstance(lemma.verdict, Proved)}
    return tuple(lemma for lemma in selection.inferred if lemma.name in used)


def _mark_instance_lemmas(result: ProofResult, model: Model, required: Sequence[str]) -> ProofResult:
    """Make a lemma inconclusive if it is proved for `model` but failed for all values of the `required` parameters."""
    failed = {gap.property for gap in result.gaps} if required else set()
    verdict = Inconclusive(ProvedForInstance(str(model), tuple(required)))
    lemmas = tuple(
        replace(lemma, verdict=verdict) if lemma.name in failed and isinstance(lemma.verdict, Proved) else lemma
        for lemma in result.lemmas
    )
    return replace(result, lemmas=lemmas)


def step_failure_result(goals: Sequence[Property | PropertyResult], build: ModelBuild, trace: Trace) -> ProofResult:
    """Return the result for a model in which a step fails: a violation and no proofs."""
    unproved = Proof("unknown", why=ReachableFailure())
    results = [PropertyResult(p.name, p.kind, Inconclusive(ReachableFailure()), p.doc, proof=unproved) for p in goals]
    model = build.model
    return ProofResult(
        model=type(model).__name__,
        parameters=model._meta.parameter_values,
        unbounded=(),
        verdict=Violated(trace),
        properties=PropertyResults((*results, fault_result(trace))),
        lemmas=(),
        seconds=0.0,
        failing=model._failing,
    )
