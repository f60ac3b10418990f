"""What a correct Raft must still do if it departs from one of the dissertation's design choices."""

from __future__ import annotations

from quorate_invariants.raft_full import rules
from quorate_invariants.raft_full.rules import is_voter
from quorate_invariants.raft_full.safety import agree
from quorate_models.raft_full.protocol import Role
from quorate_models.raft_full.rules import Rules


class RulesWithFallbacks(Rules):
    """Raft with its local rules, and a narrower rule for each one that the suite marks as a design choice.

    Each follows from its design choice, so it matters only in a check that runs without that.
    """

    properties = [*Rules.properties, rules.promoted_learners_catch_up]

    def handle_request_vote(self, m):
        """A server answers a candidate. Like etcd, it may refuse one in a term whose leader it knows."""
        j = m.dst
        term, vote = self.current_term[j], self.voted_for[j]
        deserves_vote = (m.term > term or (m.term == term and vote is None)) and self.is_as_recent(m)
        may_refuse = self.knows_leader(j) and (m.term == term or (self.check_quorum and not m.transfer))
        super().handle_request_vote(m)
        if self.voted_for[j] is not None and (self.current_term[j] > term or vote is None):
            assert deserves_vote, "a vote goes only to a current, up-to-date candidate"
        else:
            assert may_refuse or not deserves_vote, "a voter without a leader grants a deserved vote"

    def handle_pre_vote(self, m):
        """A server answers a pre-candidate. Like etcd, it may protect its leader only with CheckQuorum."""
        grant = self.PreVoteReply(src=m.dst, dst=m.src, term=m.term, vote_granted=True)
        earlier_grants = self.network.count(grant)
        has_lease = self.check_quorum and self.knows_leader(m.dst)
        super().handle_pre_vote(m)
        if self.network.count(grant) > earlier_grants:
            assert self.is_as_recent(m), "a pre-vote needs an up-to-date log"
            assert not has_lease, "with CheckQuorum, a pre-vote needs a voter without a leader"

    def handle_timeout_now(self, m):
        """The successor starts an election. Like etcd, it may continue a campaign instead."""
        j = m.dst
        follows = m.term > self.current_term[j] or self.role[j] == Role.FOLLOWER
        super().handle_timeout_now(m)
        if follows and is_voter(self.config[j], j):
            assert self.current_term[j] > m.term, "a follower that is the successor starts an election at once"

    def handle_append_entries(self, m):
        """A follower handles entries. Like etcd, it may skip a request that starts before its commit index."""
        j = m.dst
        last = m.prev_log_index + len(m.entries)
        is_recent = m.term >= self.current_term[j] and m.prev_log_index >= self.commit_index[j]
        matches = is_recent and agree(self.log[j], self.leader_log[m.term], m.prev_log_index)
        super().handle_append_entries(m)
        if matches:
            assert agree(self.log[j], self.leader_log[m.term], last), "a follower stores entries after its commit index"
            assert self.commit_index[j] >= min(m.leader_commit, last), "a follower commits with the entries it stores"
