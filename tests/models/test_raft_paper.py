"""`raft-paper` gets a verdict from a plain `check`, and its copy accepts a correct edit."""

import json
import subprocess
import sys
import tomllib
from pathlib import PurePosixPath

import pytest

from quorate import Map, action, check, prove, require
from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate_models.raft_paper import RaftPaper, VotesForOutdatedLog
from quorate_reports.commands.new.protocol_copy import protocol_files

pytestmark = pytest.mark.slow


def run(folder, *words, code=Exit.HOLDS):
    result = subprocess.run([sys.executable, "-m", "quorate", *words], cwd=folder, capture_output=True, text=True)
    assert result.returncode == code, result.stdout + result.stderr
    return result.stdout


@pytest.mark.never_sampled
def test_five_servers_are_verified_as_the_readme_says(tmp_path):
    report = json.loads(run(tmp_path, "test", "raft-paper", "--only", "five servers", "--format", "json"))
    assert report["answer"] == "verified"


def test_state_machine_safety_can_fail():
    """Every broken variant violates another property first."""
    model = VotesForOutdatedLog(max_log=1, restarts=False)
    assert check(model, properties=["state_machine_safety"], strategy="cover").exit_code == Exit.SAFETY


def test_a_copy_proves_every_size_by_default_and_keeps_its_big_searches():
    checks = tomllib.loads(protocol_files("raft-paper")[PurePosixPath("quorate.toml")])["check"]
    [proof] = (entry for entry in checks if entry.get("engine") == "prove")
    assert "size" not in proof
    assert {name for name, value in proof["parameters"].items() if value == "any"} == {
        *("servers", "commands", "max_term", "max_log")
    }
    assert any(entry.get("size") == "big" for entry in checks)


class CountsStaleReplies(RaftPaper):
    """It loses an entry only with six terms and two entries."""

    def on_append_reply(self, m):
        self.update_term(m.dst, m.term)
        if self.role[m.dst] == self.Role.LEADER and m.success:
            self.match_index[m.dst][m.src] = max(self.match_index[m.dst][m.src], m.match_index)
            self.advance_commit_index(m.dst)


@pytest.mark.never_sampled
def test_a_deep_bug_violates_a_lemma_in_a_short_run():
    result = prove(CountsStaleReplies)
    [obligation] = result.diagnosis.obligations
    assert (result.exit_code, obligation.property) == (Exit.INCONCLUSIVE, "matches_are_of_this_term")
    assert obligation.trace.steps[-1].action == "on_append_reply"
    assert obligation.bypass is None


def edited_copy(tmp_path, old, new):
    run(tmp_path, "new", "mine", "--like", "raft-paper")
    folder = tmp_path / "mine"
    for command in ["init"], ["add", "."], ["-c", "user.name=T", "-c", "user.email=t@example.org", "commit", "-mx"]:
        subprocess.run(["git", *command], cwd=folder, check=True, capture_output=True)
    model = folder / "raft_paper/model.py"
    assert old in model.read_text()
    model.write_text(model.read_text().replace(old, new))
    return folder


@pytest.mark.never_sampled
def test_a_false_lemma_marks_the_edit_and_starts_a_hunt(tmp_path):
    folder = edited_copy(tmp_path, "LEADER or m.term < self.current_term[i]:", "LEADER:")
    short_hunt = "from quorate.analyses.suite import hunt; hunt.HUNT_SECONDS = 1; from quorate.__main__ import main"
    command = [sys.executable, "-c", f"{short_hunt}; main()", "test", "-x", "--only", "proof*"]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert result.returncode == Exit.INCONCLUSIVE
    assert "a hunt in" in result.stdout
    [saved] = folder.glob("quorate-out/*/matches_are_of_this_term.trace.json")
    trace = read_trace(saved)
    assert trace.is_new_step(len(trace.steps) - 1)
    assert saved.with_name("matches_are_of_this_term.svg").is_file()


@pytest.mark.full
def test_a_hunt_finds_a_bug_that_needs_six_terms(tmp_path):
    folder = edited_copy(tmp_path, "            self.match_index[i] = dict.fromkeys(self.Server, 0)\n", "")
    assert "max_term=6" in run(folder, "test", "-x", code=Exit.SAFETY)


@pytest.mark.full
def test_an_optimization_of_a_handler_loses_no_claim(tmp_path):
    folder = edited_copy(tmp_path, "max(self.next_index[i][j] - 1, 1)", "self.match_index[i][j] + 1")
    run(folder, "test", "--update-behavior")


@pytest.mark.full
@pytest.mark.parametrize("name", ["log_matching", "one_winner_per_term"])
def test_a_selection_is_proved_for_any_size(name, tmp_path):
    report = run(tmp_path, "prove", "raft-paper", "--only", name)
    assert "proved for any number of servers" in " ".join(report.split()[:12])


class StepsDown(RaftPaper):
    @action(i=RaftPaper.Server)
    def step_down(self, i):
        """A leader becomes a follower, and wrongly clears its vote."""
        require(self.role[i] == self.Role.LEADER)
        self.role[i] = self.Role.FOLLOWER
        self.voted_for[i] = None


class CountsUnsyncedWrite(RaftPaper):
    """A leader counts its own replica before the write is on disk."""

    unsynced = Map(RaftPaper.Server, RaftPaper.Index, init=0)

    def client_request(self, i, command):
        super().client_request(i, command)
        self.unsynced[i] += 1

    def append_entries(self, i, j, count):
        super().append_entries(i, j, count)
        self.unsynced[i] = min(self.unsynced[i], len(self.log[i]) - self.commit_index[i])

    def update_term(self, i, term):
        if term > self.current_term[i]:
            self.unsynced[i] = 0
        super().update_term(i, term)

    def restart(self, i):
        super().restart(i)
        self.log[i] = self.log[i][: len(self.log[i]) - self.unsynced[i]]
        self.unsynced[i] = 0


@pytest.mark.parametrize(
    ("model", "name"),
    [
        (StepsDown(max_term=1, max_log=0), "election_safety"),
        (CountsUnsyncedWrite(max_log=1), "leader_completeness"),
        (CountsUnsyncedWrite(max_log=1), "state_machine_safety"),
    ],
)
def test_no_restart_or_step_down_hides_a_violation(model, name):
    check(model, properties=[name], strategy="cover").assert_violates(name)


class ForgetsTerm(RaftPaper):
    """A server restarts in term 0, and so leaves the term that it has won."""

    def restart(self, i):
        super().restart(i)
        self.current_term[i] = 0
        self.voted_for[i] = None


@pytest.mark.parametrize(
    ("model", "name"),
    [
        (ForgetsTerm(servers=2, max_term=1, max_log=0), "one_winner_per_term"),
        (VotesForOutdatedLog(max_log=1, restarts=False), "leader_completeness_ever"),
        (VotesForOutdatedLog(max_log=1, restarts=False), "state_machine_safety_ever"),
    ],
)
def test_each_statement_over_the_whole_run_can_fail(model, name):
    check(model, properties=[name], strategy="cover").assert_violates(name)
