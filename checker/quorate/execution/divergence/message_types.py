"""The correspondence between the message types of two versions of a model."""

import enum
from collections.abc import Mapping
from typing import Any

from quorate.language.model import Model
from quorate.language.types import MessageType, NetworkType, NodeType, Type, UnionType


def message_types(*kinds: Type) -> dict[str, MessageType]:
    """Return the message types and union variants that occur in some types, by name and in declaration order."""
    return {str(part.name): part for kind in kinds for part in kind.walk() if isinstance(part, MessageType)}


def renamed_messages(source: Model, target: Model) -> dict[str, str]:
    """Map each message type that only `source` has to the one with its fields and position that only `target` has."""
    variables = [model._meta.variables for model in (source, target)]
    shared = message_types(*variables[0].values()).keys() & message_types(*variables[1].values()).keys()
    names: dict[str, str] = {}
    for variable in (name for name in variables[0] if name in variables[1]):
        before, after = (message_types(kinds[variable]) for kinds in variables)
        for old, new in zip(before, after, strict=False):
            is_free = shared.isdisjoint((old, new)) and old not in names and new not in names.values()
            if is_free and shape_key(before[old].fields) == shape_key(after[new].fields):
                names[old] = new
    return names


def messages_in_transit(network: Any) -> list[Any]:
    """Return the messages in the data of a network of any form. Other data has none."""
    if not isinstance(network, Mapping):
        return []
    queued = [message for _, queue in network.get("#map", ()) for message in queue]
    return [*network.get("#set", ()), *network.get("#bag", ()), *queued]


def type_key(part: Any, *, with_messages: bool = True) -> Any:
    """Return a key that is equal for identical type declarations, even if they were loaded from different files."""
    if not with_messages and isinstance(part, NetworkType):
        # The links and the capacity follow from the message types.
        return "network", part.form
    if not with_messages and isinstance(part, MessageType | UnionType):
        return "message"
    if isinstance(part, Type):
        key = (part.n, part.name, part.symmetric) if isinstance(part, NodeType) else part.key()
        return type(part).__name__, type_key(key, with_messages=with_messages)
    if isinstance(part, type) and issubclass(part, enum.Enum):
        return part.__name__, tuple(part.__members__)
    if isinstance(part, Mapping | tuple | list):
        items = part.items() if isinstance(part, Mapping) else part
        return tuple(type_key(item, with_messages=with_messages) for item in items)
    return part


def shape_key(part: Any) -> Any:
    """Return a `type_key` that ignores which message types a value can hold."""
    return type_key(part, with_messages=False)
