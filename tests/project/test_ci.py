"""`.ci/run` reports each stage truthfully, and the workflows, the shards and tests/README.md omit nothing."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

STAGES = """\
REQUIRED=(first broken last)
RELEASE=(release-extra)
OPTIONAL=(wine)
stage_release() { [[ $1 == extra && -z ${PYTEST_ADDOPTS-} ]]; }
stage_first() { true; }
stage_broken() { no-such-tool; true; }
stage_last() { true; }
"""
# Opening a named pipe blocks until the other stage opens it too.
OVERLAPPING_STAGES = """\
PAIRED=(left right)
REQUIRED=(left right alone)
RELEASE=()
OPTIONAL=()
mkfifo pipe
stage_left() { echo left starts; timeout 60 tee pipe; echo left ends; }
stage_right() { echo right starts; timeout 60 cat pipe; echo right ends; }
stage_alone() { true; }
"""


def words_of(repository, *command):
    # Under a calling `make`, an inner one inherits its variables and prints each directory that it enters.
    env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "MAKELEVEL")}
    return subprocess.run(command, cwd=repository, env=env, capture_output=True, text=True, check=True).stdout.split()


def stages(repository, array):
    return words_of(repository, "bash", "-c", f"source .ci/stages.sh; echo ${{{array}[*]}}")


@pytest.fixture
def run_ci(repository, tmp_path):
    """A function that runs `.ci/run` with other stages, and returns the process and the result of each stage."""

    def run(definitions, *arguments):
        folder = shutil.copytree(repository / ".ci", tmp_path / ".ci")
        shutil.copytree(repository / "tests/support", tmp_path / "tests/support")
        (folder / "stages.sh").write_text(definitions)
        with (folder / "tools.sh").open("a") as tools:
            tools.write("need_basics() { true; }")
        ended = subprocess.run(["bash", folder / "run", *arguments], capture_output=True, text=True)
        rows = ended.stdout.partition("== Results\n")[2].splitlines()
        return ended, dict(row.split()[:2] for row in rows)

    return run


@pytest.mark.parametrize("paired", ["", "first broken", "broken last"])
@pytest.mark.parametrize(
    ("arguments", "code", "results"),
    [
        ([], 1, {"first": "passed", "broken": "FAILED", "last": "passed", "total": "FAILED"}),
        (["last"], 0, {"last": "passed", "total": "passed"}),
        (["--skip", "broken"], 0, {"first": "passed", "broken": "skipped", "last": "passed", "total": "passed"}),
        (["frist"], 2, {}),
        (["--skip"], 2, {}),
        (["--release", "--skip", "broken"], 2, {}),
    ],
)
def test_run_ends_with_the_result_of_each_stage(arguments, code, results, paired, run_ci):
    ended, reported = run_ci(f"{STAGES}PAIRED=({paired})", *arguments)
    assert ended.returncode == code
    assert reported == results


@pytest.mark.parametrize(("requested", "allowed"), [("", [*"012345"]), ("1", ["1"]), ("all", ["all"])])
def test_run_prints_the_offset_that_its_stages_get(requested, allowed, run_ci, monkeypatch):
    monkeypatch.setenv("QUORATE_TEST_OFFSET", requested)
    ended, _ = run_ci(f"{STAGES}PAIRED=()\nstage_last() {{ printenv QUORATE_TEST_OFFSET; }}", "last")
    lines = ended.stdout.splitlines()
    [offset] = [line for line in lines if line in allowed]
    assert f"Sample offset: QUORATE_TEST_OFFSET={offset}" in lines


def test_run_refuses_an_invalid_offset(run_ci, monkeypatch):
    monkeypatch.setenv("QUORATE_TEST_OFFSET", "6")
    ended, reported = run_ci(f"{STAGES}PAIRED=()")
    assert (ended.returncode, reported) == (2, {})


def test_paired_stages_overlap_without_mixing_their_output(run_ci):
    ended, _ = run_ci(OVERLAPPING_STAGES)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "left starts\nleft ends\n" in ended.stdout
    assert "right starts\nright ends\n" in ended.stdout
    assert ended.stdout.index("== alone") > max(ended.stdout.index("left ends"), ended.stdout.index("right ends"))


def test_paired_stages_have_separate_caches(run_ci):
    """pytest removes the cached proofs when it starts, which would break a test of the other stage."""
    printing = "stage_first() { printenv PYTEST_CACHE; }\nstage_last() { printenv PYTEST_CACHE; }"
    ended, _ = run_ci(f"{STAGES}PAIRED=(first last)\n{printing}", "first", "last")
    assert {".pytest_cache/first", ".pytest_cache/last"} <= set(ended.stdout.splitlines())


def test_a_stage_gets_the_object_code_of_an_earlier_one_but_no_proofs(run_ci):
    folder = "$PYTEST_CACHE/d/quorate/quorate"
    definitions = f"""
        PAIRED=(first last)
        stage_first() {{ touch {folder}/kernel.object {folder}/lemma.proof; }}
        stage_last() {{ [[ $(ls {folder}) == kernel.object ]]; }}
        stage_between() {{ true; }}
        REQUIRED=(first between last)
    """
    ended, _ = run_ci(STAGES + definitions)
    assert ended.returncode == 0, ended.stdout


def test_the_release_check_adds_its_stages_and_ignores_options_that_weaken_them(run_ci, monkeypatch):
    monkeypatch.setenv("PYTEST_ADDOPTS", "--collect-only")
    ended, reported = run_ci(f"{STAGES}PAIRED=()\nstage_broken() {{ true; }}", "--release")
    assert ended.returncode == 0
    assert list(reported) == ["first", "broken", "last", "release-extra", "total"]


@pytest.mark.parametrize(("workflow", "array"), [("ci.yml", "REQUIRED"), ("full.yml", "OPTIONAL")])
def test_every_stage_is_in_a_workflow(workflow, array, repository):
    job = yaml.safe_load((repository / ".github/workflows" / workflow).read_text())["jobs"]["stages"]
    names = stages(repository, array)
    # GitHub runs the smoke test on Windows itself.
    assert set(" ".join(job["strategy"]["matrix"]["stages"]).split()) == set(names) - {"wine"}


def test_the_guide_says_when_to_run_each_shard(repository):
    guide = (repository / "tests/README.md").read_text()
    assert [name for name in stages(repository, "shards") if f"`{name}`" not in guide] == []


def second_tier_commands(repository, command, make="true"):
    """Run a function of the stages without its installations. Return its exit code and the `TESTS` of each `make`."""
    script = f"""
        set -e
        source .ci/stages.sh
        need_venv() {{ true; }}
        locked() {{ true; }}
        make() {{ echo "${{2#TESTS=}}"; {make}; }}
        {command}
    """
    ended = subprocess.run(["bash", "-c", script], cwd=repository, capture_output=True, text=True)
    return ended.returncode, [line.split() for line in ended.stdout.splitlines()]


def all_test_files(repository):
    return sorted(path.relative_to(repository) for path in repository.glob("tests/**/test_*.py"))


def selected_by(words, files):
    """Return the files that pytest collects, given the words of its command line."""
    included = {Path(word) for word in words if word.startswith("tests")}
    ignored = {Path(word.removeprefix("--ignore=")) for word in words if word.startswith("--ignore=")}
    return [file for file in files if included & {file, *file.parents} and not ignored & {file, *file.parents}]


def test_every_test_file_is_in_exactly_one_stage_of_the_second_tier(repository):
    slow = [name.replace("-", " ") for name in stages(repository, "REQUIRED") if name.startswith("slow-")]
    functions = [f"stage_{name}" for name in (*slow, "docs", "protocols", "etcd", "released")]
    code, commands = second_tier_commands(repository, "; ".join(functions))
    files = all_test_files(repository)
    assert code == 0
    assert sorted(file for words in commands for file in selected_by(words, files)) == files


@pytest.mark.parametrize("failing", ["tests/checker/extensions/conformance", "tests/checker"])
def test_a_stage_with_two_runs_of_pytest_fails_if_either_does(failing, repository):
    code, commands = second_tier_commands(repository, "stage_slow checker", make=f'[[ $2 != "TESTS={failing} "* ]]')
    assert code == 1
    assert commands[-1][0] == "tests/checker"


def test_every_test_file_is_in_exactly_one_shard(repository):
    files = all_test_files(repository)
    # The stage `playground` has the `full` tests of one file.
    covered = [Path(words_of(repository, "make", "--silent", "--dry-run", "test-browser")[-1])]
    for shard in stages(repository, "shards"):
        words = words_of(repository, "make", "--dry-run", "test-full", f"SHARD={shard}", "TESTS=")
        covered += selected_by(words, files)
    assert sorted(covered) == files
