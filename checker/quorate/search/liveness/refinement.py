"""Refinement checking: each concrete step must map to an abstract step or stutter, and fairness must carry over.

A compiled refinement mapping is applied to all states. The abstract model expands each mapped state once, and every
concrete edge is looked up among those steps (Abadi and Lamport, The existence of refinement mappings, 1991).
"""

import copy
import itertools
from collections.abc import Iterator, Sequence
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel import Kernel, kernel_for_build
from quorate.codegen.kernel_abi import StateFlags
from quorate.compiler.build import ModelBuild
from quorate.compiler.pick_refusal import refuse_picks
from quorate.execution.refinement_check import has_unbounded_step
from quorate.language.model import Model
from quorate.language.refinement import Refinement
from quorate.language.source.locations import find_declaration
from quorate.language.state import State
from quorate.search.bfs import NO_PARENT, BreadthFirstSearch
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.liveness.edges_codegen import DROPPED_BIT, NO_TARGET
from quorate.search.liveness.fair_cycles import FairCycleQuery
from quorate.search.liveness.fairness import EdgeLabels, fairness_arguments
from quorate.search.liveness.graph import (
    FairnessTable,
    StateMask,
    TransitionGraph,
    array_addresses,
    packed_states,
)
from quorate.search.liveness.lasso import bfs_path
from quorate.search.liveness.mapped_states import PackedStates, StateMapper
from quorate.search.liveness.postponed_steps import postponing_states
from quorate.search.liveness.refinement_codegen import RefinementKernel
from quorate.search.options import SearchOptions

ONE_STEP_DEPTH = 2
"""The depth limit at which a search expands only its initial states."""


class _SeededSearch(BreadthFirstSearch):
    """A search whose initial states are given as an array of packed states."""

    def __init__(self, kernel: Kernel, seeds: PackedStates, constraints: int, options: SearchOptions) -> None:
        super().__init__(kernel, [], [0] * constraints, options)
        self.seeds = seeds

    def insert_initial_states(self) -> None:
        batch = self.expander.scratch_batch
        buffer, origins = (np.frombuffer(memoryview(array), np.uint64) for array in (batch.buffer, batch.origins))
        for begin in range(0, len(self.seeds), batch.capacity):
            chunk = self.seeds[begin : begin + batch.capacity]
            buffer[: chunk.size], origins[: len(chunk)] = chunk.ravel(), NO_PARENT | len(self.kernel.expand) << 32
            batch.filter_duplicates(self.store, len(chunk), self.canonicalizer)
            self._insert_batch(batch)
        self.stats.depth = 1


class RefinementChecker:
    """A checker that each step of a concrete state graph maps to a step of the abstract model, or stutters."""

    def __init__(self, model: Model, graph: TransitionGraph, prop: Refinement, cache_dir: Path | None) -> None:
        """Raises LoadError if the mapping does not compile, MappingFailure if it fails, and StopAtLimit."""
        self.graph, self.abstract, self.code = graph, prop.abstract_model(model), RefinementKernel(cache_dir)
        kernel, limits = kernel_for_build(ModelBuild(self.abstract, cache_dir), ()), graph.search.limits
        refuse_picks(kernel.system, "the specification of a refinement")
        model._object_findings.abstract_models[prop.name] = self.abstract
        location = find_declaration(type(model), prop.name)
        span = None if location is None else location.span()
        self.mapper = StateMapper(model, graph.search.kernel.layout, prop.mapping, kernel, self.abstract, span)
        mapped = self.mapper.map_states(packed_states(graph.search))
        allowed = set(enumerate_initial_states(self.abstract, kernel, limits, graph.search.interrupted).states)
        ends = graph.search.level_ends
        starts = mapped[: ends[0] if ends else None]
        self.bad_initial_state = next((n for n, row in enumerate(starts.tolist()) if tuple(row) not in allowed), None)
        """The first initial state that does not map to an initial state of the abstract model, or None."""
        limits = Limits(None, ONE_STEP_DEPTH, limits.max_time, limits.max_memory)
        options = SearchOptions(limits, graph.search.interrupted, threads=1)
        self.search = _SeededSearch(kernel, mapped, len(self.abstract._meta.constraints()), options)
        try:
            self.search.run()
        except StopAtLimit as reached:
            if getattr(reached.why, "limit", "") != "depth":
                raise
        self.abstract_graph = TransitionGraph(
            self.search, fairness_arguments(self.abstract), cache_dir, keeps_dropped=bool(graph.dropped)
        )
        self.images = self.abstract_graph.lookup_ids(mapped)
        self.arguments = *array_addresses(graph.offsets, graph.targets), graph.state_count, self.images.ctypes.data

    def close(self) -> None:
        self.search.close()

    def find_unmatched_step(self) -> tuple[tuple[int, ...] | None, bool]:
        """Return a path ending in a step that the abstract model lacks, or None. The second result is True if there is
        no such path but the abstract model's bounds leave some steps undecided."""
        graph, abstract = self.graph, self.abstract_graph
        pruned = ((abstract.live & np.uint8(StateFlags.PRUNED)) != 0).astype(np.uint8)
        unknown = np.zeros(1, np.uint64)
        abstract_arrays = array_addresses(abstract.offsets, abstract.targets, pruned, unknown)
        edge = self.code.find_unmatched(*self.arguments, *abstract_arrays)
        if edge == graph.edge_count:
            return None, bool(unknown[0])
        # States are numbered in breadth-first order, so the first such edge is at minimal depth.
        source = int(np.searchsorted(graph.offsets, edge, side="right")) - 1
        return (*bfs_path(graph, source), int(graph.targets[edge])), False

    def find_unmatched_dropped_step(self, sources: NDArray[np.intp], successors: bytearray) -> int | None:
        """Return the index of the first dropped step that the abstract model lacks even without its bounds, or None. A
        step that leaves the abstract model's types is no failure. Raises MappingFailure."""
        abstract = self.abstract_graph
        unfit: list[int] = []
        rows = self.mapper.map_states(np.frombuffer(successors, np.uint64).reshape(len(sources), -1), unfit)
        olds, news = self.images[sources], abstract.lookup_ids(rows, may_miss=True)
        news[unfit] = olds[unfit]
        # The steps that the abstract model's own constraints drop are among its steps.
        dropped = map(bytes, itertools.batched(abstract.dropped or b"", rows[0].nbytes, strict=True))
        seen = set(zip(abstract.sources_of(abstract.edges_with(DROPPED_BIT)).tolist(), dropped, strict=True))
        for index in np.flatnonzero(olds != news).tolist():
            old = int(olds[index])
            step = old, rows[index].tobytes()
            if step in seen:
                continue
            seen.add(step)
            targets = abstract.targets[abstract.offsets[old] : abstract.offsets[old + 1]]
            if news[index] != NO_TARGET and news[index] in targets:
                continue
            # Only CPython can take the steps that `within` prunes.
            before, after = self._decode(self.search.store.state(old)), self._decode(rows[index].tolist())
            if not has_unbounded_step(self.abstract, before, after):
                return index
        return None

    def _decode(self, words: Sequence[int]) -> State:
        self.graph.poll()
        return self.search.kernel.codec.decode(tuple(words), self.abstract._meta.variables)

    def only_stutters(self) -> bool:
        """Return True if no concrete step changes the abstract state."""
        graph, images = self.graph, self.images
        # Stuttering yields at most one image per initial state, so most refinements need no pass over the edges.
        if not graph.search.level_ends or images.max() >= graph.search.level_ends[0]:
            return False
        targets = graph.targets[: graph.edge_count]
        is_taken = targets != NO_TARGET
        return np.array_equal(images[graph.edge_sources(np.uint32)[is_taken]], images[targets[is_taken]])

    def is_postponing(self, states: StateMask) -> bool:
        """Return True if the `late=` of the abstract model postpones a step in the image of one of the states."""
        return bool(postponing_states(self.abstract_graph)[self.images[states]].any())

    @property
    def limiting_bounds(self) -> list[str]:
        """The bounds and constraints that pruned steps of the abstract model."""
        sites, tally = self.search.kernel.system.sites, self.search.stats
        conditions = [sites[number].span.text() for number, cut in enumerate(tally.cuts) if cut]
        dropped = zip(self.abstract._meta.constraints(), tally.dropped, strict=False)
        if any(violation.kind == "fault" for violation in tally.violations):
            conditions.append(f"a failing step of {type(self.abstract).__name__}")
        return [*conditions, *(constraint.name for constraint, count in dropped if count)]

    def starvation_queries(self) -> Iterator[FairCycleQuery]:
        """Yield, per abstract fairness group, a query for a concrete cycle that is unfair to that group."""
        labels = EdgeLabels(self.abstract, self.search.kernel.system, self.abstract_graph.label_ranges)
        for table in labels.fairness_tables(self.abstract._meta.fairness):
            yield from self._starvation_queries(table)

    def _starvation_queries(self, table: FairnessTable) -> Iterator[FairCycleQuery]:
        graph, abstract = self.graph, self.abstract_graph
        sources = abstract.edge_sources(np.uint32)
        postponing = postponing_states(graph)
        pruned = (graph.live & np.uint8(StateFlags.PRUNED)) != 0
        has_target = abstract.targets[: abstract.edge_count] != NO_TARGET
        group_ids = table.groups[abstract.labels[: abstract.edge_count]]
        subgraph = copy.copy(graph)
        subgraph.targets = np.empty(graph.edge_count, np.uint32)
        abstract_arrays = array_addresses(abstract.offsets, abstract.targets, abstract.labels, table.groups)
        for group, is_strong in enumerate(table.strong):
            if not table.presence[group] or not (active := abstract.enabling_states(table, group)[self.images]).any():
                continue
            # A step beyond the abstract model's own bounds is never pending.
            within_bounds = np.zeros(abstract.state_count, bool)
            within_bounds[sources[has_target & (group_ids == group)]] = True
            pending = within_bounds[self.images]
            subgraph.targets[:] = graph.targets[: graph.edge_count]
            self.code.remove_group(*self.arguments, *abstract_arrays, group, subgraph.targets.ctypes.data)
            if is_strong:
                inside = ~abstract.excusing_states(table, group)[self.images]
                # The step stays pending until it is taken.
                pending = subgraph.reachable_from(inside, np.flatnonzero(pending))
                undecided = postponing | (pending & pruned)
                yield FairCycleQuery(subgraph, inside, None, active.astype(np.uint16), 1, undecided, meets_bound=False)
            else:
                undecided = (active & postponing) | (pending & pruned)
                yield FairCycleQuery(subgraph, active, None, None, 0, undecided, meets_bound=False)
