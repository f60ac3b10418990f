"""The default networks that have too many possible messages for an engine that stores their contents."""

from typing import Any

from quorate.data.errors import ParameterError, UsageError
from quorate.language.fair_loss import default_networks
from quorate.language.networks import SPARSE_SLOTS
from quorate.language.reserved_names import declaration_error
from quorate.language.state import State
from quorate.language.types import NetworkType
from quorate.language.types.networks import SparseSetType


def sparse_networks(model: Any) -> dict[str, NetworkType]:
    networks = default_networks(model._meta.variables)
    return {name: kind for name, kind in networks.items() if isinstance(kind.contents, SparseSetType)}


def fits_kernel(model: Any, state: State) -> bool:
    """Return False if a state has more messages than a kernel has slots for."""
    return all(len(state[name]) <= SPARSE_SLOTS for name in sparse_networks(model))


def require_slots(model: Any, state: State, subject: str) -> None:
    """Raise UsageError unless a state fits a kernel. The message starts with `subject`."""
    if not fits_kernel(model, state):
        problem = f"{subject} more than {SPARSE_SLOTS} distinct messages"
        raise UsageError(problem, hint="give the network a capacity= for all the messages that one run can send")


def reject_sparse_networks(model: Any, obstacle: str | None = None) -> None:
    """Raise LoadError or ParameterError for such a network. `obstacle` says why covering is no alternative."""
    for name, kind in sparse_networks(model).items():
        problem = f"{name} has {kind.union.cardinality:,} possible messages, too many for an exact search"
        capacity = "add capacity=N, where N is the most distinct messages that one run can ever send"
        hint = f"use check --strategy cover, or {capacity}" if obstacle is None else f"{capacity}; {obstacle}"
        raise declaration_error(model, "Q016", ParameterError(problem, hint=hint), name)
