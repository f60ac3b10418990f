"""`simulate`: random walks through a model with too many states to visit them all."""

from __future__ import annotations

import math
import random
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, nullcontext
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path

from quorate.analyses.simulate.random_search import Simulation
from quorate.analyses.simulate.shrink import shortened
from quorate.codegen.kernel import kernel_of
from quorate.compiler.build import Build, build_of
from quorate.data.reasons.inconclusive import NotByWalks, OnlyWalks
from quorate.data.results import CheckResult, PropertyResult, PropertyResults, Seconds, States, Walks
from quorate.data.verdict import Inconclusive
from quorate.host.interrupt import Interrupt
from quorate.host.processes import default_workers
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model
from quorate.language.state import Transition
from quorate.search.initial_states import initial
from quorate.search.limits import Limits
from quorate.search.scenario_search import Along
from quorate.search.verdicts import Summary

MOST_SEEDS = 1_000_000
MOST_STARTS = 5_000
"""If the initial states may be more than so many, so many are drawn."""
DEPTH, DEPTH_ALONG = 100, 25
"""How many steps a walk has at most; and where walks begin behind each step of a sequence."""
SECONDS = 10.0
"""How long walks are taken if nothing else is said."""


def simulate(
    model: Model | type[Model] | Build,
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
    """Take random walks through a model, and check its properties on the way.

        from quorate import simulate

        assert simulate(JobQueue, seed=1, walks=10_000).trace is None

    This finds deep bugs in models that are too large for `check`, and never shows that there is none: without a
    violation the verdict is inconclusive.

    `walks` are taken, of `depth` steps at most each (by default 100), or as many as there are in `max_time` seconds; if
    neither is said, in 10 seconds. The same `seed` gives the same walks, whatever the number of `threads`; without one
    another is drawn each time, and `result.walks.seed` is that. Properties of runs are not looked at.

    `along="time_out(s1), ..., become_leader(s1), ..."` looks for runs that take these steps in this order, and for
    what is wrong once they have. New walks then begin behind each step that earlier ones have come to, so that a
    failure may be many steps deep. The rest is as in `check`.
    """
    build, began = build_of(model, cache_dir), time.perf_counter()
    model = build.model
    if walks is None and max_time is None:
        max_time = SECONDS
    limits = Limits(max_time=max_time)
    chosen = chosen_properties(model, properties, temporal=False)
    passed_over = (
        [prop for prop in model.model_properties() if prop.is_temporal] if chosen and properties is None else []
    )
    kept = None if along is None else Along(model, along, asked=chosen)
    if kept is not None:
        build, chosen = Build(kept.model, cache_dir), (*kept.behind, *kept.taken)
        model = build.model
    with Interrupt() if interrupted is None else nullcontext(interrupted) as asked:
        kernel = build.once(kernel_of, chosen)
        compiled = time.perf_counter()
        seed = random.randrange(MOST_SEEDS) if seed is None else seed
        first = initial(model, kernel, limits, asked, _drawn(model, seed))
        run = Simulation(
            kernel,
            first.states,
            first.dropped,
            limits,
            seed=seed,
            depth=depth if depth is not None else DEPTH if kept is None else DEPTH_ALONG,
            walks=walks,
            deadlock=deadlock,
            threads=default_workers() if threads is None else threads,
            stages=[] if kept is None else [number for number, prop in enumerate(chosen) if prop in kept.taken],
            named=[] if kept is None else [call.name for call in kept.steps.calls],
        )
        run.interrupted = asked
        run.shorten = partial(shortened, model, kernel, chosen, deadlock=deadlock)
        if on_progress is not None:
            run.on_walks = on_progress
        with closing(run):
            run.run()
            taken = run.taken(time.perf_counter() - run.began)
            stopped = None
            if not run.finished:
                stopped = Inconclusive(OnlyWalks(taken.count, taken.longest, is_interrupted=asked()))
            result = Summary(model, kernel, run, chosen, stopped, first.cuts, build.cache_dir).result(
                Seconds(0.0, 0.0, compiled - began + run.compiling, taken.seconds), deadlock=deadlock
            )
            states = States(run.generated, 0, 0, taken.longest + 1, run.tally.terminal, result.states.cut)
            seconds = replace(result.seconds, total=time.perf_counter() - began)
            unseen = [PropertyResult(p.name, p.kind, Inconclusive(NotByWalks()), p.doc) for p in passed_over]
            result = replace(
                result,
                properties=PropertyResults([*result.properties, *unseen]),
                states=states,
                seconds=seconds,
                walks=taken,
                unchanged=run.unchanged(model),
                growth=(),
                levels=(),
            )
            return result if kept is None else kept.told(result)


def _drawn(model: Model, seed: int) -> Iterable[Transition] | None:
    """Some random beginnings, where there are too many to make them all."""
    inits = [action.arguments.values() for action in model.actions if action.kind == "init"]
    if sum(math.prod(kind.cardinality for kind in kinds) for kinds in inits) <= MOST_STARTS:
        return None
    return islice(model.initial_transitions(random.Random(seed)), MOST_STARTS)
