"""Disk-based search on the command line: `--store`, `--resume`, and spilling to disk when memory runs out."""

import itertools
import json
from types import SimpleNamespace

import pytest

from quorate.data.errors import Exit
from quorate.host import cache

TWO = ["check", "two-phase-commit", "-p", "resource_managers=3", "--no-z3"]


def test_stopped_search_prints_resume_command(quorate, tmp_path):
    stopped = quorate(*TWO, "--store", tmp_path, "--max-depth", "5")
    assert stopped.code == Exit.INCONCLUSIVE
    command = stopped.out.splitlines()[-1].split("quorate ")[1].split()
    assert command[-2:] == [str(tmp_path), "--resume"]
    assert quorate(*command).code == Exit.HOLDS


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "words",
    [
        [*TWO, "--store", "{there}"],
        [*TWO, "--store", "{there}", "--resume", "--deadlock"],
        [*TWO, "--store", "{there}", "--resume", "-p", "resource_managers=4"],
        [*TWO, "--store", "{there}", "--resume", "--only", "consistent"],
        ["check", "lock-server", "--store", "{there}", "--resume"],
        [*TWO, "--store", "{other}"],
        [*TWO, "--store", "{other}/file"],
        [*TWO, "--store", "{new}", "--audit"],
        [*TWO, "--store", "{new}", "--max-memory", "1MB"],
        [*TWO, "--resume"],
        ["check", "two-phase-commit", "-p", "resource_managers=2..3", "--store", "{new}"],
        ["check", "paxos", "--store", "{new}"],
    ],
)
def test_invalid_store_options_are_rejected_before_search(quorate, tmp_path, words):
    folders = {name: tmp_path / name for name in ("there", "other", "new")}
    folders["other"].mkdir()
    (folders["other"] / "file").write_text("mine")
    assert quorate(*TWO, "--store", folders["there"]).code == Exit.HOLDS
    outcome = quorate(*(word.format_map(folders) for word in words))
    assert outcome.code == Exit.USAGE
    assert len(outcome.err.splitlines()) == 2
    assert (folders["other"] / "file").read_text() == "mine"


def test_search_resumes_after_checker_source_changes(quorate, tmp_path, monkeypatch):
    """Regression: editing a comment in the checker made every stored search unreadable."""
    assert quorate(*TWO, "--store", tmp_path, "--max-depth", "5").code == Exit.INCONCLUSIVE
    monkeypatch.setattr(cache, "source_digest", lambda: "another version")
    assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.HOLDS


def test_locked_store_rejects_second_search(quorate, tmp_path):
    import fcntl

    assert quorate(*TWO, "--store", tmp_path).code == Exit.HOLDS
    with (tmp_path / "lock").open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.USAGE
    assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.HOLDS


@pytest.fixture
def little_memory(tmp_path, monkeypatch):
    """The arguments of a 50,816-state check that exceeds a patched memory limit, in an empty directory."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("quorate.search.limits.default_memory_limit", lambda: 1_500_000)
    return ["check", "two-phase-commit", "-p", "resource_managers=6", "--no-z3", "--no-symmetry"]


@pytest.mark.slow
def test_search_spills_to_disk_when_memory_runs_out(quorate, little_memory, tmp_path):
    outcome = quorate(*little_memory, "--format", "json")
    assert outcome.code == Exit.HOLDS
    # The expected count comes from TLC.
    assert json.loads(outcome.out)["states"]["distinct"] == 50_816
    assert "quorate-out/two-phase-commit/levels" in outcome.err
    assert not (tmp_path / "quorate-out/two-phase-commit/levels").exists()


def test_stopped_spilled_search_can_be_resumed(quorate, little_memory):
    stopped = quorate(*little_memory, "--max-states", "50k")
    assert stopped.code == Exit.INCONCLUSIVE
    command = stopped.out.splitlines()[-1].split("quorate ", 1)[1].split()
    assert command[-2:] == ["quorate-out/two-phase-commit/levels", "--resume"]
    assert quorate(*command).code == Exit.HOLDS


@pytest.mark.parametrize("limit", [("--max-time", "10m"), ("--max-memory", "1500kB")])
def test_search_with_explicit_limit_does_not_spill(quorate, little_memory, tmp_path, limit):
    assert quorate(*little_memory, *limit).code == Exit.INCONCLUSIVE
    assert not (tmp_path / "quorate-out").exists()


def test_search_stops_before_disk_is_full(quorate, tmp_path, monkeypatch):
    """Regression: the search used all free space, leaving none for other programs."""
    free_bytes = itertools.chain([10**12] * 4, itertools.repeat(10**8))
    monkeypatch.setattr("shutil.disk_usage", lambda path: SimpleNamespace(free=next(free_bytes)))
    stopped = quorate(*TWO, "--store", tmp_path)
    assert stopped.code == Exit.INCONCLUSIVE
    assert "the disk is full" in stopped.out
