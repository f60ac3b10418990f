"""The small instances on which the solver and the walk compare a model's encoding."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterator, Mapping

from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.compiler.build import ModelBuild
from quorate.language.active_assumptions import assumed_parameters, satisfies_assumptions
from quorate.language.model import declared_parameters

MAX_VALUE = 7
"""The largest value that is tried in order to satisfy an `Assume`."""
MAX_RELATED = 5
"""The most parameters whose values are varied together for that."""
MAX_ATTEMPTS = 8
"""The most instances that may fail to load before only the node count is changed."""
COST_OF_LOWERING = 3
"""A value below the target may switch code off, so it counts as much as this many steps above the target."""


def small_instance(build: ModelBuild, free: Collection[str], nodes: int, others: int) -> ModelBuild:
    """Return the valid instance that is closest to having `nodes` nodes, and `others` for each other free parameter.

    Only the first node type has `nodes` nodes. Further ones, such as values or keys, count as other parameters.
    """
    model = build.model
    declared = declared_parameters(model)
    main_count = next((name for name in node_count_parameters(model) if name in free), None)
    allowed = {}
    target = {}
    for name in free:
        lowest = declared[name].minimum or 0
        highest = declared[name].maximum
        allowed[name] = range(lowest, max(lowest, MAX_VALUE if highest is None else min(highest, MAX_VALUE)) + 1)
        wanted = nodes if name == main_count else others
        target[name] = max(lowest, min(wanted, allowed[name][-1]))
    nearby = (
        values
        for values in _by_distance(target, allowed, assumed_parameters(model))
        if satisfies_assumptions(model, values)
    )
    only_nodes = {name: value for name, value in target.items() if name == main_count}
    candidates = [*itertools.islice(nearby, MAX_ATTEMPTS), only_nodes]
    return next(build.valid_instances(candidates), build)


def _by_distance(
    target: Mapping[str, int], allowed: Mapping[str, range], related: Collection[str]
) -> Iterator[dict[str, int]]:
    """Yield `target`, and then the assignments that differ from it in the `related` parameters, closest first."""
    yield dict(target)
    names = [name for name in target if name in related][:MAX_RELATED]

    def distance(values: tuple[int, ...]) -> int:
        gaps = (value - target[name] for name, value in zip(names, values, strict=True))
        return sum(gap if gap >= 0 else -gap * COST_OF_LOWERING for gap in gaps)

    for values in sorted(itertools.product(*(allowed[name] for name in names)), key=distance)[1:]:
        yield {**target, **dict(zip(names, values, strict=True))}
