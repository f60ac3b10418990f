"""Truth tables: the value of every atom in sampled reachable states, under every assignment to its variables."""

import ctypes
import math
from collections.abc import Collection, Sequence
from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.samples import PackedStates, StateSample
from quorate.analyses.prove.lemmas.truth_table_codegen import EVALUATION_FAILED, compile_truth_functions
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import COMPILE_RATE, NATIVE_EVAL_RATE, WorkBudget
from quorate.codegen.kernel_abi import Job
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.language.types import IntType

MAX_TABLE_STATES, MAX_TABLE_VALUES = 20_000, 12_000_000
"""Limits on the states and truth values per table. Truncation is sound because every lemma is proved later."""
MAX_SAMPLED_ROWS = 12_000
"""The number of rows drawn from the table of one instance size."""
type TruthArray = NDArray[np.uint8]
type Assignments = NDArray[np.int64]
"""A matrix with one row per assignment and one column per bound variable, holding the ranks of the values."""


class CompiledVocabulary:
    """The atoms of lemma search, compiled to IR for one model instance. `bound` holds their variables' types."""

    def __init__(self, build: ModelBuild, vocabulary: Vocabulary) -> None:
        self.build, self.vocabulary = build, vocabulary
        self.bound = vocabulary.variables.types_in(build.model)
        self.system = build.system(vocabulary.properties)

    def ground_atom(self, shape: int, ranks: Sequence[int]) -> ir.PropertyIR:
        """Return the IR of an atom with its variables replaced by the values at the indices `ranks`."""
        prop = self.system.properties[shape]
        assert isinstance(prop.condition, ir.Fold)
        bindings: list[ir.Statement] = []
        for loop, name, rank in zip(prop.condition.loops, self.vocabulary.shapes[shape].names, ranks, strict=False):
            kind = self.bound[name]
            value = rank + (kind.lo if isinstance(kind, IntType) else 0)
            bindings += [ir.Assign(loop.slot, ir.Const(loop.domain.type, value)), *loop.lets]
        element = prop.condition.element
        return replace(prop, condition=ir.Do(element.type, tuple(bindings), element) if bindings else element)


class TruthTable:
    """The truth values of all atoms in the states of one sample.

    A *row* holds the value of each atom for one state and one assignment. The atoms in `failing` raise a runtime error
    in some state and cannot be used in lemmas.
    """

    def __init__(self, sample: StateSample, vocabulary: Vocabulary, budget: WorkBudget) -> None:
        self.compiled, self.vocabulary = CompiledVocabulary(sample.build, vocabulary), vocabulary
        self.sample = sample
        self.codec, self._names = sample.kernel.codec, list(vocabulary.bound)
        self._sizes = {name: kind.cardinality for name, kind in self.compiled.bound.items()}
        self._dims = [tuple(self._sizes[name] for name in shape.names) for shape in vocabulary.shapes]
        self._starts = np.cumsum([0, *map(math.prod, self._dims)]).tolist()
        self._offsets = np.array([self._starts[shape] for shape, _ in vocabulary.shape_uses], dtype=np.int64)
        self._strides = np.zeros((len(self._names), len(vocabulary.atoms)), dtype=np.int64)
        for atom, (shape, names) in enumerate(vocabulary.shape_uses):
            for axis, name in enumerate(names):
                self._strides[self._names.index(name), atom] = math.prod(self._dims[shape][axis + 1 :])
        budget.spend(len(vocabulary.shapes), COMPILE_RATE)
        self._functions = compile_truth_functions(replace(self.compiled.system, actions=()), sample.build.cache_dir)
        states = sample.states[: min(MAX_TABLE_STATES, MAX_TABLE_VALUES // max(1, self._starts[-1]) + 1)]
        budget.spend(len(states) * self._starts[-1], NATIVE_EVAL_RATE)
        self._atom_values = self._evaluate_atoms(states)
        fails = self._atom_values.max(axis=0, initial=0) == EVALUATION_FAILED
        broken = {
            shape for shape in range(len(self._dims)) if fails[self._starts[shape] : self._starts[shape + 1]].any()
        }
        self.failing = {atom for atom, (shape, _) in enumerate(vocabulary.shape_uses) if shape in broken}
        self._literals: dict[tuple[int, bool], TruthArray] = {}

    def _evaluate_atoms(self, states: PackedStates) -> TruthArray:
        """Return one row per state, holding the value of each representative atom under every assignment."""
        states, values = np.ascontiguousarray(states), np.empty((len(states), self._starts[-1]), dtype=np.uint8)
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE], job[Job.END], job[Job.CAPACITY] = states.ctypes.data, len(states), values.shape[1]
        address, buffer = ctypes.addressof(job), values.ctypes.data
        for function, start in zip(self._functions, self._starts, strict=False):
            job[Job.BUFFER] = buffer + start
            function(address)
        return values

    def state_rows(self, state: tuple[int, ...], assignments: Assignments) -> TruthArray:
        """Return the rows of an arbitrary packed state. An atom whose evaluation fails counts as false."""
        values = self._evaluate_atoms(np.array([state], dtype=np.uint64))[0]
        rows: TruthArray = values[self._offsets + assignments @ self._strides] & 1
        return rows

    def _gather_rows(self, states: NDArray[np.int64], assignments: Assignments) -> TruthArray:
        offsets = (assignments.astype(np.float32) @ self._strides.astype(np.float32)).astype(np.int32)
        offsets += self._offsets.astype(np.int32)
        offsets += (states * self._atom_values.shape[1]).astype(np.int32)[:, None]
        rows: TruthArray = self._atom_values.ravel().take(offsets) & np.uint8(1)
        return rows

    @property
    def assignments(self) -> Assignments:
        """All assignments to the bound variables, or a random subset if there are too many."""
        return _sample_indices(tuple(self._sizes.values()), np.random.default_rng(1))

    def sample_rows(self, rng: np.random.Generator) -> TruthArray:
        """Return all rows, or `MAX_SAMPLED_ROWS` random ones if there are more."""
        chosen = _sample_indices((len(self._atom_values), *self._sizes.values()), rng)
        return self._gather_rows(chosen[:, 0], chosen[:, 1:])

    def refuting_row(self, clause: Clause) -> TruthArray | None:
        """Return a row in which a clause is false, or None."""
        refuted, *others = (self._states_where_false(*literal) for literal in clause)
        for other in others:
            refuted = refuted & other
        if not refuted.any():
            return None
        *ranks, byte = np.unravel_index(np.argmax(refuted != 0), refuted.shape)
        state = 8 * byte + int(refuted[(*ranks, byte)]).bit_length() - 1
        return self._gather_rows(np.array([state]), np.array([ranks], dtype=np.int64).reshape(1, -1))

    def _states_where_false(self, atom: int, sign: bool) -> TruthArray:
        """Return bit sets of the states that falsify a literal, with one leading array axis per bound variable."""
        if (atom, sign) not in self._literals:
            shape, names = self.vocabulary.shape_uses[atom]
            values = self._atom_values[:, self._starts[shape] : self._starts[shape + 1]].T
            bits = np.packbits(values != sign, axis=1, bitorder="little").reshape(*self._dims[shape], -1)
            order = sorted(range(len(names)), key=lambda axis: self._names.index(names[axis]))
            axes = [size if name in names else 1 for name, size in self._sizes.items()]
            self._literals[atom, sign] = np.ascontiguousarray(bits.transpose(*order, len(names))).reshape(*axes, -1)
        return self._literals[atom, sign]


def _sample_indices(sizes: tuple[int, ...], rng: np.random.Generator) -> Assignments:
    if math.prod(sizes) > MAX_SAMPLED_ROWS:
        return rng.integers(sizes, size=(MAX_SAMPLED_ROWS, len(sizes)))
    return np.indices(sizes).reshape(len(sizes), math.prod(sizes)).T


class MultiSizeTruthTable:
    """The truth tables of several instance sizes. `usable` lists the atoms allowed in lemmas, most readable first."""

    def __init__(self, tables: Sequence[TruthTable], excluded: Collection[int]) -> None:
        self.tables, atoms = tables, tables[0].vocabulary.atoms
        unusable = {*excluded}.union(*(table.failing for table in tables))
        self.usable = sorted({*range(len(atoms))} - unusable, key=lambda index: (atoms[index].weight, index))

    def sample_rows(self) -> TruthArray:
        """Return sampled rows from every size, possibly with duplicates."""
        rng = np.random.default_rng(1)
        return np.concatenate([table.sample_rows(rng) for table in self.tables])

    def refuting_row(self, clause: Clause) -> TruthArray | None:
        return next((row for table in self.tables if (row := table.refuting_row(clause)) is not None), None)
