"""The abridged output in the README demo and the regression testing guide is a subsequence of the real output."""

import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
from reader import BLOCK

# Each test explores millions of Raft states.
pytestmark = pytest.mark.slow


def normalized(text):
    """Return the nonblank lines of the output, without timings, ellipses or column padding."""
    untimed = re.sub(r"\b[\d.]+ (ms|s)\b", "", text)
    return [" ".join(line.split()) for line in untimed.splitlines() if line.strip() not in ("", "…")]


def assert_abridges(shown, printed):
    remaining = iter(normalized(printed))
    assert [line for line in normalized(shown) if line not in remaining] == []


def test_readme_demo_output_is_current(quorate, repository):
    readme = (repository / "README.md").read_text()
    (shown,) = re.findall(r"^\$ quorate test raft paxos gossip\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    result = quorate("test", "raft", "paxos", "gossip")
    assert result.code == 0
    assert_abridges(shown, result.out)


def test_regression_testing_guide_output_is_current(quorate, repository, monkeypatch):
    for name in ("AUTHOR", "COMMITTER"):
        monkeypatch.setenv(f"GIT_{name}_NAME", "Reader")
        monkeypatch.setenv(f"GIT_{name}_EMAIL", "reader@example.org")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    codes = []
    for language, body in BLOCK.findall((repository / "docs/how-to/regression-test.md").read_text()):
        if language == "diff":
            old, new = (line[1:] for line in body.splitlines())
            file = Path("raft/replication.py")
            assert file.read_text().count(old) == 1
            file.write_text(file.read_text().replace(old, new))
        for command, shown in re.findall(
            r"^\$ (.*)\n((?:[^$].*\n)*)", body if language == "console" else "", re.MULTILINE
        ):
            program, *words = shlex.split(command)
            if program == "cd":
                monkeypatch.chdir(words[0])
            elif program == "git":
                subprocess.run([program, *words], check=True)
            else:
                result = quorate(*words)
                codes.append((words[0], result.code))
                assert_abridges(shown, result.out)
    assert [code for command, code in codes if command != "diff"] == [0, 10, 0, 12]
