"""The CPU time that users wait for, in this installation and in another one, each with one worker. It needs Linux."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil
from measuring import QUORATE, environment

from quorate.data.errors import Exit

DEMO = ("test", "raft-paper", "paxos-paper", "gossip-paper", "--fresh")
HARMLESS_EDIT = ("max(self.next_index[i][j] - 1, 1)", "self.match_index[i][j] + 1")
REPEATED_PROMISE = ("m.number > self.promised[a]", "m.number >= self.promised[a]")
LAST_STEP_OF_FALSE_LEMMA = "8  on_prepare("


class Installation:
    """A `quorate` command, with a scratch `folder` and an initially empty cache."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.program = program
        # A cache inside the project would supply no results.
        self.caches = folder
        self.folder = folder / "projects"
        self.folder.mkdir()
        self.empty_cache()

    def empty_cache(self) -> None:
        self.variables = environment(Path(tempfile.mkdtemp(dir=self.caches))) | {"PYTHONUNBUFFERED": "1"}

    def start(self, arguments: tuple[str, ...], project: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [self.program, *arguments, "--workers=1"],
            cwd=self.folder / project,
            env=self.variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            process_group=0,
        )

    def seconds(self, *arguments: str, project: str = ".", expected: Exit = Exit.HOLDS) -> float:
        process = self.start(arguments, project)
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        if os.waitstatus_to_exitcode(status) != expected:
            sys.exit(output)
        return usage.ru_utime + usage.ru_stime

    def seconds_until(self, text: str, *arguments: str, project: str) -> float:
        process = self.start(arguments, project)
        if not any(text in line for line in process.stdout):
            sys.exit(f"{self.program} never printed {text!r}")
        root = psutil.Process(process.pid)
        seconds = 0.0
        for member in root, *root.children(recursive=True):
            with suppress(psutil.NoSuchProcess):
                # These fields are the user and system times of the process and its finished children.
                seconds += sum(member.cpu_times()[:4])
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        return seconds

    def copy_and_edit(self, protocol: str, old: str, new: str) -> None:
        """Copy a shipped protocol, commit it, verify it once to fill the cache, and then edit it."""
        project = self.folder / protocol
        copy = [self.program, "new", project, "--like", protocol]
        subprocess.run(copy, env=self.variables, check=True, capture_output=True)
        identity = ["-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.org"]
        for arguments in (["init"], ["add", "."], ["commit", "--message", f"Start from {protocol}"]):
            subprocess.run(["git", *identity, *arguments], cwd=project, check=True, capture_output=True)
        self.seconds("test", project=protocol)
        [model] = project.glob("*/model.py")
        assert model.read_text().count(old) == 1, old
        model.write_text(model.read_text().replace(old, new))

    def measure(self) -> Iterator[tuple[str, float]]:
        yield "`prove raft-paper`, empty cache", self.seconds("prove", "raft-paper")
        yield "the same again", self.seconds("prove", "raft-paper")
        self.empty_cache()
        yield "the demo, empty cache", self.seconds(*DEMO)
        self.copy_and_edit("raft-paper", *HARMLESS_EDIT)
        # The exit code for a vacuous check also stands for changed behavior.
        yield "`test -x` after a harmless edit", self.seconds("test", "-x", project="raft-paper", expected=Exit.VACUOUS)
        yield "`--update-behavior` after that", self.seconds("test", "--update-behavior", project="raft-paper")
        self.copy_and_edit("paxos-paper", *REPEATED_PROMISE)
        seconds = self.seconds_until(LAST_STEP_OF_FALSE_LEMMA, "test", project="paxos-paper")
        yield "`test` until it prints the run of a false lemma", seconds


def compare(other: Path) -> None:
    """Print a Markdown table. The installations take turns, so that both see the same load."""
    print("| command | other | this | ratio |\n|---|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as first, tempfile.TemporaryDirectory() as second:
        theirs, ours = Installation(other.absolute(), Path(first)), Installation(QUORATE, Path(second))
        for (command, before), (_, after) in zip(theirs.measure(), ours.measure(), strict=True):
            print(f"| {command} | {before:.0f} | {after:.0f} | {after / before:.2f} |", flush=True)
