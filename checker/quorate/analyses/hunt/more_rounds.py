"""The covering searches with more rounds than a suite has. Some real bugs in Raft need six terms."""

from collections.abc import Collection, Sequence
from contextlib import suppress

from quorate.analyses.cover.refusals import covering_applies
from quorate.analyses.hunt.plan import Values
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.loading.property_selection import select_properties
from quorate.search.cover.plan import plan_covering
from quorate.search.cover.round_plan import choose_round_variables

MAX_ROUNDS = 6


def plan_more_rounds(
    build: ModelBuild, free: Collection[str], names: Sequence[str], starts: Sequence[Values]
) -> list[Values]:
    """Return the parameter values of searches for the properties `names` that go beyond the searches `starts`.

    Only the `free` parameters may change. Each maximal start gets one more round. The one with the most rounds goes
    last, and to `MAX_ROUNDS` at once, since a covering search finishes each round before it begins the next.
    """
    bound = _round_bound(build, free, names)
    if bound is None or not starts:
        return []
    largest = [start for start in starts if not any(_exceeds(other, start) for other in starts)]
    deepest = max(largest, key=lambda start: start[bound])
    plan = [{**start, bound: start[bound] + 1} for start in largest if start is not deepest]
    limit = size_parameters(build.model)[bound].maximum or MAX_ROUNDS
    return [*plan, {**deepest, bound: max(deepest[bound] + 1, min(MAX_ROUNDS, limit))}]


def _exceeds(values: Values, other: Values) -> bool:
    """Return True if some integer is larger than in `other`, and every other value is equal."""
    pairs = [(value, other[name]) for name, value in values.items() if value != other[name]]
    return bool(pairs) and all(type(value) is int and value > lower for value, lower in pairs)


def _round_bound(build: ModelBuild, free: Collection[str], names: Sequence[str]) -> str | None:
    """Return the `Bound` that sets the range of the round variable, if there is one."""
    with suppress(LoadError, ParameterError):
        selected = select_properties(build.model, names)
        if not covering_applies(build, selected):
            return None
        plan = plan_covering(build.model, build.system(selected))
        cells = list(choose_round_variables(plan).values())
        for name, size in size_parameters(build.model, free).items():
            for larger in build.valid_instances([{name: size.value + 1}] if size.is_bound else []):
                raised = plan_covering(larger.model, larger.system(selected))
                if any(raised.cells.get(cell) != plan.cells[cell] for cell in cells):
                    return name
    return None
