"""Eureka, Netflix's service registry (Netflix OSS, Eureka wiki, "Understanding Eureka Peer to Peer Communication" and
"Server Self Preservation Mode").
"""

from __future__ import annotations

from quorate import Int, Map, Model, Node, Param, Set, action, init, require, violates
from quorate_invariants.registries import every_peer_lists_the_living, forgets_the_dead


class Eureka(Model):
    """Each peer lists the service instances whose heartbeats it receives. A client may query any peer.

    A peer that stops hearing from most of its instances assumes a network fault and evicts none of them
    (self-preservation). A partition therefore leaves the lists unchanged, and one peer is enough to answer. The answer
    may be stale, though: if most instances really are dead, they stay listed forever.

    A crashed peer stays down. Replication between peers is omitted: heartbeats directly reach every peer that is not
    partitioned from the instances.
    """

    idea = "Service registries"

    peers = Param(2, minimum=1, maximum=5, doc="peers, equal servers of the registry")
    instances = Param(3, minimum=1, maximum=6, doc="instances of the service, listed from the start")
    deaths = Param(1, minimum=0, maximum=6, doc="instances that may die")
    partitions = Param(1, minimum=0, maximum=3, doc="maximum number of partitions between peers and instances")
    crashes = Param(1, minimum=0, maximum=5, doc="peers that may crash")

    Peer = Node(peers)
    Instance = Node(instances)

    up = Set(Peer, init=...)
    alive = Set(Instance, init=...)
    lists = Map(Peer, Set(Instance), init=...)
    cut_off = Set(Peer, init=set())

    deaths_left = Int(0, deaths, init=deaths)
    partitions_left = Int(0, partitions, init=partitions)
    crashes_left = Int(0, crashes, init=crashes)

    properties = [every_peer_lists_the_living, forgets_the_dead]

    # If most instances die, self-preservation keeps them listed.
    most_are_dead = violates(forgets_the_dead, found_at={"deaths": 2})

    @init()
    def all_well(self):
        """All peers and instances are up, and every peer lists every instance."""
        self.up = set(self.Peer)
        self.alive = set(self.Instance)
        for p in self.Peer:
            self.lists[p] = set(self.Instance)

    def heard(self, p):
        """Return the instances whose heartbeats reach peer p."""
        return {i for i in self.alive if p not in self.cut_off}

    @action(fair="weak", fair_per=("p", "i"), p=Peer, i=Instance)
    def expire(self, p, i):
        """A peer evicts an instance whose heartbeats have timed out."""
        require(p in self.up and i in self.lists[p] and i not in self.heard(p) and self.trusts_silence(p))
        self.lists[p].discard(i)

    def trusts_silence(self, p):
        """Return whether peer p may evict instances, which requires heartbeats from a majority of those it lists."""
        return 2 * len(self.heard(p) & self.lists[p]) > len(self.lists[p])

    @action(i=Instance)
    def die(self, i):
        """An instance dies."""
        require(self.deaths_left > 0 and i in self.alive)
        self.deaths_left -= 1
        self.alive.discard(i)

    @action(p=Peer)
    def crash(self, p):
        """A peer crashes."""
        require(self.crashes_left > 0 and p in self.up)
        self.crashes_left -= 1
        self.up.discard(p)

    @action(peers=Set(Peer))
    def part(self, peers):
        """Some peers are cut off from the instances."""
        require(self.partitions_left > 0 and len(self.cut_off) == 0 and len(peers) > 0)
        self.partitions_left -= 1
        self.cut_off = peers

    @action(fair="weak")
    def heal(self):
        """The partition heals."""
        require(len(self.cut_off) > 0)
        self.cut_off = set()


class NoSelfPreservation(Eureka):
    """A peer always evicts silent instances, so a partition empties the registry although all instances are alive."""

    expected = violates(every_peer_lists_the_living, found_at={"peers": 1}, hidden_at={"peers": 1, "partitions": 0})

    def trusts_silence(self, p):
        """Always allow eviction."""
        return True
