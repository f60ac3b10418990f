"""Errors for two different types of one name, which meet if a subclass redeclares a type that its base still uses.

Records are told apart by name, so a value of one such type would otherwise be read with the layout of the other.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Diagnostic, join_names
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.source.locations import find_declaration
from quorate.language.types import EnumType, NetworkType, NodeType, RecordType, Type


@dataclass(frozen=True)
class TypeClash:
    """Two different record, node or enum types that have the same name."""

    first: Type
    second: Type

    def message(self, model: Model) -> str:
        name = self.first.describe()
        return f"two different types are named {name}: {_origin(model, self.first)} and {_origin(model, self.second)}"

    def hint(self, model: Model) -> str:
        """Suggest the variables to redeclare: those that hold a type other than the model's own of that name."""
        name = self.first.describe()
        if any(getattr(kind, "python_class", None) for kind in (self.first, self.second)):
            return "give the two types different names"
        stale = [kind for kind in (self.first, self.second) if not _denotes(model, type(model), kind)]
        holders = [
            variable for variable, kind in model._meta.variables.items() if any(t in stale for t in _named_parts(kind))
        ]
        users = join_names(holders) or f"the actions that use the inherited {name}"
        return f"redeclare {users} with {type(model).__name__}.{name}, or give the two types different names"


def find_type_clash(left: Type, right: Type) -> TypeClash | None:
    """Return a type within `left` that `right` has only in a different form under the same name, or None."""
    others = list(_named_parts(right))
    for kind in _named_parts(left) if others else ():
        namesakes = [other for other in others if other.describe() == kind.describe()]
        if namesakes and kind not in namesakes:
            return TypeClash(kind, namesakes[0])
    return None


def stale_receiver_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield an error for each handler that would never receive a message because the network carries its namesake."""
    networks = [kind for kind in model._meta.variables.values() if isinstance(kind, NetworkType)]
    carried = [message for network in networks for message in network.messages]
    for action in model._meta.actions:
        for message in () if action.message is None else action.message.options:
            namesake = next((other for other in carried if other.name == message.name), None)
            if namesake is not None and message not in carried:
                clash = TypeClash(message, namesake)
                declared = find_declaration(type(model), action.name)
                span = None if declared is None else declared.span()
                problem = f"{action.name} cannot receive {message.name}, because {clash.message(model)}"
                yield Diagnostic("Q603", problem, span, clash.hint(model))


def _named_parts(kind: Type) -> Iterator[Type]:
    if isinstance(kind, EnumType) or (isinstance(kind, RecordType | NodeType) and kind.name is not None):
        yield kind
    for part in kind.messages if isinstance(kind, NetworkType) else kind.parts:
        yield from _named_parts(part)


def _denotes(model: Model, owner: type, kind: Type) -> bool:
    """Return True if `kind` is what its name means in the class `owner`."""
    declared = getattr(owner, kind.describe(), None)
    if isinstance(kind, EnumType):
        return declared is kind.enum
    return isinstance(declared, Declaration) and model._resolver.type(declared) == kind


def _origin(model: Model, kind: Type) -> str:
    """Describe a type by the class and the line that declare it, or else by its fields."""
    if (cls := getattr(kind, "python_class", None)) is not None:
        return f"the class {cls.__qualname__}"
    name = kind.describe()
    for owner in reversed(type(model).__mro__):
        if name in vars(owner) and _denotes(model, owner, kind):
            declared = find_declaration(owner, name)
            location = "" if declared is None else f" ({Path(declared.path).name}:{declared.node.lineno})"
            return f"{owner.__name__}.{name}{location}"
    return f"{name}({', '.join(kind.fields)})" if isinstance(kind, RecordType) else f"another {name}"
