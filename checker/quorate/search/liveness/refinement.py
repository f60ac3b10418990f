"""Is each step of a model one of another model, or none there? And are its runs as fair?

The states are mapped by machine code. The other model takes its steps from each image, once, and every step that was
found in the graph of this one is looked for among them (Abadi and Lamport, The existence of refinement mappings, 1991).
"""

from __future__ import annotations

import copy
from collections.abc import Iterator
from pathlib import Path

import numpy as np

from quorate.codegen.kernel import Kernel, kernel_of
from quorate.codegen.kernel_abi import Live
from quorate.compiler.build import Build
from quorate.language.model import Model
from quorate.language.refinement import Refinement
from quorate.language.source.locations import declaration
from quorate.search.bfs import ROOT, Search
from quorate.search.initial_states import initial
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.liveness.fair_cycles import LoopQuestion
from quorate.search.liveness.fairness import Groups, declared, told_apart
from quorate.search.liveness.graph import Graph, Subset, addresses, packed_states
from quorate.search.liveness.lasso import path_to
from quorate.search.liveness.mapped_states import ImageMaker, Words
from quorate.search.liveness.refinement_codegen import RefinementCode

ONE_STEP = 2
"""The depth of a search that goes one step from where it begins."""


class _SearchFrom(Search):
    """A search that begins with many packed states."""

    def __init__(self, kernel: Kernel, begins: Words, constraints: int, limits: Limits) -> None:
        super().__init__(kernel, [], [0] * constraints, limits)
        self.begins = begins

    def keep_initial(self) -> None:
        batch = self.expander.batch
        buffer, origins = (np.frombuffer(memoryview(one), np.uint64) for one in (batch.buffer, batch.origins))
        for begin in range(0, len(self.begins), batch.room):
            some = self.begins[begin : begin + batch.room]
            buffer[: some.size], origins[: len(some)] = some.ravel(), ROOT | len(self.kernel.expand) << 32
            batch.sift(self.store, len(some), self.canonical)
            self._absorb(batch)
        self.tally.depth = 1


class RefinementSearch:
    """The model above, taken one step from each image of a state that was found."""

    def __init__(self, model: Model, graph: Graph, prop: Refinement, cache_dir: Path | None) -> None:
        """Raises LoadError for a mapping that does not compile, MappingFails and StopAtLimit."""
        self.graph, self.above, self.code = graph, prop.model_above(model), RefinementCode(cache_dir)
        kernel, limits = kernel_of(Build(self.above, cache_dir), ()), graph.search.limits
        stands = declaration(type(model), prop.name)
        place = None if stands is None else stands.span()
        maker = ImageMaker(model, graph.search.kernel.layout, prop.mapping, kernel, self.above, place)
        images = maker.of(packed_states(graph.search))
        allowed = set(initial(self.above, kernel, limits, graph.search.interrupted).states)
        ends = graph.search.level_ends
        begins = images[: ends[0] if ends else None]
        self.strange_start = next((n for n, row in enumerate(begins.tolist()) if tuple(row) not in allowed), None)
        """The first initial state that is none of the model above."""
        limits = Limits(None, ONE_STEP, limits.max_time, limits.max_memory)
        self.search = _SearchFrom(kernel, images, len(self.above.constraints()), limits)
        self.search.interrupted = graph.search.interrupted
        try:
            self.search.run()
        except StopAtLimit as reached:
            if getattr(reached.why, "limit", "") != "depth":
                raise
        self.steps = Graph(self.search, told_apart(self.above), cache_dir)
        self.images = self.steps.ids_of(images)
        self.both = addresses(graph.offsets, graph.targets), graph.states, self.images.ctypes.data

    def close(self) -> None:
        """Forget the states of the model above."""
        self.search.close()

    def strange_step(self) -> tuple[tuple[int, ...] | None, bool]:
        """The states to, and after, a step that the model above does not have, if one was found; and whether there are
        some of which its bounds do not let us know."""
        graph, steps = self.graph, self.steps
        cut = ((steps.live & np.uint8(Live.CUT)) != 0).astype(np.uint8)
        unknown = np.zeros(1, np.uint64)
        (mine, states, images), above = self.both, addresses(steps.offsets, steps.targets, cut, unknown)
        edge = self.code.strange(*mine, states, images, *above)
        if edge == graph.edges:
            return None, bool(unknown[0])
        # states are numbered as they are met, so the first is among the nearest
        source = int(np.searchsorted(graph.offsets, edge, side="right")) - 1
        return (*path_to(graph, source), int(graph.targets[edge])), False

    @property
    def bounds(self) -> list[str]:
        """The conditions of the model above that kept it from taking steps."""
        sites, tally = self.search.kernel.system.sites, self.search.tally
        found = [sites[number].span.text() for number, cut in enumerate(tally.cuts) if cut]
        dropped = zip(self.above.constraints(), tally.dropped, strict=False)
        return [*found, *(one.name for one, count in dropped if count)]

    def unfair_loops(self) -> Iterator[LoopQuestion]:
        """For each fairness of the model above, a question: does a run put its steps off for ever?"""
        graph, steps = self.graph, self.steps
        groups = Groups(self.search.kernel.system, steps.labelling, declared(self.above), self.above)
        sources = np.repeat(np.arange(steps.states, dtype=np.uint32), np.diff(steps.offsets).astype(np.int64))
        of_group, nothing = groups.groups[steps.labels[: steps.edges]], np.zeros(graph.states, bool)
        left = copy.copy(graph)
        left.targets = np.empty(graph.edges, np.uint32)
        (mine, states, images), above = self.both, addresses(steps.offsets, steps.targets, steps.labels, groups.groups)
        for group, is_strong in enumerate(groups.strong):
            enabled = np.zeros(steps.states, bool)
            enabled[sources[of_group == group]] = True
            here: Subset = enabled[self.images]
            if group == 0 or not here.any():
                continue
            left.targets[:] = graph.targets[: graph.edges]
            self.code.serve(*mine, states, images, *above, group, left.targets.ctypes.data)
            if is_strong:
                whole = np.ones(graph.states, bool)
                yield LoopQuestion(left, whole, None, here.astype(np.uint16), 1, nothing, leaves=False)
            else:
                yield LoopQuestion(left, here, None, None, 0, nothing, leaves=False)
