"""`quorate show` without a trace file: the latest failure, its diagram, and detection of model edits."""

import os
import shlex
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.commands.show import graph_command as show_graph
from quorate_reports.diagrams.state_graph import graphviz


@pytest.fixture
def failed(quorate, models):
    """The path of a model file with two saved failures, of which the one in `Unsafe` is the latest."""
    for name, code in (("Asserting", Exit.ASSERTION), ("Unsafe", Exit.SAFETY)):
        assert quorate("check", f"{models}:{name}", "--no-z3").code == code
    os.utime("quorate-out/counters-Unsafe/small.trace.json", ns=(2**61, 2**61))
    return Path(models)


def test_latest_failure_is_shown_with_diagram_path(quorate, failed):
    shown = quorate("show")
    assert shown.code == 0
    assert "small" in shown.out
    picture = shown.out.splitlines()[-1].partition(":")[2].strip()
    assert picture == "quorate-out/counters-Unsafe/small.svg"
    assert Path(picture).is_file()


def test_why_option_uses_latest_failure_of_model(quorate, failed):
    assert quorate("show", f"{failed}:Asserting", "--why", "count", "--at", "2").out.count("fails") == 1
    # The command in the hint works as printed.
    refused = quorate("show", "--why", "count", "--at", "1")
    assert refused.code == Exit.USAGE
    program, *words = shlex.split(refused.err.partition("help:")[2].rpartition("name it: ")[2])
    assert program == "quorate"
    assert "is enabled" in quorate(*words).out


def test_edited_model_prints_replay_command(quorate, failed):
    assert "--model" not in quorate("show").out
    failed.write_text(failed.read_text().replace("return m.x < 2", "return m.x < 9"))
    os.utime(failed, ns=(2**62, 2**62))
    program, *words = shlex.split(quorate("show").out.splitlines()[-1])
    assert program == "quorate"
    # The failure no longer reproduces.
    assert quorate(*words).code == Exit.HOLDS


def test_state_graph_is_saved_as_svg_or_dot(quorate, models, monkeypatch):
    for available, suffix in ((True, ".svg"), (False, ".dot")):
        if available and not graphviz.has_graphviz():
            continue
        monkeypatch.setattr(show_graph, "has_graphviz", lambda is_there=available: is_there)
        drawn = Path(quorate("show", f"{models}:Counter").out.splitlines()[-1].partition(":")[2].strip())
        assert drawn == Path(f"quorate-out/counters-Counter/states{suffix}")
        assert drawn.is_file()
    assert "--group-by" in quorate("show", f"{models}:Counter", "--max-nodes", "2").out.splitlines()[-1]


def test_show_without_saved_failure_is_usage_error(quorate, models):
    assert quorate("show").code == Exit.USAGE
    assert quorate("show", f"{models}:Counter", "--why", "count").code == Exit.USAGE


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "arguments",
    [
        ["counters.py:Counter", "--as", "list"],
        ["counters.py:Counter", "--eval", "m.x"],
        ["--group-by", "m.x"],
        ["--format", "graphml"],
        ["counters.py:Counter", "--format", "mermaid"],
        ["--at", "1"],
        ["counters.py:Counter", "--at", "1"],
        ["counters.py:Counter", "--model", "counters.py:Unsafe"],
        ["-p", "limit=3"],
        ["counters.py:Counter", "--why", "count", "--model", "counters.py:Unsafe"],
        ["-o", "picture.bmp"],
        ["--format", "png"],
    ],
)
def test_options_that_do_not_apply_to_target_are_rejected(quorate, failed, arguments):
    assert quorate("show", *arguments).code == Exit.USAGE


def test_why_writes_its_explanation_to_the_output_file(quorate, failed):
    args = ["show", f"{failed}:Asserting", "--why", "count"]
    assert quorate(*args, "-o", "why.txt").out == ""
    assert Path("why.txt").read_text(encoding="utf-8") == quorate(*args).out
