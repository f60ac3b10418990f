"""Emission of the function that has all actions of a model go through a block of states, strip by strip."""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import nullcontext

from quorate.codegen.guard_prefilter import GateAnswers, Gates
from quorate.codegen.kernel_abi import STRIP, Job, Live
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, Function, Module, Value, i64


def stands_for(b: Builder, job: Value) -> Value:
    """The number of states that the one being expanded stands for."""
    return b.add(b.load_at(job, int(Job.OTHERS)), i64(1))


def weigh(b: Builder, job: Value) -> None:
    """Note how many states the next one stands for."""
    sizes = b.load_at(job, int(Job.SIZES), POINTER)
    size = b.load_at(sizes, b.sub(b.load_at(job, int(Job.STRIP)), b.load_at(job, int(Job.BLOCK))))
    b.store_at(job, int(Job.OTHERS), b.sub(size, i64(1)))


def _clear_counted(b: Builder, job: Value) -> None:
    """Clear `Live.COUNTED` in all states of the strip."""
    live, block = b.load_at(job, int(Job.LIVE), POINTER), b.load_at(job, int(Job.BLOCK))
    first, end = (b.sub(b.load_at(job, int(cell)), block) for cell in (Job.STRIP, Job.END))
    with b.for_range(first, end) as state:
        at = b.at(live, state, I8)
        b.store(b.and_(b.load(at, I8), Value(I8, str(int(Live.STEP | Live.CUT)))), at)


def emit_expand(
    module: Module,
    expansions: list[Function],
    *,
    name: str = "expand",
    strip: int = STRIP,
    gates: Gates | None = None,
    last_parts: Collection[int] = (),
    before_strip: Callable[[Builder, Value], object] = lambda b, job: None,
    behind_strip: Callable[[Builder, Value], object] = lambda b, job: None,
) -> None:
    """Add `expand(job) -> 0, or 1 if it stopped early` to a module that has the `expand_K`.

    All actions go through `strip` states before the next are taken; `before_strip` and `behind_strip` emit what comes
    before, once or more often, and what follows each strip. With `gates` an action is not tried where they rule it out.
    An action with several message types has consecutive expansions, and `last_parts` are the numbers of the last ones.
    """
    b, (job,) = begin_function(module, name, I64, job=POINTER)

    def get(cell: Job) -> Value:
        return b.load_at(job, int(cell))

    def put(cell: Job, value: Value) -> None:
        b.store_at(job, int(cell), value)

    limit, counts = get(Job.LIMIT), b.load_at(job, int(Job.COUNTS), POINTER)

    def expand_by(number: int, expansion: Function) -> None:
        put(Job.ENABLED, i64(0))
        put(Job.GENERATED, i64(0))
        b.call(expansion, [job])
        for offset, cell in enumerate((Job.ENABLED, Job.GENERATED)):
            at = 2 * number + offset
            b.store_at(counts, at, b.add(b.load_at(counts, at), b.mul(get(cell), stands_for(b, job))))
        with b.if_(b.icmp_unsigned("<", get(Job.FIRST), get(Job.END))):
            b.ret(i64(1))

    answers = None if gates is None else GateAnswers(b, job, gates, strip)
    with b.while_(lambda: b.icmp_unsigned("<", get(Job.STRIP), limit)):
        if answers is not None:
            answers.ask()
        strip_end = b.add(get(Job.STRIP), i64(strip))
        put(Job.END, b.select(b.icmp_unsigned("<", strip_end, limit), strip_end, limit))
        begins = b.and_(
            b.icmp_unsigned("==", get(Job.ACTION), i64(0)), b.icmp_unsigned("==", get(Job.FIRST), get(Job.STRIP))
        )
        with b.if_(begins):
            before_strip(b, job)
        for number, expansion in enumerate(expansions):
            with b.if_(b.icmp_unsigned("==", get(Job.ACTION), i64(number))):
                with nullcontext() if answers is None else answers.unless_ruled_out(number):
                    expand_by(number, expansion)
                if number in last_parts:
                    _clear_counted(b, job)
                put(Job.ACTION, i64(number + 1))
                put(Job.FIRST, get(Job.STRIP))
        behind_strip(b, job)
        put(Job.STRIP, get(Job.END))
        put(Job.FIRST, get(Job.END))
        put(Job.ACTION, i64(0))
    b.ret(i64(0))
