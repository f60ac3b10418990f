"""The explored state graph in compressed sparse row form, with reachability, SCC and fair-cycle algorithms."""

import copy
import ctypes
import itertools
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel_abi import ExpansionStop, Job, StateFlags
from quorate.compiler import ir
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.data.reasons.inconclusive import LimitReached
from quorate.search.batches import MAX_BLOCK_SIZE
from quorate.search.bfs import NO_PARENT, BreadthFirstSearch
from quorate.search.limits import StopAtLimit
from quorate.search.liveness.edge_permutations import EdgePermutations
from quorate.search.liveness.edges_codegen import (
    DROPPED_BIT,
    NO_TARGET,
    POSTPONED_BIT,
    PRUNED_BIT,
    EdgeKernel,
    assign_labels,
    message_tables,
)
from quorate.search.liveness.graph_codegen import EXCLUDED, NO_EDGE, FairnessGoal, GraphKernel, StateMark
from quorate.search.liveness.sent_messages import sent_messages

type ByteArray = NDArray[np.uint8]
type StateIds = NDArray[np.uint32]
type StateMask = NDArray[np.bool_]
"""A set of states, as one Boolean per state."""
type AcceptanceBits = NDArray[np.uint16]
"""For each state, a bit mask of the Büchi acceptance sets that contain it."""

MAX_STATES_UNOPTIMIZED = 150_000
"""Up to this size, listing the edges takes less time than optimizing the code for it."""
EDGE_BYTES = 7
STATE_BYTES = 30
"""An upper bound on the memory per state, excluding edges: its offset, its flags, and scratch space for SCC search."""


@dataclass(frozen=True)
class FairnessTable:
    """The fairness groups of the edge labels. Groups are numbered from 1, and 0 stands for none.

    A *marker* is a group that a cycle owes nothing. The loss of a message enables one, so that it marks the states in
    which that message is present.
    """

    groups: NDArray[np.uint16]
    """By label, the group that an edge takes."""
    enabling: NDArray[np.uint16]
    """By label, the group that an edge enables in its source."""
    strong: ByteArray
    presence: NDArray[np.uint16]
    """By group, the marker of its message if it `is_weak_under_loss`; otherwise the group itself, or 0 for a marker. A
    state that enables the marker but not the group *excuses* the group: a cycle through it owes the group nothing."""

    @classmethod
    def empty(cls, label_count: int) -> FairnessTable:
        groups = np.zeros(label_count, np.uint16)
        return cls(groups, groups, np.zeros(1, np.uint8), np.zeros(1, np.uint16))


class TransitionGraph:
    """The transitions between the states of a search, sorted by source state.

    The edges of state s are `targets[offsets[s]:offsets[s + 1]]` (u32; `NO_TARGET` for a pruned step), with `labels`
    (u16) at the same indices. `live` has the `StateFlags` bits of each state. Steps that change nothing are edges only
    with `loops`, because an execution may stutter anyway.
    """

    edge_bytes = EDGE_BYTES
    permutations: EdgePermutations | None = None
    """The permutation of each edge, if the states are orbit representatives."""

    def __init__(
        self,
        search: BreadthFirstSearch,
        label_args: Mapping[str, tuple[str, ...]],
        cache_dir: Path | None,
        *,
        loops: bool = False,
        ranks_only: bool = False,
        keeps_dropped: bool = False,
    ) -> None:
        """List all edges of the expanded states. Labels distinguish at least `label_args` (see `assign_labels`). Raises
        StopAtLimit at the memory limit, LabelLimitError, and KeyboardInterrupt. With `ranks_only`, every digit of a
        label is the rank of an argument. With `keeps_dropped`, `dropped` has the successors that a constraint drops."""
        self.search, self.state_count = search, search.store.count
        find_messages = None if ranks_only else self._sent_messages
        self.label_ranges = assign_labels(search.kernel.system, label_args, find_messages)
        self.code = GraphKernel(cache_dir)
        quick = search.kernel.code.quick or self.state_count <= MAX_STATES_UNOPTIMIZED
        edge_kernel = search.kernel.auxiliary_code(
            (EdgeKernel, self.label_ranges, loops, quick),
            lambda: EdgeKernel(search.kernel, self.label_ranges, cache_dir, loops=loops, quick=quick),
        )
        self.resolve = edge_kernel.resolve
        self.offsets: NDArray[np.uint64] = np.zeros(self.state_count + 1, np.uint64)
        self.live: ByteArray = np.zeros(self.state_count, np.uint8)
        self._edge_bits = bytearray()
        """The highest byte of each edge's origin."""
        self.dropped = bytearray() if keeps_dropped and any(search.stats.dropped) else None
        self._allocate_edges(self._expected_edges())
        self.edge_count = self._list_edges(edge_kernel)
        self.marks: ByteArray = np.zeros(self.state_count, np.uint8)
        self.scc_ids: StateIds = np.empty(self.state_count, np.uint32)

    def _sent_messages(self, handler: ir.ActionIR) -> tuple[int, ...]:
        # No edge receives any other message, so its fairness group is never enabled and constrains no cycle.
        states = packed_states(self.search)[self.expanded_states]
        return sent_messages(self.search.kernel, handler, states, self.poll)

    def _expected_edges(self) -> int:
        """Return an upper bound on the number of edges."""
        return sum(self.search.stats.generated) + sum(self.search.stats.cuts)

    def _allocate_edges(self, count: int) -> None:
        self.reserve(self.edge_bytes * count + STATE_BYTES * self.state_count)
        self.targets: StateIds = np.empty(count, np.uint32)
        self.labels: NDArray[np.uint16] = np.empty(count, np.uint16)

    def reserve(self, size: int) -> None:
        """Raise StopAtLimit unless `size` bytes fit within the memory limit, beside the search."""
        limit = self.search.limits.max_memory
        if limit is not None and self.search.memory_bytes + size > limit:
            raise StopAtLimit(LimitReached("memory", limit, "graph"))

    def poll(self) -> None:
        """Raise KeyboardInterrupt if the search is interrupted. Call this only before a violation is known."""
        if self.search.interrupted():
            raise KeyboardInterrupt

    def _list_edges(self, code: EdgeKernel) -> int:
        """Fill the arrays of the graph, and return the number of edges."""
        search, done = self.search, 0
        job = (ctypes.c_uint64 * Job.CELLS)()
        for cell in (Job.STORE, Job.PRUNED, Job.DROPPED, Job.CAPACITY):
            job[cell] = search.expander.main.job[cell]
        # Use scratch counters, because the search has already counted these steps.
        counts = (ctypes.c_uint64 * (2 * len(search.kernel.system.actions)))()
        coverage = (ctypes.c_uint64 * len(search.covered))()
        job[Job.COUNTS], job[Job.COVERAGE] = ctypes.addressof(counts), ctypes.addressof(coverage)
        job[Job.LIVE], job[Job.OFFSETS] = self.live.ctypes.data, self.offsets.ctypes.data
        messages = np.array(message_tables(search.kernel.system, self.label_ranges), np.uint64)
        job[Job.MESSAGES] = messages.ctypes.data
        batch = search.expander.scratch_batch
        job[Job.BUFFER], job[Job.ORIGINS] = ctypes.addressof(batch.buffer), ctypes.addressof(batch.origins)
        expanded = search.stats.expanded
        for first in range(0, expanded, MAX_BLOCK_SIZE):
            self.poll()
            job[Job.STRIP], job[Job.FIRST], job[Job.ACTION] = first, first, 0
            job[Job.LIMIT], job[Job.FILLED], job[Job.EDGE_BASE] = min(first + MAX_BLOCK_SIZE, expanded), 0, done
            has_more = 1
            while has_more:
                has_more = code.expand(ctypes.addressof(job))
                if job[Job.STOP_REASON] != ExpansionStop.NONE:
                    raise InternalError(
                        "a step that succeeded in the search failed while the graph was built", hint=BUG_REPORT_HINT
                    )
                self._resolve_targets(job[Job.FILLED], done)
                done += job[Job.FILLED]
                job[Job.FILLED], job[Job.EDGE_BASE] = 0, done
        self.offsets[expanded + 1 :] = done
        self.live[expanded:] = StateFlags.PRUNED
        return done

    def _resolve_targets(self, pending: int, done: int) -> None:
        """Append the `pending` edges in the search's scratch batch to the `done` ones."""
        assert done + pending <= len(self.targets), "the graph has more edges than the search counted"
        store, search = self.search.store, self.search
        missing = self.resolve(
            store.states_address,
            *store.hash_index,
            ctypes.addressof(search.expander.scratch_batch.buffer),
            ctypes.addressof(search.expander.scratch_batch.origins),
            pending,
            self.targets.ctypes.data + 4 * done,
            self.labels.ctypes.data + 2 * done,
        )
        if missing:
            raise InternalError(f"{missing:,} successors are missing from the visited set", hint=BUG_REPORT_HINT)
        batch = search.expander.scratch_batch
        bits = ctypes.string_at(batch.origins, 8 * pending)[7::8]
        self._edge_bits += bits
        if self.dropped is not None:
            size = 8 * batch.words
            successors = ctypes.string_at(batch.buffer, size * pending)
            starts = itertools.compress(range(0, len(successors), size), _with_bit(bits, DROPPED_BIT))
            self.dropped += b"".join(successors[start : start + size] for start in starts)
            self.reserve(self.edge_bytes * len(self.targets) + STATE_BYTES * self.state_count + len(self.dropped))

    def edges_with(self, bit: int) -> NDArray[np.bool_]:
        """Return a mask of the edges that have one of the bits of `edges_codegen`, such as `LUCKY_BIT`."""
        return np.frombuffer(_with_bit(bytes(self._edge_bits), bit), bool)

    def edges_at_other_bounds(self) -> NDArray[np.bool_]:
        """Return a mask of the edges that a constraint or any bound but `late=` prunes."""
        return self.edges_with(PRUNED_BIT) & ~self.edges_with(POSTPONED_BIT)

    def lookup_ids(self, rows: NDArray[np.uint64], *, may_miss: bool = False) -> StateIds:
        """Return the ids of packed states. Only with `may_miss` can one be unvisited, and get `NO_TARGET`."""
        ids, store = np.empty(len(rows), np.uint32), self.search.store
        origins, labels = np.zeros(len(rows), np.uint64), np.empty(len(rows), np.uint16)
        outputs = array_addresses(ids, labels)
        inputs = array_addresses(rows, origins)
        if self.resolve(store.states_address, *store.hash_index, *inputs, len(rows), *outputs) and not may_miss:
            raise InternalError("a state is missing from the visited set", hint=BUG_REPORT_HINT)
        return ids

    def count_states(self, states: StateMask) -> int:
        """Return the number of model states that a set of stored states represents."""
        return int(states.sum())

    # -- graph algorithms

    def reachable_from(self, inside: StateMask, roots: NDArray[np.intp]) -> StateMask:
        """Return the states reachable from `roots` without leaving `inside`, which must contain the roots."""
        bfs = GraphBfs(self, inside)
        bfs.add_roots(roots)
        while bfs.expand_level():
            pass
        return self.states_with_mark(StateMark.SEEN)

    def find_sccs(self, inside: StateMask) -> StateIds:
        """Compute the strongly connected components of the subgraph `inside` and store them in `scc_ids`. Return the
        states grouped by component, in reverse topological order."""
        np.copyto(self.scc_ids, EXCLUDED)
        self.scc_ids[inside] = 0
        order, path, cursors = (np.empty(self.state_count, np.uint32) for _ in range(3))
        arrays = array_addresses(self.offsets, self.targets, self.scc_ids, order, path, cursors)
        return order[: self.code.find_sccs(*arrays, self.state_count)]

    @property
    def expanded_states(self) -> StateMask | slice:
        """A NumPy index that selects the states whose outgoing edges the search has computed."""
        return slice(self.search.stats.expanded)

    @property
    def no_stutter_states(self) -> StateMask | None:
        """The states in which an execution cannot stutter forever, or None if there are none."""
        return None

    @property
    def stutter_label(self) -> int:
        """The label of stuttering edges, which no action uses."""
        return sum(label.size for label in self.label_ranges)

    def to_state_ids(self, states: NDArray[Any]) -> NDArray[Any]:
        """Map nodes of this graph to the ids of their states in the search."""
        return states

    def find_fair_states(
        self, inside: StateMask, fairness: FairnessTable, acceptance: AcceptanceBits | None = None, required: int = 0
    ) -> StateMask:
        """Return the states on a fair cycle within `inside` whose `acceptance` bits cover the mask `required`.

        A single state counts as a cycle, because an execution may stutter. Afterwards `scc_ids` holds their components.

        This decides a Streett condition by SCC decomposition (Emerson and Lei, Modalities for model checking, 1987,
        section 4). An SCC that starves a group enabled in all its states has no fair cycle. One that starves a strongly
        fair group may have a fair cycle among the states where that group is disabled.
        """
        self.marks[:] = 0
        # Exclude unexpanded states, because their enabled actions are unknown.
        self.marks[self.expanded_states] = inside[self.expanded_states] * np.uint8(StateMark.INSIDE)
        if self.no_stutter_states is not None:
            self.marks |= self.no_stutter_states * np.uint8(StateMark.MUST_LEAVE)
        group_count = len(fairness.strong)
        scratch = np.zeros(3 * group_count, np.uint64)
        rounds, unsettled = 0, 1
        while unsettled:
            self.poll()
            order = self.find_sccs(self.states_with_mark(StateMark.INSIDE))
            graph = array_addresses(self.offsets, self.targets, self.labels, self.marks, self.scc_ids, order)
            groups = array_addresses(fairness.groups, fairness.enabling, fairness.strong, fairness.presence)
            accepting = (0 if acceptance is None else acceptance.ctypes.data, required)
            unsettled = self.code.mark_fair(*graph, len(order), *groups, group_count, scratch.ctypes.data, *accepting)
            rounds += 1
        fair = self.states_with_mark(StateMark.FAIR)
        if rounds > 1 and fair.any():
            # Each round numbers only the components that remain, so renumber them all.
            self.find_sccs(fair)
        return fair

    def backward_reachable(self, goal: StateMask, unknown: StateMask) -> tuple[StateMask, StateMask]:
        """Return the states that can reach a `goal` state, and the states that can reach an `unknown` state."""
        self.marks[:] = goal * np.uint8(StateMark.REACHES_GOAL) | unknown * np.uint8(StateMark.REACHES_UNKNOWN)
        order = self.find_sccs(np.ones(self.state_count, bool))
        arrays = array_addresses(self.offsets, self.targets, self.marks, self.scc_ids, order)
        self.code.propagate(*arrays, len(order))
        return self.states_with_mark(StateMark.REACHES_GOAL), self.states_with_mark(StateMark.REACHES_UNKNOWN)

    def states_with_mark(self, mark: StateMark) -> StateMask:
        states: StateMask = (self.marks & np.uint8(mark)) != 0
        return states

    def enabling_states(self, fairness: FairnessTable, group: int) -> StateMask:
        states = np.zeros(self.state_count, bool)
        states[self.sources_of(fairness.enabling[self.labels[: self.edge_count]] == group)] = True
        return states

    def excusing_states(self, fairness: FairnessTable, group: int) -> StateMask:
        return self.enabling_states(fairness, fairness.presence[group]) & ~self.enabling_states(fairness, group)

    def sources_of(self, edges: NDArray[np.bool_]) -> NDArray[np.intp]:
        """Return the source state of each edge in a mask."""
        return np.searchsorted(self.offsets[1:], np.flatnonzero(edges), side="right")

    def with_targets(self, edges: NDArray[np.bool_], targets: Any) -> Self:
        """Return a copy of the graph in which the edges of a mask have other targets, or `NO_TARGET`."""
        graph = copy.copy(self)
        graph.targets = self.targets[: self.edge_count].copy()
        graph.targets[edges] = targets
        return graph

    def edge_sources(self, dtype: Any = np.int64) -> NDArray[Any]:
        """Return the source state of every edge."""
        return np.repeat(np.arange(self.state_count, dtype=dtype), np.diff(self.offsets).astype(np.int64))

    def edge_arrays(self) -> tuple[NDArray[np.int64], NDArray[np.int64], NDArray[np.int64]]:
        """Return the sources, targets and action indices (into `label_ranges`) of all unpruned edges."""
        sources, targets = self.edge_sources(), self.targets[: self.edge_count].astype(np.int64)
        bases = [label.base for label in self.label_ranges]
        actions = np.searchsorted(bases, self.labels[: self.edge_count], side="right") - 1
        unpruned = targets != NO_TARGET
        return sources[unpruned], targets[unpruned], actions[unpruned]

    @property
    def memory_bytes(self) -> int:
        """An upper bound on the memory that the graph uses."""
        return self.edge_bytes * self.edge_count + STATE_BYTES * self.state_count


def _with_bit(edge_bits: bytes, bit: int) -> bytes:
    """Return 1 for each edge that has the bit, and 0 for the others."""
    return edge_bits.translate(bytes(byte << 56 & bit != 0 for byte in range(256)))


def packed_states(search: BreadthFirstSearch) -> NDArray[np.uint64]:
    """Return a view of the packed states of a search, one per row. It is valid until the search is closed."""
    store = search.store
    memory = (ctypes.c_uint64 * (store.count * store.words)).from_address(store.states_address)
    return np.asarray(memoryview(memory).cast("B")).view(np.uint64).reshape(store.count, store.words)


class GraphBfs:
    """A level-by-level breadth-first search within `inside` that stops at the first goal.

    A goal is a `wanted` state, an edge of a `pending` fairness group, a state that disables a pending weak group, or an
    edge to the state `end`. Without goals, the search visits all reachable states. It uses the graph's marks, so only
    one search can run on a graph at a time.
    """

    def __init__(
        self,
        graph: TransitionGraph,
        inside: StateMask,
        wanted: StateMask | None = None,
        fairness: FairnessTable | None = None,
        pending: Iterable[int] = (),
        end: int | None = None,
    ) -> None:
        self.graph, self.level_start, self.count = graph, 0, 0
        self.queue: StateIds = np.empty(graph.state_count, np.uint32)
        self.parents: StateIds = np.empty(graph.state_count, np.uint32)
        graph.marks[:] = inside * np.uint8(StateMark.INSIDE)
        if wanted is not None:
            graph.marks |= wanted * np.uint8(StateMark.WANTED)
        table = fairness or FairnessTable.empty(graph.stutter_label + 1)
        kinds = np.zeros(len(table.strong), np.uint8)
        for group in pending:
            kinds[group] = FairnessGoal.STRONG if table.strong[group] else FairnessGoal.WEAK
        weak_count, stamps = int((kinds == FairnessGoal.WEAK).sum()), np.zeros(len(kinds), np.uint64)
        self.arrays = (table.groups, table.enabling, kinds, stamps)
        self.goal = np.array([*array_addresses(*self.arrays), weak_count, NO_TARGET if end is None else end], np.uint64)
        self.hit = np.array([NO_EDGE, NO_EDGE], np.uint64)

    def add_roots(self, states: NDArray[np.intp]) -> None:
        unseen = states[(self.graph.marks[states] & np.uint8(StateMark.SEEN)) == 0]
        self.graph.marks[unseen] |= np.uint8(StateMark.SEEN)
        self.parents[unseen] = NO_PARENT
        self.queue[self.count : self.count + len(unseen)] = unseen
        self.count += len(unseen)

    def expand_level(self) -> bool:
        """Expand the frontier by one level. Return False once a goal is hit or no new state appears."""
        graph, first, last = self.graph, self.level_start, self.count
        arrays = array_addresses(graph.offsets, graph.targets, graph.labels, graph.marks, self.parents, self.queue)
        self.count = graph.code.bfs_level(*arrays, first, last, *array_addresses(self.goal, self.hit))
        self.level_start = last
        return self.result is None and self.count > last

    @property
    def frontier(self) -> StateIds:
        return self.queue[self.level_start : self.count]

    @property
    def result(self) -> tuple[int | None, int] | None:
        """The goal that was hit: (edge, source) for an edge, (None, state) for a state, or None so far."""
        edge, state = self.hit.tolist()
        return None if state == NO_EDGE else (None if edge == NO_EDGE else edge, state)

    def path_to(self, state: int) -> list[int]:
        path = [state]
        while self.parents[path[-1]] != NO_PARENT:
            path.append(int(self.parents[path[-1]]))
        return path[::-1]

    def edges_to_goal(self, roots: list[int]) -> list[int] | None:
        """Run the search from `roots`. Return the edges of the path to the first goal, or None if there is none."""
        self.add_roots(np.array(roots, np.intp))
        while self.expand_level():
            pass
        if self.result is None:
            return None
        (last, state), offsets, targets = self.result, self.graph.offsets, self.graph.targets
        edges = [
            int(offsets[old]) + int(np.argmax(targets[offsets[old] : offsets[old + 1]] == new))
            for old, new in itertools.pairwise(self.path_to(state))
        ]
        return edges if last is None else [*edges, last]


def path_to_fairness_goal(
    graph: TransitionGraph,
    inside: StateMask,
    roots: list[int],
    fairness: FairnessTable,
    pending: Collection[int],
    wanted: StateMask | None = None,
) -> list[int] | None:
    """Return the edges to the nearest goal of a `GraphBfs`, or else to a state that excuses a `pending` group."""
    path = GraphBfs(graph, inside, wanted, fairness, pending).edges_to_goal(roots)
    excusable = [group for group in pending if fairness.presence[group] != group]
    if path is None and excusable:
        excusing = graph.excusing_states(fairness, min(excusable))
        return GraphBfs(graph, inside, excusing, fairness).edges_to_goal(roots)
    return path


def array_addresses(*arrays: NDArray[Any]) -> tuple[int, ...]:
    """Return the data pointers of NumPy arrays, for passing to generated code."""
    return tuple(array.ctypes.data for array in arrays)
