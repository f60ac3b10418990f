"""Measures invariant inference for any number of nodes: `python benchmarks/lemmas.py [NAME...]`.

Times are total CPU seconds, including the z3 worker processes.
"""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

from rich.console import Console
from rich.table import Table

from quorate import prove
from quorate.analyses.prove.defaults import free_parameters
from quorate.language.loading.finder import find_model

FILES = {
    path.stem: path for folder in ("duoai", "textbook") for path in sorted(Path(__file__).parent.glob(f"{folder}/*.py"))
}
SHIPPED = ("two-phase-commit", "lock-server", "raft-election", "dijkstra", "paxos")
ENDIVE = {
    "toy_consensus": 17, "lock_server_sync": 5, "lock_server_async": 30, "decentralized_lock": 33, "sharded_kv": 235,
    "sharded_kv_no_lost_keys": 12, "two_phase_commit": 65, "client_server": 33, "client_server_db": 4924,
    "consensus_wo_decide": 106, "consensus": 278, "two-phase-commit": 41,
}  # fmt: skip
"""Seconds that endive's repository reports, on its authors' machine with six workers, for fixed sizes."""


def main() -> None:
    """Measure, and print one table."""
    names = sys.argv[1:] or [*FILES, *SHIPPED]
    table = Table("protocol", "proved for any", "lemmas", "seconds", "endive")
    for name in names:
        model = find_model(str(FILES.get(name, name)))()
        began = _seconds()
        result = prove(model, lemmas=[], for_any=free_parameters(model, ()), lemma_time=120, generalize=False)
        proved = ", ".join(result.unbounded) if result and not result.tried else "-"
        table.add_row(name, proved, str(len(result.found)), f"{_seconds() - began:.1f}", str(ENDIVE.get(name, "-")))
    Console(width=120).print(table)


def _seconds() -> float:
    spent = os.times()
    return time.process_time() + spent.children_user + spent.children_system


if __name__ == "__main__":
    main()
