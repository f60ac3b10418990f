"""A passing check names the picks from a set of the state whose order can matter."""

import re

import pytest

from quorate import check
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import smt_check_cache

pytestmark = pytest.mark.never_sampled

SOURCE = """\
from quorate import *
class Election(Model):
    Server = Node(2)
    heard = Set(Server, init=set())
    term = Map(Server, Int(0, 1), init=0)
    leader = Var(Server | None, init=None)

    @action(s=Server)
    def elect(self, s):
        self.heard.add(s)
        {statement}

    @invariant
    def safe(self):
        return {condition}
"""
BEST = "max(self.heard, key=lambda c: self.term[c])"


@pytest.fixture
def warned_lines(tmp_path):
    def run(statement, condition="self.leader is None or self.leader in self.heard", **options):
        path = tmp_path / "election.py"
        path.write_text(SOURCE.format(statement=statement, condition=condition))
        result = check(find_model(str(path)), **options)
        assert not result.cut_short
        return [int(line) for line in re.findall(r"tie-break in election.py:(\d+)", "\n".join(result.warnings))]

    return run


@pytest.mark.parametrize(
    "statement",
    [
        f"self.leader = {BEST}",
        "self.leader = min((c for c in self.heard), key=lambda c: (self.term[c], 0))",
        "self.leader = next(iter(self.heard))",
        "self.leader = next((c for c in self.heard if self.term[c] == 0), None)",
        "self.leader = list(self.heard)[0]",
        "self.leader = sorted(self.heard, key=lambda c: self.term[c])[-1]",
        "for c in self.heard: self.leader = c",
    ],
)
def test_a_pick_is_named(warned_lines, statement):
    assert warned_lines(statement) == [11]


@pytest.mark.parametrize("options", [{"reduce": True}, {"symmetry": False}, {"along": "elect(s1), ..."}])
def test_each_kind_of_search_warns(warned_lines, options):
    assert warned_lines(f"self.leader = {BEST}", **options) == [11]


def test_a_pick_in_a_property_is_named(warned_lines):
    assert warned_lines(f"self.leader = {BEST}", f"not self.heard or self.leader == {BEST}") == [11, 15]


@pytest.mark.parametrize(
    "statement", [f"self.term[s] = self.term[{BEST}]", "if len(self.heard) == 1: self.leader = next(iter(self.heard))"]
)
def test_a_tie_that_cannot_matter_has_no_warning(warned_lines, statement):
    assert warned_lines(statement) == []


def test_a_violation_has_no_warning(warned_lines):
    assert warned_lines(f"self.leader = {BEST}", "self.leader is None") == []


def test_the_hinted_rewrite_needs_no_solver(warned_lines, monkeypatch):
    monkeypatch.setattr(smt_check_cache, "drop_provable_asymmetries", None)
    assert warned_lines("require(all(self.term[c] <= self.term[s] for c in self.heard)); self.leader = s") == []
