"""The small instances in which validation checks a proof for any size."""

import itertools
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from typing import Any

from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError
from quorate.language.inspection.active_assumptions import assumed_parameters, satisfies_assumptions
from quorate.language.inspection.scope_limits import instance_scope
from quorate.language.model import Model, declared_parameters
from quorate.language.types import NodeType

MAX_VALUE = 7
"""The largest value that is tried in order to satisfy an `Assume`."""
MAX_RELATED = 5
"""The most parameters whose values are varied together for that."""
MAX_ATTEMPTS = 8
"""The most instances that may fail to load before only the node count is changed."""
COST_OF_LOWERING = 3
"""A value below the target may switch code off, so it counts as much as this many steps above the target."""


def small_instance(
    build: ModelBuild, free: Collection[str], nodes: int, others: int, lengths: int | None = None
) -> ModelBuild:
    """Return the valid instance that is closest to having `nodes` nodes, and `others` for each other free parameter.

    Only the first node type has `nodes` nodes. Further ones, such as values or keys, count as other parameters.
    `lengths` is another value for the parameters that set the size of a collection.
    """
    limits = () if lengths is None else instance_scope(build.model).limits
    preferred = {name: lengths for limit in limits if limit.kind == "capacity" for name in limit.parameters}
    return next(build.valid_instances(_closest_values(build.model, free, nodes, others, preferred)), build)


def growing_instances(build: ModelBuild, free: Collection[str]) -> Iterator[ModelBuild]:
    """Yield distinct instances with 4 to 7 nodes, or as close to that as the parameters `free` allow, or else `build`.

    If no node count is free, all free parameters grow instead. Unlike `small_instance`, this never searches for an
    initial state, which can take very long with seven nodes.
    """
    has_free_count = any(name in free for name in node_count_parameters(build.model))
    seen = set[ModelBuild]()
    for size in range(4 if has_free_count else 2, MAX_VALUE + 1):
        for values in _closest_values(build.model, free, size, 2 if has_free_count else size):
            with suppress(LoadError, ParameterError):
                instance = build.with_parameters(values)
                if (
                    satisfies_assumptions(build.model, values)
                    and not instance.model._interpreter.unfit_initial_values()
                ):
                    break
        else:
            continue
        if instance not in seen and all(node_count(other.model) <= node_count(instance.model) for other in seen):
            seen.add(instance)
            yield instance
    if not seen:
        yield build


def node_count(model: Model) -> int:
    """Return the size of the model's largest node type, or 0 if it has none."""
    return max((kind.cardinality for kind in model._meta.types.values() if isinstance(kind, NodeType)), default=0)


def _closest_values(
    model: Model, free: Collection[str], nodes: int, others: int, preferred: Mapping[str, Any] | None = None
) -> list[dict[str, int]]:
    declared = declared_parameters(model)
    main_count = next((name for name in node_count_parameters(model) if name in free), None)
    allowed = {}
    target = {}
    for name in free:
        lowest = declared[name].minimum or 0
        highest = declared[name].maximum
        allowed[name] = range(lowest, max(lowest, MAX_VALUE if highest is None else min(highest, MAX_VALUE)) + 1)
        wanted = nodes if name == main_count else (preferred or {}).get(name, others)
        target[name] = max(lowest, min(wanted, allowed[name][-1]))
    nearby = (
        values
        for values in _by_distance(target, allowed, assumed_parameters(model))
        if satisfies_assumptions(model, values)
    )
    only_nodes = {name: value for name, value in target.items() if name == main_count}
    return [*itertools.islice(nearby, MAX_ATTEMPTS), only_nodes]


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
