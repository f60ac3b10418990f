"""A command that checks nothing reports a vacuous result with exit code 10 instead of success."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import check
from quorate.data.errors import NOTHING_CHECKED, Exit
from quorate.data.verdict import worst_verdict
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODELS = """\
from quorate import Bound, Int, Model, action, init, invariant, require, within


class Unasked(Model):
    n = Int(0, 3, init=0)

    @action()
    def up(self):
        require(self.n < 3)
        self.n += 1

    # the decorator was forgotten
    def small(self):
        return self.n < 3


class Asserting(Unasked):
    def up(self):
        require(self.n < 3)
        assert self.n < 3
        self.n += 1


class Stuck(Model):
    n = Int(0, 3, init=0)

    @action()
    def up(self):
        require(self.n > 3)
        self.n = 0

    @invariant
    def small(self):
        return self.n < 3


class Cut(Stuck):
    most = Bound(0)

    def up(self):
        within(self.n < self.most)
        self.n += 1


class Idle(Stuck):
    def up(self):
        require(self.n < 3)


class Unborn(Stuck):
    n = Int(0, 3, init=...)

    @init(n=Int(0, 3))
    def begin(self, n):
        require(n > 3)
        self.n = n
"""


@pytest.fixture
def models(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("models.py").write_text(MODELS)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["Unasked", "Stuck", "Idle", "Cut", "Unborn"])
def test_vacuous_check_is_reported_in_every_format(models, quorate, name):
    data = json.loads(quorate("check", f"models.py:{name}", "--format", "json").out)
    assert (data["exit_code"], data["verdict"]) == (Exit.VACUOUS, "vacuous")
    assert data["reason"].startswith(NOTHING_CHECKED)
    assert "holds" not in {prop["verdict"] for prop in data["properties"]}
    # The reason names the method that lacks its @invariant decorator.
    assert ("small" in data["reason"]) == (name == "Unasked")
    text = quorate("check", f"models.py:{name}", "--no-z3")
    assert (text.code, NOTHING_CHECKED in text.out.lower()) == (Exit.VACUOUS, True)
    junit = quorate("check", f"models.py:{name}", "--format", "junit")
    assert junit.code == Exit.VACUOUS
    assert int(ElementTree.fromstring(junit.out).get("failures")) > 0
    github = quorate("check", f"models.py:{name}", "--format", "github", "--no-z3")
    assert github.code == Exit.VACUOUS
    assert "::error " in github.out


def test_executed_assert_makes_check_non_vacuous(models):
    assert check(find_model("models.py:Asserting")()).exit_code == Exit.HOLDS


def test_worst_of_no_verdicts_is_vacuous():
    assert worst_verdict(()).is_nothing


ADAPTER = """\
from models import {0}
from quorate import Adapter


class Log(Adapter):
    model = {0}
"""
SILENT = '{"action": null, "arguments": {}, "state": {}}\n'


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("arguments", "files"),
    [
        (["prove", "models.py:Unasked"], {}),
        (["prove", "models.py:Stuck"], {}),
        (["prove", "models.py:Idle"], {}),
        (["prove", "models.py:Unborn"], {}),
        (["prove", "models.py:Unasked", "--find-lemmas"], {}),
        (["diff", "models.py:Stuck", "models.py:Stuck"], {}),
        (["diff", "models.py:Unasked", "models.py:Unasked", "--map", "still.py:still"],
         {"still.py": "def still(m): return {'n': 0}\n"}),
        (["check-log", "unasked.py", "log"], {"log": "", "unasked.py": ADAPTER.format("Unasked")}),
        (["check-log", "unasked.py", "log"], {"log": SILENT, "unasked.py": ADAPTER.format("Unasked")}),
        (["check-log", "unborn.py", "log"],
         {"log": '{"action": "up"}\n', "unborn.py": ADAPTER.format("Unborn")}),
        (["test"], {"quorate.toml": ""}),
        (["test"], {"quorate.toml": '[[check]]\nmodel = "models.py:Stuck"\n'}),
        (["test"], {"quorate.toml": '[[check]]\nmodel = "models.py:Stuck"\nengine = "prove"\n'}),
        # The forbidden second step is never attempted.
        (["test"], {"quorate.toml": '[[check]]\nmodel = "models.py:Stuck"\nforbid = "up, up"\n'}),
        (["test"], {"quorate.toml": '[[check]]\nmodel = "models.py:Unborn"\nforbid = "up"\n'}),
    ],
)  # fmt: skip
def test_other_commands_report_vacuous_result(models, quorate, arguments, files):
    for name, text in files.items():
        Path(name).write_text(text)
    outcome = quorate(*arguments)
    assert outcome.code == Exit.VACUOUS
    assert NOTHING_CHECKED in (outcome.out + outcome.err).lower()


@pytest.mark.parametrize("said", ['allow = ""', 'allow = "..."', 'forbid = ""'])
def test_empty_scenario_is_rejected(models, quorate, said):
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "models.py:Unasked"\n{said}\n')
    assert quorate("test").code == Exit.PARAMETER
