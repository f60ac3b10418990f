"""What the command says of searches in a folder."""

import itertools
import json
from types import SimpleNamespace

import pytest

from quorate.data.errors import Exit
from quorate.host import cache

TWO = ["check", "two-phase-commit", "-p", "resource_managers=3", "--no-z3"]


def test_a_search_that_was_ended_names_the_command_that_goes_on(quorate, tmp_path):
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
def test_what_cannot_be_is_refused_before_anything_is_searched(quorate, tmp_path, words):
    places = {name: tmp_path / name for name in ("there", "other", "new")}
    places["other"].mkdir()
    (places["other"] / "file").write_text("mine")
    assert quorate(*TWO, "--store", places["there"]).code == Exit.HOLDS
    outcome = quorate(*(word.format_map(places) for word in words))
    assert outcome.code == Exit.USAGE
    assert len(outcome.err.splitlines()) == 2
    assert (places["other"] / "file").read_text() == "mine"


def test_a_search_that_was_begun_with_other_source_text_goes_on(quorate, tmp_path, monkeypatch):
    """A comment in the checker once made every stored search unreadable."""
    assert quorate(*TWO, "--store", tmp_path, "--max-depth", "5").code == Exit.INCONCLUSIVE
    monkeypatch.setattr(cache, "source_digest", lambda *folders: "".join(folders))
    assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.HOLDS


def test_two_searches_do_not_share_a_folder(quorate, tmp_path):
    import fcntl

    assert quorate(*TWO, "--store", tmp_path).code == Exit.HOLDS
    with (tmp_path / "lock").open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.USAGE
    assert quorate(*TWO, "--store", tmp_path, "--resume").code == Exit.HOLDS


@pytest.fixture
def little_memory(tmp_path, monkeypatch):
    """So much that a search of 50,816 states does not fit; files go to an empty folder."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("quorate.search.limits.memory_to_use", lambda: 1_500_000)
    return ["check", "two-phase-commit", "-p", "resource_managers=6", "--no-z3", "--no-symmetry"]


@pytest.mark.slow
def test_a_search_that_outgrows_the_memory_goes_on_in_files(quorate, little_memory, tmp_path):
    done = quorate(*little_memory, "--format", "json")
    assert done.code == Exit.HOLDS
    # TLC's counts
    assert json.loads(done.out)["states"]["distinct"] == 50_816
    assert "quorate-out/two-phase-commit/levels" in done.err
    assert not (tmp_path / "quorate-out/two-phase-commit/levels").exists()


def test_if_it_does_not_end_its_files_are_left_for_the_next_command(quorate, little_memory):
    stopped = quorate(*little_memory, "--max-states", "50k")
    assert stopped.code == Exit.INCONCLUSIVE
    command = stopped.out.splitlines()[-1].split("quorate ", 1)[1].split()
    assert command[-2:] == ["quorate-out/two-phase-commit/levels", "--resume"]
    assert quorate(*command).code == Exit.HOLDS


@pytest.mark.parametrize("limit", [("--max-time", "10m"), ("--max-memory", "1500kB")])
def test_a_search_with_a_limit_ends_where_memory_does(quorate, little_memory, tmp_path, limit):
    assert quorate(*little_memory, *limit).code == Exit.INCONCLUSIVE
    assert not (tmp_path / "quorate-out").exists()


def test_a_search_leaves_room_on_the_disk(quorate, tmp_path, monkeypatch):
    """It went on until there was none, also for others."""
    left = itertools.chain([10**12] * 4, itertools.repeat(10**8))
    monkeypatch.setattr("shutil.disk_usage", lambda path: SimpleNamespace(free=next(left)))
    stopped = quorate(*TWO, "--store", tmp_path)
    assert stopped.code == Exit.INCONCLUSIVE
    assert "the disk is full" in stopped.out
