"""Formats as the programs of others read them: Mermaid's longest text, GitHub's files, Jenkins' classes, a log that
asks for colours, a shell that splits words."""

import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.data.trace import StepData, Trace
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.mermaid import MOST, sequence_to_mermaid

BIN = Path(sys.executable).parent


def test_a_long_run_is_no_longer_than_what_mermaid_draws():
    steps = [StepData(None, {}, {"n": 0})]
    steps += [StepData("work", {"w": "w1"}, {"n": number}, node="w1") for number in range(1, 900)]
    trace = Trace("Long", {}, "invariant", "never_all", tuple(steps), lanes=("w1", "w2"))
    text = sequence_to_mermaid(sequence(trace))
    assert 0.9 * MOST < len(text) <= MOST
    # the failure itself is drawn
    assert "899" in text
    short = Trace("Long", {}, "invariant", "never_all", tuple(steps[:30]), lanes=("w1", "w2"))
    assert "left out" not in sequence_to_mermaid(sequence(short))


def test_annotations_name_their_file_wherever_the_job_works(quorate, models, monkeypatch):
    here = Path.cwd()
    done = quorate("check", f"{models}:Counter", "--format", "github", "-p", "limit=0")
    wrong = quorate("check", f"{models}:Nobody", "--format", "github")
    found = [line for line in (done.out + wrong.out).splitlines() if "file=" in line]
    assert all(f"file={models}," in line for line in found)
    # a job with `working-directory: below`, in a checkout and on GitHub
    Path("below").mkdir()
    Path("below", models).write_text(Path(models).read_text())
    monkeypatch.chdir("below")
    for mark in (lambda: (here / ".git").mkdir(), lambda: monkeypatch.setenv("GITHUB_WORKSPACE", str(here))):
        mark()
        assert f"file=below/{models}," in quorate("check", f"{models}:Unsafe", "--format", "github").out


def test_classes_of_a_suite_have_the_package_that_jenkins_reads(quorate, models):
    Path("services").mkdir()
    Path("services/jobs.py").write_text(Path(models).read_text())
    Path("quorate.toml").write_text('[[check]]\nmodel = "services/jobs.py:Counter"\n')
    cases = ElementTree.fromstring(quorate("test", "--workers", "1", "--format", "junit").out).iter("testcase")
    assert [case.get("classname") for case in cases] == ["services.jobs.Counter"]


@pytest.mark.slow
def test_a_log_with_colours_is_no_terminal(models):
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "{models}:Counter"\n')
    environment = os.environ | {"FORCE_COLOR": "1"}
    done = subprocess.run([BIN / "quorate", "test", "--workers", "1"], capture_output=True, env=environment)
    assert b"\x1b[" in done.stderr + done.stdout
    assert b"\x1b[2K" not in done.stderr
    assert b"\x1b[1A" not in done.stderr


@pytest.mark.slow
def test_bash_gets_a_file_with_a_space_as_one_word():
    for name in ("my model.py", "a[b].py", "ab.py", "plain.py"):
        Path(name).touch()
    script = """
        eval "$(quorate completion bash)"
        try() { COMP_LINE="$1"; COMP_POINT=${#1}; COMPREPLY=(); _quorate; printf '%s\\n' "${COMPREPLY[@]}"; }
        try "quorate check my"; try "quorate check pl"; try "quorate check a["
    """
    done = subprocess.run(
        ["bash", "-c", script], capture_output=True, text=True, env=os.environ | {"PATH": f"{BIN}:/usr/bin:/bin"}
    )
    words = done.stdout.splitlines()
    assert words[:2] == ["my\\ model.py", "plain.py"]
    assert all("\\[" in word for word in words[2:])
