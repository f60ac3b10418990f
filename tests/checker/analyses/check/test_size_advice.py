"""The advice after an unfinished search applies to the model, and works as printed."""

from __future__ import annotations

import itertools
import json
import re
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.check.size_advice import advise_on_size
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.size_advice import GUIDE, LowerBounds
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[4]
PREAMBLE = "from quorate import *\n"


@pytest.fixture
def load(tmp_path):
    numbers = itertools.count()

    def load_source(source):
        path = tmp_path / f"model_{next(numbers)}.py"
        path.write_text(PREAMBLE + source)
        return find_model(str(path))

    return load_source


def example(heading):
    """Return the model before and after the edit in a section of the guide, and the two documented state counts."""
    section = (ROOT / GUIDE).read_text().partition(f"## {heading}\n")[2]
    *counts, diff = re.search(r"turns ([\d,]+) states into ([\d,]+):\n\n```diff\n(.*?)```", section, re.DOTALL).groups()
    before, after = ("".join(f"{line[1:]}\n" for line in diff.splitlines() if line[:1] != sign) for sign in "+-")
    return before, after, [int(count.replace(",", "")) for count in counts]


REPLICATION = example("Limit late messages")
INVARIANT = "\n    @invariant\n    def holds(self):\n        return {}\n"


def test_the_manual_has_the_true_counts(load):
    *sources, counts = REPLICATION
    models = [load(source + INVARIANT.format("True")) for source in sources]
    assert [check(model).states.distinct for model in models] == counts


BOUNDED = REPLICATION[0] + "    high = Bound(3)\n    low = Bound(1)\n    size = Param(3)\n" + INVARIANT.format("True")


def test_only_bounds_above_one_are_lowered(load):
    build = ModelBuild(load(BOUNDED))
    assert advise_on_size(build, build.model._meta.model_properties()).edits == (LowerBounds((("high", 2),)),)


def test_advice_appears_once_during_the_search_and_again_in_the_report(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr("quorate_reports.commands.check.early_advice.ADVICE_SECONDS", 0)
    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0)
    path = tmp_path / "replication.py"
    path.write_text(PREAMBLE + BOUNDED)
    outcome = quorate("check", path, "--no-z3", "--max-states", "2000")
    assert outcome.err.count("-p high=2") == outcome.out.count("-p high=2") == 1
    assert outcome.out.count("quorate ") == 1


def test_every_report_has_the_advice(quorate, tmp_path):
    path = tmp_path / "replication.py"
    path.write_text(PREAMBLE + BOUNDED)
    command = "check", path, "--no-z3", "--max-states", "2000"
    assert "\n      -p high=2\n" in quorate(*command, "--report", tmp_path / "page.html").out
    assert "-p high=2" in (tmp_path / "page.html").read_text()
    assert "-p high=2" in json.loads(quorate(*command, "--format", "json").out)["notes"][-1]


def test_a_bounded_variable_is_named_without_advice_to_bound_it(load):
    model = load(REPLICATION[0] + INVARIANT.format("True"))
    report = str(check(model, max_states=2000))
    assert "net has the most distinct values" in report
    assert "bound it" not in report
