"""Parametric trace slicing: check a log of thousands of orders against a small model, one order at a time.

The slice of a node holds its own events and those that name no node. Slices at the same monitor position share one
`SliceGroup`, so time and memory barely depend on the number of nodes.
"""

from collections.abc import Callable, Hashable
from contextlib import suppress
from itertools import count

from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import write_set
from quorate.data.errors import LoadError
from quorate.extensions.conformance.backtracking import Linearization
from quorate.extensions.conformance.configurations import Position, as_config_set
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.conformance.limits import MonitorLimitError
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.language.model import Model
from quorate.language.types import MapType, NodeType


class SliceGroup:
    """A group of `size` per-node log slices with the same monitor state. `merged_into` is a union-find link."""

    __slots__ = ("merged_into", "position", "size")

    def __init__(self, position: Position) -> None:
        self.position, self.size = position, 0
        self.merged_into: SliceGroup | None = None


UNDECIDED = SliceGroup(None)
"""The group of the slices that reached a limit of the monitor, and are no longer checked."""


class SlicingMonitor:
    """A monitor that checks a log separately for each `LogEvent.node_id`, or as a whole if no event has one."""

    def __init__(self, monitor: RuntimeMonitor) -> None:
        self.monitor, self.event_count = monitor, 0
        self._default_group = SliceGroup(monitor.position)
        """The group of all nodes that the log has not named yet."""
        self._default_group.size = 1
        self._groups = {monitor.position: self._default_group}
        self._group_of: dict[Hashable, SliceGroup] = {}
        self._slots: dict[Hashable, int] = {}
        self.limit_error: MonitorLimitError | None = None
        """The error of the first undecided slice. It is deferred, because another slice may still have a violation."""

    @property
    def node_count(self) -> int:
        return len(self._group_of)

    @property
    def failure(self) -> ConformanceFailure | None:
        return self.monitor.failure

    @property
    def config_count(self) -> int:
        """The number of configurations in the most recently advanced slice."""
        return self.monitor.config_count

    def begin_call(self, event: Event, call_id: Hashable) -> None:
        """Begin a call that takes effect atomically before it ends, in a slot that is free in every affected slice."""
        node = getattr(event, "node_id", None)
        groups = list(self._groups.values()) if node is None else [self._find_group(node)]
        pending = [as_config_set(group.position).calls for group in groups]
        self._slots[call_id] = slot = next(slot for slot in count() if not any(slot in calls for calls in pending))
        self._advance_slices(node, lambda: self.monitor.begin_call_in_slot(event, slot))

    def observe(self, event: Event, call_id: Hashable = None) -> None:
        """Advance over a completed step, or over the end of the pending call `call_id`."""
        slot = None if call_id is None else self._slots.pop(call_id)
        self._advance_slices(getattr(event, "node_id", None), lambda: self.monitor.advance(event, slot))
        if self.failure is None and not event.is_cancellation:
            self.event_count += 1

    def failing_node(self) -> Hashable:
        """Return a node whose slice rejected an event that names no node, or None."""
        return next((node for node in self._group_of if self._find_group(node).position == self.monitor.position), None)

    def packed_states(self, node: Hashable) -> list[Hashable]:
        """Return the packed states that are possible in a node's slice."""
        return [config.state for config in as_config_set(self._find_group(node).position).configs]

    def compile(self) -> None:
        """Switch to the compiled engine, unless a call is pending or the monitor is backtracking."""
        groups = list(self._groups.values())
        current = [as_config_set(group.position) for group in groups]
        if not any(position.calls or isinstance(position, Linearization) for position in current):
            positions = self.monitor.compile([group.position for group in groups])
            self._groups = {}
            for group, position in zip(groups, positions, strict=True):
                group.position = position
                self._groups[position] = group
            self.monitor.position = self._find_group(None).position

    def _find_group(self, node: Hashable) -> SliceGroup:
        """Return a node's current group, following merge links and caching the result."""
        group = stored = self._group_of.get(node, self._default_group)
        while group.merged_into is not None:
            group = group.merged_into
        if group is not stored and node in self._group_of:
            self._group_of[node] = group
        return group

    def _advance_slices(self, node: Hashable, advance: Callable[[], object]) -> None:
        """Call `advance` with the monitor positioned at one node's slice, or at each group if `node` is None."""
        if node is not None:
            old_group = self._find_group(node)
            if old_group is UNDECIDED:
                return
            self.monitor.position = old_group.position
            try:
                advance()
            except MonitorLimitError as error:
                self.limit_error = self.limit_error or error.with_traceback(None)
                if node in self._group_of:
                    self._leave_group(old_group)
                self._group_of[node] = UNDECIDED
                return
            if self.failure is None:
                stored = self._group_of.get(node)
                if stored is None or self.monitor.position != old_group.position:
                    self._group_of[node] = self._join_group(self.monitor.position)
                    if stored is not None:
                        self._leave_group(old_group)
            return
        groups, self._groups = self._groups, {}
        for position, group in groups.items():
            self.monitor.position = position
            advance()
            if self.failure is not None:
                return
            group.position = self.monitor.position
            other = self._groups.setdefault(group.position, group)
            if other is not group:
                other.size += group.size
                group.merged_into = other

    def _join_group(self, position: Position) -> SliceGroup:
        """Add one slice to the group at `position`, creating the group if necessary."""
        group = self._groups.get(position)
        if group is None:
            group = self._groups[position] = SliceGroup(position)
        group.size += 1
        return group

    def _leave_group(self, group: SliceGroup) -> None:
        group.size -= 1
        if not group.size:
            del self._groups[group.position]


def shared_variables(model: Model, kind: NodeType) -> list[str]:
    """Return the variables through which nodes of type `kind` can interfere, which per-node checks cannot detect. These
    are written by actions with a `kind` argument, and are not maps keyed by `kind`."""
    with suppress(LoadError):
        system = compile_model(model, ())
        actions = [a for a in system.actions if any(a.locals[choice.slot] == kind for choice in a.arguments)]
        indexes = set[int]().union(*(write_set(action.body) for action in actions))
        variables = [system.variables[index] for index in sorted(indexes)]
        return [name for name, vtype in variables if not (isinstance(vtype, MapType) and vtype.key_type == kind)]
    return []
