"""Liveness of Raft leader election (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014,
sections 5.2 and 9.3; Ongaro, "Consensus: Bridging Theory and Practice", 2014, chapter 9).

When several servers start an election at once, each votes for itself and none gets a majority. Only timing prevents
such a split vote in every term, so liveness depends on the timing assumptions.
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Map, Model, Node, Param, Set, action, require, violates
from quorate_invariants.raft import election_safety
from quorate_invariants.raft_liveness import leader_comes, leader_possible, leader_stays, leads_in_an_old_term


class RaftLiveness(Model):
    """Servers start elections, term after term, until one becomes leader.

    A request and its response are one step. Terms are unbounded, but only their differences matter, so they are stored
    relative to the lowest, and a server that is `spread` terms ahead of the slowest waits.

    Strong fairness of `grant` models randomized election timeouts (section 5.2): a server that times out well before
    the others collects their votes before they time out. This has positive probability in each term, so it eventually
    happens. With equal timeouts, each server may always vote for itself before another's request arrives; see the
    variant `EqualTimeouts`.

    With four or more servers a leader needs several votes from others in one term, and this fairness does not guarantee
    that the second is granted before another election begins.
    """

    idea = "Raft"

    servers = Param(3, minimum=1, maximum=16, doc="servers in the cluster")
    spread = Param(1, minimum=1, maximum=8, doc="maximum difference between two servers' terms")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role in its current term (section 5.1, figure 4)."""

        FOLLOWER = "follower"
        CANDIDATE = "candidate"
        LEADER = "leader"

    Server = Node(servers)

    term = Map(Server, Int(0, spread), init=0)
    voted_for = Map(Server, Server | None, init=None)
    role = Map(Server, Role, init=Role.FOLLOWER)
    votes = Map(Server, Set(Server), init=set())

    properties = [election_safety, leads_in_an_old_term, leader_comes, leader_stays, leader_possible]

    # A leader needs two votes from other servers, and the second may always come too late
    more_servers = violates(leader_comes, found_at={"servers": 4})

    @action(fair="weak", fair_per=("i",), i=Server)
    def time_out(self, i):
        """A server times out while there is no leader, starts an election and votes for itself (5.2)."""
        require(not self.led() and self.term[i] < self.spread)
        self.term[i] += 1
        self.role[i] = self.Role.CANDIDATE
        self.voted_for[i] = i
        self.votes[i] = {i}
        self.count_votes(i)
        self.lower_terms()

    @action(fair="strong", i=Server, j=Server)
    def grant(self, i, j):
        """Server j, which has not voted in candidate i's term, grants i its vote (5.2)."""
        require(i != j and self.role[i] == self.Role.CANDIDATE and self.may_vote(j, i))
        self.vote(j, i)

    @action(fair="weak", fair_per=("i",), i=Server, j=Server)
    def step_down(self, i, j):
        """Candidate i contacts server j, sees a higher term and steps down (5.1)."""
        require(self.role[i] == self.Role.CANDIDATE and self.term[i] < self.term[j])
        self.observe_term(i, self.term[j])
        self.lower_terms()

    def may_vote(self, j, i):
        """Return whether server j has neither voted in candidate i's term nor moved past it (5.2)."""
        return self.term[j] < self.term[i] or (self.term[j] == self.term[i] and self.voted_for[j] is None)

    def vote(self, j, i):
        """Cast server j's vote for candidate i and count it (5.2)."""
        self.observe_term(j, self.term[i])
        self.voted_for[j] = i
        self.votes[i].add(j)
        self.count_votes(i)
        self.lower_terms()

    def led(self):
        """Return whether there is a leader, whose heartbeats prevent further elections (5.2)."""
        return any(self.role[i] == self.Role.LEADER for i in self.Server)

    def count_votes(self, i):
        """Make candidate i the leader if it has a majority of the votes (5.2)."""
        if len(self.votes[i]) >= self.majority:
            self.role[i] = self.Role.LEADER

    def observe_term(self, i, term):
        """Adopt a higher term and become a follower (5.1)."""
        if term > self.term[i]:
            self.term[i] = term
            self.role[i] = self.Role.FOLLOWER
            self.voted_for[i] = None
            self.votes[i] = set()

    def lower_terms(self):
        """Shift all terms so that the lowest is 0."""
        lowest = min(self.term[i] for i in self.Server)
        for i in self.Server:
            self.term[i] -= lowest


class EqualTimeouts(RaftLiveness):
    """All servers use the same election timeout, so the vote can split in every term."""

    # leader_stays is omitted: it also fails if no leader is elected
    properties = [election_safety, leader_comes, leader_possible]

    expected = violates(leader_comes, found_at={"servers": 2}, hidden_at={"servers": 1})

    @action(fair="weak", i=RaftLiveness.Server, j=RaftLiveness.Server)
    def grant(self, i, j):
        """Server j grants candidate i its vote, under weak fairness only."""
        require(i != j and self.role[i] == self.Role.CANDIDATE and self.may_vote(j, i))
        self.vote(j, i)
