"""Merging of several log files by timestamp, with a tolerance for the skew between their clocks.

The events of one file keep their order. Events of different files are ordered by time, unless they are at most the skew
apart. Pending calls cannot express this partial order, since they would also let the events of one file swap. So a
depth-first search with memoization looks for an order that the model allows, and that order is then validated as usual.
"""

import heapq
import math
import random
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self

from quorate.data.errors import UsageError
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.call_pairing import complete_call
from quorate.extensions.conformance.configurations import Position
from quorate.extensions.conformance.event import EventInterpreter
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.logs.delayed_lines import insert_begin_events
from quorate.extensions.logs.reader import LogReader
from quorate.extensions.logs.timestamps import ABSOLUTE, ROUNDING_SECONDS

BASE_DEAD_ENDS, DEAD_ENDS_PER_EVENT, MAX_DEAD_ENDS = 100_000, 25, 1_000_000
"""The search gives up after this many dead ends without getting further into the log. The limit grows with the log,
because refuting a late event means revisiting every earlier choice."""
HASH_CODES = random.Random(0)


class FileLine(int):
    """A line number in one of several files. It prints as `3 of b.log`, so every message about it names the file."""

    file: int
    file_name: str
    time: float

    def __new__(cls, number: int, file: int, file_name: str, time: float) -> Self:
        line = super().__new__(cls, number)
        line.file, line.file_name, line.time = file, file_name, time
        return line

    def __str__(self) -> str:
        return f"{int(self)} of {self.file_name}"


@dataclass(frozen=True)
class MergedLog:
    """The `events` of several files in an order that the model allows or, if there is none, in the order that it allows
    for longest. `reordered` counts the events that precede one with an earlier timestamp. `gave_up` is True if the
    search ended before it had tried every order."""

    events: list[LogEvent]
    reordered: int
    gave_up: bool


@dataclass(eq=False, slots=True)
class _MergeEntry:
    """An event in the merge. `step` is what the monitor receives: for the end of a call, the whole call."""

    event: LogEvent
    step: LogEvent | None
    file: int
    time: float
    node: Hashable
    slot: int | None = None
    opening: _MergeEntry | None = None
    is_taken: bool = False


def merge_logs(
    readers: Sequence[LogReader], dfa: MonitorAutomaton, skew: float, on_reached: Callable[[LogEvent], None]
) -> MergedLog:
    """Read all files and order their events. `on_reached` receives the next event whenever the search gets further into
    the log. Raises UsageError if timestamps are missing or cannot be compared."""
    streams = [_timed_events(reader, file) for file, reader in enumerate(readers)]
    by_time = heapq.merge(*streams, key=lambda event: _place(event).time)
    entries = _pair_calls(list(insert_begin_events(by_time)), skew, dfa.interpreter)
    _require_comparable_clocks(readers)
    # The search holds positions, so the engine cannot be switched later.
    dfa.compile()
    monitor = RuntimeMonitor(dfa, max_history=0)
    # Slices are independent if every event names its node, and separate searches are far cheaper than a joint one.
    slices = defaultdict[Hashable, list[_MergeEntry]](list)
    for entry in entries:
        slices[entry.node].append(entry)
    start, orders, reordered, gave_up = monitor.position, [], 0, False
    for part in [entries] if None in slices else slices.values():
        search = _OrderSearch(part, monitor, start, skew, on_reached)
        # Once a search has given up, the log cannot pass, so the other slices get only a small budget.
        limit = min(DEAD_ENDS_PER_EVENT * len(part) + (0 if gave_up else BASE_DEAD_ENDS), MAX_DEAD_ENDS)
        orders.append(order := search.run(limit))
        reordered += _count_reordered(order)
        gave_up = gave_up or search.gave_up
    return MergedLog([entry.event for entry in heapq.merge(*orders, key=lambda entry: entry.time)], reordered, gave_up)


def _place(event: LogEvent) -> FileLine:
    assert isinstance(event.line, FileLine)
    return event.line


def _timed_events(reader: LogReader, file: int) -> Iterator[LogEvent]:
    """Yield the events of a file, each with a `FileLine` whose time never decreases."""
    latest = -math.inf
    for event in reader:
        if event.time is None:
            message = f"{reader.name}, {reader.unit} {event.line}: the event has no timestamp to merge the files by"
            raise UsageError(message, hint='return it from observe as "time"')
        latest = max(latest, event.time)
        event.line = FileLine(event.line, file, reader.name, latest)
        if event.thread is not None:
            event.thread = file, event.thread
        yield event


def _require_comparable_clocks(readers: Sequence[LogReader]) -> None:
    # Spans do not pass through the clock, and their times are absolute.
    used = [reader for reader in readers if reader.event_count]
    kinds = {kind: reader.name for reader in used for kind in sorted(reader.clock.kinds) or [ABSOLUTE]}
    if len(kinds) > 1:
        details = ", ".join(f"{name} has {kind}" for kind, name in kinds.items())
        hint = 'return "time" from observe, in the same form for every file'
        raise UsageError(f"the timestamps of the files cannot be compared: {details}", hint=hint)


def _pair_calls(events: Sequence[LogEvent], skew: float, interpreter: EventInterpreter) -> list[_MergeEntry]:
    """Pair the begin and end of each call, and give the call an id and a monitor slot that no other file uses.

    An end belongs to a begin in its own file or else, as after log rotation, in the only finished file that has one.
    """
    entries: list[_MergeEntry] = []
    pending: dict[Hashable, dict[int, _MergeEntry]] = {}
    slot_free_at: list[float] = []
    time, last_index = -math.inf, {_place(event).file: index for index, event in enumerate(events)}
    for index, event in enumerate(events):
        place = _place(event)
        # An inserted begin event has no time: its step may take effect right after the preceding event.
        time = time if event.time is None else place.time
        entries.append(entry := _MergeEntry(event, event, place.file, time, event.node_id))
        if event.begins is not None:
            horizon = time - skew - ROUNDING_SECONDS
            entry.slot = next((slot for slot, free in enumerate(slot_free_at) if free < horizon), len(slot_free_at))
            slot_free_at[entry.slot : entry.slot + 1] = [math.inf]
            pending.setdefault(event.begins, {})[place.file] = entry
            event.begins = f"{event.begins} #{index}"
        elif event.ends is not None:
            by_file = pending.get(event.ends, {})
            files = [place.file] if place.file in by_file else [file for file in by_file if last_index[file] < index]
            if len(files) != 1:
                # Validation refuses an end without a beginning, or ignores it in a log that starts mid-run.
                entry.step = None
                continue
            opening = by_file.pop(files[0])
            assert opening.slot is not None
            event.ends, slot_free_at[opening.slot] = opening.event.begins, time
            entry.step = complete_call(opening.event, event, interpreter)
            entry.slot = opening.slot
            entry.opening = opening
            entry.node = entry.step.node_id
    needs_state = {entry.opening for entry in entries if entry.event.state}
    for entry in entries:
        if entry.event.begins is not None and entry not in needs_state:
            entry.event = entry.step = entry.event.as_final_begin()
    return entries


def _count_reordered(order: Sequence[_MergeEntry]) -> int:
    count, earliest = 0, math.inf
    for entry in reversed(order):
        count += entry.time > earliest
        earliest = min(earliest, entry.time)
    return count


class _Path(NamedTuple):
    """A linked list of the entries taken so far, with what is needed to undo the last one."""

    parent: _Path | None
    entry: _MergeEntry
    replaced: list[tuple[Hashable, Position | None]]
    choice: int


class _OrderSearch:
    """A search for an order of the entries that the monitor accepts. It tries the order of the timestamps first."""

    def __init__(
        self,
        entries: list[_MergeEntry],
        monitor: RuntimeMonitor,
        start: Position,
        skew: float,
        on_reached: Callable[[LogEvent], None],
    ) -> None:
        self.entries = entries
        self.monitor = monitor
        self.on_reached = on_reached
        self.gave_up = False
        self._window = skew + ROUNDING_SECONDS
        self._files = defaultdict[int, list[_MergeEntry]](list)
        for entry in entries:
            self._files[entry.file].append(entry)
        self._cursors = dict.fromkeys(self._files, 0)
        self._positions: dict[Hashable, Position] = {None: start}
        """The monitor position of each node's slice. None stands for the whole log, or for the nodes not yet named."""
        self._fingerprint, self._codes = 0, dict[Hashable, int]()
        """A Zobrist hash of `_positions`, which may be too large to copy at each step."""

    def run(self, max_dead_ends: int) -> list[_MergeEntry]:
        """Return an accepted order, or else the longest accepted prefix followed by the other entries."""
        if len(self._files) < 2:
            return self.entries
        path: _Path | None = None
        best, depth, best_depth, choice, budget = path, 0, 0, 0, max_dead_ends
        dead_ends = set[Hashable]()
        reported_depth = -1
        while depth < len(self.entries):
            if self.monitor.dfa.interrupted():
                raise KeyboardInterrupt
            candidates = self._candidates()
            if depth > reported_depth and candidates:
                reported_depth = depth
                self.on_reached(candidates[0].event)
            if choice < len(candidates) and (choice or not dead_ends or self._key() not in dead_ends):
                replaced = self._take(candidates[choice])
                if replaced is None:
                    choice += 1
                    continue
                path, depth, choice = _Path(path, candidates[choice], replaced, choice), depth + 1, 0
                if depth > best_depth:
                    best, best_depth, budget = path, depth, max_dead_ends
                continue
            if len(dead_ends) >= 2 * MAX_DEAD_ENDS:
                dead_ends.clear()
            dead_ends.add(self._key())
            budget -= choice > 0
            if path is None or not budget:
                self.gave_up = path is not None
                break
            self._undo(path)
            choice, depth, path = path.choice + 1, depth - 1, path.parent
        return self._complete_order(best)

    def _complete_order(self, path: _Path | None) -> list[_MergeEntry]:
        prefix = []
        while path is not None:
            prefix.append(path.entry)
            path = path.parent
        taken = set(prefix)
        return [*reversed(prefix), *(entry for entry in self.entries if entry not in taken)]

    def _key(self) -> Hashable:
        return self._fingerprint, *self._cursors.values()

    def _candidates(self) -> list[_MergeEntry]:
        """Return the entries that may come next, earliest first."""
        heads = [entries[at] for file, entries in self._files.items() if (at := self._cursors[file]) < len(entries)]
        heads.sort(key=lambda entry: entry.time)
        limit = heads[0].time + self._window
        return [entry for entry in heads if entry.time <= limit and (entry.opening is None or entry.opening.is_taken)]

    def _take(self, entry: _MergeEntry) -> list[tuple[Hashable, Position | None]] | None:
        """Advance over an entry and return the positions that it replaced, or return None if the model forbids it."""
        positions, reached = self._positions, dict[Position, Position]()
        nodes = list(positions) if entry.node is None else [entry.node]
        before = [positions.get(node, positions[None]) for node in nodes]
        for position in before:
            if position not in reached:
                after = self._position_after(position, entry)
                if after is None:
                    return None
                reached[position] = after
        replaced = [(node, positions.get(node)) for node in nodes]
        for node, position in zip(nodes, before, strict=True):
            self._set_position(node, reached[position])
        self._cursors[entry.file] += 1
        entry.is_taken = True
        return replaced

    def _undo(self, path: _Path) -> None:
        for node, position in path.replaced:
            self._set_position(node, position)
        self._cursors[path.entry.file] -= 1
        path.entry.is_taken = False

    def _set_position(self, node: Hashable, position: Position | None) -> None:
        for changed in (self._positions.pop(node, None), position):
            if changed is not None:
                code = self._codes.get((node, changed))
                if code is None:
                    code = self._codes[node, changed] = HASH_CODES.getrandbits(128)
                self._fingerprint ^= code
        if position is not None:
            self._positions[node] = position

    def _position_after(self, position: Position, entry: _MergeEntry) -> Position | None:
        monitor, step = self.monitor, entry.step
        monitor.position = position
        if step is not None and step.begins is not None:
            assert entry.slot is not None
            monitor.begin_call_in_slot(step, entry.slot)
        elif step is not None and not monitor.advance(step, entry.slot, diagnose=False):
            return None
        return monitor.position
