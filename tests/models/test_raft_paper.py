"""`raft-paper` gets a verdict from a plain `check`, and its copy accepts a correct edit."""

import json
import subprocess
import sys
import tomllib
from pathlib import PurePosixPath

import pytest

from quorate import check
from quorate.data.errors import Exit
from quorate_models.raft_paper import RaftPaper, VotesForOutdatedLog
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.commands.check.strategy import chosen_strategy
from quorate_reports.commands.new.protocol_copy import protocol_files

pytestmark = pytest.mark.slow


def run(folder, *words):
    result = subprocess.run([sys.executable, "-m", "quorate", *words], cwd=folder, capture_output=True, text=True)
    assert result.returncode == Exit.HOLDS, result.stdout + result.stderr
    return result.stdout


def test_a_plain_check_chooses_its_engines():
    assert chosen_strategy(CheckOptions("raft-paper"), RaftPaper()) == "auto"


@pytest.mark.never_sampled
def test_five_servers_are_verified_as_the_readme_says(tmp_path):
    report = json.loads(run(tmp_path, "test", "raft-paper", "--only", "five servers", "--format", "json"))
    assert report["answer"] == "verified"


def test_state_machine_safety_can_fail():
    """Every broken variant violates another property first."""
    model = VotesForOutdatedLog(max_log=1, restarts=False)
    assert check(model, properties=["state_machine_safety"], strategy="cover").exit_code == Exit.SAFETY


def test_a_copy_keeps_its_proof_as_a_big_check():
    checks = tomllib.loads(protocol_files("raft-paper")[PurePosixPath("quorate.toml")])["check"]
    assert [entry["size"] for entry in checks if entry.get("engine") == "prove"] == ["big"]


@pytest.mark.full
def test_an_optimization_of_a_handler_loses_no_claim(tmp_path):
    run(tmp_path, "new", "mine", "--like", "raft-paper")
    model = tmp_path / "mine/raft_paper/model.py"
    source = model.read_text()
    step_back = "max(self.next_index[i][j] - 1, 1)"
    assert step_back in source
    model.write_text(source.replace(step_back, "self.match_index[i][j] + 1"))
    run(tmp_path / "mine", "test", "--update-behavior")
