"""Explicit-state search for a failing step, used when a proof does not rule one out."""

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.analyses.prove.assembly import step_failure_result
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.analyses.prove.parameterized.small_instance_check import MAX_INCREASE, MAX_INSTANCE_STATES
from quorate.analyses.prove.reachability import StateSpaceCache, is_coverable
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.proof_results import PossibleFailure, ProofResult
from quorate.data.reasons.unproved import AssertMayFail, StepMayFail
from quorate.data.reasons.vacuous import ActionsProvedDead
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.host.deadline import Deadline
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters
from quorate.language.types import NetworkType
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.transient_overflow import TransientOverflowError
from quorate.search.verdicts import is_network_full

if TYPE_CHECKING:
    from quorate.analyses.cover.space import CoverRun

MAX_SEARCHES = 8
"""The maximum number of parameter combinations to search in addition to the given one."""
MAX_CONFIRMING_STATES = 10_000_000
"""The limit of the search on which a verdict depends."""


def require_no_failure(result: ProofResult, build: ModelBuild, deadline: Deadline, search_time: float) -> ProofResult:
    """Let a proof that assumes that no step fails pass only if a finished search confirms that for `build`.

    A capacity is exempt: like a bound, it is a scope that the verdict states.
    """
    if all(failure.kind == "capacity" for failure in result.possible_failures):
        return result
    searched = build.without_history().for_safety(())
    for engine in _confirming_engines(searched):
        if (stopped := deadline.within_cpu(search_time))():
            break
        limits = Limits(MAX_CONFIRMING_STATES, max_memory=default_memory_limit())
        options = SearchOptions(limits, stopped, symmetry=True, with_advice=False)
        try:
            run = engine(searched, (), options)
        except LoadError:
            # z3 can handle some models whose states cannot be packed.
            continue
        with run:
            verdict = run.result().verdict
        if isinstance(verdict, Violated):
            return replace(step_failure_result(result.properties, build, verdict.trace), skipped=result.skipped)
        if not isinstance(verdict, Inconclusive):
            return result
    return replace(result, verdict=Inconclusive(StepMayFail()))


def require_proved_asserts(result: ProofResult) -> ProofResult:
    """Withdraw a pass that covers sizes for which an `assert` is not proved. A search decides only one size."""
    proofs = [item.proof for item in result.properties if item.proof is not None and item.proof.scope.free]
    # One proof that excludes the failure serves all proofs with the same scope.
    excluded = {proof.scope for proof in proofs if {"assert", "unknown"}.isdisjoint(proof.possible_failures)}
    is_open = any(proof.scope not in excluded for proof in proofs)
    # An action counts as never taken if its every step fails.
    is_idle = isinstance(result.verdict, Vacuous) and isinstance(result.verdict.why, ActionsProvedDead)
    if (result or is_idle) and is_open and any(failure.may_be_assert for failure in result.possible_failures):
        return replace(result, verdict=Inconclusive(AssertMayFail()))
    return result


def _confirming_engines(build: ModelBuild) -> Iterator[type[CoverRun | Exploration]]:
    """Yield the searches to try. Covering is first, because the exact search rarely finishes a default network."""
    if is_coverable(build, ()):
        from quorate.analyses.cover.space import CoverRun

        yield CoverRun
    yield Exploration


def find_step_failure(
    build: ModelBuild,
    free: Sequence[str],
    suspects: Sequence[PossibleFailure],
    spaces: StateSpaceCache,
    deadline: Deadline,
) -> tuple[ModelBuild, Trace] | None:
    """Search for a failing step at the given parameter values, then at nearby values of the `free` parameters.

    The search stops at the first state space that is too large. A network's capacity is only a limit of the explicit
    search, so a full network counts as a failure only at the given values.
    """
    variables = build.model._meta.variables
    try_nearby = any(not isinstance(variables.get(failure.variable or ""), NetworkType) for failure in suspects)
    for candidate in itertools.chain([build], itertools.islice(_nearby_builds(build, free), MAX_SEARCHES * try_nearby)):
        if deadline.is_over():
            break
        reachable = spaces.reachable(candidate, deadline, MAX_INSTANCE_STATES)
        try:
            trace = reachable.failure_trace()
        except TransientOverflowError:
            # The step is legal, but the proof would assume that it never happens.
            raise
        except LoadError:
            # z3 can handle some models whose states cannot be packed.
            break
        if trace is not None and (candidate is build or not is_network_full(trace)):
            return candidate, trace
        if reachable.hit_limit:
            break
    return None


def _nearby_builds(build: ModelBuild, free: Sequence[str]) -> Iterator[ModelBuild]:
    """Yield the model with fewer nodes, with each free parameter raised by one, and with a few more nodes."""
    sizes = size_parameters(build.model, free)
    counts = [(name, sizes[name]) for name in node_count_parameters(build.model) if name in sizes]
    smaller = [(name, count.value - 1) for name, count in counts if count.value > (count.minimum or 1)]
    larger = [(name, count.value + extra) for extra in range(2, MAX_INCREASE + 1) for name, count in counts]
    changes = (*smaller, *increment_sizes(sizes).items(), *larger)
    yield from build.valid_instances({name: value} for name, value in changes)
