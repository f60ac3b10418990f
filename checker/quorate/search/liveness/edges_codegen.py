"""The steps between states that a search has found, each with a label: which action it is, with which arguments.

`edges(job)` goes through the states `FIRST` .. `LIMIT` like the search's `expand`, but one state after the other, so
that the edges of a state lie together. A step that a bound or a constraint does not allow is handed over too, without
a target: in the protocol without that bound it would be possible. `resolve` then looks the successors up.
"""

from __future__ import annotations

import ctypes
import hashlib
import math
from collections.abc import Callable, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.codegen.block_expansion import emit_expand
from quorate.codegen.constraints import unless_allowed
from quorate.codegen.entry_points import ActionBody
from quorate.codegen.guard_hoisting import after_step
from quorate.codegen.kernel import ADDRESS, Kernel, emitter_digest
from quorate.codegen.kernel_abi import Job, Live
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.lookup_tables import emit_prepare
from quorate.codegen.llvm.module import I16, I32, I64, POINTER, Module, Value, i32, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.compiler import ir
from quorate.data.errors import LoadError
from quorate.language.types import versions_in
from quorate.search.visited_set_codegen import (
    INDEX_AHEAD,
    STATE_AHEAD,
    IndexEmitter,
    emit_probe,
    load_state,
    prefetch_state,
    tag_of,
)

MOST_LABELS = (1 << 16) - 1
NOWHERE = 0xFFFF_FFFF
"""The target of an edge whose step a bound does not allow."""
_CUT = 1 << 63
# Successors are looked up in chunks of this many.
_CHUNK = 1024


@dataclass(frozen=True)
class Label:
    """The labels of one action: `size` of them from `base` on, numbered by the values of the arguments in `parts`:
    each its position among the action's choices and how many values it has, the last one counting fastest."""

    action: str
    base: int
    parts: tuple[tuple[int, int], ...]

    @property
    def size(self) -> int:
        """The number of labels."""
        return math.prod(count for _, count in self.parts)


def labelling(system: ir.System, needed: Mapping[str, tuple[str, ...]]) -> tuple[Label, ...]:
    """The labels of each action of a system.

    `needed` has the names of the arguments, by action, that labels must tell apart. Where they are few enough all
    arguments are told apart. Raises LoadError when the needed ones alone take more than `MOST_LABELS`.
    """
    least = [_parts(action, needed.get(action.name, ())) for action in system.actions]
    sizes = [math.prod(count for _, count in parts) for parts in least]
    spare = MOST_LABELS - sum(sizes)
    if spare < 0:
        widest = system.actions[sizes.index(max(sizes))].name
        message = f"{sum(sizes):,} choices of arguments are to be told apart; {MOST_LABELS:,} are the most"
        raise LoadError(message, hint=f"lower a parameter, or leave some arguments of {widest} out of fair_per")
    labels, base = [], 0
    for action, parts, size in zip(system.actions, least, sizes, strict=True):
        every = _parts(action, [choice.name for choice in action.choices])
        more = math.prod(count for _, count in every) - size
        if more <= spare:
            parts, spare = every, spare - more
        labels.append(Label(action.name, base, parts))
        base += labels[-1].size
    return tuple(labels)


def _parts(action: ir.ActionIR, names: tuple[str, ...] | list[str]) -> tuple[tuple[int, int], ...]:
    return tuple(
        (position, choice.domain.type.cardinality)
        for position, choice in enumerate(action.choices)
        # from state to state another version has the same rank
        if choice.name in names and not versions_in(choice.domain.type)
    )


class EdgeBody(ActionBody):
    """Emits `edges_K(job)`: the edges by action K from the states `FIRST` .. `END`, with their labels as origins."""

    def __init__(self, module: Module, kernel: Kernel, number: int, label: Label, *, loops: bool) -> None:
        super().__init__(module, kernel.system, kernel.layout, number, kernel.plans[number], name="edges")
        self.label, self.loops = label, loops

    def steps_of_state(self) -> None:
        self.choose_arguments(0)

    def step(self, queue: PackedPlace | None) -> None:
        # before the body, which may assign to its arguments
        code = i64(0)
        for position, count in self.label.parts:
            choice = self.action.choices[position]
            rank = self.rank(choice.domain.type, self.emit(ir.Local(choice.domain.type, choice.slot)))
            code = self.b.add(self.b.mul(code, i64(count)), rank)
        self.code_of_step = self.b.variable(I64, self.b.add(code, i64(self.label.base)))
        super().step(queue)

    def hand_over(self) -> None:
        b = self.b
        for constraint in self.system.constraints:
            with unless_allowed(self, self.job, after_step(constraint, self.action)):
                self.note(Live.CUT)
                self.hand_over_cut()
                b.branch(self.disabled)
        with nullcontext() if self.loops else b.if_(self.changed()):
            self.write_successor(self.filled.get())
            self.renumber(self.filled.get())
            b.store_at(self.origins, self.filled.get(), self.code_of_step.get())
            self.filled.add(i64(1))

    def cut(self, site: int) -> None:
        self.note(Live.CUT)
        self.hand_over_cut()

    def hand_over_cut(self) -> None:
        self.b.store_at(self.origins, self.filled.get(), self.b.or_(self.code_of_step.get(), i64(_CUT)))
        self.filled.add(i64(1))


class Edges:
    """The machine code that lists the edges of a model; with `loops` also the steps that change nothing."""

    def __init__(self, kernel: Kernel, labels: tuple[Label, ...], cache_dir: Path | None, *, loops: bool) -> None:
        self.labels = labels
        listed = replace(kernel.system, properties=(), temporal=())
        key = hashlib.sha256(f"edges {loops}\n{emitter_digest('search')}\n{labels!r}\n{listed!r}".encode()).hexdigest()
        # a search that was short without optimised code has few edges
        code = compile_module(lambda: _module(kernel, labels, loops=loops), key, cache_dir, quick=kernel.code.quick)
        self.expand: Callable[[int], int] = code.function("edges", ctypes.c_int64, [ADDRESS])
        arguments = [ADDRESS, ADDRESS, ctypes.c_int64, ADDRESS, ADDRESS, ctypes.c_int64, ADDRESS, ADDRESS]
        self.resolve: Callable[..., int] = code.function("resolve", ctypes.c_int64, arguments)


def _module(kernel: Kernel, labels: tuple[Label, ...], *, loops: bool) -> Module:
    module = Module()
    expansions = []
    for number, label in enumerate(labels):
        body = EdgeBody(module, kernel, number, label, loops=loops)
        body.emit_function()
        expansions.append(body.b.function)
    emit_expand(module, expansions, name="edges", strip=1, behind_strip=_end_of_state)
    _emit_resolve(module, kernel.layout.words)
    emit_prepare(module)
    return module


def _end_of_state(b: Builder, job: Value) -> None:
    """Note where the edges of the state end."""
    offsets = b.load_at(job, int(Job.OFFSETS), POINTER)
    edges = b.add(b.load_at(job, int(Job.BEFORE)), b.load_at(job, int(Job.FILLED)))
    b.store_at(offsets, b.add(b.load_at(job, int(Job.STRIP)), i64(1)), edges)


def _emit_resolve(module: Module, words: int) -> None:
    """Add `resolve(store, index, shift, successors, origins, pending, targets, labels) -> missing` to a module.

    For each of `pending` successors it writes the id, u32, and the label, u16; `NOWHERE` for a step that was cut. It
    returns how many are not in the store.
    """
    b, (store, index, shift, successors, origins, pending, targets, labels) = begin_function(
        module,
        "resolve",
        I64,
        store=POINTER,
        index=POINTER,
        shift=I64,
        successors=POINTER,
        origins=POINTER,
        pending=I64,
        targets=POINTER,
        labels=POINTER,
    )
    slots, tags = IndexEmitter(b, index, shift), b.stack_array(I64, _CHUNK)
    missing = b.variable(I64, i64(0))
    with b.for_range(0, pending, _CHUNK) as begin:
        room = b.sub(pending, begin)
        count = b.select(b.icmp_signed("<", room, i64(_CHUNK)), room, i64(_CHUNK))
        with b.for_range(0, count) as position:
            b.store_at(tags, position, tag_of(b, load_state(b, successors, b.add(begin, position), words)))
        with b.for_range(0, b.add(count, i64(INDEX_AHEAD))) as ahead:
            with b.if_(b.icmp_signed("<", ahead, count)):
                b.prefetch(slots.home(b.load_at(tags, ahead)))
            peeked = b.sub(ahead, i64(INDEX_AHEAD - STATE_AHEAD))
            with b.if_(b.icmp_unsigned("<", peeked, count)):
                prefetch_state(slots, store, b.load_at(tags, peeked), words)
            now = b.sub(ahead, i64(INDEX_AHEAD))
            with b.if_(b.icmp_signed(">=", now, i64(0))):
                place = b.add(begin, now)
                origin = b.load_at(origins, place)
                b.store_at(labels, place, b.trunc(origin, I16))
                with b.if_else(b.icmp_signed("<", origin, i64(0))) as (cut, kept):
                    with cut:
                        b.store_at(targets, place, i32(NOWHERE))
                    with kept:
                        state = load_state(b, successors, place, words)
                        _, number = emit_probe(slots, store, b.load_at(tags, now), state)
                        absent = b.icmp_unsigned("==", number.get(), i64(0))
                        missing.add(b.zext(absent, I64))
                        b.store_at(targets, place, b.trunc(b.sub(number.get(), i64(1)), I32))
    b.ret(missing.get())
