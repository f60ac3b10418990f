"""Removing a safety rule from a copy made by `quorate new --like` makes `quorate test` report a violation."""

import json
import shutil
import subprocess
import sys
from typing import NamedTuple

import pytest

from quorate.data.errors import Exit


class Edit(NamedTuple):
    """The removal of a rule: the first `old` in `file` becomes `new`, and some check then reports `violated`."""

    rule: str
    file: str
    old: str
    new: str
    violated: str


ELECTIONS = "raft/elections.py"
REPLICATION = "raft/replication.py"
STATE_MACHINE = "raft/state_machine.py"
PAXOS = "paxos.py"
GOSSIP = "gossip.py"

RAFT_EDITS = [
    Edit(
        "prevLogTerm is that of the previous entry",
        REPLICATION,
        "log[i][prev - 1].term",
        "log[i][prev - 2].term",
        "consistency_check_exact",
    ),
    Edit(
        "prevLogTerm is compared at prevLogIndex",
        REPLICATION,
        "log[m.prev_index - 1].term ==",
        "log[m.prev_index - 2].term ==",
        "consistency_check_exact",
    ),
    Edit("one vote per term", ELECTIONS, " and self.voted_for[j] in (None, i)", "", "one_vote_per_term"),
    Edit("a granted vote is recorded", ELECTIONS, "self.voted_for[j] = i", "pass", "election_safety"),
    Edit("a candidate votes for itself", ELECTIONS, "self.voted_for[i] = i", "pass", "votes_are_current"),
    Edit(
        "only granted votes count",
        ELECTIONS,
        "            if granted:\n                self.votes",
        "            if True:\n                self.votes",
        "election_safety",
    ),
    Edit(
        "a new election discards old votes", ELECTIONS, "self.votes[i] = {i}", "self.votes[i].add(i)", "election_safety"
    ),
    Edit("an election starts a new term", ELECTIONS, "self.term[i] += 1", "pass", "one_vote_per_term"),
    Edit("a majority, not a minority", ELECTIONS, "servers // 2 + 1", "servers // 2", "election_safety"),
    Edit(
        "a majority, not half",
        ELECTIONS,
        "len(group) >= self.majority",
        "2 * len(group) >= self.servers",
        "election_safety",
    ),
    Edit("the term is declared durable", ELECTIONS, "Term, init=0, durable=True", "Term, init=0", "one_vote_per_term"),
    Edit(
        "the vote is declared durable",
        ELECTIONS,
        "init=None, durable=True",
        "init=None, durable=False",
        "one_vote_per_term",
    ),
    Edit("the log is declared durable", REPLICATION, "init=(), durable=True", "init=()", "match_index_accurate"),
    Edit(
        "a restart keeps the term",
        ELECTIONS,
        "        self.lose_memory(i)",
        "        self.lose_memory(i)\n        self.term[i] = 0",
        "one_vote_per_term",
    ),
    Edit(
        "a restart keeps the vote",
        ELECTIONS,
        "        self.lose_memory(i)",
        "        self.lose_memory(i)\n        self.voted_for[i] = None",
        "one_vote_per_term",
    ),
    Edit(
        "a restart keeps the vote for oneself",
        ELECTIONS,
        "        self.lose_memory(i)",
        "        self.lose_memory(i)\n        if self.voted_for[i] == i:\n            self.voted_for[i] = None",
        "one_winner_per_term",
    ),
    Edit(
        "a restart keeps the log",
        REPLICATION,
        "self.commit_index[i] = 0",
        "self.commit_index[i] = 0\n        self.log[i] = ()",
        "acknowledged_durable",
    ),
    Edit("step down on a higher term", ELECTIONS, "= None\n            self.step_down(i)", "= None", "election_safety"),
    Edit("adopt a higher term", ELECTIONS, "self.term[i] = term", "pass", "higher_terms_adopted"),
    Edit(
        "only a higher term resets the vote",
        ELECTIONS,
        "if term > self.term[i]:",
        "if term >= self.term[i]:",
        "one_vote_per_term",
    ),
    Edit("a higher term resets the vote", ELECTIONS, "            self.voted_for[i] = None\n", "", "votes_are_current"),
    Edit(
        "adopt the term of RequestVote", ELECTIONS, "self.observe_term(j, self.term[i])", "pass", "higher_terms_adopted"
    ),
    Edit(
        "adopt the term of a vote response",
        ELECTIONS,
        "self.observe_term(i, self.term[j])",
        "pass",
        "higher_terms_adopted",
    ),
    Edit(
        "adopt the term of AppendEntries", REPLICATION, "self.observe_term(j, m.term)", "pass", "higher_terms_adopted"
    ),
    Edit(
        "adopt the term of an AppendEntries response",
        REPLICATION,
        "self.observe_term(i, self.term[j])",
        "pass",
        "higher_terms_adopted",
    ),
    Edit("a candidate yields to the leader", REPLICATION, "self.step_down(j)", "pass", "candidates_yield"),
    Edit("reject a stale RequestVote", ELECTIONS, "self.term[j] == self.term[i] and ", "", "votes_are_current"),
    Edit(
        "reject a stale AppendEntries",
        REPLICATION,
        "if m.term == self.term[j]:",
        "if m.term <= self.term[j]:",
        "leader_completeness",
    ),
    Edit("ignore a stale response", REPLICATION, " and self.term[i] == m.term:", ":", "stale_responses_ignored"),
    Edit("the up-to-date check", ELECTIONS, " and self.up_to_date(i, j)", "", "leader_completeness"),
    Edit(
        "up to date compares last terms",
        REPLICATION,
        "mine > theirs or (mine == theirs and len(self.log[i]) >= len(self.log[j]))",
        "len(self.log[i]) >= len(self.log[j])",
        "leader_completeness",
    ),
    Edit(
        "up to date compares lengths",
        REPLICATION,
        "mine > theirs or (mine == theirs and len(self.log[i]) >= len(self.log[j]))",
        "mine >= theirs",
        "leader_completeness",
    ),
    Edit(
        "a longer log needs an equal last term",
        REPLICATION,
        "(mine == theirs and len(self.log[i]) >= len(self.log[j]))",
        "len(self.log[i]) >= len(self.log[j])",
        "leader_completeness",
    ),
    Edit(
        "up to date uses the last entry",
        REPLICATION,
        "self.log[i][-1].term",
        "self.log[i][0].term",
        "leader_completeness",
    ),
    Edit("the consistency check", REPLICATION, "success = self.consistent(m)", "success = True", "leader_completeness"),
    Edit(
        "the prevLogIndex check",
        REPLICATION,
        "m.prev_index <= len(log) and ",
        "m.prev_index > len(log) or ",
        "leader_completeness",
    ),
    Edit("the prevLogTerm check", REPLICATION, " and log[m.prev_index - 1].term == m.prev_term", "", "log_matching"),
    Edit(
        "prevLogTerm rejects a lower term", REPLICATION, ".term == m.prev_term", ".term <= m.prev_term", "log_matching"
    ),
    Edit(
        "prevLogTerm rejects a higher term", REPLICATION, ".term == m.prev_term", ".term >= m.prev_term", "log_matching"
    ),
    Edit("truncate only on conflict", REPLICATION, "if not self.has_already(m):", "if True:", "acknowledged_durable"),
    Edit(
        "a conflict is detected by term",
        REPLICATION,
        "log[m.prev_index + k].term == m.entries[k].term",
        "True",
        "match_index_accurate",
    ),
    Edit(
        "a conflict deletes all that follows",
        REPLICATION,
        "[: m.prev_index] + m.entries",
        "[: m.prev_index] + m.entries + self.log[m.dst][m.prev_index + len(m.entries) :]",
        "log_terms_ordered",
    ),
    Edit("new entries are appended", REPLICATION, "self.take_in(m)", "pass", "match_index_accurate"),
    Edit(
        "a follower commits only up to the last new entry",
        REPLICATION,
        "min(self.commit_index[i], n)",
        "self.commit_index[i]",
        "leader_completeness",
    ),
    Edit(
        "a follower commits only what the leader has",
        REPLICATION,
        "max(self.commit_index[j], m.commit)",
        "len(self.log[j])",
        "leader_completeness",
    ),
    Edit(
        "a follower commits only on success",
        REPLICATION,
        "            self.commit_index[j] = max",
        "        self.commit_index[j] = max",
        "state_machine_safety",
    ),
    Edit(
        "a follower's commit index never decreases",
        REPLICATION,
        "max(self.commit_index[j], m.commit)",
        "m.commit",
        "commit_monotone",
    ),
    Edit(
        "a follower advances its commit index",
        REPLICATION,
        "self.commit_index[j] = max(self.commit_index[j], m.commit)",
        "pass",
        "followers_commit",
    ),
    Edit(
        "commit only entries of the current term",
        REPLICATION,
        " and self.may_commit(i, agreed)",
        "",
        "leader_completeness",
    ),
    Edit(
        "commit only on a majority",
        REPLICATION,
        "i == j or self.match_index[i][j] >= n",
        "True",
        "acknowledged_durable",
    ),
    Edit(
        "only success raises matchIndex",
        REPLICATION,
        "            if success:\n                self.note",
        "            if True:\n                self.note",
        "match_index_accurate",
    ),
    Edit(
        "matchIndex is that of the call",
        REPLICATION,
        "m.prev_index + len(m.entries))\n",
        "len(self.log[i]))\n",
        "match_index_accurate",
    ),
    Edit("matchIndex never decreases", REPLICATION, "max(self.match_index[i][j], n)", "n", "match_monotone"),
    Edit(
        "matchIndex is reset between terms",
        REPLICATION,
        "            self.match_index[i][j] = 0\n",
        "",
        "match_index_reset",
    ),
    Edit(
        "only a leader takes requests",
        REPLICATION,
        "require(self.role[i] == self.Role.LEADER)\n        within",
        "within",
        "leader_completeness",
    ),
    Edit(
        "only a leader sends entries",
        REPLICATION,
        "self.role[i] == self.Role.LEADER and self.may_talk",
        "self.may_talk",
        "match_index_accurate",
    ),
    Edit(
        "apply only committed entries",
        STATE_MACHINE,
        "n < self.commit_index[i]",
        "n < len(self.log[i])",
        "applied_is_committed",
    ),
    Edit(
        "the committed entry is current, not just the last",
        REPLICATION,
        "self.log[i][n - 1].term == self.term[i]",
        "self.log[i][-1].term == self.term[i]",
        "commits_own_term",
    ),
]
PAXOS_EDITS = [
    Edit("a majority, not a minority", PAXOS, "acceptors // 2 + 1", "acceptors // 2", "agreement"),
    Edit("a majority, not half", PAXOS, "acceptors // 2 + 1", "(acceptors + 1) // 2", "agreement"),
    Edit("phase 1 needs a quorum", PAXOS, "q1 = majority", "q1 = majority - 1", "agreement"),
    Edit("phase 2 needs a quorum", PAXOS, "q2 = majority", "q2 = majority - 1", "agreement"),
    Edit("a quorum has the full size", PAXOS, "require(len(quorum) == self.q1)", "pass", "agreement"),
    Edit(
        "all of the quorum have promised",
        PAXOS,
        "require(all(any(p.bal == b and p.acc == a",
        "require(any(any(p.bal == b and p.acc == a",
        "agreement",
    ),
    Edit("promises are of this ballot", PAXOS, "p.bal == b and p.acc == a", "p.acc == a", "agreement"),
    Edit(
        "one proposal per ballot",
        PAXOS,
        "require(not any(accept.bal == b for accept in self.network.of(self.Accept)))",
        "pass",
        "agreement",
    ),
    Edit("promise only a higher ballot", PAXOS, "require(m.bal > self.promised[a])", "pass", "agreement"),
    Edit("a promise is recorded", PAXOS, "self.promised[a] = m.bal\n        self.network", "self.network", "agreement"),
    Edit("a promise reports the vote", PAXOS, "vote=self.voted[a]", "vote=None", "agreement"),
    Edit(
        "a free choice needs no reported vote",
        PAXOS,
        "p.acc in quorum and p.vote is not None for p",
        "False for p",
        "agreement",
    ),
    Edit("adopt the latest vote", PAXOS, " and self.outranks(m, quorum)", "", "agreement"),
    Edit(
        "the latest vote, not the earliest", PAXOS, "p.vote.bal <= m.vote.bal", "p.vote.bal >= m.vote.bal", "agreement"
    ),
    Edit("adopting a vote needs a quorum", PAXOS, "self.require_promises(m.bal, quorum)", "pass", "agreement"),
    Edit("no vote below the promise", PAXOS, "require(m.bal >= self.promised[a])", "pass", "agreement"),
    Edit("a vote raises the promise", PAXOS, "self.promised[a] = m.bal\n        self.vote", "self.vote", "agreement"),
    Edit("a vote is recorded", PAXOS, "self.voted[a] = self.Vote(bal=m.bal, val=m.val)", "pass", "agreement"),
    Edit("the promise is durable", PAXOS, "init=-1, durable=True", "init=-1", "agreement"),
    Edit("the vote is durable", PAXOS, "init=None, durable=True", "init=None", "agreement"),
    Edit(
        "a choice counts the votes of one ballot",
        PAXOS,
        "if self.Accepted(acc=a, bal=b, val=v) in self.network)",
        "if any(self.Accepted(acc=a, bal=c, val=v) in self.network for c in self.Ballot))",
        "agreement",
    ),
]
GOSSIP_EDITS = [
    Edit(
        "nodes never stop calling",
        GOSSIP,
        "require(i != j)",
        "require(i != j and any(self.known[i][k] == 0 for k in self.N if k != i))",
        "convergence",
    ),
    Edit("the push", GOSSIP, "self.learn(j, mine)", "pass", "convergence"),
    Edit("the pull", GOSSIP, "self.learn(i, theirs)", "pass", "convergence"),
    Edit(
        "push-pull goes both ways",
        GOSSIP,
        "if self.mode != self.Mode.PUSH:",
        "if self.mode == self.Mode.PULL:",
        "implements_anti_entropy",
    ),
    Edit("versions are compared", GOSSIP, "max(self.known[i][k], offered[k])", "offered[k]", "versions_monotone"),
    Edit(
        "the newer version wins",
        GOSSIP,
        "max(self.known[i][k], offered[k])",
        "min(self.known[i][k], offered[k])",
        "versions_monotone",
    ),
    Edit(
        "a newer version replaces an older one",
        GOSSIP,
        "max(self.known[i][k], offered[k])",
        "self.known[i][k] if self.known[i][k] > 0 else offered[k]",
        "convergence",
    ),
    Edit(
        "offered entries are stored",
        GOSSIP,
        "self.known[i][k] = max(self.known[i][k], offered[k])",
        "pass",
        "convergence",
    ),
    Edit(
        "entries of third nodes are forwarded",
        GOSSIP,
        "self.learn(j, mine)",
        "self.known[j][i] = mine[i]",
        "implements_anti_entropy",
    ),
    Edit("entries are durable", GOSSIP, "init=0, durable=True", "init=0", "versions_monotone"),
    Edit("exchanges are fair", GOSSIP, '[weak("resolve_difference", per=("i", "j"))]', "[]", "convergence"),
]
EDITS = {"raft": RAFT_EDITS, "paxos": PAXOS_EDITS, "gossip": GOSSIP_EDITS}
FAST = {"one vote per term", "no vote below the promise", "nodes never stop calling"}


def tier(name, edit):
    """Return an edit's marks. One edit per protocol runs in CI; the cheapest, for gossip, also runs in `make test`."""
    if edit.rule not in FAST:
        return [pytest.mark.full]
    return [] if name == "gossip" else [pytest.mark.slow]


CASES = [
    pytest.param(name, edit, id=f"{name}: {edit.rule}", marks=tier(name, edit))
    for name, edits in EDITS.items()
    for edit in edits
]


def run(folder, *words):
    """Run the command line in a new process, so that no copy sees the modules of another."""
    return subprocess.run([sys.executable, "-m", "quorate", *words], cwd=folder, capture_output=True, text=True)


@pytest.fixture(scope="module")
def copy_of(tmp_path_factory):
    """A function that returns an unedited copy of a protocol, created once per module."""
    copies = {}

    def copy(name):
        if name not in copies:
            folder = tmp_path_factory.mktemp(name)
            result = run(folder, "new", "mine", "--like", name)
            assert result.returncode == 0, result.stderr
            copies[name] = folder / "mine"
        return copies[name]

    return copy


@pytest.mark.slow
@pytest.mark.parametrize(("name", "edit"), CASES)
@pytest.mark.sampled
def test_removing_a_rule_is_reported_as_a_violation(name, edit, copy_of, tmp_path):
    mine = shutil.copytree(copy_of(name), tmp_path / "mine", ignore=shutil.ignore_patterns("__pycache__"))
    source = (mine / edit.file).read_text(encoding="utf-8")
    assert edit.old in source
    (mine / edit.file).write_text(source.replace(edit.old, edit.new, 1), encoding="utf-8")

    # A failing proof takes ten times as long as the searches, so the fast cases leave it out.
    only = ["--only", f"{name}*"] if edit.rule in FAST else []
    result = run(mine, "test", *only, "--workers", "1", "--format", "json")

    assert result.returncode in (Exit.SAFETY, Exit.LIVENESS), result.stderr
    assert edit.violated in {check["property"] for check in json.loads(result.stdout)["checks"]}
