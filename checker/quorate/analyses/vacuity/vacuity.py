"""Find the properties that cannot fail at a model's parameter values, and the parameters that would change that."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate.analyses.vacuity.compiled_invariant import CompiledInvariant, compile_invariants, invariants_of_build
from quorate.analyses.vacuity.validity import check_validity
from quorate.compiler.build import ModelBuild, as_build
from quorate.data.results import CannotFail, CheckResult, PropertyResults
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.host.bug_log import SuppressQuorateError
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.initial_states import count_initial_choices

MAX_INITIAL_CHOICES = 1000
"""The limit on `@init` argument combinations. A search keeps only its first witness, so CPython must try them all."""


def vacuous_invariants(
    model: Model | type[Model] | ModelBuild,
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
    build = as_build(model, cache_dir)
    invariants = [prop for prop in select_properties(build.model, properties) if prop.is_any_invariant]
    conditions = invariants_of_build(build, invariants)
    answers = check_validity(conditions, build.cache_dir, interrupted)
    vacuous = [prop.name for prop, is_valid in zip(invariants, answers, strict=True) if is_valid]
    return with_larger_parameters(build, vacuous, interrupted) if suggest else dict.fromkeys(vacuous, CannotFail())


def with_larger_parameters(
    build: ModelBuild, vacuous: Sequence[str], interrupted: Callable[[], bool]
) -> dict[str, CannotFail]:
    """Return the finding for each of these vacuous invariants, with the parameter values at which it could fail."""
    if not vacuous:
        return {}
    variants = [(values, c) for values in larger_parameters(build.model) for c in _compile_at(build, values, vacuous)]
    answers = check_validity([condition for _, condition in variants], build.cache_dir, interrupted)
    can_fail_with: dict[str, list[tuple[str, int]]] = {name: [] for name in vacuous}
    for (values, condition), is_valid in zip(variants, answers, strict=True):
        if is_valid is False:
            can_fail_with[condition.invariant.name] += values.items()
    return {name: CannotFail(tuple(values)) for name, values in can_fail_with.items()}


def with_vacuity(result: CheckResult, vacuous: Mapping[str, CannotFail]) -> CheckResult:
    """Return the result with `cannot_fail` set on the given vacuous properties. Verdicts are unchanged."""
    properties = (replace(prop, cannot_fail=vacuous.get(prop.name, prop.cannot_fail)) for prop in result.properties)
    return replace(result, properties=PropertyResults(properties))


def flag_initial_witnesses(result: CheckResult, model: Model, properties: Sequence[Property]) -> CheckResult:
    """Return the result with `cannot_fail` set on the `@reachable` properties that every initial state satisfies, and
    on such `@eventually` properties, for which a search along a scenario does not decide this."""
    witnessed = {
        item.name
        for item in result.properties
        if item.witness is not None and len(item.witness) == 1 and item.is_applicable
    }
    if result and result.along is not None:
        witnessed |= {item.name for item in result.properties if item.kind == "eventually"}
    if not witnessed or count_initial_choices(model) > MAX_INITIAL_CHOICES:
        return result
    steps = list(model._interpreter.initial_transitions())
    views = [model._interpreter.at(step.state) for step in steps if step.state is not None]
    finding = CannotFail(cause="initial", within_bounds=any(step.cut for step in steps))
    for prop in properties:
        with suppress(ConditionError):
            if prop.name in witnessed and all(condition_holds(prop, view) for view in views):
                result = with_vacuity(result, {prop.name: finding})
    return result


def larger_parameters(model: Model) -> Iterator[Mapping[str, int]]:
    """Yield one `{name: value + 1}` override for each integer parameter and each count of symmetric nodes."""
    # asymmetric nodes have fixed roles, so their number is not a free parameter
    counts = [name for name, count in model._meta.node_counts().items() if count.name == name]
    symmetric = [name for name in counts if model._meta.lookup(name).symmetric is not False]
    sizes = size_parameters(model, symmetric) | size_parameters(model, model._meta.parameters())
    for name, value in increment_sizes(sizes).items():
        yield {name: value}


def _compile_at(build: ModelBuild, values: Mapping[str, int], names: Sequence[str]) -> list[CompiledInvariant]:
    """Compile the named invariants at other parameter values. Return an empty list if the model rejects the values."""
    with SuppressQuorateError():
        for instance in build.valid_instances([values]):
            model = instance.model
            return compile_invariants(model, [prop for prop in model._meta.model_properties() if prop.name in names])
    return []
