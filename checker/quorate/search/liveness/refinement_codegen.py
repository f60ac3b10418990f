"""The machine code that looks for the steps of one graph among those of another, which it is to refine.

`images` has for each state of the first graph the one that it is in the other, "above" (u32).
"""

from __future__ import annotations

import ctypes
import hashlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from quorate.codegen.kernel import ADDRESS, emitter_digest
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.module import I8, I16, I32, I64, POINTER, BasicBlock, Module, Value, i32, i64
from quorate.search.liveness.edges_codegen import NOWHERE


class RefinementCode:
    """The machine code, the same for all models. Graphs are as in `graph_code`.

    `strange(offsets, targets, states, images, above_offsets, above_targets, above_cut, unknown) -> edge`
        finds the first edge whose images are no edge above, though they differ: its number, or `count` of all edges.
        `above_cut` has a byte for each state above: 1 if a bound cuts a step there. Then nothing is known, and
        `unknown` (u64) becomes 1.
    `serve(offsets, targets, states, images, above_offsets, above_targets, above_labels, groups, group, left)`
        writes `NOWHERE` to `left` (u32 for each edge) where the images are a step above of that fairness `group`, by
        the group of each label (u16).
    """

    def __init__(self, cache_dir: Path | None) -> None:
        key = hashlib.sha256(f"refinement\n{emitter_digest('search')}".encode()).hexdigest()
        code = compile_module(_module, key, cache_dir)
        count = ctypes.c_int64
        self.strange: Callable[..., int] = code.function("strange", count, [ADDRESS, ADDRESS, count, *[ADDRESS] * 5])
        self.serve: Callable[..., int] = code.function(
            "serve", count, [ADDRESS, ADDRESS, count, *[ADDRESS] * 5, count, ADDRESS]
        )


def _module() -> Module:
    module = Module()
    _emit_strange(module)
    _emit_serve(module)
    return module


@contextmanager
def _steps_above(
    b: Builder, offsets: Value, targets: Value, states: Value, images: Value, above_offsets: Value
) -> Iterator[tuple[Value, Value, Value, tuple[Value, Value], BasicBlock]]:
    """Go through the edges whose images differ: the edge, the two images, where the edges above lie that leave the
    first one, and what to branch to for the next edge."""
    with b.for_range(0, states) as state:
        image = b.load_wide(images, state, I32)
        above = _range(b, above_offsets, image)
        with b.for_range(*_range(b, offsets, state)) as edge, b.region("done") as done:
            target = b.load_wide(targets, edge, I32)
            b.if_leave(b.icmp_unsigned("==", target, i64(NOWHERE)), done)
            new = b.load_wide(images, target, I32)
            b.if_leave(b.icmp_unsigned("==", new, image), done)
            yield edge, image, new, above, done


def _range(b: Builder, offsets: Value, state: Value) -> tuple[Value, Value]:
    """The first edge of a state, and the one behind its last."""
    return b.load_at(offsets, state), b.load_at(offsets, b.add(state, i64(1)))


def _emit_strange(module: Module) -> None:
    b, (offsets, targets, states, images, above_offsets, above_targets, above_cut, unknown) = begin_function(
        module,
        "strange",
        I64,
        offsets=POINTER,
        targets=POINTER,
        states=I64,
        images=POINTER,
        above_offsets=POINTER,
        above_targets=POINTER,
        above_cut=POINTER,
        unknown=POINTER,
    )
    with _steps_above(b, offsets, targets, states, images, above_offsets) as (edge, image, new, steps, done):
        with b.for_range(*steps) as above:
            b.if_leave(b.icmp_unsigned("==", b.load_wide(above_targets, above, I32), new), done)
        with b.if_(b.icmp_unsigned("==", b.load_wide(above_cut, image, I8), i64(0))):
            b.ret(edge)
        b.store_at(unknown, 0, i64(1))
    b.ret(b.load_at(offsets, states))
    b.finish()


def _emit_serve(module: Module) -> None:
    b, (offsets, targets, states, images, above_offsets, above_targets, labels, groups, group, left) = begin_function(
        module,
        "serve",
        I64,
        offsets=POINTER,
        targets=POINTER,
        states=I64,
        images=POINTER,
        above_offsets=POINTER,
        above_targets=POINTER,
        above_labels=POINTER,
        groups=POINTER,
        group=I64,
        left=POINTER,
    )
    with (
        _steps_above(b, offsets, targets, states, images, above_offsets) as (edge, _, new, steps, done),
        b.for_range(*steps) as above,
        b.region("other") as other,
    ):
        b.if_leave(b.icmp_unsigned("!=", b.load_wide(above_targets, above, I32), new), other)
        here = b.load_wide(groups, b.load_wide(labels, above, I16), I16)
        b.if_leave(b.icmp_unsigned("!=", here, group), other)
        b.store_at(left, edge, i32(NOWHERE))
        b.branch(done)
    b.ret(i64(0))
    b.finish()
