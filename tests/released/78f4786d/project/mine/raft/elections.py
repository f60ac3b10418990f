"""Raft leader election (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, section 5.2).

The first layer: terms, votes and crashes. The other modules of this package build on it.
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Bound, Int, Map, Model, Node, Option, Param, Set, action, require, within
from invariants.raft import election_safety


class Elections(Model):
    """Servers elect a leader for each term.

    A RequestVote call and its response are one step, and the response may be lost. A lost call equals one not yet made.
    A delayed call equals a later call or, if its election is over, changes at most a term. A crash and the restart are
    also one step, because a server that is down is indistinguishable from a slow one.
    """

    servers = Param(3, minimum=1, maximum=16, doc="servers in the cluster")
    max_term = Bound(2, minimum=1, doc="no election starts beyond this term")
    crashes = Param(1, minimum=0, maximum=16, doc="maximum number of crashes with restart")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role in its current term (section 5.1, figure 4)."""

        FOLLOWER = "follower"
        CANDIDATE = "candidate"
        LEADER = "leader"

    Server = Node(servers)
    Term = Int(0, max_term)

    # Persistent (figure 2)
    term = Map(Server, Term, init=0, durable=True)
    voted_for = Map(Server, Option(Server), init=None, durable=True)
    # Volatile
    role = Map(Server, Role, init=Role.FOLLOWER)
    # On candidates: the servers that granted their vote
    votes = Map(Server, Set(Server), init=set())

    crashed = Int(0, crashes, init=0)

    diagram_variables = {election_safety: ["term", "voted_for", "role"]}

    @action(i=Server)
    def time_out(self, i):
        """A follower or candidate times out, starts an election and votes for itself (5.2)."""
        require(self.role[i] != self.Role.LEADER and self.may_stand(i))
        self.stand(i)

    def stand(self, i):
        """Make server i a candidate in a new term (5.2)."""
        within(self.term[i] < self.max_term)
        self.term[i] += 1
        self.role[i] = self.Role.CANDIDATE
        self.voted_for[i] = i
        self.votes[i] = {i}
        self.count_votes(i)

    @action(i=Server, j=Server, answered=Bool())
    def request_vote(self, i, j, answered):
        """A candidate requests a vote; a server grants it to the first up-to-date candidate (5.2, 5.4.1)."""
        require(self.role[i] == self.Role.CANDIDATE and j not in self.votes[i] and self.may_talk(i, j))
        self.observe_term(j, self.term[i])
        granted = self.may_vote(j, i)
        if granted:
            self.voted_for[j] = i
        if answered:
            self.observe_term(i, self.term[j])
            if granted:
                self.votes[i].add(j)
                self.count_votes(i)

    @action(i=Server)
    def restart(self, i):
        """A server crashes and restarts with only its persistent state (5.1: servers may fail; figure 2)."""
        require(self.crashed < self.crashes)
        self.crashed += 1
        self.lose_memory(i)

    # -- hooks for later layers and broken variants

    def may_stand(self, i) -> bool:
        """Return whether server i may start an election after a timeout."""
        return True

    def may_talk(self, i, j):
        """Return whether a call from server i reaches server j."""
        return i != j

    def may_vote(self, j, i):
        """Return whether server j may vote for candidate i: same term, no other vote, up-to-date log (5.2, 5.4.1)."""
        return self.term[j] == self.term[i] and self.voted_for[j] in (None, i) and self.up_to_date(i, j)

    def up_to_date(self, i, j) -> bool:
        """Return whether candidate i's log is at least as up to date as j's (5.4.1). This layer has no logs."""
        return True

    def has_majority(self, i, group):
        """Return whether the group is a majority in server i's view (5.2)."""
        return len(group) >= self.majority

    def become_leader(self, i):
        """Make candidate i the leader (5.2)."""
        self.role[i] = self.Role.LEADER
        self.votes[i] = set()

    def step_down(self, i):
        """Make server i a follower (5.1, 5.2)."""
        self.role[i] = self.Role.FOLLOWER
        self.votes[i] = set()

    def lose_memory(self, i):
        """Reset server i's volatile state (figure 2)."""
        self.step_down(i)

    # -- helpers

    def count_votes(self, i):
        """Make candidate i the leader if it has a majority of the votes (5.2)."""
        if self.has_majority(i, self.votes[i]):
            self.become_leader(i)

    def observe_term(self, i, term):
        """Adopt a higher term and become a follower (5.1)."""
        if term > self.term[i]:
            self.term[i] = term
            self.voted_for[i] = None
            self.step_down(i)
