"""Quorum reads and writes as in Dynamo (DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP
2007; Gifford, "Weighted Voting for Replicated Data", SOSP 1979).
"""

from __future__ import annotations

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Set,
    Var,
    action,
    receive,
    require,
    violates,
)
from quorate_invariants.quorum_store import (
    acknowledged_is_stored,
    all_catch_up,
    completed_writes_count,
    fresh_read,
    last_write_is_read,
    never_invents,
    no_stale_read,
    quorums_suffice,
    reads_can_end,
    replicas_never_regress,
    result_is_stored,
)


class Dynamo(Model):
    """N replicas store one key. A write completes after W acknowledgments, and a read after R responses.

    If R + W > N, every read quorum intersects the quorum of every completed write (section 4.5). Reads are unlimited
    but run one at a time; writes may overlap reads and each other. Versions are numbered in the order in which writes
    begin. The vector clocks of section 4.4, which track causality between writes, are modeled in `version-vectors`.

    The network keeps every message, so a slow or temporarily failed replica appears as a long delay. A replica receives
    missed writes through read repair (section 5) or through anti-entropy with another replica, which Dynamo implements
    by comparing Merkle trees (section 4.7).

    writes=3 has 477,732 states; N=5 with R=3, W=3 and writes=1 has 57,047.
    """

    idea = "Replicated stores"

    N = Param(3, minimum=1, maximum=8, doc="replicas of the key")
    R = Param(2, minimum=1, maximum=8, doc="replicas that a read waits for")
    W = Param(2, minimum=1, maximum=8, doc="replicas that a write waits for")
    writes = Param(2, minimum=1, maximum=8, doc="writes in a run")

    Replica = Node(N)
    Version = Int(0, writes)

    Put = Message(version=Version)

    stored = Map(Replica, Version, init=0)
    begun = Var(Version, init=0)
    # The replicas that have acknowledged each write to its coordinator
    acks = Map(Version, Set(Replica), init=set())
    # The current read: its responses, and the latest write that had completed when it began
    reading = Bool(init=False)
    answers = Map(Replica, Version | None, init=None)
    at_least = Var(Version, init=0)
    result = Option(Version, init=None)
    network = Network(Put)  # anti-entropy repairs a replica whose Put is lost

    properties = [no_stale_read, never_invents, fresh_read, all_catch_up]

    # R and W are sized for N=3: with a fourth replica, read and write quorums need not intersect.
    more_replicas = violates(no_stale_read, found_at={"N": 4})

    @action()
    def begin_write(self):
        """A coordinator sends a new version to the replicas (section 4.5, put)."""
        require(self.begun < self.writes)
        self.begun += 1
        self.network.send(self.Put(version=self.begun))

    @receive(Put, r=Replica)
    def store(self, m, r):
        """Replica r stores the version unless it has a newer one, and acknowledges it (section 4.5)."""
        self.stored[r] = max(self.stored[r], m.version)
        self.acks[m.version].add(r)

    def finished(self, v):
        """Return whether W replicas have acknowledged version v, which completes the write (section 4.5)."""
        return len(self.acks[v]) >= self.W

    @action()
    def begin_read(self):
        """A client begins a read, which must reflect every write completed so far (section 4.5, get)."""
        require(not self.reading)
        self.reading = True
        self.result = None
        self.at_least = max(v for v in self.Version if v == 0 or self.finished(v))
        for r in self.Replica:
            self.answers[r] = None

    @action(r=Replica)
    def answer(self, r):
        """Replica r responds with its stored version (section 4.5)."""
        require(self.reading and self.answers[r] is None)
        self.answers[r] = self.stored[r]

    @action()
    def end_read(self):
        """The read returns the newest version among at least R responses (section 4.5)."""
        require(self.reading)
        given = {r for r in self.Replica if self.answers[r] is not None}
        require(len(given) >= self.R)
        self.reading = False
        self.result = max(self.answers[r] for r in given)

    @action(r=Replica)
    def read_repair(self, r):
        """The read's result is written back to a replica that responded with an older version (section 5)."""
        require(self.result is not None and self.answers[r] is not None and self.stored[r] < self.result)
        self.stored[r] = self.result

    @action(fair="weak", fair_per=("r", "s"), r=Replica, s=Replica)
    def synchronize(self, r, s):
        """Replica s copies a newer version from replica r (section 4.7, anti-entropy)."""
        require(self.stored[s] < self.stored[r])
        self.stored[s] = self.stored[r]


class Rules(Dynamo):
    """Dynamo with the local rules behind quorum intersection, and checks that reads and writes complete.

    `quorums_suffice` replaces `fresh_read`, which is unreachable if W = N.
    """

    properties = [
        no_stale_read,
        never_invents,
        all_catch_up,
        acknowledged_is_stored,
        result_is_stored,
        replicas_never_regress,
        completed_writes_count,
        last_write_is_read,
        quorums_suffice,
        reads_can_end,
    ]


class WeakQuorums(Dynamo):
    """R and W are 1, so a read can return the value of a replica that has missed a completed write.

    Section 6 of the paper gives (N, R, W) = (3, 2, 2) as the common choice, and notes that low R and W trade
    consistency for availability. The protocol is unchanged; only the parameters differ.
    """

    R = Param(1, minimum=1, maximum=8, doc="replicas that a read waits for")
    W = Param(1, minimum=1, maximum=8, doc="replicas that a write waits for")

    expected = violates(
        no_stale_read,
        found_at={"N": 2, "R": 1, "W": 1, "writes": 1},
        hidden_at={"N": 2, "R": 2, "W": 1, "writes": 1},
    )


class SloppyQuorum(Dynamo):
    """A stand-in node accepts a write for an unreachable replica and counts toward the write quorum (section 4.6).

    The stand-in records the intended replica and forwards the write later (hinted handoff). The store stays writable
    while replicas are down, but R and W now count nodes from different sets, so R + W > N no longer guarantees that the
    quorums intersect.
    """

    stand_ins = Param(1, minimum=0, maximum=8, doc="maximum number of replicas that are substituted at once")

    # The version that a stand-in holds for each replica, or 0
    hinted = Map(Dynamo.Replica, Dynamo.Version, init=0)

    expected = violates(
        no_stale_read,
        found_at={"N": 1, "R": 1, "W": 1, "writes": 1, "stand_ins": 1},
        hidden_at={"stand_ins": 0, "writes": 1},
    )

    @receive(Dynamo.Put, r=Dynamo.Replica)
    def stand_in(self, m, r):
        """A node that does not replicate the key accepts a write on behalf of replica r (section 4.6)."""
        require(self.hinted[r] < m.version)
        require(self.hinted[r] > 0 or sum(self.hinted[s] > 0 for s in self.Replica) < self.stand_ins)
        self.hinted[r] = m.version
        self.acks[m.version].add(r)

    @action(fair="weak", fair_per=("r",), r=Dynamo.Replica)
    def hand_off(self, r):
        """The stand-in forwards its hinted write to replica r (section 4.6)."""
        require(self.hinted[r] > 0)
        self.stored[r] = max(self.stored[r], self.hinted[r])
        self.hinted[r] = 0
