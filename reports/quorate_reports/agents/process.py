"""A command in a process of its own, within limits of time and memory. What a model prints cannot disturb the server,
and what it does to its process neither."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
from asyncio.subprocess import DEVNULL, PIPE, STDOUT, Process
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit

LOOK = 0.1
"""How often the memory is looked at, in seconds."""
MOST_BYTES = 200_000
"""The most of its output that is kept. The rest is read, and dropped."""
PAGE = os.sysconf("SC_PAGE_SIZE") if hasattr(os, "sysconf") else 4096


@dataclass(frozen=True)
class ToolLimits:
    """What a command may take: `seconds`, and `memory` in bytes for all its processes together."""

    seconds: float = 120.0
    memory: int = 4_000_000_000


@dataclass(frozen=True)
class Done:
    """What a command came to: its exit code, and what it wrote."""

    code: int
    text: str


async def run(words: Sequence[str], folder: Path, limits: ToolLimits) -> Done:
    """Run `quorate WORDS` in a folder. Whatever ends it, no process of it is left."""
    program = [sys.executable, "-m", "quorate", *words]
    environment = {**os.environ, "NO_COLOR": "1", "COLUMNS": "100"}
    process = await asyncio.create_subprocess_exec(
        *program, cwd=folder, env=environment, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT, start_new_session=True
    )
    assert process.stdout is not None
    kept, why = bytearray(), ""

    async def watch() -> None:
        nonlocal why
        while _memory(process.pid) <= limits.memory:
            await asyncio.sleep(LOOK)
        why = f"it took more than {limits.memory // 1_000_000} MB of memory"
        _end(process)

    watching = asyncio.create_task(watch())
    try:
        async with asyncio.timeout(limits.seconds):
            while chunk := await process.stdout.read(MOST_BYTES):
                kept += chunk[: max(0, MOST_BYTES - len(kept))]
            await process.wait()
    except TimeoutError:
        why = f"it took longer than {limits.seconds:g} s"
    finally:
        # also where the agent asks no longer
        watching.cancel()
        _end(process)
    # its end is only told once all is read that it has written
    while await process.stdout.read(MOST_BYTES):
        pass
    await process.wait()
    text = kept.decode(errors="replace")
    if why:
        return Done(Exit.INCONCLUSIVE, f"{text}\nThe command was ended: {why}.".strip())
    return Done(process.returncode or 0, text)


def _end(process: Process) -> None:
    """End a process with all that it has started."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)


def _memory(group: int) -> int:
    """The bytes that the processes of a group take; 0 where the system does not say."""
    total = 0
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError, IndexError):
            if int((folder / "stat").read_text().rpartition(")")[2].split()[2]) == group:
                total += int((folder / "statm").read_text().split()[1]) * PAGE
    return total
