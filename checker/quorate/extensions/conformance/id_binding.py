"""Binding of a program's own ids, such as order numbers, to the few nodes of its model."""

from typing import Any

from quorate.data.errors import ParameterError, join_names
from quorate.language.parsing.values import resolve_node_name
from quorate.language.types import NodeType


class UnboundIdError(Exception):
    """An event refers to a node by a program id instead of by its name in the model."""


def is_program_id(kind: NodeType, value: Any) -> bool:
    """Return True if `value` can be a program id. A node-like name such as `w9` counts as a typo, not as an id, except
    for `w0` in a program that counts from zero."""
    if not isinstance(value, str | int) or isinstance(value, bool):
        return False
    text = str(value)
    # Existing logs may have ids such as `c17` for a type whose nodes were n1, n2, ….
    prefix = kind.former_prefix or kind.prefix
    number = text.removeprefix(prefix)
    return not (text.startswith(prefix) and number.isdecimal() and number != "0")


def parse_node_name(kind: NodeType, value: Any) -> str | None:
    """Return the node that `value` names, or None. Raises UnboundIdError if `value` is a program id."""
    name = resolve_node_name(kind, value)
    if name is None and kind.symmetric and is_program_id(kind, value):
        raise UnboundIdError
    return name


class IdBindings:
    """The model node bound to each program id in one run. Nodes are symmetric, so they are assigned in order."""

    def __init__(self) -> None:
        self.nodes: dict[NodeType, dict[str, str]] = {}

    def bind(self, kind: NodeType, value: Any) -> str | None:
        """Return the node for an id, binding a free one on first use. Two ids never share a node: an id that is a
        node's name gets that node only if it is free. Raises ParameterError if there is no node for the id."""
        table, name = self.nodes.setdefault(kind, {}), resolve_node_name(kind, value)
        if name is None and not is_program_id(kind, value):
            return None
        key = str(value) if name is None else name
        if key not in table:
            free = [node for node in map(kind.label, range(kind.n)) if node not in table.values()]
            if not free:
                message = f"no {kind.describe()} node is left for {value}; the model has {kind.n}: {self}"
                raise ParameterError(message, hint="use fewer ids, or give the model more nodes")
            if name is not None and name not in free and not kind.symmetric:
                message = f"{value} names {kind.noun_phrase()} node that is already bound to another id: {self}"
                raise ParameterError(
                    message, hint="translate every id to a node name, since the nodes are not symmetric"
                )
            table[key] = key if key in free else free[0]
        return table[key]

    def __str__(self) -> str:
        pairs = [(name, key) for table in self.nodes.values() for key, name in table.items() if key != name]
        return join_names([f"{name} is {key}" for name, key in pairs])
