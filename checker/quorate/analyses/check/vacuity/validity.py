"""Cached validity checks of invariants, run in a child process. A valid invariant holds in every type-correct state."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.analyses.check.vacuity.compiled_invariant import CompiledInvariant
from quorate.data.errors import BUG_REPORT_HINT, InternalError, QuorateError
from quorate.host.processes import ChildProcess, cpu_stopwatch, is_readable, start_child, stop_child
from quorate.smt.cache_key import solver_cache_entry

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

MAX_CPU_SECONDS = 4.0
"""A backstop for conditions that take very long to evaluate or to encode, which z3's `rlimit` does not cover."""
READY = "ready"
"""The child's first message. Its CPU time counts from then on."""


def check_validity(
    conditions: Sequence[CompiledInvariant], cache_dir: Path, interrupted: Callable[[], bool]
) -> list[bool | None]:
    """Return for each condition True if it is valid, False if CPython confirmed a violation, and None if undecided.

    The work is done in a child process, which keeps z3 out of this one, and is cached by the IR of the conditions.
    """
    answers: list[bool | None] = [None] * len(conditions)
    if not conditions:
        return answers
    entry = solver_cache_entry(cache_dir, "validity", *map(_question, conditions))
    cached: list[bool | None] | None = entry.read_json()
    if cached is not None:
        return cached
    process, pipe = start_child(_send_answers, conditions)
    try:
        for index, answer in _receive_answers(process, pipe, interrupted):
            answers[index] = answer
    finally:
        stop_child(process, pipe)
    if not interrupted():
        entry.write_json(answers)
    return answers


def _receive_answers(
    process: ChildProcess, pipe: Connection, interrupted: Callable[[], bool]
) -> Iterator[tuple[int, bool]]:
    """Yield the child's answers until it exits, exceeds its CPU time or is interrupted."""
    cpu_seconds = None
    while not interrupted():
        if not is_readable(pipe, 0.05):
            if cpu_seconds is not None and cpu_seconds() > MAX_CPU_SECONDS:
                return
            continue
        try:
            message = pipe.recv()
        except (EOFError, OSError):
            if cpu_seconds is None and not interrupted():
                raise InternalError("the process for the vacuity check did not start", hint=BUG_REPORT_HINT) from None
            return
        if isinstance(message, QuorateError):
            raise message
        if message == READY:
            cpu_seconds = cpu_stopwatch(process.pid)
        else:
            yield message


def _question(condition: CompiledInvariant) -> object:
    """Return the data that decides whether a condition is valid."""
    # The declared types distinguish a FIFO network from the plain map that represents it in the IR.
    return condition.compiled, tuple(condition.model._meta.variables.values())


def _send_answers(conditions: Sequence[CompiledInvariant], pipe: Connection) -> None:
    from quorate.analyses.check.vacuity.decide import decide_validity

    pipe.send(READY)
    for answer in decide_validity(conditions):
        pipe.send(answer)
