"""Errors for two different types of one name, which meet if a subclass redeclares a type that its base still uses.

Records are told apart by name, so a value of one such type would otherwise be read with the layout of the other.
"""

import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Diagnostic, join_names
from quorate.language.actions import ActionDeclaration
from quorate.language.declarations import Declaration
from quorate.language.model import Model, user_classes
from quorate.language.properties.base import Property
from quorate.language.python_types import with_parts
from quorate.language.source.locations import attributes_used_in_classes, find_declaration
from quorate.language.types import EnumType, IntType, MessageType, NetworkType, NodeType, RecordType, Type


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


def resized_type_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield an error for each redeclared type that inherited declarations still use at another size."""
    cls = type(model)
    for name, kind in model._meta.types.items():
        # A redeclared message is reported where it meets the inherited one.
        if name in model._meta.variables or isinstance(kind, MessageType) or not model._resolver.is_concrete:
            continue
        users = [user for base in user_classes(cls)[1:] for user in _users_at_old_size(model, base, name)]
        if users:
            listed = join_names(list(dict.fromkeys(users)))
            declared = find_declaration(cls, name)
            problem = f"{name} is redeclared at another size, which does not apply to the inherited {listed}"
            hint = f"redeclare {listed} too, or size the original {name} with a Param and redeclare only that"
            yield Diagnostic("Q029", problem, None if declared is None else declared.span(), hint)


def _users_at_old_size(model: Model, base: type, name: str) -> list[str]:
    """Return the members of `base` that use its own or its module's type `name`, if the model has resized that type."""
    cls = type(model)
    original = getattr(base, name, getattr(sys.modules.get(base.__module__), name, None))
    # A type remains valid if the subclass has replaced only an alias of it.
    if not isinstance(original, Declaration) or getattr(cls, original.name or name, None) is original:
        return []
    users = [member for member in vars(base) if original in with_parts(_types_used_by(cls, member))]
    if not users:
        return []
    old, new = model._resolver.type(original), model._meta.types[name]
    if old == new:
        return []
    unused_types = model._meta.types.keys() - model._meta.variables - attributes_used_in_classes(user_classes(cls))
    users = [user for user in users if user not in unused_types]
    if isinstance(old, IntType) and isinstance(new, IntType):
        # A variable can still hold every value of a narrower range.
        is_narrower = old.lo <= new.lo and new.hi <= old.hi
        return [user for user in users if not (is_narrower and user in model._meta.variables)]
    return users if old.cardinality != new.cardinality else []


def _types_used_by(model: type[Model], name: str) -> list[Declaration]:
    match member := model._meta.lookup(name):
        case Declaration():
            return [member]
        case ActionDeclaration():
            return list(member.arguments.values())
        case Property():
            return [kind for _, kind in member.each if isinstance(kind, Declaration)]
    return []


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
