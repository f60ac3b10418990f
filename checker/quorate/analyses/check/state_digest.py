"""A digest of a set of states, of their values alone: however they are packed, and in whatever order they were found.

Each state is hashed, and the hashes are added up. Exchanging two interchangeable nodes (of a `Node` type that is not
declared `symmetric=False`) in a state does not change its hash: it is made with the colours of the nodes in their place
(`quorate.search.symmetry.signatures_codegen`). `docs/decisions/0008-digest-of-values.md` says what it cannot see.
"""

from __future__ import annotations

import ctypes
import hashlib
from pathlib import Path
from typing import Any

from quorate.codegen.kernel import ADDRESS, emitter_digest
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.module import I64, POINTER, Module, i64
from quorate.codegen.packing.layout import state_layout
from quorate.language.types import Type
from quorate.search.symmetry.permutations import nodes_in
from quorate.search.symmetry.signatures_codegen import Colours

FEW = 100_000
"""Fewer states than these are hashed before code for them could be optimised."""


def digest(
    variables: tuple[tuple[str, Type], ...], states: int, count: int, cache_dir: Path | None, sizes: Any = None
) -> str:
    """16 hexadecimal digits that stand for the set of the `count` packed states at the address `states`. Of each there
    may be several states, which differ in the names of nodes: `sizes`, an array of u64, then says how many there are.

    It is not made to withstand someone who looks for two sets with the same.
    """
    key = hashlib.sha256(f"digest\n{emitter_digest('search', 'analyses/check')}\n{variables!r}".encode()).hexdigest()

    def emit() -> Module:
        module = Module()
        _emit_digest(module, variables)
        return module

    code = compile_module(emit, key, cache_dir, quick=count < FEW, unroll=False)
    total = code.function("digest", ctypes.c_uint64, [ADDRESS, ctypes.c_int64, ADDRESS])(states, count, sizes)
    return f"{total:016x}"


def _emit_digest(module: Module, variables: tuple[tuple[str, Type], ...]) -> None:
    """Add `digest(states, count, sizes) -> the sum of their hashes`, modulo 2**64, to a module."""
    b, (states, end, sizes) = begin_function(module, "digest", I64, states=POINTER, count=I64, sizes=POINTER)
    layout = state_layout(variables)
    kinds = dict.fromkeys(node for _, kind in variables for node in nodes_in(kind))
    hashing = Colours(b, variables, layout, {kind: b.stack_array(I64, kind.cardinality) for kind in kinds})
    total = b.variable(I64, i64(0))
    with b.for_range(i64(0), end) as number:
        state = b.at(states, b.mul(number, i64(layout.words)))
        hashing.refine(state)
        hashing.seen = hashing.colours
        size = b.variable(I64, i64(1))
        with b.if_(b.icmp_unsigned("!=", b.ptrtoint(sizes, I64), i64(0))):
            size.set(b.load_at(sizes, number))
        total.add(b.mul(size.get(), hashing.sequence(hashing.values(state))))
    b.ret(total.get())
