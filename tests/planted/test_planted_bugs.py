"""The suite of a copy made by `quorate new --like` reports each planted bug, and none of the explained survivors.

A bug's counterexample shows that it breaks a property. The explanations of the survivors are model-labelled.
"""

import pytest
from planting import ANY, BUGS, edited_files, findings, read_edits

PROTOCOLS = sorted(path.stem for path in BUGS.glob("*.toml"))
EDITS = [edit for protocol in PROTOCOLS for edit in read_edits(protocol)]
IN_CI = ("gossip", "multi-paxos", "nacos", "paxos", "raft", "redis-failover", "two-phase-commit", "zab")
"""CI plants the first bug of these protocols."""
SAMPLE = [read_edits(protocol)[0] for protocol in PROTOCOLS if protocol in IN_CI]


def cases(edits):
    return [
        pytest.param(
            edit, id=f"{edit.protocol}: {edit.rule}", marks=pytest.mark.slow if edit in SAMPLE else pytest.mark.full
        )
        for edit in edits
    ]


@pytest.mark.parametrize("edit", cases(edit for edit in EDITS if edit.violated))
def test_planted_bug_is_reported_as_a_violation(edit):
    assert edit.violated in findings(edit)["violations"]


@pytest.mark.parametrize("edit", cases(edit for edit in EDITS if edit.why))
def test_survivor_passes_the_suite(edit):
    assert findings(edit) == {"violations": {}, "problems": []}


@pytest.mark.slow
def test_every_edit_applies_and_has_one_expectation():
    for edit in EDITS:
        assert (edit.violated is None) != (edit.why is None), edit
        assert (edit.violated is None) == (edit.check is None), edit
        assert edit.violated != ANY, edit
        assert edit.new != edit.old, edit
        assert edit.new in edited_files(edit)[edit.file], edit
