"""A search of an earlier release resumes only if it missed no runtime error, and its symmetry reduction was sound.

Regression: the resume key was unchanged, so `--resume` repeated the wrong *holds* of versions 1.1.0, 1.3.0 and 1.6.0.
"""

import json
import tarfile
from pathlib import Path

import pytest

import quorate
from quorate.analyses.disk_search import external_bfs, revalidation
from quorate.compiler.compile import compile_model
from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_model
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = pytest.mark.never_sampled

STORED = Path(__file__).with_name("missed_errors")
REDUCED = Path(__file__).with_name("false_symmetry")
DROPPED = Path(__file__).with_name("dropped_steps")
REFUSED = {
    "FailingAction": "failing step at depth 4",
    "FailingInvariant": "row_is_complete incorrectly at depth 4",
    "FailingStepInvariant": "failing step at depth 3",
    "FailingConstraint": "failing step at depth 3",
    "FailingWitness": "at_end incorrectly at depth 4",
    "FailsBeforeViolation": "stays_near incorrectly at depth 1",
    "DeletesMissingRow": "failing step",
    "AsymmetricLoop": "mark may be asymmetric",
}


def unpack(name, folder, stored=STORED):
    """Extract the search that an earlier release stored into `folder`, and return its model."""
    with tarfile.open(stored / "stored.tar.xz") as archive:
        for member in archive:
            path = Path(member.name)
            if path.parent.name == name:
                (folder / path.name).write_bytes(archive.extractfile(member).read())
    assert json.loads((folder / "search.json").read_text())["format"] == {STORED: 4, REDUCED: 5, DROPPED: 5}[stored]
    return find_model(f"{stored / 'models.py'}:{name}")()


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.glob("level*")}


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@pytest.mark.parametrize("name", REFUSED)
def test_wrong_search_is_refused_and_kept(name, tmp_path):
    model = unpack(name, tmp_path)
    before = contents(tmp_path)
    # The first attempt must not mark the folder as valid.
    for _ in range(2):
        with pytest.raises(UsageError, match=f"before an upgrade.*{REFUSED[name]}"):
            quorate.check(model, store=tmp_path, resume=True)
    assert contents(tmp_path) == before


@pytest.mark.slow
@pytest.mark.parametrize("name", ["GuardedAction", "EarlyWitness", "SymmetricByProof"])
def test_correct_search_resumes_and_is_revalidated_once(name, tmp_path, monkeypatch):
    model = unpack(name, tmp_path)
    resumed = quorate.check(model, store=tmp_path, resume=True)
    resumed.assert_holds()
    assert resumed.levels == quorate.check(model).levels
    monkeypatch.setattr(revalidation, "revalidate_level", None)
    quorate.check(model, store=tmp_path, resume=True).assert_holds()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["StaleFact", "FailingDefault"])
def test_false_symmetry_of_1_3_0_is_refused_and_kept(name, tmp_path):
    model = unpack(name, tmp_path, REDUCED)
    before = contents(tmp_path)
    with pytest.raises(UsageError, match=r"before an upgrade.*step may be asymmetric"):
        quorate.check(model, store=tmp_path, resume=True)
    assert contents(tmp_path) == before
    assert quorate.check(model).verdict.name != "holds"


@pytest.mark.slow
@pytest.mark.parametrize(("name", "needs_z3"), [("FreshFact", False), ("HarmlessWrite", True), ("EqualTies", True)])
def test_true_symmetry_of_1_3_0_resumes(name, needs_z3, tmp_path):
    model = unpack(name, tmp_path, REDUCED)
    assert any(find_asymmetries(compile_model(model)).values()) == needs_z3
    resumed = quorate.check(model, store=tmp_path, resume=True)
    resumed.assert_holds()
    assert resumed.symmetry.nodes == ("N",)
    assert resumed.levels == quorate.check(model).levels


@pytest.mark.slow
def test_correct_violation_is_reported_again(tmp_path):
    model = unpack("Violated", tmp_path)
    assert quorate.check(model, store=tmp_path, resume=True).verdict.name == "violated"


@pytest.mark.slow
def test_state_limit_does_not_stop_revalidation(tmp_path):
    model = unpack("GuardedAction", tmp_path)
    quorate.check(model, store=tmp_path, resume=True, max_states=2).assert_holds()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["FailingWitness", "FailsBeforeViolation"])
def test_findings_are_kept_but_not_reported_before_revalidation(name, tmp_path, monkeypatch):
    def interrupt(search, level):
        raise KeyboardInterrupt

    model = unpack(name, tmp_path)
    before = contents(tmp_path)
    monkeypatch.setattr(revalidation, "revalidate_level", interrupt)
    result = quorate.check(model, store=tmp_path, resume=True)
    assert {prop.verdict.name for prop in result.properties} == {"inconclusive"}
    assert contents(tmp_path) == before


def test_the_symmetric_example_needs_z3(tmp_path):
    system = compile_model(unpack("SymmetricByProof", tmp_path))
    assert any(find_asymmetries(system).values())
    assert json.loads((tmp_path / "search.json").read_text())["symmetric"]


@pytest.mark.slow
def test_interrupted_revalidation_is_inconclusive_and_continues(tmp_path, monkeypatch):
    model = unpack("FailingAction", tmp_path)
    revalidate_level = revalidation.revalidate_level
    levels = []

    def interrupt_once(search, level):
        levels.append(level)
        if levels == [0, 1, 2]:
            raise KeyboardInterrupt
        revalidate_level(search, level)

    monkeypatch.setattr(revalidation, "revalidate_level", interrupt_once)
    monkeypatch.setattr(external_bfs, "CHECKPOINT_SECONDS", 0)
    assert quorate.check(model, store=tmp_path, resume=True).verdict.name == "inconclusive"
    with pytest.raises(UsageError, match=REFUSED["FailingAction"]):
        quorate.check(model, store=tmp_path, resume=True)
    assert levels == [0, 1, 2, 2, 3]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["HiddenState", "HiddenStep"])
def test_search_that_dropped_a_violating_step_is_refused(name, tmp_path):
    model = unpack(name, tmp_path, DROPPED)
    for _ in range(2):
        with pytest.raises(UsageError, match=r"before an upgrade.*step at depth 3"):
            quorate.check(model, store=tmp_path, resume=True)


@pytest.mark.slow
def test_search_that_dropped_a_violating_initial_state_is_violated(tmp_path):
    model = unpack("HiddenStart", tmp_path, DROPPED)
    assert quorate.check(model, store=tmp_path, resume=True).trace.steps[-1].state == {"in_flight": 4}


@pytest.mark.slow
@pytest.mark.parametrize("is_current_format", [False, True])
def test_search_with_a_constraint_is_revalidated_once(is_current_format, tmp_path, monkeypatch):
    model = unpack("Sender", tmp_path, DROPPED)
    if is_current_format:
        quorate.check(model, store=tmp_path, resume=True)
        metadata = json.loads((tmp_path / "search.json").read_text())
        (tmp_path / "search.json").write_text(json.dumps(metadata | {"corrections": []}))
    levels = []
    monkeypatch.setattr(revalidation, "revalidate_level", lambda search, level: levels.append(level))
    for _ in range(2):
        assert quorate.check(model, store=tmp_path, resume=True).states.distinct == 3
    assert levels == [0, 1, 2]
