"""The search for the causes of a failed proof.

The Houdini loop drops a lemma at its first failure, after which every proof that used the lemma fails too. Here all
lemmas stay assumed, so each obligation that fails is a cause and none is a consequence.
"""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.bypassed_history import find_bypassed_update
from quorate.analyses.prove.diagnosis.small_sizes import SmallSizes
from quorate.analyses.prove.induction import FailedProof
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.analyses.prove.small_instance import SmallInstance
from quorate.compiler.build import ModelBuild
from quorate.data.obligations import Diagnosis, FailedObligation, Finding
from quorate.data.trace import Trace
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.properties.base import Property

INITIATION = -1
"""The action number of the obligation that a property holds in the initial states."""


@dataclass(frozen=True)
class _Failure:
    """An obligation without a proof, and its counterexample to induction if a small instance has one."""

    action: int
    cti: tuple[SmallInstance, Trace] | None


def diagnose(
    failed: FailedProof, build: ModelBuild, free: Sequence[str], deadline: Deadline, log: Callable[[str], None]
) -> Diagnosis:
    """Find the obligations that fail, and classify each. Small instances vary the parameters `free` of `build`."""
    prover = failed.prover
    sizes = SmallSizes(build, prover.properties, free, deadline)
    failures: dict[int, list[_Failure]] = {}
    is_complete = True
    try:
        for goal, failure in _ObligationSearch(failed, sizes, deadline, log).failures():
            failures.setdefault(goal, []).append(failure)
    except DeadlineExceeded, KeyboardInterrupt:
        is_complete = False
    log("searching for reachable states that violate the failed lemmas")
    violations = sizes.find_violations({goal: _instances_with_cti(found) for goal, found in failures.items()})
    for goal in violations:
        failures.setdefault(goal, [])
    obligations = [
        _classify(prover.properties[goal], prover.action_names, found, violations.get(goal))
        for goal, found in failures.items()
    ]
    obligations.sort(key=lambda obligation: list(Finding).index(obligation.finding))
    return Diagnosis(tuple(obligations), is_complete and not deadline.interrupted())


def _instances_with_cti(failures: Sequence[_Failure]) -> list[SmallInstance]:
    return [failure.cti[0] for failure in failures if failure.cti is not None]


def _classify(
    prop: Property,
    action_names: Sequence[str],
    failures: Sequence[_Failure],
    violation: tuple[SmallInstance, Trace] | None,
) -> FailedObligation:
    # Actions that receive messages of different types share one name.
    actions = dict.fromkeys(action_names[failure.action] for failure in failures if failure.action != INITIATION)
    obligation = FailedObligation(prop.name, tuple(actions), Finding.NO_SMALL_COUNTEREXAMPLE, prop.doc)
    evidence = violation or next((failure.cti for failure in failures if failure.cti is not None), None)
    if evidence is None:
        return obligation
    instance, trace = evidence
    model = instance.build.model
    return dataclasses.replace(
        obligation,
        # A trace from an initial state is a counterexample, whichever engine found it.
        finding=Finding.NOT_INDUCTIVE if trace.kind == "induction" else Finding.FALSE,
        trace=trace,
        parameters=model._meta.parameter_values,
        bypass=find_bypassed_update(model, prop, trace),
    )


class _ObligationSearch:
    """A walk over the obligations of the unproved goals, and of the lemmas that their proofs need."""

    def __init__(self, failed: FailedProof, sizes: SmallSizes, deadline: Deadline, log: Callable[[str], None]) -> None:
        self.prover = failed.prover
        self.goals = failed.goals
        self.first_failed = next(iter(failed.gaps))
        self.solver = failed.make_solver()
        self.sizes = sizes
        self.deadline = deadline
        self.log = log
        properties = self.prover.properties
        self.hypotheses = tuple(number for number, prop in enumerate(properties) if prop.kind == "invariant")

    def failures(self) -> Iterator[tuple[int, _Failure]]:
        """Yield each obligation that fails, with the number of its property. Raises DeadlineExceeded."""
        prover = self.prover
        proved = prover.proved_properties()
        # The first failure of the Houdini loop is certainly a cause, so start there in case time runs out.
        needed = list(dict.fromkeys([self.first_failed, *self.goals]))
        for goal in needed:  # the list grows
            if goal in proved:
                continue
            lemmas = set(prover.restrict_to_uses(self._query(goal, 0)).hypotheses if self._has_uses(goal) else ())
            for action in (INITIATION, *(() if goal in prover.trivial else prover.actions)):
                outcome = self._decide(goal, action)
                if isinstance(outcome, _Failure):
                    yield goal, outcome
                    if action == INITIATION:
                        # Whether steps preserve a property that does not hold initially is of no interest.
                        break
                else:
                    lemmas.update(outcome.core)
            needed += sorted(lemmas - set(needed))

    def _has_uses(self, goal: int) -> bool:
        return self.prover.properties[goal].uses is not None

    def _decide(self, goal: int, action: int) -> QueryAnswer | _Failure:
        """Return the proof of one obligation, or its failure. Cheap attempts come first."""
        prover = self.prover
        known = prover.base_cases.get(goal) if action == INITIATION else prover.step_cases.get((goal, action))
        if known is not None and known.status == "yes":
            return known
        self.deadline.check()
        query = self._query(goal, action)
        # The first failure of the Houdini loop was asked with every lemma, so asking again would not help.
        has_failed = known is not None and known.seconds > 0 and goal == self.first_failed
        if not has_failed:
            answer = self.solver.answer(dataclasses.replace(prover.restrict_to_uses(query), strategies=(True,)))
            if answer.status == "yes":
                return answer
        step = "initially" if action == INITIATION else f"after {prover.action_names[action]}"
        self.log(f"looking for a small counterexample to {prover.properties[goal].name} {step}")
        if (cti := self.sizes.find_counterexample(query)) is not None:
            return _Failure(action, cti)
        if has_failed:
            return _Failure(action, None)
        self.deadline.check()
        answer = self.solver.answer(query)
        return answer if answer.status == "yes" else _Failure(action, None)

    def _query(self, goal: int, action: int) -> Query:
        seconds = self.prover.query_time
        if action == INITIATION:
            return Query("first", goal, seconds=seconds)
        return Query("step", goal, action, self.hypotheses, seconds=seconds, minimize_core=False)
