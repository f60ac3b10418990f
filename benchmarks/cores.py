"""Measures the speedup from a second core, and the upper bound for more cores. See benchmarks/README.md."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from functools import cache

from measuring import BY_HAND, LargeSearch
from rich.console import Console
from rich.table import Table

from quorate.codegen.kernel import build_kernel
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model
from quorate.search.batches import Batches, SuccessorBatch
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

TURNS = 9
SEARCHES = (
    BY_HAND["two_phase_commit"],
    LargeSearch("two-phase-commit", {"resource_managers": 9}),
    BY_HAND["paxos"],
    LargeSearch("paxos", {"ballots": 4}),
    LargeSearch("raft", {"values": 1}),
    BY_HAND["raft_tla"],
    LargeSearch("multi-paxos-smr", {}),
)


@cache
def prepared(number: int) -> Callable[[int], BreadthFirstSearch]:
    """Compile optimized code, and return a function that creates an unreduced search for a given thread count."""
    one = SEARCHES[number]
    model = find_model(one.model)(**one.parameters)
    asked = [
        prop for prop in model._meta.model_properties() if not prop.is_temporal and prop.name in (one.only or prop.name)
    ]
    build = ModelBuild(model)
    kernel = build_kernel(build.system(asked), build.cache_dir, quick=False)
    initial = [kernel.codec.encode(state) for state in model.initial_states()]
    return lambda threads: BreadthFirstSearch(
        kernel, initial, [0] * len(model._meta.constraints()), SearchOptions(Limits(), threads=threads)
    )


def searched(number: int, threads: int) -> tuple[float, float, float]:
    """Return a search's wall-clock seconds, its serial fraction (time spent neither expanding states nor growing the
    index), and the average number of busy cores."""
    search, shared = prepared(number)(threads), [0.0]
    batches, grow = search.expander.expand_level, search.store.grow

    def timed(first: int, end: int) -> Batches:
        coming: Iterator[SuccessorBatch] = batches(first, end)
        while True:
            shared[0] -= time.perf_counter()
            batch = next(coming, None)
            shared[0] += time.perf_counter()
            if batch is None:
                return
            yield batch

    def grown(threads: int = 1) -> None:
        shared[0] -= time.perf_counter()
        grow(threads)
        shared[0] += time.perf_counter()

    search.expander.expand_level, search.store.grow = timed, grown  # type: ignore[method-assign]
    began, computed = time.perf_counter(), time.process_time()
    search.run()
    seconds, computed = time.perf_counter() - began, time.process_time() - computed
    search.close()
    return seconds, 1 - shared[0] / seconds, computed / seconds


def row(number: int, pool: ProcessPoolExecutor) -> list[str]:
    """Time one thread, two threads, and two concurrent single-threaded searches, which show the machine's limit. Each
    figure is the best of several rounds."""
    found = defaultdict[str, list[tuple[float, float, float]]](list)
    for _ in range(TURNS):
        found["one"].append(searched(number, 1))
        found["two"].append(searched(number, 2))
        found["both"].append(max(pool.map(searched, [number] * 2, [1] * 2)))
    (one, serial, _), (two, _, busy), (both, _, _) = map(min, found.values())
    gains = [f"{times:.2f}" for times in (one / two, 2 * one / both, busy)]
    gains += [f"{serial:.0%}", f"{1 / max(serial, 1 / 16):.1f}"]
    asked = ("all", "one", "two", "three", "four")[len(SEARCHES[number].only)]
    return [SEARCHES[number].model, asked, f"{one:.2f}", f"{two:.2f}", *gains]


def main() -> None:
    """Print a line for each search."""
    gains = "speedup", "machine speedup", "busy cores", "serial share", "upper bound, 16 cores"
    table = Table("model", "properties", "one thread, s", "two, s", *gains, box=None)
    with ProcessPoolExecutor(2) as pool:
        # Start the worker processes before any thread exists.
        list(pool.map(time.sleep, [0.1] * 2))
        for number in range(len(SEARCHES)):
            table.add_row(*row(number, pool))
    Console(width=150).print(table)


if __name__ == "__main__":
    main()
