"""Stored files of a shipped model that a release has changed are matched against the earlier text.

Regression: two texts of `raft-paper` counted as equivalent, so a search of a subclass resumed into a false pass.
"""

import json
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from git_projects import git

from quorate import check, run_suite
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate_models.raft_paper import RaftPaper

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

STORED = Path(__file__).with_name("changed_text")
AS_SHIPPED = "raft-paper as Quorate 1.5.0 shipped it"
PATCH = """
def may_commit(self, i, n):
    return self.servers > 2 or all(j == i or self.match_index[i][j] >= n for j in self.Server)

RaftPaper.may_commit = may_commit

"""
SIZES = {"servers": 2, "commands": 1, "max_term": 1, "max_log": 1, "restarts": False}


@pytest.fixture(params=["1.5.0", "1.6.0"])
def release(request, tmp_path, monkeypatch):
    """Enter the project of a release. 1.6.0 stored the fingerprints of the text of 1.5.0."""
    with tarfile.open(STORED / "stored.tar.xz") as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
            (tmp_path / member.name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / member.name).write_bytes(archive.extractfile(member).read())
    monkeypatch.chdir(tmp_path / request.param)
    shutil.copy(STORED / "subclasses.py", ".")
    monkeypatch.setattr("quorate.analyses.suite.hunt.HUNT_SECONDS", 0)
    # `PATCH` must not outlive its test.
    monkeypatch.setattr(RaftPaper, "may_commit", RaftPaper.may_commit)
    return request.param


def edit(path, old, new):
    source = Path(path).read_text()
    assert old in source
    Path(path).write_text(source.replace(old, new))


def contents(folder):
    return {path.name: path.read_bytes() for path in Path(folder).iterdir()}


def commit():
    git("init", "-q")
    git("add", "subclasses.py", "quorate.toml", "quorate.lock")
    git("commit", "-qm", "Record the baseline")


def test_a_search_resumes_twice_and_names_the_text(release, quorate):
    command = ("check", "raft-paper", "--no-z3", "--store", "raft-paper", "--resume")
    assert AS_SHIPPED in " ".join(quorate(*command, "--max-depth", 6, "-q").out.split())
    report = json.loads(quorate(*command, "--format", "json").out)
    fresh = check(find_model("raft-paper")(**SIZES), strategy="exact")
    assert (report["earlier_text"], report["exit_code"], report["levels"]) == (AS_SHIPPED, 0, list(fresh.levels))
    assert not fresh.earlier_text


def test_a_search_with_faults_resumes(release, quorate):
    command = ("check", "raft-paper", "--faults", "partition=1", "--no-z3", "--store", "faults", "--resume")
    assert json.loads(quorate(*command, "--format", "json").out)["earlier_text"] == AS_SHIPPED


def test_python_resumes_a_subclass_and_an_instance(release):
    model = find_model("subclasses.py:Observed")
    for subject in model, model(**SIZES):
        result = check(subject, store="Observed", resume=True)
        assert (result.earlier_text, result.exit_code) == (AS_SHIPPED, Exit.HOLDS)
    assert find_model("subclasses.py:Observed") is model


def test_a_script_resumes_its_own_subclass_and_runs_once(release):
    calls = "\nimport quorate\nprint(quorate.check(Observed, store='Observed', resume=True).earlier_text)\n"
    Path("script.py").write_text(Path("subclasses.py").read_text() + calls)
    output = subprocess.run([sys.executable, "script.py"], check=True, capture_output=True, text=True).stdout
    assert output.splitlines() == [AS_SHIPPED]


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("OneByOne", "OneByOne", "OneByOne"),
        ("Observed", "== i for", "!= i for"),
        # Only the current text calls this method, so the key of the earlier text is unchanged.
        ("Observed", "    @invariant", "    def may_commit(self, i, n):\n        return True\n\n    @invariant"),
        ("Observed", "    @invariant", "    may_commit = staticmethod(lambda i, n: True)\n\n    @invariant"),
        ("Observed", "class Observed", PATCH + "class Observed"),
    ],
    ids=["override", "edit", "new override", "static override", "patch"],
)
def test_an_override_or_an_edit_is_refused(release, quorate, name, old, new):
    edit("subclasses.py", old, new)
    before = contents(name)
    assert quorate("check", f"subclasses.py:{name}", "--store", name, "--resume").code == Exit.USAGE
    assert contents(name) == before


@pytest.mark.parametrize("has_git", [False, True])
def test_an_unchanged_project_loses_no_claim_and_passes_after_its_upgrade_step(release, has_git):
    if has_git:
        commit()
    result = run_suite(workers=1, only="Observed")
    # The model has new records, so its states differ.
    assert (result.exit_code, result.lost_claims, result.uncompared) == (Exit.VACUOUS, (), ())
    run_suite(workers=1, update=True).assert_verified()
    assert run_suite(workers=1).assert_verified().exit_code == Exit.HOLDS


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("        super().count_vote", "        if len(self.Server) < 9:\n            super().count_vote"),
        ("return all(", "return len(self.Server) > 9 or all("),
        (
            "    @invariant",
            "    def may_commit(self, i, n):\n        return n > 9 or super().may_commit(i, n)\n\n    @invariant",
        ),
        ("class Observed", PATCH + "class Observed"),
    ],
    ids=["action", "property", "new override", "patch"],
)
def test_an_edited_subclass_is_not_verified(release, old, new):
    edit("subclasses.py", old, new)
    assert run_suite(workers=1, only="Observed").uncompared


def test_an_edit_is_still_compared_with_git(release):
    commit()
    edit("subclasses.py", "self.voted_for[i] == i", "not self.voted_for[i] != i")
    result = run_suite(workers=1, only="Observed")
    assert (result.lost_claims, result.uncompared) == ((), ())


COUNTER = """
from quorate import *

class Counter(Model):
    limit = Param(3)
    x = Int(0, 9, init=0)

    @action(kind={"add"})
    def up(self, kind):
        require(self.x < self.limit)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 5
"""


def test_copying_a_module_keeps_searches_and_traces(quorate, tmp_path, monkeypatch):
    """Two releases change the variables, the parameters, the properties and an argument of a model."""
    monkeypatch.chdir(tmp_path)
    module = Path("counters/model.py")
    module.parent.mkdir()
    Path("counters/__init__.py").touch()
    module.write_text(COUNTER)
    monkeypatch.syspath_prepend(tmp_path)
    spec = "counters.model:Counter"
    search = ("check", spec, "--no-z3", "--only", "small", "-p", "limit=4", "--store", "levels")
    assert quorate(*search, "--max-depth", 2).code == Exit.INCONCLUSIVE
    assert quorate("check", spec, "--no-z3", "-p", "limit=5", "--out", "out").code == Exit.SAFETY
    for version, changes in (
        ("1.9.0", [('"add"', '"increment"'), ("self.x", "self.y"), ("x = ", "y = ")]),
        ("1.10.0", [("limit", "maximum"), ("small", "is_low")]),
    ):
        copy = Path("counters/earlier_texts", version, module)
        copy.parent.mkdir(parents=True)
        shutil.copy(module, copy)
        for old, new in changes:
            edit(module, old, new)
    as_shipped = "Counter as Quorate 1.9.0 shipped it"

    report = json.loads(quorate(*search, "--resume", "--format", "json").out)
    assert (report["earlier_text"], report["levels"]) == (as_shipped, [1] * 5)
    shown = quorate("show", "out/small.trace.json", "--model", spec, "--format", "json")
    assert (shown.code, json.loads(shown.out)["again"]["earlier_text"]) == (Exit.SAFETY, as_shipped)
    for name in "counters", "counters.model":
        sys.modules.pop(name, None)
