"""A command in a process of its own, within limits of time and memory. What a model prints cannot disturb the server,
and what it does to its process neither."""

from __future__ import annotations

import asyncio
import os
import sys
from asyncio.subprocess import DEVNULL, PIPE, STDOUT
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit
from quorate.host.processes import ProcessTree

LOOK = 0.1
"""How often the memory is looked at, in seconds."""
MOST_BYTES = 200_000
"""The most of its output that is kept. The rest is read, and dropped."""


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
    environment = {**os.environ, "NO_COLOR": "1", "COLUMNS": "100", "PYTHONIOENCODING": "utf-8"}
    process = await asyncio.create_subprocess_exec(
        *program, cwd=folder, env=environment, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT, start_new_session=True
    )
    assert process.stdout is not None
    tree, kept, why = ProcessTree(process.pid), bytearray(), ""

    async def watch() -> None:
        nonlocal why
        while tree.memory() <= limits.memory:
            await asyncio.sleep(LOOK)
        why = f"it took more than {limits.memory // 1_000_000} MB of memory"
        tree.kill()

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
        tree.kill()
    # its end is only told once all is read that it has written
    while await process.stdout.read(MOST_BYTES):
        pass
    await process.wait()
    text = kept.decode("utf-8", errors="replace").replace("\r\n", "\n")
    if why:
        return Done(Exit.INCONCLUSIVE, f"{text}\nThe command was ended: {why}.".strip())
    return Done(process.returncode or 0, text)
