"""`quorate diff` between models and git revisions, and the workflow of editing, diffing, and retesting."""

import inspect
import json
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model


@pytest.fixture
def repository(tmp_path, monkeypatch):
    """A git repository with the Raft election model and a suite, as the working directory."""
    monkeypatch.chdir(tmp_path)
    Path("raft.py").write_text(Path(inspect.getsourcefile(find_model("raft-election"))).read_text())
    Path("quorate.toml").write_text('[[check]]\nmodel = "raft.py:RaftElection"\nparameters = { max_term = 1 }\n')
    for command in (["init", "-q"], ["add", "."], ["commit", "-q", "-m", "elections"]):
        git(*command)
    return tmp_path


def git(*arguments):
    who = ["-c", "user.name=somebody", "-c", "user.email=somebody@localhost"]
    subprocess.run(["git", *who, *arguments], check=True, capture_output=True)


def edit(old, new):
    text = Path("raft.py").read_text()
    assert text.count(old) == 1
    Path("raft.py").write_text(text.replace(old, new))


GUARD = "return self.voted_for[i] in (None, candidate)"


@pytest.mark.slow
def test_diff_and_suite_fail_until_removed_guard_is_restored(repository, quorate):
    spec = "raft.py:RaftElection"
    diff = ("diff", f"HEAD:{spec}", spec, "-p", "max_term=1", "--format", "json")
    verify = ("test", "--workers", "1", "--format", "json")
    assert quorate(*verify, "--update").code == 0
    assert quorate(*diff).code == 0

    edit(GUARD, "return True")
    result = quorate(*diff)
    report = json.loads(result.out)
    assert result.code == report["exit_code"] == Exit.SAFETY
    changed = {row["property"]: row["new"] for row in report["verdicts"]}
    assert [name for name, verdict in changed.items() if verdict == "violated"] == ["election_safety"]
    assert list(report["gained"]["actions"]) == ["on_request_vote"]
    assert report["gained"]["trace"]["steps"][-1]["action"] == "on_request_vote"
    assert not report["refines"]
    assert quorate(*(word for word in diff if word not in ("--format", "json"))).code == Exit.SAFETY
    assert list(Path("quorate-out/diff/gained").glob("*.svg"))
    result = quorate(*verify)
    assert result.code == Exit.SAFETY
    (check,) = json.loads(result.out)["checks"]
    assert check["trace"]["property"] == "election_safety"
    assert check["differences"]

    edit("return True", GUARD)
    assert quorate(*diff).code == 0
    assert quorate(*verify).code == 0


@pytest.mark.slow
def test_revisions_resolve_from_subdirectory(repository, quorate, monkeypatch):
    Path("models").mkdir()
    Path("raft.py").rename("models/raft.py")
    git("add", "-A")
    git("commit", "-q", "-m", "moved")
    options = ("--format", "json", "-p", "max_term=1")
    assert quorate("diff", "HEAD~1:raft.py:RaftElection", "models/raft.py:RaftElection", *options).code == 0
    monkeypatch.chdir("models")
    assert quorate("diff", "HEAD:raft.py:RaftElection", "raft.py:RaftElection", *options).code == 0
    assert quorate("diff", "HEAD:models/raft.py:RaftElection", "raft.py:RaftElection", *options).code == 0


@pytest.mark.slow
@pytest.mark.never_sampled
def test_revision_imports_modules_from_same_revision(repository, quorate):
    options = ("--format", "json", "-p", "max_term=1")
    text = Path("raft.py").read_text().replace(GUARD, "return may(self.voted_for[i], candidate)")
    Path("raft.py").write_text(text.replace("from quorate ", "from rules.votes import may\nfrom quorate ", 1))
    Path("rules").mkdir()
    Path("rules/__init__.py").touch()
    Path("rules/votes.py").write_text("def may(voted, candidate):\n    return voted in (None, candidate)\n")
    git("add", "-A")
    git("commit", "-q", "-m", "a rule of its own")
    spec = "raft.py:RaftElection"
    # Change only the imported module, not the model file.
    Path("rules/votes.py").write_text("def may(voted, candidate):\n    return True\n")
    assert quorate("diff", f"HEAD~1:{spec}", f"HEAD:{spec}", *options).code == 0
    assert quorate("diff", f"HEAD:{spec}", spec, *options).code == Exit.SAFETY
    assert quorate("diff", spec, f"HEAD:{spec}", *options).code == Exit.VACUOUS
    git("commit", "-q", "-a", "-m", "votes are free")
    assert quorate("diff", f"HEAD~1:{spec}", f"HEAD:{spec}", *options).code == Exit.SAFETY
    assert quorate("diff", f"HEAD:{spec}", spec, *options).code == 0


@pytest.mark.slow
@pytest.mark.never_sampled
def test_revision_imports_editable_package_from_same_revision(repository, quorate, monkeypatch):
    options = ("--format", "json", "-p", "max_term=1")
    for folder in ("models", "src/ballots"):
        Path(folder).mkdir(parents=True)
    Path("src/ballots/__init__.py").write_text("from ballots.votes import may\n")
    Path("src/ballots/votes.py").write_text("def may(voted, candidate):\n    return voted in (None, candidate)\n")
    text = Path("raft.py").read_text().replace(GUARD, "return may(self.voted_for[i], candidate)")
    Path("models/raft.py").write_text(text.replace("from quorate ", "from ballots import may\nfrom quorate ", 1))
    git("add", "-A")
    git("commit", "-q", "-m", "a package")
    # Mimic an editable install.
    monkeypatch.syspath_prepend(str(repository / "src"))
    Path("src/ballots/votes.py").write_text("def may(voted, candidate):\n    return True\n")
    spec = "models/raft.py:RaftElection"
    try:
        assert quorate("diff", f"HEAD:{spec}", spec, *options).code == Exit.SAFETY
        current_module = sys.modules["ballots.votes"]
        assert Path(current_module.__file__).is_relative_to(repository)
        # This also works after the working copy's module is imported, and leaves that module in place.
        assert quorate("diff", spec, f"HEAD:{spec}", *options).code == Exit.VACUOUS
        assert sys.modules["ballots.votes"] is current_module
    finally:
        for name in ("ballots", "ballots.votes"):
            sys.modules.pop(name, None)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("old", "options", "code"),
    [
        ("HEAD:nothing.py", [], Exit.LOAD),
        ("NOWHERE:raft.py:RaftElection", [], Exit.LOAD),
        ("raft.py:RaftElection", ["-p", "bogus=1"], Exit.PARAMETER),
        ("raft.py:RaftElection", ["-p", "max_term=1..2"], Exit.USAGE),
        ("raft.py:RaftElection", ["--max-states", "10"], Exit.USAGE),
        ("raft.py:RaftElection", ["--map", "raft.py:nothing"], Exit.PARAMETER),
        ("raft.py:RaftElection", ["--map", "raft.py"], Exit.PARAMETER),
        ("lock-server", [], Exit.USAGE),
    ],
)
def test_invalid_diff_arguments_are_reported(repository, quorate, old, options, code):
    result = quorate("diff", old, "raft.py:RaftElection", *options)
    assert result.code == code
    assert result.err.startswith("error: ")


MAPPED = """\
from quorate import Int, Model, action, require


class Coarse(Model):
    n = Int(0, 4, init=0)

    @action()
    def up(self):
        require(self.n < 4)
        self.n += 2


class Fine(Model):
    half = Int(0, 4, init=0)

    @action()
    def up(self):
        require(self.half < 4)
        self.half += 1


def rounded(m):
    return {"n": m.half // 2 * 2}
"""


def test_map_option_loads_refinement_mapping_from_file(tmp_path, monkeypatch, quorate):
    monkeypatch.chdir(tmp_path)
    Path("count.py").write_text(MAPPED)
    result = quorate("diff", "count.py:Coarse", "count.py:Fine", "--map", "count.py:rounded", "--format", "json")
    assert (result.code, json.loads(result.out)["refines"]) == (0, True)
    assert quorate("diff", "count.py:Coarse", "count.py:Fine").code == Exit.USAGE
