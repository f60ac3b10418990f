"""Code generation for the driver loop that expands a block of states by all actions, one strip at a time."""

from collections.abc import Callable, Collection, Sequence
from contextlib import nullcontext

from quorate.codegen.guard_prefilter import PrefilterFunction, PrefilterMaskEmitter
from quorate.codegen.kernel_abi import STRIP, Job, StateFlags
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, Function, Module, Value, i64


def load_orbit_size(b: LLVMBuilder, job: Value) -> Value:
    """Emit a load of the number of symmetric states that the state being expanded represents."""
    return b.add(b.load_at(job, int(Job.EXTRA_WEIGHT)), i64(1))


def update_orbit_size(b: LLVMBuilder, job: Value) -> None:
    """Emit code that sets `Job.EXTRA_WEIGHT` from the orbit size of the next state to expand."""
    sizes = b.load_at(job, int(Job.ORBIT_SIZES), POINTER)
    size = b.load_at(sizes, b.sub(b.load_at(job, int(Job.STRIP)), b.load_at(job, int(Job.BLOCK))))
    b.store_at(job, int(Job.EXTRA_WEIGHT), b.sub(size, i64(1)))


def _clear_counted_flags(b: LLVMBuilder, job: Value) -> None:
    """Emit code that clears `StateFlags.COUNTED` in the batch of states being expanded."""
    live, block = b.load_at(job, int(Job.LIVE), POINTER), b.load_at(job, int(Job.BLOCK))
    first, end = (b.sub(b.load_at(job, int(cell)), block) for cell in (Job.STRIP, Job.END))
    with b.for_range(first, end) as state:
        address = b.gep(live, state, I8)
        b.store(b.and_(b.load(address, I8), Value(I8, str(~int(StateFlags.COUNTED)))), address)


def emit_expand(
    module: Module,
    expansions: Sequence[Function | None],
    *,
    name: str = "expand",
    strip: int = STRIP,
    prefilters: PrefilterFunction | None = None,
    last_parts: Collection[int] = (),
    before_strip: Callable[[LLVMBuilder, Value], object] = lambda b, job: None,
    after_strip: Callable[[LLVMBuilder, Value], object] = lambda b, job: None,
) -> None:
    """Add `expand(job)`, which calls the per-action `expansions` and returns 1 if it stopped early, else 0.

    Every action processes a strip of `strip` states before the next strip starts. `before_strip` emits code that runs
    at least once before each strip, and `after_strip` code that runs after it. `prefilters` skip states in which an
    action is disabled. An action with several message types has consecutive expansions; `last_parts` holds the index of
    the last expansion of each such action. An action whose expansion is None is skipped.
    """
    b, (job,) = begin_function(module, name, I64, job=POINTER)

    def load_job_field(cell: Job) -> Value:
        return b.load_at(job, int(cell))

    def store_job_field(cell: Job, value: Value) -> None:
        b.store_at(job, int(cell), value)

    limit, counts = load_job_field(Job.LIMIT), b.load_at(job, int(Job.COUNTS), POINTER)

    def call_expansion(index: int, expansion: Function) -> None:
        store_job_field(Job.ENABLED, i64(0))
        store_job_field(Job.GENERATED, i64(0))
        b.call(expansion, [job])
        for offset, cell in enumerate((Job.ENABLED, Job.GENERATED)):
            i = 2 * index + offset
            b.store_at(counts, i, b.add(b.load_at(counts, i), b.mul(load_job_field(cell), load_orbit_size(b, job))))
        with b.if_(b.icmp_unsigned("<", load_job_field(Job.FIRST), load_job_field(Job.END))):
            b.ret(i64(1))

    results = None if prefilters is None else PrefilterMaskEmitter(b, job, prefilters, strip)
    with b.while_(lambda: b.icmp_unsigned("<", load_job_field(Job.STRIP), limit)):
        if results is not None:
            results.advance_strip()
        strip_end = b.add(load_job_field(Job.STRIP), i64(strip))
        store_job_field(Job.END, b.select(b.icmp_unsigned("<", strip_end, limit), strip_end, limit))
        is_start = b.and_(
            b.icmp_unsigned("==", load_job_field(Job.ACTION), i64(0)),
            b.icmp_unsigned("==", load_job_field(Job.FIRST), load_job_field(Job.STRIP)),
        )
        with b.if_(is_start):
            before_strip(b, job)
        for index, expansion in enumerate(expansions):
            with b.if_(b.icmp_unsigned("==", load_job_field(Job.ACTION), i64(index))):
                if expansion is not None:
                    with nullcontext() if results is None else results.unless_ruled_out(index):
                        call_expansion(index, expansion)
                if index in last_parts:
                    _clear_counted_flags(b, job)
                store_job_field(Job.ACTION, i64(index + 1))
                store_job_field(Job.FIRST, load_job_field(Job.STRIP))
        after_strip(b, job)
        store_job_field(Job.STRIP, load_job_field(Job.END))
        store_job_field(Job.FIRST, load_job_field(Job.END))
        store_job_field(Job.ACTION, i64(0))
    b.ret(i64(0))
