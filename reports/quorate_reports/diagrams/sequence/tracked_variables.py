"""A variable, or a component of one, followed through the rows of a sequence diagram."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.data.trace import Data, StatePath
from quorate_reports.diagrams.sequence.message_matching import is_message
from quorate_reports.text.columns import text_width
from quorate_reports.text.values import format_value, printable


@dataclass(frozen=True)
class TrackedVariable:
    """A variable or a component of one, such as `charges` or `role[s1]`, with its value in each row.

    `own_label` replaces `name` on a lane that already identifies the node: `role`. `party` is the node that owns a
    variable which is not indexed by nodes.
    """

    path: StatePath
    name: str
    history: tuple[Data, ...]
    own_label: str = ""
    party: str = ""

    @cached_property
    def values(self) -> tuple[str, ...]:
        """The formatted value in each row."""
        return tuple(map(format_value, self.history))

    @property
    def label(self) -> str:
        return self.own_label or self.name

    @property
    def owner(self) -> str:
        """The node or actor on whose lane a per-node value is drawn."""
        return self.party or self.path[1]

    @property
    def ever_changes(self) -> bool:
        return any(value != self.history[0] for value in self.history)

    def entries(self) -> list[TrackedVariable]:
        """Return every map entry or record field that exists in some row. Its value is None in the other rows."""
        rows = [_components(value) for value in self.history]
        return [
            TrackedVariable(
                (*self.path, key),
                self.name + suffix,
                tuple(row.get((key, suffix)) for row in rows),
                self.own_label and self.own_label + suffix,
                self.party,
            )
            for key, suffix in dict.fromkeys(entry for row in rows for entry in row)
        ]

    def components(self) -> list[TrackedVariable]:
        """Return the map entries or record fields, or [] if their keys ever change."""
        keys = _components(self.history[0]).keys()
        return self.entries() if keys and all(_components(value).keys() == keys for value in self.history) else []

    def leaves(self) -> list[TrackedVariable]:
        """Return the innermost components, or the value itself if it has none."""
        return [leaf for component in self.components() for leaf in component.leaves()] or [self]

    def deciding_parts(self, paths: Sequence[StatePath]) -> list[StatePath]:
        """Return the `paths` that overlap this value, relative to it. The empty path stands for the entire value.

        A path that names a whole variable does not single out any of its components.
        """
        depth = len(self.path)
        specific = (path for path in paths if len(path) > 1 or depth == 1)
        return [path[depth:] for path in specific if all(map(is_same_key, path, self.path))]

    @property
    def variable(self) -> str:
        """The name of the state variable at the root of the path."""
        return self.path[0]

    @property
    def key(self) -> str:
        """The last map key or field name of the path, or "" for an entire variable."""
        return self.path[-1] if len(self.path) > 1 else ""

    @property
    def width(self) -> int:
        """The display width of the longest of the name and the values."""
        return max(text_width(text) for text in (self.name, *self.values))

    def data_at(self, row: int) -> Data:
        return self.history[min(row, len(self.history) - 1)]

    def value_at(self, row: int) -> str:
        """Return the value in `row`. The row of a failed step repeats the last value."""
        return self.values[min(row, len(self.values) - 1)]

    def changes_at(self, row: int) -> bool:
        """Return True if the value in `row` differs from the value in the previous row."""
        return row > 0 and self.value_at(row) != self.value_at(row - 1)


def is_same_key(key: str, formatted: str) -> bool:
    """Compare a key of a deciding path with a formatted value, which lacks the type names of its records."""
    if "(" not in key:
        return key == formatted
    tags = re.findall(r"\w+\(", formatted)
    return re.sub(r"\w+\(", lambda name: name[0] if name[0] in tags else "(", key) == formatted


def record_fields(value: Data) -> Mapping[str, Data]:
    """Return the fields of a record, or {} for any other value."""
    is_record = isinstance(value, dict) and not value.keys() & {"#map", "#set", "#bag", "tag"}
    return value if is_record else {}


def _components(value: Data) -> dict[tuple[str, str], Data]:
    """Return the components of a map or record, keyed by (key, accessor text), or {} for any other value."""
    if isinstance(value, dict) and "#map" in value:
        return {(format_value(key), f"[{format_value(key)}]"): item for key, item in value["#map"]}
    return {(name, f".{printable(name)}"): item for name, item in record_fields(value).items()}


def node_state(state: Mapping[str, Data], node: str) -> list[tuple[str, Data]]:
    """Return what the variables hold about a node: the map entries under its name, and the other values that name it.

    An entry under the name of another node, such as `votes[s1]`, belongs to that node whatever it contains.
    """
    parts = list[tuple[str, Data]]()
    for name, value in state.items():
        match value:
            case {"#map": list(pairs)}:
                parts += [(name, pair) for pair in pairs if _mentions(pair[0], node)]
            case {"#set": list(items)} | {"#bag": list(items)} | list(items):
                parts += [(name, item) for item in items if _mentions(item, node)]
            case _ if fields := record_fields(value):
                parts += node_state({f"{name}.{field}": item for field, item in fields.items()}, node)
            case _ if _mentions(value, node):
                parts.append((name, value))
    return parts


def _mentions(value: Data, node: str) -> bool:
    if isinstance(value, dict | list):
        return any(_mentions(item, node) for item in (value.values() if isinstance(value, dict) else value))
    return bool(value == node)


def messages_in(value: Data) -> list[Data] | None:
    """Return the messages in a set, a bag or a map of queues, or None if `value` holds anything else."""
    match value:
        case {"#set": list(items)} | {"#bag": list(items)}:
            messages = items
        case {"#map": list(pairs)} if all(isinstance(queue, list) for _, queue in pairs):
            messages = [item for _, queue in pairs for item in queue]
        case _:
            return None
    return messages if all(is_message(item) for item in messages) else None


def is_network(history: Sequence[Data]) -> bool:
    """Return True if a variable holds only messages, which the arrows already show."""
    contents = [messages_in(value) for value in history]
    return None not in contents and any(contents)
