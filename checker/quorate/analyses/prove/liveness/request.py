"""The part of `prove` that selects liveness properties, and merges their results with those of the invariants."""

import dataclasses
import math
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.goals import usable_hypotheses
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.liveness.attempt import LivenessProver, ProofWithdrawn
from quorate.analyses.prove.liveness.claims import LivenessClaim, declared_claims
from quorate.analyses.prove.liveness.decide import LivenessDecider
from quorate.analyses.prove.liveness.merge import add_liveness, result_without_invariants
from quorate.analyses.prove.liveness.result import LivenessResult
from quorate.analyses.prove.options import ProofOptions
from quorate.compiler.build import ModelBuild
from quorate.data.errors import ParameterError, did_you_mean
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.unproved import Mistranslated
from quorate.data.validation import Mistranslation
from quorate.data.verdict import Violated
from quorate.host.deadline import Deadline
from quorate.host.interrupt import stop_signal
from quorate.language.history.effects import reads_history
from quorate.language.loading.property_selection import select_properties
from quorate.language.properties.base import Property


@dataclass(frozen=True)
class LivenessRequest:
    """The `claims` to try, on a `build` without history variables, as a search checks them.

    `properties` names the remaining goals. If it is None, no property was named: the claims then share a work budget
    of `seconds`, and affect the verdict only if they are violated. `without` names the invariants to leave out.
    """

    build: ModelBuild
    claims: Sequence[LivenessClaim]
    properties: Sequence[str] | None
    without: Sequence[str]
    seconds: float


def request_liveness(
    build: ModelBuild, properties: Sequence[str] | None, without: Sequence[str], seconds: float
) -> LivenessRequest | None:
    """Select the named liveness properties, or all if none is named and there are `seconds` for them. Return None if
    there are none. Raises ParameterError for an unknown name, or one instance of a quantified property."""
    if properties is None and seconds <= 0:
        return None
    build = _without_history(build)
    claims = declared_claims(build.model)
    names = {claim.name for claim in claims}
    for claim in claims:
        for instance in claim.instances(build.model) if claim.prop.each else ():
            if instance.name in (properties or ()):
                message = f"a proof covers all instances of {claim.name} at once, not only {instance.name}"
                raise ParameterError(message, hint=f"name {claim.name} instead")
    claims = [claim for claim in claims if properties is None or claim.name in properties]
    if not claims:
        return None
    others = None if properties is None else [name for name in properties if name not in names]
    select_properties(build.model, others, temporal=False)
    return LivenessRequest(build, claims, others, without, seconds if properties is None else math.inf)


def prove_with_liveness(
    request: LivenessRequest,
    options: ProofOptions,
    prove_safety: Callable[..., ProofResult],
    interrupted: Callable[[], bool] | None,
) -> ProofResult:
    """Prove the invariants with `prove_safety`, which takes the remaining arguments of `prove`, and then the claims."""
    started = time.perf_counter()
    model = request.build.model
    with stop_signal(interrupted) as stopped:
        budget = WorkBudget(request.seconds, Deadline(options.max_time, stopped))

        def prove_invariants(mistranslation: Mistranslation | None) -> ProofResult:
            if request.properties is not None and not request.properties:
                return dataclasses.replace(result_without_invariants(model), mistranslation=mistranslation)
            return prove_safety(request.properties, request.without, stopped, mistranslation)

        safety = prove_invariants(None)
        # A violated invariant is the more important finding, so it is reported at once.
        is_wanted = request.properties is not None or not isinstance(safety.verdict, Violated)
        provers = [
            LivenessProver(request.build, claim, budget, options.query_time, options.on_progress)
            for claim in (request.claims if is_wanted else ())
        ]
        results: list[LivenessResult] = []
        mistranslation = safety.mistranslation
        if mistranslation is None:
            try:
                results = _decide_claims(request, options, provers)
            except ProofWithdrawn as withdrawn:
                # The invariants were proved with the same encoding.
                mistranslation = withdrawn.mistranslation
                safety = prove_invariants(mistranslation)
        if mistranslation is not None:
            results = [prover.unproved(Mistranslated(mistranslation.subject)) for prover in provers]
    free = (*options.unbounded, *options.for_any)
    merged = add_liveness(safety, results, model, free, are_goals=request.properties is not None)
    return dataclasses.replace(merged, seconds=time.perf_counter() - started)


def _decide_claims(
    request: LivenessRequest, options: ProofOptions, provers: Sequence[LivenessProver]
) -> list[LivenessResult]:
    invariants = _usable_invariants(request, options.lemmas)
    is_goal = request.properties is not None
    results = []
    for prover in provers:
        decider = LivenessDecider(prover, invariants, options.unbounded, options.for_any, options.lemma_time, is_goal)
        results.append(decider.decide())
    return results


def _usable_invariants(request: LivenessRequest, lemmas: Sequence[Property] | None) -> list[Property]:
    """Return the invariants and lemmas that a proof may try to use: all that are not left out and read no history."""
    model = request.build.model
    declared = [*model._meta.model_properties(), *(model._meta.model_lemmas() if lemmas is None else lemmas)]
    invariants = [prop for prop in dict.fromkeys(declared) if prop.kind == "invariant" and prop._is_provable]
    if request.properties == []:
        # No proof of invariants has checked these names.
        names = [prop.name for prop in invariants]
        for name in (name for name in request.without if name not in names):
            hint = did_you_mean(name, names) or f"choose from {', '.join(names)}"
            raise ParameterError(f"{type(model).__name__} has no lemma {name}", hint=hint)
    return [
        prop
        for prop in usable_hypotheses(request.build, invariants, ())
        if prop.name not in request.without and not (model._has_history and reads_history(type(model), prop.functions))
    ]


def _without_history(build: ModelBuild) -> ModelBuild:
    """Undo `with_history`. History can turn a stuttering step into one that counts for fairness."""
    cls = type(build.model)
    base = cls.__mro__[1]
    if vars(base).get("_class_with_history") is not cls:
        return build
    return ModelBuild(base(**build.model._meta.parameters_in_use), build.cache_dir, build.results)
