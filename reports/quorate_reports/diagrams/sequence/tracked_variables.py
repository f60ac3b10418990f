"""The variables that a sequence diagram follows from row to row: those that the property reads as columns beside it,
shared ones as lanes, a flag of the nodes as a wide stretch of their lanes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.data.trace import Data, Place, Trace
from quorate_reports.diagrams.sequence.message_matching import is_message
from quorate_reports.text.columns import columns_of
from quorate_reports.text.values import printable, show
from quorate_reports.text.view import TIME, View

ROOM = 72
"""The characters that all columns may take."""
MOST_COLUMNS = 6
MOST_LANES = 3
WIDEST_VALUE = 16


@dataclass(frozen=True)
class FollowedVariable:
    """A place in the state, its name, such as `charges` or `role[s1]`, and its value as text in each row."""

    place: Place
    name: str
    values: tuple[str, ...]

    @property
    def variable(self) -> str:
        """The variable that it is in."""
        return self.place[0]

    @property
    def key(self) -> str:
        """What it belongs to, if it is part of a map."""
        return self.place[-1] if len(self.place) > 1 else ""

    def is_in(self, places: Sequence[Place]) -> bool:
        """True if it is part of one of some places, and no whole variable."""
        return len(self.place) > 1 and any(self.place[: len(place)] == place for place in places if len(place) > 1)

    @property
    def width(self) -> int:
        """The characters that it takes."""
        return max(columns_of(text) for text in (self.name, *self.values))

    def at(self, row: int) -> str:
        """The value in a row. A step that fails changes nothing."""
        return self.values[min(row, len(self.values) - 1)]

    def stretches(self) -> Iterator[tuple[int, int, str]]:
        """The rows from which and up to which it has each of its values."""
        start = 0
        for row in range(1, len(self.values) + 1):
            if row == len(self.values) or self.changes(row):
                yield start, row, self.values[start]
                start = row

    def changes(self, row: int) -> bool:
        """True if it has another value than in the row before."""
        return row > 0 and self.at(row) != self.at(row - 1)


@dataclass(frozen=True)
class Following:
    """What a diagram follows. `flag` is a variable that says yes or no of each node."""

    columns: tuple[FollowedVariable, ...]
    lanes: tuple[FollowedVariable, ...]
    flag: tuple[FollowedVariable, ...]

    @property
    def variables(self) -> frozenset[str]:
        """The variables that need not be told of beside the diagram."""
        return frozenset(one.variable for one in (*self.columns, *self.lanes, *self.flag))


def following(trace: Trace, view: View) -> Following:
    """What a diagram of a trace follows, of the states in a view."""
    values = {name: [state.get(name) for state in view.states] for name in view.states[0]}
    values = {name: history for name, history in values.items() if not _is_network(history)}
    columns = _columns(trace, [*view.always, *(name for name in values if name in trace.reads)], values)
    taken = {one.variable for one in columns}
    changing = {name: history for name, history in values.items() if name not in taken and _differ(history)}
    owned = {name: history for name, history in changing.items() if _is_owned(history, trace.lanes)}
    flags = [name for name, history in owned.items() if all(map(_is_flag, history))]
    shared = [leaf for name in changing if name not in owned for leaf in _leaves(name, changing[name])]
    if view.clock:
        # the time says what all timers do
        timers = _timers(trace, view)
        shared = [leaf for leaf in shared if leaf.variable not in timers]
        shared.insert(0, FollowedVariable((TIME,), TIME, tuple(map(str, view.clock))))
    fitting = [leaf for leaf in shared if leaf.width <= WIDEST_VALUE]
    # several would have to be told apart
    flag = tuple(_leaves(flags[0], owned[flags[0]])) if len(flags) == 1 else ()
    return Following(columns, tuple(fitting) if len(shared) == len(fitting) <= MOST_LANES else (), flag)


def _timers(trace: Trace, view: View) -> set[str]:
    """The variables that run with the time."""
    ticks = [number for number, step in enumerate(trace.steps) if step.is_tick]
    return {name for n in ticks for name, value in view.states[n].items() if value != view.states[n - 1][name]}


def _columns(trace: Trace, names: Sequence[str], values: Mapping[str, Sequence[Data]]) -> tuple[FollowedVariable, ...]:
    """The variables that have room, each whole; of those with many places those that decide."""
    found: list[FollowedVariable] = []
    deciding = trace.decided_by
    # those that decide come first
    for name in sorted(dict.fromkeys(names), key=lambda name: all(place[0] != name for place in deciding)):
        leaves = list(_leaves(name, values[name], deciding))
        if not _fit([*found, *leaves]):
            leaves = [leaf for leaf in leaves if leaf.is_in(deciding)]
        if leaves and _fit([*found, *leaves]):
            found += leaves
    return tuple(found)


def _fit(columns: Sequence[FollowedVariable]) -> bool:
    return len(columns) <= MOST_COLUMNS and sum(one.width + 3 for one in columns) <= ROOM


def _leaves(name: str, values: Sequence[Data], deciding: Sequence[Place] = ()) -> Iterator[FollowedVariable]:
    """The places in a variable that change, or decide, as deep as its values are alike; without any, all of it."""
    places = list(_places((name,), printable(name), values))
    yield from [leaf for leaf in places if len({*leaf.values}) > 1 or leaf.is_in(deciding)] or places


def _places(place: Place, name: str, values: Sequence[Data]) -> Iterator[FollowedVariable]:
    parts = [_entries(value) for value in values]
    first = parts[0]
    if not first or any(part.keys() != first.keys() for part in parts):
        yield FollowedVariable(place, name, tuple(map(show, values)))
        return
    for key, written in first:
        yield from _places((*place, key), f"{name}{written}", [part[key, written] for part in parts])


def _entries(value: Data) -> dict[tuple[str, str], Data]:
    """The parts of a map or a record, by their keys and how these are written; none of anything else."""
    match value:
        case {"#map": list(pairs)}:
            return {(show(key), f"[{show(key)}]"): item for key, item in pairs}
        case {"#set": _} | {"#bag": _} | {"tag": _}:
            return {}
        case dict():
            return {(name, f".{printable(name)}"): item for name, item in value.items()}
    return {}


def _differ(values: Sequence[Data]) -> bool:
    return any(value != values[0] for value in values)


def _is_owned(values: Sequence[Data], nodes: Sequence[str]) -> bool:
    """True if a variable has a value for each of some nodes."""
    match values[0]:
        case {"#map": [*pairs]} if pairs:
            return all(key in nodes for key, _ in pairs)
    return False


def _is_flag(value: Data) -> bool:
    return all(isinstance(item, bool) for _, item in value["#map"])


def messages_in(value: Data) -> list[Data] | None:
    """The messages in a set, a bag, or queues; None for anything else."""
    match value:
        case {"#set": list(items)} | {"#bag": list(items)}:
            found = items
        case {"#map": list(pairs)} if all(isinstance(queue, list) for _, queue in pairs):
            found = [item for _, queue in pairs for item in queue]
        case _:
            return None
    return found if all(is_message(item) for item in found) else None


def _is_network(values: Sequence[Data]) -> bool:
    """True if a variable holds messages, which the arrows show."""
    found = [messages_in(value) for value in values]
    return None not in found and any(found)
