"""Search for a failing step where a proof does not exclude one."""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.analyses.prove.parameterized.small_instance_check import FURTHEST, MOST_STATES
from quorate.analyses.prove.parameterized.symbolic_parameters import numbers_of_nodes
from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build
from quorate.data.errors import LoadError, ParameterError
from quorate.data.results import PossibleFailure
from quorate.data.trace import Trace
from quorate.language.model import each_initial_state
from quorate.language.params import one_larger
from quorate.language.types import NetworkType
from quorate.search.verdicts import is_network_full

MAX_SEARCHES = 8
"""The maximum number of parameter combinations that are searched for a failure, besides the given one."""


def search_failure(
    build: Build, free: Sequence[str], suspects: Sequence[PossibleFailure], spaces: Spaces, seconds: float
) -> tuple[Build, Trace] | None:
    """Search for a failing step at the given parameter values, then at nearby values of the `free` parameters.

    The search ends with the first state space that is too large. The capacity of a network is only a limit of the
    explicit search, so it counts at the given values only.
    """
    variables, deadline = build.model.variables, time.perf_counter() + seconds
    is_suspect = any(not isinstance(variables.get(one.variable or ""), NetworkType) for one in suspects)
    for candidate in itertools.chain([build], itertools.islice(_nearby(build, free), MAX_SEARCHES * is_suspect)):
        left = deadline - time.perf_counter()
        if left <= 0 or spaces.interrupted():
            break
        reachable = spaces.of(candidate, left, MOST_STATES)
        try:
            trace = reachable.failure()
        except LoadError:
            # z3 handles some models whose states cannot be packed
            break
        if trace is not None and (candidate is build or not is_network_full(trace)):
            return candidate, trace
        if reachable.ran_out:
            break
    return None


def _nearby(build: Build, free: Sequence[str]) -> Iterator[Build]:
    """Yield the model with fewer nodes, with each free parameter raised by one, and with a few more nodes."""
    model = build.model
    declared = {name: one for name, one in {**model.parameters(), **model._node_counts()}.items() if name in free}
    values: dict[str, Any] = {name: one.resolve(model.parameters_in_use) for name, one in declared.items()}
    sizes = [name for name in numbers_of_nodes(model) if name in declared]
    smaller = [(name, values[name] - 1) for name in sizes if values[name] > (declared[name].minimum or 1)]
    further = [(name, values[name] + more) for more in range(2, FURTHEST + 1) for name in sizes]
    for name, value in (*smaller, *one_larger(declared, values).items(), *further):
        try:
            candidate = build.at({name: value})
            next(each_initial_state(candidate.model), None)
        except (LoadError, ParameterError):
            continue
        yield candidate
