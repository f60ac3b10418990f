"""The preparation of a suite for a run: one uniquely named check for each point of a parameter sweep."""

import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate.analyses.suite.checks import ProofCheck, ReplayCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.config_schema import format_parameter
from quorate.analyses.suite.design_choices import validate_design_choices
from quorate.analyses.suite.former_names import with_current_names
from quorate.analyses.suite.known_violations import mark_known_violations
from quorate.data.errors import QuorateError, UsageError, did_you_mean
from quorate.host.files import portable_path
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.params import constant_to_data


def prepare_suite(suite: Suite) -> Suite:
    """Return a suite with its sweeps expanded and its known violations marked. Raises UsageError if it is invalid."""
    sweeps = [_expand_sweep(check) for check in suite.checks]
    pairs = list(zip(suite.checks, sweeps, strict=True))
    # A check whose model cannot be loaded fails later, when it runs.
    checks = disambiguate_names([point for check, points in pairs for point in points or [check]])
    checks = with_current_names(checks)
    suite = replace(suite, checks=tuple(checks), unloadable=tuple(check for check, points in pairs if not points))
    validate_highlights(suite.checks)
    validate_design_choices(suite.checks)
    return mark_known_violations(suite)


def _expand_sweep(check: SuiteCheck) -> list[SuiteCheck]:
    """Return a check for each combination of parameter values, or none if the model or a value is invalid."""
    if isinstance(check, ReplayCheck):
        return [check]
    try:
        unbounded, points = check.expand_parameters(load_with_faults(check.spec, check.faults))
    except QuorateError:
        return []
    swept = tuple(name for name in points[0] if any(point[name] != points[0][name] for point in points))
    checks = []
    for point in points:
        values = {name: format_parameter(constant_to_data(value)) for name, value in point.items()}
        checks.append(replace(check, parameters=values | dict.fromkeys(unbounded, "any"), swept=swept))
    return checks


def disambiguate_names(checks: Sequence[SuiteCheck]) -> list[SuiteCheck]:
    """Return the checks with unique names.

    Colliding names are extended by their limits, then by their folder relative to the common root, then by a number.
    Other names stay unchanged, because baselines use them as keys.
    """
    folders = {str(check.origin.folder.resolve()) for check in checks}
    root = Path(os.path.commonpath(folders)) if folders else Path()
    suffixers: tuple[Callable[[SuiteCheck, int], str], ...] = (
        lambda check, number: check.limit_options,
        lambda check, number: f" in {portable_path(check.origin.folder.resolve().relative_to(root))}",
        lambda check, number: f" ({number})" if number > 1 else "",
    )
    result = list(checks)
    for suffixer in suffixers:
        by_name: dict[str, list[int]] = {}
        for index, check in enumerate(result):
            by_name.setdefault(check.name, []).append(index)
        for indices in by_name.values():
            for number, index in enumerate(indices if len(indices) > 1 else (), start=1):
                check = result[index]
                result[index] = replace(check, name_suffix=check.name_suffix + suffixer(check, number))
    return result


def with_searched_properties(check: SuiteCheck, selected: Sequence[SuiteCheck]) -> SuiteCheck:
    """Tell a proof which properties the `selected` searches must show at its instance. The run fails if one of them
    does not finish, so they can stand in for that part of the proof's cross-check."""
    if not isinstance(check, ProofCheck):
        return check
    searches = [other for other in selected if isinstance(other, SearchCheck) and other.expects_to_hold]
    names: set[str] = set()
    # Running the checks will report an error.
    with suppress(QuorateError):
        values = check.load_instance()._meta.parameter_values
        for search in searches:
            if (search.spec, search.faults) != (check.spec, check.faults):
                continue
            # A search in an included file may waive a rule that the proof has.
            meta = search.load_instance()._meta
            if meta.parameter_values == values:
                declared = {prop.name for prop in meta.model_properties()}
                names |= declared.intersection(search.properties or declared)
    return replace(check, searched=tuple(sorted(names)))


def validate_highlights(checks: Sequence[SuiteCheck]) -> None:
    """Raise UsageError if a suite's `highlight` list names a property that none of its models has."""
    highlighted = list(dict.fromkeys(name for check in checks for name in check.origin.highlight))
    defined: set[str] = set()
    candidates = [check for check in checks if check.origin.highlight]
    # One instance of each model usually has all the names, and instances take time to create.
    one_per_model = {check.spec: check for check in candidates}
    for check in (*one_per_model.values(), *candidates):
        try:
            defined |= {prop.name for prop in check.load_instance()._meta.model_properties()}
        except QuorateError:
            # Running the check will report this error.
            return
        if defined.issuperset(highlighted):
            return
    for name in highlighted:
        if name not in defined:
            hint = did_you_mean(name, defined) or "remove it from `highlight`"
            raise UsageError(f"{checks[0].origin.suite} highlights {name}, which none of its models has", hint=hint)
