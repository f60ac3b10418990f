"""Binding of a program's own ids, such as order numbers, to the few nodes of its model."""

from __future__ import annotations

from typing import Any

from quorate.data.errors import ParameterError, join_names
from quorate.language.parsing.values import resolve_node_name
from quorate.language.types import NodeType


class UnboundIdError(Exception):
    """An event refers to a node by a program id instead of by its name in the model."""


def is_program_id(kind: NodeType, value: Any) -> bool:
    """Return True if `value` can be a program id. A node-like name such as `w9` counts as a typo, not as an id."""
    if not isinstance(value, str | int) or isinstance(value, bool):
        return False
    text = str(value)
    return not (text.startswith(kind.prefix) and text.removeprefix(kind.prefix).isdecimal())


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
        """Return the node for an id, binding a free one on first use. Raises ParameterError if none is free."""
        table, name = self.nodes.setdefault(kind, {}), resolve_node_name(kind, value)
        if name is not None:
            return table.setdefault(name, name)
        if not is_program_id(kind, value):
            return None
        if str(value) not in table:
            free = [name for name in map(kind.label, range(kind.n)) if name not in table.values()]
            if not free:
                message = f"no {kind.describe()} node is left for {value}; the model has {kind.n}: {self}"
                raise ParameterError(message, hint="use fewer ids, or give the model more nodes")
            table[str(value)] = free[0]
        return table[str(value)]

    def __str__(self) -> str:
        pairs = [(name, key) for table in self.nodes.values() for key, name in table.items() if key != name]
        return join_names([f"{name} is {key}" for name, key in pairs])
