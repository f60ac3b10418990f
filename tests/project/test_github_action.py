"""The GitHub Action, tested by running its shell step as a job would."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.data.errors import Exit, Span
from quorate_reports.commands.suite.github import cut_to_limit
from quorate_reports.formats.github import annotation

yaml = pytest.importorskip("yaml")

SUMMARY_LIMIT = 1024 * 1024


@pytest.fixture
def run_action(repository, tmp_path, monkeypatch):
    """A function that runs the action in `tmp_path`, and returns the finished process and the job summary."""
    if shutil.which("bash") is None:
        pytest.skip("there is no bash")
    install, _, check, *_ = yaml.safe_load((repository / "action.yml").read_text())["runs"]["steps"]
    assert "GITHUB_ACTION_PATH" in install["run"]
    monkeypatch.chdir(tmp_path)

    def run(receipts, base="", merge="", suite=""):
        summary = tmp_path / "summary.md"
        inputs = {"SUITE": suite, "RECEIPTS": receipts, "BASE": base, "MERGE": merge}
        assert {*inputs, "XDG_CACHE_HOME"} == check["env"].keys()
        path = os.pathsep.join([str(tmp_path / "bin"), str(Path(sys.executable).parent), os.environ["PATH"]])
        done = subprocess.run(
            ["bash", "-e", "-o", "pipefail", "-c", check["run"]],
            env=os.environ | inputs | {"PATH": path, "GITHUB_STEP_SUMMARY": str(summary)},
            capture_output=True, text=True, check=False,
        )  # fmt: skip
        return done, summary.read_text()

    return run


def install_fake_quorate(script):
    command = Path("bin/quorate")
    command.parent.mkdir()
    command.write_text(f"#!/bin/sh\n{script}\n")
    command.chmod(0o755)


@pytest.mark.slow
def test_counterexample_diagram_appears_in_job_summary(run_action, quorate):
    assert quorate("new", "jobs.py").code == 0
    Path("quorate.toml").write_text('[[check]]\nmodel = "jobs.py"\nverdict = "holds"\n')
    done, markdown = run_action("jobs.py\n\n")
    assert done.returncode == 12, done.stderr
    assert "charged_once" in done.stdout
    assert "fails after 5 steps" in markdown
    assert "```mermaid\nsequenceDiagram" in markdown
    assert "\n::error file=jobs.py," in done.stdout
    assert "**Unexpected violation: `jobs.py`**" in markdown


def test_git_reads_a_checkout_that_another_user_owns(run_action, monkeypatch):
    subprocess.run(["git", "init", "--quiet"], check=True)
    Path("specs").mkdir()
    monkeypatch.setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
    assert subprocess.run(["git", "status"], capture_output=True, check=False).returncode != 0
    install_fake_quorate("git -C specs status")
    assert run_action("", suite="specs")[0].returncode == 0


@pytest.mark.parametrize(
    ("suite", "receipts", "worst"), [(12, "10", 12), (10, "12\n20", 12), (0, "20\n10\n0", 20), (12, "137\n255", 137)]
)
def test_exit_code_is_the_most_severe_one(run_action, suite, receipts, worst):
    """Regression: a receipt's exit code replaced the suite's."""
    install_fake_quorate(f'if [ "$1" = test ]; then exit {suite}; fi; exit "$2"')
    assert run_action(receipts)[0].returncode == worst


def git(*arguments):
    command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


@pytest.mark.slow
def test_a_shallow_merge_commit_is_compared_with_its_first_parent(run_action, quorate, tmp_path, monkeypatch):
    git("init", "-b", "main", "origin")
    monkeypatch.chdir("origin")
    git("commit", "--allow-empty", "-m", "Start")
    outdated_base = git("rev-parse", "HEAD")
    assert quorate("new", "jobs.py").code == 0
    broken = Path("jobs.py").read_text()
    assert quorate("mend", "jobs.py", "--apply", "1").code == 0
    Path("quorate.toml").write_text('[[check]]\nmodel = "jobs.py"\n')
    assert quorate("test", "--update").code == 0
    git("add", "jobs.py", "quorate.toml", "quorate.lock")
    git("commit", "-m", "Add the model")
    git("checkout", "-b", "edit")
    Path("jobs.py").write_text(broken)
    git("commit", "-am", "Break it")
    git("checkout", "-b", "merge", "main")
    git("merge", "--no-ff", "edit", "-m", "Merge")
    git("clone", "--depth=1", Path.cwd().as_uri(), str(tmp_path / "job"))
    monkeypatch.chdir(tmp_path / "job")

    done, markdown = run_action("", base=outdated_base, merge=git("rev-parse", "HEAD"))
    assert done.returncode == 12, done.stderr
    assert "not compared" not in markdown
    parts = ["**Broken", "is new: before this edit", "```diff", "```mermaid", "| check |"]
    assert sorted(parts, key=markdown.index) == parts
    assert Path("quorate-out/suite/test-report.html").is_file()


def test_exit_codes_are_ranked_as_in_the_checker(repository):
    assert " ".join(str(code.value) for code in reversed(Exit)) in (repository / "action.yml").read_text()


@pytest.mark.slow
def test_receipt_of_a_quoted_path_needs_no_suite(run_action, quorate):
    Path("my models").mkdir()
    assert quorate("new", "my models/jobs.py").code == 0
    assert quorate("mend", "my models/jobs.py", "--apply", "1").code == 0
    done, markdown = run_action('"my models/jobs.py"')
    assert done.returncode == 0, done.stderr
    assert "holds in" in markdown


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suite", "receipts", "error"), [(None, " \n", "no suite found"), ("[", "'", "not valid TOML")]
)
def test_fails_with_nothing_to_check_or_a_broken_suite(run_action, suite, receipts, error):
    if suite is not None:
        Path("quorate.toml").write_text(suite)
    done, _ = run_action(receipts)
    assert done.returncode == 2
    assert error in done.stderr


def test_quotes_group_words_and_nothing_is_expanded(run_action):
    install_fake_quorate('printf "<%s>" "$@"')
    done, markdown = run_action("""'a b.py' --code "c d.py" e\\ f $HOME *\r\n"unclosed.py\nlast.py""")
    assert markdown.splitlines() == [
        "<receipt><a b.py><--code><c d.py><e f><$HOME><*><--format><markdown>",
        "<receipt><last.py><--format><markdown>",
    ]
    assert done.returncode == 2
    assert 'unmatched quote: "unclosed.py' in done.stderr


def test_sections_beyond_the_size_limit_go_to_the_log(run_action):
    install_fake_quorate('if [ "$1" != test ]; then echo "start $2"; printf "%0400000d\\n" 0; echo "end $2"; fi')
    Path("quorate-out").mkdir()
    Path("quorate-out/large.trace.json").touch()
    done, markdown = run_action("a.py\nb.py\nc.py")
    assert done.returncode == 0, done.stderr
    assert len(markdown.encode()) <= SUMMARY_LIMIT
    assert "end b.py" in markdown
    assert "start c.py" not in markdown
    assert "```" not in markdown
    assert markdown.endswith("in the log: 2.\n")
    assert "end c.py" in done.stdout


def test_a_checkout_may_be_in_a_subfolder(run_action, tmp_path, monkeypatch):
    git("init", "origin")
    for message in ("base", "head"):
        git("-C", "origin", "commit", "--allow-empty", "-m", message)
    base = git("-C", "origin", "rev-parse", "HEAD~1")
    git("clone", "--depth=1", (tmp_path / "origin").as_uri(), "app")
    install_fake_quorate('echo "$@"')
    done, _ = run_action("", base=base, suite="app")
    assert f"--base {base} " in done.stdout
    assert git("-C", "app", "rev-parse", "--is-shallow-repository") == "false"
    assert git("-C", "app", "cat-file", "-t", base) == "commit"

    Path("app/m.py").touch()
    monkeypatch.setenv("GITHUB_WORKSPACE", str(tmp_path))
    assert annotation("error", "", title="", span=Span("app/m.py", 1, 0, 1, 0)).startswith("::error file=m.py,")


def test_a_long_summary_is_cut_and_its_code_block_is_closed():
    summary = cut_to_limit("**Broken**\n```diff\n" + "+ größe\n" * 200_000 + "```\n")
    assert len(summary.encode()) <= SUMMARY_LIMIT
    assert "+ größe\n```\n\nThis summary was cut" in summary


def test_a_long_annotation_keeps_its_start_and_its_end():
    message = annotation("error", "first" + "%\n" * 5000 + "last", title="").split("::")[-1]
    assert (message[:5], message[-4:]) == ("first", "last")
    assert len(message) <= 4096
