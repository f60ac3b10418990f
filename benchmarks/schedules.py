"""Compares the speed of schedule exploration with an earlier commit: `python benchmarks/schedules.py COMMIT`.

The programs use no threads. Each runs in a separate process, alternating between the old and new code. The result is
the ratio of the shortest CPU times, which other load disturbs least; above 1, the new code is faster.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tarfile
import tempfile
from io import BytesIO
from pathlib import Path

from rich.console import Console
from rich.table import Table

ROUNDS = 4
BEGINNING = """
import asyncio, time
import pytest  # as in a test, there are many modules
from quorate import Adapter, Bool, Model, action, pause, schedules, step

class Door(Model):
    is_open = Bool(init=False)

    @action()
    def open(self):
        self.is_open = True

class House(Adapter):
    model = Door

@schedules(House)
async def test():
    step("open")
    await program()

"""
END = """
times = []
for _ in range(4):
    began = time.process_time()
    test()
    times.append(time.process_time() - began)
print(min(times))
"""
PROGRAMS = {
    "a queue and its workers": """
async def program():
    queue = asyncio.Queue(2)

    async def work():
        for _ in range(20):
            await queue.get()
            await pause("the work")

    async def ask():
        for number in range(20):
            await queue.put(number)

    await asyncio.gather(work(), work(), ask(), ask())
""",
    "a server and its clients": """
async def program():
    async def answer(reader, writer):
        while line := await reader.readline():
            writer.write(line)
        writer.close()

    async def ask(port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        for _ in range(10):
            writer.write(b"hello\\n")
            await reader.readline()
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 8000):
        await asyncio.gather(ask(8000), ask(8000))
""",
}


def seconds(checker: Path, program: str) -> float:
    """Return the shortest CPU time of a test of 300 runs with the checker in the given folder."""
    environment = {**os.environ, "PYTHONPATH": str(checker)}
    command = [sys.executable, "-c", BEGINNING + program + END]
    return float(subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout)


def main() -> None:
    """Print the table."""
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    repository, table = Path(__file__).parents[1], Table("program", "times as fast as before")
    with tempfile.TemporaryDirectory() as folder:
        old = subprocess.run(
            ["git", "archive", sys.argv[1], "checker"], cwd=repository, capture_output=True, check=True
        )
        with tarfile.open(fileobj=BytesIO(old.stdout)) as files:
            files.extractall(folder, filter="data")
        for name, program in PROGRAMS.items():
            checkers = Path(folder) / "checker", repository / "checker"
            pairs = [[seconds(checker, program) for checker in checkers] for _ in range(ROUNDS)]
            before, after = map(min, zip(*pairs, strict=True))
            table.add_row(name, f"{before / after:.2f}")
    Console().print(table)


if __name__ == "__main__":
    main()
