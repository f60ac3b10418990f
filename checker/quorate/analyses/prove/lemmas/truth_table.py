"""The truth of all conditions in reachable states, at all values of their variables."""

from __future__ import annotations

import ctypes
import math
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.samples import Sample, States
from quorate.analyses.prove.lemmas.truth_table_codegen import FAILS, truths_functions
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import COMPILED, VALUES, Effort
from quorate.codegen.kernel_abi import Job
from quorate.compiler import ir
from quorate.compiler.build import Build
from quorate.language.types import IntType

MOST_STATES, MOST_VALUES = 20_000, 12_000_000
"""Of more states, or of states with more truth values together, only so many are looked at: what is found is proved
later."""
ROWS = 12_000
"""How many rows are drawn from the states of one size."""
Bits: TypeAlias = NDArray[np.uint8]
Forms: TypeAlias = NDArray[np.int64]
"""A row for each choice of values, with the rank of each bound variable."""


class Instances:
    """The conditions of a vocabulary about one size of a model, compiled. `bound` has the types of their variables."""

    def __init__(self, build: Build, vocabulary: Vocabulary) -> None:
        self.build, self.vocabulary = build, vocabulary
        self.bound = vocabulary.names.at(build.model)
        self.system = build.system(vocabulary.properties)

    def at(self, shape: int, ranks: Sequence[int]) -> ir.PropertyIR:
        """A shape at some values for its variables."""
        prop = self.system.properties[shape]
        assert isinstance(prop.condition, ir.Fold)
        put: list[ir.Statement] = []
        for loop, name, rank in zip(prop.condition.loops, self.vocabulary.shapes[shape].names, ranks, strict=False):
            kind = self.bound[name]
            value = rank + (kind.lo if isinstance(kind, IntType) else 0)
            put += [ir.Assign(loop.slot, ir.Const(loop.domain.type, value)), *loop.lets]
        element = prop.condition.element
        return replace(prop, condition=ir.Do(element.type, tuple(put), element) if put else element)


class Truths:
    """The truth of all conditions in the states of a sample. A *row* has that of each condition in one state, at one
    choice of values. Those that are `failing` in some state cannot be said of all."""

    def __init__(self, sample: Sample, vocabulary: Vocabulary, effort: Effort) -> None:
        self.instances, self.vocabulary = Instances(sample.build, vocabulary), vocabulary
        self.codec, self._names = sample.kernel.codec, list(vocabulary.bound)
        self._sizes = {name: kind.cardinality for name, kind in self.instances.bound.items()}
        self._shapes = [tuple(self._sizes[name] for name in shape.names) for shape in vocabulary.shapes]
        self._starts = np.cumsum([0, *map(math.prod, self._shapes)]).tolist()
        self._first = np.array([self._starts[shape] for shape, _ in vocabulary.uses], dtype=np.int64)
        self._strides = np.zeros((len(self._names), len(vocabulary.conditions)), dtype=np.int64)
        for number, (shape, names) in enumerate(vocabulary.uses):
            for place, name in enumerate(names):
                self._strides[self._names.index(name), number] = math.prod(self._shapes[shape][place + 1 :])
        effort.spend(len(vocabulary.shapes), COMPILED)
        self._functions = truths_functions(replace(self.instances.system, actions=()), sample.build.cache_dir)
        states = sample.states[: min(MOST_STATES, MOST_VALUES // max(1, self._starts[-1]) + 1)]
        effort.spend(len(states) * self._starts[-1], VALUES)
        self._values = self._evaluated(states)
        fails = self._values.max(axis=0, initial=0) == FAILS
        lost = {
            shape for shape in range(len(self._shapes)) if fails[self._starts[shape] : self._starts[shape + 1]].any()
        }
        self.failing = {number for number, (shape, _) in enumerate(vocabulary.uses) if shape in lost}
        self._literals: dict[tuple[int, bool], Bits] = {}

    def _evaluated(self, states: States) -> Bits:
        """For each state the truth of all shapes at all values."""
        states, found = np.ascontiguousarray(states), np.empty((len(states), self._starts[-1]), dtype=np.uint8)
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE], job[Job.END], job[Job.ROOM] = states.ctypes.data, len(states), found.shape[1]
        address, buffer = ctypes.addressof(job), found.ctypes.data
        for function, start in zip(self._functions, self._starts, strict=False):
            job[Job.BUFFER] = buffer + start
            function(address)
        return found

    def rows_of(self, state: tuple[int, ...], forms: Forms) -> Bits:
        """The rows of any packed state. What fails there is false."""
        values = self._evaluated(np.array([state], dtype=np.uint64))[0]
        found: Bits = values[self._first + forms @ self._strides] & 1
        return found

    def _rows(self, states: NDArray[np.int64], forms: Forms) -> Bits:
        places = (forms.astype(np.float32) @ self._strides.astype(np.float32)).astype(np.int32)
        places += self._first.astype(np.int32)
        places += (states * self._values.shape[1]).astype(np.int32)[:, None]
        found: Bits = self._values.ravel().take(places) & np.uint8(1)
        return found

    @property
    def all_forms(self) -> Forms:
        """Every choice of values for the bound variables, or random ones if they are many."""
        return _choices(tuple(self._sizes.values()), np.random.default_rng(1))

    def some_rows(self, random: np.random.Generator) -> Bits:
        """All rows, or random ones if they are many."""
        chosen = _choices((len(self._values), *self._sizes.values()), random)
        return self._rows(chosen[:, 0], chosen[:, 1:])

    def against(self, clause: Clause) -> Bits | None:
        """A row in which a clause is false, if there is one."""
        first, *others = (self._false(*literal) for literal in clause)
        for other in others:
            first = first & other
        if not first.any():
            return None
        *form, byte = np.unravel_index(np.argmax(first != 0), first.shape)
        state = 8 * byte + int(first[(*form, byte)]).bit_length() - 1
        return self._rows(np.array([state]), np.array([form], dtype=np.int64).reshape(1, -1))

    def _false(self, number: int, meant: bool) -> Bits:
        """The states in which a literal is false, a bit each, with an axis for each bound variable before."""
        if (number, meant) not in self._literals:
            shape, names = self.vocabulary.uses[number]
            values = self._values[:, self._starts[shape] : self._starts[shape + 1]].T
            bits = np.packbits(values != meant, axis=1, bitorder="little").reshape(*self._shapes[shape], -1)
            order = sorted(range(len(names)), key=lambda place: self._names.index(names[place]))
            axes = [size if name in names else 1 for name, size in self._sizes.items()]
            self._literals[number, meant] = np.ascontiguousarray(bits.transpose(*order, len(names))).reshape(*axes, -1)
        return self._literals[number, meant]


def _choices(sizes: tuple[int, ...], random: np.random.Generator) -> Forms:
    if math.prod(sizes) > ROWS:
        return random.integers(sizes, size=(ROWS, len(sizes)))
    return np.indices(sizes).reshape(len(sizes), math.prod(sizes)).T


class AllTruths:
    """The truths at the size of a model and at larger ones. `usable` are the conditions that lemmas can be made of, the
    easiest to read first."""

    def __init__(self, tables: Sequence[Truths], without: Collection[int]) -> None:
        self.tables, conditions = tables, tables[0].vocabulary.conditions
        lost = {*without}.union(*(table.failing for table in tables))
        self.usable = sorted({*range(len(conditions))} - lost, key=lambda number: (conditions[number].weight, number))

    def some_rows(self) -> Bits:
        """Rows of all sizes. Some are there twice."""
        random = np.random.default_rng(1)
        return np.concatenate([table.some_rows(random) for table in self.tables])

    def against(self, clause: Clause) -> Bits | None:
        """A row in which a clause is false, if there is one at any size."""
        return next((row for table in self.tables if (row := table.against(clause)) is not None), None)
