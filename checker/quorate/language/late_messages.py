"""The bound `Network(late=N)`, which prunes every step except deliveries while more than N messages are in transit.

A state with more than N messages is *transient*. `compiler/lowering/late_messages.py` mirrors the bound in the IR.
"""

from dataclasses import dataclass
from typing import Any

from quorate.data.errors import ParameterError, Span
from quorate.language.actions import StepPruned, within
from quorate.language.network_options import bound_span
from quorate.language.networks import Network, QueueFull
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import exception_span
from quorate.language.state import State
from quorate.language.types import NetworkType, NetworkValue


@dataclass(frozen=True)
class LateBound:
    """The `late=` argument at `span`, which has the value `limit`, of the network variable `network`."""

    network: str
    kind: NetworkType
    limit: int
    span: Span

    def is_transient(self, state: State) -> bool:
        return len(NetworkValue(self.kind, state[self.network])) > self.limit

    def prune(self) -> None:
        """Prune the current step, unless bounds are being ignored."""
        try:
            within(False)
        except StepPruned:
            raise DeliveryPending(self) from None


class DeliveryPending(StepPruned):
    """Raised by a step that receives no message although the state is transient."""

    def __init__(self, bound: LateBound) -> None:
        super().__init__()
        self.bound = bound


def guard_span(stop: Exception) -> Span | None:
    """Return the source of the guard or bound that raised `stop`."""
    if isinstance(stop, QueueFull) and stop.span is not None:
        return stop.span
    return stop.bound.span if isinstance(stop, DeliveryPending) else exception_span(stop)


def resolve_late_bound(model: Any) -> LateBound | None:
    """Return a model's bound on late messages, if it has one. Parameterized proofs omit the bound.

    Raises LoadError if the model has a second network, and ParameterError if the value is invalid.
    """
    networks = {name: entry for name, entry in model._declared.items() if isinstance(entry, Network)}
    name = next((name for name, network in networks.items() if network.late is not None), None)
    if name is None:
        return None
    if len(networks) > 1:
        hint = "carry all message types in one network, or remove late="
        raise error_at(type(model), "Q009", "late= requires a model with a single network", name, hint)
    if not model._resolver.is_concrete:
        return None
    limit = model._resolver.resolve_int(networks[name].late, f"the late= of {name}")
    if limit < 0:
        raise ParameterError(f"the late= of {name} is negative: {limit}")
    return LateBound(name, model._meta.variables[name], limit, bound_span(model, name, "late", limit))
