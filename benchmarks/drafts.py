"""Compares the covering search of two installations, on protocols that it was not tuned for.

    python benchmarks/drafts.py OTHER_QUORATE [NAME...]

The models and their sizes are in `drafts/sizes.toml`. Those in `drafts/` are model-written, from the manual of 1.6.0.
Times are the CPU seconds of a whole `quorate check` with one thread. A search that reaches the limit counts as if it
had finished then.
"""

from __future__ import annotations

import statistics
import sys
import tempfile
import tomllib
from pathlib import Path

from measuring import HERE, QUORATE, Run, command

from quorate.data.errors import Exit

MAX_SECONDS = 40
WARM_UP = "tests/corpus/full/multi_paxos.py", {"fixed": True}


def search(program: Path, path: str, parameters: dict[str, int], cache: Path) -> Run:
    values = (word for name, value in parameters.items() for word in ("-p", f"{name}={value}"))
    options = ["--strategy", "cover", "--threads", "1", "--no-z3", "--max-time", str(MAX_SECONDS), "--quiet"]
    return command(str(HERE.parent / path), *values, *options, cache=cache, every_state=False, program=program)


def describe(run: Run) -> str:
    prefix = "" if run.report["exit_code"] == Exit.HOLDS else ">"
    return f"{prefix}{run.report['covering']['stored']:,} | {prefix}{run.processor:.1f}"


def main(other: Path, names: list[str]) -> None:
    sizes = tomllib.loads((HERE / "drafts/sizes.toml").read_text(encoding="utf-8"))
    print("| model | states before | seconds | states now | seconds | ratio |\n|---|--:|--:|--:|--:|--:|")
    ratios = []
    with tempfile.TemporaryDirectory() as cache:
        # Each installation optimizes its engine once.
        for program in (other, QUORATE):
            search(program, *WARM_UP, Path(cache))
        for path, parameters in sizes.items():
            if not names or Path(path).stem in names:
                before, now = (search(program, path, parameters, Path(cache)) for program in (other, QUORATE))
                ratios.append(now.processor / before.processor)
                print(f"| `{Path(path).stem}` | {describe(before)} | {describe(now)} | {ratios[-1]:.2f} |", flush=True)
    print(f"\nGeometric mean: {statistics.geometric_mean(ratios):.2f}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
