"""`quorate show` without a file: the last failure, its picture, and whether the model has changed since."""

import os
import shlex
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.commands.show import graph_command as show_graph
from quorate_reports.diagrams.state_graph import graphviz


@pytest.fixture
def failed(quorate, models):
    """Two failures in the working folder; the last one is that of `Unsafe`."""
    for name, code in (("Asserting", Exit.ASSERTION), ("Unsafe", Exit.SAFETY)):
        assert quorate("check", f"{models}:{name}", "--no-z3").code == code
    os.utime("quorate-out/counters-Unsafe/small.trace.json", ns=(2**61, 2**61))
    return Path(models)


def test_the_last_failure_is_shown_with_its_picture(quorate, failed):
    shown = quorate("show")
    assert shown.code == 0
    assert "small" in shown.out
    picture = shown.out.splitlines()[-1].partition(":")[2].strip()
    assert picture == "quorate-out/counters-Unsafe/small.svg"
    assert Path(picture).is_file()


def test_the_last_failure_of_a_model_is_asked_about(quorate, failed):
    assert quorate("show", f"{failed}:Asserting", "--why", "count", "--at", "2").out.count("fails") == 1
    # the cure, as it is printed, does what was meant
    refused = quorate("show", "--why", "count", "--at", "1")
    assert refused.code == Exit.USAGE
    program, *words = shlex.split(refused.err.partition("help:")[2].rpartition("name it: ")[2])
    assert program == "quorate"
    assert "can be taken" in quorate(*words).out


def test_that_the_model_has_changed_is_told_with_the_command_that_runs_it(quorate, failed):
    assert "--model" not in quorate("show").out
    failed.write_text(failed.read_text().replace("return m.x < 2", "return m.x < 9"))
    os.utime(failed, ns=(2**62, 2**62))
    program, *words = shlex.split(quorate("show").out.splitlines()[-1])
    assert program == "quorate"
    # it no longer happens
    assert quorate(*words).code == Exit.HOLDS


def test_the_states_of_a_model_are_drawn_too(quorate, models, monkeypatch):
    for is_there, ending in ((True, ".svg"), (False, ".dot")):
        if is_there and not graphviz.has_graphviz():
            continue
        monkeypatch.setattr(show_graph, "has_graphviz", lambda is_there=is_there: is_there)
        drawn = Path(quorate("show", f"{models}:Counter").out.splitlines()[-1].partition(":")[2].strip())
        assert drawn == Path(f"quorate-out/counters-Counter/states{ending}")
        assert drawn.is_file()
    assert "--group-by" in quorate("show", f"{models}:Counter", "--max-nodes", "2").out.splitlines()[-1]


def test_where_nothing_failed_there_is_nothing_to_show(quorate, models):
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
def test_what_only_the_other_has_is_refused(quorate, failed, arguments):
    assert quorate("show", *arguments).code == Exit.USAGE
