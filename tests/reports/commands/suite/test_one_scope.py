"""Every format of `quorate test` names the same parameters and assumptions.

In release 2.0.0, only the short text said that a proof covers one mode of those that were searched, and JUnit had no
scope at all. The expected phrases follow from the suite.
"""

import html
import json
import re
from pathlib import Path

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from enum import Enum

from quorate import *


class Mode(Enum):
    BOTH = "both"
    PUSH = "push"
    PULL = "pull"


class Spread(Model):
    sites = Param(2)
    mode = Param(Mode.BOTH)
    Site = Node(sites)
    asked = Set(Site, init=set())
    told = Set(Site, init=set())

    @action(s=Site)
    def ask(self, s):
        self.asked.add(s)

    @action(s=Site)
    def tell(self, s):
        require(s in self.asked and self.mode != Mode.PULL)
        self.told.add(s)

    @invariant
    def told_were_asked(self):
        return self.told <= self.asked
"""
SUITE = """\
assumptions = ["honest sites"]
not_checked = ["deletion"]

[[check]]
model = "spread.py"
parameters = {{ mode = ["both", "push", "pull"] }}

[[check]]
model = "spread.py"
engine = "prove"
parameters = {{ sites = {sites} }}
"""


@pytest.mark.parametrize(("sites", "proved"), [('"any"', "for any size"), ("3", "on 3 sites")])
def test_all_formats_state_the_same_scope(quorate, tmp_path, monkeypatch, sites, proved):
    monkeypatch.chdir(tmp_path)
    Path("spread.py").write_text(MODEL)
    Path("quorate.toml").write_text(SUITE.format(sites=sites))

    def output(*options):
        outcome = quorate("test", "--workers", 1, *options)
        assert outcome.code == 0, outcome.out
        return outcome.out

    texts = {form: output("--format", form) for form in ("text", "junit", "github", "markdown")}
    texts["verbose"] = output("-v")
    texts["html"] = html.unescape(Path("quorate-out/test-report.html").read_text(encoding="utf-8"))
    texts["json"] = " ".join(json.loads(output("--format", "json"))["summary"])
    for form, text in texts.items():
        words = re.sub(r"\s+", " ", text.replace("\\", ""))
        scopes = f"proved {proved} with mode=both", "2 sites with every mode"
        if form in ("text", "github") and sites == '"any"':
            # The block of a proved model has the same scope in plain words.
            scopes = f"proved {proved}, with mode=both", "2 sites, for every mode"
        for phrase in (*scopes, "honest sites", "deletion"):
            assert phrase in words, form
