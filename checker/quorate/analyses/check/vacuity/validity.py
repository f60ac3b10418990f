"""Cached validity checks of invariants, run in a child process. A valid invariant holds in every type-correct state."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.analyses.check.vacuity.compiled_invariant import CompiledInvariant
from quorate.data.errors import BUG_REPORT_HINT, InternalError, QuorateError
from quorate.host.cache import write_cache_entry
from quorate.host.digest import digest
from quorate.host.processes import ChildProcess, cpu_stopwatch, is_readable, start_child, stop_child
from quorate.language.types import NetworkType
from quorate.smt.cache_key import solver_cache_key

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
    entry = cache_dir / f"{_cache_key(conditions)}.validity.json"
    with suppress(OSError, ValueError):
        cached = json.loads(entry.read_text("utf-8"))
        if isinstance(cached, list) and len(cached) == len(conditions):
            return cached
    process, pipe = start_child(_send_answers, conditions)
    try:
        for index, answer in _receive_answers(process, pipe, interrupted):
            answers[index] = answer
    finally:
        stop_child(process, pipe)
    if not interrupted():
        write_cache_entry(entry, json.dumps(answers).encode())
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


def _cache_key(conditions: Sequence[CompiledInvariant]) -> str:
    # The IR has the types of all variables that a condition reads, but represents a FIFO network as a plain map.
    queries = [
        (condition.compiled, [isinstance(kind, NetworkType) for kind in condition.model.variables.values()])
        for condition in conditions
    ]
    return digest(f"{solver_cache_key('analyses/check')}\n{queries!r}")


def _send_answers(conditions: Sequence[CompiledInvariant], pipe: Connection) -> None:
    from quorate.analyses.check.vacuity.decide import decide_validity

    pipe.send(READY)
    for answer in decide_validity(conditions):
        pipe.send(answer)
