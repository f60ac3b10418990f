"""`raft-paper` gets a verdict from a plain `check`, and its copy accepts a correct edit."""

import json
import subprocess
import sys
import tomllib
from collections import Counter
from pathlib import PurePosixPath
from random import Random

import pytest

from quorate import check, prove
from quorate.analyses.compatibility.raft_paper import with_released_loops
from quorate.compiler.source import SourceCache
from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate.language.types.sampling import sample_value
from quorate_invariants.raft_paper_lemmas import LEMMAS as RELEASED_LEMMAS
from quorate_models.raft_paper import RaftPaper, VotesForOutdatedLog
from quorate_models.raft_paper.model import RaftPaper as Figure2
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


class ReleasedLoops(RaftPaper):
    """The two loops as release 1.5.0 had them."""

    def append_new_entries(self, m):
        i = m.dst
        for index, entry in enumerate(m.entries, start=m.prev_log_index + 1):
            if index > len(self.log[i]) or self.term_at(i, index) != entry.term:
                self.log[i][index - 1 :] = [entry]

    def advance_commit_index(self, i):
        for n in range(self.commit_index[i] + 1, len(self.log[i]) + 1):
            replicas = {j for j in self.Server if j == i or self.match_index[i][j] >= n}
            if len(replicas) >= self.majority and self.may_count_replicas(i, n):
                self.commit_index[i] = n


@pytest.mark.never_sampled
def test_the_rewritten_loops_take_the_released_steps():
    """The states are arbitrary, so their logs need not match."""
    sizes = {"servers": 3, "commands": 2, "max_term": 2, "max_log": 3}
    current, released = RaftPaper(**sizes), ReleasedLoops(**sizes)
    random = Random(1)
    changed = Counter()
    for _ in range(150):
        values = {
            name: sample_value(kind, random) for name, kind in current._meta.variables.items() if name != "network"
        }
        if random.random() < 0.5:  # Otherwise few replies would reach a leader that can commit.
            values["role"] = current._meta.variables["role"].check(dict.fromkeys(current.Server, current.Role.LEADER))
            values["current_term"] = current._meta.variables["current_term"].check(dict.fromkeys(current.Server, 2))
        kinds = [current.AppendEntries, current.AppendReply] * 8
        values["network"] = current._meta.variables["network"].check({sample_value(kind, random) for kind in kinds})
        state = current._interpreter.make_state(values)
        for action, variable in ("on_append_entries", "log"), ("on_append_reply", "commit_index"):
            steps = [step.state for step in current._interpreter.transitions(state, only=action)]
            assert steps == [step.state for step in released._interpreter.transitions(state, only=action)]
            changed[variable] += sum(after is not None and after[variable] != state[variable] for after in steps)
    assert min(changed.values()) >= 10


@pytest.mark.parametrize("helper", ["term_at", "may_commit"])
def test_an_overridden_helper_ends_the_equivalence(helper):
    overriding = type("Overriding", (RaftPaper,), {helper: lambda self, i, n: 0})
    for method in Figure2.append_new_entries, Figure2.advance_commit_index:
        tree = SourceCache().function(method).tree
        assert with_released_loops(method, tree, RaftPaper) is not tree
        is_affected = (helper == "term_at") == (method is Figure2.append_new_entries)
        assert (with_released_loops(method, tree, overriding) is tree) == is_affected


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
