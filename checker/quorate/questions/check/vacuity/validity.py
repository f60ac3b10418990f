"""Decide which conditions are true in every type-correct state: in a child process, and cached."""

from __future__ import annotations

import json
import signal
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import InternalError
from quorate.formulas.version import answered_by_z3
from quorate.host.cache import keep
from quorate.host.digest import digest
from quorate.host.processes import start
from quorate.language.types import NetworkType
from quorate.questions.check.vacuity.compiled import CompiledInvariant

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

MAX_CPU_SECONDS = 4.0
"""A backstop for conditions that take very long to evaluate or to encode, which z3's `rlimit` does not cover."""


def validity(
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
        cached = json.loads(entry.read_text())
        if isinstance(cached, list) and len(cached) == len(conditions):
            return cached
    process, pipe = start(_send_answers, conditions)
    try:
        while not interrupted():
            if pipe.poll(0.05):
                message = pipe.recv()
                if isinstance(message, InternalError):
                    raise message
                answers[message[0]] = message[1]
    except EOFError:
        keep(entry, json.dumps(answers).encode())
    finally:
        process.kill()
        process.join()
        pipe.close()
    return answers


def _cache_key(conditions: Sequence[CompiledInvariant]) -> str:
    # the IR of a condition has the types of all variables that it reads, but stores a FIFO network as a plain map
    questions = [
        (condition.compiled, [isinstance(kind, NetworkType) for kind in condition.model.variables.values()])
        for condition in conditions
    ]
    return digest(f"{answered_by_z3('questions/check')}\n{questions!r}")


def _send_answers(conditions: Sequence[CompiledInvariant], pipe: Connection) -> None:
    from quorate.questions.check.vacuity.decide import decide

    if hasattr(signal, "setitimer"):
        signal.signal(signal.SIGPROF, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_PROF, MAX_CPU_SECONDS)
    for answer in decide(conditions):
        pipe.send(answer)
