"""The tables from which machine code takes the results of stubs. It calls Python only for a key that they lack."""

import ctypes
import functools
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from quorate.codegen.kernel_abi import STUB_LINK, Ending, StubHook, StubResult
from quorate.codegen.llvm.jit import CompiledModule
from quorate.codegen.llvm.words import ALL_BITS
from quorate.codegen.native.primitives import Words
from quorate.codegen.native.program import WORD, NativeProgram
from quorate.codegen.packing.buffers import split_words
from quorate.codegen.packing.codec import encode
from quorate.codegen.packing.layout import state_layout, word_count
from quorate.compiler import ir
from quorate.compiler.stubs import InterpretedAction
from quorate.data.errors import LoadError
from quorate.host.memory import reservable_memory
from quorate.language.runtime.picks import FEWER_PICKS
from quorate.search.python_parts.runs import Outcome, Runs, StubRun, impurity_error
from quorate.search.python_parts.tries import LEVEL_WORDS, TrieNode, Tries
from quorate.search.python_parts.unread_network import NetworkUpdate

MAX_TABLE_BYTES = min(1 << 28, reservable_memory() // 32)
"""The size at which the tables are emptied."""
HEAP_BYTES = 4 * MAX_TABLE_BYTES
"""They can grow further during one call."""
RUNS_PER_CALL = 128
"""The number of runs in CPython after which an expansion returns, so that the search can check its limits."""

type RunSource = Callable[[int, int], StubRun]
"""A function from the number of a table and a key to the run. A key is a packed state, followed by the inputs."""


class Tables:
    """The tables for the stubs of `system`. `source` takes its runs from `runs`, and may check or convert them."""

    def __init__(self, system: ir.System, runs: Runs, source: RunSource, cache_dir: Path | None) -> None:
        self.runs = runs
        self.source = source
        self.on_error: Callable[[BaseException], None] = self._defer
        """The receiver of an exception at a miss, after which machine code stops as at a runtime error."""
        self.miss_count = self.run_count = 0
        self._system = system
        self._layout = state_layout(system.variables)
        self._stubs = {stub.table: stub for stub in system.actions if isinstance(stub, InterpretedAction)}
        self._input_words = [runs.input_words(table, self._layout) for table in range(len(runs.parts))]
        self._cache_dir = cache_dir
        self._hooks = (WORD * len(StubHook))()
        self._error: BaseException | None = None
        self._confirmed_runs = 0
        self._is_optimized = False
        self._program: NativeProgram | None = None
        self.clear()

    def clear(self) -> None:
        """Empty the tables. No linked code may be running."""
        if self._program is not None:
            self._program.close()
        self._program = program = NativeProgram([Tries.find, Tries.insert], self._cache_dir, HEAP_BYTES)
        roots = [TrieNode() for _ in self.runs.parts]
        self._tries = program.copy(Tries(roots, self._layout.words, program.reference_to(0), self._on_miss))
        self._addresses: dict[tuple[int, tuple[Outcome, ...]], int] = {}
        self._hooks[StubHook.TABLES] = program.word_of(self._tries, Tries, {})
        self._hooks[StubHook.REFUSE] = program.word_of(self._refuse_outcomes, None, {})
        self._load_code()

    def optimize(self) -> None:
        self._is_optimized = True
        self._load_code()

    def _load_code(self) -> None:
        assert self._program is not None
        if self._is_optimized and self._program.code.quick:
            self._program.optimize()
        self._hooks[StubHook.FIND] = self._program.code.address(Tries.find.__qualname__)

    @property
    def memory_bytes(self) -> int:
        assert self._program is not None
        return self._program.memory_bytes

    def link(self, code: CompiledModule) -> None:
        """Make the stubs in some code of the system use these tables. Its functions then raise what a miss raises."""
        if code.has_function(STUB_LINK):
            code.function(STUB_LINK, None, [WORD])(ctypes.addressof(self._hooks))
            code.after_call = self.after_call

    def after_call(self) -> None:
        """Raise the exception of a miss, or LoadError if the runs have changed an object outside the state."""
        self._hooks[StubHook.IS_PAUSED] = False
        if self._error is not None:
            error, self._error = self._error, None
            raise error
        if self._confirmed_runs != self.run_count:
            self._confirmed_runs = self.run_count
            self.runs.fallback.outside.confirm_unchanged()
        if self.memory_bytes > MAX_TABLE_BYTES:
            self.clear()

    def _defer(self, error: BaseException) -> None:
        self._error = error

    def _refuse_outcomes(self, table: int) -> None:
        self._error = LoadError(f"{self._stubs[table].name} has too many steps from one state", hint=FEWER_PICKS)

    def _on_miss(self, table: int, state: int, inputs: int) -> int:
        if self._error is not None:
            return StubResult.FAILED
        start, earlier_runs = time.process_time(), self.runs.count
        try:
            data = ctypes.string_at(state, 8 * self._layout.words) + ctypes.string_at(
                inputs, 8 * self._input_words[table]
            )
            return self._add(table, int.from_bytes(data, "little"))
        except BaseException as error:  # noqa: BLE001 - no exception can pass through machine code
            self.on_error(error)
            return StubResult.FAILED
        finally:
            self.runs.seconds += time.process_time() - start
            self.miss_count += 1
            self.run_count += self.runs.count - earlier_runs
            self._hooks[StubHook.IS_PAUSED] = self.run_count >= self._confirmed_runs + RUNS_PER_CALL

    def _add(self, table: int, key: int) -> int:
        """Return the result for a key, and remember it for all keys that agree on what its run has read."""
        run = self.source(table, key)
        if not isinstance(run.result, tuple):
            result: int = {None: StubResult.FAILED, False: StubResult.FALSE, True: StubResult.TRUE}[run.result]
        elif run.is_reusable:
            result = self._stored_outcomes(table, run.result)
        else:
            words = self._encode_outcomes(self._stubs[table], run.result)
            # Machine code is done with these outcomes before it looks up another step.
            self._last_outcomes = (WORD * len(words))(*words)
            return ctypes.addressof(self._last_outcomes)
        if run.is_reusable and result != StubResult.FAILED:
            path = [word for mask in run.reads for word in _path_words(mask, key)]
            array: Any = ctypes.cast((WORD * len(path))(*path), ctypes.POINTER(WORD))
            if not self._tries.insert(table, array, len(path) // LEVEL_WORDS, result):
                raise impurity_error(self.runs.name_of(table))
        return result

    def _stored_outcomes(self, table: int, outcomes: tuple[Outcome, ...]) -> int:
        if (table, outcomes) not in self._addresses:
            assert self._program is not None
            copy: Any = self._program.copy(Words(self._encode_outcomes(self._stubs[table], outcomes)))
            self._addresses[table, outcomes] = ctypes.addressof(copy.contents)
        return self._addresses[table, outcomes]

    # -- the format of `codegen/stubs.py`

    def _encode_outcomes(self, stub: InterpretedAction, outcomes: Sequence[Outcome]) -> list[int]:
        count = self._layout.words
        words = [len(outcomes)]
        for ending, written, bits, updates, sends in outcomes:
            # The sends come first, because any update may end the step.
            effects = [len(stub.effects) + position for position in sorted(sends)]
            for update in updates:
                if encoded := self._encode_effect(stub, update):
                    effects += encoded
                elif ending == Ending.TAKEN:
                    bit = update.bit_in(self._system.variables, self._layout)
                    assert bit
                    written |= bit
                    bits = update.applied_to(bits, bit)
            kept = [~word & ALL_BITS for word in split_words(written, count)]
            body = [ending, *kept, *split_words(bits, count), *effects]
            words += 1 + len(body), *body
        return words

    @staticmethod
    def _encode_effect(stub: InterpretedAction, update: NetworkUpdate) -> list[int] | None:
        """Return the words for an update, or None if it only changes a bit and therefore has no code."""
        for number, effect in enumerate(stub.effects):
            pairs = list(zip((operand.type for operand in effect.operands), update.operands, strict=False))
            is_same = effect.variable == update.variable and effect.operator == update.operator
            if is_same and all(value in kind for kind, value in pairs):
                operands = (split_words(encode(kind, value), word_count(kind)) for kind, value in pairs)
                return [number, *(word for operand in operands for word in operand)]
        return None


def _path_words(mask: int, key: int) -> Iterator[int]:
    for number, shift, bits in _levels(mask):
        yield from (number, shift, bits, key >> 64 * number + shift & bits)


@functools.lru_cache(1 << 12)
def _levels(mask: int) -> list[tuple[int, int, int]]:
    """Return the number, the shift and the shifted mask for each word that a mask touches."""
    levels = []
    for number, bits in enumerate(split_words(mask, -(-mask.bit_length() // 64))):
        if bits:
            shift = (bits & -bits).bit_length() - 1
            levels.append((number, shift, bits >> shift))
    return levels
