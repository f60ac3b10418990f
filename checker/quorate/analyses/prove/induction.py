"""The Houdini loop for k-induction: find the largest mutually inductive set of properties, and diagnose the rest."""

import dataclasses
import functools
import itertools
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Protocol

from quorate.analyses.prove.cti import diagnose_cti, replay_trace
from quorate.analyses.prove.queries import FiniteSolver, Query, QueryAnswer, QuerySolver
from quorate.analyses.prove.reachability import ReachableSet
from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError, ParameterError
from quorate.data.reasons.parameterized import ConsecutionUnproved, InitiationUnproved, LemmaUnproved, ProofGap
from quorate.data.reasons.unproved import (
    BaseCaseFails,
    DependsOnUnproved,
    NoTimeLeft,
    NotInductive,
    OtherStepNotInductive,
    PossibleCti,
    QuerySkipped,
)
from quorate.data.results import PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Induction, Preservation, Proof, Proved, Verdict, Violated
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.initial_states import holds_in_initial_state

REPORT_SECONDS = 2.0
MAX_INITIAL = 100_000
RETRY_FACTOR = 5
"""The factor by which the query time, and with it z3's step limit, rises for a retry."""
PRESERVATION_STATUS = {"yes": "preserved", "no": "broken", "unknown": "unknown"}


class SolverPool(Protocol):
    """An executor for batches of solver queries."""

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Yield (query, answer) in completion order. Once `stopped` returns True, the remaining answers are unknown."""
        ...


class Prover:
    """A joint k-induction proof of several properties, which are identified by their index in `properties`."""

    def __init__(
        self,
        build: ModelBuild,
        properties: Sequence[Property],
        query_time: float,
        stopped: Callable[[], bool],
        log: Callable[[str], None],
        *,
        minimize_core: bool = True,
    ) -> None:
        self.minimize_core = minimize_core
        self.build, self.model, self.properties = build, build.model, list(properties)
        self.query_time, self.stopped, self.log = query_time, stopped, log
        self.action_names = [action.name for action in build.system(properties).actions]
        self.actions = range(len(self.action_names))
        self.indices = range(len(self.properties))
        self.trivial: set[int] = set()
        self.base_cases: dict[int, QueryAnswer] = {}
        self.step_cases: dict[tuple[int, int], QueryAnswer] = {}
        self.proved_k: dict[int, int] = {}
        self.gaps: dict[int, ProofGap] = {}
        """The obligation at which each property failed in the latest Houdini run, in order of failure."""
        self.seconds: dict[int, float] = dict.fromkeys(self.indices, 0.0)
        self.retried_kinds: set[str] = set()
        """The kinds of query that may still be retried at a higher limit."""
        self.on_failed_query: Callable[[], None] = lambda: None
        self._next_report = time.perf_counter() + REPORT_SECONDS
        numbers = {prop.name: number for number, prop in enumerate(self.properties)}
        self.uses = [{numbers[name] for name in prop.used_names if name in numbers} for prop in self.properties]

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Omit the callbacks and answers, because a spawned worker only calls `make_solver`."""
        return (self.build, self.properties, self.query_time, lambda: False, lambda line: None), {}

    @functools.cached_property
    def initial_states(self) -> list[State]:
        """The initial states, including those that a constraint drops. Raises ParameterError above `MAX_INITIAL`."""
        states = list(itertools.islice(iter_initial_states(self.model), MAX_INITIAL + 1))
        if len(states) > MAX_INITIAL:
            raise ParameterError(
                f"{type(self.model).__name__} has more than {MAX_INITIAL:,} initial states, too many to enumerate",
                hint="choose smaller parameters",
            )
        return states

    def make_solver(self) -> FiniteSolver:
        return FiniteSolver(self.build, self.properties, self.initial_states)

    def run(self, pool: SolverPool, goals: Iterable[int], max_k: int) -> None:
        """Try k-induction up to `max_k` until the goals are proved, checking other properties only as needed."""
        targets = set(goals)
        for k in range(1, max_k + 1):
            if k > 1:
                self.log(f"trying {k}-induction")
            self._run_houdini(pool, targets, k)
            if targets <= self.proved_properties():
                return

    def _run_houdini(self, pool: SolverPool, goals: set[int], k: int) -> None:
        """Drop non-inductive hypotheses until the rest support each other, and record those as proved at `k`."""
        proved = self.proved_properties()
        alive, checked = set(self.indices), set(proved)
        pending: dict[int, Sequence[int]] = dict.fromkeys(goals - proved, self.actions)
        self.gaps = {}
        while pending:
            for goal in sorted(self._check_base_cases(pool, set(pending) - checked, k)):
                why = self.base_cases[goal].why or BaseCaseFails()
                self.gaps[goal] = InitiationUnproved(self.properties[goal].name, why)
            alive -= set(self.gaps)
            checked |= set(pending)
            hypotheses = tuple(goal for goal in sorted(alive) if self.properties[goal].kind == "invariant")
            queries = [
                Query("step", goal, action, hypotheses, k)
                for goal, actions in pending.items()
                if goal in alive - self.trivial
                for action in actions
            ]
            lost = {query: self._lost_lemmas(query) for query in queries}
            for query, answer in self._run_queries(pool, queries):
                self.step_cases[query.goal, query.action] = answer
            self._record_failed_steps(lost)
            alive -= set(self.gaps)
            supported = (alive & checked) - proved - self.trivial
            pending = {}
            for goal in supported:
                stale = [a for a in self.actions if not alive.issuperset(self.step_cases[goal, a].core)]
                if stale:
                    pending[goal] = stale
                for core in (self.step_cases[goal, a].core for a in self.actions):
                    pending |= dict.fromkeys(set(core) - checked, self.actions)
        self.proved_k |= {goal: 1 if goal in self.trivial else k for goal in (alive & checked) - proved}

    def _lost_lemmas(self, query: Query) -> tuple[str, ...]:
        """Return the failed lemmas that the step's previous proof relied on, or that its goal lists in `uses`."""
        core = self._inductive_step_answer(query.goal, query.action).core
        declared = self.properties[query.goal].used_names
        return tuple(gap.property for index, gap in self.gaps.items() if index in core or gap.property in declared)

    def _record_failed_steps(self, lost: Mapping[Query, tuple[str, ...]]) -> None:
        """Record a gap for each goal with a failed step. `lost` has the queries of one round and their lost lemmas."""

        def priority(query: Query) -> tuple[bool, bool, bool, int, int]:
            answer = self.step_cases[query.goal, query.action]
            is_skipped = isinstance(answer.why, OtherStepNotInductive)
            return is_skipped, bool(lost[query]), answer.status != "no", query.goal, self._cti_size(answer)

        for query in sorted(lost, key=priority):
            answer = self.step_cases[query.goal, query.action]
            if answer.status == "yes" or query.goal in self.gaps:
                continue
            name, action = self.properties[query.goal].name, self.action_names[query.action]
            if lost[query] and not isinstance(answer.why, NoTimeLeft):
                self.gaps[query.goal] = LemmaUnproved(name, action, lost[query])
            else:
                self.gaps[query.goal] = ConsecutionUnproved(name, action, answer.why or NotInductive(action))

    def gaps_of(self, goals: Iterable[int]) -> tuple[ProofGap, ...]:
        """Return the failed obligations of the latest run in order of failure, or none if all `goals` are proved."""
        return () if set(goals) <= self.proved_properties() else tuple(self.gaps.values())

    def _check_base_cases(self, pool: SolverPool, goals: set[int], k: int) -> set[int]:
        """Return the goals not shown to hold in the first `k` states, and record the trivially true ones."""
        for query, answer in self._run_queries(pool, [Query("trivial", goal) for goal in goals - set(self.base_cases)]):
            if answer.status == "yes":
                self.trivial.add(query.goal)
        for query, answer in self._run_queries(pool, [Query("first", goal, k=k) for goal in goals]):
            self.base_cases[query.goal] = answer
        return {goal for goal in goals if self.base_cases[goal].status != "yes"}

    def _run_queries(self, pool: SolverPool, queries: Iterable[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        timed = [
            Query(q.kind, q.goal, q.action, q.hypotheses, q.k, self.query_time, self.minimize_core) for q in queries
        ]
        for count, (query, answer) in enumerate(self._dispatch_queries(pool, timed), 1):
            self.seconds[query.goal] += answer.seconds
            if time.perf_counter() > self._next_report:
                self._next_report = time.perf_counter() + REPORT_SECONDS
                self.log(f"obligation {count:,} of {len(timed):,} in this round: {self.describe(query)}")
            yield query, answer

    def describe(self, query: Query) -> str:
        name = self.properties[query.goal].name
        return f"{name} after {self.action_names[query.action]}" if query.kind == "step" else name

    def _dispatch_queries(self, pool: SolverPool, queries: Sequence[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        return self._answer_with_uses(pool, queries)

    def _answer_with_uses(self, pool: SolverPool, queries: Sequence[Query]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Answer each query from the hypotheses that its goal declares in `uses`, and failing that from all of them."""
        originals = {self.restrict_to_uses(query): query for query in queries}
        spent: dict[Query, float] = {}
        for query, answer in pool.answers(list(originals), self.stopped):
            if answer.status != "yes" and query.kind != "trivial":
                self.on_failed_query()
            if query.is_exact and answer.status != "yes":
                spent[originals[query]] = answer.seconds
            else:
                yield originals[query], answer
        for query, answer in self._answer_beyond_uses(pool, list(spent)):
            yield query, dataclasses.replace(answer, seconds=answer.seconds + spent[query])

    def _answer_beyond_uses(self, pool: SolverPool, queries: Sequence[Query]) -> Iterator[tuple[Query, QueryAnswer]]:
        return pool.answers(queries, self.stopped)

    def retry_at_limit(self, query: Query, answer: QueryAnswer, ask: Callable[[Query], QueryAnswer]) -> QueryAnswer:
        """Return `answer`, or if z3 gave up at its limit, a better one that `ask` gives at a higher limit.

        A retry that fails is slow, and the proof is then lost or weakened anyway, so it is the last of its kind.
        """
        if not answer.is_at_limit or query.kind not in self.retried_kinds or self.stopped():
            return answer
        retry = ask(dataclasses.replace(query, seconds=query.seconds * RETRY_FACTOR, is_retry=True))
        if retry.status != "yes":
            self.retried_kinds.remove(query.kind)
        has_fewer_sites = bool(retry.sites) and set(retry.sites) < set(answer.sites)
        is_better = retry.status == "yes" or has_fewer_sites or isinstance(retry.why, PossibleCti)
        return dataclasses.replace(retry if is_better else answer, seconds=answer.seconds + retry.seconds)

    def restrict_to_uses(self, query: Query) -> Query:
        """Keep only the goal and its `uses` as hypotheses. None is added, so a dropped lemma is never assumed."""
        goal = self.properties[query.goal]
        if query.kind != "step" or goal.uses is None:
            return query
        used = tuple(n for n in query.hypotheses if n == query.goal or n in self.uses[query.goal])
        return dataclasses.replace(query, hypotheses=used, is_exact=True)

    def proved_properties(self) -> set[int]:
        return set(self.proved_k)

    def lemmas_used(self, goal: int) -> tuple[str, ...]:
        """Return the names of the other properties that the proof of `goal` depends on, directly or transitively."""
        used: set[int] = set()
        todo = [goal]
        while todo:
            current = todo.pop()
            needed = {
                n for a in self.actions if (current, a) in self.step_cases for n in self.step_cases[current, a].core
            }
            todo += needed - used
            used |= needed
        return tuple(self.properties[index].name for index in sorted(used - {goal}))

    def proof_of(self, goal: int) -> Proof:
        """Return the proof of one property, without checking whether its CTI is reachable."""
        return self._proof_and_verdict(goal, ProofExplainer(self, ()))[0]

    def result(self, goal: int, explainer: ProofExplainer) -> PropertyResult:
        prop = self.properties[goal]
        proof, verdict = self._proof_and_verdict(goal, explainer)
        return PropertyResult(prop.name, prop.kind, verdict, prop.doc, proof=proof)

    def _proof_and_verdict(self, goal: int, explainer: ProofExplainer) -> tuple[Proof, Verdict]:
        seconds, base = self.seconds[goal], self.base_cases[goal]
        if goal in self.proved_k:
            status = "trivial" if goal in self.trivial else "inductive"
            lemmas = self.lemmas_used(goal)
            return Proof(status, self.proved_k[goal], seconds, lemmas, actions=self._per_action(goal)), Proved(lemmas)
        if base.status == "no":
            trace = explainer.base_case_trace(goal, base)
            return Proof("violated", len(base.states), seconds, why=BaseCaseFails()), Violated(trace)
        if base.why is not None:
            return Proof("unknown", 1, seconds, why=base.why), Inconclusive(base.why)
        actions = self._per_action(goal)
        broken = [a for a in self.actions if self._inductive_step_answer(goal, a).status == "no"]
        if broken:
            action = min(broken, key=lambda a: self._cti_size(self.step_cases[goal, a]))
            cti = explainer.explain_cti(goal, action, self.step_cases[goal, action])
            if cti.reachable is not None:
                # Even if this CTI is unreachable, the invariant may be violated elsewhere; then no lemma can help.
                violation = explainer.violation_trace(goal)
                if violation is not None:
                    return Proof("violated", 1, seconds, cti=cti, actions=actions), Violated(violation)
            k = len(cti.trace.steps) - 1
            proof = Proof("not inductive", k, seconds, cti=cti, actions=actions)
            return proof, Inconclusive(NotInductive(cti.action))
        reason = next((entry.why for entry in actions if entry.why is not None), DependsOnUnproved())
        return Proof("unknown", 1, seconds, actions=actions, why=reason), Inconclusive(reason)

    def _inductive_step_answer(self, goal: int, action: int) -> QueryAnswer:
        return self.step_cases.get((goal, action), QueryAnswer("unknown", 0.0, why=QuerySkipped()))

    @staticmethod
    def _cti_size(answer: QueryAnswer) -> int:
        """Measure a CTI by the printed length of its first state, so that the smallest one can be shown."""
        return len(str(answer.states[:1]))

    def _per_action(self, goal: int) -> tuple[Preservation, ...]:
        if not any((goal, action) in self.step_cases for action in self.actions):
            return ()
        results = []
        for action in self.actions:
            answer = self._inductive_step_answer(goal, action)
            name = self.action_names[action]
            results.append(Preservation(name, PRESERVATION_STATUS[answer.status], answer.seconds, answer.why))
        return tuple(results)


@dataclasses.dataclass(frozen=True)
class FailedProof:
    """A finished induction that did not prove all `goals`, with a factory for a solver of its queries.

    `gaps` are the prover's at the end of that induction; it may have proved further lemmas since.
    """

    prover: Prover
    make_solver: Callable[[], QuerySolver]
    goals: Sequence[int]
    gaps: Mapping[int, ProofGap]

    @property
    def has_failed_lemma(self) -> bool:
        """True if a lemma failed, or a property that another proof relied on."""
        return any(number not in self.goals or isinstance(gap, LemmaUnproved) for number, gap in self.gaps.items())


class ProofExplainer:
    """A converter from solver counterexamples to traces. It looks up CTIs among the `reachable` states, if given."""

    def __init__(self, prover: Prover, others: Sequence[Property], reachable: ReachableSet | None = None) -> None:
        self.prover, self.others, self.reachable = prover, others, reachable

    def base_case_trace(self, goal: int, answer: QueryAnswer) -> Trace:
        """Return the trace of a violation within the first k states."""
        model = self.prover.model
        if model._interpreter.state_from_data(dict(answer.states[0])) not in model._interpreter.initial_states():
            raise InternalError(
                "z3's trace starts in a state that is not initial in native Python", hint=BUG_REPORT_HINT
            )
        return replay_trace(model, self.prover.properties[goal], None, answer.states)

    def explain_cti(self, goal: int, action: int, answer: QueryAnswer) -> Induction:
        """Replay the CTI of a failed inductive step, and look it up among the reachable states."""
        prover, name = self.prover, self.prover.action_names[action]
        model, prop = prover.model, prover.properties[goal]
        trace = replay_trace(model, prop, name, answer.states)
        proved = {prover.properties[index] for index in prover.proved_properties()}
        unassumed = [other for other in dict.fromkeys(self.others) if other not in proved and other != prop]
        unassumed = [other for other in unassumed if other.kind == "invariant"]
        return diagnose_cti(model, prop, name, trace, self.reachable, unassumed)

    def violation_trace(self, goal: int) -> Trace | None:
        """Return a shortest trace to a violation of `goal`, if the explicit search finds one."""
        return None if self.reachable is None else self.reachable.violation_trace(self.prover.properties[goal].name)


def constrained_initial_states(model: Model) -> Iterator[State]:
    """Lazily yield the initial states that satisfy the model's constraints."""
    for state in iter_initial_states(model):
        if all(holds_in_initial_state(model, constraint, state) for constraint in model._meta.constraints()):
            yield state
