"""Mistakes in Raft's elections, log and commitment (Ongaro & Ousterhout, "In Search of an Understandable Consensus
Algorithm", 2014, cited by section). Each overrides what the mistake changes, and no more.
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
    """A leader commits an entry of an earlier term once a majority has it: the paper's figure 8.

    It looks safe, since a majority has the entry. But a server that has an entry of a later term can still win an
    election: it was leader in between, and told nobody of its entry. It then overwrites what was committed. Four terms
    it takes: the old entry, the one in between, the return of the first leader, and that of the other. With two servers
    a majority is both, and with three terms no one comes between.
    """

    expected = violates(
        leader_completeness,
        found_at={"max_term": 4, "crashes": 0, "in_flight": 0},
        hidden_at={"max_term": 3, "crashes": 0, "in_flight": 0},
    )

    def may_commit(self, i, n):
        """Counting replicas is enough (against 5.4.2)."""
        return True


class VotesWithoutComparingLogs(Raft):
    """A server votes for any candidate, whether or not it lacks entries that the voter has.

    A leader can then be elected without an entry that was committed in the term before. Of two servers, the majority
    is both, so that everyone has what is committed.
    """

    expected = violates(
        leader_completeness,
        found_at={"servers": 3, "max_term": 2, "crashes": 0, "in_flight": 0},
        hidden_at={"servers": 2, "max_term": 2, "crashes": 0, "in_flight": 0},
    )

    def up_to_date(self, i, j):
        """Every log is good enough (against 5.4.1)."""
        return True


class DoubleVote(Raft):
    """A server remembers its vote for itself only, and votes for everyone else who asks in its term.

    Of two servers that both stand, each keeps its own vote, and neither has a majority.
    """

    # one_vote_per_term would tell it sooner
    properties = [election_safety, leader_elected]
    expected = violates(
        election_safety,
        found_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0},
        hidden_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def may_vote(self, j, i):
        """Whether the terms and logs are right, and the server has not voted for itself (against 5.2)."""
        return self.term[j] == self.term[i] and self.voted_for[j] != j and self.up_to_date(i, j)


class ForgetsItsVote(Raft):
    """Neither the term nor the vote is written to disk before a server answers: a restart forgets both (figure 2).

    A server that voted, crashed and came back votes once more in the same term.
    """

    # one_vote_per_term would tell it sooner: the term goes back
    properties = [election_safety, leader_elected]
    expected = violates(
        election_safety,
        found_at={"servers": 3, "max_term": 1, "crashes": 1, "in_flight": 0},
        hidden_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def lose_memory(self, i):
        """Of what is on the disk only the log is left (against figure 2, persistent state)."""
        super().lose_memory(i)
        self.term[i] = 0
        self.voted_for[i] = None


class TruncatesAlways(Raft):
    """A follower makes its log what the call says: it drops all that comes after the entry before the new ones.

    So do many first implementations, since figure 2 says it in a subordinate clause: only "if an existing entry
    conflicts with a new one". A call that was sent before, and comes late, then removes entries that the follower has
    acknowledged, and that count as replicated on it. On links that keep the order no call comes late.
    """

    # acknowledged_durable would tell it sooner: no majority has the entry any more
    properties = [leader_completeness, leader_elected, write_acknowledged]
    expected = violates(
        leader_completeness,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 2},
        hidden_at={"max_term": 2, "crashes": 0, "in_flight": 2, "order": "fifo"},
    )

    def has_already(self, m):
        """An entry that is there already is taken for one that is not (against figure 2, AppendEntries, 3)."""
        return False


class MatchGoesBack(Raft):
    """A leader takes the index in the answer that came last for how far the server has come.

    The answer to an earlier call, which was overtaken, makes it go back (figure 2: "increases monotonically"). It then
    sends entries again that the server has; and in implementations that count on it, worse.
    """

    expected = violates(
        match_monotone,
        found_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 2},
        hidden_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 2, "order": "fifo"},
    )

    def note_match(self, i, j, n):
        """What the answer says is noted as it is (against figure 2, volatile state on leaders)."""
        self.match_index[i][j] = n


class HalfElects(Raft):
    """A candidate becomes leader with the votes of half of the servers, so two disjoint halves elect two leaders.

    With an odd number of servers, at least half is a majority.
    """

    expected = violates(
        election_safety,
        found_at={"servers": 2, "max_term": 1, "crashes": 0, "in_flight": 0},
        hidden_at={"servers": 3, "max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def count_votes(self, i):
        """Accept half of the votes (against 5.2)."""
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
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def replicated(self, i, n):
        """Count the leader's own copy as enough (against 5.3)."""
        return True


class NeverStepsDown(Raft):
    """A leader or candidate that sees a higher term adopts the term but keeps its role.

    The old leader then leads a term in which it was not elected. With one term, only followers see a higher one.
    """

    expected = violates(
        election_safety,
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def observe_term(self, i, term):
        """Adopt a higher term without becoming a follower (against 5.1)."""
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
        found_at={"max_term": 2, "crashes": 0, "in_flight": 0},
        hidden_at={"max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def on_append_entries(self, m, answered):
        """Take in the entries of a stale call too (against figure 2, AppendEntries, 1)."""
        if m.term < self.term[m.dst] and self.role[m.dst] == self.Role.FOLLOWER and self.consistent(m):
            self.take_in(m)
        super().on_append_entries(m, answered)


class SkipsPrevIndexCheck(Raft):
    """A follower accepts AppendEntries although its log ends before prevLogIndex.

    It then acknowledges, and takes for committed, entries that it does not have. The first leader starts at index 1
    with every follower, so the gap needs a second term.
    """

    properties = [leader_completeness, leader_elected, write_acknowledged]
    expected = violates(
        leader_completeness,
        found_at={"max_log": 2, "max_term": 2, "crashes": 0, "in_flight": 0},
        hidden_at={"max_log": 2, "max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def has_prev_index(self, m):
        """Accept any prevLogIndex (against figure 2, AppendEntries, 2)."""
        return True


class SkipsPrevTermCheck(Raft):
    """A follower does not compare prevLogTerm, so it appends new entries after a conflicting one.

    Two logs then agree at index 2 and differ at index 1. This needs two entries in a log and three terms: one for each
    of the conflicting entries, and one whose leader starts sending after them.
    """

    expected = violates(
        log_matching,
        found_at={"max_log": 2, "max_term": 3, "crashes": 0, "in_flight": 0},
        hidden_at={"max_log": 2, "max_term": 2, "crashes": 0, "in_flight": 0},
    )

    def prev_term_differs(self, m):
        """Accept any term at prevLogIndex (against figure 2, AppendEntries, 2)."""
        return False


class CommitsPastNewEntries(Raft):
    """A follower takes over the leader's commit index without limiting it to the last entry of the call.

    It then commits entries that it lacks, or stale ones of its own. With one entry in a log, no call ends before the
    commit index.
    """

    properties = [state_machine_safety, leader_elected, write_acknowledged]
    expected = violates(
        state_machine_safety,
        found_at={"max_log": 2, "max_term": 1, "crashes": 0, "in_flight": 0},
        hidden_at={"max_log": 1, "max_term": 1, "crashes": 0, "in_flight": 0},
    )

    def commit_to_send(self, i, n):
        """Return leaderCommit as it is (against figure 2, AppendEntries, 5)."""
        return self.commit_index[i]
