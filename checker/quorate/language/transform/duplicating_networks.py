"""FIFO networks with `duplicates=True`, whose links may deliver a message several times in a row.

Each handler gets a generated twin, which delivers the head of a queue and leaves a copy of it there. The copy takes the
place of the original, so a duplicate needs no room. The twin is not fair, and the handler itself still consumes the
message, so a fair handler ends the repetition.

Every duplicate may be answered, so no capacity suffices for the replies. A send to a full queue is therefore pruned.
"""

from dataclasses import dataclass
from typing import Any

from quorate.language.actions import Action, ActionDeclaration
from quorate.language.declarations import Union
from quorate.language.networks import DuplicatingNetworkType, Network
from quorate.language.reserved_names import error_at
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.templates import template
from quorate.language.types import NetworkType

RECEIVING_FAULTS = ("loss", "duplication", "repeat", "crash")
"""The kinds of `fault_actions` that can receive a message, but are no handlers."""


@dataclass(frozen=True)
class DuplicateDelivery(ActionDeclaration):
    """The twin of a handler. `origin` has everything that it was generated from."""

    network: str = ""
    origin: tuple[Any, ...] = ()


@template
def _twin() -> None:
    def NAME(self: Any, M: Any, *ARGUMENTS: Any) -> None:  # noqa: N802, N803
        """A message is delivered, and a copy of it stays at the head of its queue."""
        self.NETWORK._put_back(M)
        self.HANDLER(M, *ARGUMENTS)


def is_duplicate_delivery(model: Any, action: str) -> bool:
    return isinstance(model._meta.lookup(action), DuplicateDelivery)


def add_duplicate_deliveries(model: Any) -> None:
    """Give a model class the twins of its handlers, and remove inherited twins that no longer apply."""
    twins = _generate_twins(model)
    inherited = model._declarations(DuplicateDelivery)
    for name in inherited.keys() - twins.keys():
        setattr(model, name, None)
    for name, twin in twins.items():
        if name not in inherited and model._meta.lookup(name) is not None:
            raise error_at(model, "Q007", f"duplicates=True needs the name {name} for a step", name, "rename it")
        # An inherited twin is kept if possible, because faults or a scenario may have wrapped it.
        if name not in inherited or inherited[name].origin != twin.origin:
            setattr(model, name, twin)


def _generate_twins(model: Any) -> dict[str, DuplicateDelivery]:
    networks = {name: network for name, network in model._declarations(Network).items() if network._may_repeat_head}
    twins = {}
    for network_name, network in networks.items():
        # Like the engines, this matches messages by name: a subclass may redeclare a message type.
        carried = {message.name for message in network.messages}
        suffix = f"_from_{network_name}" if len(networks) > 1 else ""
        for handler_name, handler in _handlers(model).items():
            options = handler.message.options if isinstance(handler.message, Union) else (handler.message,)
            if messages := tuple(option for option in options if option.name in carried):
                name = f"duplicate_and_{handler.name}{suffix}"
                twins[name] = _generate_twin(model, name, network_name, handler_name, messages)
    return twins


def _handlers(model: Any) -> dict[str, Any]:
    return {
        name: action
        for name, action in model._declarations(ActionDeclaration).items()
        # The compiler reports a handler that has no parameter for its message.
        if action.message is not None and action.arg_names
        if not isinstance(action, DuplicateDelivery) and model.fault_actions.get(name) not in RECEIVING_FAULTS
    }


def _generate_twin(model: Any, name: str, network: str, method: str, messages: tuple[Any, ...]) -> DuplicateDelivery:
    handler = model._meta.lookup(method)
    received, *others = handler.arg_names
    definition = _twin.statements(NAME=name, M=received, ARGUMENTS=tuple(others), NETWORK=network, HANDLER=method)
    body = GeneratedModule(f"duplicates of {model.__name__}", {}).execute(definition)[name]
    # The compiler inlines only the functions of a module, and `@after_step` calls this one.
    body.__module__ = model.__module__
    message = Union(*messages) if len(messages) > 1 else messages[0]
    domains = {field: getattr(handler, field) for field in ("arguments", "contents", "drawn")}
    origin = (network, method, messages, handler.arg_names, domains)
    return DuplicateDelivery("receive", body, message=message, network=network, origin=origin, **domains)


def without_idle_twins(model: Any, actions: list[Action]) -> list[Action]:
    """Drop the twins for a network that a parameter has made a set, or whose duplicates it has turned off.

    Raises LoadError if a twin could take its message from another network.
    """
    networks = {name: kind for name, kind in model._meta.variables.items() if isinstance(kind, NetworkType)}
    carried = [message.name for kind in networks.values() for message in kind.messages]
    duplicating = {name: kind for name, kind in networks.items() if isinstance(kind, DuplicatingNetworkType)}
    for name, kind in duplicating.items():
        if shared := [message.name for message in kind.messages if carried.count(message.name) > 1]:
            problem = f"{name} has duplicates=True, so no other network may carry {shared[0]}"
            raise error_at(type(model), "Q009", problem, name, "give each network its own message types")
    idle = {name for name, twin in model._declarations(DuplicateDelivery).items() if twin.network not in duplicating}
    return [action for action in actions if action.name not in idle]
