"""The Houdini loop with symbolic parameters: the order of its queries, and which of them are retried or skipped.

The loop itself, which drops unproved properties until the rest is inductive, is in `Prover`. It calls
`_dispatch_queries` for its queries (see `Query` for their kinds), and `_answer_beyond_uses` for the steps that do not
follow from the goal's `uses`, the lemmas that its author has listed. A query is only ever skipped as "unknown", or
answered from a subset of its hypotheses, so the shortcuts can lose a proof but not invent one.
"""

import dataclasses
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from quorate.analyses.prove.induction import ProofExplainer, Prover, SolverPool
from quorate.analyses.prove.parameterized.query_solver import MANY_HYPOTHESES, MAX_SECONDS, ParameterizedSolver
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.analyses.prove.small_instance import smaller_instances
from quorate.compiler.build import ModelBuild
from quorate.data.obligations import IncompleteUses
from quorate.data.reasons.unproved import DependsOnUnproved, OtherStepNotInductive, PossibleCti, StepLimitReached
from quorate.data.results import PropertyResult
from quorate.data.search_statistics import ProofNotice

SKIPPED_ANSWER = QueryAnswer("unknown", 0.0, why=OtherStepNotInductive())
LOST_LEMMA_ANSWER = QueryAnswer("unknown", 0.0, why=DependsOnUnproved())


class ParameterizedProver(Prover):
    """An induction prover for a model with symbolic parameters, such as the number of nodes."""

    def __init__(
        self,
        build: ModelBuild,
        solver: ParameterizedSolver,
        query_time: float,
        stopped: Callable[[], bool],
        report: Callable[[str], None],
        *,
        workers: int,
    ) -> None:
        super().__init__(build, solver.properties, query_time, stopped, report)
        self._workers = workers
        self._has_counterexample: Callable[[Query], bool] = lambda query: False
        self._has_failed_with_all = False
        """True if a step has failed even with all lemmas, and no retry has succeeded since."""
        self._needs_lost_lemma = False
        """True once a step has failed without a lost lemma. All later such steps are then assumed to need theirs."""
        self.false_lemmas: frozenset[str] = frozenset()
        """The names of the lemmas that a search has violated. The caller sets them."""

    def allow_retries(self, concrete: ModelBuild, free: Sequence[str]) -> None:
        """Retry queries at a higher limit, unless they have a counterexample at small values of the `free` sizes."""
        self.retried_kinds = {"first", "step", "no failure"}
        self._has_counterexample = lambda query: any(
            instance.counterexample(query) is not None
            for instance in smaller_instances(concrete, self.properties, free)
        )

    def _dispatch_queries(self, pool: SolverPool, queries: Sequence[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        """Answer queries in batches. Skip a goal's remaining queries once one of its steps is unproved."""
        failed_goals = set[int]()
        waiting = list(queries)
        while waiting:
            batch, waiting = waiting[: self._workers], waiting[self._workers :]
            weakened = [query for query in batch if self._has_lost_used_lemma(query)]
            intact = [query for query in batch if query not in weakened]
            answers = list(self._answer_weakened(pool, weakened))
            # The pool must be idle before a retry.
            for query, answer in list(self._answer_with_uses(pool, intact)):
                answers.append((query, self.retry_at_limit(query, answer, partial(self._answer_again, pool))))
            for query, answer in answers:
                if query.kind == "step" and answer.status != "yes":
                    failed_goals.add(query.goal)
                yield query, answer
            if failed_goals:
                yield from ((query, SKIPPED_ANSWER) for query in waiting if query.goal in failed_goals)
                waiting = [query for query in waiting if query.goal not in failed_goals]

    def _answer_again(self, pool: SolverPool, query: Query) -> QueryAnswer:
        """Answer a retry from the goal's `uses`, and then from all lemmas."""
        if self._has_counterexample(query):
            return QueryAnswer("unknown", 0.0, why=PossibleCti())
        self.log(ProofNotice(f"z3 gave up on {self.describe(query)}; trying a higher limit"))
        exact = self.restrict_to_uses(query)
        [(_, answer)] = pool.answers([exact], self.stopped)
        if answer.status != "yes" and exact.hypotheses != query.hypotheses:
            # With all lemmas, only E-matching has a chance. `is_exact` keeps the solver from trying a subset first.
            [(_, answer)] = pool.answers([dataclasses.replace(query, strategies=(True,), is_exact=True)], self.stopped)
        if answer.status == "yes":
            self._has_failed_with_all = False
        return answer

    def _answer_weakened(self, pool: SolverPool, queries: Sequence[Query]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Try steps with the rest of their `uses`, because the edit that broke a lemma may have made it unnecessary.

        A failure exhausts z3's strategies and weakens further lemmas, so the first one ends these attempts.
        """
        for query in queries:
            answer = LOST_LEMMA_ANSWER
            if not self._needs_lost_lemma:
                [(_, answer)] = pool.answers([self.restrict_to_uses(query)], self.stopped)
                self._needs_lost_lemma = answer.status != "yes" and not self.stopped()
            yield query, LOST_LEMMA_ANSWER if self._needs_lost_lemma else answer

    def _answer_beyond_uses(self, pool: SolverPool, queries: Sequence[Query]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Retry steps with the `uses` of their `uses`, and only then with all lemmas, which often swamp z3."""
        for query in queries:
            exact = self.restrict_to_uses(query)
            indirect = set[int]().union(*(self.uses[number] for number in exact.hypotheses)) - set(exact.hypotheses)
            spare = tuple(number for number in query.hypotheses if number in indirect)
            answer = QueryAnswer("unknown", 0.0, why=StepLimitReached())
            if spare:
                [(_, answer)] = pool.answers([dataclasses.replace(exact, spare=spare)], self.stopped)
            # Once a large proof is lost, the diagnosis explains its other steps sooner.
            is_lost = self._has_failed_with_all and len(query.hypotheses) > MANY_HYPOTHESES
            if answer.status != "yes" and not is_lost:
                if not self.stopped():
                    self.log(ProofNotice(f"{self.describe(query)} is not proved from its `uses`; trying all lemmas"))
                [(_, answer)] = pool.answers([query], self.stopped)
                self._has_failed_with_all |= answer.status != "yes"
            yield query, answer

    def incomplete_uses(self) -> Iterator[IncompleteUses]:
        """Yield the proved properties whose `uses` did not suffice."""
        for goal in sorted(self.proved_properties()):
            prop = self.properties[goal]
            needed = {number for action in self.actions for number in self._inductive_step_answer(goal, action).core}
            missing = sorted(needed - self.uses[goal] - {goal})
            if prop.uses is not None and missing:
                yield IncompleteUses(prop.name, prop.used_names, tuple(self.properties[n].name for n in missing))

    def _has_lost_used_lemma(self, query: Query) -> bool:
        """Return True for a step whose goal lists a lemma in `uses` that is false or has failed."""
        lost = self.false_lemmas | {gap.property for gap in self.gaps.values()}
        return query.kind == "step" and not lost.isdisjoint(self.properties[query.goal].used_names)

    def find_dead_actions(self, pool: SolverPool) -> list[int]:
        """Return the indices of the actions that are disabled in every state that satisfies the proved invariants."""
        proved = tuple(number for number in self.proved_properties() if self.properties[number].kind == "invariant")
        queries = [
            Query("idle", -1, action, proved, seconds=min(self.query_time, MAX_SECONDS) / 4) for action in self.actions
        ]
        answers = pool.answers(queries, self.stopped)
        return sorted(query.action for query, answer in answers if answer.status == "yes")

    def results_with_lemmas(
        self, goals: Sequence[int], further: Iterable[str]
    ) -> tuple[list[PropertyResult], list[PropertyResult]]:
        """Return the results of the proved `goals`, and those of the lemmas that they use or that `further` names."""
        explainer = ProofExplainer(self, ())
        used = {*further, *(name for goal in goals for name in self.lemmas_used(goal))}
        lemmas = [number for number in self.indices if self.properties[number].name in used and number not in goals]
        return [self.result(goal, explainer) for goal in goals], [self.result(lemma, explainer) for lemma in lemmas]

    def result(self, goal: int, explainer: ProofExplainer) -> PropertyResult:
        result = super().result(goal, explainer)
        assert result.proof is not None
        return dataclasses.replace(result, proof=dataclasses.replace(result.proof, for_any=True))
