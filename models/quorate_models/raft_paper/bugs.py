"""Broken variants of `raft-paper`. Each drops one rule of Figure 2 (Ongaro & Ousterhout, 2014), or stalls."""

from __future__ import annotations

from quorate import Bool, Map, require, violates, with_faults
from quorate_models.raft_paper.history import RaftPaper
from quorate_models.raft_paper.progress import Stable


class ForgetsVoteOnRestart(RaftPaper):
    """A server does not persist votedFor, so it can vote again in the same term after a restart."""

    expected = violates(
        "election_safety",
        found_at={"max_term": 1, "max_log": 0},
        hidden_at={"max_term": 1, "max_log": 0, "restarts": False},
    )

    def restart(self, i):
        """A server restarts without its vote (violates Figure 2, persistent state)."""
        super().restart(i)
        self.voted_for[i] = None


class CountsStaleVotes(RaftPaper):
    """A candidate counts a delayed vote from one of its earlier elections."""

    expected = violates(
        "election_safety", found_at={"max_term": 2, "max_log": 0}, hidden_at={"max_term": 1, "max_log": 0}
    )

    def on_vote_reply(self, m):
        """A candidate counts a vote of any term (violates 5.2)."""
        self.update_term(m.dst, m.term)
        if self.role[m.dst] == self.Role.CANDIDATE and m.vote_granted:
            self.count_vote(m.dst, m.src)


class VotesForOutdatedLog(RaftPaper):
    """A server votes without comparing logs, so a new leader can lack a committed entry."""

    expected = violates(
        "leader_completeness",
        found_at={"max_term": 2, "max_log": 1, "restarts": False},
        hidden_at={"max_term": 1, "max_log": 1},
    )

    def is_up_to_date(self, m):
        """Accept any candidate's log (violates 5.4.1)."""
        return True


class KeepsConflictingEntries(RaftPaper):
    """A follower appends the entries beyond the end of its log, but never deletes a conflicting one."""

    expected = violates(
        "log_matching",
        found_at={"max_term": 2, "max_log": 2, "restarts": False},
        hidden_at={"max_term": 1, "max_log": 1},
    )

    def append_new_entries(self, m):
        """Skip every index that already has an entry (violates 5.3)."""
        stored = len(self.log[m.dst]) - m.prev_log_index
        self.log[m.dst].extend(m.entries[stored:])


class TruncatesWithoutConflict(RaftPaper):
    """A follower replaces its log after prevLogIndex, so a delayed heartbeat deletes an entry that it acknowledged."""

    expected = violates(
        "leader_completeness",
        found_at={"max_term": 2, "max_log": 1, "restarts": False},
        hidden_at={"max_term": 2, "max_log": 0},
    )

    def append_new_entries(self, m):
        """Delete the following entries even if none conflicts (violates 5.3)."""
        self.log[m.dst][m.prev_log_index :] = m.entries


class IgnoresPrevLogTerm(RaftPaper):
    """A follower accepts entries after any entry at prevLogIndex, even one of another term. It takes three terms."""

    expected = violates(
        "log_matching",
        found_at={"max_term": 3, "max_log": 2, "restarts": False},
        hidden_at={"max_term": 2, "max_log": 2, "restarts": False},
    )

    def has_previous_entry(self, m):
        """Compare only the length of the log (violates 5.3)."""
        return m.prev_log_index <= len(self.log[m.dst])


class CommitsEarlierTerms(RaftPaper):
    """The bug of Figure 8: a leader commits an entry of an earlier term by counting replicas. It takes four terms."""

    expected = violates(
        "leader_completeness",
        found_at={"max_term": 4, "max_log": 1, "restarts": False},
        hidden_at={"max_term": 3, "max_log": 1, "restarts": False},
    )

    def may_count_replicas(self, i, n):
        """Count the replicas of any entry (violates 5.4.2)."""
        return True


class CommitStopsAtOlderTerm(Stable):
    """The leader's commit loop stops at an uncommitted entry of an older term, which then blocks all later entries.

    Source: zhebrak/raftos#30
    """

    expected = violates("command_commits", found_at={"servers": 2}, hidden_at={"servers": 2, "max_log": 1})

    def may_commit(self, i, n):
        """Test the first uncommitted entry instead of entry n (violates 5.4.2)."""
        return super().may_commit(i, self.commit_index[i] + 1)


class WaitsAfterRestart(Stable):
    """A restarted server waits for a leader instead of campaigning. Here, the reported long wait is endless.

    Source: databendlabs/openraft@228077a6
    """

    expected = violates(
        "command_commits",
        found_at={"servers": 2, "max_log": 1},
        hidden_at={"servers": 2, "max_log": 1, "restarts": False},
    )

    awaits_leader = Map(Stable.Server, Bool(), init=False)

    def restart(self, i):
        """A server restarts, and starts to wait."""
        super().restart(i)
        self.awaits_leader[i] = True

    def on_append_entries(self, m):
        """A request also ends the wait."""
        super().on_append_entries(m)
        self.awaits_leader[m.dst] = False

    def start_election(self, i):
        """A waiting server never times out (violates 5.2)."""
        require(not self.awaits_leader[i])
        super().start_election(i)


class VotesBeforeSaving(with_faults(RaftPaper, crash=1)):  # type: ignore[misc]
    """A server sends its vote before it persists votedFor, so it can vote again after a crash between the two."""

    down: set[object]  # added by with_faults
    expected = violates(
        "election_safety",
        found_at={"max_term": 1, "max_log": 0},
        hidden_at={"max_term": 1, "max_log": 0, "crashes": 0},
    )

    def on_request_vote(self, m):
        """A server that is up responds first (violates Figure 2, persistent state)."""
        i = m.dst
        require(i not in self.down)
        self.update_term(i, m.term)
        granted = m.term == self.current_term[i] and self.voted_for[i] in (None, m.src) and self.is_up_to_date(m)
        self.network.send(self.VoteReply(i, m.src, self.current_term[i], granted))
        if granted:
            self.voted_for[i] = m.src
