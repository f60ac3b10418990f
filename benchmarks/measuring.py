"""Shared benchmark helpers: subprocess measurement and the definitions of the large searches."""

from __future__ import annotations

import json
import os
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.data.errors import Exit

HERE = Path(__file__).parent
QUORATE = Path(sys.executable).parent / "quorate"
RAFT_SAFETY = ("election_safety", "log_matching", "leader_completeness", "state_machine_safety")


@dataclass(frozen=True)
class LargeSearch:
    """A shipped model or a model's file, with parameters, properties and a depth limit. By default, all state and step
    invariants are checked."""

    model: str
    parameters: Mapping[str, int]
    only: tuple[str, ...] = ()
    depth: int | None = None

    @property
    def name(self) -> str:
        """The model's name in a table."""
        return Path(self.model).stem

    @property
    def arguments(self) -> list[str]:
        """Return the arguments for `quorate check`."""
        values = (part for name, value in self.parameters.items() for part in ("-p", f"{name}={value}"))
        properties = (part for name in self.only for part in ("--only", name))
        limit = [] if self.depth is None else ["--max-depth", str(self.depth)]
        return [self.model, *values, *properties, *limit, "--no-z3"]


BY_HAND = {
    "two_phase_commit": LargeSearch("two-phase-commit", {"resource_managers": 9}, ("consistent",)),
    "paxos": LargeSearch("paxos", {"ballots": 4}, ("agreement",)),
    "raft": LargeSearch("raft", {"values": 1}, RAFT_SAFETY),
    "raft_tla": LargeSearch("raft-tla", {"max_messages": 2}, RAFT_SAFETY),
}
"""The searches that the programs in `by_hand/` also implement, keyed by file name."""

CORPUS = HERE.parent / "tests" / "corpus" / "repaired"
USERS = {
    path.stem: LargeSearch(str(path), {"fixed": True, **parameters}, depth=depth)
    for path, parameters, depth in [
        (CORPUS / "b01_caspaxos.py", {"MaxBallot": 5}, 16),
        (CORPUS / "c05_bracha.py", {}, 17),
        (CORPUS / "c06_raft_figure2.py", {}, 16),
        (HERE / "users" / "lost_incarnation.py", {"members": 3}, 19),
        (HERE / "users" / "stale_promise.py", {"ballots": 4}, 19),
        (HERE / "users" / "view_change_gap.py", {"max_view": 3, "max_ops": 2}, 22),
    ]
}
"""Searches of model-written drafts, keyed by file name. Unlike `--max-states`, a depth limit gives the same distinct
states with and without symmetry reduction."""


@dataclass(frozen=True)
class Run:
    """One run of the command: wall-clock and CPU seconds, peak memory in bytes, and the JSON report."""

    wall: float
    processor: float
    peak: int
    report: dict[str, Any]

    @property
    def search(self) -> float:
        """The wall-clock seconds of the search itself, without start-up and compilation."""
        return float(self.report["seconds"]["explore"])


def environment(cache: Path) -> dict[str, str]:
    """Return an environment with a private cache and with bytecode caching enabled, as in a normal installation."""
    return {**os.environ, "XDG_CACHE_HOME": str(cache), "PYTHONDONTWRITEBYTECODE": ""}


def command(
    *arguments: str, cache: Path, every_state: bool = True, program: Path = QUORATE, allow: tuple[Exit, ...] = ()
) -> Run:
    """Run and measure `quorate check` in a subprocess, by the exact search unless the arguments name a strategy.

    `every_state` disables symmetry reduction, for comparison with tools that lack it. `allow` lists the error codes
    that do not end the benchmark.
    """
    options = [*(["--no-symmetry"] if every_state else []), "--format", "json"]
    if "--strategy" not in arguments:
        options += ["--strategy", "exact"]
    with tempfile.TemporaryFile() as output:
        began = time.perf_counter()
        process = subprocess.Popen([program, "check", *arguments, *options], stdout=output, env=environment(cache))
        _, status, usage = os.wait4(process.pid, 0)
        wall = time.perf_counter() - began
        code = os.waitstatus_to_exitcode(status)
        if code not in (Exit.HOLDS, Exit.INCONCLUSIVE, *allow):
            sys.exit(f"{program} check {' '.join(arguments)} failed with exit code {code}")
        output.seek(0)
        report = json.load(output)
    return Run(wall, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024, report)


def processor_seconds(*arguments: str | Path, timeout: float | None = None) -> tuple[float, str]:
    """Return a program's CPU time and output. Raises TimeoutExpired after `timeout` seconds."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output = subprocess.run(arguments, check=True, capture_output=True, text=True, timeout=timeout).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, output


def again[T](measure: Callable[[], T]) -> T:
    """Measure twice and return the second result. The first run warms up memory, which a virtual machine can take up to
    a second to obtain from its host."""
    measure()
    return measure()
