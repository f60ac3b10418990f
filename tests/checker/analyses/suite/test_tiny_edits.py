"""Each way to compare an edit decides one in the first tier. The expected results follow from the model by hand."""

from pathlib import Path

import pytest
from git_projects import commit_project, edit_model

from quorate import run_suite
from quorate.data.errors import Exit

pytestmark = [pytest.mark.never_demoted, pytest.mark.usefixtures("without_hunts")]

# In every reachable state, `got <= sent`, and the network holds the numbers from 1 to `sent`.
MODEL = """\
from quorate import *


class Link(Model):
    top = Param(2, minimum=1)
    Put = Message(number=Int(0, top))
    net = Network(Put)
    sent = Int(0, top, init=0)
    got = Int(0, top, init=0)
    is_early = Bool(init=False)

    @action
    def put(self):
        require(self.sent < self.top)
        self.sent += 1
        self.net.send(self.Put(number=self.sent))

    @receive(Put)
    def on_put(self, m):
        self.is_early = m.number > self.sent
        self.got = m.number

    @invariant
    def never_early(self):
        return not self.is_early

    @invariant
    def lags(self):
        return self.got <= self.sent
"""
SEARCH = '[[check]]\nmodel = "m.py"\n'
COVERING = SEARCH + 'strategy = "cover"\n'
PROOF = SEARCH + 'engine = "prove"\nparameters = { top = "any" }\n'
COUNTER = """\
from quorate import *


class Counter(Model):
    top = Param(2, minimum=1)
    count = Int(0, top, init=0)
    saved = Int(0, top, init=0)

    @action
    def bump(self):
        require(self.count < self.top)
        self.saved = self.count
        self.count += 1

    @action
    def reset(self):
        assert self.saved <= self.count
        self.count = 0
        self.saved = 0

    @invariant
    def lags(self):
        return self.saved <= self.count
"""


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def record(suite, model=MODEL):
    Path("m.py").write_text(model)
    Path("quorate.toml").write_text(suite)
    run_suite(update=True, workers=1).assert_verified()
    commit_project()


def after(*replacements, suite=SEARCH, model=MODEL):
    record(suite, model)
    edit_model(*replacements)
    result = run_suite(workers=1)
    assert not result.uncompared
    return result


def test_z3_finds_that_another_expression_sends_the_same_message():
    result = after("number=self.sent", "number=max(self.sent, 1)")
    assert result.exit_code == Exit.HOLDS
    assert not result.reachably_equal


def test_a_search_finds_that_a_message_differs_only_in_unreachable_states():
    result = after("number=self.sent", "number=max(self.sent, self.got)")
    assert result.exit_code == Exit.HOLDS
    assert result.reachably_equal


def test_a_detector_that_no_longer_detects_loses_its_invariant():
    result = after("m.number > self.sent", "False")
    assert "never_early" in [loss.subject for loss in result.lost_claims]


def test_a_swap_of_independent_statements_keeps_a_proof_for_any_size():
    first, second = "        self.count = 0\n", "        self.saved = 0\n"
    result = after(first + second, second + first, suite=PROOF, model=COUNTER)
    assert (result.exit_code, result.lost_claims) == (Exit.HOLDS, ())


def test_a_renamed_variable_in_reworded_code_loses_no_claim():
    """The text differs in more than the name, so only the compiled versions show that this is a renaming."""
    record(COVERING)
    edit_model("got", "latest", "self.sent += 1", "self.sent = self.sent + 1")
    [update] = run_suite(update="behavior", workers=1).assert_verified().updates
    assert "got to latest" in update.edits[0]


def test_walks_find_another_initial_state_of_a_covering_search():
    [change] = after("sent = Int(0, top, init=0)", "sent = Int(0, top, init=1)", suite=COVERING).changes
    assert [step.state["sent"] for step in change.gained.steps] == [1]


def test_another_order_of_fields_weakens_an_invariant_whose_text_is_the_same():
    """`(got, 0) < (sent, 1)` means `got <= sent`, but `(0, got) < (1, sent)` is always true."""
    major, minor = (f"    {name}: Annotated[int, Int(0, 2)]\n" for name in ("major", "minor"))
    header = "from dataclasses import dataclass\nfrom typing import Annotated\n"
    pair = f"@dataclass(frozen=True, order=True)\nclass Pair:\n{major}{minor}\n\nclass Link"
    model = header + MODEL.replace("class Link", pair).replace(
        "self.got <= self.sent", "Pair(major=self.got, minor=0) < Pair(major=self.sent, minor=1)"
    )
    result = after(major + minor, minor + major, model=model)
    assert [(loss.subject, loss.change) for loss in result.lost_claims] == [("lags", "is weaker")]


@pytest.mark.slow
def test_a_property_over_a_replaced_variable_is_not_called_weaker():
    declaration = "got = Int(0, top, init=0)", "low = Bool(init=False)\n    high = Bool(init=False)"
    write = "self.got = m.number", "self.low = m.number == 1\n        self.high = m.number == 2"
    record(SEARCH)
    edit_model(*declaration, *write, "self.got <=", "int(self.low) + 2 * int(self.high) <=")
    assert {loss.change for loss in run_suite(workers=1).lost_claims if loss.subject == "lags"} == {"was redefined"}


def test_the_base_revision_shows_a_weaker_invariant_that_the_baseline_has_accepted():
    record(SEARCH)
    edit_model("self.got <= self.sent", "self.got <= self.sent + 1")
    run_suite(update=True, workers=1)
    result = run_suite(base="HEAD", workers=1)
    assert result.exit_code == Exit.HOLDS
    assert [(loss.subject, loss.change) for loss in result.base.lost] == [("lags", "is weaker")]
