"""Explicit searches of small instances. They find the lasso behind a failed proof, and cross-check a successful one."""

import itertools
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.liveness.claims import LivenessClaim
from quorate.analyses.prove.parameterized.small_instance_check import MAX_CPU_SECONDS, small_instances
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.reasons.vacuous import PremiseNotReached
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Vacuous, Violated
from quorate.host.deadline import Deadline
from quorate.language.properties.base import Property
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.verdicts import is_network_full

MAX_INCREASE = 6
"""The maximum total by which the searched parameter values exceed their minimums."""


@dataclass(frozen=True)
class SearchEffort:
    """The number of small instances to search before the model's own, and the limit on the states of each."""

    instances: int
    max_states: int


@dataclass(frozen=True)
class SearchFindings:
    """A `counterexample`, which is a lasso or a failing step, or else the reason why a proof would be `vacuous`.
    `cannot_fail` is a result of the claim if it passed vacuously in every search."""

    counterexample: Trace | None = None
    vacuous: Vacuous | None = None
    cannot_fail: PropertyResult | None = None


def search_instances(
    build: ModelBuild, claim: LivenessClaim, varied: Sequence[str], effort: SearchEffort, deadline: Deadline
) -> SearchFindings:
    """Search the smallest values of the `varied` parameters, and then the model's own values, for a counterexample.

    Raises the errors of `Deadline.check`.
    """
    reaches_premise = claim.premise is None
    vacuous = None
    searched: list[PropertyResult] = []
    for instance, result in _results(build, claim, varied, effort, deadline):
        # A network's capacity is a limit of the search, so a full one is a failure only at the given values.
        if isinstance(result.verdict, Violated) and (instance is build or not is_network_full(result.verdict.trace)):
            return SearchFindings(result.verdict.trace)
        searched += [item for item in result.properties if item.kind == claim.prop.kind]
        witnesses = [item.verdict for item in result.properties if item.kind == "reachable"]
        # A quantified property says something if the premise of any of its instances can hold.
        reaches_premise |= any(isinstance(v, Holds | HoldsWithinBounds) for v in witnesses)
        if instance is build and isinstance(result.verdict, Vacuous) and result.verdict.is_nothing:
            vacuous = result.verdict
    if claim.premise is not None and not reaches_premise:
        vacuous = Vacuous(PremiseNotReached(claim.premise.__name__))
    is_idle = bool(searched) and all(item.cannot_fail for item in searched)
    return SearchFindings(vacuous=vacuous, cannot_fail=searched[-1] if is_idle else None)


def _results(
    build: ModelBuild, claim: LivenessClaim, varied: Sequence[str], effort: SearchEffort, deadline: Deadline
) -> Iterator[tuple[ModelBuild, CheckResult]]:
    """Yield the result of each search. The small instances end with the first that is too large, or when they
    have taken `MAX_CPU_SECONDS`."""
    smallest: Iterable[ModelBuild] = small_instances(build, varied, _max_increase(varied)) if varied else ()
    searched = []
    cpu_deadline = time.process_time() + MAX_CPU_SECONDS
    for instance in itertools.islice(smallest, effort.instances):
        if time.process_time() > cpu_deadline:
            break
        searched.append(instance)
        if (result := _search(instance, claim, effort, deadline)) is not None:
            yield instance, result
            if result.states.distinct >= effort.max_states:
                break
    if build not in searched and (result := _search(build, claim, effort, deadline)) is not None:
        yield build, result


def _max_increase(varied: Sequence[str]) -> int:
    # Listing the instances takes time exponential in the number of parameters, and small increases suffice with many.
    return MAX_INCREASE if len(varied) <= 3 else 2


def _search(build: ModelBuild, claim: LivenessClaim, effort: SearchEffort, deadline: Deadline) -> CheckResult | None:
    """Check the claim, and whether its premise is reachable. Return None if the instance cannot be searched."""
    instances = claim.instances(build.model)
    premises = [
        Property("reachable", instance.premise, given=f"the premise of {instance.name}")
        for instance in instances
        if instance.premise is not None
    ]
    limits = Limits(effort.max_states, None, deadline.remaining, default_memory_limit())
    options = SearchOptions(limits, deadline.interrupted, threads=1)
    try:
        with Exploration(build, (*(instance.prop for instance in instances), *premises), options) as run:
            result = run.result()
    except LoadError:
        # Unlike z3, the search needs states that can be packed and arguments that can be enumerated.
        return None
    deadline.check()
    return result
