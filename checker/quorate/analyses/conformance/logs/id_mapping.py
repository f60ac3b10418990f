"""The ids of a running system, such as `8f3a…`, as the nodes of its model."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, TypeAlias

from quorate.analyses.conformance.id_binding import Ids
from quorate.data.errors import ParameterError, UsageError, listed, nearest
from quorate.data.lenient_parsing import name_meant
from quorate.language.model import Model
from quorate.language.parsing.values import as_meant
from quorate.language.types import NodeType, Type

Named: TypeAlias = Mapping[str, Any]


class NodeNames:
    """Which node each id of a log stands for: the one of this name, or else the next that is free.

    If a log is judged `per` a kind of nodes, each of these is the first node to a copy of the model of its own.
    """

    def __init__(self, model: Model, per: str | None = None) -> None:
        """Raises ParameterError if the model has no such kind of nodes."""
        actions = {action.name: action.kinds for action in model.actions if action.kind != "init"}
        self._arguments = {name: _with_nodes(kinds) for name, kinds in actions.items()}
        self._variables = _with_nodes(model.variables)
        every = [kind for kinds in (*self._arguments.values(), self._variables) for kind in kinds.values()]
        self.per = None if per is None else _called(per, _nodes(every), model)
        self.ids = Ids()
        self._known: dict[NodeType, dict[Any, str | None]] = {}
        self._own: str | None = None

    @property
    def strangers(self) -> dict[str, str]:
        """The ids that the log has for nodes, by the name of the node, where the two differ."""
        return {label: name for known in self.ids.nodes.values() for name, label in known.items() if label != name}

    def named(self, action: str | None, arguments: Named, state: Named) -> tuple[Named, Named, str | None]:
        """The arguments of an action and the state, with nodes in place of ids; and the id that they are judged by.

        Raises UsageError if the log has more of them than the model has nodes.
        """
        self._own = None
        if arguments and (kinds := self._arguments.get(action or "")):
            arguments = self._within(kinds, arguments)
        if state and self._variables:
            state = self._within(self._variables, state)
        return arguments, state, self._own

    def _within(self, kinds: Mapping[str, Type], said: Named) -> Named:
        found = dict(said)
        for name, kind in kinds.items():
            if name in found:
                given = found[name]
                if isinstance(kind, NodeType) and isinstance(given, str):
                    # most ids are here
                    found[name] = self._node(kind, given) or given
                else:
                    found[name] = as_meant(kind, given, self._node)
        return found

    def _node(self, kind: NodeType, given: Any) -> str | None:
        if kind is self.per or kind == self.per:
            return self._own_node(kind, str(given))
        known = self._known.setdefault(kind, {})
        if given not in known:
            known[given] = self.ids.node(kind, given)
        return known[given]

    def _own_node(self, kind: NodeType, given: str) -> str:
        if self._own not in (None, given):
            message = f"it is about two of {kind.describe()}: {self._own} and {given}"
            raise UsageError(message, hint="with per = ... each line is about one of them")
        self._own = given
        return kind.label(0)


def _with_nodes(kinds: Mapping[str, Type]) -> dict[str, Type]:
    return {name: kind for name, kind in kinds.items() if any(_nodes([kind]))}


def _nodes(kinds: Iterable[Type]) -> Iterator[NodeType]:
    """The node types among some, and in their parts."""
    for kind in kinds:
        if isinstance(kind, NodeType):
            yield kind
        yield from _nodes(kind.parts)


def _called(name: str, nodes: Iterable[NodeType], model: Model) -> NodeType:
    known = {node.describe(): node for node in nodes}
    meant = name_meant(name, known)
    if meant is None:
        hint = nearest(name, known) or f"there is {listed(list(known)) or 'none'}"
        raise ParameterError(f"per: {type(model).__name__} has no nodes {name}", hint=hint)
    return known[meant]
