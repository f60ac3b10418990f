"""The projects of earlier releases: what was typed, stored and programmed then still does what it did.

Each release has a folder, which is never edited. `answers.py` says how a release is recorded. Half of what people typed
once gave an error, since commands and formats had changed, and nothing here knew what was promised.
"""

import json
import os
import runpy
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from quorate_reports.cli.app import run

HERE = Path(__file__).parent
ANSWERS = runpy.run_path(str(HERE / "answers.py"))
RELEASES = sorted(path.parent for path in HERE.glob("*/answers.json"))
TYPED = [(release, line) for release in RELEASES for line in ANSWERS["commands"](release)]


def test_all_releases_are_here():
    assert {release.name for release in RELEASES} >= {"8754821", "b837b05", "86bd0b6"}


def test_additions_are_compatible_and_removals_are_not():
    old = {"states": 3, "variants": [{"name": "A"}, {"name": "B"}]}
    new = {"depth": 2, "states": 3, "variants": [{"name": "A", "rule": 1}, {"name": "New"}, {"name": "B"}]}
    assert list(ANSWERS["lacking"](old, new)) == []
    assert list(ANSWERS["lacking"](new, old)) == [".depth is gone", ".variants.A.rule is gone", ".variants.New is gone"]


@pytest.fixture
def project(request, tmp_path, monkeypatch):
    """A copy of the project of a release, as the current folder."""
    folder = shutil.copytree(request.param / "project", tmp_path / "project")
    monkeypatch.chdir(folder)
    return folder


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("project", "line"), TYPED, indirect=["project"], ids=[f"{release.name}: {line}" for release, line in TYPED]
)
def test_what_was_typed(project, line, request, capsys):
    release = request.node.callspec.params["project"]
    known = json.loads((release / "answers.json").read_text())[line]
    assert run(shlex.split(line)) == known["exit"]
    if "json" in known:
        assert list(ANSWERS["lacking"](known["json"], json.loads(capsys.readouterr().out))) == []


@pytest.mark.slow
@pytest.mark.parametrize("project", RELEASES, indirect=True, ids=lambda release: release.name)
def test_what_was_programmed(project):
    # pytest in pytest would take over the modules of this one
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "no:xdist", "test_users.py"],
        env={**os.environ, "PYTEST_ADDOPTS": ""},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
