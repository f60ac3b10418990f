"""Checks of slightly larger instances of a model, because a bug may need just one more worker or crash."""

from __future__ import annotations

import enum
import inspect
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

from quorate.analyses.check.check import check
from quorate.analyses.check.vacuity.vacuity import larger_parameters
from quorate.compiler.build import ModelBuild
from quorate.data.errors import QuorateError
from quorate.data.reasons.receipt_findings import ViolatedAtLargerParameter
from quorate.data.results import CheckResult
from quorate.data.trace import Trace
from quorate.data.verdict import Violated, exit_code
from quorate.language.loading.finder import find_variants
from quorate.language.model import Model
from quorate.language.params import Constant
from quorate.language.properties.base import ExpectedViolation
from quorate.search.verdicts import fault_result, is_network_full

MAX_INSTANCE_STATES = 300_000
MAX_INSTANCE_SECONDS = 5.0
"""The time limit for each instance. A search that reaches a limit does not count as a finding."""


@dataclass(frozen=True)
class LargerInstances:
    """The results of checking a model at neighboring parameter values. `declared` pairs each expected violation with
    the name of its declaration, and `violations` holds the others. `holds` and `unknown` list parameter values by
    verdict. `enabled` names the actions enabled in any instance."""

    violations: tuple[ViolatedAtLargerParameter, ...] = ()
    declared: tuple[tuple[str, ViolatedAtLargerParameter], ...] = ()
    holds: tuple[Mapping[str, Constant], ...] = ()
    unknown: tuple[Mapping[str, Constant], ...] = ()
    enabled: frozenset[str] = frozenset()


def check_larger_instances(build: ModelBuild, result: CheckResult, interrupted: Callable[[], bool]) -> LargerInstances:
    """Check the model with each numeric parameter incremented, and with each flag change that enables an action."""
    disabled = {action.name for action in result.actions if action.is_off}
    violations: list[ViolatedAtLargerParameter] = []
    declared: list[tuple[str, ViolatedAtLargerParameter]] = []
    holds: list[Mapping[str, Constant]] = []
    unknown: list[Mapping[str, Constant]] = []
    enabled = set[str]()
    toggles = list(toggled_parameters(build.model)) if disabled else []
    for values in (*larger_parameters(build.model), *toggles):
        try:
            outcome = check(
                build.with_parameters(values),
                max_states=MAX_INSTANCE_STATES,
                max_time=MAX_INSTANCE_SECONDS,
                interrupted=interrupted,
                symmetry=True,
            )
        except QuorateError:
            # Some combinations of parameter values are invalid.
            continue
        now_enabled = {action.name for action in outcome.actions if action.enabled}
        enabled |= now_enabled
        if values in toggles and not now_enabled & disabled:
            # The disabled actions depend on a different flag.
            continue
        match outcome.verdict:
            case Violated(trace) if not is_network_full(trace):
                violation = violation_finding(trace, values)
                name = find_declared_violation(type(build.model), violation)
                if name is None:
                    violations.append(violation)
                else:
                    declared.append((name, violation))
            case verdict:
                (holds if exit_code(verdict) == 0 else unknown).append(values)
    return LargerInstances(tuple(violations), tuple(declared), tuple(holds), tuple(unknown), frozenset(enabled))


def violation_finding(trace: Trace, values: Mapping[str, object]) -> ViolatedAtLargerParameter:
    return ViolatedAtLargerParameter(
        trace.property or (trace.kind if trace.fault is None else fault_result(trace).name), values
    )


def find_declared_violation(model: type[Model], finding: ViolatedAtLargerParameter) -> str | None:
    """Return the name under which the model or a variant declares this violation at the same parameters, or None."""
    declared = [(name, model, v) for name, v in inspect.getmembers_static(model) if isinstance(v, ExpectedViolation)]
    declared += [(variant.__name__, variant, variant.expected) for variant in find_variants(model) if variant.expected]
    for name, owner, expected in declared:
        values = {key: param.default for key, param in owner.parameters().items()} | expected.found_at
        if expected.matches(finding.broken) and all(values.get(k) == value for k, value in finding.parameters.items()):
            return name
    return None


def toggled_parameters(model: Model) -> Iterator[Mapping[str, Constant]]:
    """Yield `{name: value}` for every alternative value of each Boolean or enum parameter."""
    for name, value in model.parameters_in_use.items():
        if isinstance(value, bool | enum.Enum):
            choices = (True, False) if isinstance(value, bool) else type(value)
            yield from ({name: other} for other in choices if other is not value)
