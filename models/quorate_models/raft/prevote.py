"""Raft elections with PreVote in a partially connected network (Ongaro, "Consensus: Bridging Theory and Practice",
2014, section 9.6: preventing disruptions when a server rejoins the cluster; Howard & Abraham, "Raft does not guarantee
liveness in the face of network faults", 2020).
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Map, Model, Node, Param, action, init, require, violates
from quorate_invariants.raft import election_safety, leader_elected
from quorate_invariants.raft_liveness import leader_stays, nobody_stays_behind


class PreVote(Model):
    """Servers elect a stable leader although some links are permanently down.

    The first three servers are fully connected, and each further server n is linked to server n - 2. With five servers
    the links are 1-2, 1-3, 2-3, 2-4 and 3-5, so no server reaches all others. An election is one step, in which the
    candidate reaches all its neighbors. Logs are omitted. Terms are unbounded, but only their differences matter, so
    they are stored relative to the lowest, and a server that is `spread` terms ahead waits.

    Starting an election is strongly fair for each server, which models randomized timeouts. Heartbeats are weakly fair.
    """

    idea = "Raft"

    servers = Param(5, minimum=1, maximum=7, doc="servers in the cluster")
    spread = Param(2, minimum=1, maximum=8, doc="maximum difference between two servers' terms")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role; there is no candidate role because an election is one step (section 5.1)."""

        FOLLOWER = "follower"
        LEADER = "leader"

    Server = Node(servers, symmetric=False)

    Terms = Map(Server, Int(0, spread))

    term = Map(Server, Int(0, spread), init=...)
    role = Map(Server, Role, init=Role.FOLLOWER)

    properties = [election_safety, leader_elected, leader_stays, nobody_stays_behind]

    @init(terms=Terms)
    def begin(self, terms):
        """The links have just failed and there is no leader; servers may be in different terms."""
        require(min(terms[i] for i in self.Server) == 0)
        self.term = terms

    @action(fair="strong", fair_per=("i",), i=Server)
    def stand(self, i):
        """A leaderless server runs a pre-vote, and starts an election if a majority would vote for it (5.2; 9.6)."""
        require(self.role[i] != self.Role.LEADER and not self.led(i) and self.term[i] < self.spread)
        if self.would_win(i):
            self.hold_election(i)
        for j in self.Server:
            # Responses carry each neighbor's term
            if self.linked(i, j):
                self.join(i, self.term[j])
        self.lower_terms()

    def hold_election(self, i):
        """Start a new term and collect the votes of the neighbors whose term is lower (5.2)."""
        self.term[i] += 1
        voters = {j for j in self.Server if self.linked(i, j) and self.term[j] < self.term[i]}
        for j in self.Server:
            if j in voters:
                self.join(j, self.term[i])
        if len(voters) + 1 >= self.majority:
            self.role[i] = self.Role.LEADER

    @action(fair="weak", fair_per=("i", "j"), i=Server, j=Server)
    def heartbeat(self, i, j):
        """A leader sends a heartbeat, and the server with the lower term adopts the higher one (5.1, 5.2)."""
        require(self.role[i] == self.Role.LEADER and self.linked(i, j))
        self.join(j, self.term[i])
        self.join(i, self.term[j])
        self.lower_terms()

    def would_win(self, i):
        """Return whether i and its leaderless neighbors with no higher term form a majority (9.6)."""
        willing = sum(1 for j in self.Server if self.linked(i, j) and not self.led(j) and self.term[j] <= self.term[i])
        return willing + 1 >= self.majority

    def linked(self, i, j):
        """Return whether two servers are linked: both are among the first three, or their indices differ by two."""
        apart = abs(i.index - j.index)
        return apart > 0 and (apart == 2 or max(i.index, j.index) < 3)

    def led(self, i):
        """Return whether server i is a leader or is linked to a leader of its term or a higher one (5.2)."""
        return self.role[i] == self.Role.LEADER or any(
            self.role[j] == self.Role.LEADER and self.linked(i, j) and self.term[j] >= self.term[i] for j in self.Server
        )

    def join(self, i, term):
        """Adopt a higher term and become a follower (5.1)."""
        if term > self.term[i]:
            self.term[i] = term
            self.role[i] = self.Role.FOLLOWER

    def lower_terms(self):
        """Shift all terms so that the lowest is 0."""
        lowest = min(self.term[i] for i in self.Server)
        for i in self.Server:
            self.term[i] -= lowest


class StandsUnasked(PreVote):
    """A server without a leader starts an election without a pre-vote.

    With five servers, every leader has a server that it cannot reach. That server keeps starting elections that it
    cannot win; its higher term reaches the leader through the others, and the leader steps down. This happened to an
    etcd cluster at Cloudflare in 2020 (Howard & Abraham). With three or four servers, one server reaches all others and
    remains leader once elected.
    """

    expected = violates(leader_stays, found_at={"servers": 5}, hidden_at={"servers": 4})

    def would_win(self, i):
        """Skip the pre-vote (violates 9.6)."""
        return True
