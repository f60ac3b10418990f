"""Cached validity checks of invariants, run in a child process. A valid invariant holds in every type-correct state."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.analyses.vacuity.compiled_invariant import CompiledInvariant
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, report_ready
from quorate.smt.cache_key import solver_cache_entry

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

MAX_CPU_SECONDS = 4.0
"""A backstop for conditions that take very long to evaluate or to encode, which z3's `rlimit` does not cover."""


def check_validity(
    conditions: Sequence[CompiledInvariant],
    cache_dir: Path,
    interrupted: Callable[[], bool],
    cpu_seconds: float | None = None,
) -> list[bool | None]:
    """Return for each condition True if it is valid, False if CPython confirmed a violation, and None if undecided.

    The work is done in a child process, which keeps z3 out of this one, and is cached by the IR of the conditions.
    `cpu_seconds` replaces `MAX_CPU_SECONDS`.
    """
    answers: list[bool | None] = [None] * len(conditions)
    if not conditions:
        return answers
    entry = solver_cache_entry(cache_dir, "validity", cpu_seconds, *map(_question, conditions))
    cached: list[bool | None] | None = entry.read_json()
    if cached is not None:
        return cached
    with SupervisedChild(_send_answers, conditions) as child:
        child.set_time_limit(cpu_seconds or MAX_CPU_SECONDS, cpu_time=True)
        for index, answer in _receive_answers(child, interrupted):
            answers[index] = answer
    if not interrupted():
        entry.write_json(answers)
    return answers


def _receive_answers(child: SupervisedChild, interrupted: Callable[[], bool]) -> Iterator[tuple[int, bool]]:
    """Yield the child's answers until it exits, exceeds its CPU time or is interrupted."""
    while not interrupted():
        try:
            message = child.receive(0.05)
        except ChildExitedError:
            if not child.is_ready and not interrupted():
                raise InternalError("the process for the vacuity check did not start", hint=BUG_REPORT_HINT) from None
            return
        if message is not NO_MESSAGE:
            yield message
        elif child.is_overdue():
            return


def _question(condition: CompiledInvariant) -> object:
    """Return the data that decides whether a condition is valid."""
    # The declared types distinguish a FIFO network from the plain map that represents it in the IR.
    return condition.compiled, tuple(condition.model._meta.variables.values())


def _send_answers(conditions: Sequence[CompiledInvariant], pipe: Connection) -> None:
    from quorate.analyses.vacuity.decide import decide_validity

    report_ready(pipe)
    for answer in decide_validity(conditions):
        pipe.send(answer)
