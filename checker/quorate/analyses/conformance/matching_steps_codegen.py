"""The steps that real code may have taken: from one state, by one action, and like what is known of them.

`follow_K(job)` goes through the choices of action K like the search's `expand_K`. What is known are bits of the packed
arguments and of the new state: a mask, and what they are. For each step the buffer gets the number of the action, the
arguments and the new state. A step that fails, or that a bound does not allow, is none.
"""

from __future__ import annotations

import ctypes
import functools
import hashlib
import struct
from dataclasses import replace
from pathlib import Path
from typing import TypeAlias

from quorate.codegen.coverage import Plan
from quorate.codegen.entry_points import ActionBody
from quorate.codegen.fan_out import fan_out
from quorate.codegen.kernel import ADDRESS, MOST_CHOICES, emitter_digest
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.lookup_tables import emit_prepare
from quorate.codegen.llvm.module import POINTER, Module, Value, i64
from quorate.codegen.packing.access import PackedPlace, place_of
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.compiler import ir
from quorate.data.errors import LoadError
from quorate.language.types import Type

LONG = 50_000
"""The steps after which optimised code is worth its compilation."""

Step: TypeAlias = tuple[bytes, bytes]
"""The number of an action, a word, with the arguments; and the new state. Both are packed."""


class FollowBody(ActionBody):
    """Emits `follow_K(job)`."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        super().__init__(module, system, layout, number, Plan(0, ()), name="follow")
        self.lying = state_layout(argument_types(self.action))
        self.arguments = self.b.stack_array("i64", 1 + self.lying.words)

    def emit_function(self) -> None:
        # one state each time
        self.put(Job.FIRST, i64(0))
        self.put(Job.FILLED, i64(0))
        super().emit_function()

    def step(self, queue: PackedPlace | None) -> None:
        # before the body, which may assign to its arguments
        self.b.store_at(self.arguments, 0, i64(self.number))
        packed = self.b.at(self.arguments, 1)
        for word in range(self.lying.words):
            self.b.store_at(packed, word, i64(0))
        for choice, (name, kind) in zip(self.action.choices, argument_types(self.action), strict=True):
            self.store(place_of(self.b, self.lying, name, kind, packed), self.emit(ir.Local(kind, choice.slot)))
        self.compare(Job.KNOWN_ARGUMENTS, packed, self.lying.words)
        super().step(queue)

    def compare(self, cell: Job, value: Value, size: int) -> None:
        """Leave this choice if a value of so many words is not like what is known of it."""
        b = self.b
        known = b.load_at(self.job, int(cell), POINTER)
        with b.for_range(0, size) as word:
            seen = b.and_(b.load_at(value, word), b.load_at(known, word))
            b.if_leave(b.icmp_unsigned("!=", seen, b.load_at(known, b.add(word, i64(size)))), self.disabled)

    def hand_over(self) -> None:
        b, size = self.b, 1 + self.lying.words
        if self.ranks is not None:
            b.call(self.ranks, [self.new])
        self.compare(Job.KNOWN_STATE, self.new, self.layout.words)
        target = b.at(self.buffer, b.mul(self.filled.get(), i64(size + self.layout.words)))
        for word in range(size):
            b.store_at(target, word, b.load_at(self.arguments, word))
        for word in range(self.layout.words):
            b.store_at(target, size + word, b.load_at(self.new, word))
        self.filled.add(i64(1))

    def cut(self, site: int) -> None:
        """No step, and nobody counts it."""

    def fault(self, site: int) -> None:
        self.b.branch(self.disabled)


def argument_types(action: ir.ActionIR) -> tuple[tuple[str, Type], ...]:
    """The arguments of an action by name. They are packed like the variables of a state."""
    return tuple((choice.name, choice.domain.type) for choice in action.choices)


class FollowCode:
    """The machine code that takes the steps of a model one by one."""

    def __init__(self, system: ir.System, cache_dir: Path | None) -> None:
        """Compile it, or load it from the cache. Raises LoadError for a model that is too large for that."""
        self._job = (ctypes.c_uint64 * Job.CELLS)()
        self._at_job = ctypes.addressof(self._job)
        followed = replace(system, properties=(), constraints=(), temporal=())
        self.actions, self.layout = system.actions, state_layout(system.variables)
        self.codec = StateCodec(system.variables, self.layout)
        room = max(map(fan_out, self.actions), default=1)
        if room > MOST_CHOICES:
            raise LoadError(f"an action has {room:,} choices of its arguments")

        def emit() -> Module:
            module = Module()
            for number in range(len(followed.actions)):
                FollowBody(module, followed, self.layout, number).emit_function()
            emit_prepare(module)
            return module

        key = hashlib.sha256(f"follow\n{emitter_digest('analyses/conformance')}\n{followed!r}".encode()).hexdigest()
        self._compiled = functools.partial(compile_module, emit, key, cache_dir)
        self._use(self._compiled(quick=True))
        self.argument_types = list(map(argument_types, self.actions))
        self.arguments = list(map(state_layout, self.argument_types))
        size, most, job = 8 * self.layout.words, 8 * max((one.words for one in self.arguments), default=0), self._job

        def memory(size: int) -> tuple[int, memoryview]:
            array = (ctypes.c_uint64 * (size // 8))()
            return ctypes.addressof(array), memoryview(array).cast("B")

        job[Job.END], job[Job.ROOM] = 1, room
        job[Job.LIVE], self._live = memory(8)
        job[Job.BUFFER], self._found = memory(room * (8 + most + size))
        self._steps = [struct.Struct(f"{8 + 8 * one.words}s{size}s") for one in self.arguments]
        # the state, and what is known of the next one and of the arguments, lie one behind the other
        job[Job.STORE], self._given = memory(3 * size + 2 * most)
        job[Job.KNOWN_STATE] = job[Job.STORE] + size
        job[Job.KNOWN_ARGUMENTS] = job[Job.STORE] + 3 * size
        self._give = struct.Struct(f"{size}s{2 * size}s{2 * most}s").pack_into

    def _use(self, code: Compiled) -> None:
        names = [f"follow_{number}" for number in range(len(self.actions))]
        self._functions = [code.function(name, ctypes.c_int64, [ADDRESS]) for name in names]
        self._left = LONG if code.quick else -1

    def steps(self, number: int, state: bytes, after: bytes, arguments: bytes) -> list[Step]:
        """The steps of an action from a packed state.

        What is known of the state `after` them is a mask, as long as a state, and what these bits are; then the same of
        the `arguments`. No bytes at all say that nothing is known.
        """
        self._give(self._given, 0, state, after, arguments)
        count = self._functions[number](self._at_job)
        if self._left == 0:
            self._use(self._compiled(quick=False))
        self._left -= 1
        step = self._steps[number]
        if count == 1:
            # most often
            return [step.unpack_from(self._found)]
        return list(step.iter_unpack(self._found[: count * step.size]))
