"""The suite of `raft-full` catches the bug of each broken variant, also when it is planted in a copy of the model."""

import functools
import json
import tomllib
from importlib.resources import files

import pytest

from quorate import check
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.runner import CheckResources, run_check
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.data.errors import Exit
from quorate_models import raft_full
from quorate_reports.commands.new.protocol_copy import protocol_files

SUITE_FILE = tomllib.loads(files("quorate_models").joinpath("suites/raft-full.toml").read_text())
CHECKS = SUITE_FILE["check"]
VARIANTS = [name for name in raft_full.__all__ if getattr(raft_full, name).expected is not None]


def model_of(entry):
    return getattr(raft_full, entry["model"].partition(":")[2] or "RaftFull")


@functools.cache
def defaults_of(model):
    return model()._meta.parameter_values


def base_of(model):
    """Return the correct model from which a variant derives, or the model itself."""
    return next(base for base in model.__mro__ if base.expected is None)


def values_of(model, parameters):
    """Return the values of all parameters, with an Enum member spelled as in a suite."""
    values = defaults_of(base_of(model)) | parameters
    return {name: getattr(value, "value", value) for name, value in values.items()}


def is_within(values, bounds):
    """Return True if the parameters that only add executions are no larger, and all others are equal."""
    limits = {name for name, value in values.items() if type(value) is int and name != "servers"} | {"duplication"}
    return all(value <= bounds[name] if name in limits else value == bounds[name] for name, value in values.items())


def covering_searches(variant):
    """Return the suite's searches of the variant's correct model, or a subclass, at bounds that expose its bug."""
    needed = values_of(variant, variant.expected.found_at)
    return [
        entry
        for entry in CHECKS
        if entry["verdict"].startswith("holds")
        and "properties" not in entry
        and issubclass(model_of(entry), base_of(variant))
        and is_within(needed, values_of(model_of(entry), entry["parameters"]))
    ]


@pytest.mark.parametrize("name", VARIANTS)
def test_suite_expects_the_variant_to_fail_within_a_search_of_the_correct_model(name):
    variant = getattr(raft_full, name)
    entry = next((entry for entry in CHECKS if model_of(entry) is variant), None)
    assert entry, "the suite lacks this variant"
    assert entry["property"] == variant.expected.property
    assert values_of(variant, entry["parameters"]) == values_of(variant, variant.expected.found_at)
    assert covering_searches(variant)


def test_every_variant_cites_a_source():
    assert VARIANTS
    assert [name for name in VARIANTS if "Source: " not in getattr(raft_full, name).__doc__] == []


def test_subclass_may_drop_the_step_invariant_that_the_lemmas_list():
    narrowed = raft_full.LoneVoterIgnoresJoint
    assert "leader_append_only" in [prop.name for prop in narrowed.lemmas]
    assert "leader_append_only" not in [
        prop.name for prop in (*narrowed._meta.model_lemmas(), *narrowed._meta.model_properties())
    ]


# test_raft_full_proof.py runs the proofs, and the test of a copy runs every other check of the correct model.
SUITE = [
    pytest.param(entry, id=entry.label, marks=pytest.mark.slow if position % 8 == 0 else pytest.mark.full)
    for position, entry in enumerate(read_shipped_suite("raft-full").checks)
    if not isinstance(entry, ProofCheck) and (position % 8 == 0 or entry.is_broken_variant)
]


@pytest.mark.parametrize("entry", SUITE)
def test_check_of_the_suite_has_its_expected_result(entry):
    outcome = run_check(entry, CheckResources(threads=1))
    assert outcome.is_as_expected, outcome.problems or outcome.error


@pytest.mark.full
def test_suite_of_a_copy_passes_with_the_shipped_baseline(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert quorate("new", "mine", "--like", "raft-full").code == Exit.HOLDS
    shipped = (tmp_path / "mine/quorate.lock").read_text()
    outcome = quorate("test", "mine", "--update")
    assert outcome.code == Exit.HOLDS
    assert (tmp_path / "mine/quorate.lock").read_text() == shipped, "run `make baselines`"
    assert max(map(len, outcome.out.splitlines())) <= 120


@pytest.mark.full
def test_rules_add_no_states():
    parameters = {"servers": 2, "snapshots": True, "transfer": True, "pre_vote": True, "reads": 1, "late": 0}
    monitored, plain = (check(model(**parameters), strategy="exact") for model in (raft_full.Rules, raft_full.RaftFull))
    assert monitored.verdict.name == "holds within bounds"
    assert monitored.states == plain.states


# The bugs of some variants, as edits of protocol.py
EDITS = {
    "CountsOldVotes": (
        "m.vote_granted and self.is_current(m, Role.CANDIDATE)",
        "m.vote_granted and self.role[m.dst] == Role.CANDIDATE",
    ),
    "LeaderGrantsPreVote": ("self.role[j] == Role.LEADER or self.hears_leader[j]", "self.hears_leader[j]"),
    "MatchIndexGoesBack": ("max(self.match_index[i][j], n)", "n"),
    "SnapshotDropsSuffix": ("if not self.has_entry(j, last_index, m.data[last_index - 1].term):", "if last_index > 0:"),
    "ChangesBeforeItCommits": (" and (self.membership == Membership.JOINT or self.has_committed_in_term(i))", ""),
    "CountsOldHeartbeats": ("m.read_id == self.read_id[m.dst]", "self.read_id[m.dst] > 0"),
    "AcksBeforeSync": ("        self.sync(m.src)\n", ""),
}
# The variants that violate a design choice first, each with a search in which it also violates another rule
BEHIND_A_DESIGN_CHOICE = {"LeaderGrantsPreVote": "transfer and PreVote"}


def test_no_other_variant_is_a_mere_departure():
    choices = SUITE_FILE["design_choices"]
    departing = {name for name in VARIANTS if getattr(raft_full, name).expected.property in choices}
    assert departing == set(BEHIND_A_DESIGN_CHOICE) <= set(EDITS)


@pytest.mark.full
@pytest.mark.parametrize("name", EDITS)
def test_search_of_the_correct_model_catches_the_edit_in_a_copy(name, quorate, tmp_path, monkeypatch):
    for path, text in protocol_files("raft-full").items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)
    protocol = tmp_path / "raft_full/protocol.py"
    old, new = EDITS[name]
    assert protocol.read_text().count(old) == 1
    protocol.write_text(protocol.read_text().replace(old, new))

    search = BEHIND_A_DESIGN_CHOICE.get(name) or covering_searches(getattr(raft_full, name))[0]["name"]
    monkeypatch.chdir(tmp_path)
    outcome = quorate("test", "--only", search, "--format", "json", "-q", "--workers", "1")
    assert json.loads(outcome.out)["answer"] == "broken", outcome.out


STALLS = [name for name in VARIANTS if issubclass(getattr(raft_full, name), raft_full.Progress)]


@pytest.mark.full
@pytest.mark.parametrize("name", STALLS)
def test_stall_is_also_caught_under_the_weaker_assumptions_of_recovery(name):
    variant = getattr(raft_full, name)
    planted = type(name, (variant, raft_full.Recovery), {"__module__": __name__})
    model = planted(**covering_searches(variant)[0]["parameters"])
    check(model, properties=[variant.expected.property], threads=1, strategy="exact").assert_violates(
        variant.expected.property
    )
