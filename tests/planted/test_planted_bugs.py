"""The suite of a copy made by `quorate new --like` reports each planted bug, and none of the explained survivors.

A bug's counterexample shows that it breaks a property. The explanations of the survivors are model-labelled.
"""

from dataclasses import replace

import pytest
from planting import ANY, BUGS, edited_files, findings, read_edits
from stored_parts import assert_same_ir

from quorate.analyses.suite.config import read_suite
from quorate.compiler.build import ModelBuild
from quorate.host.cache import ResultStore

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


@pytest.mark.full
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_each_edit_gets_the_ir_of_an_empty_cache(protocol, tmp_path):
    edits = read_edits(protocol)
    project, cache = tmp_path / "project", tmp_path / "cache"
    for edit in (replace(edits[0], new=edits[0].old), *edits):
        for name, text in edited_files(edit).items():
            (project / name).parent.mkdir(parents=True, exist_ok=True)
            (project / name).write_text(text, encoding="utf-8")
        suite = read_suite(project / "quorate.toml")
        model = suite.checks[0].load_instance()
        assert_same_ir(ModelBuild(model, cache, ResultStore(cache)), model)
