"""Application of a refinement mapping to packed states, producing packed states of the target model."""

import ctypes
from collections.abc import Callable
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.kernel_abi import ExpansionStop, Job
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.codegen.packing.layout import WORD, StateLayout, occupied_bits
from quorate.compiler.refinement_mapping import MAPPED_PREFIX, compile_mapping
from quorate.data.errors import Span
from quorate.language.model import Model
from quorate.language.types import Type

type PackedStates = NDArray[np.uint64]
"""Packed states, one row of 64-bit words each."""
STATES_PER_CHUNK = 1 << 14
OUTSIDE_TYPE = ("range", "capacity")
"""The kinds of fault by which an image leaves the types of the target model."""


class MappingFailure(Exception):  # noqa: N818 - it is reported as a trace
    """An error raised by the refinement mapping; `state` is the index of the state being mapped."""

    def __init__(self, state: int) -> None:
        super().__init__(state)
        self.state = state


class StateMapper:
    """A compiled mapping from the packed states of one model to those of another."""

    def __init__(
        self,
        model: Model,
        layout: StateLayout,
        mapping: Callable[..., Any] | None,
        target: Kernel,
        target_model: Model,
        span: Span | None = None,
    ) -> None:
        """Compile a mapping for source states packed in `layout`. Raises LoadError if it does not compile."""
        mapped = compile_mapping(model, mapping, target_model._meta.variables, span)
        self.system, self.kernel = mapped.system, build_kernel(mapped.system, target.cache_dir, quick=True)
        kinds, bits = dict(self.system.variables), self.kernel.layout.offsets
        self.inputs = [(kinds[name], layout.offsets[name], bits[name]) for name in model._meta.variables]
        fields = [(name, kind, target.layout.offsets[name]) for name, kind in target.system.variables]
        self.copied = [
            (kind, layout.offsets[mapped.copied[name]], first) for name, kind, first in fields if name in mapped.copied
        ]
        self.outputs = [
            (kind, bits[MAPPED_PREFIX + name], first) for name, kind, first in fields if name not in mapped.copied
        ]
        self.words = target.layout.words

    def map_states(self, states: PackedStates, unfit: list[int] | None = None) -> PackedStates:
        """Return the mapped states. Raises MappingFailure if the mapping fails in one of them. If `unfit` is given, it
        gets the index of each state whose image is outside the target's types, which is then no failure."""
        mapped = np.zeros((len(states), self.words), np.uint64)
        copy_variables(self.copied, states, mapped)
        if not self.outputs:
            return mapped
        chunk_size = buffer_capacity(STATES_PER_CHUNK, self.kernel.layout.words)
        for first in range(0, len(states), chunk_size):
            chunk = states[first : first + chunk_size]
            combined = np.zeros((len(chunk), self.kernel.layout.words), np.uint64)
            copy_variables(self.inputs, chunk, combined)
            results, count = self._run_kernel(combined, first, unfit)
            copy_variables(self.outputs, results[:count], mapped[first : first + count])
            if count < len(chunk):
                raise MappingFailure(first + count)
        return mapped

    def _run_kernel(self, states: PackedStates, first: int, unfit: list[int] | None) -> tuple[PackedStates, int]:
        """Map `states`, which start at index `first`. Return the output and the number of states before any error."""
        count, words = len(states), self.kernel.layout.words
        capacity = count + self.kernel.fan_out
        buffer, origins = np.zeros((capacity + 1, words), np.uint64), np.zeros(capacity + 1, np.uint64)
        live, system = np.zeros(count, np.uint8), self.system
        job = (ctypes.c_uint64 * Job.CELLS)()
        cuts = np.zeros(max(1, len(system.sites)), np.uint64)
        counts = np.zeros(2 * len(system.actions), np.uint64)
        coverage = np.zeros(max(1, sum(plan.words for plan in self.kernel.coverage_plans)), np.uint64)
        for cell, array in (
            (Job.STORE, states),
            (Job.LIVE, live),
            (Job.BUFFER, buffer),
            (Job.ORIGINS, origins),
            (Job.PRUNED, cuts),
            (Job.DROPPED, cuts),
            (Job.COUNTS, counts),
            (Job.COVERAGE, coverage),
        ):
            job[cell] = array.ctypes.data
        job[Job.CAPACITY], job[Job.END] = capacity, count
        self.kernel.expand[0](ctypes.addressof(job))
        while unfit is not None and job[Job.STOP_REASON] and system.sites[job[Job.DETAIL]].kind in OUTSIDE_TYPE:
            unfit.append(first + job[Job.FIRST])
            job[Job.FIRST] = job[Job.FILLED] = job[Job.FIRST] + 1
            job[Job.STOP_REASON] = ExpansionStop.NONE
            self.kernel.expand[0](ctypes.addressof(job))
        done = int(job[Job.FIRST]) if job[Job.STOP_REASON] == ExpansionStop.FAULT else count
        return buffer, done


def copy_variables(fields: list[tuple[Type, int, int]], source: PackedStates, target: PackedStates) -> None:
    """Copy variables between layouts. Each field is (type, first bit in `source`, first bit in `target`)."""
    for kind, source_bit, target_bit in fields:
        for bit in range(0, occupied_bits(kind), WORD):
            bits = min(WORD, occupied_bits(kind) - bit)
            mask = np.uint64((1 << bits) - 1)
            (word, shift), (target_word, target_shift) = divmod(source_bit + bit, WORD), divmod(target_bit + bit, WORD)
            target[:, target_word] |= (source[:, word] >> np.uint64(shift) & mask) << np.uint64(target_shift)
