"""The CPU time of `quorate test` in a copy of raft-full after typical edits, with one worker. It needs Linux.

With the path of another `quorate` as its argument, it compares six common commands of the two instead.
"""

from __future__ import annotations

import os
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
from release_ratios import compare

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
CHANGES = {
    "change: no vote while a leader is known": "vote_refused_if_leader_known",
    "change: heartbeats carry the commit index": "heartbeat_with_commit",
}
"""Correct edits that change behavior, as patches. The second also changes a message type, and so the state."""
PATCHES = Path(__file__).parents[1] / "tests/models/raft_changes"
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
TEST = ["test", "--workers=1", "-q"]
POLL_SECONDS = 0.1


@dataclass(frozen=True)
class Project:
    """A copy of the protocol, with a cache of its own."""

    folder: Path

    @property
    def output(self) -> Path:
        return self.folder.with_suffix(".out")

    def commit(self) -> None:
        """Commit the copy, because `quorate test` verifies an edit only after comparing it with the earlier code."""
        identity = ["-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.org"]
        for arguments in (["init"], ["add", "."], ["commit", "--message", "Start from raft-full"]):
            subprocess.run(["git", *identity, *arguments], cwd=self.folder, check=True, capture_output=True)

    def start(self) -> subprocess.Popen[bytes]:
        variables = environment(self.folder.with_suffix(".cache")) | {"PYTHONUNBUFFERED": "1"}
        with self.output.open("w") as output:
            return subprocess.Popen([QUORATE, *TEST], cwd=self.folder, env=variables, stdout=output, process_group=0)

    def seconds_to_verify(self, *, changes_behavior: bool = False) -> float:
        _, status, usage = os.wait4(self.start().pid, 0)
        # A verified change differs from the baseline. So may a refactoring of an action that has assertions.
        if os.waitstatus_to_exitcode(status) != Exit.VACUOUS and (changes_behavior or status != 0):
            sys.exit(self.output.read_text())
        return usage.ru_utime + usage.ru_stime

    def seconds_to_counterexample(self, bug: Edit) -> float:
        with self.edited(*bug):
            process = self.start()
            while True:
                time.sleep(POLL_SECONDS)
                fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
                if "violated" in self.output.read_text():
                    break
                if fields[0] == "Z":
                    sys.exit(f"the suite missed the bug {bug}")
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        # These fields are the user and system times of the process and its finished children.
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")

    @contextmanager
    def edited(self, old: str, new: str) -> Iterator[None]:
        protocol = self.folder / "raft_full/protocol.py"
        original = protocol.read_text()
        assert original.count(old) == 1, old
        protocol.write_text(original.replace(old, new))
        yield
        protocol.write_text(original)

    @contextmanager
    def patched(self, name: str) -> Iterator[None]:
        apply = ["git", "apply", "-C1", str(PATCHES / f"{name}.patch")]
        subprocess.run(apply, cwd=self.folder, check=True)
        yield
        subprocess.run([*apply, "--reverse"], cwd=self.folder, check=True)


def measure(project: Project) -> Iterator[tuple[str, float]]:
    """Yield each situation with its CPU seconds, starting with the empty cache."""
    yield "empty cache", project.seconds_to_verify()
    for situation, edit in HARMLESS.items():
        with project.edited(*edit):
            yield situation, project.seconds_to_verify()
    for situation, patch in CHANGES.items():
        with project.patched(patch):
            yield situation, project.seconds_to_verify(changes_behavior=True)
    seconds = [project.seconds_to_counterexample(bug) for bug in BUGS]
    yield f"first counterexample, median of {len(BUGS)} safety bugs", statistics.median(seconds)
    yield "first counterexample, slowest of them", max(seconds)


def main() -> None:
    """Print a Markdown table, each row as it is measured."""
    print("| situation | CPU seconds | share of the first row |\n|---|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        project = Project(Path(folder) / "mine")
        subprocess.run([QUORATE, "new", project.folder, "--like", "raft-full"], check=True, stdout=subprocess.DEVNULL)
        project.commit()
        whole = None
        for situation, seconds in measure(project):
            whole = whole or seconds
            print(f"| {situation} | {seconds:.0f} | {seconds / whole:.2f} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) > 1:
        compare(Path(sys.argv[1]))
    else:
        main()
