"""Find the invariants that cannot fail at a model's parameter values, and the parameters that would change that."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from quorate.analyses.check.vacuity.compiled_invariant import CompiledInvariant, conditions_of
from quorate.analyses.check.vacuity.validity import validity
from quorate.compiler.build import Build, build_of
from quorate.data.errors import QuorateError
from quorate.data.results import CannotFail, CheckResult, PropertyResults
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model
from quorate.language.params import Param, one_larger

INVARIANTS = ("invariant", "step_invariant")


def vacuous_invariants(
    model: Model | type[Model] | Build,
    properties: Sequence[str] | None = None,
    *,
    suggest: bool = True,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] = lambda: False,
) -> dict[str, CannotFail]:
    """Return, by name, the invariants and step invariants that are true in every type-correct state of the model.

    `properties` selects some by name. `suggest` also looks for parameters at which each could fail. An invariant that
    z3 cannot decide within its budget is left out. This may fork, so no other thread may be running.

    Raises LoadError and ParameterError as `check` does.
    """
    build = build_of(model, cache_dir)
    chosen = chosen_properties(build.model, properties)
    system = build.system(chosen)
    compiled = {prop.name: prop for prop in system.properties}
    invariants = [prop for prop in chosen if prop.kind in INVARIANTS]
    conditions = [CompiledInvariant(build.model, prop, system, compiled[prop.name]) for prop in invariants]
    answers = validity(conditions, build.cache_dir, interrupted)
    vacuous = [prop.name for prop, is_valid in zip(invariants, answers, strict=True) if is_valid]
    if not vacuous or not suggest:
        return dict.fromkeys(vacuous, CannotFail())
    raised = [(values, one) for values in larger(build.model) for one in _conditions_at(build, values, vacuous)]
    answers = validity([condition for _, condition in raised], build.cache_dir, interrupted)
    can_fail_with: dict[str, list[tuple[str, int]]] = {name: [] for name in vacuous}
    for (values, condition), is_valid in zip(raised, answers, strict=True):
        if is_valid is False:
            can_fail_with[condition.invariant.name] += values.items()
    return {name: CannotFail(tuple(values)) for name, values in can_fail_with.items()}


def with_vacuity(result: CheckResult, vacuous: Mapping[str, CannotFail]) -> CheckResult:
    """Return the result with `cannot_fail` set on these properties. No verdict changes."""
    properties = (replace(prop, cannot_fail=vacuous.get(prop.name)) for prop in result.properties)
    return replace(result, properties=PropertyResults(properties))


def larger(model: Model) -> Iterator[Mapping[str, int]]:
    """Yield each integer parameter and each number of symmetric nodes, raised by one."""
    # asymmetric nodes have fixed roles, so their number is not a free parameter
    counts: dict[str, Param] = dict(model._node_counts())
    symmetric = {name: count for name, count in counts.items() if model.lookup(name).symmetric is not False}
    current = {name: count.default for name, count in symmetric.items()} | model.parameter_values
    for name, value in one_larger({**symmetric, **model.parameters()}, current).items():  # type: ignore[arg-type]
        yield {name: value}


def _conditions_at(build: Build, values: Mapping[str, int], names: Sequence[str]) -> list[CompiledInvariant]:
    """Return the named invariants at other parameter values; none if the model rejects those values."""
    try:
        model = build.at(values).model
        return conditions_of(model, [prop for prop in model.model_properties() if prop.name in names])
    except QuorateError:
        return []
