"""The files that earlier releases stored still open, with the same exit codes, verdicts and counts.

Each release has a folder, whose answers `answers.py` recorded with that release.
"""

import json
import os
import runpy
import shlex
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

import quorate
from quorate.language.loading.finder import find_model
from quorate_reports.cli.app import run

HERE = Path(__file__).parent
ANSWERS = runpy.run_path(str(HERE / "answers.py"))
RELEASES = sorted(path.parent for path in HERE.glob("*/answers.json"))
TYPED = [(release, line) for release in RELEASES for line in ANSWERS["commands"](release)]
[LATEST_RELEASE] = [path.parents[1] for path in HERE.glob("*/project/test_users.py")]
REPLAY_STRINGS = {"double_click": "0:4", "two_threads": "t1@races.py:33.1x1"}
"""The schedules that release 1.0.0 reported for the failing tests of its `races.py`."""
NO_LOSS = ("Network(Update)", "Network(Update, loss=False)")
LEMMA_FOR_ASSERT = (
    "    def busy_worker(self):\n        for",
    """\
    def busy_have_worked(self):
        return all(self.status[w].has_worked for w in self.Worker if self.status[w].phase == "busy")

    lemmas = [invariant(busy_have_worked)]

    def busy_worker(self):
        for""",
)
UPGRADE_STEPS = {
    "1.3.0": {"workers.py": LEMMA_FOR_ASSERT, "weakened/workers.py": LEMMA_FOR_ASSERT},
    "1.5.0": {"votes.py": NO_LOSS, "narrowed/votes.py": NO_LOSS},
    "1.6.0": {"rumors.py": NO_LOSS},
}
"""The edits that the changelog prescribes for models whose recorded verdict has been corrected since."""
CORRECTED = {
    # The only invariant of mail.py repeats the capacity of its network, so that check is vacuous.
    ("86bd0b6", "test --workers 1"): {"exit": 10},
}
"""The recorded answers that were wrong, by release and command."""


def test_known_releases_are_recorded():
    assert {release.name for release in RELEASES} >= {
        "8754821",
        "b837b05",
        "86bd0b6",
        "78f4786d",
        "1.1.0",
        "1.2.0",
        "1.3.0",
        "1.4.0",
        "1.5.0",
        "1.6.0",
        "2.0.0",
    }


def test_a_summary_has_only_the_exit_code_verdicts_and_counts():
    states = {"generated": 5, "distinct": 3, "depth": 2, "terminal": 0}
    trace = {"steps": [{"state": {"verdict": "a variable"}}]}
    report = {"seconds": 1.5, "checks": [{"name": "lock", "verdict": "violated", "states": states, "trace": trace}]}
    assert ANSWERS["summarize"]("test --format json", 10, json.dumps(report)) == {
        "exit": 10,
        "checks": 1,
        "checks[0].verdict": "violated",
        "checks[0].states": "generated 5, distinct 3, depth 2",
        "checks[0].trace.steps": 1,
    }


@pytest.fixture
def project(request, tmp_path, monkeypatch):
    """A copy of a release's project after its upgrade steps, set as the working directory."""
    folder = shutil.copytree(request.param / "project", tmp_path / "project")
    for name, (old, new) in UPGRADE_STEPS.get(request.param.name, {}).items():
        (folder / name).write_text((folder / name).read_text().replace(old, new))
    monkeypatch.chdir(folder)
    return folder


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("project", "line"), TYPED, indirect=["project"], ids=[f"{release.name}: {line}" for release, line in TYPED]
)
def test_stored_file_gives_the_recorded_answer(project, line, request, capsys):
    release = request.node.callspec.params["project"]
    recorded = json.loads((release / "answers.json").read_text())[line] | CORRECTED.get((release.name, line), {})
    exit_code = run(shlex.split(line))
    current = ANSWERS["summarize"](line, exit_code, capsys.readouterr().out)
    if line.startswith("test weakened"):
        # The copy is not in git, so its edited claims are now undecided instead of lost.
        recorded |= {"exit": 20, "answer": "undecided"}
        recorded |= {"has_lost_claims": False} if "has_lost_claims" in recorded else {}
    # A later release may report more.
    assert {path: current.get(path) for path in recorded} == recorded


@pytest.mark.slow
@pytest.mark.parametrize("project", [HERE / "78f4786d", HERE / "1.1.0"], indirect=True, ids=lambda path: path.name)
def test_stored_search_with_faults_continues_like_a_fresh_one(project):
    model = quorate.with_faults(find_model("lock.py"), crash=1)()
    resumed = quorate.check(model, store="saved/searches/lock", resume=True)
    assert resumed.levels == quorate.check(model, strategy="exact").levels


@pytest.mark.slow
@pytest.mark.parametrize("project", [HERE / "78f4786d"], indirect=True, ids=lambda path: path.name)
@pytest.mark.parametrize("name", REPLAY_STRINGS)
def test_stored_replay_string_reproduces_its_failure(project, name, monkeypatch):
    simulation_test = runpy.run_path(str(project / "races.py"))[name]
    monkeypatch.setenv("QUORATE_SCHEDULE", "none")
    simulation_test()
    monkeypatch.setenv("QUORATE_SCHEDULE", REPLAY_STRINGS[name])
    with pytest.raises(quorate.NotAsTheModel, match="charge"):
        simulation_test()


@pytest.mark.slow
@pytest.mark.parametrize("project", [LATEST_RELEASE], indirect=True, ids=lambda path: path.name)
def test_python_tests_of_the_latest_release_pass(project):
    # Use a subprocess, because a nested pytest session would share this session's modules.
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "no:xdist", "test_users.py"],
        env={**os.environ, "PYTEST_ADDOPTS": ""},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout


@pytest.mark.slow
@pytest.mark.parametrize("project", [HERE / "collection_arguments"], indirect=True, ids=lambda path: path.name)
def test_baseline_with_collection_arguments_loses_no_claim(project):
    """The fingerprint of an action includes every field of the domains of its arguments."""
    assert run(["test", "--workers", "1", "--fresh"]) == 0


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("project", [HERE / "picks"], indirect=True, ids=lambda path: path.name)
def test_baseline_of_interpreted_picks_keeps_its_counts(project):
    """CPython counted the candidates with equal outcomes as one step, so compiled picks must do the same."""

    def counts():
        [entry] = tomllib.loads(Path("quorate.lock").read_text("utf-8"))["check"]
        return [entry[key] for key in ("generated", "cut", "digest", "actions", "properties")]

    recorded = counts()
    assert run(["test", "--workers", "1", "--fresh"]) == 0
    Path("quorate.lock").unlink()
    assert run(["test", "--workers", "1", "--update"]) == 0
    assert counts() == recorded
    assert "interpreted" not in Path("quorate.lock").read_text("utf-8")


@pytest.mark.slow
def test_a_saved_receipt_is_not_affected_by_newer_mutation_operators(tmp_path, monkeypatch):
    """Release 1.2.0 wrote this receipt. Its mutants did not yet omit `del`, `insert` or `remove`."""
    monkeypatch.chdir(shutil.copytree(HERE / "receipt", tmp_path / "receipt"))
    assert run(["receipt", "--verify", "receipt.json"]) == 0
