"""A kernel that runs some actions and properties in CPython, behind the entry points of a compiled one.

The compiled driver `expand` returns whenever an action has not finished its strip of states, and later resumes from the
job. A stub never finishes, so control returns to `_drive`, which expands the strip and calls the driver again. Machine
code never calls Python, and the search sees the same successors and counters as from compiled code.
"""

from __future__ import annotations

import ctypes
import functools
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.kernel_abi import ExpansionStop, Job, StepResult
from quorate.codegen.llvm.jit import CompiledModule
from quorate.compiler.build import ModelBuild
from quorate.compiler.fallback import Fallback
from quorate.compiler.stubs import InterpretedAction, InterpretedCondition
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.types.versions import has_versions
from quorate.search.python_parts.memo import MemoizingInterpreter
from quorate.search.python_parts.steps import FAILS, PackedInterpreter, VersionedSuccessor
from quorate.search.python_parts.strips import EdgeMode, Stop, StripExpander, as_array

STATES_PER_CALL = 1024
"""The number of states that CPython expands before the search checks its limits."""


def build_mixed_kernel(
    build: ModelBuild, selected: tuple[Property, ...], fallback: Fallback, *, with_deliveries: bool
) -> Kernel:
    """Compile the system of a fallback, which has the properties `selected`."""
    kernel_type = functools.partial(MixedKernel, build.model, selected, fallback)
    return build_kernel(fallback.system, build.cache_dir, with_deliveries=with_deliveries, kernel_type=kernel_type)


class MixedKernel(Kernel):
    """A kernel whose system has stubs."""

    fallback: Fallback

    def __init__(self, model: Model, selected: tuple[Property, ...], fallback: Fallback, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.fallback = fallback
        # Renumbering the versions reads and writes the whole state, so no two runs would share a path.
        interpreter_type = PackedInterpreter if has_versions(model._meta.variables) else MemoizingInterpreter
        self._python = python = interpreter_type(model, self.codec, self.layout)
        self._python_seconds = 0.0
        self._size = 8 * self.layout.words
        self._decoded: tuple[bytes, list[int]] = (b"", [])
        self._error_site = len(self.system.sites) - 1
        constraints = [python.condition(prop) for prop in model._meta.constraints()]
        safety = [prop for prop in selected if not prop.is_temporal]
        self._properties = [python.condition(prop, is_step=prop.is_step_invariant) for prop in safety]
        invariants = {index: self._properties[index] for index, prop in enumerate(safety) if prop.kind == "invariant"}
        self._expanders = {
            index: StripExpander(self.system, index, python.action(action), constraints, invariants, size=self._size)
            for index, action in enumerate(self.system.actions)
            if isinstance(action, InterpretedAction)
        }
        self._temporal_predicates = [atom for prop in selected if prop.is_temporal for atom in prop.conditions]

    @property
    def optimize_seconds(self) -> float:
        """The time spent in CPython does not count toward the time after which optimizing pays off."""
        return super().optimize_seconds + self._python_seconds if self.code.quick else 0.0

    def _bind_entry_points(self, code: CompiledModule) -> None:
        super()._bind_entry_points(code)
        self.expand_all = functools.partial(self._drive, self.expand_all, None)
        if self.expand_deliveries is not None:
            self.expand_deliveries = functools.partial(self._drive, self.expand_deliveries, None)
        # The machine code of each step invariant, by its index among the properties. A stub has none.
        self._step_invariants: dict[int, Callable[..., int] | None] = {}
        for index, prop in enumerate(self.system.properties):
            is_stub = isinstance(prop, InterpretedCondition)
            if prop.is_step_invariant:
                signature = [ctypes.c_char_p, ctypes.c_char_p, ctypes.c_uint8]
                function = None if is_stub else code.function(f"step_{index}", ctypes.c_int64, signature)
                self._step_invariants[index] = function
            elif is_stub:
                self.check[index] = functools.partial(self._scan, index)

    def with_python_edges(self, driver: Callable[[int], int], labels: Any, *, loops: bool) -> Callable[[int], int]:
        return functools.partial(self._drive, driver, EdgeMode(labels, loops))

    def with_python_conditions(self, evaluate: Callable[[int, int, int], bytes]) -> Callable[[int, int, int], bytes]:
        conditions = [atom for prop in self.system.temporal for atom in prop.conditions]

        def evaluate_any(index: int, address: int, count: int) -> bytes:
            if not isinstance(conditions[index], InterpretedCondition):
                return evaluate(index, address, count)
            holds = self._python.condition(self._temporal_predicates[index])
            values = bytearray()
            with self._running_python():
                for first in range(0, count, STATES_PER_CALL):
                    for value in map(holds, self._states(address, first, min(count, first + STATES_PER_CALL))):
                        if value is FAILS:
                            # As with machine code, a short result locates the error.
                            return bytes(values)
                        values.append(value)
            return bytes(values)

        return evaluate_any

    @contextmanager
    def _running_python(self) -> Iterator[None]:
        """Account for the time of a block, and confirm that it changes nothing outside the state."""
        start = time.process_time()
        yield
        self._python_seconds += time.process_time() - start
        self.fallback.outside.confirm_unchanged()

    def _states(self, address: int, first: int, end: int) -> list[int]:
        """Return a range of the stored states. Consecutive actions ask for the same strip."""
        size = self._size
        data = ctypes.string_at(address + first * size, (end - first) * size)
        if data != self._decoded[0]:
            states = [int.from_bytes(data[start : start + size], "little") for start in range(0, len(data), size)]
            self._decoded = data, states
        return self._decoded[1]

    def _scan(self, index: int, address: int) -> int:
        """Do the work of `property_K`: return the first state that violates or witnesses a property, or fails."""
        job = as_array(address)
        holds = self._properties[index]
        unremarkable = self.system.properties[index].kind != "reachable"
        first = job[Job.FIRST]
        with self._running_python():
            for number, state in enumerate(self._states(job[Job.STORE], first, job[Job.END]), first):
                value = holds(state)
                if value is FAILS:
                    job[Job.STOP_REASON] = ExpansionStop.FAULT
                    job[Job.DETAIL] = self._error_site
                if value is not unremarkable:
                    return number
        return int(job[Job.END])

    def _drive(self, driver: Callable[[int], int], edges: EdgeMode | None, address: int) -> int:
        """Do the work of `expand`: run the driver, and expand the strips at which it stops for a stub."""
        job = as_array(address)
        pause = job[Job.STRIP] + STATES_PER_CALL
        check_step = self._check_step if self._step_invariants else None
        while has_more := driver(address):
            expander = self._expanders.get(job[Job.ACTION])
            if expander is None or job[Job.STOP_REASON] or job[Job.STRIP] >= pause:
                break
            start = time.process_time()
            states = self._states(job[Job.STORE], job[Job.FIRST], job[Job.END])
            is_finished = expander.expand(job, states, check_step, edges)
            self._python_seconds += time.process_time() - start
            if not is_finished:
                break
        self.fallback.outside.confirm_unchanged()
        return has_more

    def _check_step(self, job: Any, number: int, old: int, new: int, exact: VersionedSuccessor | None) -> Stop | None:
        """Evaluate the step invariants, by machine code where possible, on a step from the state with ID `number`."""
        count = len(self._step_invariants)
        stutter_flags = ctypes.string_at(job[Job.STUTTER] + (number - job[Job.STRIP]) * count, count)
        states = old.to_bytes(self._size, "little"), new.to_bytes(self._size, "little")
        for (index, compiled), flag in zip(self._step_invariants.items(), stutter_flags, strict=True):
            if compiled is not None and exact is None:
                result = compiled(*states, flag)
            elif (value := self._properties[index](old, new, exact)) is FAILS:
                result = StepResult.FAULT + self._error_site
            else:
                result = StepResult.HOLDS if value else StepResult.VIOLATED
            if result == StepResult.VIOLATED:
                return ExpansionStop.STEP_VIOLATION, index
            if result != StepResult.HOLDS:
                return ExpansionStop.FAULT, result - StepResult.FAULT
        return None
