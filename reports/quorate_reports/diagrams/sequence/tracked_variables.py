"""Selection of the variables that a sequence diagram tracks across rows: columns for those that the property reads,
lanes for shared variables, and a bar on the lifelines for a per-node flag."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate.data.trace import Data, StatePath, Trace
from quorate_reports.diagrams.sequence.message_matching import is_message
from quorate_reports.text.columns import text_width
from quorate_reports.text.values import format_value, printable
from quorate_reports.text.view import TIME_VAR, StateView

MAX_TOTAL_WIDTH = 72
"""The combined width of all variable columns, in characters."""
MAX_COLUMNS = 6
MAX_VARIABLE_LANES = 3
MAX_VALUE_WIDTH = 16


@dataclass(frozen=True)
class TrackedVariable:
    """A variable or a component of one, such as `charges` or `role[s1]`, with its value in each row.

    `own_label` replaces `name` on a lane that already identifies the node: `role`.
    """

    path: StatePath
    name: str
    history: tuple[Data, ...]
    own_label: str = ""

    @cached_property
    def values(self) -> tuple[str, ...]:
        """The formatted value in each row."""
        return tuple(map(format_value, self.history))

    @property
    def label(self) -> str:
        return self.own_label or self.name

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
        return [path[depth:] for path in specific if path[:depth] == self.path[: len(path)]]

    @property
    def variable(self) -> str:
        """The name of the state variable at the root of the path."""
        return self.path[0]

    @property
    def key(self) -> str:
        """The last map key or field name of the path, or "" for an entire variable."""
        return self.path[-1] if len(self.path) > 1 else ""

    def is_under_any_path(self, paths: Sequence[StatePath]) -> bool:
        """Return True if this component is at or below one of `paths`. Paths that name a whole variable are ignored."""
        return len(self.path) > 1 and any(self.path[: len(path)] == path for path in paths if len(path) > 1)

    @property
    def width(self) -> int:
        """The display width of the longest of the name and the values."""
        return max(text_width(text) for text in (self.name, *self.values))

    def value_at(self, row: int) -> str:
        """Return the value in `row`. The row of a failed step repeats the last value."""
        return self.values[min(row, len(self.values) - 1)]

    def value_runs(self) -> Iterator[tuple[int, int, str]]:
        """Yield (start, end, value) for each maximal range of rows with the same value."""
        start = 0
        for row in range(1, len(self.values) + 1):
            if row == len(self.values) or self.changes_at(row):
                yield start, row, self.values[start]
                start = row

    def changes_at(self, row: int) -> bool:
        """Return True if the value in `row` differs from the value in the previous row."""
        return row > 0 and self.value_at(row) != self.value_at(row - 1)


@dataclass(frozen=True)
class TrackedVariables:
    """The variables that a diagram shows as `columns`, as `lanes`, and as a `flag` on the nodes' lifelines. `flag` has
    one entry per node of a boolean map."""

    columns: tuple[TrackedVariable, ...]
    lanes: tuple[TrackedVariable, ...]
    flag: tuple[TrackedVariable, ...]


def select_tracked_variables(trace: Trace, view: StateView) -> TrackedVariables:
    """Choose which variables of `view` are shown as columns, as lanes and as a per-node flag."""
    histories = {name: [state.get(name) for state in view.states] for name in view.states[0]}
    histories = {name: history for name, history in histories.items() if not is_network(history)}
    columns = _select_columns(trace, [*view.pinned, *(name for name in histories if name in trace.reads)], histories)
    shown = {column.variable for column in columns}
    changing = {name: history for name, history in histories.items() if name not in shown and _ever_changes(history)}
    per_node = {name: history for name, history in changing.items() if _is_per_node(history, trace.lanes)}
    flags = [name for name, history in per_node.items() if all(map(_is_boolean_map, history))]
    shared = [leaf for name in changing if name not in per_node for leaf in _shown_leaves(name, changing[name])]
    if view.clock:
        # A single lane for the time replaces the lanes of all timers.
        timers = _timer_variables(trace, view)
        shared = [leaf for leaf in shared if leaf.variable not in timers]
        shared.insert(0, TrackedVariable((TIME_VAR,), TIME_VAR, view.clock))
    fitting = [leaf for leaf in shared if leaf.width <= MAX_VALUE_WIDTH]
    # Show a flag only if there is exactly one, since several would be indistinguishable.
    flag = tuple(_shown_leaves(flags[0], per_node[flags[0]])) if len(flags) == 1 else ()
    return TrackedVariables(columns, tuple(fitting) if len(shared) == len(fitting) <= MAX_VARIABLE_LANES else (), flag)


def _timer_variables(trace: Trace, view: StateView) -> set[str]:
    """Return the variables that change on clock ticks."""
    ticks = [number for number, step in enumerate(trace.steps) if step.is_tick]
    return {name for n in ticks for name, value in view.states[n].items() if value != view.states[n - 1][name]}


def _select_columns(
    trace: Trace, names: Sequence[str], histories: Mapping[str, Sequence[Data]]
) -> tuple[TrackedVariable, ...]:
    """Choose the variable columns that fit. A variable that is too wide is cut down to the parts that determine the
    verdict."""
    columns: list[TrackedVariable] = []
    deciding = trace.decided_by
    # Variables that decide the property have priority.
    for name in sorted(dict.fromkeys(names), key=lambda name: all(path[0] != name for path in deciding)):
        leaves = list(_shown_leaves(name, histories[name], deciding))
        if not _columns_fit([*columns, *leaves]):
            leaves = [leaf for leaf in leaves if leaf.is_under_any_path(deciding)]
        if leaves and _columns_fit([*columns, *leaves]):
            columns += leaves
    return tuple(columns)


def _columns_fit(columns: Sequence[TrackedVariable]) -> bool:
    return len(columns) <= MAX_COLUMNS and sum(column.width + 3 for column in columns) <= MAX_TOTAL_WIDTH


def _shown_leaves(name: str, history: Sequence[Data], deciding: Sequence[StatePath] = ()) -> Iterator[TrackedVariable]:
    """Yield a variable's innermost components that change or determine the verdict, or all of them if none do."""
    leaves = list(TrackedVariable((name,), printable(name), tuple(history)).leaves())
    yield from [leaf for leaf in leaves if len({*leaf.values}) > 1 or leaf.is_under_any_path(deciding)] or leaves


def record_fields(value: Data) -> Mapping[str, Data]:
    """Return the fields of a record, or {} for any other value."""
    is_record = isinstance(value, dict) and not value.keys() & {"#map", "#set", "#bag", "tag"}
    return value if is_record else {}


def _components(value: Data) -> dict[tuple[str, str], Data]:
    """Return the components of a map or record, keyed by (key, accessor text), or {} for any other value."""
    if isinstance(value, dict) and "#map" in value:
        return {(format_value(key), f"[{format_value(key)}]"): item for key, item in value["#map"]}
    return {(name, f".{printable(name)}"): item for name, item in record_fields(value).items()}


def _ever_changes(history: Sequence[Data]) -> bool:
    return any(value != history[0] for value in history)


def _is_per_node(history: Sequence[Data], nodes: Sequence[str]) -> bool:
    """Return True if a variable is a non-empty map whose keys are all nodes."""
    match history[0]:
        case {"#map": [*pairs]} if pairs:
            return all(key in nodes for key, _ in pairs)
    return False


def _is_boolean_map(value: Data) -> bool:
    return all(isinstance(item, bool) for _, item in value["#map"])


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
