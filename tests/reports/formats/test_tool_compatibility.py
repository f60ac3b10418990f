"""Compatibility with other tools: Mermaid's size limit, GitHub paths, Jenkins class names, CI logs and bash."""

import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.data.trace import StepData, Trace
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.mermaid import MAX_TEXT_SIZE, sequence_to_mermaid

BIN = Path(sys.executable).parent


def test_long_trace_is_truncated_to_mermaid_size_limit():
    steps = [StepData(None, {}, {"n": 0})]
    steps += [StepData("work", {"w": "w1"}, {"n": number}, node="w1") for number in range(1, 1500)]
    trace = Trace("Long", {}, "invariant", "never_all", tuple(steps), lanes=("w1", "w2"))
    text = sequence_to_mermaid(build_diagram(trace))
    assert 0.9 * MAX_TEXT_SIZE < len(text) <= MAX_TEXT_SIZE
    # The violating step survives truncation.
    assert "1499 work(w1)\n    Note over n2: 1499\n" in text
    assert "steps omitted" in text
    short = Trace("Long", {}, "invariant", "never_all", tuple(steps[:30]), lanes=("w1", "w2"))
    assert "steps omitted" not in sequence_to_mermaid(build_diagram(short))


def test_annotation_paths_are_relative_to_repository_root(quorate, models, monkeypatch):
    root = Path.cwd()
    assert f"file={models}," in quorate("check", f"{models}:Unsafe", "--format", "github").out
    # Simulate a job with `working-directory: below`, first in a Git checkout and then on GitHub.
    Path("below").mkdir()
    Path("below", models).write_text(Path(models).read_text())
    monkeypatch.chdir("below")
    (root / ".git").mkdir()
    assert f"file=below/{models}," in quorate("check", f"{models}:Unsafe", "--format", "github").out
    (root / ".git").rmdir()
    monkeypatch.setenv("GITHUB_WORKSPACE", str(root))
    assert f"file=below/{models}," in quorate("check", f"{models}:Unsafe", "--format", "github").out


def test_junit_classname_is_dotted_path_for_jenkins(quorate, models):
    Path("services").mkdir()
    Path("services/jobs.py").write_text(Path(models).read_text())
    Path("quorate.toml").write_text('[[check]]\nmodel = "services/jobs.py:Counter"\n')
    cases = ElementTree.fromstring(quorate("test", "--workers", "1", "--format", "junit").out).iter("testcase")
    assert [case.get("classname") for case in cases] == ["services.jobs.Counter"]


@pytest.mark.slow
def test_force_color_does_not_enable_cursor_movement(models):
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "{models}:Counter"\n')
    environment = os.environ | {"FORCE_COLOR": "1"}
    result = subprocess.run([BIN / "quorate", "test", "--workers", "1"], capture_output=True, env=environment)
    assert b"\x1b[" in result.stderr + result.stdout
    assert b"\x1b[2K" not in result.stderr
    assert b"\x1b[1A" not in result.stderr


@pytest.mark.slow
def test_bash_completion_escapes_file_names():
    for name in ("my model.py", "a[b].py", "ab.py", "plain.py"):
        Path(name).touch()
    script = """
        eval "$(quorate completion bash)"
        try() { COMP_LINE="$1"; COMP_POINT=${#1}; COMPREPLY=(); _quorate; printf '%s\\n' "${COMPREPLY[@]}"; }
        try "quorate check my"; try "quorate check pl"; try "quorate check a["
    """
    result = subprocess.run(
        ["bash", "-c", script], capture_output=True, text=True, env=os.environ | {"PATH": f"{BIN}:/usr/bin:/bin"}
    )
    words = result.stdout.splitlines()
    assert words[:2] == ["my\\ model.py", "plain.py"]
    assert all("\\[" in word for word in words[2:])
