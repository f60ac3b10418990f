"""Who waits where, and for whom, once nothing can happen any more."""

from __future__ import annotations

import functools
import sys
import sysconfig
from asyncio import Task
from collections.abc import Iterable
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, Protocol

LIBRARIES = tuple({str(Path(sysconfig.get_path(name)).resolve()) for name in ("stdlib", "platstdlib", "purelib")})
QUORATE = str(Path(__file__).resolve().parents[3])


class Waiter(Protocol):
    """A thread that waits."""

    name: str
    ident: int
    waits_for: object


def told(threads: Iterable[Waiter]) -> str:
    """Where each thread waits, and who has the lock that it waits for."""
    names = {turn.ident: turn.name for turn in threads}
    frames, lines = sys._current_frames(), []
    for turn in threads:
        # an event loop with nothing to do knows where its tasks are
        tasks = getattr(turn.waits_for, "where_tasks_wait", None)
        if tasks is not None:
            lines.append(tasks())
            continue
        place = place_of(frames.get(turn.ident))
        holder = getattr(turn.waits_for, "holder", 0)
        whose = f" for what {names[holder]} has" if holder in names and holder != turn.ident else ""
        if place or whose:
            lines.append(f"{turn.name} waits{place and f' in {place}'}{whose}")
    return "; ".join(line for line in lines if line)


@functools.cache
def is_of_the_user(code: CodeType) -> bool:
    """True if code is neither of a library nor ours."""
    if code.co_filename.startswith("<"):
        return False
    return not str(Path(code.co_filename).resolve()).startswith((*LIBRARIES, QUORATE))


def place_of(frame: FrameType | None) -> str:
    """Where a thread is in the user's files, as "pay, bank.py:7"; nothing if it is in none."""
    while frame is not None:
        if is_of_the_user(frame.f_code):
            return _named(frame)
        frame = frame.f_back
    return ""


def place_of_task(task: Task[Any]) -> str:
    """The same for a task: the last of the user's functions that it has come to, else the one that it began with."""
    frames: list[FrameType] = []
    awaited: Any = task.get_coro()
    while awaited is not None:
        kind = next((kind for kind in ("cr", "gi", "ag") if hasattr(awaited, f"{kind}_frame")), None)
        if kind is None:
            break
        if frame := getattr(awaited, f"{kind}_frame"):
            frames.append(frame)
        awaited = getattr(awaited, "gi_yieldfrom" if kind == "gi" else f"{kind}_await")
    last = [frame for frame in frames if is_of_the_user(frame.f_code)][-1:] or frames[:1]
    return _named(last[0]) if last else ""


def _named(frame: FrameType) -> str:
    return f"{frame.f_code.co_name}, {Path(frame.f_code.co_filename).name}:{frame.f_lineno}"
