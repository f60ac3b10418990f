"""The CPU time of `quorate test` in a copy of raft-full after typical edits, relative to another installation.

    python benchmarks/edit_loop.py OTHER_VENV/bin/quorate

The installations alternate on the same suite, each with one worker and its own cache. It needs Linux.
"""

from __future__ import annotations

import argparse
import math
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from measuring import QUORATE, environment

from quorate.data.errors import Exit

Edit = tuple[str, str]
HARMLESS: dict[str, Edit] = {
    "a comment": ("class Role(Enum):", "# A comment.\nclass Role(Enum):"),
    "edit of one optional feature": (
        "len(m.data) > self.commit_index[m.dst]",
        "len(m.data) >= self.commit_index[m.dst] + 1",
    ),
    "edit of the election code": (
        "self.voted_for[j] is None or self.voted_for[j] == candidate",
        "self.voted_for[j] == candidate or self.voted_for[j] is None",
    ),
}
BUGS: list[Edit] = [
    ("m.vote_granted and self.is_current(m, Role.CANDIDATE)", "m.vote_granted and self.role[m.dst] == Role.CANDIDATE"),
    ("self.role[j] == Role.LEADER or self.hears_leader[j]", "self.hears_leader[j]"),
    ("max(self.match_index[i][j], n)", "n"),
    ("if not self.has_entry(j, last_index, m.data[last_index - 1].term):", "if last_index > 0:"),
    (" and (self.membership == Membership.JOINT or self.has_committed_in_term(i))", ""),
    ("m.read_id == self.read_id[m.dst]", "self.read_id[m.dst] > 0"),
    ("        self.sync(m.src)\n", ""),
    ("        self.snapshot_config[j] = m.last_config\n", ""),
    ("        require(self.may_commit(i, n))\n", ""),
    (" and self.may_vote(j, m.src)", ""),
]
LARGE_SEARCH = [
    "check",
    "raft_full/rules.py:Rules",
    "-pmax_term=2",
    "-pmax_log=2",
    "-plate=1",
    "--threads=1",
    "--no-z3",
]
TEST = ["test", "--workers=1", "-q"]
POLL_SECONDS = 0.1


@dataclass(frozen=True)
class Installation:
    """A `quorate` command with its own copy of the protocol."""

    program: Path
    folder: Path

    def start(self, arguments: list[str]) -> subprocess.Popen[bytes]:
        variables = environment(self.folder.with_suffix(".cache")) | {"PYTHONUNBUFFERED": "1"}
        with self.folder.with_suffix(".out").open("w") as output:
            command = [self.program, *arguments]
            return subprocess.Popen(command, cwd=self.folder, env=variables, stdout=output, process_group=0)

    def run(self, arguments: list[str]) -> tuple[float, float]:
        """Return the CPU seconds and the peak megabytes of a command that must pass."""
        _, status, usage = os.wait4(self.start(arguments).pid, 0)
        if os.waitstatus_to_exitcode(status) != Exit.HOLDS:
            sys.exit(self.folder.with_suffix(".out").read_text())
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024

    def seconds_to_counterexample(self, limit: float = math.inf) -> float:
        """Return the CPU time until a counterexample is printed, or a little more than `limit`."""
        process = self.start(TEST)
        while True:
            time.sleep(POLL_SECONDS)
            fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
            seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
            if seconds > limit or "violated" in self.folder.with_suffix(".out").read_text():
                break
            if fields[0] == "Z":
                sys.exit(f"{self.program} missed a bug")
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        return seconds

    @contextmanager
    def edited(self, old: str, new: str) -> Iterator[None]:
        protocol = self.folder / "raft_full/protocol.py"
        original = protocol.read_text()
        assert original.count(old) == 1, old
        protocol.write_text(original.replace(old, new))
        yield
        protocol.write_text(original)


def copy_protocol(folder: Path, other: Path) -> tuple[Installation, Installation]:
    ours = Installation(QUORATE, folder / "ours")
    theirs = Installation(other, folder / "theirs")
    subprocess.run([QUORATE, "new", ours.folder, "--like", "raft-full"], check=True, stdout=subprocess.DEVNULL)
    # Version 1.1.0 reads neither the names of checks nor the current baseline.
    suite = ours.folder / "quorate.toml"
    suite.write_text(re.sub(r"(?m)^name = .*\n", "", suite.read_text()))
    shutil.copytree(ours.folder, theirs.folder, ignore=shutil.ignore_patterns("*.lock"))
    # It also lacks design choices and checkpoints, which none of the edits needs.
    (theirs.folder / suite.name).write_text(re.sub(r"(?s)design_choices = .*?\n\]\n", "", suite.read_text()))
    history = theirs.folder / "raft_full/history.py"
    history.write_text(re.sub(r"checkpoint\(.*", "pass", history.read_text().replace("checkpoint, ", "")))
    return ours, theirs


def compare(situation: str, ours: Installation, theirs: Installation, arguments: list[str]) -> None:
    old, old_peak = theirs.run(arguments)
    new, new_peak = ours.run(arguments)
    print(f"| {situation} | {new:.1f} | {old:.1f} | {new / old:.2f} | {new_peak / old_peak:.2f} |", flush=True)


def compare_bugs(ours: Installation, theirs: Installation, limit: float) -> None:
    new = []
    old = []
    for bug in BUGS:
        with ours.edited(*bug), theirs.edited(*bug):
            new.append(ours.seconds_to_counterexample())
            old.append(theirs.seconds_to_counterexample(limit))
    median = statistics.median(new)
    baseline = statistics.median(old)
    more, less = ("over ", "under ") if baseline > limit else ("", "")
    print(f"| first counterexample | {median:.1f} | {more}{baseline:.0f} | {less}{median / baseline:.2f} | |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other", type=Path)
    parser.add_argument("--patience", type=float, default=math.inf, help="CPU seconds per bug for the other")
    options = parser.parse_args()
    print("| situation | CPU seconds | the other | share | share of peak memory |\n|---|--:|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        ours, theirs = copy_protocol(Path(folder), options.other.absolute())
        compare("empty cache", ours, theirs, TEST)
        for situation, edit in HARMLESS.items():
            with ours.edited(*edit), theirs.edited(*edit):
                compare(situation, ours, theirs, TEST)
        for situation in ("a search of millions of states, with compilation", "the same search again"):
            compare(situation, ours, theirs, LARGE_SEARCH)
        compare_bugs(ours, theirs, options.patience)


if __name__ == "__main__":
    main()
