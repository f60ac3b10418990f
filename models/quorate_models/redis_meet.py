"""Node discovery in Redis Cluster through MEET and gossip (Redis Cluster Specification, "Node handshake")."""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Set, action, require, violates
from quorate_invariants.redis_meet import (
    admitted_by_meet_or_gossip,
    clusters_stay_apart,
    every_cluster_stays_meshed,
    joined_becomes_mesh,
    meets_are_ordered,
    meshed_in_spite,
    no_link_to_itself,
)


class RedisMeet(Model):
    """An administrator introduces some nodes with MEET, and gossip turns the connected graph into a full mesh.

    A packet and its response are one step, unless one is lost. A node learned from gossip becomes known only after a
    ping-pong handshake. Every node responds to pings, but trusts gossip only from known senders. Nodes never leave, and
    a handshake is retried until it succeeds.

    Four nodes and four commands give 1,496,162 states.
    """

    idea = "Redis Cluster"

    nodes = Param(3, minimum=1, maximum=8, doc="nodes, none of which knows another")
    meets = Param(2, minimum=0, maximum=16, doc="maximum number of CLUSTER MEET commands")
    losses = Param(1, minimum=0, maximum=8, doc="maximum number of link failures during a handshake")
    strays = Param(1, minimum=0, maximum=8, doc="maximum number of pings to an unknown node at a stale address")

    class Link(Enum):
        """The state of one node's link to another."""

        NONE = "none"
        MEET = "MEET"  # ordered to meet the other node
        HANDSHAKE = "handshake"  # learned of the other node and is pinging it
        KNOWN = "known"

    N = Node(nodes)

    link = Map(N, Map(N, Link), init=Link.NONE)
    # The nodes that each node was ordered to meet
    told = Map(N, Set(N), init=set())
    commands = Int(0, meets, init=0)
    lost = Int(0, losses, init=0)
    strayed = Int(0, strays, init=0)

    properties = [clusters_stay_apart, meshed_in_spite]
    joined_becomes_mesh = joined_becomes_mesh

    @action(i=N, j=N)
    def cluster_meet(self, i, j):
        """An administrator tells node i to meet node j, which it does not know (CLUSTER MEET; "Node handshake")."""
        require(i != j and self.link[i][j] == self.Link.NONE and self.commands < self.meets)
        self.commands += 1
        self.link[i][j] = self.Link.MEET
        self.told[i].add(j)

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def meet(self, i, j):
        """Node i sends a MEET, which forces node j to accept it, and j responds with a pong ("Node handshake")."""
        require(self.link[i][j] == self.Link.MEET)
        self.link[j][i] = self.Link.KNOWN
        self.link[i][j] = self.Link.KNOWN

    @action(i=N, j=N, arrived=Bool())
    def link_fails(self, i, j, arrived):
        """The link fails before the pong arrives; the MEET may or may not have been delivered."""
        require(self.link[i][j] == self.Link.MEET and self.lost < self.losses)
        self.lost += 1
        if arrived:
            self.link[j][i] = self.Link.KNOWN
        self.link[i][j] = self.after_failure()

    def after_failure(self) -> Link:
        """Return the link state after an unanswered MEET: the node retries the MEET."""
        return self.Link.MEET

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def handshake(self, i, j):
        """Node i pings a node that it has learned of, and receives a pong ("Node handshake")."""
        require(self.link[i][j] == self.Link.HANDSHAKE)
        self.link[i][j] = self.Link.KNOWN
        self.pinged(j, i)

    @action(fair="weak", fair_per=("i", "j", "k"), i=N, j=N, k=N)
    def gossip(self, i, j, k):
        """Node i gossips about node k to node j, which knows i and so starts a handshake with k ("Node handshake";
        "Heartbeat packet content").
        """
        require(i != j and j != k and i != k and self.link[j][i] == self.Link.KNOWN)
        require(self.link[i][k] == self.Link.KNOWN and self.link[j][k] == self.Link.NONE)
        self.link[j][k] = self.Link.HANDSHAKE

    @action(i=N, j=N)
    def stray_ping(self, i, j):
        """Node i pings a departed node's address, now node j's; j responds under a different ID and nothing changes
        ("Node handshake": after change of IP addresses).
        """
        require(i != j and self.link[i][j] == self.Link.NONE and self.strayed < self.strays)
        self.strayed += 1
        self.pinged(j, i)

    def pinged(self, j, i):
        """Handle node i's ping at node j, which responds without adding i to its known nodes."""

    def joined(self, i, j):
        """Return whether a chain of MEET commands, in either direction, connects two nodes."""
        group = {i}
        for _ in self.N:
            group = {k for k in self.N if k in group or any(k in self.told[n] or n in self.told[k] for n in group)}
        return j in group


class Rules(RedisMeet):
    """The handshake with properties for the specification's two ways to admit a node, and for a lasting mesh."""

    properties = [
        *RedisMeet.properties,
        admitted_by_meet_or_gossip,
        meets_are_ordered,
        no_link_to_itself,
        every_cluster_stays_meshed,
    ]


class MeetOnce(RedisMeet):
    """A node whose link fails during a MEET continues with pings instead of resending the MEET.

    The receiver responds to the pings without adding the sender, which considers the handshake complete, so the link
    stays one-sided. Two nodes suffice; with three, gossip from the third may repair it (Valkey, pull request 461, "Make
    cluster meet reliable under link failures").
    """

    properties = [clusters_stay_apart, meshed_in_spite]
    expected = violates(
        joined_becomes_mesh,
        found_at={"nodes": 2, "meets": 1, "losses": 1, "strays": 0},
        hidden_at={"nodes": 2, "meets": 1, "losses": 0, "strays": 0},
    )

    def after_failure(self):
        """Treat the MEET as delivered (violates "Node handshake": only a MEET forces the receiver)."""
        return self.Link.HANDSHAKE


class TrustsPings(RedisMeet):
    """A node accepts any node that pings it as a cluster member.

    A ping to an old address that now belongs to a node of another cluster merges the two clusters.
    """

    properties = [clusters_stay_apart, meshed_in_spite]
    expected = violates(clusters_stay_apart, found_at={"nodes": 2, "meets": 0, "strays": 1}, hidden_at={"strays": 0})

    def pinged(self, j, i):
        """Add the sender of a ping to the cluster (violates "Node handshake")."""
        self.link[j][i] = self.Link.KNOWN
