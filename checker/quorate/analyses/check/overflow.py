"""The continuation of an `auto` check after a bag or a queue has overflowed, so that a full network hides no bug.

The check starts again on a model whose networks prune when full. Pruning only removes steps, and a pruned step still
counts as enabled. So each counterexample of that model is also one of the declared model.
"""

import time
from collections.abc import Callable
from dataclasses import replace

from quorate.compiler.build import ModelBuild
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.reasons.size_advice import AcceptCapacity, SizeAdvice
from quorate.data.reasons.vacuous import NeverReached
from quorate.data.results import CheckResult
from quorate.data.search_statistics import Progress
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated
from quorate.host.interrupt import AbortableStep
from quorate.language.capacity_bounds import pruning_networks
from quorate.language.model import Model
from quorate.language.network_options import option_error
from quorate.search.options import SearchOptions
from quorate.search.verdicts import is_network_full

type Check = Callable[[ModelBuild, SearchOptions], CheckResult]


def continue_after_overflow(
    result: CheckResult, build: ModelBuild, options: SearchOptions, check: Check
) -> CheckResult:
    """Return a violation within the capacity if `result` is an overflow. If there is none, return `result` with the
    verdicts that hold within the capacity. `options` has the time that is left."""
    failures = [is_network_full(item.verdict.trace) for item in result.properties if isinstance(item.verdict, Violated)]
    if not any(failures) or not (all(failures) or options.keep_going):
        return result
    pruning = build.with_pruned_overflows()
    networks = [name for name in pruning_networks(pruning.model) if name not in pruning_networks(build.model)]
    if not networks:
        return result

    start = time.perf_counter()
    within = None
    with AbortableStep(options.interrupted):
        # Even with a proof of every invariant, the overflow would remain the verdict.
        within = check(pruning, replace(options, z3_time=None, on_progress=_noting_overflow(options.on_progress)))
    total = result.seconds.total + time.perf_counter() - start

    if within is None:
        result = _with_advice(result, build.model, networks, Inconclusive(Interrupted()))
    elif isinstance(within.verdict, Violated):
        result = within
    else:
        passed = (item for item in within.properties if isinstance(item.verdict, Holds | HoldsWithinBounds))
        result = _with_advice(result.with_answers(passed), build.model, networks, within.verdict)
    return replace(result, seconds=replace(result.seconds, total=total))


def _noting_overflow(on_progress: Callable[[Progress], None] | None) -> Callable[[Progress], None] | None:
    if on_progress is None:
        return None
    # The smaller sizes of the advice would overflow in the declared model.
    return lambda progress: on_progress(replace(progress, has_overflowed=True, advice=None))


def _with_advice(result: CheckResult, model: Model, networks: list[str], within: Verdict) -> CheckResult:
    """Describe the check within the capacity, whose overall verdict is `within`."""
    passed = (item for item in result.properties if isinstance(item.verdict, Holds | HoldsWithinBounds))
    edit = AcceptCapacity(
        networks=tuple(networks),
        has_options=all(option_error(model, name, "when_full") is None for name in networks),
        holding=tuple(item.name for item in passed),
        obstacle=_obstacle(within),
    )
    return replace(result, advice=SizeAdvice(edits=(edit,)))


def _obstacle(within: Verdict) -> str | None:
    match within:
        case Inconclusive(cause="time"):
            # Its own reason has only the time that was left.
            return "the time limit was reached"
        case Vacuous(why=NeverReached()):
            return "no run reaches one of the @reachable goals"
        case Inconclusive(reason) | Vacuous(reason):
            return reason
    return None
