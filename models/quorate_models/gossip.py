"""Anti-entropy (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section 1.3)."""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Bound, Int, Map, Model, Node, Param, Set, action, require, violates, weak, within
from quorate_invariants.replication import (
    converged,
    convergence,
    implements_anti_entropy,
    owner_is_ahead,
    versions_monotone,
)


class Gossip(Model):
    """Pairs of nodes exchange their entries until all replicas converge.

    Each node is the only writer of one entry and holds a copy of every other entry. A version number replaces the
    paper's (value, timestamp) pair, since only the order of updates matters. An exchange is atomic, like the paper's
    ResolveDifference. Entries are durable and survive a crash (`--faults crash=1`).
    """

    idea = "Gossip"

    class Mode(Enum):
        """The direction in which entries travel between caller and callee (section 1.3)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    nodes = Param(3, minimum=1, maximum=64, doc="nodes, each with an entry of its own")
    mode = Param(Mode.PUSH_PULL, doc="direction of entries in an exchange")
    max_version = Bound(2, minimum=0, doc="maximum number of updates of an entry")

    N = Node(nodes)
    Version = Int(0, max_version)

    # known[i][k] is the version of k's entry that i holds
    known = Map(N, Map(N, Version), init=0, durable=True)

    properties = [versions_monotone, owner_is_ahead, implements_anti_entropy, converged]

    @action(i=N)
    def update(self, i):
        """A node updates its own entry (section 1.1, Update)."""
        within(self.known[i][i] < self.max_version)
        self.known[i][i] += 1

    @action(i=N, j=N)
    def resolve_difference(self, i, j):
        """Node i calls node j, and entries travel from i (push), to i (pull), or both ways (section 1.3)."""
        require(i != j)
        mine = self.known[i]
        theirs = dict(self.known[j])
        if self.mode != self.Mode.PULL:
            self.learn(j, mine)
        if self.mode != self.Mode.PUSH:
            self.learn(i, theirs)

    def learn(self, i, offered):
        """Merge the offered entries into node i's, keeping the newer version of each."""
        for k in self.N:
            self.known[i][k] = max(self.known[i][k], offered[k])


class OverwritingGossip(Gossip):
    """A node overwrites its copies of other nodes' entries with the versions it receives, even older ones.

    Undoing an update takes a third node that has missed it. With two nodes, the sender is always the entry's owner.
    """

    # Omit the refinement property, which would fail first and hide the consequence.
    properties = [versions_monotone, owner_is_ahead, converged]
    expected = violates(versions_monotone, found_at={"nodes": 3}, hidden_at={"nodes": 2})

    def learn(self, i, offered):
        """Copy the offered entries without comparing versions (violates section 1.3)."""
        for k in self.N:
            if k != i:
                self.known[i][k] = offered[k]


class Convergence(Gossip):
    """Gossip with convergence as a liveness property, under concurrent updates and lost exchanges.

    Updates interleave freely with exchanges, and stop at `max_version` at the latest. Any number of exchanges may be
    lost, wholly or in one direction. Weak fairness for each pair of nodes rules out only the runs in which an exchange
    that would change something stays enabled forever and never succeeds.
    """

    lossy = Param(True, doc="whether exchanges can be lost")

    properties = [convergence, versions_monotone, owner_is_ahead, converged]
    fairness = [weak("resolve_difference", per=("i", "j"))]

    def update(self, i):
        """A node updates its own entry, at most `max_version` times."""
        # `within` would cut the runs off at the bound, which makes a liveness verdict inconclusive.
        require(self.known[i][i] < self.max_version)
        super().update(i)

    @action(i=Gossip.N, j=Gossip.N, request_arrives=Bool())
    def lose_exchange(self, i, j, request_arrives):
        """Node i calls node j, and either the request or the reply is lost."""
        require(self.lossy)
        mine = dict(self.known[i])
        theirs = dict(self.known[j])
        # Run the protocol's own exchange, so that any bookkeeping it does happens, then undo the lost deliveries.
        self.resolve_difference(i, j)
        self.known[i] = mine
        if not request_arrives:
            self.known[j] = theirs


class StopsGossiping(Convergence):
    """A node stops calling once it holds some version of every other entry, so later updates never spread.

    With one update per entry, any version is the latest.
    """

    expected = violates(convergence, found_at={"nodes": 2}, hidden_at={"nodes": 2, "max_version": 1})

    def resolve_difference(self, i, j):
        """Node i calls node j only while it lacks an entry (violates section 1.3: anti-entropy never stops)."""
        require(any(self.known[i][k] == 0 for k in self.N if k != i))
        super().resolve_difference(i, j)


class KeepsFirstVersion(Convergence):
    """A node copies only the entries that it lacks, and never replaces a version that it holds.

    With one update per entry, the first version is the latest.
    """

    expected = violates(convergence, found_at={"nodes": 2}, hidden_at={"nodes": 2, "max_version": 1})

    def learn(self, i, offered):
        """Copy missing entries and ignore newer versions (violates section 1.3: the larger timestamp wins)."""
        for k in self.N:
            if self.known[i][k] == 0:
                self.known[i][k] = offered[k]


class IgnoresDistantVersions(Convergence):
    """A node discards a version that is more than two ahead of its own copy, as if it were corrupt.

    A search with two updates per entry misses this bug. The proof for any number of updates fails.
    """

    expected = violates(convergence, found_at={"nodes": 2, "max_version": 3}, hidden_at={"nodes": 2})

    def learn(self, i, offered):
        """Copy only versions that are at most two ahead (violates section 1.3: the larger timestamp wins)."""
        for k in self.N:
            if offered[k] <= self.known[i][k] + 2:
                self.known[i][k] = max(self.known[i][k], offered[k])


class NeverRetries(Convergence):
    """A node calls each peer once after an update, and does not retry if the exchange is lost.

    This is the direct mail of section 1.2. It converges if no exchange is lost.
    """

    # the peers that a node has not called since its last update
    pending = Map(Gossip.N, Set(Gossip.N), init=set(), durable=True)

    expected = violates(convergence, found_at={"nodes": 2}, hidden_at={"nodes": 2, "lossy": False})

    def update(self, i):
        """A node updates its own entry, and schedules one call to each peer."""
        super().update(i)
        self.pending[i] = {j for j in self.N if j != i}

    def resolve_difference(self, i, j):
        """Node i makes a scheduled call, and forgets it whether or not it succeeds (violates section 1.3)."""
        require(j in self.pending[i])
        self.pending[i].discard(j)
        super().resolve_difference(i, j)
