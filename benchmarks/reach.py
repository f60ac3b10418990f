"""Prints the table of reach: stored states and CPU time with and without `--reduce`, on one thread.

    python benchmarks/reach.py [--max-time TIME] [--max-memory SIZE]

The limits apply to the unreduced searches. Each run starts with an empty cache, so its time includes compilation and
the analysis. A reduced check stores the states of one search at a time; the table shows their sum. The last line is a
liveness check under symmetry reduction.
"""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

from measuring import RAFT_SAFETY, LargeSearch, command

RAFT_5 = {"servers": 5, "values": 1, "max_log": 2, "max_term": 3, "in_flight": 0, "crashes": 0}
CHECKS = {
    "`raft`, 5 servers: election safety and log matching": LargeSearch(
        "raft", RAFT_5, ("election_safety", "log_matching")
    ),
    "`raft`, 5 servers: all five properties": LargeSearch("raft", RAFT_5, (*RAFT_SAFETY, "leader_append_only")),
    "`paxos`, 7 acceptors, 3 ballots: agreement": LargeSearch("paxos", {"acceptors": 7, "ballots": 3}, ("agreement",)),
}
LIVENESS = LargeSearch("anti-entropy", {"nodes": 7})


def measure(search: LargeSearch, *options: str) -> list[str]:
    """Run one check, and return the table cells for its stored states and its CPU seconds."""
    with tempfile.TemporaryDirectory() as cache:
        run = command(*search.arguments, "--threads", "1", *options, cache=Path(cache), every_state=False)
    stored, seconds = f"{run.report['symmetry']['kept']:,}", f"{run.processor:.1f}"
    if run.report["verdict"] == "inconclusive":
        return [f"over {stored}", f"stopped at {seconds}"]
    return [stored, seconds]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--max-time", default="60s", metavar="TIME", help="default: %(default)s")
    parser.add_argument("--max-memory", default="4GB", metavar="SIZE", help="default: %(default)s")
    limits = parser.parse_args()
    print("| check | stored states | CPU seconds | stored states with `--reduce` | CPU seconds with `--reduce` |")
    print("|---|---:|---:|---:|---:|")
    for title, search in CHECKS.items():
        unreduced = measure(search, "--max-time", limits.max_time, "--max-memory", limits.max_memory)
        print(f"| {' | '.join([title, *unreduced, *measure(search, '--reduce')])} |", flush=True)
    with tempfile.TemporaryDirectory() as cache:
        run = command(*LIVENESS.arguments, "--threads", "1", cache=Path(cache), every_state=False)
    states, stored = run.report["states"]["distinct"], run.report["symmetry"]["kept"]
    print(f"\n`anti-entropy`, 7 nodes: {stored:,} of {states:,} states stored, {run.processor:.1f} CPU seconds")


if __name__ == "__main__":
    main()
