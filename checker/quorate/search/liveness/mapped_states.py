"""The states that a mapping makes of all states of a search, packed as those of the other model."""

from __future__ import annotations

import ctypes
from collections.abc import Callable
from typing import Any, TypeAlias

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.kernel_abi import Finding, Job
from quorate.codegen.packing.layout import WORD, StateLayout, own_bits
from quorate.compiler.refinement_mapping import IMAGE, image_system
from quorate.data.errors import Span
from quorate.language.model import Model
from quorate.language.types import Type

Words: TypeAlias = NDArray[np.uint64]
"""Packed states, a row each."""
CHUNK = 1 << 14


class MappingFails(Exception):  # noqa: N818 - it becomes a trace
    """A mapping has no value in a state."""

    def __init__(self, state: int) -> None:
        super().__init__(state)
        self.state = state


class ImageMaker:
    """A mapping as machine code."""

    def __init__(
        self,
        model: Model,
        layout: StateLayout,
        mapping: Callable[..., Any] | None,
        other: Kernel,
        other_model: Model,
        place: Span | None = None,
    ) -> None:
        """From the states of a model, packed in a `layout`, to those of another one. Raises LoadError for a mapping
        that does not compile."""
        made = image_system(model, mapping, other_model.variables, place)
        self.system, self.kernel = made.system, build_kernel(made.system, other.cache_dir, quick=True)
        kinds, firsts = dict(self.system.variables), self.kernel.layout.firsts
        self.old = [(kinds[name], layout.firsts[name], firsts[name]) for name in model.variables]
        wanted = [(name, kind, other.layout.firsts[name]) for name, kind in other.system.variables]
        self.copied = [
            (kind, layout.firsts[made.copied[name]], first) for name, kind, first in wanted if name in made.copied
        ]
        self.new = [(kind, firsts[IMAGE + name], first) for name, kind, first in wanted if name not in made.copied]
        self.words = other.layout.words

    def of(self, states: Words) -> Words:
        """The images of some states. Raises MappingFails."""
        found = np.zeros((len(states), self.words), np.uint64)
        _copy(self.copied, states, found)
        if not self.new:
            return found
        for first in range(0, len(states), CHUNK):
            some = states[first : first + CHUNK]
            both = np.zeros((len(some), self.kernel.layout.words), np.uint64)
            _copy(self.old, some, both)
            taken, count = self._step(both)
            _copy(self.new, taken[:count], found[first : first + count])
            if count < len(some):
                raise MappingFails(first + count)
        return found

    def _step(self, states: Words) -> tuple[Words, int]:
        """The states after the step that writes the images down, and in how many of them it did not fail."""
        count, words = len(states), self.kernel.layout.words
        room = count + self.kernel.fan_out
        buffer, origins = np.zeros((room + 1, words), np.uint64), np.zeros(room + 1, np.uint64)
        live, system = np.zeros(count, np.uint8), self.system
        job = (ctypes.c_uint64 * Job.CELLS)()
        cuts = np.zeros(max(1, len(system.sites)), np.uint64)
        counts = np.zeros(2 * len(system.actions), np.uint64)
        coverage = np.zeros(max(1, sum(plan.words for plan in self.kernel.plans)), np.uint64)
        for cell, array in (
            (Job.STORE, states),
            (Job.LIVE, live),
            (Job.BUFFER, buffer),
            (Job.ORIGINS, origins),
            (Job.CUTS, cuts),
            (Job.DROPPED, cuts),
            (Job.COUNTS, counts),
            (Job.COVERAGE, coverage),
        ):
            job[cell] = array.ctypes.data
        job[Job.ROOM], job[Job.END] = room, count
        self.kernel.expand[0](ctypes.addressof(job))
        done = int(job[Job.FIRST]) if job[Job.FINDING] == Finding.FAULT else count
        return buffer, done


def _copy(parts: list[tuple[Type, int, int]], source: Words, target: Words) -> None:
    """Copy variables from one layout to another: each with its first bit in either."""
    for kind, begin, goal in parts:
        for bit in range(0, own_bits(kind), WORD):
            bits = min(WORD, own_bits(kind) - bit)
            mask = np.uint64((1 << bits) - 1)
            (word, shift), (to, left) = divmod(begin + bit, WORD), divmod(goal + bit, WORD)
            target[:, to] |= (source[:, word] >> np.uint64(shift) & mask) << np.uint64(left)
