"""The hunt for a violation of a temporal property.

A lasso needs the state graph, which neither random walks nor a novelty search builds. So this hunt searches
exhaustively, and raises one parameter at a time much further than a hunt for a safety violation does.
"""

import time
from collections.abc import Callable, Collection, Sequence

from quorate.analyses.hunt.hunt import HuntResult, describe_search, run_strategy
from quorate.analyses.hunt.plan import Strategy, Values, plan_lasso_hunt
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError, UsageError
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Violated
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Still
from quorate.host.deadline import Deadline
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters

SECONDS_PER_SEARCH = 10.0
SPARE_ROOM = 8
"""The least amount by which a bound is raised to confirm a counterexample. A step may need more than one unit."""


def hunt_lasso(
    build: ModelBuild,
    free: Collection[str],
    properties: Sequence[str],
    *,
    covers: bool = False,
    deadline: Deadline,
    on_progress: Callable[[str], None] = lambda line: None,
) -> HuntResult:
    """Look for a violation of the temporal `properties` at other values of the parameters `free`."""
    started = time.process_time()
    strategy = Strategy.COVERING if covers else Strategy.EXHAUSTIVE
    instances = 0
    passed: list[Values] = []
    too_large: list[Values] = []
    for values in plan_lasso_hunt(build.model, free):
        if deadline.is_over():
            break
        if any(_is_at_most(other, values) for other in too_large):
            continue
        on_progress(describe_search(strategy, values))
        seconds = min(deadline.seconds_left, SECONDS_PER_SEARCH)
        try:
            instance = build.with_parameters(values)
            result = run_strategy(instance, properties, strategy, seconds, deadline.interrupted)
        except LoadError, ParameterError, UsageError:
            # The model rejects these values, its states become too large, or covering does not apply.
            continue
        instances += 1
        match result.verdict:
            case Violated(trace):
                if not _may_lack_room(trace, instance, _harmful_raises(values, passed)):
                    return HuntResult(instances, time.process_time() - started, result, strategy, values)
            case Inconclusive() as verdict:
                too_large += [values] if verdict.cause != "other" else []
            case _ if result:
                passed.append(values)
    return HuntResult(instances, time.process_time() - started)


def _is_at_most(first: Values, second: Values) -> bool:
    return all(first[name] <= second[name] for name in first)


def _harmful_raises(values: Values, passed: Sequence[Values]) -> set[str]:
    """Return the parameters for which a search has passed at a lower value, and at the same other `values`."""
    lower = [other for other in passed if _is_at_most(other, values)]
    return {name for name in values for other in lower if {**other, name: values[name]} == values}


def _may_lack_room(trace: Trace, build: ModelBuild, ample: Collection[str]) -> bool:
    """Return True if a counterexample may be due to a capacity, or to a `Bound` other than the `ample` ones.

    A search never takes a pruned step for a disabled one. But a model can also stop at a bound with `require`, and so
    the counterexample must replay with larger bounds.
    """
    if trace.fault is not None:
        # The usual cause of a runtime error is a type whose size does not follow the parameter.
        return trace.fault.kind != "assert"
    bounds = {name: size for name, size in size_parameters(build.model).items() if size.is_bound and name not in ample}
    next_values = increment_sizes(bounds)
    if not next_values:
        return False
    wanted = {name: 2 * bounds[name].value + SPARE_ROOM for name in next_values}
    generous = {name: min(value, bounds[name].maximum or value) for name, value in wanted.items()}
    larger = next(build.valid_instances([generous, next_values]), None)
    if larger is None:
        return True
    outcome = rerun(larger.model, trace).outcome
    return not isinstance(outcome, Still) or outcome.trace.fault is not None
