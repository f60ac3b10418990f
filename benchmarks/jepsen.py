"""Checks Jepsen's etcd histories for linearizability: `python benchmarks/jepsen.py PORCUPINE_CHECKOUT`.

The histories and their verdicts are read from a checkout of https://github.com/anishathalye/porcupine. This file is
also the adapter: `quorate check-log benchmarks/jepsen.py HISTORY` checks one history.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import re
import sys
import time
from pathlib import Path
from typing import Any

from quorate import Adapter, Bool, Int, Model, Var, action, require

Value = Int(0, 4)
LINE = re.compile(r"jepsen\.util\s+-\s+(\d+)\s+:(invoke|ok|fail|info)\s+:(read|write|cas)\s+(.*)")
KNOWN_VERDICT = re.compile(r"checkJepsen\(t, (\d+), (true|false)\)")


class Register(Model):
    """A register with compare-and-swap. The result of an operation is its last argument."""

    value = Var(Value | None, init=None)

    @action(v=Value | None)
    def read(self, v):
        require(self.value == v)

    @action(v=Value)
    def write(self, v):
        self.value = v

    @action(old=Value, new=Value, ok=Bool())
    def cas(self, old, new, ok):
        require(ok == (self.value == old))
        if ok:
            self.value = new


class JepsenLog(Adapter):
    """Jepsen's log. An operation that times out (`:info`) never ends, so it may or may not take effect."""

    model = Register

    def observe(self, line: str) -> dict[str, Any] | None:
        match = LINE.search(line)
        if match is None or match[2] == "info":
            return None
        process, kind, operation, rest = match.groups()
        numbers = [int(number) for number in re.findall(r"\d+", rest)]
        if kind == "invoke":
            names = {"read": [], "write": ["v"], "cas": ["old", "new"]}[operation]
            return {"begins": process, "action": operation, "arguments": dict(zip(names, numbers, strict=True))}
        if operation == "cas":
            return {"ends": process, "arguments": {"ok": kind == "ok"}}
        if operation == "read" and kind == "ok":
            return {"ends": process, "arguments": {"v": numbers[0] if numbers else None}}
        return {"ends": process}


def main() -> int:
    """Run `check-log` on each history in this process, and return 1 if a verdict differs from the known one."""
    from quorate_reports.cli.app import run

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("porcupine", type=Path, help="the path of a Porcupine checkout")
    checkout = parser.parse_args().porcupine
    tests = checkout / "porcupine_test.go"
    verdicts = KNOWN_VERDICT.findall(tests.read_text(encoding="utf-8")) if tests.is_file() else []
    if not verdicts:
        parser.error(f"{tests} is missing or lists no Jepsen history")
    seconds, wrong = dict[str, float](), 0
    for number, is_linearizable in verdicts:
        history = checkout / "test_data" / "jepsen" / f"etcd_{int(number):03}.log"
        began = time.process_time()
        with contextlib.redirect_stdout(io.StringIO()):
            code = run(["check-log", __file__, str(history), "--quiet"])
        seconds[history.name] = time.process_time() - began
        expected = 0 if is_linearizable == "true" else 12
        if code != expected:
            wrong += 1
            print(f"{history.name}: exit code {code}, expected {expected}")
    slowest = max(seconds, key=seconds.__getitem__)
    print(f"{len(verdicts) - wrong} of {len(verdicts)} known verdicts in {sum(seconds.values()):.1f} CPU seconds")
    print(f"slowest: {slowest}, {seconds[slowest]:.1f} s")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
