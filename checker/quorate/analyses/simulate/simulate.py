"""`simulate`: property checking on random walks, for models too large to explore exhaustively."""

import math
import random
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path

from quorate.analyses.simulate.random_search import RandomWalkSearch
from quorate.analyses.simulate.shrink import shrink_failure
from quorate.compiler.build import ModelBuild, as_build
from quorate.compiler.ir_walk import has_assert
from quorate.data.reasons.inconclusive import NeedsExhaustiveSearch, OnlySimulated
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.search_statistics import Seconds, Walks
from quorate.data.verdict import Inconclusive
from quorate.host.interrupt import stop_signal
from quorate.language.inspection.scope_limits import instance_scope
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import Transition
from quorate.language.transform.generated_steps import with_lock_cycle_check
from quorate.search.exploration import search_kernel
from quorate.search.initial_states import InitialStates, enumerate_initial_states
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate.search.scenario_search import ScenarioRestriction
from quorate.search.transient_overflow import interpreting_overflows
from quorate.search.verdicts import CheckResultBuilder

SEED_RANGE = 1_000_000
MAX_INITIAL_STATES = 5_000
"""If a model may have more initial states than this, a random sample of this size is used."""
DEFAULT_DEPTH, SCENARIO_DEPTH = 100, 25
"""The default walk length: for plain walks, and for walks that start from each step of an `along` scenario."""
WALKS_WITHOUT_PROPERTIES = 1_000
DEFAULT_SECONDS = 10.0
"""The time limit when neither `walks` nor `max_time` is given."""


@interpreting_overflows
def simulate(
    model: Model | type[Model] | ModelBuild,
    *,
    properties: Sequence[str] | None = None,
    seed: int | None = None,
    depth: int | None = None,
    walks: int | None = None,
    max_time: float | None = None,
    deadlock: bool = False,
    on_progress: Callable[[Walks], None] | None = None,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] | None = None,
    threads: int | None = None,
    along: str | None = None,
) -> CheckResult:
    """Check a model's safety properties on random walks.

        from quorate import simulate

        assert simulate(JobQueue, seed=1, walks=10_000).trace is None

    This finds deep bugs in models that are too large for `check`, but cannot prove their absence: without a violation,
    the verdict is inconclusive. Temporal properties are not checked. If that leaves no property, `assert` or deadlock
    check, `walks` defaults to 1,000.

    The simulation stops after `walks` walks or `max_time` seconds, or after 10 seconds if neither is given. Each walk
    has at most `depth` steps (default 100). The same `seed` gives the same walks for any number of `threads`. By
    default the seed is random, and `result.walks.seed` reports it.

    `along="time_out(s1), ..., become_leader(s1), ..."` looks for executions that take these steps in this order, and
    for violations after them. New walks start from each step that earlier walks have reached, so a failure can be many
    steps deep. The other arguments are as in `check`.
    """
    build, started = as_build(model, cache_dir).with_selected_lemmas(properties), time.perf_counter()
    limits = Limits(max_time=DEFAULT_SECONDS if walks is None and max_time is None else max_time)
    seed = random.randrange(SEED_RANGE) if seed is None else seed
    chosen = select_properties(build.model, properties, temporal=False)
    unchecked = _unchecked_properties(build.model) if chosen and properties is None else []
    scope = instance_scope(build.model)
    if not deadlock and along is None and not any(prop.is_step_invariant for prop in chosen):
        build = build.for_safety(chosen)
    scenario = None if along is None else ScenarioRestriction(build.model, along, at_end=chosen)
    if scenario is not None:
        build, chosen = ModelBuild(scenario.model, cache_dir), (*scenario.end_checks, *scenario.goals)
    model = build.model
    chosen = with_lock_cycle_check(model, chosen, deadlock=deadlock)
    with stop_signal(interrupted) as stop:
        kernel = search_kernel(build, chosen)
        if walks is None and not (chosen or deadlock) and kernel.fallback is None and _unchecked_properties(model):
            has_assertions = any(has_assert(action.body) for action in kernel.system.actions)
            # Nothing is left to check. A few walks still reveal the runtime errors of common steps.
            walks = None if has_assertions else WALKS_WITHOUT_PROPERTIES
        compile_seconds = time.perf_counter() - started
        starts = enumerate_initial_states(model, kernel, limits, stop, _sample_initial_transitions(model, seed))
        search = RandomWalkSearch(
            kernel,
            [] if starts.violations else starts.states,
            starts.dropped,
            SearchOptions(limits, stop, deadlock=deadlock, threads=threads if kernel.fallback is None else 1),
            seed=seed,
            depth=depth if depth is not None else DEFAULT_DEPTH if scenario is None else SCENARIO_DEPTH,
            walks=walks,
            stages=[] if scenario is None else [number for number, prop in enumerate(chosen) if prop in scenario.goals],
            stage_actions=[] if scenario is None else [call.name for call in scenario.pattern.calls],
        )
        if on_progress is not None:
            search.on_progress = lambda progress: on_progress(search.walk_statistics(progress.seconds))
        with closing(search):
            result = _walk(search, build, chosen, starts, compile_seconds)
        seconds = replace(result.seconds, total=time.perf_counter() - started)
        outcomes = PropertyResults([*result.properties, *unchecked])
        result = replace(result, properties=outcomes, seconds=seconds, scope=scope)
        return result if scenario is None else scenario.translate_result(result)


def _walk(
    search: RandomWalkSearch, build: ModelBuild, chosen: tuple[Property, ...], starts: InitialStates, compiling: float
) -> CheckResult:
    """Take the walks, shrink and replay a failure, and assemble the result. `compiling` is in seconds."""
    kernel = search.kernel
    search.shrink = partial(shrink_failure, build.model, kernel, chosen, deadlock=search.deadlock)
    search.run()
    stats = search.walk_statistics(time.perf_counter() - search.start_time)
    stopped = search.aborted if search.initial else starts.stopped
    if stopped is None and not search.is_fully_expanded:
        stopped = Inconclusive(OnlySimulated(stats.count, stats.longest, is_interrupted=search.interrupted()))

    builder = CheckResultBuilder(
        build.model, kernel, search, chosen, stopped, starts.cuts, build.cache_dir, starts.violations
    )
    builder.with_advice = not search.interrupted()
    seconds = Seconds(0.0, 0.0, compiling + search.compile_seconds, stats.seconds, in_python=kernel.python_cost.seconds)
    result = builder.build(seconds, deadlock=search.deadlock)
    return replace(result, walks=stats, unchanged=search.unchanged_variables(build.model))


def _unchecked_properties(model: Model) -> list[PropertyResult]:
    temporal = (prop for prop in model._meta.model_properties() if prop.is_temporal)
    return [PropertyResult(prop.name, prop.kind, Inconclusive(NeedsExhaustiveSearch()), prop.doc) for prop in temporal]


def _sample_initial_transitions(model: Model, seed: int) -> Iterable[Transition] | None:
    """Return a random sample of the initial transitions, or None if there are few enough to enumerate."""
    inits = [action.arguments.values() for action in model._meta.actions if action.kind == "init"]
    if sum(math.prod(kind.cardinality for kind in kinds) for kinds in inits) <= MAX_INITIAL_STATES:
        return None
    return islice(model._interpreter.initial_transitions(random.Random(seed)), MAX_INITIAL_STATES)
