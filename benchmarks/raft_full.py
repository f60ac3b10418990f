"""The throughput of `raft-full`, and the effect of its bound on late messages. See benchmarks/README.md."""

from __future__ import annotations

import tempfile
from pathlib import Path

from measuring import Run, again, command

from quorate import Network, constraint
from quorate_models.raft_full import RaftFull

BOUNDS = [{"max_term": 1, "max_log": 1, "late": 1}, {"max_term": 2, "max_log": 1, "late": 1}]
LARGE = {"max_term": 2, "max_log": 2, "late": 1}


class AnyMessageIsLate(RaftFull):
    """As many messages can be in transit as in `raft-full`, but none has to be delivered at once."""

    network = Network(RaftFull.Request | RaftFull.Reply, duplicates=False, loss=True, capacity=RaftFull.late + 2)

    @constraint
    def few_in_transit(self):
        return len(self.network) <= self.late + 1


def search(model: str, bounds: dict[str, int], cache: Path) -> Run:
    """Search without reads on one thread, with symmetry reduction and compiled code cached."""
    values = [word for name, value in {"reads": 0, **bounds}.items() for word in ("-p", f"{name}={value}")]
    return again(lambda: command(model, *values, "--threads", "1", "--no-z3", cache=cache, every_state=False))


def describe(bounds: dict[str, int]) -> str:
    return ", ".join(f"`{name}={value}`" for name, value in bounds.items())


def print_throughput(cache: Path) -> None:
    print("| model | stored states | seconds | stored states per second |\n|---|---:|---:|---:|")
    for model in ("raft-full", "raft-full:Rules"):
        run = search(model, LARGE, cache)
        stored = run.report["symmetry"]["kept"]
        print(f"| `{model}` | {stored:,} | {run.search:.1f} | {round(stored / run.search, -3):,.0f} |", flush=True)


def print_effect_of_bound(cache: Path) -> None:
    print("| bounds | states | seconds | states without the bound | seconds |\n|---|---:|---:|---:|---:|")
    for bounds in BOUNDS:
        row = [describe(bounds)]
        for model in ("raft-full", f"{__file__}:AnyMessageIsLate"):
            run = search(model, bounds, cache)
            row += [f"{run.report['states']['distinct']:,}", f"{run.search:.2f}"]
        print(f"| {' | '.join(row)} |", flush=True)


def main() -> None:
    """Print two Markdown tables, each row as it is measured."""
    with tempfile.TemporaryDirectory() as cache:
        print_throughput(Path(cache))
        print()
        print_effect_of_bound(Path(cache))


if __name__ == "__main__":
    main()
