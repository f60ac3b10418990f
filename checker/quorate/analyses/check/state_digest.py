"""A digest of a set of states that depends only on their values, not on their packing or order of discovery.

The digest is the sum of the states' hashes. Symmetric nodes are hashed by their signatures
(`quorate.search.symmetry.signatures_codegen`), so permuting them does not change a hash. See
`docs/decisions/0008-state-set-digest.md` for the differences that it cannot detect.
"""

from __future__ import annotations

import ctypes
import time
from pathlib import Path
from typing import Any

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import I64, POINTER, Module, i64
from quorate.codegen.packing.layout import state_layout
from quorate.language.types import Type
from quorate.search.symmetry.permutations import symmetric_node_types
from quorate.search.symmetry.signatures_codegen import SignatureEmitter
from quorate.search.symmetry.word_memo_codegen import MemoizedSignatures

SAMPLE_STATES = 2_000
"""The number of states on which the unoptimized code is timed."""


def digest_states(
    variables: tuple[tuple[str, Type], ...], address: int, count: int, cache_dir: Path | None, sizes: Any = None
) -> str:
    """Return a non-cryptographic digest, as 16 hex digits, of the `count` packed states at `address`. Under symmetry
    reduction, `sizes` is a u64 array with each state's orbit size."""
    source = ModuleSource(_emit_module, variables)
    code = compile_module(source, cache_dir, quick=True, unroll=False)
    if code.quick and count > SAMPLE_STATES:
        start = time.thread_time()
        _sum_hashes(code, address, SAMPLE_STATES, sizes)
        forecast = (time.thread_time() - start) * count / SAMPLE_STATES
        if forecast > code.optimize_seconds:
            code = compile_module(source, cache_dir, unroll=False)
    return f"{_sum_hashes(code, address, count, sizes):016x}"


def _sum_hashes(code: CompiledModule, address: int, count: int, sizes: Any) -> int:
    return int(code.function("digest", ctypes.c_uint64, [ADDRESS, ctypes.c_int64, ADDRESS])(address, count, sizes))


def _emit_module(variables: tuple[tuple[str, Type], ...]) -> Module:
    module = Module()
    _emit_digest(module, variables)
    return module


def _emit_digest(module: Module, variables: tuple[tuple[str, Type], ...]) -> None:
    """Add `digest(states, count, sizes)` to a module. It returns the weighted sum of the hashes, modulo 2**64."""
    b, (states, end, sizes) = begin_function(module, "digest", I64, states=POINTER, count=I64, sizes=POINTER)
    layout = state_layout(variables)
    kinds = dict.fromkeys(node for _, kind in variables for node in symmetric_node_types(kind))
    hasher = SignatureEmitter(b, variables, layout, {kind: b.stack_array(I64, kind.cardinality) for kind in kinds})
    signatures = MemoizedSignatures(hasher)
    total = b.variable(I64, i64(0))
    with b.for_range(i64(0), end) as index:
        state = b.gep(states, b.mul(index, i64(layout.words)))
        signatures.emit_signatures(state)
        hasher.labels = hasher.signatures
        size = b.variable(I64, i64(1))
        with b.if_(b.icmp_unsigned("!=", b.ptrtoint(sizes, I64), i64(0))):
            size.set(b.load_at(sizes, index))
        total.add(b.mul(size.get(), hasher.hash_sequence(hasher.load_variables(state))))
    b.ret(total.get())
