"""The completion of a proof that the model's own lemmas leave open.

One work budget covers all its stages: the search for parameter values at which a goal is false, lemma inference for the
goals, and lemma inference for uses of None.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import islice

from quorate.analyses.prove.attempts import ProofAttempt
from quorate.analyses.prove.goals import GoalSelection
from quorate.analyses.prove.lemma_test import find_false_lemmas
from quorate.analyses.prove.lemmas.inference import LemmaInference
from quorate.analyses.prove.lemmas.not_none import not_none_lemmas
from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.other_values import OtherValues, assumption_source
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters, protocol_settings
from quorate.analyses.prove.session import ProofSession
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_digest import system_digest
from quorate.data.errors import LoadError
from quorate.data.next_steps import ASSUMPTION_NAME, FalseElsewhere, MissingLemma
from quorate.data.obligations import Diagnosis, EarlyCounterexample, Finding
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.parameterized import InferenceFailure
from quorate.data.reasons.vacuous import NoInitialState
from quorate.data.results import FoundLemma
from quorate.data.verdict import Proved, Vacuous, Violated
from quorate.host.cache import CacheEntry
from quorate.host.question import UndescribableError
from quorate.language.model import derive_model
from quorate.language.properties.base import Property
from quorate.smt.cache_key import solver_cache_entry
from quorate.smt.query_files import saving_queries

MAX_ASSUMPTIONS = 3
"""The most assumptions under which the proof is repeated."""


class ProofCompletion:
    """The `best` attempt so far, the `selection` with its inferred lemmas, and what is known about the rest."""

    def __init__(self, session: ProofSession, build: ModelBuild, selection: GoalSelection, best: ProofAttempt) -> None:
        self.session = session
        self.build = build
        self.options = options = session.options
        self.selection = selection
        self.best = best
        self.optional = tuple(options.for_any)
        """The parameters that the proof still tries to generalize, although it need not."""
        self.budget = WorkBudget(options.lemma_time, session.deadline, options.stall_time)
        self.why_no_lemmas: InferenceFailure | None = None
        self.missing_lemma: MissingLemma | None = None
        self.false_elsewhere: FalseElsewhere | None = None
        self._other_values: OtherValues | None = None

    def run(self, *, has_false_lemma: bool) -> None:
        # Inference needs reachable states as samples.
        if self.best.verdict == Vacuous(NoInitialState()):
            return
        self._narrow_scope()
        if self._may_infer() and not (has_false_lemma and self._earlier_failure().read() is not None):
            if not has_false_lemma:
                self._announce_counterexample()
            self._infer_for_goals()
        if isinstance(self.best.verdict, Proved):
            self._rule_out_none()

    def with_findings(self, result: ProofResult) -> ProofResult:
        """Add the fields that explain an incomplete proof."""
        return replace(
            result,
            why_no_lemmas=self.why_no_lemmas,
            missing_lemma=self.missing_lemma,
            false_elsewhere=self.false_elsewhere,
        )

    def _open_goals(self) -> list[Property]:
        """Return the goals without a parameterized proof or, if none is possible, without any proof."""
        general = self.best.general
        proved = {result.name for result in general.goals}
        if not general.parameters or general.is_out_of_reach:
            proved = {name for name, result in self.best.goal_results.items() if isinstance(result.verdict, Proved)}
        return [prop for prop in self.session.goals if prop.name not in proved]

    def _attempt(self) -> ProofAttempt:
        return self.session.attempt_proof(self.build, self.optional)

    # -- other parameter values

    def _narrow_scope(self) -> None:
        """If a goal is false for other timeouts or quorum sizes, generalize only the remaining parameters."""
        # The instances of a model whose lemmas have `uses` take too long to compile.
        is_large = any(prop.uses is not None for prop in self.session.candidates)
        proved = {result.name for result in self.best.general.goals}
        names = [prop.name for prop in self.session.goals if prop.name not in proved]
        if not names or is_large or self.best.general.is_out_of_reach:
            return
        free = [name for name in self.optional if name not in self.options.unbounded]
        free += [name for name in self.options.unbounded if name in node_count_parameters(self.build.model)]
        others = OtherValues(self.build, names, free, self.session.spaces, self.budget)
        self._other_values = others
        if isinstance(self.best.verdict, Violated):
            self.false_elsewhere = others.explain(self.best.verdict.trace)
            return
        self.false_elsewhere = others.find_violation()
        if self.false_elsewhere is not None:
            self.optional = tuple(name for name in self.optional if name not in protocol_settings(self.build.model))
            self.best = self._attempt()
        elif others.settings:
            self.session.record_if_cut_short("the search at other parameter values")

    def with_assumption(self, prove: Callable[[ModelBuild, ProofOptions], ProofResult]) -> FalseElsewhere:
        """Return `false_elsewhere`, if possible with an `Assume` under which `prove` covers all parameter values.

        Searches of nearby instances only select the candidates, because a violation may need more distant values.
        """
        finding, others = self.false_elsewhere, self._other_values
        assert finding is not None
        assert others is not None
        model = self.build.model
        seconds = max(0.0, self.budget.remaining) / MAX_ASSUMPTIONS
        options = replace(self.options, lemma_time=seconds, diagnosis_time=0.0, suggests_assumption=False)
        options = replace(options, on_progress=lambda line: None)
        for assumption, confirmations in islice(others.plausible_assumptions(finding), MAX_ASSUMPTIONS):
            assuming = derive_model(type(model), {ASSUMPTION_NAME: assumption})(**model._meta.parameters_in_use)
            with saving_queries(None):
                result = prove(ModelBuild(assuming, self.build.cache_dir), options)
            if result and not result.tried and set(others.given) <= set(result.scope.names):
                source = assumption_source(assumption, type(model))
                return replace(finding, assumption=source, confirmations=confirmations)
        return finding

    # -- lemmas

    def _may_infer(self) -> bool:
        attempt, required = self.best, self.options.unbounded
        general = attempt.general
        if general.mistranslation is not None and (required or general.mistranslation.is_shared):
            return False
        # No lemma leads to a required parameterized proof if a construct cannot be encoded.
        if required and general.unsupported:
            return False
        is_violated = any(isinstance(result.verdict, Violated) for result in attempt.goal_results.values())
        # Lemmas with `uses` are tuned to each other, and inference cannot stand in for one that is false.
        tuned = {prop.name for prop in self.session.candidates if prop.uses is not None}
        is_broken = any(
            item.finding is Finding.FALSE and item.property in tuned for item in attempt.diagnosis.obligations
        )
        if not self._open_goals() or is_violated or is_broken:
            return False
        return not self.session.record_if_cut_short("lemma inference")

    def _announce_counterexample(self) -> None:
        """Report where the written lemmas fail. Without any, a failure before inference is expected."""
        if not (self.options.lemmas or self.build.model._meta.model_lemmas()):
            return
        # A diagnosed obligation is the cause of the goals' own counterexamples.
        traces = [item.trace for item in self.best.diagnosis.obligations if item.trace is not None]
        proofs = [result.proof for result in self.best.goal_results.values()]
        traces += [proof.cti.trace for proof in proofs if proof is not None and proof.cti is not None]
        if traces:
            trace = traces[0]
            kind = "counterexample to induction" if trace.kind == "induction" else "counterexample"
            text = f"not proved yet: {trace.property} has a {kind}"
            self.options.on_progress(EarlyCounterexample.of(text, trace, precedes_inference=True))

    def _earlier_failure(self) -> CacheEntry:
        """Return the entry that exists if inference has failed with these hypotheses.

        A user who then adds a false lemma gets its counterexample without waiting for the same failure.
        """
        try:
            code = system_digest(self.build.system(self.session.candidates)).digest
        except LoadError, UndescribableError:
            return CacheEntry(None)
        options = self.options
        question = (
            code,
            self.build.model._meta.parameter_values,
            options.unbounded,
            self.optional,
            options.lemma_time,
            options.stall_time,
        )
        return solver_cache_entry(self.build.cache_dir, "inference", *question)

    def _infer(self, goals: Sequence[Property]) -> LemmaInference:
        general = self.best.general
        free = dict.fromkeys([*general.parameters, *node_count_parameters(self.build.model)])
        others = [prop for prop in self.session.candidates if prop not in goals and prop.kind == "invariant"]
        parameters = () if general.is_out_of_reach else tuple(free)
        inference = LemmaInference(
            self.build, goals, others, parameters, self.session.spaces, self.budget, self.options.on_progress
        )
        # The lemmas that inference finds are proved afterwards, so its guesses are no part of the proof.
        with saving_queries(None):
            inference.run()
        if inference.failure is not None:
            self.session.record_if_cut_short("lemma inference")
        return inference

    def _retry_with(self, lemmas: Sequence[Property], sources: Sequence[FoundLemma]) -> ProofAttempt:
        self.session.candidates = [*self.session.candidates, *lemmas]
        self.session.has_inferred_lemmas = True
        self.selection = replace(self.selection, inferred=(*self.selection.inferred, *sources))
        return self._attempt()

    def _infer_for_goals(self) -> None:
        failure_record = self._earlier_failure()
        first = self.best
        inference = self._infer(self._open_goals())
        self.why_no_lemmas = inference.failure
        if inference.lemmas:
            retry = self._retry_with(inference.lemmas, inference.rendered)
            # More hypotheses can make z3 time out on goals that it proved before, so keep the better attempt.
            # Of two equal attempts, a diagnosed one has more to say.
            better = max(retry, first, key=lambda attempt: (attempt.ranking_key, attempt.diagnosis != Diagnosis()))
            # A mistranslation withdraws the proofs of the first attempt too.
            self.best = better if self.session.mistranslation is None else retry
        if not self._open_goals():
            self.why_no_lemmas = None
        elif not isinstance(self.best.verdict, Violated):
            with saving_queries(None):
                self.missing_lemma = inference.explain()
            if self.best.ranking_key == first.ranking_key and not self.session.deadline.is_over():
                failure_record.write(b"failed")

    def _rule_out_none(self) -> None:
        """Try to prove that the values which a step may find to be None are present."""
        failures = self.best.assumptions.failures
        if self.budget.remaining <= 0 or all(failure.kind != "none" for failure in failures):
            return
        sources = not_none_lemmas(self.build, failures, {prop.name for prop in self.session.candidates})
        guesses = {lemma: source for source in sources for lemma in self._compiled(source)}
        false_lemmas = find_false_lemmas(self.build, list(guesses), self.session.exploration_deadline())
        false = {item.property for item in false_lemmas}
        guesses = {lemma: source for lemma, source in guesses.items() if lemma.name not in false}
        if not guesses:
            return
        inference = self._infer(list(guesses))
        retry = self._retry_with([*guesses, *inference.lemmas], [*guesses.values(), *inference.rendered])
        is_better = len(retry.assumptions.failures) < len(failures) and retry.ranking_key >= self.best.ranking_key
        is_as_general = set(retry.general.parameters) >= set(self.best.general.parameters)
        if (is_better and is_as_general) or self.session.mistranslation is not None:
            self.best = retry

    def _compiled(self, source: FoundLemma) -> list[Property]:
        """Return the guessed lemma, or nothing if it does not compile outside its action."""
        try:
            lemmas = load_lemmas(self.build.model, [source])
            self.build.system(lemmas)
        except LoadError:
            return []
        return lemmas
