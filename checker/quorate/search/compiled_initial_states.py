"""Initial states made by machine code, where an `@init` has so many choices that native Python takes long."""

from __future__ import annotations

import ctypes
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from quorate.codegen.fan_out import fan_out
from quorate.codegen.kernel import MOST_CHOICES, Kernel, build_kernel
from quorate.codegen.kernel_abi import Finding
from quorate.codegen.packing.codec import decode
from quorate.compiler import ir
from quorate.compiler.compile import compile_inits
from quorate.compiler.ir_walk import nodes
from quorate.data.errors import Span
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.types import MapType, Type
from quorate.language.types.versions import grows
from quorate.search.batches import ExpanderThread


@dataclass(frozen=True)
class CompiledStart:
    """The packed initial states, each once, and how many choices the `within` at a place cut."""

    states: list[tuple[int, ...]]
    cuts: Mapping[Span, int]


def compiled_start(model: Model, kernel: Kernel) -> CompiledStart | None:
    """The initial states of a model, before its constraints; None if native Python has to make them.

    So it is where a choice fails, or where it is not plain that each variable is given a value.
    """
    if grows(model.variables):
        return None
    system = compile_inits(model)
    names = list(model.variables)
    unset = {names.index(name) for name in names if model._declared[name].init is ...}
    kinds = list(model.variables.values())
    if not all(_gives(action, unset, kinds) and fan_out(action) <= MOST_CHOICES for action in system.actions):
        return None
    # whatever stands there now is overwritten
    values = [
        decode(kind, 0) if number in unset else model._declared_value(name)
        for number, (name, kind) in enumerate(model.variables.items())
    ]
    start = kernel.codec.encode(State(model.variables, tuple(values)))
    source = _OneState(start)
    worker = ExpanderThread(build_kernel(system, kernel.cache_dir), source, 1, None)
    found = []
    for batch in worker.expanded(0, 1):
        if batch.finding != Finding.NONE:
            return None
        rows = np.frombuffer(memoryview(batch.buffer).cast("B"), np.uint64, batch.pending * batch.words)
        found.append(rows.reshape(batch.pending, batch.words).copy())
    states = np.concatenate(found)
    _, first = np.unique(states, axis=0, return_index=True)
    each = list(map(tuple, states[np.sort(first)].tolist()))
    steps, cuts, _, _ = worker.counters.read(worker.counters.now())
    if sum(steps[1::2]) > len(states):
        # a step that changes nothing is counted, and leads nowhere
        each.insert(0, start)
    return CompiledStart(each, {system.sites[at].span: cut for at, cut in enumerate(cuts) if cut})


def _gives(action: ir.ActionIR, unset: set[int], kinds: Sequence[Type]) -> bool:
    """True if an `@init` gives these variables a value each time, and reads none of them."""
    read = {one.index for one in nodes(action) if isinstance(one, ir.Variable)}
    return unset <= _given(action.body, kinds) and not unset & read


def _given(body: Sequence[ir.Statement], kinds: Sequence[Type], key: ir.For | None = None) -> set[int]:
    """The variables that statements give a value whatever happens; in a loop over each `key` those that are maps from
    it. `kinds` are the types of all variables."""
    found = set[int]()
    for one in body:
        match one:
            case ir.Block():
                found |= _given(one.body, kinds, key)
            case ir.For(domain=ir.AllOf()) if key is None:
                found |= _given(one.body, kinds, one)
            case ir.Store(ir.Target(variable=variable, path=())) if key is None:
                found.add(variable)
            case ir.Store(ir.Target(variable=variable, path=((ir.Local(kind, slot), _),))) if key is not None:
                whole = kinds[variable]
                if slot == key.slot and isinstance(whole, MapType) and whole.key_type == kind == key.domain.type:
                    found.add(variable)
        if any(isinstance(part, ir.Leave) for part in nodes(one)):
            # what comes next may be left out
            break
    return found


class _OneState:
    """A single packed state, as a source of states to expand."""

    count = 1

    def __init__(self, words: tuple[int, ...]) -> None:
        self._words = (ctypes.c_uint64 * len(words))(*words)
        self.states_address = ctypes.addressof(self._words)

    def address(self, number: int) -> int:
        """The address of the state."""
        return self.states_address

    def sift(self, successors: int, origins: int, filled: int, tags: int, recent: int) -> int:
        """Keep all successors."""
        return filled
