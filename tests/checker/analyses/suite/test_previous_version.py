"""A run points at the edit since the previous version, and reports what changed since `--base`."""

import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest
from git_projects import git

from quorate import run_suite
from quorate.analyses.suite.run import SuiteObserver
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate.host.revision import GitRevision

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
        ("n = 3", "n = 7", 17, "Step 2 sets n to 7; before this edit, to 3."),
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
@pytest.mark.never_sampled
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


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize("kind", ["branch", "tag"])
def test_a_reference_named_like_the_short_hash_does_not_replace_the_old_version(kind, quorate):
    """Regression: git preferred the reference, so the new version was compared with itself."""
    short = subprocess.check_output(["git", "rev-parse", "--short=7", "HEAD"], text=True).strip()
    edit("n < 3", "n < 4")
    git("commit", "-am", "Edit")
    git(kind, short)
    (change,) = run_suite(workers=1).changes
    assert change.gained.steps[-1].state == {"n": 4}
    assert quorate(*change.command.split()[1:]).code == quorate("diff", "v1:m.py", "m.py").code == 10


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
    assert [case[0].tag for case in suite.iter("testcase")] == ["failure", "skipped", "error"]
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


class Saving(SuiteObserver):
    def __init__(self, name, text):
        self.on_start = lambda _: Path(name).write_text(text)


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize("workers", [1, 2])
def test_a_run_checks_the_version_at_its_start(workers):
    Path("quorate.toml").write_text(f'{SUITE}{SUITE}properties = ["small"]')
    result = run_suite(workers=workers, fresh=True, observer=Saving("m.py", MODEL.replace("n < 3", "n < 6")))
    assert result.answer == "verified"
    assert "m.py changed during the run" in result.notes[-1]
    assert run_suite(workers=1).answer == "broken"


@pytest.mark.slow
@pytest.mark.never_sampled
def test_a_data_file_that_changes_before_a_worker_reads_it_leaves_the_run_undecided():
    Path("quorate.toml").write_text(f'{SUITE}{SUITE}properties = ["small"]')
    Path("top.txt").write_text("3")
    edit("class Counter", "from pathlib import Path\nTOP = Path('top.txt').read_text()\nclass Counter")
    before = Path("quorate.lock").read_text()
    result = run_suite(workers=2, fresh=True, update=True, observer=Saving("top.txt", "4"))
    assert (result.answer, Path("quorate.lock").read_text()) == ("undecided", before)
    assert result.outcomes[0].problems == ("top.txt changed during the run",)


@pytest.mark.slow
def test_only_the_needed_files_are_read_also_after_a_move(monkeypatch):
    Path("unrelated.py").write_text("unrelated = 1")
    accept()
    monkeypatch.chdir("..")
    Path("specs").rename("moved")
    monkeypatch.chdir("moved")
    edit("n < 3", "n < 6")
    names = set()
    read = GitRevision.read
    monkeypatch.setattr(GitRevision, "read", lambda self, path: names.add(path.name) or read(self, path))
    assert counterexample().divergence.kind == "new step"
    assert names == {"m.py", "quorate.lock"}


@pytest.mark.slow
def test_an_installed_model_is_compared_with_its_committed_source(tmp_path, monkeypatch):
    package = Path("../src/old_counters")
    package.mkdir(parents=True)
    (package / "__init__.py").write_text("")
    (package / "counter.py").write_text(MODEL)
    git("add", "..")
    git("commit", "-m", "Add a package")
    (package / "counter.py").write_text(MODEL.replace("n < 3", "n < 6"))
    shutil.copytree(package, tmp_path / "site-packages/old_counters")
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    Path("quorate.toml").write_text(SUITE.replace("m.py", "old_counters.counter"))
    assert run_suite(workers=1, base="HEAD").outcomes[0].counterexample.divergence.kind == "new step"


@pytest.mark.slow
def test_the_old_version_follows_a_submodule(tmp_path, monkeypatch):
    git("init", tmp_path / "top")
    monkeypatch.chdir(tmp_path / "top")
    git("-c", "protocol.file.allow=always", "submodule", "add", tmp_path / "repository", "lib")
    Path("quorate.toml").write_text(SUITE.replace("m.py", "lib/specs/m.py"))
    accept()
    Path("lib/specs/m.py").write_text(MODEL.replace("n < 3", "n < 6"))
    git("-C", "lib", "commit", "-am", "Edit")
    assert counterexample().divergence.kind == "new step"


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(("folder", "kind"), [("Path()", "new step"), ("Path(r'{}')", "unknown")])
def test_the_old_version_does_not_see_a_new_data_file(folder, kind):
    total = f"3 + sum(int(path.read_text()) for path in {folder.format(Path.cwd())}.glob('*.txt'))"
    edit("class Counter", f"from pathlib import Path\nTOP = {total}\nclass Counter")
    edit("n < 3", "n < TOP")
    accept()
    Path("more.txt").write_text("3")
    edit("TOP", "LIMIT")
    assert counterexample().divergence.kind == kind


@pytest.mark.slow
def test_sigterm_leaves_no_copy(tmp_path):
    edit("class Counter", "import signal\nsignal.raise_signal(signal.SIGTERM)\nclass Counter")
    git("commit", "-am", "Terminate while loading")
    (tmp_path / "temporary").mkdir()
    command = [sys.executable, "-m", "quorate", "diff", "HEAD:m.py", "m.py"]
    process = subprocess.run(command, env=os.environ | {"TMPDIR": str(tmp_path / "temporary")}, check=False)
    assert (process.returncode, list((tmp_path / "temporary").iterdir())) == (-signal.SIGTERM, [])


def test_the_error_of_git_reaches_junit(quorate):
    Path("../.git/config").write_text("[")
    [suite] = ElementTree.fromstring(quorate("test", "--base", "v1", "--format", "junit").out)
    assert ".git/config" in suite.find("system-out").text


@pytest.mark.slow
@pytest.mark.never_sampled
def test_base_notices_a_redirected_step_that_keeps_the_counts():
    edit("n == 1)\n        self.n = 3", "n == 3)\n        self.n = 0")
    accept()
    edit("n = 0", "n = 1")
    assert run_suite(workers=1).exit_code == 10
    accept()
    result = run_suite(workers=1, base="HEAD~1")
    assert (result.exit_code, len(result.base.changed)) == (0, 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    "harmless",
    [
        {"self.n += 1": "self.n += 1\n        self.is_busy = True"},
        {"Bool(init=False)": "Bool(init=True)"},
        {"(a=Bool()": "(a=Bool(), b=Bool()", "(a=True": "(a=True, b=True"},
        {"(a=True": "(a=False"},
    ],
    ids=["write", "initial value", "new field", "value of a field"],
)
def test_a_harmless_change_is_not_the_new_step(harmless):
    edit(
        "    n =",
        "    top = 3\n    Go = Message(a=Bool())\n    net = Network(Go)\n    is_busy = Bool(init=False)\n    n =",
    )
    edit("self.n += 1", "self.n += 1\n        self.net.send(self.Go(a=True))")
    edit("@action\n    def jump(self)", "@receive(Go)\n    def jump(self, m)")
    edit("self.n = 3", "goal = self.top\n        self.n = goal")
    accept()
    for old, new in {**harmless, "goal": "target", "top = 3": "top = 7"}.items():
        edit(old, new)
    divergence = counterexample().divergence
    assert (divergence.steps, [line.text for line in divergence.lines]) == ((2,), ["top = 3", "top = 7"])


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new", "steps"), [("n += 1", "n = 1 + self.n", ()), ("n = 3", "n = 7", (2,))])
def test_an_old_violation_is_reported_as_old(old, new, steps):
    edit("    n =", "    top = Param(3)\n    n =")
    edit("n < 3", "n < self.top")
    accept()
    Path("quorate.toml").write_text(SUITE + "parameters = { top = 6 }")
    edit(old, new)
    divergence = counterexample().divergence
    assert "has this violation too" in divergence.summary
    assert divergence.steps == steps
