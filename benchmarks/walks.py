"""Measures random walks in steps per CPU second on one thread, excluding compilation: `python walks.py`."""

from __future__ import annotations

import time

from quorate import layout_report, simulate
from quorate.language.loading.finder import find_model

MODELS = ("two-phase-commit", "paxos", "raft", "raft-membership", "multi-paxos-smr")
WALKS = 50_000


def main() -> None:
    """Print a row for each model."""
    print(f"{'model':<18} {'state words':>13} {'steps':>12} {'steps/s':>10}")
    for name in MODELS:
        model = find_model(name)(**({"values": 1} if name == "raft" else {}))
        # Run long enough to compile and cache optimized code.
        simulate(model, seed=1, walks=WALKS, threads=1)
        began = time.process_time()
        walks = simulate(model, seed=2, walks=WALKS, threads=1).walks
        assert walks is not None
        speed = walks.steps / (time.process_time() - began)
        print(f"{name:<18} {layout_report(model).words:>13} {walks.steps:>12,} {speed:>10,.0f}")


if __name__ == "__main__":
    main()
