"""A report states its origin and its lemmas, and calls a proof bounded unless it covers every value of the bound."""

import re
import subprocess
from pathlib import Path

import pytest
import z3
from bs4 import BeautifulSoup

from quorate import run_suite
from quorate_reports.commands.suite.headline import format_suite_headline
from quorate_reports.html.provenance import describe_provenance

MODEL = """
from quorate import *

class Terms(Model):
    n = Param(2)
    top = Bound(2, minimum=0)
    N = Node(n)
    term = Map(N, Int(0, top + n + 2), init=0)
    voted = Map(N, Int(0, top + n + 2), init=0)

    @action(i=N)
    def advance(self, i):
        within({bound})
        self.term[i] += 1

    @action(i=N)
    def vote(self, i):
        self.voted[i] = self.term[i]

    @invariant
    def low_terms(self):
        return all(self.term[i] <= self.top + self.n + 1 for i in self.N)

    @invariant
    def low_votes(self):
        return all(self.voted[i] <= self.top + self.n + 1 for i in self.N)

class Derived(Terms):
    @action(i=Terms.N)
    def forget(self, i):
        self.voted[i] = 0
"""
SUITE = """
highlight = ["low_votes"]
titles = { low_votes = "Low votes" }
[[check]]
model = "terms.py:Terms"
engine = "prove"
parameters = { n = "any", top = "any" }
[[check]]
model = "terms.py:Derived"
"""
PROOF_OF_LOW_TERMS = """
[[check]]
model = "terms.py:Terms"
engine = "prove"
parameters = { n = "any", top = "any" }
properties = ["low_terms"]
"""
UNDECIDED_CHECK = """
[[check]]
model = "terms.py:Terms"
properties = ["low_votes"]
max_states = 2
verdict = "inconclusive"
"""
BIG_CHECK = """
[[check]]
model = "terms.py:Terms"
properties = ["low_votes"]
size = "big"
"""
ONE_VOTER = """
    @invariant
    def one_voter(self):
        return sum(self.voted[i] > 0 for i in self.N) <= 1
"""
VACUOUS_CHECK = """
[[check]]
model = "terms.py:Derived"
parameters = { n = 1 }
properties = ["one_voter"]
verdict = "vacuous"
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bound", "scope"),
    [
        ("self.term[i] < self.top", "and any top"),
        ("self.term[i] < self.n", "within the bounds"),
        ("self.term[i] + self.top < self.top + 2", "within the bounds"),
    ],
)
def test_a_property_has_one_line_with_its_scope_and_the_report_lists_its_lemmas(quorate, bound, scope):
    Path("terms.py").write_text(MODEL.format(bound=bound))
    Path("quorate.toml").write_text(SUITE)
    output = quorate("test", "--workers", "1").out
    assert re.search(f"\nLow votes +proved for any size {scope}.*\n  in Derived +holds", output)
    assert "under the stated conditions" in output.partition("\nLow votes")[0]
    page = BeautifulSoup(Path("quorate-out/test-report.html").read_text(encoding="utf-8"), "html.parser")
    assert "low_votes: proved with low_terms" in page.select_one(".lemmas").text
    assert f"z3 {z3.get_version_string()}" in page.select_one(".provenance").text


@pytest.mark.slow
def test_the_headline_counts_an_undecided_property():
    Path("terms.py").write_text(MODEL.format(bound="self.term[i] < self.top"))
    Path("quorate.toml").write_text(PROOF_OF_LOW_TERMS + UNDECIDED_CHECK)
    assert "1 of 2 properties proved" in format_suite_headline(run_suite("quorate.toml", workers=1))


@pytest.mark.slow
def test_the_headline_counts_a_property_that_cannot_fail_at_the_checked_size():
    Path("terms.py").write_text(MODEL.format(bound="self.term[i] < self.top") + ONE_VOTER)
    Path("quorate.toml").write_text(PROOF_OF_LOW_TERMS + VACUOUS_CHECK)
    assert "1 of 2 properties proved" in format_suite_headline(run_suite("quorate.toml", workers=1))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("other_checks", "ending"),
    [("", ", but low_votes was not checked"), (BIG_CHECK, "; proved for any size under the stated conditions")],
    ids=["no check", "a big check"],
)
def test_the_headline_names_a_highlighted_property_without_a_check(other_checks, ending):
    Path("terms.py").write_text(MODEL.format(bound="self.term[i] < self.top"))
    Path("quorate.toml").write_text('highlight = ["low_terms", "low_votes"]' + PROOF_OF_LOW_TERMS + other_checks)
    headline = format_suite_headline(run_suite("quorate.toml", workers=1))
    assert headline.endswith(f"every verdict is as expected{ending}")


def test_the_commit_is_qualified_unless_it_has_the_files(tmp_path):
    def git(*arguments):
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=tmp_path, text=True)

    model = tmp_path / "model.py"
    model.write_text("")
    git("init", "-q")
    assert describe_provenance([model]).endswith("without a git commit.")
    git("add", ".")
    git("commit", "-qm", "Add a model")
    assert describe_provenance([model]).endswith(f"at commit {git('rev-parse', 'HEAD')[:7]}.")
    (tmp_path / "helper.py").write_text("")
    assert describe_provenance([model]).endswith("with uncommitted changes.")
