"""Every shipped protocol has a suite that passes and a copy that loads, and the protocol index describes them."""

import inspect
import json
import subprocess
import sys
from pathlib import Path

import pytest
from protocol_table import FOLDER, index_text
from source_maps import readme_text

from quorate.analyses.suite.baseline.lock_file import read_baseline
from quorate.analyses.suite.definitions.catalog import property_fingerprints
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.shipped import read_shipped_suite, resolve_suite
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model, find_variants, installed_model_names
from quorate_reports.commands.new.protocol_copy import copied_model_spec, protocol_files

IN_CI = ("nacos", "two-phase-commit")
RUN_IN_A_COPY = (*IN_CI, "raft", "raft-paper", "paxos-paper", "gossip-paper")
PROTOCOLS = [
    pytest.param(name, marks=pytest.mark.slow if name in IN_CI else pytest.mark.full)
    for name in installed_model_names()
    # test_raft_full.py runs this suite check by check, and in a copy.
    if name != "raft-full"
]


def run(folder, *words):
    """Run the command line in a new process, so that no copy sees the modules of another."""
    return subprocess.run([sys.executable, "-m", "quorate", *words], cwd=folder, capture_output=True, text=True)


def assert_verified(result):
    assert result.returncode == Exit.HOLDS, result.stdout + result.stderr
    report = json.loads(result.stdout)
    assert (report["answer"], report["new"]) == ("verified", [])


@pytest.mark.parametrize("name", PROTOCOLS)
def test_suite_passes_with_its_big_checks(name, tmp_path):
    assert_verified(run(tmp_path, "test", name, "--all", "--workers", "1", "--format", "json"))


@pytest.mark.parametrize("name", [case for case in PROTOCOLS if case.values[0] in RUN_IN_A_COPY])
def test_copy_has_a_baseline_and_passes(name, tmp_path):
    result = run(tmp_path, "new", "mine", "--like", name)
    assert result.returncode == Exit.HOLDS, result.stderr
    assert (tmp_path / "mine" / "quorate.lock").is_file()
    assert_verified(run(tmp_path / "mine", "test", "--workers", "1", "--format", "json"))


@pytest.mark.slow
def test_each_protocol_has_its_own_suite_with_all_its_variants():
    for name in installed_model_names():
        suite = read_shipped_suite(name)
        assert suite.path.stem == name
        caught = {find_model(entry.spec) for entry in suite.checks if entry.verdict == "violated"}
        assert [variant for variant in find_variants(find_model(name)) if variant not in caught] == []


def write_copy(name, folder):
    for path, text in protocol_files(name).items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text, encoding="utf-8")


@pytest.mark.parametrize("name", PROTOCOLS)
def test_every_check_of_a_copy_loads(name, tmp_path):
    write_copy(name, tmp_path)
    suite = prepare_suite(resolve_suite(str(tmp_path)))
    files = {inspect.getfile(type(check.load_instance())) for check in suite.checks}
    assert files
    assert all(Path(file).resolve().is_relative_to(tmp_path) for file in files)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["zab", "nacos", "multi-paxos-smr"])
def test_file_name_in_a_copy_selects_the_model_and_not_its_rules(name, tmp_path):
    file, _, model = copied_model_spec(find_model(name)).partition(":")
    write_copy(name, tmp_path)
    assert "class Rules(" in (tmp_path / file).read_text(encoding="utf-8")
    assert json.loads(run(tmp_path, "examples", file, "--format", "json").stdout)["class"] == model


@pytest.mark.slow
@pytest.mark.never_sampled
def test_protocol_index_is_current():
    """`make docs` updates the table."""
    assert (FOLDER / "index.md").read_text(encoding="utf-8") == index_text()


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("name", ["raft", "raft-full", "raft-paper", "paxos-paper", "gossip-paper"])
def test_shipped_baseline_has_the_current_checks_and_fingerprints(name):
    """`make baselines` updates it. The tests of the copies also compare its counts."""
    suite = prepare_suite(read_shipped_suite(name))
    checks = {check.label: check for check in suite.checks if not check.is_broken_variant and not check.is_big}
    records = {record.title: record for record in read_baseline(suite.lock).records.values()}
    assert records.keys() == checks.keys()
    for check in {check.model: check for check in checks.values()}.values():
        source = StepSource(check.load_instance())
        recorded = {claim.subject for claim in records[check.label].claims}
        properties = property_fingerprints(source, [subject.name for subject in recorded])
        assert recorded
        assert recorded <= {*properties.values(), *source.assertions()}
        assert records[check.label].code.actions == source.step_code().actions


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("folder", ["models", "invariants"])
def test_the_map_of_the_sources_is_current(folder, repository):
    assert (repository / folder / "README.md").read_text(encoding="utf-8") == readme_text(folder), "run `make docs`"
