"""Selection of the state that a sequence diagram draws on its lanes: on a node's lane if it belongs to that node,
otherwise on a lane of its own."""

import re
import sys
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from math import inf

from quorate.data.trace import BlockedStep, SequencePosition, StatePath, Trace
from quorate_reports.diagrams.palette import SHADE_COUNT
from quorate_reports.diagrams.sequence.actor_lanes import actor_variables
from quorate_reports.diagrams.sequence.lane_roles import constant_roles
from quorate_reports.diagrams.sequence.lane_values import Cell, LaneValue, ValueStyle, is_enum
from quorate_reports.diagrams.sequence.last_writes import cell_value, last_writes
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable, is_network, record_fields
from quorate_reports.text.columns import text_width
from quorate_reports.text.values import Change, printable
from quorate_reports.text.view import TIME_VAR, StateView

__all__ = ["Cell", "LaneState", "LaneValue"]

MAX_NODE_VALUES = 5
"""The number of values on a node's lane, unless the user or the model asks for more."""
MAX_VARIABLE_LANES = 4
MAX_CONTEXT_LANES = 3
MAX_LANES = 8
"""Shared variables that the property does not read get lanes up to this total, or up to `MAX_CONTEXT_LANES`."""
MAX_CONTEXT_WIDTH = 16
MAX_VALUE_WIDTH = 40
"""A value with more characters is split into its components, or is listed with the step's other changes."""
MAX_DECIDING_WIDTH = 140
"""The limit for a value that decides the verdict and cannot be split."""
MAX_CAUSE_VARIABLES = 2
MAX_ROLES = 2
MIN_FREE_SHADES = 4


class LaneState:
    """The values on the lanes of a diagram. `shared` holds those that get a lane of their own.

    `owners` maps the name of each node, and the key of each actor, that has a lane to the lane's index.
    """

    def __init__(self, trace: Trace, view: StateView, owners: Mapping[str, int]) -> None:
        trace = _with_causes(trace)
        self._trace, self._view, self._owners = trace, view, owners
        self._actor_variables = actor_variables(trace)
        self._nodes = [node for node in trace.lanes if node in owners]
        # The values of pinned expressions are listed in every row's note instead.
        names = [name for name in view.states[0] if name not in view.pinned]
        histories = {name: tuple(state.get(name) for state in view.states) for name in names}
        variables = [TrackedVariable((name,), printable(name), history) for name, history in histories.items()]
        self._variables = {tracked.variable: tracked for tracked in variables if not is_network(tracked.history)}
        # A choice by the user or the model replaces the automatic one.
        self._requested = [name for name in self._variables if name in (view.only or trace.diagram_variables)]
        # A failed statement has no property, but it names the values that it read.
        sources = " ".join(source for source, _ in trace.fault.values) if trace.fault else ""
        reads = {*trace.reads, *re.findall(r"\bself\.(\w+)", sources)}
        # The protocol's variables tell the story. A record of them is drawn only if it decides the verdict.
        reads |= {source for name in reads for source in self._recorded_sources(name)}
        for name in trace.history.keys() - {*self._requested, *(path[0] for path in trace.decided_by)}:
            self._variables.pop(name, None)
        read = [name for name in self._variables if name in reads and not self._requested]
        # Variables that decide the property have priority.
        self._read = sorted(read, key=lambda name: all(path[0] != name for path in trace.decided_by))
        for name in set(trace.bound_counters) - {*self._requested, *self._read}:
            self._variables.pop(name, None)
        self._observed = {name for name, tracked in self._variables.items() if self._is_observers_table(tracked)}
        self._per_node = {
            name: self._node_groups(tracked)
            for name, tracked in self._variables.items()
            if self._is_per_node(tracked) and name not in self._observed
        }
        for name, tracked in self._variables.items():
            if name not in self._per_node and (party := self._sole_writing_party(tracked)):
                self._per_node[name] = self._party_groups(replace(tracked, party=party))
        self.last_writes = last_writes(trace)
        self._on_nodes = self._style_groups(self._select_node_groups())
        self._shorten_field_labels()
        self._positions = list(self._drawn_positions())
        self.shared = tuple(self._select_shared())
        self._shared_styles = [ValueStyle([tracked], self._nodes) for tracked in self.shared]

    def _recorded_sources(self, name: str) -> Iterator[str]:
        """Yield the variables that a history variable has recorded in this run: those that change with it."""
        record = self._variables.get(name)
        rows = [] if record is None else list(filter(record.changes_at, range(len(self._trace.steps))))
        for source in self._trace.history.get(name, ()):
            if source in self._variables and any(map(self._variables[source].changes_at, rows)):
                yield source

    def values_at(self, row: int, lane_count: int, *, is_last: bool) -> tuple[tuple[LaneValue, ...], ...]:
        """Return the values on each lane after a row's step. The lanes of `shared` are the last ones."""
        deciding = self._trace.decided_by if is_last else ()
        lanes: list[list[LaneValue]] = [[] for _ in range(lane_count - len(self.shared))]
        for tracked, style in self._on_nodes:
            value = self._lane_value(tracked, style, row, deciding)
            lanes[self._owners[tracked.owner]].append(self._with_positions(value, tracked, row))
        for tracked, style in zip(self.shared, self._shared_styles, strict=True):
            lanes.append([self._lane_value(tracked, style, row, deciding)])
        return tuple(map(tuple, lanes))

    def _lane_value(
        self, tracked: TrackedVariable, style: ValueStyle, row: int, deciding: Sequence[StatePath]
    ) -> LaneValue:
        """Return a lane's value. A step invariant also reads the state before, so its deciding values show both."""
        inputs = [path for number, path in _prominent_inputs(self._trace) if number == row]
        value = style.lane_value(tracked, row, deciding)
        is_input = bool(tracked.deciding_parts(inputs)) and not any(map(tracked.changes_at, range(row + 1)))
        value = replace(value, cause_rank=self._cause_rank(tracked), is_input=is_input)
        divergence = None if tracked.variable in self._trace.history else self._trace.divergence
        if divergence is not None and self._trace.is_new_step(row):
            # The cells are those of the one step that the summary names.
            cells = divergence.cells if divergence.summary.startswith(f"Step {row} ") else ()
            is_whole = not cells or (tracked.variable,) in cells
            value = replace(value, is_edited=bool(tracked.deciding_parts(cells)) or (is_whole and value.is_changed))
        if not deciding and tracked.changes_at(row) and tracked.deciding_parts(self.last_writes.get(row, ())):
            return replace(value, is_last_write=True)
        is_transition = self._trace.kind == "step_invariant" and value.is_blamed and tracked.changes_at(row)
        if is_transition and value.kind in ("number", "text"):
            return replace(value, text=f"{tracked.value_at(row - 1)} → {value.text}")
        return value

    def _with_positions(self, value: LaneValue, tracked: TrackedVariable, row: int) -> LaneValue:
        """Mark a value by which the violated condition indexes a sequence, or the places in such a sequence."""
        for sequence, index, position in self._positions:
            if _is_counterpart(tracked, index) and value.kind == "number":
                value = replace(value, is_index=True)
            if _is_counterpart(tracked, sequence):
                neighbors = (other for other, _ in self._on_nodes if other.owner == tracked.owner)
                numbers = (other.data_at(row) for other in neighbors if _is_counterpart(other, index))
                places = (number + position.offset for number in numbers if isinstance(number, int))
                # A slice ends between two cells, and an index points to the middle of one.
                pointers = [place + (0 if position.is_slice else 0.5) for place in places if abs(place) < sys.maxsize]
                value = replace(value, pointers=tuple(dict.fromkeys((*value.pointers, *pointers))))
        return value

    def _drawn_positions(self) -> Iterator[tuple[TrackedVariable, TrackedVariable, SequencePosition]]:
        """Yield a sequence and its index, with the position, if the lane of one node shows both."""
        drawn = {tracked.path: tracked for tracked, _ in self._on_nodes}
        sequences = {tracked.path for tracked, style in self._on_nodes if style.kind == "sequence"}
        for position in self._trace.positions:
            if position.sequence in sequences and position.index in drawn:
                sequence, index = drawn[position.sequence], drawn[position.index]
                if sequence.owner == index.owner:
                    yield sequence, index, position

    @property
    def node_variables(self) -> list[list[TrackedVariable]]:
        """The values that change on the nodes, drawn or not, in groups that have one value per node."""
        return [group for groups in self._per_node.values() for group in groups if _changes(group)]

    def roles(self) -> dict[str, tuple[str, ...]]:
        """Return, for each node, the values that never change and distinguish it from the other nodes of its type."""
        drawn = {tracked.path for tracked, _ in self._on_nodes}
        roles: dict[str, list[str]] = {node: [] for node in self._nodes}
        # Without steps, every variable is constant.
        for variable in self._variables.values() if len(self._trace.steps) > 1 else ():
            for node, role in constant_roles(variable, self._trace.lanes, drawn):
                roles.get(node, []).append(role)
        return {node: tuple(labels[:MAX_ROLES]) for node, labels in roles.items()}

    def repeats(self, milestone: str, row: int) -> bool:
        """Return True if a milestone such as `result = 0` only states a value that its row draws on a lane."""
        match = re.fullmatch(r'(\S+) ==? "?([^\s"]+)"?', milestone)
        drawn = (*(tracked for tracked, _ in self._on_nodes), *self.shared)
        return match is not None and any(
            (tracked.name, tracked.value_at(row).strip('"')) == match.groups() and tracked.changes_at(row)
            for tracked in drawn
        )

    def shows(self, change: Change) -> bool:
        """Return True if a change is to a value that is drawn on a lane."""
        drawn = (*(tracked for tracked, _ in self._on_nodes), *self.shared)
        return any(
            change.path == tracked.name or change.path.startswith((f"{tracked.name}[", f"{tracked.name}."))
            for tracked in drawn
        )

    def written_lanes(self, row: int) -> list[int]:
        """Return the lanes of the nodes whose drawn values change in a row."""
        owners = (tracked.owner for tracked, _ in self._on_nodes if tracked.changes_at(row))
        return [self._owners[owner] for owner in dict.fromkeys(owners) if owner in self._nodes]

    def only_observes(self, row: int) -> bool:
        """Return True if a row only changes a party's table about other nodes."""
        changed = {name for name, tracked in self._variables.items() if tracked.changes_at(row)}
        return bool(changed) and changed <= self._observed

    # -- the lanes of nodes

    def _is_observers_table(self, tracked: TrackedVariable) -> bool:
        """Return True for a map between nodes that never act, if only one party writes it."""
        if not self._is_per_node(tracked) or not self._sole_writing_party(tracked):
            return False
        active = {step.node for step in self._trace.steps}
        passive = [node for node in self._trace.lanes if node not in active]
        pairs = (pair for value in tracked.history for pair in value["#map"])
        return all(key in passive and value in (*passive, None) for key, value in pairs)

    def _is_per_node(self, tracked: TrackedVariable) -> bool:
        """Return True if a variable is a map whose keys are all nodes, or that holds the state of other actors."""
        if not all(isinstance(value, dict) and "#map" in value for value in tracked.history):
            return False
        keys = [key for value in tracked.history for key, _ in value["#map"]]
        if tracked.variable in self._actor_variables or self._type_prefix(tracked):
            return True
        return bool(keys) and all(key in self._trace.lanes for key in keys)

    def _type_prefix(self, variable: TrackedVariable) -> str:
        """Return "Reader " for a map whose keys have the lanes "Reader r1" and "Reader r2", or else "".

        A trace stores no types, so this works only if the types have different sizes.
        """
        by_type: dict[str, list[str]] = {}
        for kind, _, node in (lane.rpartition(" ") for lane in self._trace.lanes if " " in lane):
            by_type.setdefault(f"{kind} ", []).append(node)
        entries = variable.entries() if by_type else []
        prefixes = [prefix for prefix, nodes in by_type.items() if nodes == [entry.key for entry in entries]]
        return prefixes[0] if len(prefixes) == 1 else ""

    def _sole_writing_party(self, tracked: TrackedVariable) -> str:
        """Return the `Party` that makes all changes to a variable, or "" if there is none."""
        writers = {step.node for row, step in enumerate(self._trace.steps) if tracked.changes_at(row)}
        parties = [node for node in self._nodes if writers == {node} and node in self._trace.parties]
        return parties[0] if parties else ""

    def _party_groups(self, variable: TrackedVariable) -> list[list[TrackedVariable]]:
        """Split a party's variable into the values that matter. Each forms a group of its own."""
        groups = (group for leaf in variable.components() or [variable] for group in self._split([leaf]))
        return [group for group in groups if any(map(self._matters, group))]

    def _node_groups(self, variable: TrackedVariable) -> list[list[TrackedVariable]]:
        """Split a per-node variable into groups of values that have the same label, one value per node."""
        prefix = self._type_prefix(variable)
        entries = [replace(entry, party=prefix and prefix + entry.key) for entry in variable.entries()]
        entries = [entry for entry in entries if entry.owner in self._owners]
        groups = self._split([replace(entry, own_label=variable.name) for entry in entries])
        relevant = [group for group in groups if any(map(self._matters, group))]
        return groups if not relevant and variable.variable in self._requested else relevant

    def _split(self, group: list[TrackedVariable]) -> list[list[TrackedVariable]]:
        """Split records into fields and wide or partly deciding maps into entries. Omit what remains too wide."""
        is_record = all(record_fields(value) for tracked in group for value in tracked.history)
        fits = all(self._fits(tracked) for tracked in group)
        parts = dict[str, list[TrackedVariable]]()
        if is_record or not fits or any(map(self._decides_in_part, group)):
            for part in (part for tracked in group for part in tracked.components()):
                if is_record or self._matters(part):
                    parts.setdefault(part.label, []).append(part)
        if parts:
            return [smaller for part in parts.values() for smaller in self._split(part)]
        width = MAX_DECIDING_WIDTH if any(map(self._decides, group)) else MAX_VALUE_WIDTH
        is_kept = all(tracked.variable in self._requested or self._fits(tracked, width) for tracked in group)
        return [group] if group and is_kept else []

    def _fits(self, tracked: TrackedVariable, width: int = MAX_VALUE_WIDTH) -> bool:
        style = ValueStyle([tracked], self._nodes)
        values = (style.lane_value(tracked, row, ()) for row in range(len(tracked.history)))
        texts = ("|".join(cell.text for cell in value.cells) or value.text for value in values)
        return all(text_width(text) <= width for text in texts)

    def _matters(self, tracked: TrackedVariable) -> bool:
        """Return True if a value changes, decides the verdict or is read on the way to it."""
        return tracked.ever_changes or self._decides(tracked) or self._cause_rank(tracked) < inf

    def _cause_rank(self, tracked: TrackedVariable) -> float:
        return next((rank for rank, cause in enumerate(self._trace.causes) if tracked.deciding_parts(cause.cells)), inf)

    def _decides(self, tracked: TrackedVariable) -> bool:
        return bool(tracked.deciding_parts(self._trace.decided_by))

    def _decides_in_part(self, tracked: TrackedVariable) -> bool:
        """Return True if marking a value as a whole would also mark components that play no part."""
        return len(set(map(self._decides, tracked.leaves()))) > 1

    def _select_node_groups(self) -> list[list[TrackedVariable]]:
        """Choose the requested values, or else those that the property reads, their inputs, and others that change."""
        if self._requested:
            return [group for name in self._requested for group in self._per_node.get(name, ())]
        read = [group for name in self._read for group in self._per_node.get(name, ())]
        read.sort(key=lambda group: (not any(map(self._decides, group)), min(map(self._cause_rank, group))))
        chosen = _add_while_room([], read, MAX_NODE_VALUES)
        # A log's entries are stamped with a `term`, which is hard to follow without the variable of that name.
        stamps = {name for group in chosen for name in ValueStyle(group, self._nodes).cell_fields}
        others = [group for groups in self._per_node.values() for group in groups if group not in chosen]
        chosen = _add_while_room(chosen, [group for group in others if group[0].label in stamps], MAX_NODE_VALUES)
        others = [group for group in others if group not in chosen]
        enums = [group for group in others if self._is_enum(group) and _changes(group)]
        if not any(map(self._is_enum, chosen)):
            # An enum is usually the node's role or phase, and a color takes no space.
            chosen += _add_while_room([], enums, 1)
        others.sort(key=lambda group: min(map(self._cause_rank, group)))
        # The cause of a violation is often in a variable that the property does not read.
        return _add_while_room(chosen, [group for group in others if group not in chosen], MAX_NODE_VALUES)

    def _is_enum(self, group: Sequence[TrackedVariable]) -> bool:
        return is_enum((value for tracked in group for value in tracked.history), self._trace.lanes)

    def _style_groups(self, groups: Sequence[list[TrackedVariable]]) -> list[tuple[TrackedVariable, ValueStyle]]:
        """Pair each value with its style, in declaration order. An enum has priority over a boolean as the color."""
        enums = sorted(filter(self._is_enum, groups), key=lambda group: isinstance(group[0].history[0], bool))
        colors = _add_while_room([], sorted(enums, key=lambda group: not _changes(group)), 1)
        order = [group for name in self._variables for group in self._per_node.get(name, ())]
        plain = [ValueStyle(group, self._nodes) for group in groups if group not in colors]
        used_shades = {shade for style in plain for shade in style.used_shades}
        styled = []
        for group in sorted(groups, key=order.index):
            # A color belongs to one variable. If too few are left, the values are drawn as text.
            free = [shade for shade in range(SHADE_COUNT) if shade not in used_shades]
            needed = min(MIN_FREE_SHADES, max(2, len({value for tracked in group for value in tracked.values})))
            style = ValueStyle(group, self._nodes, free if group in colors and len(free) >= needed else ())
            used_shades |= style.used_shades
            styled += [(tracked, style) for tracked in group]
        return styled

    def _shorten_field_labels(self) -> None:
        """Label a field of a node's record `term` instead of `nodes.term`, unless that is ambiguous on its lane."""

        def field_label(tracked: TrackedVariable) -> str:
            return tracked.own_label.removeprefix(f"{printable(tracked.variable)}.")

        uses = Counter((tracked.owner, field_label(tracked) or tracked.name) for tracked, _ in self._on_nodes)
        ambiguous = {label for (_, label), count in uses.items() if count > 1}
        self._on_nodes = [
            (tracked if field_label(tracked) in ambiguous else replace(tracked, own_label=field_label(tracked)), style)
            for tracked, style in self._on_nodes
        ]

    # -- the lanes of shared variables

    def _select_shared(self) -> list[TrackedVariable]:
        """Choose the requested values, those that the property reads, and the other changing ones that fit."""
        shared = [name for name in self._variables if name not in self._per_node]
        lanes = list[TrackedVariable]()
        wanted = [name for name in (*self._requested, *self._read) if name in shared]
        deciding = [sum(map(self._decides, self._variables[name].leaves())) for name in wanted]
        for position, name in enumerate(wanted, 1):
            # Leave room for the other side of the failing comparison.
            reserved = sum(deciding[position:])
            lanes += self._variable_lanes(name, MAX_VARIABLE_LANES - len(lanes) - reserved)
        skipped = {*self._requested, *self._read, *self._timers()}
        others = [leaf for name in shared if name not in skipped for leaf in self._variables[name].leaves()]
        # A variable that only faults change is a fault budget, and the faults themselves are drawn.
        rows = [number for number, step in enumerate(self._trace.steps) if step.failure is None]
        context = [leaf for leaf in others if any(map(leaf.changes_at, rows)) or self._cause_rank(leaf) < inf]
        context = [] if self._requested else context
        narrow = [leaf for leaf in context if leaf.width <= MAX_CONTEXT_WIDTH]
        # If not all fit, the inputs of the violation tell most of the story, and then those that change most often.
        narrow.sort(key=lambda leaf: (self._cause_rank(leaf), -sum(map(leaf.changes_at, rows))))
        room = max(MAX_CONTEXT_LANES, MAX_LANES - len(self._owners)) - len(lanes)
        lanes += [leaf for leaf in context if leaf in narrow[: max(0, room)]]
        # A single lane for the time replaces the lanes of all timers.
        return [TrackedVariable((TIME_VAR,), TIME_VAR, self._view.clock), *lanes] if self._view.clock else lanes

    def _variable_lanes(self, name: str, room: int) -> list[TrackedVariable]:
        """Return the first form of a variable that fits: its components, the whole, or the deciding components."""
        variable, is_requested = self._variables[name], name in self._requested
        leaves = [leaf for leaf in variable.leaves() if self._matters(leaf)]
        if not leaves and not is_requested:
            return []
        deciding = [leaf for leaf in leaves if self._decides(leaf)]
        for lanes in (leaves, [] if self._decides_in_part(variable) else [variable], deciding):
            if 0 < len(lanes) <= max(room, is_requested) and all(map(self._fits, lanes)):
                return lanes
        if is_requested:
            return leaves or [variable]
        # The values that decide the verdict are drawn even if they are wide or there is no room.
        return [leaf for leaf in deciding if self._fits(leaf, MAX_DECIDING_WIDTH)][:MAX_VARIABLE_LANES]

    def _timers(self) -> Iterator[str]:
        """Yield the variables that change on clock ticks, if the diagram shows the time instead."""
        ticks = [number for number, step in enumerate(self._trace.steps) if step.is_tick and self._view.clock]
        yield from (name for name, tracked in self._variables.items() if any(map(tracked.changes_at, ticks)))


def _changes(group: Sequence[TrackedVariable]) -> bool:
    return any(tracked.ever_changes for tracked in group)


def _prominent_inputs(trace: Trace) -> list[tuple[int, StatePath]]:
    """Return the cells that the edit reads, and those of the remarks, each after its step."""
    edit = [cause for cause in trace.causes[:1] if trace.is_new_step(cause.step)]
    return [(cause.step, path) for cause in trace.causes if cause.remark or cause in edit for path in cause.cells]


def _is_counterpart(tracked: TrackedVariable, other: TrackedVariable) -> bool:
    """Return True for the same part of one variable, on any two nodes."""
    return (tracked.variable, tracked.label) == (other.variable, other.label)


def _blocks_last_state(step: BlockedStep, trace: Trace) -> bool:
    """Return True if the cells of a false guard still have the values that made it false. A loop may change them."""
    states = [other.state for number, other in enumerate(trace.steps) if number == step.after_step]
    last = trace.steps[-1].state
    return all(cell_value(state, path) == cell_value(last, path) for state in states for path in step.cells)


def _with_causes(trace: Trace) -> Trace:
    """Also draw the state that an edit or a remark concerns. Blame the state that disables a missing step or, if
    there is none, the step that came closest to helping a stuck run."""
    divergence = trace.divergence
    if divergence is not None and divergence.kind == "missing step":
        cells = blamed = divergence.cells
    elif divergence is not None and divergence.names_a_step:
        cells, blamed = divergence.cells, ()
    else:
        closest = next((step for step in trace.blocked if step.cells), None)
        cells = () if closest is None else closest.cells
        blamed = cells if closest is not None and _blocks_last_state(closest, trace) else ()
    names = [name for name in dict.fromkeys(path[0] for path in cells) if name not in trace.history]
    inputs = dict.fromkeys(path[0] for _, path in _prominent_inputs(trace))
    drawn = {*names[:MAX_CAUSE_VARIABLES], *(trace.diagram_variables or trace.reads), *trace.history}
    names[MAX_CAUSE_VARIABLES:] = [name for name in inputs if name not in drawn][:MAX_CAUSE_VARIABLES]
    trace = replace(trace, decided_by=(*blamed, *trace.decided_by))
    if not trace.diagram_variables:
        return replace(trace, reads=(*trace.reads, *names))
    return replace(trace, diagram_variables=tuple(dict.fromkeys((*trace.diagram_variables, *names))))


def _add_while_room(
    chosen: Sequence[list[TrackedVariable]], candidates: Sequence[list[TrackedVariable]], limit: int
) -> list[list[TrackedVariable]]:
    """Return `chosen` and each further group of values that leaves all of its lanes with at most `limit` values."""
    groups = list(chosen)
    for candidate in candidates:
        counts = Counter(tracked.owner for group in groups for tracked in group)
        if all(counts[tracked.owner] < limit for tracked in candidate):
            groups.append(candidate)
    return groups
