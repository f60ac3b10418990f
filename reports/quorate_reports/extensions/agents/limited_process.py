"""Execution of a command in a time- and memory-limited subprocess, where a model cannot disturb the MCP server."""

import asyncio
import contextlib
import os
import signal
import sys
from asyncio.subprocess import DEVNULL, PIPE, STDOUT
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

from quorate.data.errors import Exit
from quorate.host.processes import ProcessTree

MEMORY_POLL_SECONDS = 0.1
DRAIN_SECONDS = 2
MAX_OUTPUT_BYTES = 200_000
"""Further output is read and discarded."""

_running: set[ProcessTree] = set()


@dataclass(frozen=True)
class ToolLimits:
    """The limits of one command: wall-clock `seconds`, and `memory` in bytes summed over all its processes.

    The default time leaves a margin for answering within 45 s. Common MCP clients abandon a call after 60 s.
    """

    seconds: float = 40.0
    memory: int = 4_000_000_000


@dataclass(frozen=True)
class CommandOutcome:
    """The exit code of a finished command, and its combined standard output and error."""

    code: int
    output: str


def kill_commands_on_termination() -> None:
    """Make SIGTERM kill the running commands too. Each has its own session, so the signal does not reach them."""

    def terminate(number: int, _: FrameType | None) -> None:
        for tree in _running:
            tree.kill()
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    signal.signal(signal.SIGTERM, terminate)


async def run_limited(arguments: Sequence[str], folder: Path, limits: ToolLimits) -> CommandOutcome:
    """Run `quorate ARGUMENTS` in `folder`. However the command ends, its whole process tree is killed."""
    # -P keeps `folder`, which may contain a `random.py`, off the import path.
    program = [sys.executable, "-P", "-m", "quorate", *arguments]
    environment = {**os.environ, "NO_COLOR": "1", "COLUMNS": "100", "PYTHONIOENCODING": "utf-8"}
    process = await asyncio.create_subprocess_exec(
        *program, cwd=folder, env=environment, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT, start_new_session=True
    )
    assert process.stdout is not None
    tree, output, kill_reason = ProcessTree(process.pid), bytearray(), ""
    _running.add(tree)

    async def watch_memory() -> None:
        nonlocal kill_reason
        while tree.resident_bytes() <= limits.memory:
            await asyncio.sleep(MEMORY_POLL_SECONDS)
        kill_reason = f"it used more than {limits.memory // 1_000_000} MB of memory"
        tree.kill()

    watchdog = asyncio.create_task(watch_memory())
    try:
        async with asyncio.timeout(limits.seconds):
            while chunk := await process.stdout.read(MAX_OUTPUT_BYTES):
                output += chunk[: max(0, MAX_OUTPUT_BYTES - len(output))]
            await process.wait()
    except TimeoutError:
        kill_reason = f"it took longer than {limits.seconds:g} s"
    finally:
        # This also runs when the agent cancels the request.
        watchdog.cancel()
        tree.kill()
        _running.remove(tree)
    # Drain the pipe, because asyncio reports the exit only after all output has been read.
    # A daemon that the model started can keep the pipe open.
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(DRAIN_SECONDS):
            while await process.stdout.read(MAX_OUTPUT_BYTES):
                pass
            await process.wait()
    text = output.decode("utf-8", errors="replace").replace("\r\n", "\n")
    if kill_reason:
        return CommandOutcome(Exit.INCONCLUSIVE, f"{text}\nThe command was killed: {kill_reason}.".strip())
    return CommandOutcome(process.returncode or 0, text)
