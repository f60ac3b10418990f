"""The sample offset follows the commit, and no case is lost between the tiers and the offsets."""

import os
import re
import shlex
import subprocess
import sys
from collections import Counter

import pytest
from durations import RECORD, format_durations, merge_log, read_durations
from sample_offset import VARIABLE, choose_offset
from tiers import SAMPLED_TESTS, read_sampled_tests

EXAMPLES = """
import pytest

pytestmark = pytest.mark.slow

@pytest.mark.parametrize("n", range(12))
def test_many(n): pass

def test_single(): pass

@pytest.mark.never_sampled
@pytest.mark.parametrize("n", range(3))
def test_protected(n): pass

@pytest.mark.parametrize("n", [pytest.param(0, marks=pytest.mark.never_sampled), 1])
def test_partly_protected(n): pass

@pytest.mark.full
def test_long(): pass
"""
# The tests advance a fake CPU clock.
TIMED_EXAMPLES = """
import durations
import pytest

clock = []
durations._cpu_seconds = lambda: sum(clock)

@pytest.fixture(scope="module")
def shared(): clock.append(5)

def test_quick(shared): pass

@pytest.mark.parametrize("name", ["a b"])
def test_long(name): clock.append(5)

@pytest.mark.never_demoted
def test_kept(): clock.append(5)
"""
COMPARISON = """
@pytest.mark.slow
@pytest.mark.parametrize("n", [*range({count}), pytest.param("long", marks=pytest.mark.full)])
def test_of_{count}(n): pass
"""
ORACLE_IN_NAME = re.compile(
    r"oracle|brute_force|cpython|_tlc|_agrees?_|random_models|cvc5_confirms|replays_on_(postgres|mariadb)"
    r"|_match(es)?_(the_)?(python|native|reference|exact|enumeration)"
)
OFFSETS = [*"012345"]
MANY = {f"test_many[{n}]" for n in range(12)}
SAMPLED = {*MANY, "test_single", "test_partly_protected[1]"}
PROTECTED = {*(f"test_protected[{n}]" for n in range(3)), "test_partly_protected[0]"}


@pytest.fixture
def run_pytest(repository, tmp_path):
    """A function that runs pytest with this project's plugins in `tmp_path`, and returns the process and the cases
    that passed."""
    (tmp_path / "test_examples.py").write_text(EXAMPLES)
    (tmp_path / SAMPLED_TESTS).parent.mkdir(parents=True)
    functions = re.findall(r"def (\w+)", EXAMPLES)
    (tmp_path / SAMPLED_TESTS).write_text("".join(f"test_examples.py::{name}\n" for name in functions))

    def run(offset, *arguments):
        settings = ["-c", repository / "pyproject.toml", "--rootdir", tmp_path, "-o", "testpaths=."]
        command = [sys.executable, "-m", "pytest", "-qrp", *settings]
        environment = os.environ | {
            VARIABLE: offset,
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "PYTEST_PLUGINS": "durations,tiers",
            "PYTHONPATH": str(repository / "tests/support"),
        }
        ended = subprocess.run([*command, *arguments], cwd=tmp_path, env=environment, capture_output=True, text=True)
        return ended, set(re.findall(r"^PASSED \S+::(.+)", ended.stdout, re.MULTILINE))

    return run


def recipe_of(repository, *arguments):
    """Return the words of the commands that a target of the Makefile runs."""
    command = ["make", "--dry-run", "--assume-old=.venv/.installed-dev", *arguments, "VENV=.venv", "TESTS="]
    return shlex.split(subprocess.run(command, cwd=repository, capture_output=True, text=True, check=True).stdout)


def markers_of(repository, *arguments):
    """Return the marker expression that a target of the Makefile passes to pytest."""
    words = recipe_of(repository, *arguments)
    return words[words.index("-m", words.index("pytest")) + 1]


@pytest.mark.slow
def test_each_sampled_case_runs_at_one_offset_and_a_protected_case_at_all(run_pytest, repository):
    runs = [run_pytest(offset, "-m", markers_of(repository, "test-slow"))[1] for offset in OFFSETS]
    counts = Counter(case for passed in runs for case in passed)
    assert counts == dict.fromkeys(SAMPLED, 1) | dict.fromkeys(PROTECTED, len(OFFSETS))
    assert [len(passed & MANY) for passed in runs] == [2] * len(OFFSETS)


@pytest.mark.slow
def test_every_offset_has_a_case_of_each_comparison_with_an_oracle(run_pytest, tmp_path):
    counts = range(1, 8)
    comparisons = "".join(COMPARISON.format(count=count) for count in counts)
    (tmp_path / "test_examples.py").write_text(f"import pytest\n{comparisons}")
    (tmp_path / SAMPLED_TESTS).write_text("".join(f"test_examples.py::test_of_{count} oracle\n" for count in counts))
    runs = [run_pytest(offset)[1] for offset in OFFSETS]
    for passed in runs:
        assert {case.partition("[")[0] for case in passed} == {f"test_of_{count}" for count in counts}
        assert len(passed) <= len(counts) + 1
    assert set().union(*runs) == {f"test_of_{count}[{n}]" for count in counts for n in range(count)}


def test_a_sampled_test_that_names_an_oracle_is_listed_as_a_comparison(repository):
    has_oracle = read_sampled_tests(repository)
    comparisons = list(filter(ORACLE_IN_NAME.search, has_oracle))
    assert comparisons
    assert [function for function in comparisons if not has_oracle[function]] == []


@pytest.mark.slow
@pytest.mark.parametrize("path", [".", "test_examples.py"])
def test_the_stages_and_the_shards_run_each_case_once(path, run_pytest, repository):
    shard = ["test-full", "SHARD=others"]
    assert f"{VARIABLE}=none" in recipe_of(repository, *shard)
    assert run_pytest("none", path, "-m", markers_of(repository, *shard))[1] == SAMPLED | {"test_long"}
    assert run_pytest("none", path, "-m", markers_of(repository, "test-slow"))[1] == PROTECTED


@pytest.mark.slow
def test_the_offset_all_disables_sampling(run_pytest):
    assert run_pytest("all")[1] == SAMPLED | PROTECTED


@pytest.mark.slow
@pytest.mark.parametrize("offset", ["0", "1"])
def test_a_named_test_or_file_runs_at_every_offset(offset, run_pytest):
    assert run_pytest(offset, "test_examples.py")[1] == SAMPLED | PROTECTED
    _, passed = run_pytest(offset, "test_examples.py::test_single", "./test_examples.py::test_many[4]")
    assert passed == {"test_single", "test_many[4]"}


@pytest.mark.slow
def test_workers_use_the_printed_offset(run_pytest):
    ended, passed = run_pytest("", "-p", "xdist.plugin", "-n", "2")
    [offset] = re.findall(rf"{VARIABLE}=(\d)", ended.stdout)
    assert ended.returncode == 0
    assert passed == run_pytest(offset)[1] > PROTECTED


@pytest.mark.slow
def test_an_invalid_offset_is_a_usage_error(run_pytest):
    assert run_pytest("6")[0].returncode == pytest.ExitCode.USAGE_ERROR


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["0", "2"])
def test_a_long_case_is_reported_and_recorded(workers, run_pytest, tmp_path):
    (tmp_path / "test_examples.py").write_text(TIMED_EXAMPLES)
    ended, _ = run_pytest("0", "-p", "xdist.plugin", "-n", workers)
    assert ended.returncode == 0
    assert re.findall(r"5\.0 s +(.+)", ended.stdout) == ["test_examples.py::test_long[a b]"]
    (tmp_path / RECORD).write_text(format_durations({"test_examples.py::test_gone": 3}))
    merge_log(tmp_path)
    assert read_durations(tmp_path / RECORD) == {f"test_examples.py::test_{name}": 5 for name in ("long[a b]", "kept")}


@pytest.mark.slow
def test_a_case_that_has_become_short_leaves_the_record(run_pytest, tmp_path):
    (tmp_path / "test_examples.py").write_text(TIMED_EXAMPLES)
    (tmp_path / RECORD).write_text(format_durations({"test_examples.py::test_quick": 3}))
    run_pytest("0", "-k", "quick")
    assert merge_log(tmp_path) == {}


@pytest.mark.slow
def test_a_recorded_case_is_in_the_second_tier_at_every_offset(run_pytest, repository, tmp_path):
    (tmp_path / "test_examples.py").write_text(TIMED_EXAMPLES)
    cases = {f"test_examples.py::{name}": 5 for name in ("test_long[a b]", "test_kept", "gone")}
    (tmp_path / RECORD).write_text(format_durations(cases))
    assert run_pytest("0", "-m", markers_of(repository, "test"))[1] == {"test_quick", "test_kept"}
    for offset in OFFSETS:
        assert run_pytest(offset, "-m", markers_of(repository, "test-slow"))[1] == {"test_long[a b]"}


def test_every_listed_test_exists(repository):
    listed = [line.split("::") for line in read_sampled_tests(repository)]
    assert listed
    assert [name for file, name in listed if f"def {name}(" not in (repository / file).read_text()] == []


def git(folder, *words):
    dates = dict.fromkeys(["GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"], "2020-01-01T00:00:00Z")
    environment = {"PATH": os.environ["PATH"], **dates}
    command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *words]
    subprocess.run(command, cwd=folder, env=environment, capture_output=True, check=True)


def test_the_offset_changes_with_the_commit_and_is_the_same_in_a_shallow_clone(tmp_path, monkeypatch):
    monkeypatch.delenv(VARIABLE, raising=False)
    git(tmp_path, "init")
    offsets = []
    for number in range(40):
        git(tmp_path, "commit", "--allow-empty", "--message", str(number))
        offsets.append(choose_offset(tmp_path))
    assert set(offsets) == set(OFFSETS)
    git(tmp_path, "clone", "--depth=1", tmp_path.as_uri(), "shallow")
    assert choose_offset(tmp_path / "shallow") == offsets[-1]


@pytest.mark.parametrize("has_git", [True, False])
def test_without_a_commit_the_offset_changes_with_the_source(has_git, tmp_path, monkeypatch):
    monkeypatch.delenv(VARIABLE, raising=False)
    if not has_git:
        monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "checker").mkdir()
    offsets = set()
    for number in range(40):
        (tmp_path / "checker/module.py").write_text(str(number))
        offsets.add(choose_offset(tmp_path))
    assert offsets == set(OFFSETS)
