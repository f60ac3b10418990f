"""A time-limited search for a violation at larger bounds than those that have been searched exhaustively.

Each round gives every search of the plan a slice of time, and the slices double from round to round.
"""

import itertools
import math
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace

from quorate.analyses.check.check import check
from quorate.analyses.hunt.more_rounds import plan_more_rounds
from quorate.analyses.hunt.novelty import NoveltySearch
from quorate.analyses.hunt.plan import Strategy, Values, plan_hunt
from quorate.analyses.simulate.simulate import simulate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated
from quorate.host.deadline import Deadline
from quorate.language.loading.property_selection import select_properties, usable_lemmas, with_selected_lemmas
from quorate.language.model import Model
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.transient_overflow import interpreting_overflows

FIRST_SLICES = {Strategy.NOVELTY: 4.0, Strategy.EXHAUSTIVE: 2.0, Strategy.WALKS: 1.0, Strategy.COVERING: 4.0}
"""The seconds that a search gets in the first round, not counting compilation."""
HISTORY_SHARE = 0.25
"""The part of a hunt's time that is reserved for goals that read history variables, if it has other goals too."""


@dataclass(frozen=True)
class HuntResult:
    """The outcome of a hunt. `violation` is the violated check, if `strategy` found one at the parameter
    `values`. `instances` counts the assignments that were tried. Of the searches with more rounds, `covered` has
    the values of those that finished, and `unfinished` those of the last one if it did not."""

    instances: int
    seconds: float
    violation: CheckResult | None = None
    strategy: Strategy | None = None
    values: Values | None = None
    covered: tuple[Values, ...] = ()
    unfinished: Values | None = None


def hunt(
    build: ModelBuild,
    free: Collection[str],
    searched: Sequence[Values],
    *,
    properties: Sequence[str] | None = None,
    covers: bool = False,
    starts: Sequence[Values] = (),
    deadline: Deadline,
    on_progress: Callable[[str], None] = lambda line: None,
) -> HuntResult:
    """Look for a violation of the safety `properties` (all by default) until the `deadline`.

    The parameters `free` are raised beyond the assignments `searched`, and the others keep their values in `build`.
    Like the goals of a proof, `properties` may name lemmas. `covers` replaces the exact searches by covering.
    The covering searches `starts`, each with the values of all parameters, are first repeated with more rounds.
    """
    plan = plan_hunt(build.model, free, searched, covers=covers)
    # History variables multiply the states, so the goals that do not read them are searched without them.
    plain, over_history = _split_goals(build.model, properties)
    deep = _search_more_rounds(build, plain, free, starts, deadline, on_progress)
    if deep.violation is not None:
        return deep
    reserved = HISTORY_SHARE if over_history else 0.0
    result = _run_plan(build, plain, plan, deadline.share(1 - reserved), on_progress)
    if result.violation is None:
        second = _run_plan(build, over_history, plan, deadline, on_progress)
        result = replace(
            second, instances=max(result.instances, second.instances), seconds=result.seconds + second.seconds
        )
    result = replace(result, instances=deep.instances + result.instances, seconds=deep.seconds + result.seconds)
    return replace(result, covered=deep.covered, unfinished=deep.unfinished)


def _search_more_rounds(
    build: ModelBuild,
    safety: Sequence[str],
    free: Collection[str],
    starts: Sequence[Values],
    deadline: Deadline,
    on_progress: Callable[[str], None],
) -> HuntResult:
    """Give each search with more rounds a short slice, and the last one all the time that remains."""
    started = time.process_time()
    build = build.with_selected_lemmas(safety)
    plan = plan_more_rounds(build, free, safety, starts) if safety and starts else []
    outcome = HuntResult(instances=0, seconds=0.0)
    interrupted = deadline.interrupted
    for values in plan:
        if deadline.is_over():
            break
        on_progress(describe_search(Strategy.COVERING, values))
        # The last search obeys only the deadline, which counts CPU time, so that a busy machine finds the same bugs.
        seconds, stop = (math.inf, deadline) if values is plan[-1] else (FIRST_SLICES[Strategy.COVERING], interrupted)
        try:
            result = run_strategy(build.with_parameters(values), safety, Strategy.COVERING, seconds, stop)
        except LoadError, ParameterError, UsageError:
            continue
        outcome = replace(outcome, instances=outcome.instances + 1)
        if _is_bug(result):
            outcome = replace(outcome, violation=result, strategy=Strategy.COVERING, values=values)
            break
        if not isinstance(result.verdict, Inconclusive | Violated):
            outcome = replace(outcome, covered=(*outcome.covered, values))
        elif values is plan[-1]:
            outcome = replace(outcome, unfinished=values)
    return replace(outcome, seconds=time.process_time() - started)


def _split_goals(model: Model, names: Sequence[str] | None) -> tuple[list[str], list[str]]:
    """Return the safety goals among `names` that read no history variable, and those that do."""
    readers = {lemma.name for lemma in model._meta.model_lemmas()} - {lemma.name for lemma in usable_lemmas(model)}
    others = None if names is None else [name for name in names if name not in readers]
    selected = select_properties(with_selected_lemmas(model, others), others)
    return [prop.name for prop in selected if prop._is_provable], [name for name in names or () if name in readers]


def _run_plan(
    build: ModelBuild,
    safety: Sequence[str],
    plan: Sequence[tuple[Strategy, Values]],
    deadline: Deadline,
    on_progress: Callable[[str], None],
) -> HuntResult:
    """Run the plan's searches in rounds, until one finds a violation, all have finished or time is up."""
    if not safety:
        return HuntResult(instances=0, seconds=0.0)
    started = time.process_time()
    build = build.with_selected_lemmas(safety)
    tried: list[Values] = []
    for growth in (2**number for number in itertools.count()):
        unfinished = []
        for strategy, values in plan:
            remaining = deadline.seconds_left
            if deadline.is_over():
                break
            on_progress(describe_search(strategy, values))
            time_slice = min(remaining, FIRST_SLICES[strategy] * growth)
            try:
                instance = build.with_parameters(values)
                result = run_strategy(instance, safety, strategy, time_slice, deadline.interrupted)
            except LoadError, ParameterError, UsageError:
                # The model rejects these values, its states become too large, or covering does not apply to a goal.
                continue
            if values not in tried:
                tried.append(values)
            if _is_bug(result):
                return HuntResult(len(tried), time.process_time() - started, result, strategy, values)
            if isinstance(result.verdict, Inconclusive):
                unfinished.append((strategy, values))
        # Random walks never finish, but have little to add once the other searches have.
        if all(strategy is Strategy.WALKS for strategy, _ in unfinished):
            break
        plan = unfinished
    return HuntResult(len(tried), time.process_time() - started)


def describe_search(strategy: Strategy, values: Values) -> str:
    return f"{strategy.value} with {describe_values(values)}"


def describe_values(values: Values) -> str:
    return ", ".join(f"{name}={value}" for name, value in values.items())


def _is_bug(result: CheckResult) -> bool:
    """Return True for a violation, unless it only shows that a capacity was chosen for smaller bounds."""
    if not isinstance(result.verdict, Violated):
        return False
    fault = result.verdict.trace.fault
    return fault is None or fault.kind != "capacity"


@interpreting_overflows
def run_strategy(
    build: ModelBuild, names: Sequence[str], strategy: Strategy, seconds: float, interrupted: Callable[[], bool]
) -> CheckResult:
    """Run one strategy. Only a violation in the result is meaningful, because two of the strategies are incomplete."""
    if strategy is Strategy.WALKS:
        # A longer slice repeats the earlier walks unless it has a seed of its own.
        seed = round(seconds * 100)
        return simulate(build, properties=names, seed=seed, max_time=seconds, threads=1, interrupted=interrupted)
    if strategy is Strategy.COVERING:
        return check(
            build, properties=names, strategy="cover", max_time=seconds, interrupted=interrupted, with_advice=False
        )
    options = SearchOptions(Limits(None, None, seconds, default_memory_limit()), interrupted, threads=1, symmetry=True)
    search_type = NoveltySearch if strategy is Strategy.NOVELTY else BreadthFirstSearch
    selected = select_properties(build.model, names)
    if not any(prop.is_step_invariant for prop in selected):
        build = build.for_safety(selected)
    with Exploration(build, selected, options, search_type) as exploration:
        return exploration.result()
