"""Induction over the steps: which invariants support each other, and what is said of those that do not."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Protocol

from quorate.analyses.prove.cti import explained, replayed
from quorate.analyses.prove.queries import Asker, Query, QueryAnswer
from quorate.analyses.prove.reachability import Reachable
from quorate.compiler.build import Build
from quorate.data.errors import REPORT, InternalError, ParameterError
from quorate.data.reasons.unproved import FalseNearStart, NotAsked, NotInductive, RestsOnUnproved
from quorate.data.results import PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Induction, Preservation, Proof, Proved, Verdict, Violated
from quorate.language.model import Model, each_initial_state
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.initial_states import satisfies_initially

MOST_INITIAL = 100_000
STATUS = {"yes": "preserved", "no": "broken", "unknown": "unknown"}


class Pool(Protocol):
    """Whatever answers queries."""

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """The answers in the order in which they come; once `stopped`, the rest is unknown."""
        ...


class Prover:
    """The state of a proof of several properties, known by their numbers."""

    def __init__(
        self,
        build: Build,
        properties: Sequence[Property],
        query_time: float,
        stopped: Callable[[], bool],
        told: Callable[[str], None],
        *,
        spare: bool = True,
    ) -> None:
        self.spare = spare
        self.build, self.model, self.properties = build, build.model, list(properties)
        self.query_time, self.stopped, self.told = query_time, stopped, told
        self.names = [action.name for action in build.system(properties).actions]
        self.actions = range(len(self.names))
        self.numbers = range(len(self.properties))
        self.trivial: set[int] = set()
        self.first: dict[int, QueryAnswer] = {}
        self.steps: dict[tuple[int, int], QueryAnswer] = {}
        self.k: dict[int, int] = {}
        self.seconds: dict[int, float] = dict.fromkeys(self.numbers, 0.0)

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """A spawned worker only calls `asker`, so it needs neither the callbacks nor the answers so far."""
        return (self.build, self.properties, self.query_time, lambda: False, lambda line: None), {}

    @functools.cached_property
    def initial(self) -> list[State]:
        """The initial states that no constraint drops."""
        return _initial_states(self.model)

    def asker(self) -> Asker:
        """What a worker process answers with."""
        return Asker(self.build, self.properties, self.initial)

    # -- the proof

    def run(self, pool: Pool, goals: Iterable[int], most: int) -> None:
        """Ask until the goals are proved, or cannot be with hypotheses about `most` states. Of the other properties,
        only those are asked about that a proof rests on."""
        wanted = set(goals)
        for k in range(1, most + 1):
            if k > 1:
                self.told(f"hypotheses about {k} states")
            self._induce(pool, wanted, k)
            if wanted <= self.proved():
                return

    def _induce(self, pool: Pool, goals: set[int], k: int) -> None:
        """The greatest set of properties that support the goals and each other."""
        done = self.proved()
        standing, looked_at = set(self.numbers), set(done)
        asked: dict[int, Sequence[int]] = dict.fromkeys(goals - done, self.actions)
        while asked:
            standing -= self._untrue_at_first(pool, set(asked) - looked_at, k)
            looked_at |= set(asked)
            hypotheses = tuple(goal for goal in sorted(standing) if self.properties[goal].kind == "invariant")
            queries = [
                Query("step", goal, action, hypotheses, k)
                for goal, actions in asked.items()
                if goal in standing - self.trivial
                for action in actions
            ]
            for query, answer in self._ask(pool, queries):
                self.steps[query.goal, query.action] = answer
            broken = {query.goal for query in queries if self.steps[query.goal, query.action].status != "yes"}
            standing -= broken
            supported = (standing & looked_at) - done - self.trivial
            asked = {}
            for goal in supported:
                lost = [a for a in self.actions if not standing.issuperset(self.steps[goal, a].core)]
                if lost:
                    asked[goal] = lost
                for core in (self.steps[goal, a].core for a in self.actions):
                    asked |= dict.fromkeys(set(core) - looked_at, self.actions)
        self.k |= {goal: 1 if goal in self.trivial else k for goal in (standing & looked_at) - done}

    def _untrue_at_first(self, pool: Pool, goals: set[int], k: int) -> set[int]:
        """Those that are not known to be true of the first `k` states. Notes those that are true of all states."""
        for query, answer in self._ask(pool, [Query("trivial", goal) for goal in goals - set(self.first)]):
            if answer.status == "yes":
                self.trivial.add(query.goal)
        for query, answer in self._ask(pool, [Query("first", goal, k=k) for goal in goals]):
            self.first[query.goal] = answer
        return {goal for goal in goals if self.first[goal].status != "yes"}

    def _ask(self, pool: Pool, queries: Iterable[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        timed = [Query(q.kind, q.goal, q.action, q.hypotheses, q.k, self.query_time, self.spare) for q in queries]
        for number, (query, answer) in enumerate(self._answers(pool, timed), 1):
            self.seconds[query.goal] += answer.seconds
            if answer.seconds > 1.0:
                name = self.properties[query.goal].name
                what = f" after {self.names[query.action]}" if query.kind == "step" else ""
                self.told(f"{number}/{len(timed)}: {name}{what} took {answer.seconds:.1f} s")
            yield query, answer

    def _answers(self, pool: Pool, queries: Sequence[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        """The answers to some queries, as they come."""
        return pool.answers(queries, self.stopped)

    def proved(self) -> set[int]:
        """The properties that are proved."""
        return set(self.k)

    def lemmas(self, goal: int) -> tuple[str, ...]:
        """The other properties that a proof rests on, directly or by way of one another."""
        found: set[int] = set()
        todo = [goal]
        while todo:
            current = todo.pop()
            needed = {n for a in self.actions if (current, a) in self.steps for n in self.steps[current, a].core}
            todo += needed - found
            found |= needed
        return tuple(self.properties[number].name for number in sorted(found - {goal}))

    # -- what came of it

    def proof_alone(self, goal: int) -> Proof:
        """The proof of one property without a search for what a counterexample to induction means."""
        return self._proof(goal, ProofExplainer(self, ()))[0]

    def result(self, goal: int, explainer: ProofExplainer) -> PropertyResult:
        """The result on one property."""
        prop = self.properties[goal]
        proof, verdict = self._proof(goal, explainer)
        return PropertyResult(prop.name, prop.kind, verdict, prop.doc, proof=proof)

    def _proof(self, goal: int, explainer: ProofExplainer) -> tuple[Proof, Verdict]:
        seconds, first = self.seconds[goal], self.first[goal]
        if goal in self.k:
            status = "trivial" if goal in self.trivial else "inductive"
            lemmas = self.lemmas(goal)
            return Proof(status, self.k[goal], seconds, lemmas, actions=self._actions(goal)), Proved(lemmas)
        if first.status == "no":
            trace = explainer.first(goal, first)
            return Proof("violated", len(first.states), seconds, why=FalseNearStart()), Violated(trace)
        if first.why is not None:
            return Proof("unknown", 1, seconds, why=first.why), Inconclusive(first.why)
        actions = self._actions(goal)
        broken = [a for a in self.actions if self._answer(goal, a).status == "no"]
        if broken:
            action = min(broken, key=lambda a: self._weight(self.steps[goal, a]))
            cti = explainer.step(goal, action, self.steps[goal, action])
            if cti.reachable is not None:
                # the invariant may be false elsewhere, though this state is not reachable: then no lemma would help
                whole = explainer.whole_trace(goal)
                if whole is not None:
                    return Proof("violated", 1, seconds, cti=cti, actions=actions), Violated(whole)
            k = len(cti.trace.steps) - 1
            proof = Proof("not inductive", k, seconds, cti=cti, actions=actions)
            return proof, Inconclusive(NotInductive(cti.action))
        why = next((one.why for one in actions if one.why is not None), RestsOnUnproved())
        return Proof("unknown", 1, seconds, actions=actions, why=why), Inconclusive(why)

    def _answer(self, goal: int, action: int) -> QueryAnswer:
        return self.steps.get((goal, action), QueryAnswer("unknown", 0.0, why=NotAsked()))

    @staticmethod
    def _weight(answer: QueryAnswer) -> int:
        """How much there is to read in a counterexample: those with small states are shown first."""
        return len(str(answer.states[:1]))

    def _actions(self, goal: int) -> tuple[Preservation, ...]:
        if not any((goal, action) in self.steps for action in self.actions):
            return ()
        found = []
        for action in self.actions:
            answer = self._answer(goal, action)
            name = self.names[action]
            found.append(Preservation(name, STATUS[answer.status], answer.seconds, answer.why))
        return tuple(found)


class ProofExplainer:
    """Turns the states of answers into traces, and says what they mean.

    Counterexamples to induction are looked up among the `reachable` states, if those are known.
    """

    def __init__(self, prover: Prover, others: Sequence[Property], reachable: Reachable | None = None) -> None:
        self.prover, self.others, self.reachable = prover, others, reachable

    def first(self, goal: int, answer: QueryAnswer) -> Trace:
        """The trace of a violation near the initial states."""
        model = self.prover.model
        if model.state_from_data(dict(answer.states[0])) not in model.initial_states():
            raise InternalError("z3 begins in a state that native Python does not", hint=REPORT)
        return replayed(model, self.prover.properties[goal], None, answer.states)

    def step(self, goal: int, action: int, answer: QueryAnswer) -> Induction:
        """A counterexample to induction, looked up among the reachable states."""
        prover, name = self.prover, self.prover.names[action]
        model, prop = prover.model, prover.properties[goal]
        trace = replayed(model, prop, name, answer.states)
        standing = {prover.properties[number] for number in prover.proved()}
        outside = [other for other in dict.fromkeys(self.others) if other not in standing and other != prop]
        outside = [other for other in outside if other.kind == "invariant"]
        return explained(model, prop, name, trace, self.reachable, outside)

    def whole_trace(self, goal: int) -> Trace | None:
        """A shortest trace to a violation, if the search found one."""
        return None if self.reachable is None else self.reachable.trace(self.prover.properties[goal].name)


def initial_within_constraints(model: Model) -> Iterator[State]:
    """The initial states that no constraint drops, made as one asks for them."""
    for state in each_initial_state(model):
        if all(satisfies_initially(model, constraint, state) for constraint in model.constraints()):
            yield state


def _initial_states(model: Model) -> list[State]:
    """All of these. Raises ParameterError if they are too many."""
    found = []
    for state in initial_within_constraints(model):
        found.append(state)
        if len(found) > MOST_INITIAL:
            raise ParameterError(
                f"{type(model).__name__} has more than {MOST_INITIAL:,} initial states, which are looked at one by one",
                hint="choose smaller parameters",
            )
    return found
