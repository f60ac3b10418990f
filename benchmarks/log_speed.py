"""Compare the speed of `quorate check-log` with another installation, on single logs without overlapping steps.

Usage: python benchmarks/log_speed.py OTHER_QUORATE [LINES]
"""

from __future__ import annotations

import json
import sys
import tempfile
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

from measuring import QUORATE, processor_seconds

ROUNDS = 5
ADAPTER = """\
from quorate import Adapter, Model, Node, Option, action, require


class Lock(Model):
    Worker = Node(3)
    holder = Option(Worker, init=None)

    @action(w=Worker)
    def acquire(self, w):
        require(self.holder is None)
        self.holder = w

    @action(w=Worker)
    def release(self, w):
        require(self.holder == w)
        self.holder = None


class Log(Adapter):
    model = Lock

    def observe(self, line):
        name, worker = line.split()[-2:] if isinstance(line, str) else (line["msg"], line["worker"])
        return {"action": name, "arguments": {"w": worker}}
"""
LAYOUTS: dict[str, Callable[[datetime, str, str], str]] = {
    "JSON Lines with timestamps": lambda at, name, w: json.dumps({"time": at.isoformat(), "msg": name, "worker": w}),
    "JSON Lines without timestamps": lambda _, name, w: json.dumps({"msg": name, "worker": w}),
    "text with timestamps": lambda at, name, w: f"{at:%Y-%m-%d %H:%M:%S,%f} INFO {name} {w}",
    "syslog text": lambda at, name, w: f"{at:%b %d %H:%M:%S} host locks: {name} {w}",
    "text without timestamps": lambda _, name, w: f"{name} {w}",
}


def main(other: str, lines: int) -> None:
    start = datetime(2026, 1, 1, tzinfo=UTC)
    steps = [
        (start + timedelta(milliseconds=n), ("acquire", "release")[n % 2], "abc"[n // 2 % 3]) for n in range(lines)
    ]
    with tempfile.TemporaryDirectory() as folder:
        adapter, log = Path(folder, "lock.py"), Path(folder, "run.log")
        adapter.write_text(ADAPTER)
        for name, layout in LAYOUTS.items():
            log.write_text("".join(layout(*step) + "\n" for step in steps))
            # Alternate the two programs, so that a change in the machine's load affects both.
            rounds = [
                [processor_seconds(program, "check-log", adapter, log, "-q")[0] for program in (other, QUORATE)]
                for _ in range(ROUNDS)
            ]
            theirs, ours = map(min, zip(*rounds, strict=True))
            print(f"{name}: {ours:.2f} s against {theirs:.2f} s, {theirs / ours:.2f} times as fast")


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 100_000)
