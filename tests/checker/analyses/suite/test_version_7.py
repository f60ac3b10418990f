"""A baseline of version 7 has other fingerprints of some shipped models, which must not look like edits.

Quorate 1.6.0 wrote the baseline in `version_7/`.
"""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from git_projects import git

from quorate import run_suite
from quorate.analyses.suite.baseline.lock_file import VERSION, read_baseline

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

LOCK = Path("quorate.lock")
OLD_READERS = {
    *("explicit_copies", "format_1", "old_fingerprints", "revalidation"),
    *("legacy_config", "version_5", "version_7"),
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(Path(__file__).with_name("version_7"), tmp_path / "project"))


def run(**options):
    return run_suite(workers=1, **options)


def commit():
    git("init", "-q")
    git("add", "mine.py", "quorate.toml", "quorate.lock")
    git("commit", "-qm", "Record the baseline")


def edit(old, new):
    source = Path("mine.py").read_text()
    assert old in source
    Path("mine.py").write_text(source.replace(old, new))


def assert_unchanged(result):
    assert not result.assert_verified().notes
    assert result.base is None or not (result.base.changed or result.base.lost or result.base.gained)


def versions():
    return {record.title: record.fingerprint_version for record in read_baseline(LOCK).records.values()}


def test_an_unchanged_project_passes_before_during_and_after_the_upgrade():
    old = read_baseline(LOCK).records
    assert_unchanged(run())
    commit()
    assert_unchanged(run(base="HEAD"))

    assert not run(only="gossip", update="behavior").updates[0].accepted
    assert versions() == {"gossip": VERSION, "raft": 7}
    assert_unchanged(run(base="HEAD"))

    assert not run(update="behavior").updates[0].accepted
    assert versions() == {"gossip": VERSION, "raft": VERSION}
    assert all(record.code != old[name].code for name, record in read_baseline(LOCK).records.items())
    assert_unchanged(run(base="HEAD"))
    # The record of the check that does not run has another version than that of the base.
    assert_unchanged(run(base="HEAD", only="gossip"))


def test_an_edit_is_compared_with_the_recorded_version():
    commit()
    edit("self.known[i][i] <= self.max_version", "not self.known[i][i] > self.max_version")
    result = run(base="HEAD", only="gossip").assert_verified()
    assert not result.base.lost

    edit("== self.known[j][j]", "<= self.known[j][j]")
    result = run(base="HEAD", only="gossip")
    for [loss] in (result.lost_claims, result.base.lost):
        assert "the caller is up to date" in loss.subject


def loaded_old_readers(code):
    script = f"import sys, quorate\n{code}\nprint(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", script], check=True, capture_output=True, text=True).stdout.split()
    own = [name for name in modules if name.startswith(("quorate.", "quorate_reports."))]
    return OLD_READERS.intersection(name.rpartition(".")[2] for name in own)


def test_only_an_older_file_loads_its_reader():
    assert "version_7" in loaded_old_readers("quorate.run_suite(workers=1, update=True).assert_verified()")
    current_files = """
import mine, quorate_reports.extensions.receipt.command
quorate.run_suite(workers=1, fresh=True, update=True).assert_verified()
quorate.check(mine.Mine(nodes=2), store="levels", max_depth=2)
assert quorate.check(mine.Mine, store="levels", resume=True).exit_code == 0
"""
    assert loaded_old_readers(current_files) == set()
