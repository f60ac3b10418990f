"""Times the commands and their Python functions beside another installation, on a small and a large input.

    python benchmarks/commands.py OTHER_VENV/bin/quorate [COMMAND...]

Each call runs twice: first with a cache that has seen only the earlier calls, and then again. Times are CPU seconds.
The servers `explore` and `mcp`, and the commands that only print text, are not timed.
"""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from log_speed import ADAPTER
from measuring import HERE, QUORATE, environment

MODELS = {
    "mongodb.py": HERE / "drafts/mongodb.py",
    "view_change_gap.py": HERE / "users/view_change_gap.py",
}
LOG_LINES = {"short.log": 100, "long.log": 100_000}
IMPORTS = """\
import quorate as q
from quorate.language.loading.finder import find_model
def model(spec, **parameters): return find_model(spec)(**parameters)
"""
CALLS = [
    ("new --like cassandra copy", None),
    ("check jobs.py", "q.check(model('jobs.py'))"),
    ("check mongodb.py -p max_term=4", "q.check(model('mongodb.py', max_term=4))"),
    ("check view_change_gap.py", "q.check(model('view_change_gap.py'))"),
    ("check scuttlebutt", "q.check(model('scuttlebutt'))"),
    ("show quorate-out/jobs/charged_once.trace.json", None),
    ("show -o report.html", None),
    ("prove jobs.py", "q.prove(model('jobs.py'), generalize=True)"),
    ("prove fast-paxos", "q.prove(model('fast-paxos'), generalize=True)"),
    ("test dynamo", "q.run_suite('dynamo')"),
    ("test cassandra", "q.run_suite('cassandra')"),
    ("simulate jobs.py --seed 1", "q.simulate(model('jobs.py'), seed=1)"),
    ("simulate mongodb.py --seed 1 --walks 20000", "q.simulate(model('mongodb.py'), seed=1, walks=20000)"),
    ("diff dynamo dynamo", "q.compare(model('dynamo'), model('dynamo'))"),
    ("diff raft-election raft-election", "q.compare(model('raft-election'), model('raft-election'))"),
    ("mutate two-phase-commit", None),
    ("check-log lock.py short.log", "import lock; q.check_log(lock.Log, 'short.log')"),
    ("check-log lock.py long.log", "import lock; q.check_log(lock.Log, 'long.log')"),
    ("chance rumour-mongering", "q.how_likely(model('rumour-mongering'))"),
    ("chance rumour-mongering -p nodes=7", "q.how_likely(model('rumour-mongering', nodes=7))"),
    ("mend jobs.py", "q.mend(model('jobs.py'))"),
    ("receipt two-phase-commit", None),
]
"""Each command line, with the same call in Python if there is one."""


def prepare(folder: Path, program: Path) -> None:
    folder.mkdir()
    subprocess.run([program, "new", "jobs.py"], cwd=folder, stdout=subprocess.DEVNULL, check=True)
    for name, path in MODELS.items():
        shutil.copy(path, folder / name)
    (folder / "lock.py").write_text(ADAPTER, encoding="utf-8")
    for name, count in LOG_LINES.items():
        (folder / name).write_text("acquire w1\nrelease w1\n" * (count // 2), encoding="utf-8")


def measure(arguments: list[str | Path], folder: Path, cache: str) -> tuple[float, int]:
    """Return the CPU seconds and the exit code of a call."""
    shutil.rmtree(folder / "copy", ignore_errors=True)
    quiet = subprocess.DEVNULL
    process = subprocess.Popen(arguments, cwd=folder, env=environment(folder / cache), stdout=quiet, stderr=quiet)
    _, status, usage = os.wait4(process.pid, 0)
    return usage.ru_utime + usage.ru_stime, os.waitstatus_to_exitcode(status)


def print_row(label: str, calls: dict[Path, list[str | Path]], cache: str) -> None:
    """Time the call of each folder twice, alternating between the installations."""
    cells, codes = [], []
    for _ in range(2):
        (ours, our_code), (theirs, their_code) = (measure(call, folder, cache) for folder, call in calls.items())
        cells.append(f"{ours:.1f} | {theirs:.1f} | {ours / theirs:.2f}")
        codes = [our_code, their_code]
    print(f"| {label} | {' | '.join(cells)} | {', '.join(map(str, dict.fromkeys(codes)))} |", flush=True)


def main(other: Path, names: list[str]) -> None:
    print("| call | first | other | ratio | again | other | ratio | exit codes |\n|---|--:|--:|--:|--:|--:|--:|---|")
    with tempfile.TemporaryDirectory() as root:
        programs = {Path(root, "this"): QUORATE, Path(root, "other"): other}
        for folder, program in programs.items():
            prepare(folder, program)
        for line, code in CALLS:
            words = shlex.split(line)
            if names and words[0] not in names:
                continue
            print_row(f"`{line}`", {folder: [program, *words] for folder, program in programs.items()}, "cache")
            if code is not None:
                pythons = {folder: program.with_name("python") for folder, program in programs.items()}
                calls = {folder: [python, "-c", IMPORTS + code] for folder, python in pythons.items()}
                print_row("the same in Python", calls, "python-cache")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
