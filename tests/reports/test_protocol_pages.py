"""The README shows the whole output of the demo, and the pages on protocol changes a subsequence of theirs."""

import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
from reader import BLOCK

# Each test explores millions of states.
pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

DEMO = "quorate test raft-paper paxos-paper gossip-paper --fresh"
MAX_DEMO_LINES = 30


def normalized(text):
    """Return the nonblank lines of the output, without timings, hashes, ellipses or column padding."""
    untimed = re.sub(r"\b[\d.]+ (ms|s|min)\b|(?<=commit )[0-9a-f]{7,}", "", text)
    return [" ".join(line.split()) for line in untimed.splitlines() if line.strip() not in ("", "…")]


def assert_abridges(shown, printed):
    remaining = iter(normalized(printed))
    assert [line for line in normalized(shown) if line not in remaining] == []


@pytest.fixture
def demo_output(quorate):
    """The output of a passing demo: from the file that QUORATE_DEMO_OUTPUT names, or else from a new run."""
    if saved := os.environ.get("QUORATE_DEMO_OUTPUT"):
        return Path(saved).read_text(encoding="utf-8")
    result = quorate(*DEMO.split()[1:])
    assert result.code == 0
    return result.out


def test_readme_demo_output_is_current(demo_output, repository):
    assert f"$(BIN)/{DEMO}\n" in (repository / "Makefile").read_text()
    readme = (repository / "README.md").read_text()
    (shown,) = re.findall(rf"^\$ {DEMO}\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    assert normalized(shown) == normalized(demo_output)
    assert len(demo_output.splitlines()) <= MAX_DEMO_LINES


def follow(text, edited_file, quorate, monkeypatch):
    """Apply each diff of a page to the `edited_file`, run the commands, and return their exit codes."""
    for name in ("AUTHOR", "COMMITTER"):
        monkeypatch.setenv(f"GIT_{name}_NAME", "Reader")
        monkeypatch.setenv(f"GIT_{name}_EMAIL", "reader@example.org")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    codes = []
    for language, body in BLOCK.findall(text):
        if language == "diff":
            lines = body.splitlines()
            old = "\n".join(line[1:] for line in lines if not line.startswith("+"))
            new = "\n".join(line[1:] for line in lines if not line.startswith("-"))
            assert edited_file.read_text().count(old) == 1
            edited_file.write_text(edited_file.read_text().replace(old, new))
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
    return codes


def test_readme_protocol_change_is_current(quorate, repository, monkeypatch):
    section = (repository / "README.md").read_text().partition("## Verify a protocol change")[2].partition("\n## ")[0]
    assert follow(section, Path("paxos_paper/model.py"), quorate, monkeypatch) == [0, 12]


def test_regression_testing_guide_output_is_current(quorate, repository, monkeypatch):
    guide = (repository / "docs/how-to/regression-test.md").read_text()
    assert follow(guide, Path("raft_paper/model.py"), quorate, monkeypatch) == [0, 10, 0, 0, 12, 12, 10]
