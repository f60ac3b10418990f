"""Version vectors for a replicated value that keeps concurrent writes as siblings (Parker et al., "Detection of Mutual
Inconsistency in Distributed Systems", IEEE TSE 9(3), 1983; DeCandia et al., "Dynamo", SOSP 2007, section 4.4).
"""

from __future__ import annotations

from quorate import Int, Map, Model, Node, Param, Record, Set, action, require, violates
from quorate_invariants.causality import (
    all_agree,
    all_in_one,
    conflict_kept,
    nothing_lost,
    siblings_compete,
    vectors_tell,
)


class VersionVectors(Model):
    """Replicas accept writes independently and exchange versions; no write is overwritten unseen.

    A version's vector counts the writes of each replica that it includes. A version replaces another if its vector
    dominates. Concurrent versions are kept as siblings until a client reads both and writes a replacement (Parker et
    al., section 3; Dynamo calls it reconciliation). With timestamps instead, one of them would be lost
    (`last-writer-wins`).

    `knows` is a version's true causal history. The properties compare it with the vector; the protocol never uses it.
    An exchange is one step and is weakly fair for each pair of replicas.

    writes=3 has 4,851,721 states.
    """

    idea = "Replicated stores"

    replicas = Param(3, minimum=1, maximum=4, doc="replicas of the value")
    writes = Param(2, minimum=1, maximum=4, doc="maximum number of writes per replica")

    most = replicas + 1

    Replica = Node(replicas)
    Write = Record(by=Replica, number=Int(1, writes))
    Version = Record(vector=Map(Replica, Int(0, writes)), knows=Set(Write))

    # The siblings stored at each replica
    holds = Map(Replica, Set(Version, capacity=most), init=set())

    properties = [nothing_lost, vectors_tell, siblings_compete, conflict_kept, all_in_one, all_agree]

    @action(r=Replica)
    def put(self, r):
        """A client reads the siblings at replica r and replaces them with one version (Dynamo, section 4.4, put)."""
        number = self.counted(r, r) + 1
        require(number <= self.writes)
        vector = {k: number if k == r else self.counted(r, k) for k in self.Replica}
        seen = {w for v in self.holds[r] for w in v.knows}
        self.holds[r] = {self.Version(vector=vector, knows=seen | {self.Write(by=r, number=number)})}

    def counted(self, r, k):
        """Return the number of replica k's writes that the versions at r include."""
        return max((v.vector[k] for v in self.holds[r]), default=0)

    @action(fair="weak", fair_per=("r", "s"), r=Replica, s=Replica)
    def hand_on(self, r, s):
        """Replica r sends its versions to s, which discards the dominated ones (Parker et al., section 3)."""
        require(r != s)
        self.holds[s] = self.current(self.holds[r] | self.holds[s])

    def current(self, versions):
        """Return the versions that no other version replaces."""
        return {v for v in versions if not any(self.replaces(w, v) for w in versions)}

    def replaces(self, w, v):
        """Return whether w's vector strictly dominates v's (Parker et al., section 3)."""
        return w.vector != v.vector and all(w.vector[k] >= v.vector[k] for k in self.Replica)


class OneCounter(VersionVectors):
    """Versions are compared by the sum of their vectors, like a Lamport clock, and the larger sum wins.

    A larger sum does not imply causality: two writes at one replica replace a concurrent write at another. With two
    replicas and one write each, concurrent versions have equal sums.
    """

    expected = violates(nothing_lost, found_at={"replicas": 2, "writes": 2}, hidden_at={"replicas": 2, "writes": 1})

    def replaces(self, w, v):
        """Return whether w's vector has the larger sum (violates Parker et al., section 3)."""
        return sum(w.vector.values()) > sum(v.vector.values())


class BlindPut(VersionVectors):
    """A client writes without reading first, and the replica gives the write its next counter value.

    The vector then claims that the write replaces the replica's earlier writes, which the client has not seen. Riak had
    such vectors, with one entry per server; dotted version vectors fix this (Preguiça et al., "Dotted Version Vectors",
    2010).
    """

    # nothing_lost is the consequence; vectors_tell fails in the same step
    properties = [nothing_lost, vectors_tell, siblings_compete, conflict_kept, all_in_one, all_agree]
    expected = violates(nothing_lost, found_at={"replicas": 1, "writes": 2}, hidden_at={"replicas": 2, "writes": 1})

    @action(r=VersionVectors.Replica)
    def put_blindly(self, r):
        """A client writes at replica r without reading first (violates Dynamo, section 4.4, the context of a put)."""
        number = self.counted(r, r) + 1
        require(number <= self.writes)
        vector = {k: number if k == r else 0 for k in self.Replica}
        blind = self.Version(vector=vector, knows={self.Write(by=r, number=number)})
        self.holds[r] = self.current(self.holds[r] | {blind})
