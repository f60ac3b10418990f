"""A last-writer-wins register, in which the larger timestamp decides (Johnson & Thomas, "The Maintenance of Duplicate
Databases", RFC 677, 1975; Demers et al., PODC 1987, section 1.1; Shapiro et al., "A Comprehensive Study of Convergent
and Commutative Replicated Data Types", INRIA 7506, 2011, section 3.2.1, specification 8).
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Map, Message, Model, Network, Node, Param, Set, action, receive, require, violates
from quorate_invariants.convergence import clash_resolved, converges, holds_the_latest, takes_what_is_newer


class LastWriterWins(Model):
    """Replicas write to a register locally and broadcast their writes; each keeps the write with the latest timestamp.

    A timestamp is the time on the writer's clock, with ties going to the higher replica number (RFC 677, "the
    timestamp": time and originating host). A write stands for its value. Clocks only move forward but may have any skew
    and drift, so a write can lose to one made earlier in real time. The register allows this. It guarantees only that
    replicas that have received the same writes hold the same value.

    The network keeps every message, so writes may be delayed, duplicated, reordered or lost. Each write can have
    reached any subset of the replicas, which determines their values: with one write per replica, there are (1 + times
    * 2^(replicas - 1))^replicas states. writes=2 with times=5 has 5,929,741 states.
    """

    idea = "Replicated stores"

    class Clocks(Enum):
        """The assumption about the replicas' clocks."""

        OWN = "own"
        SHARED = "shared"

    replicas = Param(3, minimum=1, maximum=8, doc="replicas of the register")
    writes = Param(1, minimum=1, maximum=8, doc="maximum number of writes per replica")
    times = Param(2, minimum=1, maximum=64, doc="number of distinct clock readings")
    clocks = Param(Clocks.OWN, doc="a local clock per replica, or one shared clock with unique readings")

    Replica = Node(replicas, symmetric=False)
    Time = Int(1, times)
    Write = Message(time=Time, by=Replica)

    holds = Map(Replica, Write | None, init=None)
    received = Map(Replica, Set(Write), init=set())
    network = Network(Write)

    properties = [converges, takes_what_is_newer, holds_the_latest, clash_resolved]

    @action(r=Replica, t=Time)
    def write(self, r, t):
        """A client writes at replica r, which timestamps the write with its clock (Demers et al., section 1.1)."""
        mine = {w for w in self.received[r] if w.by == r}
        require(len(mine) < self.writes and all(w.time < t for w in mine))
        require(self.clocks == self.Clocks.OWN or all(w.time != t for w in self.network.of(self.Write)))
        new = self.Write(time=t, by=r)
        self.network.send(new)
        self.take(r, new)

    @receive(Write, r=Replica)
    def hear(self, m, r):
        """Replica r receives a write, possibly its own (RFC 677)."""
        self.take(r, m)

    def take(self, r, w):
        """Store the write at replica r if it is later than the current one (Shapiro et al., specification 8)."""
        self.received[r].add(w)
        mine = self.holds[r]
        if mine is None or self.later(w, mine):
            self.holds[r] = w

    def later(self, w, other):
        """Return whether w is later than `other`, comparing times and then writers (RFC 677)."""
        return w.time > other.time or (w.time == other.time and w.by > other.by)


class TiedTimestamps(LastWriterWins):
    """Timestamps have no tiebreaker, so a replica keeps the first of two writes with the same time.

    Two replicas that receive both writes in different orders diverge permanently. Cassandra breaks such ties in favor
    of the larger value; clocks with a resolution of seconds make them common.
    """

    # Omit holds_the_latest, which would fail first and hide the divergence.
    properties = [converges, takes_what_is_newer, clash_resolved]
    expected = violates(
        converges,
        found_at={"replicas": 2, "times": 1},
        hidden_at={"replicas": 2, "times": 2, "clocks": "shared"},
    )

    def later(self, w, other):
        """Compare times only (violates RFC 677)."""
        return w.time > other.time
