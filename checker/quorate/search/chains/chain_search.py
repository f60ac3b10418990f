"""Breadth-first search in which a whole chain is one edge. Paths are restored with all their single steps."""

import ctypes
import itertools
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cached_property, partial, reduce
from operator import or_
from typing import Any

from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.language.late_messages import LateBound
from quorate.search.batches import ExpanderThread, SuccessorBatch, combine_counters
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.chains.chain_thread import ChainBatch, ChainReport, ChainThread
from quorate.search.chains.queues import TransientState
from quorate.search.chains.stages import DeliveryStage, chain_length, packed_network
from quorate.search.results import Violation
from quorate.search.symmetry.canonical import Canonicalizer

FIRST_TRANSIENT_ID = 1 << 32
"""The first of the state IDs that violations and witnesses use for transient states. Stored states have lower IDs."""

Packed = tuple[int, ...]


class ChainSearch(BreadthFirstSearch):
    """A safety search that stores a transient state only if it is initial, has no delivery, or ends a long chain.

    The counters cover the steps from stored states. Duplicate filters and symmetry decide how often a transient state
    is expanded, so an action or a bound that applies only in transient states is counted once.
    """

    counted = "some transient states"

    def __init__(self, *arguments: Any, bound: LateBound, **options: Any) -> None:
        """The kernel must have been built `with_deliveries`."""
        self.bound = bound
        super().__init__(*arguments, **options)

    def _reset(self, canonicalizer: Canonicalizer | None) -> None:
        super()._reset(canonicalizer)
        self.transient_states: list[TransientState] = []
        self._decided: dict[int, tuple[TransientState, int | None]] = {}
        self._has_pruned = False
        self._replayer: DeliveryStage | None = None
        self._transient_bits = [0] * self.kernel.layout.words
        self._delivery_counters: dict[ChainThread, list[bytes]] = {}
        """The latest counter snapshots of each thread's delivery stages."""

    def _thread_type(self) -> Callable[..., ExpanderThread]:
        return partial(ChainThread, bound=self.bound, open_properties=lambda: tuple(self.open_properties))

    # -- the reports on chains

    def _insert_batch(self, batch: SuccessorBatch) -> None:
        if batch.ends_block:
            assert isinstance(batch, ChainBatch)
            self._merge_report(batch.report)
        super()._insert_batch(batch)

    def _merge_report(self, report: ChainReport) -> None:
        self._decided = report.decided
        self._has_pruned |= report.has_pruned
        self._transient_bits = [old | new for old, new in zip(self._transient_bits, report.varying_bits, strict=True)]
        self._delivery_counters[report.thread] = report.counters
        # A thread that runs ahead may have evaluated a property that is decided by now.
        for index in self.open_properties:
            plan = self.kernel.coverage_plans[len(self.kernel.system.actions) + index]
            for word in range(plan.first_word, plan.first_word + plan.words):
                self.covered[word] |= report.covered[word]

    def _step_violation(self, batch: SuccessorBatch) -> Violation:
        assert isinstance(batch, ChainBatch)
        violation, failed = super()._step_violation(batch), batch.report.failed
        return violation if failed is None else replace(violation, state=self._new_id(failed))

    def _scan_property(self, index: int, first: int, end: int) -> tuple[int, int | None]:
        # A chain passes through its transient states before it reaches a stored one.
        if index in self._decided:
            state, site = self._decided[index]
            return self._new_id(state), site
        return super()._scan_property(index, first, end)

    def _new_id(self, state: TransientState) -> int:
        self.transient_states.append(state)
        return FIRST_TRANSIENT_ID + len(self.transient_states) - 1

    def total_counters(self) -> list[list[int]]:
        stored = super().total_counters()
        # The bitwise OR is zero exactly where the sum is, and much faster to compute.
        merged = reduce(or_, map(int.from_bytes, itertools.chain.from_iterable(self._delivery_counters.values())), 0)
        in_chains = self.expander.main.counters.unpack(merged.to_bytes(len(self.expander.main.consumed_counters)))
        *totals, coverage = combine_counters(stored, in_chains)
        counts, cuts, dropped = (
            [count or min(total, 1) for count, total in zip(exact, combined, strict=True)]
            for exact, combined in zip(stored, totals, strict=False)
        )
        if self._has_pruned and not any(cuts[site] for site in self._bound_sites):
            cuts[self._bound_sites[0]] = 1
        return [counts, cuts, dropped, coverage]

    @cached_property
    def _bound_sites(self) -> list[int]:
        return [index for index, site in enumerate(self.kernel.system.sites) if site.span == self.bound.span]

    def has_only_one_state(self) -> bool:
        # The count omits transient states, but the varying bits include them.
        return super().has_only_one_state() and not any(self.varying_bits())

    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        return tuple(old | new for old, new in zip(super().varying_bits(limit), self._transient_bits, strict=True))

    # -- paths

    def path_to(self, state_id: int) -> list[Packed]:
        if state_id < FIRST_TRANSIENT_ID:
            return super().path_to(state_id)
        root, words = self.transient_states[state_id - FIRST_TRANSIENT_ID]
        path = super().path_to(root)
        return [*path, *self._find_chain(path[-1], self._representative(words))]

    def concrete_path(self, ids: Iterable[int]) -> list[Packed]:
        first, *others = map(self.store.state, ids)
        path = [next(state for state in self.initial if self._representative(state) == first)]
        for target in others:
            path += self._find_chain(path[-1], target)
        return path

    def _representative(self, state: Packed) -> Packed:
        return state if self.canonicalizer is None else self.canonicalizer.representative(state)

    def _find_chain(self, root: Packed, target: Packed) -> list[Packed]:
        """Return the states after `root` on a shortest chain to a state whose representative is `target`."""
        chains = {state: [state] for _, state in self.expander.successors(root)}
        for _ in range(chain_length(self.bound) + 1):
            for state, chain in chains.items():
                if self._representative(state) == target:
                    return chain
            chains = {new: [*chain, new] for state, chain in chains.items() for new in self._deliveries(state)}
        raise InternalError("the search followed a chain of deliveries that the model cannot", hint=BUG_REPORT_HINT)

    def _deliveries(self, state: Packed) -> Iterator[Packed]:
        """Yield the successors of a transient state, or nothing for another state."""
        if len(packed_network(self.kernel, self.bound, state)) <= self.bound.limit:
            return
        self._replayer = self._replayer or DeliveryStage(self.kernel, self.store)
        self._replayer.ignore_in_dropped_states(self.expander.ignored)
        words = (ctypes.c_uint64 * len(state))(*state)
        for batch in self._replayer.expand_array(ctypes.addressof(words), 1):
            yield from (tuple(batch.buffer[i * batch.words : (i + 1) * batch.words]) for i in range(batch.count))
