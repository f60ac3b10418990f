"""Liveness of anti-entropy: every update eventually reaches every node (Demers et al., "Epidemic Algorithms for
Replicated Database Maintenance", PODC 1987, section 1.3).
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Set, action, init, require, violates
from quorate_invariants.dissemination import all_informed, everyone_is_told, implements_dissemination
from quorate_invariants.liveness_lemmas import holds_own_update


class AntiEntropy(Model):
    """Each node starts with one update, and pairs of nodes exchange updates until every node has all of them.

    An exchange is atomic, like the paper's ResolveDifference. Values are omitted, and updates never conflict. Weak
    fairness holds for each pair of neighbors: an exchange that stays able to transfer an update eventually happens.
    Other exchanges need not happen. Updates are durable, so a crash (`--faults crash=1`) withholds an update from the
    other nodes only if the node never restarts.
    """

    idea = "Gossip"

    class Mode(Enum):
        """The direction in which updates travel between caller and callee (section 1.3)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    class Topology(Enum):
        """The call graph: each node calls every other node, or only its successor in a ring."""

        COMPLETE = "complete"
        RING = "ring"

    nodes = Param(3, minimum=1, maximum=16, doc="nodes, each with an update that the others do not have")
    mode = Param(Mode.PUSH_PULL, doc="direction of updates in an exchange")
    topology = Param(Topology.COMPLETE, doc="topology of the calls")

    N = Node(nodes, symmetric=False)
    has = Map(N, Set(N), init=set(), durable=True)

    properties = [all_informed, everyone_is_told, implements_dissemination]
    lemmas = [holds_own_update]

    @init()
    def own_updates(self):
        """Each node starts with only its own update."""
        for i in self.N:
            self.has[i].add(i)

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def resolve_difference(self, i, j):
        """Node i calls node j, and updates travel from i (push), to i (pull), or both ways (section 1.3)."""
        require(self.calls(i, j))
        self.exchange(i, j)

    def calls(self, i, j):
        """Return whether the topology lets node i call node j."""
        if self.topology == self.Topology.RING:
            return i != j and j.index == (i.index + 1) % self.nodes
        return i != j

    def exchange(self, i, j):
        """Merge the updates of nodes i and j in the directions that the mode allows."""
        mine = self.has[i]
        theirs = self.has[j]
        if self.mode != self.Mode.PULL:
            self.has[j] = theirs | mine
        if self.mode != self.Mode.PUSH:
            self.has[i] = mine | theirs


class UnfairExchange(AntiEntropy):
    """Exchanges have no fairness assumption.

    The nodes may stop calling at any point, even before the first exchange.
    """

    # The step property is omitted: a single node takes no steps.
    properties = [all_informed, everyone_is_told]
    expected = violates(all_informed, found_at={"nodes": 3})

    @action(i=AntiEntropy.N, j=AntiEntropy.N)
    def resolve_difference(self, i, j):
        """Node i calls node j, without fairness (violates section 1.3: partners are chosen at random)."""
        require(self.calls(i, j))
        self.exchange(i, j)


class QuietRounds(AntiEntropy):
    """A node calls its peers in turn, and stops after a full round without new updates.

    Calls across a partition fail, and a failed call looks like one without new updates. Nodes that have stopped do not
    resume when the partition heals. Two nodes are enough, with one call per round; with three nodes, the partition
    separates two from the third.
    """

    partitions = Param(1, minimum=0, maximum=3, doc="maximum number of partitions into two halves")

    parted = Bool(init=False)
    splits = Int(0, partitions, init=0)
    # The peers that each node has called since it last received a new update
    called = Map(AntiEntropy.N, Set(AntiEntropy.N), init=set())

    expected = violates(all_informed, found_at={"nodes": 2, "partitions": 1}, hidden_at={"nodes": 3, "partitions": 0})

    @action()
    def part(self):
        """The network splits into two halves."""
        require(not self.parted and self.splits < self.partitions)
        self.parted = True
        self.splits += 1

    @action(fair="weak")
    def heal(self):
        """The partition heals."""
        require(self.parted)
        self.parted = False

    def resolve_difference(self, i, j):
        """Node i calls the next peer in its round; the round continues if the call fails or brings no new update."""
        require(self.calls(i, j) and j not in self.called[i])
        mine = self.has[i]
        theirs = self.has[j]
        if not self.parted or self.half(i) == self.half(j):
            self.exchange(i, j)
        self.called[i].add(j)
        if self.has[i] != mine:
            self.called[i] = {j}
        if self.has[j] != theirs:
            self.called[j] = set()

    def half(self, i):
        """Return the side of the partition that node i is on."""
        return 2 * i.index < self.nodes
