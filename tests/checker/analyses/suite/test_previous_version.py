"""A run points at the edit since the previous version, and reports what changed since `--base`."""

import json
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import run_suite
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data

MODEL = """\
from quorate import *

class Counter(Model):
    n = Int(0, 9, init=0)

    @action(fair="weak")
    def step(self):
        require(self.has_room())
        self.n += 1

    def has_room(self):
        return self.n < 3

    @action
    def jump(self):
        require(self.n == 1)
        self.n = 3

    @invariant
    def small(self):
        return self.n <= 5

    @eventually
    def is_full(self):
        return self.n >= 3
"""
SUITE = '[[check]]\nmodel = "m.py"\n'


def git(*arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
    subprocess.run(["git", *identity, *arguments], check=True, capture_output=True)


def accept():
    run_suite(update=True, workers=1).assert_verified()
    git("add", ".")
    git("commit", "-m", "Accept")


def edit(old, new):
    assert old in Path("m.py").read_text()
    Path("m.py").write_text(Path("m.py").read_text().replace(old, new))


def counterexample():
    return run_suite(workers=1).outcomes[0].counterexample


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    (tmp_path / "repository/specs").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "repository/specs")
    Path("m.py").write_text(MODEL)
    Path("quorate.toml").write_text(SUITE)
    git("init", "..")
    accept()
    git("tag", "v1")


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("old", "new", "line", "summary"),
    [
        ("n < 3", "n < 6", 12, "Step 3 is new: before this edit, step() was disabled by has_room (m.py:8)."),
        ("n = 3", "n = 7", 17, "Step 2 is new: before this edit, jump() left n = 3 (now 7)."),
        ("n = 3", "n += 30", 17, "Step 2 is new: before this edit, jump() did not fail."),
        ("n <= 5", "n <= 2", 21, "No step is new, but before this edit, small held after the last one."),
        ("n < 3", "n < 1", 12, "the run continued with step(), which is now disabled by has_room (m.py:8)."),
    ],
)
def test_a_counterexample_names_the_step_and_quotes_the_edit(old, new, line, summary):
    edit(old, new)
    trace = counterexample()
    assert trace.divergence.summary.endswith(summary)
    removed, added = trace.divergence.lines
    assert (removed.is_removed, old in removed.text, new in added.text) == (True, True, True)
    assert trace.divergence.span.line == line
    assert "fair" not in "".join(trace.reasons)
    assert trace_from_data(trace_to_data(trace)).divergence.lines == trace.divergence.lines


def test_removed_fairness_is_still_advised():
    edit('(fair="weak")', "")
    trace = counterexample()
    assert trace.divergence.kind == "none"
    assert "it would hold" in trace.reasons[-1]


def test_versions_without_common_variables_are_not_compared():
    edit("n < 3", "n < 6")
    edit("self.n", "self.count")
    edit("    n =", "    count =")
    assert counterexample().divergence.summary.endswith("the versions have no variable in common.")


@pytest.mark.slow_after_first
@pytest.mark.parametrize("path", ['Path("top.txt")', 'Path(__file__).with_name("top.txt")'])
def test_the_old_version_reads_its_own_data_files(path):
    Path("top.txt").write_text("4")
    edit("class Counter", f"from pathlib import Path\nTOP = int({path}.read_text())\nclass Counter")
    edit("n < 3", "n < TOP")
    accept()
    Path("top.txt").write_text("6")
    edit("TOP", "LIMIT")
    assert counterexample().divergence.steps == (4, 5)


def test_loading_the_old_version_of_an_imported_file_leaves_later_checks_alone():
    Path("outer.py").write_text("from m import Counter\nclass Outer(Counter):\n    pass\n")
    check = '[[check]]\nmodel = "outer.py:Outer"\n'
    Path("quorate.toml").write_text(f'{check}{check}properties = ["small"]\n')
    accept()
    edit("n < 3", "n < 6")
    for outcome in run_suite(workers=1).outcomes:
        assert [line.text for line in outcome.counterexample.divergence.lines] == [
            "return self.n < 3",
            "return self.n < 6",
        ]


def test_the_old_version_is_found_from_a_git_hook(monkeypatch):
    edit("n < 3", "n < 6")
    monkeypatch.setenv("GIT_DIR", str(Path("../.git").resolve()))
    assert counterexample().divergence.kind == "new step"


def test_base_reports_what_the_committed_baseline_has_accepted(quorate):
    edit("n < 3", "n < 4")
    edit("def small(self):\n        return self.n <= 5", "def not_nine(self):\n        return self.n != 9")
    accept()
    assert "changed" not in quorate("test").out
    result = quorate("test", "--base", "v1", "--format", "github")
    assert result.code == 0
    assert "lost since v1: small is no longer checked" in result.out
    assert "gained since v1: not_nine is now checked" in result.out
    assert "::notice file=specs/m.py,line=12," in result.out
    assert "::error" not in result.out
    base = json.loads(quorate("test", "--base", "v1", "--format", "json").out)["base"]
    assert ([loss["subject"] for loss in base["lost_claims"]], list(base["differences"])) == (["small"], ["m.py"])


def test_base_reports_the_lost_claims_of_a_check_that_now_fails():
    edit("    @eventually\n", "")
    accept()
    edit("n < 3", "n < 6")
    assert list(map(str, run_suite(base="v1", workers=1).base.lost)) == ["is_full is no longer checked"]


def test_the_old_version_leaves_no_entry_on_the_import_path(monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    edit("class Counter", "import sys\nsys.path.append(__file__ + '.lib')\nclass Counter")
    accept()
    edit("n < 3", "n < 6")
    assert counterexample().divergence.kind == "new step"
    assert {Path(entry).resolve() for entry in sys.path if entry.endswith(".lib")} == {Path("m.py.lib").resolve()}


@pytest.mark.slow
def test_a_renamed_action_or_an_added_argument_is_not_taken_for_the_edit():
    edit("@action\n    def jump(self)", "@action(k=Int(3, 3))\n    def jump(self, k)")
    accept()
    edit("(k=Int(3, 3))\n    def jump(self, k)", "(who=Bool(), k=Int(3, 3))\n    def jump(self, who, k)")
    edit("def step", "def inc")
    edit("n < 3", "n < 6")
    assert counterexample().divergence.summary.startswith(
        "Step 3 is new: before this edit, inc() was disabled by has_room"
    )


@pytest.mark.slow
def test_an_edit_of_a_renamed_variable_is_not_blamed_on_the_property():
    edit("    n =", "    other = Bool(init=False)\n    n =")
    accept()
    edit("n = 3", "n = 7")
    edit("self.n", "self.count")
    edit("    n =", "    count =")
    assert counterexample().divergence.summary.endswith("the variable n no longer exists.")


def test_missing_history_is_reported_as_missing(tmp_path, monkeypatch):
    edit("n < 3", "n < 4")
    git("commit", "-am", "Edit")
    git("clone", "--depth=1", Path("..").resolve().as_uri(), str(tmp_path / "shallow"))
    monkeypatch.chdir(tmp_path / "shallow/specs")
    result = run_suite(base="v1", workers=1)
    assert result.exit_code == 10
    assert "missing from the git history" in result.base.notes[0]
    assert "missing from this shallow clone" in result.changes[0].lines[-1]


def test_junit_tells_failures_from_skipped_checks_and_errors(quorate):
    edit("n < 3", "n < 6")
    edit("    n = Int", "    top = Param(1)\n    n = Int")
    proof = 'engine = "prove"\nparameters = { top = "any" }'
    Path("bad.py").write_text("\n(")
    Path("quorate.toml").write_text(f'{SUITE}{SUITE}{proof}\n[[check]]\nmodel = "bad.py"\n')
    [suite] = ElementTree.fromstring(quorate("test", "--format", "junit", "--workers", "1").out)
    assert [case[0].tag for case in suite] == ["failure", "skipped", "error"]
    assert [suite.get(total) for total in ("failures", "skipped", "errors")] == ["1", "1", "1"]
    assert "▲ new step" in suite[0][0].text
    assert "::error file=specs/bad.py,line=2," in quorate("test", "--format", "github", "--only", "bad*").out
    assert "was never closed" in quorate("test", "--format", "markdown", "--only", "bad*").out


def test_github_gets_at_most_ten_errors(quorate):
    for number in range(12):
        Path(f"bad{number}.py").write_text("(")
    Path("quorate.toml").write_text(SUITE + "".join(f'[[check]]\nmodel = "bad{n}.py"\n' for n in range(12)))
    out = quorate("test", "--format", "github", "--workers", "1").out
    assert out.count("\n::error ") == 10
    assert "title=3 more errors" in out
