"""Search throughput on model-written drafts, optionally relative to another installation. See benchmarks/README.md."""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
from pathlib import Path
from statistics import geometric_mean

from measuring import QUORATE, USERS, LargeSearch, Run, command

COLUMNS = ["distinct states", "stored states", "bytes per stored state", "seconds", "stored states per second"]
RATIO_COLUMNS = ["search time ÷ other", "CPU time ÷ other"]


def measure(search: LargeSearch, programs: list[Path], repeat: int) -> list[list[Run]]:
    """Return each program's runs. The programs run alternately, after one round that fills their separate caches."""
    arguments = [*search.arguments, "--threads", "1"]
    runs: list[list[Run]] = [[] for _ in programs]
    with tempfile.TemporaryDirectory() as folder:
        for _ in range(repeat + 1):
            for index, program in enumerate(programs):
                cache = Path(folder, str(index))
                runs[index].append(command(*arguments, cache=cache, every_state=False, program=program))
    counts = {run.report["states"]["distinct"] for series in runs for run in series}
    if len(counts) != 1:
        sys.exit(f"the state counts of {search.name} differ: {sorted(counts)}")
    return [series[1:] for series in runs]


def figures(runs: list[Run]) -> list[str]:
    """Return the cells of `COLUMNS` for the fastest search."""
    best = min(runs, key=lambda run: run.search)
    stored = best.report["symmetry"]["kept"]
    return [
        f"{best.report['states']['distinct']:,}",
        f"{stored:,}",
        f"{best.report['memory_bytes'] / stored:.0f}",
        f"{best.search:.2f}",
        f"{round(stored / best.search, -3):,.0f}",
    ]


def ratios(ours: list[Run], theirs: list[Run]) -> list[float]:
    """Return the values of `RATIO_COLUMNS`, each a ratio of minimum times."""
    return [
        min(run.search for run in ours) / min(run.search for run in theirs),
        min(run.processor for run in ours) / min(run.processor for run in theirs),
    ]


def print_row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_table(programs: list[Path], repeat: int) -> None:
    """Print a Markdown table, each row as it is measured."""
    compares = len(programs) > 1
    columns = COLUMNS + RATIO_COLUMNS if compares else COLUMNS
    print_row("model", *columns)
    print("|---|" + "---:|" * len(columns), flush=True)
    all_ratios = []
    for search in USERS.values():
        runs = measure(search, programs, repeat)
        row_ratios = ratios(*runs) if compares else []
        all_ratios.append(row_ratios)
        print_row(f"`{search.name}`", *figures(runs[0]), *(f"{ratio:.2f}" for ratio in row_ratios))
    if compares:
        means = [geometric_mean(column) for column in zip(*all_ratios, strict=True)]
        print_row("geometric mean", *[""] * len(COLUMNS), *(f"{mean:.2f}" for mean in means))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", nargs="?", help="the `quorate` command of another installation")
    parser.add_argument("--repeat", type=int, default=2, help="timed runs of each search (default: %(default)s)")
    options = parser.parse_args()
    if options.repeat < 1:
        parser.error("--repeat must be positive")
    programs = [QUORATE]
    if options.other is not None:
        other = shutil.which(options.other)
        if other is None:
            parser.error(f"{options.other} is not a command")
        programs.append(Path(other).absolute())
    print_table(programs, options.repeat)


if __name__ == "__main__":
    main()
