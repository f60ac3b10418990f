"""Bugs in Raft's elections, log replication and commitment (Ongaro & Ousterhout, "In Search of an Understandable
Consensus Algorithm", 2014, cited by section). Each variant overrides only the method that contains the bug.
"""

from __future__ import annotations

from quorate import violates
from quorate_invariants.raft import (
    election_safety,
    leader_completeness,
    leader_elected,
    log_matching,
    match_monotone,
    state_machine_safety,
)
from quorate_invariants.raft_clients import write_acknowledged
from quorate_models.raft.messages import Raft


class CommitsOlderTerms(Raft):
    """A leader commits an entry of an earlier term once a majority stores it (the paper's figure 8).

    A server that led an intermediate term and replicated nothing can still win an election with its newer entry, and
    then overwrites the committed one. This takes four terms: one for each of the two entries, and one for the
    reelection of each leader. With two servers a majority is both, and three terms leave no intermediate term.
    """

    expected = violates(
        leader_completeness,
        found_at={"max_term": 4, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_term": 3, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def may_commit(self, i, n):
        """Commit by counting replicas, regardless of the entry's term (violates 5.4.2)."""
        return True


class VotesWithoutComparingLogs(Raft):
    """A server grants its vote without checking that the candidate's log is up to date.

    A leader can then be elected without an entry that was committed in the previous term. With two servers a majority
    is both, so every server has every committed entry.
    """

    expected = violates(
        leader_completeness,
        found_at={"servers": 3, "max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"servers": 2, "max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def up_to_date(self, i, j):
        """Treat every log as up to date (violates 5.4.1)."""
        return True


class DoubleVote(Raft):
    """A server that has not voted for itself grants its vote to every candidate of its term.

    With two servers, both candidates vote for themselves and neither gets a majority.
    """

    # one_vote_per_term would fail first
    properties = [election_safety, leader_elected]
    expected = violates(
        election_safety,
        found_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def may_vote(self, j, i):
        """Check the term and the log, but ignore an earlier vote for another server (violates 5.2)."""
        return self.term[j] == self.term[i] and self.voted_for[j] != j and self.up_to_date(i, j)


class ForgetsItsVote(Raft):
    """A server does not persist its term and vote before responding, so a restart loses both (figure 2).

    A server that votes and then restarts can vote again in the same term.
    """

    # one_vote_per_term would fail first, because the term decreases
    properties = [election_safety, leader_elected]
    expected = violates(
        election_safety,
        found_at={"servers": 3, "max_term": 1, "crashes": 1, "in_flight": 0, "values": 1},
        hidden_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def lose_memory(self, i):
        """Lose the term and the vote too; only the log survives (violates figure 2, persistent state)."""
        super().lose_memory(i)
        self.term[i] = 0
        self.voted_for[i] = None


class TruncatesAlways(Raft):
    """A follower truncates its log after prevLogIndex on every AppendEntries, even without a conflict.

    This is common in first implementations; figure 2 truncates only "if an existing entry conflicts with a new one". A
    delayed call then removes entries that the follower has acknowledged and the leader counts as replicated. FIFO links
    hide the bug.
    """

    # acknowledged_durable would fail first, because the entry is no longer on a majority
    properties = [leader_completeness, leader_elected, write_acknowledged]
    expected = violates(
        leader_completeness,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 2, "values": 1},
        hidden_at={"max_term": 2, "crashes": 0, "in_flight": 2, "order": "fifo", "values": 1},
    )

    def has_already(self, m):
        """Treat entries that are already in the log as new (violates figure 2, AppendEntries, 3)."""
        return False


class MatchGoesBack(Raft):
    """A leader sets matchIndex from the latest response, even if that lowers it.

    The response to an older, reordered call lowers matchIndex (figure 2: "increases monotonically"). The leader then
    resends entries that the follower has, and code that relies on monotonicity can fail in worse ways.
    """

    expected = violates(
        match_monotone,
        found_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 2, "values": 1},
        hidden_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 2, "order": "fifo", "values": 1},
    )

    def note_match(self, i, j, n):
        """Overwrite matchIndex unconditionally (violates figure 2, volatile state on leaders)."""
        self.match_index[i][j] = n


class HalfElects(Raft):
    """A candidate becomes leader with the votes of half of the servers, so two disjoint halves elect two leaders.

    With an odd number of servers, at least half is a majority.
    """

    expected = violates(
        election_safety,
        found_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def count_votes(self, i):
        """Accept half of the votes (violates 5.2)."""
        if 2 * len(self.votes[i]) >= self.servers:
            self.become_leader(i)


class CommitsWithoutMajority(Raft):
    """A leader commits an entry as soon as it is in its own log, so the next leader can be elected without it.

    With one term there is no next leader.
    """

    # acknowledged_durable would fail first
    properties = [leader_completeness, leader_elected, write_acknowledged]
    expected = violates(
        leader_completeness,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def replicated(self, i, n):
        """Count the leader's own copy as enough (violates 5.3)."""
        return True


class NeverStepsDown(Raft):
    """A leader or candidate that sees a higher term adopts the term but keeps its role.

    The old leader then leads a term in which it was not elected. With one term, only followers see a higher one.
    """

    expected = violates(
        election_safety,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def observe_term(self, i, term):
        """Adopt a higher term without becoming a follower (violates 5.1)."""
        if term > self.term[i]:
            self.term[i] = term
            self.voted_for[i] = None


class AcceptsStaleTerms(Raft):
    """A follower accepts AppendEntries from the leader of an earlier term, which overwrites committed entries.

    With one term no call is stale.
    """

    properties = [state_machine_safety, leader_elected, write_acknowledged]
    expected = violates(
        state_machine_safety,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def on_append_entries(self, m, answered):
        """Append the entries of a stale call too (violates figure 2, AppendEntries, 1)."""
        if m.term < self.term[m.dst] and self.role[m.dst] == self.Role.FOLLOWER and self.consistent(m):
            self.take_in(m)
        super().on_append_entries(m, answered)


class SkipsPrevIndexCheck(Raft):
    """A follower accepts AppendEntries although its log ends before prevLogIndex.

    It then acknowledges and commits entries that it does not have. The first leader starts at index 1 with every
    follower, so the gap needs a second term.
    """

    properties = [leader_completeness, leader_elected, write_acknowledged]
    expected = violates(
        leader_completeness,
        found_at={"max_log": 2, "max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_log": 2, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def consistent(self, m):
        """Accept a prevLogIndex beyond the end of the log (violates figure 2, AppendEntries, 2)."""
        return m.prev_index > len(self.log[m.dst]) or super().consistent(m)


class SkipsPrevTermCheck(Raft):
    """A follower does not compare prevLogTerm, so it appends new entries after a conflicting one.

    Two logs then agree at index 2 and differ at index 1. This needs two entries in a log and three terms: one for each
    of the conflicting entries, and one whose leader starts sending after them.
    """

    expected = violates(
        log_matching,
        found_at={"max_log": 2, "max_term": 3, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_log": 2, "max_term": 2, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def consistent(self, m):
        """Accept any term at prevLogIndex (violates figure 2, AppendEntries, 2)."""
        return m.prev_index <= len(self.log[m.dst])


class CommitsPastNewEntries(Raft):
    """A follower adopts the leader's commit index without limiting it to the last entry of the call.

    It then commits entries that it lacks, or stale ones of its own. With one entry in a log, no call ends before the
    commit index.
    """

    properties = [state_machine_safety, leader_elected, write_acknowledged]
    expected = violates(
        state_machine_safety,
        found_at={"max_log": 2, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
        hidden_at={"max_log": 1, "max_term": 1, "crashes": 0, "in_flight": 0, "values": 1},
    )

    def transmit(self, m):
        """Send leaderCommit without limiting it to the last new entry (violates figure 2, AppendEntries, 5)."""
        super().transmit(
            self.AppendEntries(
                src=m.src,
                dst=m.dst,
                term=m.term,
                prev_index=m.prev_index,
                prev_term=m.prev_term,
                entries=m.entries,
                commit=self.commit_index[m.src],
            )
        )
