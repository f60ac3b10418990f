"""Caveats in a receipt (a verification summary): aspects of a design that were not checked."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum
from typing import assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class FaultNotModeled:
    """A fault that was not injected: "crash", "loss", "duplication" or "partition"."""

    kind: str


class NoLivenessProperty(Fieldless):
    """A model that has no liveness property."""


@dataclass(frozen=True)
class LargerSizesUnchecked:
    """A caveat that the model was checked only up to these parameter values."""

    parameters: Mapping[str, object]


@dataclass(frozen=True)
class InstanceUnchecked:
    """Neighboring parameter values at which the model was not shown to hold. `why` is empty if they were not tried."""

    parameters: Mapping[str, object]
    why: str = ""


@dataclass(frozen=True)
class SizeNotRaised:
    """A `size`, such as "workers=1", that the model does not allow a receipt to raise."""

    size: str
    why: str


@dataclass(frozen=True)
class LemmasUnchecked:
    """Listed lemmas that were not evaluated in every reachable state."""

    why: str


@dataclass(frozen=True)
class BeyondBoundsUnchecked:
    """A caveat that states more than a few steps beyond the model's bounds were not explored."""

    bounds: tuple[str, ...]


@dataclass(frozen=True)
class DisabledActions:
    """Actions that a parameter disables."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class DeclaredViolation:
    """Parameter values at which the model is known to violate a property. `name` identifies the declaration."""

    broken: str
    parameters: Mapping[str, object]
    name: str


@dataclass(frozen=True)
class VacuousAtThisSize:
    """Properties that are vacuously true at the checked parameter values, but could fail at larger ones."""

    properties: tuple[str, ...]


@dataclass(frozen=True)
class NoKillsInSample:
    """Properties that detected none of a sample of `tried` mutants of the model."""

    properties: tuple[str, ...]
    tried: int


class NoConformanceTests(Fieldless):
    """A design whose implementation was not tested for conformance."""


@dataclass(frozen=True)
class OtherCodeUntested:
    """A caveat that the conformance tests were seen to run only these implementation files."""

    files: tuple[str, ...]


@dataclass(frozen=True)
class NoContention:
    """Conformance tests in which no schedule reordered steps that access the same state of the model."""

    tests: tuple[str, ...]


type ReceiptCaveat = (
    FaultNotModeled
    | NoLivenessProperty
    | LargerSizesUnchecked
    | InstanceUnchecked
    | SizeNotRaised
    | LemmasUnchecked
    | BeyondBoundsUnchecked
    | DisabledActions
    | DeclaredViolation
    | VacuousAtThisSize
    | NoKillsInSample
    | NoConformanceTests
    | OtherCodeUntested
    | NoContention
)

FAULT_CAVEATS = {
    "crash": "node crashes",
    "partition": "temporary network partitions",
    "loss": "message loss",
    "duplication": "message duplication",
}


def describe_caveat(caveat: ReceiptCaveat) -> str:
    """Format a caveat as a lower-case phrase to list under "not checked"."""
    match caveat:
        case FaultNotModeled(kind):
            return FAULT_CAVEATS[kind]
        case NoLivenessProperty():
            return "liveness: no property requires progress"
        case LargerSizesUnchecked(parameters):
            return f"instances larger than {_format_parameters(parameters)}"
        case InstanceUnchecked(parameters, why):
            return _format_parameters(parameters) + (f": {why}" if why else "")
        case SizeNotRaised(size, why):
            return f"sizes beyond {size} ({why})"
        case LemmasUnchecked(why):
            return f"the lemmas: {why}"
        case BeyondBoundsUnchecked(bounds):
            return f"states far beyond the bound{'s' * (len(bounds) > 1)} {join_names(bounds)}"
        case DisabledActions(actions):
            return f"{join_names(actions)}, which a parameter disables"
        case DeclaredViolation(broken, parameters, name):
            return f"{_format_parameters(parameters)}, a known limit: {name} declares that {broken} fails there"
        case VacuousAtThisSize(properties):
            return f"{join_names(properties)}: vacuously true with these parameters"
        case NoKillsInSample(properties, tried):
            return f"whether {join_names(properties)} can fail: not violated by any of {tried} sampled mutants"
        case NoConformanceTests():
            return "conformance of the code to the model"
        case OtherCodeUntested(files):
            return f"code outside {join_names(files)}"
        case NoContention(tests):
            return f"races: the operations in {join_names(tests)} never contended for the same state"
        case _:
            assert_never(caveat)


def _format_parameters(parameters: Mapping[str, object]) -> str:
    return join_names(
        [f"{name}={value.value if isinstance(value, Enum) else value}" for name, value in parameters.items()]
    )
