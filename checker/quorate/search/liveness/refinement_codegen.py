"""LLVM code generation for matching concrete edges against the edges of an abstract state graph.

`images` maps each concrete state to its abstract state (u32). The `spec_` arrays, `pruned` and `labels` belong to the
abstract graph.
"""

import ctypes
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import I8, I16, I32, I64, POINTER, BasicBlock, Module, Value, i32, i64
from quorate.search.liveness.edges_codegen import NO_TARGET
from quorate.search.liveness.graph_codegen import edge_range, for_each_edge


class RefinementKernel:
    """The compiled edge matching, shared by all models. Graphs are laid out as in `graph_codegen`.

    `find_unmatched(offsets, targets, states, images, spec_offsets, spec_targets, pruned, unknown) -> edge`
        Returns the first edge that maps to neither an abstract edge nor stuttering, or the edge count if there is none.
        `pruned` has a byte per abstract state, 1 if a step was pruned there. An unmatched edge from such a state is
        undecided: it is skipped and `unknown` (u64) is set to 1.
    `remove_group(offsets, targets, states, images, spec_offsets, spec_targets, labels, groups, group, kept)`
        Writes `NO_TARGET` to `kept` (u32 per edge) for each edge that maps to an abstract edge in the fairness `group`.
        `groups` (u16) gives the group of each abstract label.
    """

    def __init__(self, cache_dir: Path | None) -> None:
        code = compile_module(ModuleSource(_build_module), cache_dir)
        int64 = ctypes.c_int64
        common = [ADDRESS, ADDRESS, int64, *[ADDRESS] * 5]
        self.find_unmatched: Callable[..., int] = code.function("find_unmatched", int64, common)
        self.remove_group: Callable[..., int] = code.function("remove_group", int64, [*common, int64, ADDRESS])


def _build_module() -> Module:
    module = Module()
    _emit_find_unmatched(module)
    _emit_remove_group_edges(module)
    return module


@contextmanager
def _for_each_mapped_edge(
    b: LLVMBuilder, offsets: Value, targets: Value, states: Value, images: Value, spec_offsets: Value
) -> Iterator[tuple[Value, Value, Value, tuple[Value, Value], BasicBlock]]:
    """Emit a loop over the concrete edges that change the abstract state. Yield (edge, abstract source, abstract
    target, edge range of the abstract source, block that continues the loop)."""
    with b.for_range(0, states) as state:
        image = b.load_zext(images, state, I32)
        abstract_edges = edge_range(b, spec_offsets, image)
        with for_each_edge(b, offsets, state) as edge, b.region("done") as done:
            target = b.load_zext(targets, edge, I32)
            b.branch_if(b.icmp_unsigned("==", target, i64(NO_TARGET)), done)
            new_image = b.load_zext(images, target, I32)
            b.branch_if(b.icmp_unsigned("==", new_image, image), done)
            yield edge, image, new_image, abstract_edges, done


def _emit_find_unmatched(module: Module) -> None:
    b, (offsets, targets, states, images, spec_offsets, spec_targets, pruned, unknown) = begin_function(
        module,
        "find_unmatched",
        I64,
        offsets=POINTER,
        targets=POINTER,
        states=I64,
        images=POINTER,
        spec_offsets=POINTER,
        spec_targets=POINTER,
        pruned=POINTER,
        unknown=POINTER,
    )
    with _for_each_mapped_edge(b, offsets, targets, states, images, spec_offsets) as (edge, image, new, steps, done):
        with b.for_range(*steps) as candidate:
            b.branch_if(b.icmp_unsigned("==", b.load_zext(spec_targets, candidate, I32), new), done)
        with b.if_(b.icmp_unsigned("==", b.load_zext(pruned, image, I8), i64(0))):
            b.ret(edge)
        b.store_at(unknown, 0, i64(1))
    b.ret(b.load_at(offsets, states))
    b.finish()


def _emit_remove_group_edges(module: Module) -> None:
    b, (offsets, targets, states, images, spec_offsets, spec_targets, labels, groups, group, kept) = begin_function(
        module,
        "remove_group",
        I64,
        offsets=POINTER,
        targets=POINTER,
        states=I64,
        images=POINTER,
        spec_offsets=POINTER,
        spec_targets=POINTER,
        labels=POINTER,
        groups=POINTER,
        group=I64,
        kept=POINTER,
    )
    with (
        _for_each_mapped_edge(b, offsets, targets, states, images, spec_offsets) as (edge, _, new, steps, done),
        b.for_range(*steps) as candidate,
        b.region("other") as skip,
    ):
        b.branch_if(b.icmp_unsigned("!=", b.load_zext(spec_targets, candidate, I32), new), skip)
        edge_group = b.load_zext(groups, b.load_zext(labels, candidate, I16), I16)
        b.branch_if(b.icmp_unsigned("!=", edge_group, group), skip)
        b.store_at(kept, edge, i32(NO_TARGET))
        b.branch(done)
    b.ret(i64(0))
    b.finish()
