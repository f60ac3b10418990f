"""The ids of a program. A model has a few nodes, and a program has orders and workers with ids of their own."""

from __future__ import annotations

from typing import Any

from quorate.data.errors import ParameterError, listed
from quorate.language.parsing.values import node_meant
from quorate.language.types import NodeType


class HasIdsError(Exception):
    """The program names something by an id that is no name of the model."""


def is_id(kind: NodeType, given: Any) -> bool:
    """True for what may be an id. A name such as `w9` is a slip where there are two workers."""
    if not isinstance(given, str | int) or isinstance(given, bool):
        return False
    text = str(given)
    return not (text.startswith(kind.prefix) and text.removeprefix(kind.prefix).isdecimal())


def refuse_ids(kind: NodeType, given: Any) -> str | None:
    """The node that is meant by its name. Raises HasIdsError for an id."""
    found = node_meant(kind, given)
    if found is None and kind.symmetric and is_id(kind, given):
        raise HasIdsError
    return found


class Ids:
    """Which node of the model stands for each id in a run. Nodes are alike, and given out in the order in which ids
    appear."""

    def __init__(self) -> None:
        self.nodes: dict[NodeType, dict[str, str]] = {}

    def node(self, kind: NodeType, given: Any) -> str | None:
        """The node that an id stands for. Raises ParameterError if the model has too few."""
        known, name = self.nodes.setdefault(kind, {}), node_meant(kind, given)
        if name is not None:
            return known.setdefault(name, name)
        if not is_id(kind, given):
            return None
        if str(given) not in known:
            free = [name for name in map(kind.label, range(kind.n)) if name not in known.values()]
            if not free:
                message = f"the model has {kind.n} of {kind.describe()}, and {given} is one more: {self}"
                raise ParameterError(message, hint="let the test use fewer, or give the model more")
            known[str(given)] = free[0]
        return known[str(given)]

    def __str__(self) -> str:
        pairs = [(name, one) for known in self.nodes.values() for one, name in known.items() if one != name]
        return listed([f"{name} is {one}" for name, one in pairs])
