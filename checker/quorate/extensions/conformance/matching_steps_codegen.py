"""Code generation for the kernel that finds the steps of one action from one state that match an observation.

`follow_K(job)` enumerates the argument choices of action K, like the search's `expand_K`. The observation is a mask and
the expected bits, for both the packed arguments and the successor. Each matching step appends the action index, the
arguments and the successor to the buffer. Steps that fail or that a bound prunes are omitted.
"""

import ctypes
import functools
import struct
from dataclasses import replace
from pathlib import Path

from quorate.codegen.action_steps import ActionEmitter
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.kernel import ADDRESS
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.lookup_tables import emit_module_init
from quorate.codegen.llvm.module import POINTER, Module, Value, i64
from quorate.codegen.llvm.words import copy_words, fill_words
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef, state_var_ref
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.compiler import ir
from quorate.compiler.fan_out import MAX_FAN_OUT, max_fan_out
from quorate.data.errors import LoadError
from quorate.host.memory import zeroed_array
from quorate.language.types import Type

OPTIMIZE_AFTER_CALLS = 50_000
"""The number of kernel calls after which an optimized build repays its compile time."""

type PackedStep = tuple[bytes, bytes]
"""A pair of the action index (one word) followed by the packed arguments, and the packed successor."""


class MatchingStepEmitter(ActionEmitter):
    """An emitter of the function `follow_K(job)`, which finds the steps of action K that match an observed event."""

    builds_in_buffer = False

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        super().__init__(module, system, layout, system.actions[number], number, CoveragePlan(0, ()), name="follow")
        self.arg_layout = state_layout(argument_types(self.action))
        self.arguments = self.b.stack_array("i64", 1 + self.arg_layout.words)

    def emit_function(self) -> None:
        # Each call expands a single state into an empty buffer.
        self.store_job(Job.FIRST, i64(0))
        self.store_job(Job.FILLED, i64(0))
        super().emit_function()

    def emit_step(self, queue: PackedRef | None) -> None:
        # Pack the arguments first, because the action body may assign to them.
        self.b.store_at(self.arguments, 0, i64(self.action_index))
        packed = self.b.gep(self.arguments, 1)
        fill_words(self.b, packed, self.arg_layout.words)
        for choice, (name, kind) in zip(self.action.arguments, argument_types(self.action), strict=True):
            ref = state_var_ref(self.b, self.arg_layout, name, kind, packed)
            access.store(self.b, ref, self.ctx.emit(ir.Local(kind, choice.slot)))
        self.emit_mask_check(Job.OBSERVED_ARGUMENTS, packed, self.arg_layout.words)
        super().emit_step(queue)

    def emit_mask_check(self, cell: Job, value: Value, words: int) -> None:
        """Emit code that skips the current choice unless `value` matches the mask and bits that `cell` points to."""
        b = self.b
        pattern = b.load_at(self.job, int(cell), POINTER)
        with b.for_range(0, words) as word:
            masked = b.and_(b.load_at(value, word), b.load_at(pattern, word))
            b.branch_if(b.icmp_unsigned("!=", masked, b.load_at(pattern, b.add(word, i64(words)))), self.disabled)

    def output_successor(self) -> None:
        b, size = self.b, 1 + self.arg_layout.words
        if self.rank_function is not None:
            b.call(self.rank_function, [self.new])
        self.emit_mask_check(Job.OBSERVED_STATE, self.new, self.layout.words)
        target = b.gep(self.buffer, b.mul(self.filled.get(), i64(size + self.layout.words)))
        copy_words(b, target, self.arguments, size)
        copy_words(b, b.gep(target, size), self.new, self.layout.words)
        self.filled.add(i64(1))

    def record_pruned(self, site: int) -> None:
        """Emit nothing: a pruned step is neither recorded nor counted."""

    def emit_fault(self, site: int) -> None:
        self.b.branch(self.disabled)


def argument_types(action: ir.ActionIR) -> tuple[tuple[str, Type], ...]:
    """Return the name and type of each argument of an action, for packing them like state variables."""
    return tuple((choice.name, choice.domain.type) for choice in action.arguments)


def _emit_module(system: ir.System) -> Module:
    layout = state_layout(system.variables)
    module = Module()
    for index in range(len(system.actions)):
        MatchingStepEmitter(module, system, layout, index).emit_function()
    emit_module_init(module)
    return module


class MatchingStepKernel:
    """The compiled functions that find each action's steps matching an observed event, and their buffers."""

    def __init__(self, system: ir.System, cache_dir: Path | None) -> None:
        """Compile the kernel or load it from the cache. Raises LoadError if an action has too many choices."""
        self._job = (ctypes.c_uint64 * Job.CELLS)()
        self._job_address = ctypes.addressof(self._job)
        stripped = replace(system, properties=(), constraints=(), temporal=())
        self.actions, self.layout = system.actions, state_layout(system.variables)
        self.codec = StateCodec(system.variables, self.layout)
        capacity = max(map(max_fan_out, self.actions), default=1)
        if capacity > MAX_FAN_OUT:
            raise LoadError(f"an action has too many argument combinations: {capacity:,}")
        self._compile = functools.partial(compile_module, ModuleSource(_emit_module, stripped), cache_dir)
        self._bind_functions(self._compile(quick=True))
        self.argument_types = list(map(argument_types, self.actions))
        self.arguments = list(map(state_layout, self.argument_types))
        size, widest, job = 8 * self.layout.words, 8 * max((a.words for a in self.arguments), default=0), self._job

        def allocate(size: int) -> tuple[int, memoryview]:
            array = zeroed_array(ctypes.c_uint64, max(1, size // 8))
            return ctypes.addressof(array), memoryview(array).cast("B")[:size]

        job[Job.END], job[Job.CAPACITY] = 1, capacity
        job[Job.LIVE], self._live = allocate(8)
        job[Job.BUFFER], self._output = allocate(capacity * (8 + widest + size))
        self._step_structs = [struct.Struct(f"{8 + 8 * a.words}s{size}s") for a in self.arguments]
        # The input buffer holds the state, the successor's mask and bits, and the arguments' mask and bits.
        job[Job.STORE], self._input = allocate(3 * size + 2 * widest)
        job[Job.OBSERVED_STATE] = job[Job.STORE] + size
        job[Job.OBSERVED_ARGUMENTS] = job[Job.STORE] + 3 * size
        self._pack_input = struct.Struct(f"{size}s{2 * size}s{2 * widest}s").pack_into

    def _bind_functions(self, code: CompiledModule) -> None:
        names = [f"follow_{index}" for index in range(len(self.actions))]
        self._functions = [code.function(name, ctypes.c_int64, [ADDRESS]) for name in names]
        self._calls_until_optimize = OPTIMIZE_AFTER_CALLS if code.quick else -1

    def steps(self, action_index: int, state: bytes, state_mask: bytes, argument_mask: bytes) -> list[PackedStep]:
        """Return the steps of an action from a packed state that match both masks. Each mask, for the successor or the
        arguments, is followed by its expected bits. Empty bytes match anything."""
        self._pack_input(self._input, 0, state, state_mask, argument_mask)
        count = self._functions[action_index](self._job_address)
        if self._calls_until_optimize == 0:
            self._bind_functions(self._compile(quick=False))
        self._calls_until_optimize -= 1
        record = self._step_structs[action_index]
        if count == 1:
            # Fast path for the common case.
            return [record.unpack_from(self._output)]
        return list(record.iter_unpack(self._output[: count * record.size]))
