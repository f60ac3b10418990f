"""A plain `check` of a shipped model tests the properties that its suite highlights, or says that it does not."""

import json

import pytest

from quorate import check
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.analyses.vacuity.vacuity import vacuous_invariants
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model, installed_model_names

NEED_ANOTHER_CLASS = {
    "gossip": ["convergence"],
    "proof-of-stake": ["safe_below_a_third"],
    "raft-full": ["leader_is_elected", "new_entry_is_committed"],
    "raft-paper": ["command_commits"],
}
THEOREMS = {"proof-of-stake": ["accountable"]}
"""Properties that are true of all values, such as that two sets of two thirds share a third."""
SHOW_A_TRADE_OFF = ("consistency", "nacos")
"""Models that violate one of their properties by design."""


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("name", installed_model_names())
def test_plain_check_tests_the_highlighted_properties(name, quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    highlighted = read_shipped_suite(name).checks[0].origin.highlight
    assert highlighted
    outcome = quorate("check", name, "--format", "json", "--no-z3")
    report = json.loads(outcome.out)
    assert outcome.code == (Exit.SAFETY if name in SHOW_A_TRADE_OFF else Exit.HOLDS)

    unchecked = report.get("unchecked_properties", [])
    assert unchecked == NEED_ANOTHER_CLASS.get(name, [])
    for headline_property in set(highlighted) - set(unchecked):
        # A quantified property has a result for each node.
        results = [item for item in report["properties"] if item["name"].partition("(")[0] == headline_property]
        assert results
        assert not any(item["cannot_fail"] for item in results)

    checked = [item["name"] for item in report["properties"] if item["name"] in highlighted]
    vacuous = vacuous_invariants(ModelBuild(find_model(name)()), checked or None, suggest=False)
    assert [item for item in highlighted if item in vacuous] == THEOREMS.get(name, [])


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("command", ["check", "prove"])
def test_a_theorem_passes_only_beside_a_property_that_can_fail(command, quorate):
    """Two sets of two thirds share a third, whatever the validators do. That both can be final depends on them."""
    arguments = [command, "proof-of-stake", "-p", "validators=4", "-p", "liars=2", "-q"]
    assert quorate(*arguments).code == Exit.HOLDS
    assert quorate(*arguments, "--only", "accountable").code == Exit.VACUOUS


@pytest.mark.parametrize("options", [[], ["-q"], ["--format", "junit"], ["-p", "nodes=2..3"]], ids=" ".join)
def test_report_names_the_property_that_needs_another_class(options, quorate):
    outcome = quorate("check", "gossip", "--no-z3", *options)
    assert outcome.code == Exit.HOLDS
    assert "convergence" in outcome.out


@pytest.mark.parametrize("arguments", [["gossip:Gossip"], ["gossip", "--faults", "crash=1"]], ids=" ".join)
def test_the_omission_does_not_depend_on_the_spelling(arguments, quorate):
    report = json.loads(quorate("check", *arguments, "--no-z3", "--format", "json").out)
    assert report["unchecked_properties"] == ["convergence"]


@pytest.mark.parametrize("arguments", [["gossip:Convergence"], ["gossip", "--only", "owner_is_ahead"]], ids=" ".join)
def test_a_chosen_class_or_property_omits_nothing(arguments, quorate):
    assert "unchecked_properties" not in json.loads(quorate("check", *arguments, "--no-z3", "--format", "json").out)


@pytest.mark.slow
@pytest.mark.never_sampled
def test_the_interface_does_not_change_the_answer(quorate):
    """The exact search of this model runs out of memory. JSON and Python used to default to it."""
    words = ["check", "paxos-paper", "--no-z3", "--max-memory", "500MB"]
    codes = {quorate(*words, "--format", name).code for name in ("text", "json", "junit", "github")}
    assert codes == {check(find_model("paxos-paper"), max_memory=500_000_000).exit_code} == {Exit.HOLDS}
