"""Freedom in elections: refusing a vote and giving up are always safe."""

from __future__ import annotations

from quorate import action, receive, require
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol, Role


class LooseElections(RaftFull):
    """A server may step down or refuse a candidate for any reason, and pre-votes need not protect a leader."""

    @action(i=Protocol.Server)
    def step_down(self, i):
        """A server becomes a follower without a leader, for example after a lost election."""
        self.become(i, Role.FOLLOWER)

    @action(i=Protocol.Server)
    def skip_pre_vote(self, i):
        """A server starts an election at once. The model with PreVote therefore includes clusters without it."""
        require(self.role[i] != Role.LEADER and self.may_campaign(i))
        self.start_election(i)

    @receive(Protocol.RequestVote)
    def refuse_vote(self, m):
        """A server refuses its vote, for example because it knows the leader of the term."""
        self.update_term(m.dst, m.term)
        self.reply(self.RequestVoteReply(src=m.dst, dst=m.src, term=self.current_term[m.dst], vote_granted=False))

    @receive(Protocol.PreVote)
    def grant_pre_vote(self, m):
        """A server grants a pre-vote, even if it has a leader or has reached the proposed term."""
        require(self.pre_vote and m.term >= self.current_term[m.dst] and self.is_up_to_date(m))
        self.send(self.PreVoteReply(src=m.dst, dst=m.src, term=m.term, vote_granted=True))

    @receive(Protocol.PreVoteReply)
    def count_old_pre_vote(self, m):
        """A pre-candidate counts a pre-vote for the term that it has reached in the meantime."""
        require(self.pre_vote and m.vote_granted and self.is_current(m, Role.PRE_CANDIDATE))
        self.count_pre_vote(m.dst, m.src)
