"""Bugs in elections and PreVote."""

from __future__ import annotations

from quorate import Int, Map, violates
from quorate_invariants.raft_full.safety import election_safety
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Role
from quorate_models.raft_full.rules import Rules


class CountsOldVotes(RaftFull):
    """A candidate counts a delayed vote from one of its earlier elections.

    Source: xnnyygn/xraft#33 and andreev-io/little-raft#44
    """

    expected = violates(election_safety, found_at={"max_log": 0, "duplication": False, "reads": 0})

    def handle_request_vote_reply(self, m):
        """Count a vote without comparing its term."""
        self.update_term(m.dst, m.term)
        if m.vote_granted and self.role[m.dst] == Role.CANDIDATE:
            self.count_vote(m.dst, m.src)


class CountsVotesTwice(RaftFull):
    """A candidate counts replies instead of voters, so a voter that is asked again counts twice.

    With three servers, the first reply already completes a majority.

    Source: dissertation, 3.4
    """

    expected = violates(election_safety, found_at={"servers": 4, "max_term": 1, "max_log": 0, "late": 0, "reads": 0})

    tally = Map(RaftFull.Server, Int(0, RaftFull.servers), init=0)

    def become(self, i, role):
        """Also reset the tally."""
        super().become(i, role)
        self.tally[i] = 0

    def count_vote(self, i, voter):
        """Count a reply, whichever voter sent it."""
        self.tally[i] += 1
        if 2 * self.tally[i] > len(self.config[i].voters):
            self.become_leader(i)


class OldLeaderLowersTerm(RaftFull):
    """A request from an old leader lowers the term of a server that has since voted, so the server votes again.

    The server compares the request with the term of the last leader that it followed, not with that of its last vote.

    Source: vesoft-inc/nebula#2405
    """

    expected = violates(election_safety, found_at={"max_log": 0, "late": 0, "reads": 0})

    followed_term = Map(RaftFull.Server, RaftFull.Term, init=0)

    def follow(self, m):
        """Adopt the term of any leader that is no older than the last one."""
        j = m.dst
        if self.role[j] == Role.FOLLOWER and m.term >= self.followed_term[j]:
            self.followed_term[j] = m.term
            self.current_term[j] = min(self.current_term[j], m.term)
        super().follow(m)


class CountsPreVotes(RaftFull):
    """A candidate counts a delayed pre-vote as a vote, although a server may grant any number of pre-votes.

    Source: dissertation, 9.6
    """

    expected = violates(
        election_safety, found_at={"pre_vote": True, "max_term": 1, "max_log": 0, "duplication": False, "reads": 0}
    )

    def handle_pre_vote_reply(self, m):
        """Count a pre-vote even after the election has started."""
        if m.vote_granted and self.is_current(m, Role.CANDIDATE):
            self.count_vote(m.dst, m.src)
        else:
            super().handle_pre_vote_reply(m)


class PreCandidateForgetsVote(RaftFull):
    """A pre-candidate that yields to the leader of its term clears its vote, and can then vote again in that term.

    Source: dissertation, 3.4 and 9.6
    """

    expected = violates(election_safety, found_at={"pre_vote": True, "max_log": 0, "late": 0, "reads": 0})

    def follow(self, m):
        """Also clear a pre-candidate's vote."""
        if self.is_current(m, Role.PRE_CANDIDATE):
            self.voted_for[m.dst] = None
        super().follow(m)


class LeaderGrantsPreVote(Rules):
    """A leader grants a pre-vote, because only a recent message from a leader makes a server refuse one.

    Source: daos-stack/raft#69
    """

    expected = violates(
        "a pre-vote needs an up-to-date log, and a voter without a leader",
        found_at={"pre_vote": True, "max_log": 0, "late": 0, "reads": 0},
    )

    def has_leader(self, j):
        """Overlook that the server may be the leader."""
        return self.hears_leader[j]
