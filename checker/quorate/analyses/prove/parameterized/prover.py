"""Proofs for any number of nodes, and for every value of other parameters.

Only a proof counts. Where there is none, nothing is known: not that a property fails, and not for which sizes it
holds.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import Any

from quorate.analyses.prove.assumptions import Assumptions, bounds_of, constraint_clauses
from quorate.analyses.prove.induction import Pool, ProofExplainer, Prover
from quorate.analyses.prove.parameterized.capacities import capacity_failures
from quorate.analyses.prove.parameterized.query_solver import MOST_SECONDS, AnyAsker
from quorate.analyses.prove.parameterized.symbolic_parameters import numbers_of_nodes
from quorate.analyses.prove.parameterized.validation.validate import validate
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.analyses.prove.step_failures import FailureProof, prove_no_failure
from quorate.analyses.prove.workers import answering
from quorate.compiler.build import Build
from quorate.data.errors import Diagnostic, LoadError
from quorate.data.reasons.parameterized import Gap, LemmaUnproved, NoProofAfter, NoProofAtStart
from quorate.data.reasons.unproved import BrokenElsewhere
from quorate.data.results import PropertyResult
from quorate.language.properties.base import Property

NOT_ASKED = QueryAnswer("unknown", 0.0, why=BrokenElsewhere())


@dataclass(frozen=True)
class ForAny:
    """What was proved for every value of some `parameters`: goals, and what they rest on. `refused` says what has no
    formula; `idle` names the actions that can never be taken where the hypotheses hold; `gaps` says where z3 has no
    proof."""

    parameters: tuple[str, ...] = ()
    goals: tuple[PropertyResult, ...] = ()
    lemmas: tuple[PropertyResult, ...] = ()
    refused: tuple[Diagnostic, ...] = ()
    idle: tuple[str, ...] = ()
    gaps: tuple[Gap, ...] = ()
    assumptions: Assumptions = field(default_factory=Assumptions)


class AnyProver(Prover):
    """A proof about a model in which some parameters have no value, and nodes are without number."""

    def __init__(
        self,
        build: Build,
        asker: AnyAsker,
        query_time: float,
        stopped: Callable[[], bool],
        told: Callable[[str], None],
        *,
        workers: int,
    ) -> None:
        super().__init__(build, asker.properties, query_time, stopped, told)
        self._workers = workers

    def _answers(self, pool: Pool, queries: Sequence[Query]) -> Iterable[tuple[Query, QueryAnswer]]:
        """The answers, a few at a time. One step without a proof is enough: there is no other answer."""
        lost, waiting = set[int](), list(queries)
        while waiting:
            now, waiting = waiting[: self._workers], waiting[self._workers :]
            for query, answer in pool.answers(now, self.stopped):
                if query.kind == "step" and answer.status != "yes":
                    lost.add(query.goal)
                yield query, answer
            yield from ((query, NOT_ASKED) for query in waiting if query.goal in lost)
            waiting = [query for query in waiting if query.goal not in lost]

    def idle(self, pool: Pool) -> tuple[str, ...]:
        """The actions that can never be taken, as what is proved shows."""
        proved = tuple(number for number in self.proved() if self.properties[number].kind == "invariant")
        asked = [
            Query("idle", -1, action, proved, seconds=min(self.query_time, MOST_SECONDS) / 4) for action in self.actions
        ]
        answers = pool.answers(asked, self.stopped)
        return tuple(self.names[query.action] for query, answer in answers if answer.status == "yes")

    def gap(self, goal: int) -> Gap:
        """Where z3 has no proof of a property."""
        name = self.properties[goal].name
        at_start = self.first[goal].why
        if at_start is not None:
            return NoProofAtStart(name, at_start)
        for action, step in enumerate(self.names):
            answer = self.steps.get((goal, action))
            if answer is not None and answer.why is not None and answer is not NOT_ASKED:
                return NoProofAfter(name, step, answer.why)
        return LemmaUnproved(name)

    def result(self, goal: int, explainer: ProofExplainer) -> PropertyResult:
        found = super().result(goal, explainer)
        assert found.proof is not None
        return dataclasses.replace(found, proof=dataclasses.replace(found.proof, for_any=True))


def prove_for_any(
    build: Build,
    goals: Sequence[Property],
    lemmas: Sequence[Property],
    parameters: Sequence[str],
    *,
    query_time: float,
    workers: int,
    stopped: Callable[[], bool],
    told: Callable[[str], None],
) -> ForAny:
    """Prove properties for every value of some parameters. The result has those of the goals that are proved.

    What holds for any number of nodes holds for three, and is easier to prove than by counting to three. So all numbers
    of nodes are without a value at first, and those that have one keep it only if that proves more.
    """
    names = tuple(parameters)
    attempt = partial(
        _attempted, build, goals, lemmas, query_time=query_time, workers=workers, stopped=stopped, told=told
    )
    found = attempt(tuple(dict.fromkeys([*names, *numbers_of_nodes(build.model)])))
    if len(found.goals) < len(goals) and len(found.parameters) > len(names):
        found = max(attempt(names), found, key=lambda one: len(one.goals))
    return dataclasses.replace(found, parameters=names)


class _Encoded:
    """The parameterized formulas of a model, and the diagnostics of the steps and properties that have none."""

    def __init__(self, build: Build, properties: Sequence[Property], free: tuple[str, ...]) -> None:
        self._arguments = build, properties, free
        self._asker = AnyAsker(build, properties, free)

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """z3 terms cannot be pickled, so a spawned worker builds them again, in the same order."""
        return self._arguments, {}

    @cached_property
    def refusals(self) -> tuple[dict[Property, Diagnostic | None], tuple[Diagnostic, ...]]:
        """For each property the reason if it has no formula, and the reasons for the steps without one."""
        asker = self._asker
        unfit = {prop: asker.refused(number) for number, prop in enumerate(asker.properties)}
        return unfit, tuple(asker.without_formula())

    @cached_property
    def fit(self) -> AnyAsker:
        """The asker for the properties that have a formula."""
        unfit, _ = self.refusals
        return self._asker.only([n for n, prop in enumerate(self._asker.properties) if unfit[prop] is None])


def _attempted(
    build: Build,
    goals: Sequence[Property],
    lemmas: Sequence[Property],
    names: tuple[str, ...],
    *,
    query_time: float,
    workers: int,
    stopped: Callable[[], bool],
    told: Callable[[str], None],
) -> ForAny:
    """What is proved where exactly these parameters have no value."""
    everything = list(dict.fromkeys([*goals, *lemmas]))
    try:
        encoded = _Encoded(build, everything, names)
    except LoadError as error:
        # this raises if the model does not compile at its own parameter values either
        build.system(everything)
        return ForAny(names, refused=error.diagnostics)
    unfit, steps = encoded.refusals
    refused = (*steps, *(found for goal in goals if (found := unfit[goal]) is not None))
    kept = [prop for prop in everything if unfit[prop] is None]
    wanted = [number for number, prop in enumerate(kept) if prop in goals]
    if not wanted or steps:
        return ForAny(names, refused=refused)
    fit = encoded.fit
    prover = AnyProver(fit.build, fit, query_time, stopped, told, workers=workers)
    with answering(lambda: encoded.fit, workers) as pool:
        prover.run(pool, wanted, 1)
        done = [number for number in wanted if number in prover.proved()]
        idle = prover.idle(pool) if done else ()
        gaps = tuple(prover.gap(goal) for goal in wanted if goal not in done)
        no_failure = prove_no_failure(prover, pool, fit.system) if done else FailureProof()
    if done:
        validate(fit, build.model, sorted(prover.proved()))
    assumptions = _assumptions(build, fit, names, done, no_failure) if done else Assumptions()
    explainer = ProofExplainer(prover, ())
    proved = assumptions.qualify_all(prover.result(goal, explainer) for goal in done)
    used = {name for result in proved if result.proof is not None for name in result.proof.lemmas}
    used |= no_failure.lemmas
    along = [goal for goal in prover.numbers if kept[goal].name in used and goal not in done]
    helpers = assumptions.qualify_all(prover.result(goal, explainer) for goal in along)
    return ForAny(names, proved, helpers, refused, idle, gaps, assumptions)


def _assumptions(
    build: Build, asker: AnyAsker, free: Sequence[str], goals: Sequence[int], no_failure: FailureProof
) -> Assumptions:
    """Return the assumptions of a parameterized proof. Only its obligation that no step fails uses constraints."""
    system = asker.system
    clauses = [clause for number, clause in enumerate(constraint_clauses(system)) if number in no_failure.clauses]
    bounds = bounds_of(asker.model, system, free, [system.properties[goal] for goal in goals], clauses)
    return Assumptions(bounds, (*no_failure.open, *capacity_failures(build, system)))
