"""Explicit-state search of the smallest instances and the given one, as a cross-check of a parameterized proof."""

import itertools
import math
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress

from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import BUG_REPORT_HINT, InternalError, LoadError
from quorate.host.deadline import Deadline
from quorate.language.history.effects import reads_history
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.loading.object_graph import model_entry
from quorate.language.model import Model
from quorate.language.types import node_types
from quorate.search.exploration import Exploration
from quorate.search.interpreted_search import InterpretedSearch, TooManyStatesError
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions

MAX_INCREASE = 3
"""The maximum total by which the searched parameter values exceed their minimums."""
MAX_SUSPECT_INCREASE, MAX_SUSPECT_STATES = 6, 2_000
"""After a failed proof, a single parameter is raised this far while its state spaces stay this small."""
MAX_INSTANCES, MAX_INSTANCE_STATES = 20, 200_000
"""The limits on instances and on states per instance. The check ends at the first instance with more states."""
MAX_CPU_SECONDS = 10.0
"""The CPU time after which no further instance is searched."""
MAX_INTERPRETED_STEPS = 1_000
"""The steps to try in plain Python per instance. They take about as long as compiling the model."""


def small_instances(build: ModelBuild, bounds: Sequence[str], max_increase: int = MAX_INCREASE) -> Iterator[ModelBuild]:
    """Yield the model at the smallest values of the parameters `bounds`, in ascending order. Skip invalid values."""
    sizes = size_parameters(build.model)
    minimums = [sizes[name].minimum or 0 for name in bounds]
    candidates = itertools.product(range(max_increase + 1), repeat=len(bounds))
    for increases in sorted((offsets for offsets in candidates if sum(offsets) <= max_increase), key=sum):
        values = {name: low + above for name, low, above in zip(bounds, minimums, increases, strict=True)}
        yield from build.valid_instances([values])


def find_small_violation(
    build: ModelBuild,
    bounds: Sequence[str],
    names: Collection[str],
    spaces: StateSpaceCache,
    deadline: Deadline,
    *,
    is_suspect: bool = False,
) -> tuple[ModelBuild, str] | None:
    """Return the smallest instance that violates one of the properties `names`, and that property's name. Return None
    if none is found within `MAX_CPU_SECONDS`. Set `is_suspect` after a failed proof to try larger sizes."""
    cpu_limit = deadline.within_cpu(MAX_CPU_SECONDS)
    max_increase = MAX_SUSPECT_INCREASE if is_suspect and len(bounds) == 1 else MAX_INCREASE
    for number, instance in enumerate(itertools.islice(small_instances(build, bounds, max_increase), MAX_INSTANCES)):
        if cpu_limit.is_over():
            return None
        if _passes_interpreted_search(instance.model, names, deadline.interrupted):
            continue
        is_extra = len(bounds) == 1 and number > MAX_INCREASE
        reachable = spaces.reachable(instance, deadline, MAX_SUSPECT_STATES if is_extra else MAX_INSTANCE_STATES)
        try:
            name = reachable.first_violated(names)
        except LoadError:
            # Unlike z3, the search needs states that can be packed and arguments that can be enumerated.
            continue
        if name is not None:
            return instance, name
        if reachable.hit_limit:
            return None
    return None


def _passes_interpreted_search(model: Model, names: Collection[str], interrupted: Callable[[], bool]) -> bool:
    """Return True if a short search in plain Python exhausts the state space with no fault or violation of `names`."""
    choices = sum(math.prod(kind.cardinality for kind in action.arguments.values()) for action in model._meta.actions)
    if choices > MAX_INTERPRETED_STEPS:
        return False
    try:
        space = InterpretedSearch(model, MAX_INTERPRETED_STEPS // max(1, choices), interrupted).explore_all()
    except TooManyStatesError, LoadError, KeyboardInterrupt:
        return False
    violated = itertools.chain(*space.violates.values(), *(step.violates for step in space.edges))
    return not space.faults and not any(name in names for name in violated)


def find_contradicting_instance(
    build: ModelBuild,
    bounds: Sequence[str],
    proved: Collection[str],
    spaces: StateSpaceCache,
    deadline: Deadline,
    searched: Collection[str] = (),
) -> tuple[ModelBuild, str] | None:
    """Return an instance that violates one of the properties, and that property's name, or None.

    The given instance is left out for the properties that are already `searched` there.
    """
    if not reads_history(type(build.model), [function for prop in spaces.properties for function in prop.functions]):
        # History variables would only multiply the states.
        build = build.without_history()
    if (small := find_small_violation(build, bounds, proved, spaces, deadline)) is not None:
        return small
    if not bounds and not node_types(build.model._meta.types.values()):
        # The only instance has been searched, and symmetry reduction cannot take a second search further.
        return None
    # Most of the smallest instances have one node. The model's own values were chosen to exercise the protocol.
    proved = [name for name in proved if name not in searched]
    if not proved or deadline.is_over():
        return None
    if _passes_interpreted_search(build.model, proved, deadline.interrupted):
        return None
    properties = tuple(prop for prop in spaces.properties if prop.name in proved)
    limits = Limits(MAX_INSTANCE_STATES, None, deadline.max_time, default_memory_limit())
    options = SearchOptions(limits, deadline.interrupted, symmetry=True)
    with suppress(LoadError), Exploration(build, properties, options) as run:
        run.run()
        for violation in run.search.stats.violations:
            if violation.is_any_invariant and violation.property is not None:
                return build, properties[violation.property].name
    return None


def cross_check_proof(
    build: ModelBuild,
    bounds: Sequence[str],
    proved: Collection[str],
    spaces: StateSpaceCache,
    deadline: Deadline,
    searched: Collection[str] = (),
) -> None:
    """Raise InternalError if a search violates a property that was `proved` for all values of `bounds`."""
    question = tuple(bounds), tuple(proved), tuple(searched), build.model._meta.parameter_values
    passed = model_entry(build.results, type(build.model), "cross-check", *question)
    if passed.read() is not None:
        return
    violation = find_contradicting_instance(build, bounds, proved, spaces, deadline, searched)
    if violation is not None:
        small, name = violation
        sizes = " and ".join(bounds)
        raise InternalError(
            f"z3 proved {name} for all values of {sizes}, but {small.model} violates it", hint=BUG_REPORT_HINT
        )
    if not deadline.is_over():
        passed.write(b"passed")
