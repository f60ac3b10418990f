"""The choice of advice for a large search. It needs only the model, so it is available while the search runs."""

from collections.abc import Sequence

from quorate.analyses.cover.refusals import first_plan, validate_cover_model
from quorate.compiler.build import ModelBuild
from quorate.data.errors import QuorateError, UsageError
from quorate.data.reasons.size_advice import LimitLateMessages, LowerBounds, SizeAdvice
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.model import Model
from quorate.language.network_options import option_error
from quorate.language.networks import PruningNetworkType
from quorate.language.properties.base import Property
from quorate.language.types import NetworkType

LATE_BOUNDS = (0, 1)


def advise_on_size(build: ModelBuild, selected: Sequence[Property]) -> SizeAdvice | None:
    """Return the obstacle and the smaller sizes, or None if there are neither."""
    # `late=` comes first, because it hides fewer bugs than lower bounds do.
    edits = *late_limits(build.model)[-1:], _lower_bounds(build.model)
    return SizeAdvice(_obstacle(build, selected), tuple(filter(None, edits))) or None


def late_limits(model: Model) -> list[LimitLateMessages]:
    """Return the values of `late=` that are worth trying and below the model's own, in ascending order."""
    own = model._meta.late_bound
    networks = [name for name, kind in model._meta.variables.items() if isinstance(kind, NetworkType)]
    return [
        LimitLateMessages(network, late)
        for network in networks
        if option_error(model, network, "late") is None
        for late in LATE_BOUNDS
        if own is None or late < own.limit
    ]


def lower_values(model: Model) -> dict[str, range]:
    """Return the values of each bound and pruning capacity that can be lowered, without the declared value."""
    ranges = {}
    for name, size in size_parameters(model).items():
        if size.is_bound:
            # Zero usually disables a part of the protocol, unless that part is optional, such as one restart.
            ranges[name] = range(max(size.minimum or 0, 1 if size.value > 1 else 0), size.value)
    for name, kind in model._meta.variables.items():
        if isinstance(kind, PruningNetworkType) and option_error(model, name, "capacity") is None:
            ranges[f"{name}.capacity"] = range(1, kind.capacity)
    return {name: values for name, values in ranges.items() if values}


def _obstacle(build: ModelBuild, selected: Sequence[Property]) -> str | None:
    model = build.model
    if not any(isinstance(kind, NetworkType) for kind in model._meta.variables.values()):
        return None
    if refusal := _cover_refusal(build, selected):
        return f"{refusal}."
    # Joins reduce bags and queues, and report their own obstacles.
    kept = [kept for kept in first_plan(build, selected).kept if kept.cause not in ("bag", "fifo")]
    return f"Covering cannot reduce {kept[0].name}: {kept[0].reason()}." if kept else None


def _cover_refusal(build: ModelBuild, selected: Sequence[Property]) -> str | None:
    try:
        validate_cover_model(build, selected)
    except UsageError as error:
        return error.message
    return None


def _lower_bounds(model: Model) -> LowerBounds | None:
    """Lower each bound and pruning capacity by one, but not to zero, which usually disables a part of the protocol."""
    lower = {name: values[-1] for name, values in lower_values(model).items() if values[-1] > 0}
    try:
        type(model)(**{**model._meta.parameter_values, **lower})
    except QuorateError:
        return None
    return LowerBounds(tuple(lower.items())) if lower else None
