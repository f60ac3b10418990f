"""The source of the bound `Network(capacity=N, when_full="prune")`, by which results name it."""

from __future__ import annotations

from typing import Any

from quorate.data.errors import Span
from quorate.language.network_options import bound_span
from quorate.language.networks import PruningNetworkType
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import find_declaration


def locate_capacity_bounds(model: Any) -> None:
    """Set the `capacity_span` of each network with the keyword. Raises LoadError if its source is unavailable."""
    for name, kind in model._meta.variables.items():
        if not isinstance(kind, PruningNetworkType) or not model._declared[name]._prunes_when_full:
            continue
        # A generated subclass may hold an edited copy of the declaration.
        statements = (find_declaration(base, name) for base in type(model).__mro__)
        statement = next(filter(None, statements), None)
        if statement is None:
            problem = f"the source of {name}, which has when_full=, cannot be read"
            raise error_at(type(model), "Q009", problem, name, f"declare {name} in the class body")
        kind.capacity_span = bound_span(model, name, "capacity", statement)


def capacity_bounds(model: Any) -> dict[str, Span]:
    """Return the `capacity_span` of each network with the keyword, by variable name."""
    return {
        name: kind.capacity_span
        for name, kind in model._meta.variables.items()
        if isinstance(kind, PruningNetworkType) and kind.capacity_span is not None
    }
