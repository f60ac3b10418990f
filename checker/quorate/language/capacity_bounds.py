"""The source of the bound `Network(capacity=N, when_full="prune")`, by which results name it."""

from __future__ import annotations

from typing import Any

from quorate.data.errors import Span
from quorate.language.network_options import bound_span
from quorate.language.networks import PruningNetworkType


def locate_capacity_bounds(model: Any) -> None:
    """Set the `capacity_span` of each network with the keyword. Raises LoadError if its source is unavailable."""
    for name, kind in model._meta.variables.items():
        if isinstance(kind, PruningNetworkType) and model._declared[name]._prunes_when_full:
            kind.capacity_span = bound_span(model, name, "capacity", kind.capacity)


def capacity_bounds(model: Any) -> dict[str, Span]:
    """Return the `capacity_span` of each network with the keyword, by variable name."""
    return {
        name: kind.capacity_span
        for name, kind in model._meta.variables.items()
        if isinstance(kind, PruningNetworkType) and kind.capacity_span is not None
    }
