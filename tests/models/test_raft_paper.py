"""`raft-paper` gets a verdict from a plain `check`, and its copy accepts a correct edit."""

import json
import subprocess
import sys
import tomllib
from pathlib import PurePosixPath

import pytest

from quorate import check, prove
from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate_invariants.raft_paper_lemmas import LEMMAS as RELEASED_LEMMAS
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
    """It loses an entry only with four terms and two entries."""

    def on_append_reply(self, m):
        self.update_term(m.dst, m.term)
        if self.role[m.dst] == self.Role.LEADER and m.success:
            self.match_index[m.dst][m.src] = max(self.match_index[m.dst][m.src], m.match_index)
            self.advance_commit_index(m.dst)


@pytest.mark.never_sampled
def test_a_deep_bug_violates_a_lemma_in_a_short_run():
    result = prove(CountsStaleReplies)
    [obligation] = result.diagnosis.obligations
    assert (result.exit_code, obligation.property) == (Exit.INCONCLUSIVE, "matches_were_held")
    assert obligation.trace.steps[-1].action == "on_append_reply"
    assert obligation.bypass is None


@pytest.mark.never_sampled
def test_a_copy_with_a_false_lemma_is_undecided_and_marks_the_edit(tmp_path):
    run(tmp_path, "new", "mine", "--like", "raft-paper")
    folder = tmp_path / "mine"
    for command in ["init"], ["add", "."], ["-c", "user.name=T", "-c", "user.email=t@example.org", "commit", "-mx"]:
        subprocess.run(["git", *command], cwd=folder, check=True, capture_output=True)
    model = folder / "raft_paper/model.py"
    model.write_text(model.read_text().replace("LEADER or m.term < self.current_term[i]:", "LEADER:"))
    run(folder, "test", "-x", "--only", "proof*", code=Exit.INCONCLUSIVE)
    [saved] = folder.glob("quorate-out/*/matches_were_held.trace.json")
    trace = read_trace(saved)
    assert trace.is_new_step(len(trace.steps) - 1)
    assert saved.with_name("matches_were_held.svg").is_file()


@pytest.mark.full
def test_an_optimization_of_a_handler_loses_no_claim(tmp_path):
    run(tmp_path, "new", "mine", "--like", "raft-paper")
    model = tmp_path / "mine/raft_paper/model.py"
    source = model.read_text()
    step_back = "max(self.next_index[i][j] - 1, 1)"
    assert step_back in source
    model.write_text(source.replace(step_back, "self.match_index[i][j] + 1"))
    run(tmp_path / "mine", "test", "--update-behavior")


def test_every_released_lemma_is_still_listed():
    assert {lemma.name for lemma in RELEASED_LEMMAS} <= {lemma.name for lemma in RaftPaper._meta.model_lemmas()}


@pytest.mark.full
@pytest.mark.parametrize("names", [["log_matching"], [lemma.name for lemma in RELEASED_LEMMAS]], ids=["one", "lemmas"])
def test_a_selection_is_proved_for_any_size(names, tmp_path):
    report = run(tmp_path, "prove", "raft-paper", *(word for name in names for word in ("--only", name)))
    assert "proved for any number of servers" in " ".join(report.split()[:12])
