"""The source of the bound `Network(capacity=N, when_full="prune")`, by which results name it."""

from typing import Any

from quorate.data.errors import Span
from quorate.language.network_options import bound_span, option_error
from quorate.language.networks import PruningNetworkType


def pruning_networks(model: Any) -> dict[str, PruningNetworkType]:
    """Return the networks whose capacity is a search bound, by variable name."""
    return {name: kind for name, kind in model._meta.variables.items() if isinstance(kind, PruningNetworkType)}


def locate_capacity_bounds(model: Any) -> None:
    """Set the `capacity_span` of each network with the keyword. Raises LoadError if its source is unavailable."""
    for name, kind in pruning_networks(model).items():
        if model._declared[name]._prunes_when_full:
            kind.capacity_span = bound_span(model, name, "capacity", kind.capacity)


def capacity_bounds(model: Any) -> dict[str, Span]:
    """Return the `capacity_span` of each network with the keyword, by variable name."""
    networks = pruning_networks(model).items()
    return {name: kind.capacity_span for name, kind in networks if kind.capacity_span is not None}


def larger_capacities(model: Any) -> tuple[str, ...]:
    """Return the next capacity of each pruning network: as an option if `-p` can set it, and otherwise as a keyword."""
    return tuple(
        f"-p {name}.capacity={kind.capacity + 1}"
        if option_error(model, name, "capacity") is None
        else f"capacity={kind.capacity + 1} in the declaration of {name}"
        for name, kind in pruning_networks(model).items()
    )
