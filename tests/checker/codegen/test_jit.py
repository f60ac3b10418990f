"""The LLVM JIT: the structured IR builder, the object cache and its failure modes, and thread safety."""

import ctypes
import gc
import os
import signal
import threading
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate.codegen.llvm import backend
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import NO_OPTIMIZE, CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import I1, I64, POINTER, VOID, Module, bool_constant, i64
from quorate.data.errors import InternalError
from quorate.host.question import UndescribableError

I = ctypes.c_int64  # noqa: E741


def sum_below(extra: int = 0) -> Module:
    """Build `f(n)`, which returns `extra` plus the sum of the even numbers below n, or -1 if n exceeds 100."""
    module = Module()
    b, (n,) = begin_function(module, "f", I64, n=I64)
    total = b.variable(I64, i64(extra))
    with b.for_range(0, n) as i, b.region("odd") as next_one:
        b.branch_if(b.trunc(i, I1), next_one)
        with b.if_(b.icmp_signed("==", i, i64(100))):
            b.ret(i64(-1))
        total.add(i)
    b.ret(total.get())
    return module


@pytest.fixture(autouse=True)
def optimizer_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(NO_OPTIMIZE, raising=False)


def call(compiled: CompiledModule, argument: int) -> int:
    return compiled.function("f", I, [I])(argument)


def test_loops_regions_and_early_returns() -> None:
    compiled = compile_module(ModuleSource(sum_below), None)
    assert [call(compiled, n) for n in (0, 1, 5, 100, 101)] == [0, 0, 6, sum(range(0, 100, 2)), -1]


def test_while_loop_with_break_and_if_else() -> None:
    """Count Collatz steps, up to 200. Starting from 27 takes 111 steps (Lagarias 1985)."""
    module = Module()
    b, (start,) = begin_function(module, "f", I64, start=I64)
    value, steps = b.variable(I64, start), b.variable(I64, i64(0))
    with b.region("stop") as stop, b.while_(lambda: b.icmp_signed("!=", value.get(), i64(1))):
        b.branch_if(b.icmp_signed(">=", steps.get(), i64(200)), stop)
        with b.if_else(b.trunc(value.get(), I1)) as (odd, even):
            with odd:
                value.set(b.add(b.mul(value.get(), i64(3)), i64(1)))
            with even:
                value.set(b.lshr(value.get(), i64(1)))
        steps.add(i64(1))
    b.ret(steps.get())
    compiled = compile_module(ModuleSource(lambda: module), None)
    assert [call(compiled, n) for n in (1, 2, 27, 0)] == [0, 1, 111, 200]


def test_unreachable_code_after_a_return_has_no_effect() -> None:
    module = Module()
    b, (n,) = begin_function(module, "f", I64, n=I64)
    with b.if_else(b.icmp_signed("<", n, i64(0))) as (negative, other):
        with negative:
            b.ret(i64(-1))
            late = b.variable(I64, i64(5))
            with b.if_(bool_constant(True)):
                b.ret(late.get())
        with other:
            b.ret(n)
    b.finish()
    compiled = compile_module(ModuleSource(lambda: module), None)
    assert [call(compiled, n) for n in (-7, 0, 9)] == [-1, 0, 9]


def test_memory_and_bit_counts() -> None:
    """Replace each array element with (popcount << 8) + the number of trailing zeros."""
    module = Module()
    b, (array, n) = begin_function(module, "f", VOID, array=POINTER, n=I64)
    with b.for_range(0, n) as i:
        b.prefetch(b.gep(array, i))
        value = b.load_at(array, i)
        b.store_at(array, i, b.add(b.shl(b.popcount(value), i64(8)), b.trailing_zeros(value)))
    b.ret_void()
    values = [1, 12, 2**63, 2**64 - 1]
    array = (ctypes.c_uint64 * 4)(*values)
    compile_module(ModuleSource(lambda: module), None).function("f", None, [ctypes.c_void_p, I])(array, 4)
    assert list(array) == [v.bit_count() * 256 + (v & -v).bit_length() - 1 for v in values]


def test_calls_into_the_c_library_are_linked() -> None:
    """LLVM turns a zeroing loop into a call to memset (bzero on macOS), whose address is far from the JIT code."""
    module = Module()
    b, (array, n) = begin_function(module, "f", VOID, array=POINTER, n=I64)
    with b.for_range(0, n) as i:
        b.store_at(array, i, i64(0))
    b.ret_void()
    compiled = compile_module(ModuleSource(lambda: module), None)
    assert b"memset" in compiled.objects[0] or b"bzero" in compiled.objects[0]
    array = (ctypes.c_uint64 * 1000)(*range(1000))
    compiled.function("f", None, [ctypes.c_void_p, I])(array, 999)
    assert (sum(array), array[999]) == (999, 999)


def test_an_invalid_module_is_an_internal_error() -> None:
    with pytest.raises(InternalError):
        compile_module(ModuleSource(lambda: "define i64 @f() { ret i32 0 }"), None)


def test_an_unknown_function_is_an_internal_error() -> None:
    with pytest.raises(InternalError):
        compile_module(ModuleSource(sum_below), None).function("g", I, [I])


def test_a_callable_outlives_its_module() -> None:
    function = compile_module(ModuleSource(sum_below), None).function("f", I, [I])
    assert function(5) == 6


def sum_source(extra: int) -> ModuleSource:
    return ModuleSource(str, str(sum_below(extra)))


SUM = sum_source(0)


def is_cached(source: ModuleSource, folder: Path | None) -> bool:
    """Return True if the module loads without being compiled."""
    with patch.object(backend, "object_code", side_effect=LookupError):
        try:
            compile_module(source, folder)
        except LookupError:
            return False
    return True


def test_cached_code_is_found_by_its_arguments_only(tmp_path: Path) -> None:
    assert not is_cached(sum_source(1000), tmp_path)
    compile_module(sum_source(1000), tmp_path)
    assert is_cached(sum_source(1000), tmp_path)
    assert call(compile_module(sum_source(1000), tmp_path), 5) == 1006
    assert not is_cached(sum_source(2000), tmp_path)
    assert not is_cached(sum_source(1000), None)


def test_an_emitter_with_hidden_inputs_cannot_be_cached(tmp_path: Path) -> None:
    extra = 1000
    with pytest.raises(UndescribableError):
        compile_module(ModuleSource(lambda: sum_below(extra)), tmp_path)


@pytest.mark.parametrize("part", backend.CompileTarget._fields)
def test_code_for_another_target_is_not_loaded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, part: str) -> None:
    """Regression: a cache shared with an emulated CPU caused SIGILL, because its key came from /proc/cpuinfo."""
    compile_module(SUM, tmp_path)
    other = backend.host_target()._replace(**{part: "other"})
    monkeypatch.setattr(backend, "host_target", lambda: other)
    assert not is_cached(SUM, tmp_path)


def test_skipping_the_optimizer_does_not_poison_the_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    unoptimized = compile_module(ModuleSource(sum_below), None, quick=True).objects
    monkeypatch.setenv(NO_OPTIMIZE, "1")
    compiled = compile_module(SUM, tmp_path)
    assert (compiled.objects, compiled.quick, call(compiled, 5)) == (unoptimized, False, 6)
    monkeypatch.delenv(NO_OPTIMIZE)
    assert compile_module(SUM, tmp_path).objects != unoptimized


def test_function_with_a_multi_page_stack_frame_runs() -> None:
    """On Windows such a function calls `__chkstk`, which the JIT has to resolve."""
    text = """define i64 @f(i64 %n) nounwind {
        %frame = alloca [8192 x i64]
        %cell = getelementptr i64, ptr %frame, i64 %n
        store volatile i64 %n, ptr %cell
        %value = load volatile i64, ptr %cell
        ret i64 %value
    }"""
    assert call(compile_module(ModuleSource(lambda: text), None), 7) == 7


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_child_forked_while_another_thread_compiles_can_use_llvm() -> None:
    compiled, stop = compile_module(ModuleSource(sum_below), None), threading.Event()

    def keep_compiling() -> None:
        while not stop.wait(0.001):
            compile_module(ModuleSource(sum_below), None)

    thread = threading.Thread(target=keep_compiling)
    thread.start()
    statuses = []
    for _ in range(5):
        child = os.fork()
        if child == 0:
            try:
                # Turn a deadlock into SIGALRM.
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(20)
                os._exit(call(CompiledModule(*compiled.objects), 5))
            finally:
                os._exit(1)
        statuses.append(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
    stop.set()
    thread.join()
    assert statuses == [6] * 5


@pytest.mark.parametrize("damage", ["empty", "shortened", "flipped", "foreign"])
def test_corrupt_cache_entry_is_recompiled_and_replaced(tmp_path: Path, damage: str) -> None:
    compile_module(SUM, tmp_path)
    (entry,) = tmp_path.glob("*.object")
    intact = entry.read_bytes()
    middle = len(intact) // 2
    flipped = intact[:middle] + bytes([intact[middle] ^ 1]) + intact[middle + 1 :]
    entry.write_bytes({"empty": b"", "shortened": intact[:-1], "flipped": flipped, "foreign": b"x" * 500}[damage])
    assert not is_cached(SUM, tmp_path)
    assert call(compile_module(SUM, tmp_path), 5) == 6
    assert is_cached(SUM, tmp_path)


def test_unwritable_cache_is_ignored(tmp_path: Path) -> None:
    """A file in place of the cache directory makes writes fail even for root."""
    blocked = tmp_path / "file"
    blocked.write_text("")
    assert call(compile_module(SUM, blocked), 5) == 6
    assert call(compile_module(SUM, blocked / "below"), 5) == 6
    assert not is_cached(SUM, blocked)


def test_full_disk_leaves_no_partial_cache_entry(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(Path, "replace", full)
    assert call(compile_module(SUM, tmp_path), 5) == 6
    assert list(tmp_path.iterdir()) == []


def test_concurrent_threads_share_one_cache(tmp_path: Path) -> None:
    results: dict[int, list[int]] = {}

    def work(number: int) -> None:
        results[number] = []
        for extra in range(4):
            compiled = compile_module(sum_source(extra), tmp_path)
            results[number].append(call(compiled, 5))

    threads = [threading.Thread(target=work, args=(number,)) for number in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert results == {number: [6, 7, 8, 9] for number in range(4)}
    assert len(list(tmp_path.glob("*.*"))) == 4


@pytest.mark.slow
def test_compiled_code_in_a_reference_cycle_is_freed_safely() -> None:
    """Regression: finalizers ran in arbitrary order, so an engine outlived its LLVM context and crashed."""
    compiled = compile_module(ModuleSource(sum_below), None)
    for _ in range(50):
        holder: dict[str, object] = {"code": CompiledModule(*compiled.objects)}
        holder["self"] = holder
        del holder
    gc.collect()
    assert call(compiled, 5) == 6
