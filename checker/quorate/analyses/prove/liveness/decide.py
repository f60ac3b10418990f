"""The verdict on one liveness claim: a proof in the widest possible scope, a counterexample, or why it has neither."""

import dataclasses
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.analyses.prove.lemmas.work_budget import BudgetExhausted, WorkBudget
from quorate.analyses.prove.liveness.attempt import LivenessProver
from quorate.analyses.prove.liveness.instance_search import SearchEffort, search_instances
from quorate.analyses.prove.liveness.result import LivenessResult
from quorate.analyses.prove.liveness.stuck_states import StuckStateFinder
from quorate.analyses.prove.parameterized.parametric_model import generalizable_parameters, node_count_parameters
from quorate.analyses.prove.parameterized.small_instance_check import MAX_INSTANCE_STATES, MAX_INSTANCES
from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError, LoadError
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.reasons.liveness import (
    DoesNotSettle,
    LemmaNotUsed,
    LivenessBudgetExhausted,
    MayStopShort,
    OutsideLivenessRule,
    PremiseNotUsed,
)
from quorate.data.reasons.unproved import NoTimeLeft
from quorate.data.results import FoundLemma
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Proof, Proved, Violated
from quorate.host.deadline import DeadlineExceeded
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.properties.base import Property
from quorate.search.liveness.lossy_model import NoLossyModel, lossy_build, under_loss
from quorate.smt.values import CannotEncode

THOROUGH_SEARCH = SearchEffort(MAX_INSTANCES, MAX_INSTANCE_STATES)
"""The search for a lasso after a goal's proof has failed, or for what its successful proof has left open."""
CROSS_CHECK = SearchEffort(3, 20_000)
"""The search after a goal is proved."""
GLANCE = SearchEffort(0, 20_000)
"""The search for a property that is not a goal."""


@dataclass(frozen=True)
class LivenessDecider:
    """The strategy for one claim. A proof must cover all values of the `required` parameters, and should cover those
    of the `optional` ones. Only a goal gets long searches, and lemma inference with a budget of `lemma_time`."""

    prover: LivenessProver
    invariants: Sequence[Property]
    required: Sequence[str]
    optional: Sequence[str]
    lemma_time: float
    is_goal: bool

    def decide(self) -> LivenessResult:
        result = self._decide_in_time()
        # A proof without fairness is one of safety, which an implicit loss does not concern.
        is_open = result.property.fairness or isinstance(result.property.verdict, Inconclusive)
        if is_open and implicitly_lossy_networks(self.prover.build.model):
            return self._decide_under_loss(result)
        return result

    def _decide_under_loss(self, lossless: LivenessResult) -> LivenessResult:
        """Search for a run that needs a loss, and then repeat a successful proof for the model that loses messages.

        The proof does not replace the one without losses, because its handlers are fairer than declared.
        """
        build, claim = self.prover.build, self.prover.claim
        try:
            lossy = lossy_build(build, [instance.prop for instance in claim.instances(build.model)])
        except NoLossyModel as obstacle:
            return LivenessResult(obstacle.undecided(lossless.property)) if _is_proved(lossless) else lossless
        decider = dataclasses.replace(self, prover=dataclasses.replace(self.prover, build=lossy))
        if _is_proved(lossless):
            second = decider._decide_in_time()
            if _is_proved(second):
                return _proved_twice(build, lossless, second)
            return dataclasses.replace(second, property=under_loss(build, lossless.property, second.property))
        with suppress(DeadlineExceeded, KeyboardInterrupt):
            if (trace := decider._find_counterexample((*self.required, *self.optional))) is not None:
                return LivenessResult(under_loss(build, lossless.property, self._violated(trace).property))
        return lossless

    def _decide_in_time(self) -> LivenessResult:
        try:
            return self._decide()
        except BudgetExhausted:
            return self.prover.unproved(LivenessBudgetExhausted())
        except DeadlineExceeded:
            return self.prover.unproved(NoTimeLeft())
        except KeyboardInterrupt:
            return self.prover.unproved(Interrupted())

    def _decide(self) -> LivenessResult:
        free = tuple(dict.fromkeys([*self.required, *self.optional]))
        self.prover.log(f"proving {self.prover.claim.name}")
        general = self.prover.prove(self.invariants, free)
        if _is_proved(general):
            return self._confirm(general, free)
        if not self.is_goal and isinstance(_why(general), OutsideLivenessRule):
            return general
        # The reason for the first failure tells the user more than that the rest ran out of budget or time.
        with suppress(BudgetExhausted, DeadlineExceeded):
            if (counterexample := self._find_counterexample(free)) is not None:
                return self._violated(counterexample)
            for scope in dict.fromkeys([free, tuple(self.required)]):
                result = general if scope == free else self.prover.prove(self.invariants, scope)
                if isinstance(_why(result), MayStopShort) and self.is_goal and self.lemma_time > 0:
                    result = self._infer_lemmas(result, scope) or result
                if _is_proved(result):
                    return self._confirm(result, scope)
            if isinstance(_why(general), MayStopShort | DoesNotSettle) and self.is_goal:
                explanation = dataclasses.replace(general.explanation, stuck=self._stuck_state(general))
                return dataclasses.replace(general, explanation=explanation)
        return general

    # -- searches

    def _confirm(self, result: LivenessResult, free: Sequence[str]) -> LivenessResult:
        """Search instances in the scope of a proof. Raises InternalError if one has a lasso."""
        prover = self.prover
        efforts = [CROSS_CHECK, THOROUGH_SEARCH] if self.is_goal else [GLANCE]
        for effort in efforts:
            findings = search_instances(prover.build, prover.claim, free, effort, prover.budget.deadline)
            if (trace := findings.counterexample) is not None:
                if trace.fault is not None:
                    return self._violated(trace)
                message = f"z3 proved {prover.claim.name}, but {trace.model} violates it with {dict(trace.parameters)}"
                raise InternalError(message, hint=BUG_REPORT_HINT)
            if findings.vacuous is None and not result.possible_failures:
                break
        if findings.vacuous is None:
            # An instance that was not searched may exercise the property, so the proof keeps its verdict and its claim.
            explanation = dataclasses.replace(result.explanation, vacuous=findings.cannot_fail)
            return dataclasses.replace(result, explanation=explanation)
        proof = Proof("skipped")
        outcome = dataclasses.replace(result.property, verdict=findings.vacuous, proof=proof, fairness=())
        return LivenessResult(outcome)

    def _find_counterexample(self, free: Sequence[str]) -> Trace | None:
        prover, model = self.prover, self.prover.build.model
        # Vary only named node counts and bounds unless more is required: other parameters may be related, as quorum
        # sizes are, and Node(2) may mean exactly two.
        fixed = ({*generalizable_parameters(model)} - {*node_count_parameters(model)}) | {*model._meta.node_counts()}
        varied = [name for name in free if name in self.required or name not in fixed]
        prover.log(f"searching for a counterexample to {prover.claim.name}")
        effort = THOROUGH_SEARCH if self.is_goal else GLANCE
        return search_instances(prover.build, prover.claim, varied, effort, prover.budget.deadline).counterexample

    def _violated(self, trace: Trace) -> LivenessResult:
        outcome = self.prover.unproved(MayStopShort()).property
        violated = dataclasses.replace(outcome, verdict=Violated(trace), proof=Proof("violated"))
        return LivenessResult(violated)

    # -- stuck states

    def _infer_lemmas(self, failed: LivenessResult, free: Sequence[str]) -> LivenessResult | None:
        """Return a proof with inferred lemmas, or None."""
        # Imported lazily because inference has dependencies that a plain proof does not need.
        from quorate.analyses.prove.liveness.inference import infer_progress_lemmas

        budget = WorkBudget(self.lemma_time, self.prover.budget.deadline)
        prover = dataclasses.replace(self.prover, budget=budget)
        proposals = infer_progress_lemmas(
            prover.build, prover.claim, self.invariants, budget, prover.log, assumes_premise=_assumes_premise(failed)
        )
        tried: set[tuple[FoundLemma, ...]] = {()}
        with suppress(BudgetExhausted, LoadError, CannotEncode):
            for found in proposals:
                if found in tried:
                    continue
                tried.add(found)
                result = prover.prove([*self.invariants, *load_lemmas(prover.build.model, found)], free)
                if _is_proved(result):
                    used = {lemma.name for lemma in result.lemmas}
                    return dataclasses.replace(result, found=tuple(lemma for lemma in found if lemma.name in used))
        return None

    def _stuck_state(self, failed: LivenessResult) -> Trace | None:
        prover = self.prover
        unproved = {obstacle.name for obstacle in failed.explanation.obstacles if isinstance(obstacle, LemmaNotUsed)}
        with suppress(LoadError, CannotEncode):
            finder = StuckStateFinder(
                prover.build, prover.claim, prover.budget, assumes_premise=_assumes_premise(failed)
            )
            state = finder.find([prop for prop in self.invariants if prop.name not in unproved])
            return None if state is None else finder.explain(state)
        return None


def _proved_twice(build: ModelBuild, lossless: LivenessResult, lossy: LivenessResult) -> LivenessResult:
    """Return the proof with the narrower scope, and the fairness that either needs."""

    def free_parameters(result: LivenessResult) -> int:
        assert result.property.proof is not None
        return len(result.property.proof.scope.free)

    narrower = min(lossy, lossless, key=free_parameters)
    assert narrower.property.proof is not None
    fairness = under_loss(build, lossless.property, lossy.property).fairness
    proof = dataclasses.replace(narrower.property.proof, fairness=fairness)
    return dataclasses.replace(
        narrower,
        property=dataclasses.replace(narrower.property, proof=proof, fairness=fairness),
        possible_failures=tuple(dict.fromkeys((*lossless.possible_failures, *lossy.possible_failures))),
    )


def _is_proved(result: LivenessResult) -> bool:
    return isinstance(result.property.verdict, Proved)


def _why(result: LivenessResult) -> object:
    verdict = result.property.verdict
    return verdict.why if isinstance(verdict, Inconclusive) else None


def _assumes_premise(result: LivenessResult) -> bool:
    return not any(isinstance(obstacle, PremiseNotUsed) for obstacle in result.explanation.obstacles)
