"""A run that leaves a liveness property undecided is saved and drawn, as neither a violation nor a witness."""

import json
import re
from pathlib import Path

import pytest

CAMPAIGNS = """
from quorate import Bool, Bound, Int, Message, Model, Network, action, eventually, within

class Campaigns(Model):
    max_term = Bound(2)
    Ask = Message(term=Int(0, max_term))
    net = Network(Ask)
    term = Int(0, max_term, init=0)
    leads = Bool(init=False)

    @action(fair="weak")
    def campaign(self):
        within(self.term < self.max_term)
        self.term += 1
        self.net.send(self.Ask(term=self.term))

    @eventually
    def elected(self):
        return self.leads
"""
SAVED = Path("quorate-out/campaigns")


@pytest.mark.slow_after_first
@pytest.mark.parametrize("strategy", ["exact", "cover", "auto"])
def test_run_to_a_bound_is_saved_as_a_possible_livelock(quorate, strategy):
    Path("campaigns.py").write_text(CAMPAIGNS)
    outcome = quorate("check", "campaigns.py", "--strategy", strategy)
    assert outcome.code == 20
    assert "Possible livelock" in outcome.out
    saved = json.loads((SAVED / "elected.trace.json").read_text())
    assert (saved["kind"], saved["property"]) == ("run", "elected")
    pictures = [(SAVED / name).read_text() for name in ("elected.svg", "elected.dot")]
    shown = [quorate("show", "--format", name) for name in ("text", "mermaid")]
    assert [each.code for each in shown] == [0, 0]
    for text in (*pictures, *(each.out for each in shown)):
        assert "Possible livelock" in text
        assert not re.search("✓|✗|violat|is reached", text)
    assert '<h1 class="warn">' in quorate("show", "--format", "html").out
    assert quorate("show", "--model", "campaigns.py").code == 20


def test_run_that_leaves_a_scenario_is_saved_but_is_no_livelock(quorate):
    Path("campaigns.py").write_text(CAMPAIGNS)
    outcome = quorate("check", "campaigns.py", "--along", "campaign")
    assert outcome.code == 20
    assert "livelock" not in outcome.out + (SAVED / "elected.svg").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "has_hint"),
    [
        pytest.param({}, True, id="the counter leaves its range"),
        pytest.param({"self.term < self.max_term": "False", "self.term += 1": "pass"}, False, id="no counter"),
    ],
)
def test_a_pruned_increment_suggests_a_version(quorate, edits, has_hint):
    source = CAMPAIGNS
    for old, new in edits.items():
        source = source.replace(old, new)
    Path("campaigns.py").write_text(source)
    outcome = quorate("check", "campaigns.py", "--strategy", "exact")
    assert "Possible livelock" in outcome.out
    assert ("Version" in outcome.out) == has_hint
