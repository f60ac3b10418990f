"""Deadlock diagnostics: the source location of each blocked thread or task, and the holder of its lock."""

import functools
import sys
import sysconfig
from asyncio import Task
from collections.abc import Iterable
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, NamedTuple, Protocol

LIBRARY_DIRS = tuple({str(Path(sysconfig.get_path(name)).resolve()) for name in ("stdlib", "platstdlib", "purelib")})
QUORATE_DIR = str(Path(__file__).resolve().parents[3])


class BlockedThread(Protocol):
    """The attributes of a simulated thread that a deadlock report needs."""

    name: str
    ident: int
    waits_for: object


class BusyLoop(NamedTuple):
    """The `waits_for` of a thread that lets time pass in a loop that never blocks."""

    location: str


def describe_waits(threads: Iterable[BlockedThread]) -> str:
    """Describe where each thread is blocked and which thread holds the lock that it needs."""
    names = {thread.ident: thread.name for thread in threads}
    frames, lines = sys._current_frames(), []
    for thread in threads:
        if isinstance(thread.waits_for, BusyLoop):
            lines.append(f"{thread.name} loops in {thread.waits_for.location}")
            continue
        # An idle event loop describes its tasks instead.
        describe_tasks = getattr(thread.waits_for, "describe_pending_tasks", None)
        if describe_tasks is not None:
            lines.append(describe_tasks())
            continue
        location = user_location(frames.get(thread.ident))
        holder = getattr(thread.waits_for, "holder", 0)
        held_by = f", blocked by {names[holder]}" if holder in names and holder != thread.ident else ""
        if location or held_by:
            lines.append(f"{thread.name} waits{location and f' in {location}'}{held_by}")
    return "; ".join(line for line in lines if line)


def is_user_code(code: CodeType) -> bool:
    """Return whether `code` comes from a file outside the standard library, installed packages and Quorate."""
    return _is_user_file(code.co_filename)


@functools.cache
def _is_user_file(file: str) -> bool:
    return not file.startswith("<") and not str(Path(file).resolve()).startswith((*LIBRARY_DIRS, QUORATE_DIR))


def user_location(frame: FrameType | None) -> str:
    """Format the innermost user frame of a stack as "pay, bank.py:7", or return "" if there is none."""
    while frame is not None:
        if is_user_code(frame.f_code):
            return _format_frame(frame)
        frame = frame.f_back
    return ""


def task_location(task: Task[Any]) -> str:
    """Format the innermost user frame of a task's await chain, or else the task's outermost frame."""
    frames: list[FrameType] = []
    awaited: Any = task.get_coro()
    while awaited is not None:
        prefix = next((prefix for prefix in ("cr", "gi", "ag") if hasattr(awaited, f"{prefix}_frame")), None)
        if prefix is None:
            break
        if frame := getattr(awaited, f"{prefix}_frame"):
            frames.append(frame)
        awaited = getattr(awaited, "gi_yieldfrom" if prefix == "gi" else f"{prefix}_await")
    selected = [frame for frame in frames if is_user_code(frame.f_code)][-1:] or frames[:1]
    return _format_frame(selected[0]) if selected else ""


def _format_frame(frame: FrameType) -> str:
    return f"{frame.f_code.co_name}, {Path(frame.f_code.co_filename).name}:{frame.f_lineno}"
