"""Measures a search's memory use and the overhead of condition coverage. See benchmarks/README.md."""

from __future__ import annotations

import tempfile
import time
from pathlib import Path
from unittest.mock import patch

from measuring import BY_HAND, command
from rich.console import Console
from rich.table import Table

from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.kernel import build_kernel
from quorate.compiler.compile import compile_model
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate_models.paxos import Paxos
from quorate_models.raft_tla import RaftTla
from quorate_models.two_phase_commit import TwoPhaseCommit

TURNS = 5


def memory(table: Table, cache: Path) -> None:
    """Measure peak memory, minus the peak of a command that exits immediately."""
    for search in BY_HAND.values():
        # The first run includes compilation.
        *_, run = (command(*search.arguments, "--threads", "1", cache=cache) for _ in range(2))
        more = run.peak - command(*search.arguments, "--max-states", "10", cache=cache).peak
        table.add_row(search.model, "bytes per state", f"{more / run.report['states']['distinct']:.1f}")


def observing(table: Table) -> None:
    """Measure the overhead of condition coverage by alternating searches with and without it."""
    cases = {
        "two-phase-commit, 8": TwoPhaseCommit(resource_managers=8),
        "paxos, 2 values, ballots 0..2": Paxos(ballots=3),
        "raft, 2 servers, 2 messages": RaftTla(servers=2, values=2, max_term=3, max_log=2, max_messages=2),
    }
    for name, model in cases.items():
        system = compile_model(model)
        kernels = [build_kernel(system, None, quick=False)]
        nothing = (CoveragePlan(0, ()),) * (len(system.actions) + len(system.properties))
        with patch("quorate.codegen.kernel_modules.plan_coverage", lambda _, plans=nothing: plans):
            kernels.append(build_kernel(system, None, quick=False))
        initial = [kernels[0].codec.encode(state) for state in model.initial_states()]
        seconds: list[list[float]] = [[], []]
        for turn in range(2 * TURNS):
            search = BreadthFirstSearch(
                kernels[turn % 2], initial, [0] * len(model._meta.constraints()), SearchOptions(Limits(), threads=1)
            )
            began = time.process_time()
            search.run()
            seconds[turn % 2].append(time.process_time() - began)
            search.close()
        share = min(seconds[0]) / min(seconds[1]) - 1
        table.add_row(name, "CPU time of condition coverage", f"{share:+.1%} of the search")


def main() -> None:
    """Print one table."""
    table = Table("what", "measure", "value", box=None)
    with tempfile.TemporaryDirectory() as cache:
        memory(table, Path(cache))
    observing(table)
    Console(width=150).print(table)


if __name__ == "__main__":
    main()
