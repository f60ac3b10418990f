"""Read and write sets that distinguish the message types of a network that is stored as a bitset."""

from typing import Any, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.language.types import MessageType, SetType, Type, UnionType


class Place(NamedTuple):
    """A state variable, or its messages of the type at position `option` if it is a bitset of messages."""

    variable: int
    option: int | None


def message_types(kind: Type) -> tuple[MessageType, ...]:
    """Return the message types of a bitset of messages, and none for any other type.

    Bags, queues and sets with a capacity are left out: removing a message frees a slot, which a bound can observe.
    """
    if isinstance(kind, SetType) and kind.has_bits and isinstance(kind.element, UnionType):
        return tuple(kind.element.options)
    return ()


def message_option(kind: Type, message: ir.Expr) -> int | None:
    """Return the position of a message's type in a bitset of messages, or None if it is not known statically."""
    options = message_types(kind)
    if isinstance(message, ir.Convert) and message.value.type in options:
        return options.index(message.value.type)
    return None


def places_read(system: ir.System, root: Any) -> set[Place]:
    places: set[Place] = set()
    stack = [root]
    while stack:
        match node := stack.pop():
            case ir.Elements(_, ir.Variable(kind, index), option) if option is not None and message_types(kind):
                places.add(Place(index, option))
            case ir.Operate(_, "contains" | "count", (ir.Variable(kind, index), message)):
                places |= _places_of(system, index, message_option(kind, message))
                stack.append(message)
            case ir.Variable(_, index):
                places |= _places_of(system, index)
            case _:
                stack += child_nodes(node)
    return places


def places_written(system: ir.System, root: Any) -> set[Place]:
    places: set[Place] = set()
    for node in walk_ir(root):
        match node:
            case ir.ActionIR(receives=int(index)) if not isinstance(system.variables[index][1], SetType):
                places |= _places_of(system, index)  # Only a set keeps a received message.
            case ir.Update(ir.Target(kind, index, ()), "add" | "discard", (message,)):
                places |= _places_of(system, index, message_option(kind, message))
            case ir.Store(target) | ir.Update(target):
                places |= _places_of(system, target.variable)
    return places


def _places_of(system: ir.System, index: int, option: int | None = None) -> set[Place]:
    """Return the place of one message type, or all places of the variable if `option` is None."""
    count = len(message_types(system.variables[index][1]))
    if count and option is None:
        return {Place(index, position) for position in range(count)}
    return {Place(index, option if count else None)}
