"""`raft-full` checked against the dissertation's local rules, in addition to its safety properties."""

from __future__ import annotations

from quorate_invariants.raft_full import rules, witnesses
from quorate_invariants.raft_full.rules import has_stored, is_voter, last_term
from quorate_invariants.raft_full.safety import agree, config_of, is_prefix, is_quorum
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Role


class Rules(RaftFull):
    """Raft with the local rules that a bug breaks long before it breaks a safety property.

    Rules about a state or a step are invariants. Rules about a message are assertions in the method that sends or
    handles it. The state space is that of `raft-full`.
    """

    properties = [
        *RaftFull.properties,
        rules.terms_and_votes_persist,
        rules.elected_by_quorum,
        rules.new_leader_starts_afresh,
        rules.indexes_ordered,
        rules.commit_index_monotone,
        rules.only_conflicts_deleted,
        rules.match_index_monotone,
        rules.match_index_accurate,
        rules.next_index_in_range,
        rules.commits_own_term_on_quorum,
        rules.no_requests_during_transfer,
        rules.config_is_latest,
        rules.one_change_at_a_time,
        rules.configs_overlap,
        rules.learners_catch_up,
        rules.only_voters_campaign,
        rules.reads_confirmed_by_quorum,
        witnesses.last_term_has_leader,
        witnesses.follower_commits,
        witnesses.leader_after_crash,
        witnesses.replicated_before_sync,
        witnesses.transfer_requested,
        witnesses.change_committed,
        witnesses.learner_commits,
        witnesses.snapshot_sent,
        witnesses.leader_steps_down,
        witnesses.read_answered,
        witnesses.pre_vote_granted,
    ]

    # -- What a message may say

    def send(self, m):
        """Also check that the message is true of its sender."""
        i = m.src
        log = self.log[i]
        if not isinstance(m, (self.PreVote, self.PreVoteReply)):
            assert m.term == self.current_term[i], "a message has its sender's term"
        if isinstance(m, (self.AppendEntries, self.InstallSnapshot, self.TimeoutNow, self.Heartbeat)):
            assert self.role[i] == Role.LEADER, "only a leader sends a leader's requests"
        if isinstance(m, (self.RequestVote, self.PreVote)):
            assert (m.last_log_term, m.last_log_index) == (last_term(log), len(log)), (
                "a candidate reports its last entry"
            )
        if isinstance(m, self.RequestVoteReply):
            is_on_disk = self.disk_term[i] == m.term and self.disk_vote[i] == m.dst
            assert is_on_disk or not m.vote_granted, "a granted vote is on disk"
        if isinstance(m, self.AppendEntries):
            assert m.prev_log_term == last_term(log[: m.prev_log_index]), "prevLogTerm is the term at prevLogIndex"
            assert is_prefix(m.entries, log[m.prev_log_index :]), "a request has the entries after prevLogIndex"
        if isinstance(m, self.AppendEntriesReply):
            is_on_disk = self.disk_term[i] == m.term and has_stored(self, i, self.leader_log[m.term], m.index)
            assert is_on_disk or not m.success, "acknowledged entries are the leader's, and are on disk"
        if isinstance(m, self.InstallSnapshot):
            assert is_prefix(m.data, log[: self.commit_index[i]]), "a snapshot has only committed entries"
            assert m.last_config == config_of(self, m.data), "a snapshot has the configuration of its last entry"
        if isinstance(m, self.TimeoutNow):
            assert self.match_index[i][m.dst] == len(log), "a successor has the whole log"
        super().send(m)

    # -- Elections

    def time_out(self, i):
        """A server's election timeout elapses."""
        term = self.current_term[i]
        super().time_out(i)
        if self.pre_vote and not is_quorum(self.config[i], {i}):
            assert self.current_term[i] == term, "a pre-vote changes no term or vote"
        assert not self.may_disrupt[i], "only a successor may disrupt the leader"

    def handle_request_vote(self, m):
        """A server answers a candidate."""
        j = m.dst
        term, vote = self.current_term[j], self.voted_for[j]
        disrupts = self.check_quorum and self.knows_leader(j) and not m.transfer
        is_free = m.term > term or (m.term == term and vote is None)
        deserves_vote = is_free and self.is_as_recent(m)
        super().handle_request_vote(m)
        if disrupts:
            assert (self.current_term[j], self.voted_for[j]) == (term, vote), "a disruptive vote request is ignored"
        else:
            self.check_term_adopted(m, term)
            has_new_vote = self.voted_for[j] is not None and (self.current_term[j] > term or vote is None)
            assert has_new_vote == deserves_vote, "a free vote goes to a current candidate exactly if it is up-to-date"

    def handle_request_vote_reply(self, m):
        """A candidate counts a vote."""
        term = self.current_term[m.dst]
        super().handle_request_vote_reply(m)
        self.check_reply(m, term)

    def handle_pre_vote(self, m):
        """A server answers a pre-candidate."""
        j = m.dst
        term, vote = self.current_term[j], self.voted_for[j]
        deserves_vote = self.is_as_recent(m) and not self.knows_leader(j)
        grant = self.PreVoteReply(src=j, dst=m.src, term=m.term, vote_granted=True)
        earlier_grants = self.network.count(grant)
        super().handle_pre_vote(m)
        assert (self.current_term[j], self.voted_for[j]) == (term, vote), "a pre-vote changes no term or vote"
        if self.network.count(grant) > earlier_grants:
            assert deserves_vote, "a pre-vote needs an up-to-date log, and a voter without a leader"
            assert m.term >= term, "a stale request is ignored"
        else:
            assert not (deserves_vote and m.term > term), "a deserved pre-vote is granted for the proposed term"

    def handle_pre_vote_reply(self, m):
        """A pre-candidate counts a pre-vote."""
        i = m.dst
        term = self.current_term[i]
        is_awaited = self.role[i] == Role.PRE_CANDIDATE and m.term == term + 1
        wins = is_awaited and is_quorum(self.config[i], self.votes[i] | {m.src})
        super().handle_pre_vote_reply(m)
        if m.vote_granted:
            assert (self.current_term[i] > term) == wins, "an election starts exactly with a quorum of pre-votes"
        else:
            self.check_reply(m, term)

    def handle_timeout_now(self, m):
        """The successor starts an election."""
        j = m.dst
        term = self.current_term[j]
        super().handle_timeout_now(m)
        if m.term < term:
            assert self.current_term[j] == term, "a stale request is ignored"
        elif is_voter(self.config[j], j):
            assert self.current_term[j] > m.term, "a successor starts an election at once"

    # -- A leader's requests

    def handle_append_entries(self, m):
        """A follower handles entries."""
        j = m.dst
        term, role, log = self.current_term[j], self.role[j], self.log[j]
        last = m.prev_log_index + len(m.entries)
        matches = m.prev_log_index >= self.snapshot_index[j] and agree(log, self.leader_log[m.term], m.prev_log_index)
        super().handle_append_entries(m)
        self.check_request(m, term, role)
        if m.term < term:
            assert self.log[j] == log, "a stale request is ignored"
        elif matches:
            assert agree(self.log[j], self.leader_log[m.term], last), "a follower stores entries that follow its own"
            assert self.commit_index[j] >= min(m.leader_commit, last), "a follower adopts the leader's commit index"

    def handle_install_snapshot(self, m):
        """A follower handles a snapshot."""
        j = m.dst
        term, role, log = self.current_term[j], self.role[j], self.log[j]
        super().handle_install_snapshot(m)
        self.check_request(m, term, role)
        if m.term < term:
            assert self.log[j] == log, "a stale request is ignored"
        else:
            assert is_prefix(m.data, self.log[j]), "a follower installs a snapshot of entries that it lacks"

    def handle_heartbeat(self, m):
        """A follower replies with its term."""
        term, role = self.current_term[m.dst], self.role[m.dst]
        super().handle_heartbeat(m)
        self.check_request(m, term, role)

    # -- Replies to a leader

    def handle_append_entries_reply(self, m):
        """The leader updates a follower's progress."""
        i, j = m.dst, m.src
        term, match = self.current_term[i], self.match_index[i][j]
        super().handle_append_entries_reply(m)
        self.check_reply(m, term)
        if m.term < term or not m.success:
            assert self.match_index[i][j] <= match, "only a success of the current term raises matchIndex"

    def handle_heartbeat_reply(self, m):
        """The leader counts a confirmation."""
        i = m.dst
        term, acks = self.current_term[i], set(self.read_acks[i])
        confirms = m.term == term and m.read_id == self.read_id[i]
        super().handle_heartbeat_reply(m)
        self.check_reply(m, term)
        assert confirms or self.read_acks[i] <= acks, "only a heartbeat sent after a read confirms it"

    def begin_read(self, i):
        """The leader saves its commit index for a new read."""
        super().begin_read(i)
        is_id_in_use = any(
            m.dst == i and m.term == self.current_term[i] and m.read_id == self.read_id[i]
            for m in self.network.of(self.HeartbeatReply)
        )
        assert not is_id_in_use, "a read has an ID of its own"
        assert self.read_acks[i] <= {i}, "only a heartbeat sent after a read confirms it"

    def leader_time_out(self, i):
        """A leader checks that a quorum has responded."""
        has_quorum = is_quorum(self.config[i], self.responsive[i] | {i})
        super().leader_time_out(i)
        assert (self.role[i] == Role.LEADER) == has_quorum, "a leader steps down exactly if no quorum has responded"
        assert self.responsive[i] <= {i} or not has_quorum, "a response counts for one election timeout"

    def crash(self, i):
        """A server crashes and restarts."""
        super().crash(i)
        assert self.role[i] == Role.FOLLOWER, "a server restarts as a follower"

    # -- Shared conditions. `term` and `role` are the receiver's before it handled the message.

    def check_term_adopted(self, m, term):
        """Check that the receiver has become a follower in the message's term, if that is higher (3.3)."""
        assert self.current_term[m.dst] == max(term, m.term), "a server adopts a higher term, and no other"
        assert m.term <= term or self.role[m.dst] == Role.FOLLOWER, "a higher term makes a server a follower"

    def check_reply(self, m, term):
        """Check the receiver's term and vote after a reply."""
        self.check_term_adopted(m, term)
        assert m.term <= term or self.voted_for[m.dst] is None, "a vote does not carry over to a later term"

    def check_request(self, m, term, role):
        """Check that the receiver follows the sender, unless the request is stale (3.4, 4.2.3)."""
        self.check_term_adopted(m, term)
        if m.term < term:
            assert self.role[m.dst] == role, "a stale request is ignored"
        else:
            assert self.role[m.dst] == Role.FOLLOWER, "a candidate yields to the leader of its term"
            if self.check_quorum or self.pre_vote:
                assert self.hears_leader[m.dst], "a follower notes that it has heard from the leader"

    def knows_leader(self, j):
        """Restate `has_leader`, which an edit may have broken."""
        return self.role[j] == Role.LEADER or self.hears_leader[j]

    def is_as_recent(self, m):
        """Restate `is_up_to_date`, which an edit may have broken."""
        log = self.log[m.dst]
        return (m.last_log_term, m.last_log_index) >= (last_term(log), len(log))
