"""Successor generation on one thread that follows each chain to its end, and checks the transient states on the way.

Every stage filters duplicates with a cache that is cleared before each block of roots. The batches therefore do not
depend on which thread expands a block.
"""

from __future__ import annotations

import ctypes
import re
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.codegen.coverage import condition_sites
from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import ExpansionStop, Job, StateFlags
from quorate.language.late_messages import LateBound
from quorate.search import batches
from quorate.search.batches import Batches, ExpanderThread, StateSource, SuccessorBatch
from quorate.search.chains.stages import DeliveryStage, Stage, chain_length, compile_split
from quorate.search.symmetry.canonical import Canonicalizer

_NO_STEP = re.compile(b"[%s]" % bytes([0, StateFlags.PRUNED]))
"""A pattern for the `StateFlags` of a state without `HAS_STEP`."""
_KEEP_ALL = 1 << 62
"""A message limit under which no state is transient."""


class TransientState(NamedTuple):
    """A packed state that is not stored, with the ID of the root of its chain."""

    root: int
    words: tuple[int, ...]


@dataclass
class ChainReport:
    """The observations in the chains of one block of roots.

    `decided` has, by property index, the first transient state that decides the property, with the site of a runtime
    error if there was one. `failed` is the source of the batch's finding, unless that is a stored state. `counters`
    holds a snapshot per delivery stage, and `covered` the properties' coverage bits. `has_pruned` is True if the bound
    pruned a step.
    """

    covered: ctypes.Array[ctypes.c_uint64]
    varying_bits: ctypes.Array[ctypes.c_uint64]
    decided: dict[int, tuple[TransientState, int | None]] = field(default_factory=dict)
    failed: TransientState | None = None
    counters: list[bytes] = field(default_factory=list)
    has_pruned: bool = False


class ChainBatch(SuccessorBatch):
    """A batch of the ends of chains. The last batch of a block has a `report`."""

    report: ChainReport


class _StepFindingError(Exception):
    """Raised at a runtime error or a violated step invariant. `batch` describes it."""

    def __init__(self, batch: SuccessorBatch) -> None:
        super().__init__()
        self.batch = batch


class ChainThread(ExpanderThread):
    """An expander whose successors are the ends of chains, each with its root as the origin. `counters` covers only
    the steps from the roots."""

    batch_type = ChainBatch

    def __init__(
        self,
        kernel: Kernel,
        store: StateSource,
        batch_count: int,
        canonicalizer: Canonicalizer | None,
        size: int = 0,
        *,
        bound: LateBound,
        open_properties: Callable[[], Sequence[int]],
    ) -> None:
        """`open_properties` returns the indices of the undecided state properties, and may lag behind the search."""
        super().__init__(kernel, store, batch_count, canonicalizer, size)
        self.bound, self.open_properties = bound, open_properties
        self.split = kernel.auxiliary_code("split", lambda: compile_split(kernel, bound))
        self.roots = Stage(kernel, store, canonicalizer)
        self.counters = self.roots.counters
        self.stages = [DeliveryStage(kernel, store) for _ in range(chain_length(bound))]
        self.probe: Stage | None = Stage(kernel, store)
        """The stage that looks for a step that the bound prunes, or None once it has found one."""

    @property
    def memory_bytes(self) -> int:
        return super().memory_bytes + (len(self.stages) + 2) * self.roots.memory_bytes

    def expand(self, first: int, end: int, get_batch: Callable[[], SuccessorBatch] | None = None) -> Batches:
        self.get_batch = get_batch or (lambda: self.batches[0])
        for begin in range(first, end, batches.BLOCK_SIZE):
            self._begin_block(begin, min(end, begin + batches.BLOCK_SIZE))
            try:
                for successors in self.roots.expand(*self.block):
                    yield from self._follow(successors, 0, None)
            except _StepFindingError as error:
                yield self._finish_block(error.batch)
                return
            yield self._finish_block(successors)

    def _begin_block(self, first: int, end: int) -> None:
        self.block = first, end
        covered = (ctypes.c_uint64 * sum(plan.words for plan in self.kernel.coverage_plans))()
        self.report = ChainReport(covered, (ctypes.c_uint64 * self.kernel.layout.words)())
        self.job[Job.COVERAGE] = ctypes.addressof(covered)
        for stage in (self.roots, *self.stages):
            stage.clear_duplicate_filters()
        self.output, self.filled = self.get_batch(), 0

    def _follow(self, successors: SuccessorBatch, depth: int, roots: int | None) -> Batches:
        """Output the successors that end a chain, and expand the others. Each chain already has `depth` transient
        states, and `roots` is the address of the root IDs of the latest ones."""
        if successors.finding != ExpansionStop.NONE:
            raise _StepFindingError(successors)
        yield from self._make_room(successors.count)
        states, origins, _ = successors.addresses
        limit = self.bound.limit if depth < len(self.stages) else _KEEP_ALL
        bits = self.store.address(0), self.report.varying_bits
        count = self.split(states, origins, successors.count, roots, limit, *self._output_addresses(), *bits)
        self.filled += successors.count - count
        if not count:
            return
        self._check_properties(successors, count)
        self._probe_pruned_steps(states, count)
        for delivered in self.stages[depth].expand_array(states, count):
            if delivered.finding != ExpansionStop.NONE:
                self.report.failed = _transient_state(successors, delivered.state)
            yield from self._follow(delivered, depth + 1, origins)
            # Store the states without a delivery. Their other steps decide whether they are deadlocks.
            for match in _NO_STEP.finditer(delivered.live):
                yield from self._output_state(_transient_state(successors, delivered.first + match.start()))

    def _check_properties(self, transient: SuccessorBatch, count: int) -> None:
        job = self.job
        job[Job.STORE], job[Job.END] = transient.addresses[0], count
        for index in self.open_properties():
            check = self.kernel.check[index]
            assert check is not None
            job[Job.FIRST], job[Job.STOP_REASON] = 0, ExpansionStop.NONE
            if index not in self.report.decided and (position := check(ctypes.addressof(job))) < count:
                site = int(job[Job.DETAIL]) if job[Job.STOP_REASON] == ExpansionStop.FAULT else None
                self.report.decided[index] = _transient_state(transient, position), site

    def _probe_pruned_steps(self, states: int, count: int) -> None:
        """Try every action in these transient states, until a step that is not a delivery turns out to be enabled."""
        if self.probe is None:
            return
        actions = self.kernel.system.actions
        others = tuple(action.body for action in actions if action.receives is None)
        sites = [site for kind, site in condition_sites(others) if kind == "within"]
        self.probe.clear_duplicate_filters()
        pruned = self.probe.counters.arrays[1]
        for batch in self.probe.expand_array(states, count):
            has_failed = batch.finding != ExpansionStop.NONE and actions[batch.action].receives is None
            if has_failed or any(pruned[site] for site in sites):
                self.report.has_pruned, self.probe = True, None
                return

    # -- the output batch

    def _output_addresses(self) -> tuple[int, int]:
        states, origins, _ = self.output.addresses
        return states + 8 * self.output.words * self.filled, origins + 8 * self.filled

    def _output_state(self, state: TransientState) -> Batches:
        yield from self._make_room(1)
        words = self.output.words
        self.output.buffer[self.filled * words : (self.filled + 1) * words] = state.words
        self.output.origins[self.filled] = state.root
        self.filled += 1

    def _make_room(self, count: int) -> Generator[SuccessorBatch, None, None]:
        """Yield the output batch and start another, unless `count` more states fit."""
        if self.filled + count > self.output.capacity:
            yield self._finish_output()
            self.output, self.filled = self.get_batch(), 0

    def _finish_output(self) -> SuccessorBatch:
        batch = self.output
        self.filter_batch(batch, self.filled)
        batch.first, batch.end = self.block
        batch.ends_block, batch.finding, batch.counters = False, ExpansionStop.NONE, self.counters.snapshot()
        return batch

    def _finish_block(self, last: SuccessorBatch) -> SuccessorBatch:
        """Return the block's final batch. `last` is the batch with a finding, or else the last batch of the roots."""
        batch = self._finish_output()
        assert isinstance(batch, ChainBatch)
        batch.ends_block, batch.live, batch.orbit_sizes = True, last.live, last.orbit_sizes
        batch.finding, batch.detail, batch.action = last.finding, last.detail, last.action
        batch.state, batch.successor = last.state, last.successor
        batch.report = self.report
        batch.report.counters = [stage.counters.snapshot() for stage in self.stages]
        return batch


def _transient_state(batch: SuccessorBatch, position: int) -> TransientState:
    words = tuple(batch.buffer[position * batch.words : (position + 1) * batch.words])
    return TransientState(batch.origins[position] & 0xFFFF_FFFF, words)
