"""The LLVM back end: compiles LLVM IR to object code for the host, and loads object code with LLVM's JIT (MCJIT).

Importing this module raises UsageError on a platform where llvmlite is missing or does not load.
"""

import functools
import os
import platform
import threading
import weakref
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from quorate.data.errors import InternalError, UsageError
from quorate.host.interrupt import abort_if_overdue, call_abortably, is_in_native_call
from quorate.host.memory_errors import as_memory_error, require_memory


def _unsupported_platform_error(cause: Exception) -> UsageError:
    return UsageError(
        f"Quorate needs llvmlite to compile models, and it does not work on this platform "
        f"({platform.system()} {platform.machine()}, Python {platform.python_version()}): {cause}",
        hint="reinstall llvmlite; it has wheels for Linux with glibc, macOS and Windows, on x86-64 and ARM64",
    )


try:
    import llvmlite
    from llvmlite import binding as llvm

    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()
except (ImportError, OSError) as error:
    raise as_memory_error(error) or _unsupported_platform_error(error) from error

LONG_COMPILATION_CHARS = 100_000
"""The size of LLVM IR from which its compilation could delay Ctrl-C noticeably."""
MIN_FREE_BYTES = 8 << 20
"""The memory that compiling a small module needs. LLVM aborts the process if an allocation fails."""
OPTIMIZES = True
"""True because this back end has an optimizer, which `quick` skips."""

# llvmlite serializes calls into LLVM with a lock of its own. A child that is forked while another thread holds that
# lock would block forever, so every call is made under this lock too, and `fork` waits for it.
_LOCK = threading.RLock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_LOCK.acquire, after_in_parent=_LOCK.release, after_in_child=_LOCK.release)


class CompileTarget(NamedTuple):
    """The system and CPU that code is compiled for."""

    triple: str
    cpu: str
    features: str


@functools.cache
def host_target() -> CompileTarget:
    """Return the target of this process, as LLVM detects it."""
    with _LOCK:
        features = llvm.get_host_cpu_features().flatten()
        return CompileTarget(llvm.get_process_triple(), llvm.get_host_cpu_name(), features)


def machine_key() -> str:
    """Return a cache key for the llvmlite version and host CPU, on which the object code depends."""
    return f"llvmlite {llvmlite.__version__} {' '.join(host_target())}"


def object_code(text: str, *, quick: bool, unroll: bool) -> bytes:
    """Verify LLVM IR, optimize it unless `quick`, and compile it. Raises InternalError if the IR is not valid."""
    abort_if_overdue()
    require_memory(MIN_FREE_BYTES)

    def compile_locked() -> bytes:
        with _LOCK:
            return _compile(text, quick=quick, unroll=unroll)

    # A compilation that Ctrl-C has abandoned still holds the lock.
    is_brief = len(text) < LONG_COMPILATION_CHARS and not is_in_native_call()
    return compile_locked() if is_brief else call_abortably(compile_locked)


def load(*objects: bytes) -> Callable[[str], int]:
    """Load and link object code, and return a function from symbol names to addresses (0 if undefined).

    The code stays loaded as long as that function is referenced. Raises UsageError if executable memory is denied.
    """
    with _LOCK:
        _require_executable_memory()
        engine = _link(objects)

    def address_of(name: str) -> int:
        with _LOCK:
            return int(engine.get_function_address(name))

    # Do not unload at exit, when a daemon thread may still be running the code.
    weakref.finalize(address_of, _unload, engine).atexit = False
    return address_of


def _compile(text: str, *, quick: bool, unroll: bool) -> bytes:
    machine = _target_machine(quick=quick)
    try:
        # Use a fresh context, so that the module's types and constants are freed with it.
        module = llvm.parse_assembly(text, context=llvm.create_context())
        module.triple = machine.triple
        module.data_layout = str(machine.target_data)
        module.verify()
    except RuntimeError as error:
        raise InternalError(f"the emitted LLVM code is not valid: {error}") from error
    # After Ctrl-C, the garbage collector could otherwise free the context before its module.
    with module:
        if not quick:
            options = llvm.create_pipeline_tuning_options(speed_level=2)
            options.loop_unrolling = unroll
            passes = llvm.create_pass_builder(machine, options)
            passes.getModulePassManager().run(module, passes)
        return bytes(machine.emit_object(module))


def _link(objects: Sequence[bytes]) -> Any:
    """Return a new execution engine that holds the code. Programs cannot share one, since their symbols collide."""
    machine = _target_machine(quick=True)
    placeholders = [llvm.parse_assembly("") for _ in objects]
    for number, placeholder in enumerate(placeholders):
        placeholder.name, placeholder.triple = str(number), machine.triple
    try:
        engine = llvm.create_mcjit_compiler(placeholders[0], machine)
    except RuntimeError as error:
        raise _unsupported_platform_error(error) from error
    for placeholder in placeholders[1:]:
        engine.add_module(placeholder)
    # The engine consults its object cache before it compiles a module, and links what the cache returns.
    engine.set_object_cache(getbuffer_func=lambda placeholder: objects[int(placeholder.name)])
    engine.finalize_object()
    return engine


def _unload(engine: Any) -> None:
    with _LOCK:
        engine.close()


def _require_executable_memory() -> None:
    # The engine ignores this failure, and the first call would crash the process.
    try:
        llvm.check_jit_execution()
    except OSError as error:
        raise as_memory_error(error) or UsageError(
            "this system denies executable memory, which Quorate needs to run compiled models",
            hint="allow it: MemoryDenyWriteExecute=no for a systemd service, the execmem boolean for SELinux",
        ) from error


def _target_machine(*, quick: bool) -> Any:
    """Return a target machine with the settings that MCJIT supports on every system.

    The JIT's default code model reaches any address, so it does not matter how far apart the sections, the C library
    and Windows' stack probe `__chkstk` are mapped. With it llvmlite also selects ELF on Windows, where MCJIT needs it.
    """
    triple, cpu, features = host_target()
    try:
        target = llvm.Target.from_triple(triple)
        is_x86 = target.name.startswith("x86")
        # A loop over states would gather each word from several states, which is slower than scalar code.
        tuning = ["+prefer-no-gather", "+prefer-no-scatter"] if is_x86 else []
        return target.create_target_machine(
            cpu=cpu,
            features=",".join(filter(None, [features, *tuning])),
            opt=0 if quick else 2,
            reloc="static" if is_x86 else "default",
            codemodel="jitdefault",
            jit=True,
        )
    except RuntimeError as error:
        raise _unsupported_platform_error(error) from error
