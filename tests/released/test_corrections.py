"""A stored search or a baseline that predates a corrected result is reported with the correction, not as an edit."""

import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from quorate import with_faults
from quorate.analyses.compatibility import corrections
from quorate.analyses.compatibility.corrections import CORRECTIONS, Correction, correction_names
from quorate.analyses.suite.baseline.lock_file import read_baseline
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

PROJECT = Path(__file__).parent / "78f4786d/project"
SEARCH = ("check", "lock.py", "--no-z3", "--threads", 1, "--store", "levels", "--resume")
LOCKS = Correction("locks", "1.0.0", "the release of locks", lambda model: "holds" in model._meta.variables, True)


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(PROJECT, tmp_path / "project", ignore=shutil.ignore_patterns("mine")))


def edit(name, old, new):
    source = Path(name).read_text()
    assert old in source
    Path(name).write_text(source.replace(old, new))


def error_of(outcome):
    assert outcome.code == Exit.USAGE
    return " ".join(outcome.err.split())


def test_names_are_unique():
    assert len({correction.name for correction in CORRECTIONS}) == len(CORRECTIONS)


def test_correction_concerns_only_models_with_the_feature():
    watchdog = find_model("watchdog.py")
    assert correction_names(with_faults(watchdog, crash=1)()) == ("crashed-timers",)
    assert correction_names(watchdog()) == ()
    assert correction_names(with_faults(find_model("lock.py"), crash=1)()) == ()
    assert correction_names(find_model("shop.py:Atomic")()) == ("transactions",)


def test_correction_of_inheritance_concerns_only_bases_with_different_lists():
    disks = find_model("raft:Disks")
    both = type("Both", (disks, find_model("raft:ReadsBeforeItCommits")), {})
    with_mixin = type("WithMixin", (type("Mixin", (), {}), disks), {})
    assert correction_names(both()) == ("bases",)
    assert correction_names(with_mixin()) == ()


def test_search_with_crashed_timers_from_1_0_0_is_refused_and_kept(quorate):
    folder = Path("saved/searches/watchdog-crash")
    before = {path.name: path.read_bytes() for path in folder.iterdir() if path.name != "lock"}
    error = error_of(quorate("check", "watchdog.py", "--faults", "crash=1", "--no-z3", "--store", folder, "--resume"))
    assert "timers of crashed nodes after version 1.0.0" in error
    assert "edit" not in error
    assert {name: (folder / name).read_bytes() for name in before} == before


@pytest.mark.slow
def test_search_that_began_after_a_correction_resumes_and_reports_edits(quorate):
    command = ("check", "watchdog.py", "--faults", "crash=1", "--no-z3", "--store", "levels", "--resume")
    assert quorate(*command, "--max-depth", 2).code == Exit.INCONCLUSIVE
    assert quorate(*command, "--max-depth", 3).code == Exit.INCONCLUSIVE
    edit("watchdog.py", "self.beat[s] = 2", "self.beat[s] = 1")
    error = error_of(quorate(*command))
    assert "was edited since this search began: heartbeat" in error
    assert "upgrade" not in error


@pytest.mark.slow
def test_new_row_refuses_older_searches_and_older_versions_refuse_newer_searches(quorate, monkeypatch):
    assert quorate(*SEARCH).code == Exit.HOLDS
    with monkeypatch.context() as patch:
        patch.setattr(corrections, "CORRECTIONS", (*CORRECTIONS, LOCKS))
        assert LOCKS.subject in error_of(quorate(*SEARCH))
        shutil.rmtree("levels")
        assert quorate(*SEARCH).code == Exit.HOLDS
    assert "newer version" in error_of(quorate(*SEARCH))


@pytest.mark.slow
def test_row_that_forces_no_restart_only_explains_a_different_key(quorate, monkeypatch):
    assert quorate(*SEARCH).code == Exit.HOLDS
    monkeypatch.setattr(corrections, "CORRECTIONS", (*CORRECTIONS, replace(LOCKS, forces_restart=False)))
    assert quorate(*SEARCH).code == Exit.HOLDS
    edit("lock.py", "<= 1", "<= 2")
    error = error_of(quorate(*SEARCH))
    assert "mutual_exclusion. Unless you edited the model" in error
    assert LOCKS.subject in error


@pytest.mark.slow
def test_baseline_names_a_correction_until_it_is_updated(quorate):
    def upgrade_notes():
        report = json.loads(quorate("test", "crashes", "--workers", 1, "--format", "json").out)
        assert all(check["differences"] for check in report["checks"])
        return [check["upgrade_note"] for check in report["checks"]]

    # The alarm is off, so the verdicts do not depend on the correction.
    edit("watchdog.py", "self.alarm = True", "self.alarm = False")
    edit("watchdog.py", "self.beat[s] = 2", "self.beat[s] = 1")
    without_crashes, with_crashes = upgrade_notes()
    assert without_crashes is None
    assert "if you did not edit the model" in with_crashes
    assert "timers of crashed nodes" in with_crashes
    assert "timers of crashed nodes" in " ".join(quorate("test", "crashes", "--workers", 1).out.split())
    quorate("test", "crashes", "--workers", 1, "--update")
    assert "corrections = " in Path("crashes/quorate.lock").read_text()
    edit("watchdog.py", "self.beat[s] = 1", "self.beat[s] = 2")
    assert upgrade_notes() == [None, None]


@pytest.mark.slow
def test_partial_update_keeps_the_age_of_other_entries(quorate):
    quorate("test", "--workers", 1, "--update", "--only", "lock*")
    before = read_baseline(PROJECT / "quorate.lock").records
    after = read_baseline(Path("quorate.lock")).records
    assert {name: replace(record, claims=None, variables=(), code=None) for name, record in after.items()} == before
    assert all((record.claims is not None) == name.startswith("lock") for name, record in after.items())
