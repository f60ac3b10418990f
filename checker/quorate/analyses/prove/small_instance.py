"""Counterexamples to a proof obligation in a small instance of a model."""

import dataclasses
import functools
import itertools
import sys
from collections.abc import Sequence

from quorate.analyses.prove.cti import replay_trace
from quorate.analyses.prove.induction import MAX_INITIAL
from quorate.analyses.prove.queries import FiniteSolver, Query
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.trace import Trace
from quorate.host.deadline import WorkLimit, WorkLimitExceeded
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.model import iter_initial_states
from quorate.language.properties.base import Property
from quorate.smt.values import CannotEncode

QUERY_SECONDS = 10.0
"""The time limit for one query in one instance. z3 finds a small counterexample much sooner."""
MAX_ENCODING_TERMS = 3_000_000
"""The terms for the properties of a smaller instance. Raft with two servers, one term and one entry takes 800,000."""


class SmallInstance:
    """A model at fixed parameter values, with a solver that encodes only the actions that it is asked about.

    If the properties take more than `max_terms` to encode, no counterexample is sought.
    """

    def __init__(self, build: ModelBuild, properties: Sequence[Property], max_terms: int = sys.maxsize) -> None:
        self.build = build
        self.max_terms = max_terms
        self.properties = properties

    @functools.cached_property
    def _solver(self) -> FiniteSolver | None:
        try:
            initial = list(itertools.islice(iter_initial_states(self.build.model), MAX_INITIAL))
            with WorkLimit(self.max_terms).activate():
                return FiniteSolver(self.build, self.properties, initial, with_steps=False)
        except LoadError, WorkLimitExceeded:
            return None

    def counterexample(self, query: Query) -> Trace | None:
        """Return a counterexample to the obligation, replayed in Python, or None if z3 finds none."""
        solver = self._solver
        if solver is None:
            return None
        try:
            answer = solver.answer(dataclasses.replace(query, seconds=min(query.seconds, QUERY_SECONDS)))
        except CannotEncode:
            return None
        if answer.status != "no":
            return None
        action = solver.encoding.system.actions[query.action].name if query.kind == "step" else None
        return replay_trace(self.build.model, self.properties[query.goal], action, answer.states)


def smaller_instances(build: ModelBuild, properties: Sequence[Property], free: Sequence[str]) -> list[SmallInstance]:
    """Return the valid instances with the `free` bounds at most 1 and then 2, and the other `free` sizes at most 2."""
    sizes = size_parameters(build.model, free)
    choices = []
    for bound in (1, 2):
        caps = {name: max(bound if size.is_bound else 2, size.minimum or 0) for name, size in sizes.items()}
        choices.append({name: cap for name, cap in caps.items() if cap < sizes[name].value})
    # Even with two nodes, a network can have so many possible messages that its encoding takes minutes.
    builds = dict.fromkeys(build.valid_instances(choices))
    return [SmallInstance(smaller, properties, MAX_ENCODING_TERMS) for smaller in builds]
