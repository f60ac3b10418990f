"""The command `chance`: its exit codes, its JSON, and the answer in its first line."""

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


def test_the_answer_comes_first(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky")
    assert result.code == 0
    assert "1/6" in result.out.splitlines()[0]


def test_json_has_the_bounds_and_the_fraction(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--schedule", "uniform", "--format", "json")
    assert result.code == 0
    [answer] = json.loads(result.out)["answers"]
    assert answer["least"] == answer["greatest"]
    assert answer["least"]["exact"] == "1/6"
    assert answer["least"]["low"] <= 1 / 6 <= answer["least"]["high"]


def test_the_likeliest_run_is_shown_and_saved(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--run", "--format", "json")
    [answer] = json.loads(result.out)["answers"]
    assert answer["run"]["chance"] == pytest.approx(1 / 6)
    assert [step["action"] for step in answer["run"]["trace"]["steps"]] == [None, "throw"]
    assert quorate("show", "quorate-out/dice-Dice/lucky.trace.json").code == 0


@pytest.mark.slow
def test_a_sweep_is_a_table_and_a_curve(quorate, dice):
    result = quorate("chance", "gossip-rounds", "-p", "nodes=2..3", "--only", "all_know", "--plot", "out/curve.svg")
    assert result.code == 0
    assert [line.split()[0] for line in result.out.splitlines()[:3]] == ["nodes", "2", "3"]
    drawn = ElementTree.parse("out/curve.svg").getroot()
    assert len(drawn.findall(".//{*}circle")) == 2
    # two parameters have no common axis, and nothing is written
    swept = ["-p", "nodes=2..3", "-p", "mode=push,pull", "--plot", "out/other.svg"]
    assert quorate("chance", "gossip-rounds", *swept).code == Exit.USAGE
    assert not Path("out/other.svg").exists()


@pytest.mark.slow
def test_the_page_has_each_answer_its_curve_and_its_run(quorate, dice):
    asked = ["--only", "all_know", "--only", "all_know_in_time", "-p", "nodes=3"]
    assert quorate("chance", "gossip-rounds", *asked, "--run", "--report", "out/page.html").code == 0
    page = Path("out/page.html").read_text()
    assert page.count('class="c"') == 2
    assert page.count('class="step') >= 2
    # a sweep has no such page, and is refused before anything is searched
    assert quorate("chance", "gossip-rounds", "-p", "nodes=2..3", "--report", "page.html").code == Exit.USAGE


def test_what_never_happens_is_no_success(quorate, dice):
    assert quorate("chance", dice).code == Exit.VACUOUS


def test_a_search_that_stops_early_is_no_success(quorate, dice):
    result = quorate("chance", dice, "--only", "lucky", "--max-states", "1", "--format", "json")
    assert result.code == Exit.INCONCLUSIVE
    data = json.loads(result.out)
    [answer] = data["answers"]
    assert (answer["least"]["low"], answer["greatest"]["high"]) == (0, 1)
    assert data["stopped"]


def test_a_model_without_questions_is_no_success(quorate, dice):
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


def test_times_of_a_log_say_who_acts_next(quorate, tmp_path, monkeypatch):
    """Using takes half as long as stealing. By hand: it is not stolen in three turns with (2/3) ** 3."""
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
