"""The README shows the whole output of the demo, and the regression testing guide a subsequence of its output."""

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
    """Return the nonblank lines of the output, without timings, hashes, ellipses or column padding."""
    untimed = re.sub(r"\b[\d.]+ (ms|s|min)\b|(?<=commit )[0-9a-f]{7,}", "", text)
    return [" ".join(line.split()) for line in untimed.splitlines() if line.strip() not in ("", "…")]


def assert_abridges(shown, printed):
    remaining = iter(normalized(printed))
    assert [line for line in normalized(shown) if line not in remaining] == []


@pytest.mark.full
def test_readme_demo_output_is_current(quorate, repository):
    readme = (repository / "README.md").read_text()
    (shown,) = re.findall(r"^\$ quorate test raft paxos gossip\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    result = quorate("test", "raft", "paxos", "gossip")
    assert result.code == 0
    assert normalized(shown) == normalized(result.out)
    assert len(result.out.splitlines()) <= 30


@pytest.mark.full
def test_regression_testing_guide_output_is_current(quorate, repository, monkeypatch):
    for name in ("AUTHOR", "COMMITTER"):
        monkeypatch.setenv(f"GIT_{name}_NAME", "Reader")
        monkeypatch.setenv(f"GIT_{name}_EMAIL", "reader@example.org")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    codes = []
    for language, body in BLOCK.findall((repository / "docs/how-to/regression-test.md").read_text()):
        if language == "diff":
            lines = body.splitlines()
            old = "\n".join(line[1:] for line in lines if not line.startswith("+"))
            new = "\n".join(line[1:] for line in lines if not line.startswith("-"))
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
                codes.append(result.code)
                assert_abridges(shown, result.out)
    assert codes == [0, 10, 0, 12, 20]
