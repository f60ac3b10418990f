"""Mapping of the ids in a log, such as `8f3a…`, to the nodes of the model."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from quorate.data.errors import ParameterError, UsageError, did_you_mean, join_names
from quorate.data.lenient_parsing import match_name
from quorate.extensions.conformance.event import step_argument_types
from quorate.extensions.conformance.id_binding import IdBindings
from quorate.language.model import Model
from quorate.language.parsing.values import coerce_or_keep
from quorate.language.types import NodeType, Type

type ValueMap = Mapping[str, Any]


class LogIdMapper:
    """A mapper from each id in a log to the node of the same name if it is free, or else to the next free node. If
    `per` names a node type, every id of that type maps to the first node, in its own copy of the model."""

    def __init__(self, model: Model, per: str | None = None) -> None:
        """Raise ParameterError if `per` is not a node type of the model."""
        self._arguments = {name: _fields_with_nodes(kinds) for name, kinds in step_argument_types(model).items()}
        self._variables = _fields_with_nodes(model._meta.variables)
        all_types = [kind for kinds in (*self._arguments.values(), self._variables) for kind in kinds.values()]
        self.per = None if per is None else _find_node_type(per, _node_types_in(all_types), model)
        self.ids = IdBindings()
        self._cache = defaultdict[NodeType, dict[str, str | None]](dict)
        self._slice_id: str | None = None

    @property
    def ids_by_node(self) -> dict[str, str]:
        """The log's id for each node whose name differs from that id."""
        return {label: name for table in self.ids.nodes.values() for name, label in table.items() if label != name}

    def map_ids(
        self, action: str | None, arguments: ValueMap, state: ValueMap
    ) -> tuple[ValueMap, ValueMap, str | None]:
        """Return the arguments and the state with ids replaced by nodes, and the id of the event's `per` node. Raises
        ParameterError if the log has more ids than the model has nodes, and UsageError for two `per` ids."""
        self._slice_id = None
        if arguments and (kinds := self._arguments.get(action or "")):
            arguments = self._replace_ids(kinds, arguments)
        if state and self._variables:
            state = self._replace_ids(self._variables, state)
        return arguments, state, self._slice_id

    def _replace_ids(self, kinds: Mapping[str, Type], values: ValueMap) -> ValueMap:
        replaced = dict(values)
        for name, kind in kinds.items():
            if name in replaced:
                value = replaced[name]
                if isinstance(kind, NodeType) and isinstance(value, str):
                    # Fast path: most ids are top-level strings.
                    replaced[name] = self._node_for(kind, value) or value
                else:
                    replaced[name] = coerce_or_keep(kind, value, self._node_for)
        return replaced

    def _node_for(self, kind: NodeType, log_id: Any) -> str | None:
        if isinstance(log_id, float) and log_id.is_integer():
            log_id = int(log_id)
        text = str(log_id)
        if self.per is not None and (kind is self.per or kind == self.per):
            return None if log_id is None else self._record_slice_id(kind, text)
        cache = self._cache[kind]
        if text not in cache:
            node = self.ids.bind(kind, log_id)
            if node is not None and node in cache.values():
                other = next(other for other in cache if cache[other] == node)
                message = f"the ids {other!r} and {text!r} both name the node {node}"
                raise UsageError(message, hint="make observe return one spelling for each node")
            cache[text] = node
        return cache[text]

    def _record_slice_id(self, kind: NodeType, log_id: str) -> str:
        if self._slice_id not in (None, log_id):
            message = f"the event names two {kind.describe()} nodes: {self._slice_id} and {log_id}"
            raise UsageError(message, hint="name at most one in each event, or remove per from the adapter")
        self._slice_id = log_id
        return kind.label(0)


def _fields_with_nodes(kinds: Mapping[str, Type]) -> dict[str, Type]:
    return {name: kind for name, kind in kinds.items() if any(_node_types_in([kind]))}


def _node_types_in(kinds: Iterable[Type]) -> Iterator[NodeType]:
    for kind in kinds:
        if isinstance(kind, NodeType):
            yield kind
        yield from _node_types_in(kind.parts)


def _find_node_type(name: str, nodes: Iterable[NodeType], model: Model) -> NodeType:
    by_name = {node.describe(): node for node in nodes}
    match = match_name(name, by_name)
    if match is None:
        hint = did_you_mean(name, by_name) or f"its node types: {join_names(list(by_name)) or 'none'}"
        raise ParameterError(f"per: {type(model).__name__} has no node type {name}", hint=hint)
    return by_name[match]
