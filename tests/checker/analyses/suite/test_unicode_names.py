"""Names in a suite are normalized as Python's identifiers are. Regression: `highlight` missed a decomposed accent."""

import pytest

from quorate.analyses.suite.config import read_suite
from quorate.language.derived.waivers import rule_names
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *

class M_NAME(Model):
    n_NAME = Param(1)
    x = Int(0, 1, init=0)

    @action()
    def go(self):
        assert self.x == 0, "word_NAME"
        assert self.x == 0, "a phrase with NAME"

    @invariant
    def NAME(self):
        return self.x == 0

    @invariant
    def rule_NAME(self):
        return self.x == 0
"""
SUITE = """
highlight = ["NAME"]
titles = { "NAME" = "NAME" }
design_choices = ["rule_NAME", "word_NAME", "a phrase with NAME"]
waived = ["rule_NAME"]

[[check]]
model = "NAME.py:M_NAME"
parameters = { "n_NAME" = 2 }
properties = ["NAME"]
faults = { "NAME" = 1 }
"""


@pytest.mark.parametrize(("written", "name"), [("paye\u0301", "pay\xe9"), ("\ufb01t", "fit")])
def test_identifiers_are_normalized_but_paths_and_phrases_are_not(tmp_path, written, name):
    (tmp_path / f"{written}.py").write_text(MODEL.replace("NAME", written), encoding="utf-8")
    (tmp_path / "quorate.toml").write_text(SUITE.replace("NAME", written), encoding="utf-8")
    [check] = read_suite(tmp_path / "quorate.toml").checks
    assert check.origin.highlight == check.properties == tuple(check.faults) == (name,)
    assert check.origin.notes.titles == {name: written}
    assert check.waived == (f"rule_{name}",)
    assert check.parameters == {f"n_{name}": "2"}
    assert rule_names(find_model(check.spec)) == {name, *check.origin.notes.design_choices}
