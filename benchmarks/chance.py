"""Measures `quorate chance` on a large model: `python benchmarks/chance.py`.

Rumor mongering among eight nodes with k = 3 has about 400,000 states and 13 M transitions. The time includes the
search, and compilation if the model is not cached.
"""

from __future__ import annotations

import resource
import time

from quorate import how_likely
from quorate_models.rumour import RumourMongering

NODES, K = 8, 3


def main() -> None:
    """Print a line for each schedule."""
    model = RumourMongering(nodes=NODES, k=K)
    for schedule in ("uniform", "free"):
        began, used = time.perf_counter(), time.process_time()
        odds = how_likely(model, schedule=schedule)
        seconds, processor = time.perf_counter() - began, time.process_time() - used
        [answer] = odds.answers
        error = answer.greatest.high - answer.least.low
        size = f"{odds.states:,} states, {odds.steps:,} steps"
        times = f"{seconds:.1f} s, {processor:.1f} s of them computing"
        print(f"{schedule:8} {size}: {times}; left out with {answer.least.low:.8f}, bounds {error:.1g} apart")
    print(f"peak memory {resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1e6:.1f} GB")


if __name__ == "__main__":
    main()
