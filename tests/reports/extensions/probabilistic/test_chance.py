"""`quorate chance`: exit codes, text and JSON output, plots, and HTML reports."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.data.errors import Exit

MODEL = """\
from quorate import *


class Dice(Model):
    eyes = Int(0, 6, init=0)

    @action(n=Random(Int(1, 6)))
    def throw(self, n):
        require(self.eyes == 0)
        self.eyes = n

    @chance
    def lucky(self):
        return self.eyes == 6

    @chance
    def seven(self):
        return self.eyes == 7


class Silent(Dice):
    lucky = None
    seven = None
"""


@pytest.fixture
def dice(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "dice.py").write_text(MODEL)
    return "dice.py:Dice"


def test_probability_is_on_first_line(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky")
    assert result.code == 0
    assert "1/6" in result.out.splitlines()[0]


def test_json_has_bounds_and_exact_fraction(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--schedule", "uniform", "--format", "json")
    assert result.code == 0
    [answer] = json.loads(result.out)["answers"]
    assert answer["least"] == answer["greatest"]
    assert answer["least"]["exact"] == "1/6"
    assert answer["least"]["low"] <= 1 / 6 <= answer["least"]["high"]


def test_most_likely_execution_is_shown_and_saved(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--run", "--format", "json")
    [answer] = json.loads(result.out)["answers"]
    assert answer["run"]["chance"] == pytest.approx(1 / 6)
    assert [step["action"] for step in answer["run"]["trace"]["steps"]] == [None, "throw"]
    assert quorate("show", "quorate-out/dice-Dice/lucky.trace.json").code == 0


@pytest.mark.slow
def test_sweep_prints_table_and_plots_curve(quorate, dice):
    result = quorate("chance", "gossip-rounds", "-p", "nodes=2..3", "--only", "all_know", "--plot", "out/curve.svg")
    assert result.code == 0
    assert [line.split()[0] for line in result.out.splitlines()[:3]] == ["nodes", "2", "3"]
    drawn = ElementTree.parse("out/curve.svg").getroot()
    assert len(drawn.findall(".//{*}circle")) == 2
    # A sweep over two parameters has no single axis, so no plot is written.
    swept = ["-p", "nodes=2..3", "-p", "mode=push,pull", "--plot", "out/other.svg"]
    assert quorate("chance", "gossip-rounds", *swept).code == Exit.USAGE
    assert not Path("out/other.svg").exists()


@pytest.mark.slow
def test_html_report_has_curves_and_execution(quorate, dice):
    options = ["--only", "all_know", "--only", "all_know_in_time", "-p", "nodes=3"]
    assert quorate("chance", "gossip-rounds", *options, "--run", "--report", "out/page.html").code == 0
    page = Path("out/page.html").read_text()
    assert page.count('class="c"') == 2
    assert page.count('class="step') >= 2
    # A sweep has no HTML report and is rejected before the search.
    assert quorate("chance", "gossip-rounds", "-p", "nodes=2..3", "--report", "page.html").code == Exit.USAGE


def test_impossible_event_is_vacuous(quorate, dice):
    assert quorate("chance", dice).code == Exit.VACUOUS


def test_incomplete_search_is_inconclusive(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--max-states", "1", "--format", "json")
    assert result.code == Exit.INCONCLUSIVE
    data = json.loads(result.out)
    [answer] = data["answers"]
    assert (answer["least"]["low"], answer["greatest"]["high"]) == (0, 1)
    assert data["stopped"]


def test_model_without_probabilistic_properties_is_vacuous(quorate, dice):
    result = quorate("chance", "dice.py:Silent")
    assert result.code == Exit.VACUOUS
    assert "@chance" in result.err


THIEF = """\
from quorate import Bool, Int, Model, action, chance, require


class Machine(Model):
    uses = Int(0, 3, init=0)
    is_stolen = Bool(init=False)

    @action()
    def steal(self):
        require(not self.is_stolen and self.uses < 3)
        self.is_stolen = True

    @action()
    def use(self):
        require(not self.is_stolen and self.uses < 3)
        self.uses += 1

    @chance
    def stolen(self):
        return self.is_stolen
"""


def test_measured_durations_weight_scheduler(quorate, tmp_path, monkeypatch):
    """`use` takes half as long as `steal`, so by hand the probability of no theft in three steps is (2/3) ** 3."""
    monkeypatch.chdir(tmp_path)
    Path("thief.py").write_text(THIEF)
    seen = {"steal": {"count": 1, "seconds": 3.0}, "use": {"count": 9, "seconds": 1.5}}
    Path("answer.json").write_text(json.dumps({"seen": seen}))
    result = quorate("chance", "thief.py", "--measured", "answer.json", "--format", "json")
    [answer] = json.loads(result.out)["answers"]
    assert answer["least"]["low"] == pytest.approx(19 / 27)
    for wrong in ({"seen": {"use": {"seconds": None}}}, {"seen": 1}, []):
        Path("answer.json").write_text(json.dumps(wrong))
        assert quorate("chance", "thief.py", "--measured", "answer.json").code == Exit.USAGE
