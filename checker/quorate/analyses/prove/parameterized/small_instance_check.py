"""The search looks for a violation at the smallest sizes before anyone says that an invariant is proved for all."""

from __future__ import annotations

import itertools
import math
import time
from collections.abc import Callable, Collection, Iterator, Sequence

from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build
from quorate.data.errors import REPORT, InternalError, LoadError, ParameterError
from quorate.language.model import Model, each_initial_state
from quorate.search.interpreted_search import NativeSearch, TooLargeError

FURTHEST = 3
"""How far the sizes that are searched lie above the smallest, all bounds together."""
FURTHEST_ALONE, MOST_STATES_FURTHER = 6, 2_000
"""After a failed proof a single size is raised this far, as long as its state spaces are this small."""
MOST_SIZES, MOST_STATES = 20, 200_000
"""How many sizes are searched at most. The search ends with the first that has more states: larger ones have more."""
SECONDS, SLACK = 10.0, 20
"""Processor time after which no further size is searched, and by how much a busy machine may draw that out."""
MOST_TRIED = 1_000
"""How many steps native Python may try at one size. It takes as long for them as the compiler for the model."""


def smallest(build: Build, bounds: Sequence[str], furthest: int = FURTHEST) -> Iterator[Build]:
    """The model at the smallest values of some bounds, the smallest of all first; without those at which it is none."""
    declared = {**build.model.parameters(), **build.model._node_counts()}
    least = [declared[name].minimum or 0 for name in bounds]
    further = itertools.product(range(furthest + 1), repeat=len(bounds))
    for more in sorted((one for one in further if sum(one) <= furthest), key=sum):
        values = {name: low + above for name, low, above in zip(bounds, least, more, strict=True)}
        try:
            made = build.at(values)
            next(each_initial_state(made.model), None)
        except (LoadError, ParameterError):
            continue
        yield made


def failing(
    build: Build,
    bounds: Sequence[str],
    names: Collection[str],
    spaces: Spaces,
    deadline: float | None,
    *,
    is_suspect: bool = False,
) -> tuple[Build, str] | None:
    """The smallest values of some bounds at which a search finds one of some properties false, and which it is. None if
    there are none among the smallest, or it takes longer than `SECONDS`. A property that `is_suspect`, because its
    proof failed, is searched further."""
    until, enough = min(time.perf_counter() + SLACK * SECONDS, deadline or math.inf), time.process_time() + SECONDS
    furthest = FURTHEST_ALONE if is_suspect and len(bounds) == 1 else FURTHEST
    for number, made in enumerate(itertools.islice(smallest(build, bounds, furthest), MOST_SIZES)):
        left = until - time.perf_counter()
        if left <= 0 or time.process_time() > enough or spaces.interrupted():
            return None
        if _is_fine(made.model, names, spaces.interrupted):
            continue
        is_further = len(bounds) == 1 and number > FURTHEST
        reachable = spaces.of(made, left, MOST_STATES_FURTHER if is_further else MOST_STATES)
        try:
            name = reachable.first_violated(names)
        except LoadError:
            # z3 can do without what the search needs: states that can be packed, and arguments that can be gone through
            continue
        if name is not None:
            return made, name
        if reachable.ran_out:
            return None
    return None


def _is_fine(model: Model, names: Collection[str], interrupted: Callable[[], bool]) -> bool:
    """True if native Python comes to the end of all states in no time, and finds none of some properties false."""
    choices = sum(math.prod(kind.cardinality for kind in action.arguments.values()) for action in model.actions)
    if choices > MOST_TRIED:
        return False
    try:
        space = NativeSearch(model, MOST_TRIED // max(1, choices), interrupted).whole()
    except (TooLargeError, KeyboardInterrupt):
        return False
    found = itertools.chain(*space.violates.values(), *(step.violates for step in space.steps))
    return not space.faults and not any(name in names for name in found)


def confirm(
    build: Build, bounds: Sequence[str], proved: Collection[str], spaces: Spaces, deadline: float | None
) -> None:
    """Search the smallest sizes for a violation of what is proved for every value of some bounds.

    Raises InternalError if there is one.
    """
    found = failing(build, bounds, proved, spaces, deadline)
    if found is not None:
        made, name = found
        sizes = " and ".join(bounds)
        raise InternalError(f"z3 proves {name} for every {sizes}, but {made.model} violates it", hint=REPORT)
