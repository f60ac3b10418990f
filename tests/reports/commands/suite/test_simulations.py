"""Checks with `engine = "simulate"`: a clean run passes as sampled, and a violation makes the suite broken."""

import json
from pathlib import Path

import pytest

from quorate.analyses.suite.config import read_suite
from quorate.data.errors import Exit, UsageError
from quorate_reports.commands.new import protocol_copy

MODEL = """\
from quorate import Int, Model, Param, action, eventually, invariant


class Ring(Model):
    size = Param(3)
    position = Int(0, size + 9, init=0)

    @action
    def advance(self):
        self.position = (self.position + 1) % self.size

    @invariant
    def below_nine(self):
        return self.position < 9

    def has_moved(self):
        return self.position > 0

    moves = eventually(has_moved)
"""
WALKS = '[[check]]\nmodel = "ring.py:Ring"\nengine = "simulate"\nparameters = { size = 20 }\nwalks = 50\n'
SHORT_WALKS = WALKS + "max_depth = 8\nseed = 7\n"
SEARCH = '[[check]]\nmodel = "ring.py:Ring"\nproperties = ["below_nine"]\n'


@pytest.fixture
def run_suite(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("ring.py").write_text(MODEL)

    def run(suite, *words):
        Path("quorate.toml").write_text(suite)
        return quorate("test", "--workers", "1", *words)

    return run


@pytest.mark.slow
def test_clean_walks_are_reported_and_recorded_as_sampled(run_suite):
    alone = run_suite(SHORT_WALKS, "-v")
    assert alone.code == Exit.HOLDS
    assert "but the behavior was only sampled" in alone.out
    assert "Not checked: progress" in alone.out
    assert "holds" not in alone.out
    assert "inconclusive" not in alone.out
    assert "sampled with size=20" in Path("quorate-out/test-report.html").read_text()
    assert "holds with size=3; sampled with size=20" in run_suite(SEARCH + SHORT_WALKS, "--update").out
    assert 'evidence = "sampled"' in Path("quorate.lock").read_text()
    report = json.loads(run_suite(SEARCH + SHORT_WALKS, "--format", "json").out)
    assert (report["exit_code"], report["new"], report["stale"]) == (0, [], [])
    assert report["checks"][1]["walks"] == {"seed": 7, "count": 50, "longest": 8}


@pytest.mark.slow
def test_violation_has_a_counterexample_and_a_command_that_reproduces_it(run_suite, quorate):
    (check,) = json.loads(run_suite(WALKS, "--format", "json").out)["checks"]
    assert (check["property"], len(check["trace"]["steps"])) == ("below_nine", 10)
    (entry,) = read_suite(Path("quorate.toml")).checks
    assert quorate(*entry.command.split()[1:]).code == Exit.SAFETY


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("suite", "answer", "code"),
    [
        (SHORT_WALKS + 'verdict = "sampled"', "verified", Exit.HOLDS),
        (WALKS, "broken", Exit.SAFETY),
        (WALKS + 'verdict = "violated"\nproperty = "below_nine"', "verified", Exit.HOLDS),
        (SHORT_WALKS + 'verdict = "violated"', "failed", Exit.VACUOUS),
        (SHORT_WALKS.replace("50", "1_000_000_000_000") + "max_time = 0.01", "undecided", Exit.INCONCLUSIVE),
    ],
    ids=["clean", "violation", "expected violation", "missed violation", "cut short"],
)
def test_answer(run_suite, suite, answer, code):
    report = json.loads(run_suite(suite, "--format", "json").out)
    assert (report["answer"], report["exit_code"]) == (answer, code)


@pytest.mark.parametrize(
    ("suite", "problem"),
    [
        (WALKS.replace("walks = 50", ""), "number of walks"),
        (WALKS + 'verdict = "holds"', "cannot have the verdict"),
        (WALKS + "depth = 8", "depth has no effect"),
        (WALKS + "seed = 1_000_000_000", "seed is too large"),
        (SEARCH + "walks = 5", "walks has no effect"),
        (SEARCH + 'verdict = "sampled"', "only a simulation"),
    ],
)
def test_invalid_check_is_rejected(suite, problem, tmp_path):
    path = tmp_path / "quorate.toml"
    path.write_text(suite)
    with pytest.raises(UsageError, match=problem):
        read_suite(path)


def test_copy_of_a_protocol_keeps_its_simulations(tmp_path, monkeypatch):
    path = tmp_path / "gossip.toml"
    path.write_text(SHORT_WALKS.replace("ring.py:Ring", "gossip") + 'verdict = "sampled"\n')
    (shipped,) = read_suite(path).checks
    monkeypatch.setattr(protocol_copy, "shipped_suite_file", lambda name: path)
    files = {str(name): text for name, text in protocol_copy.protocol_files("gossip").items()}
    path.write_text(files["quorate.toml"])
    (copied,) = read_suite(path).checks
    assert (copied.walks, copied.depth, copied.seed) == (shipped.walks, shipped.depth, shipped.seed)
