"""Gossip in rounds (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section
1.3).
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Model, Node, Param, Random, Set, action, chance, expected, init, invariant, reachable, require


class GossipRounds(Model):
    """One node starts with an update. In each round, every node calls one random peer.

    Calls in a round are simultaneous: each carries only what was known at the start of the round, so the model can run
    them in sequence. `quorate chance` computes the rounds and messages needed to inform every node.
    """

    idea = "Probabilistic models"

    class Mode(Enum):
        """The direction in which the update travels between caller and callee (section 1.3)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    nodes = Param(6, minimum=2, maximum=10, doc="nodes, one of which has the update")
    mode = Param(Mode.PUSH, doc="direction of the update in a call")

    N = Node(nodes, symmetric=False)
    # The number of nodes that have called in this round
    called = Int(0, nodes, init=0)
    knew = Set(N, init=...)
    knows = Set(N, init=...)

    @init()
    def news(self):
        """Only the first node has the update."""
        self.knew = {i for i in self.N if i.index == 0}
        self.knows = {i for i in self.N if i.index == 0}

    @action(i=N, j=Random(N))
    def call(self, i, j):
        """Node i, the next in order, calls a random peer."""
        require(i.index == self.called and i != j)
        if self.mode != self.Mode.PULL and i in self.knew:
            self.knows.add(j)
        if self.mode != self.Mode.PUSH and j in self.knew:
            self.knows.add(i)
        self.called += 1

    @action()
    def next_round(self):
        """The round ends after every node has called, and newly informed nodes can now spread the update."""
        require(self.called == self.nodes)
        self.called = 0
        self.knew = set(self.knows)

    @invariant
    def nothing_is_forgotten(self):
        """Every node that had the update at the start of the round still has it."""
        return self.knew <= self.knows

    @reachable
    def everybody_knows(self):
        """The update reaches every node."""
        return len(self.knew) == self.nodes

    def caller_knows(self):
        """Return whether the next caller has the update, and so sends it if nodes push."""
        return any(i.index == self.called and i in self.knew for i in self.N)

    @expected(reward=next_round)
    def all_know(self):
        """The number of rounds until every node has the update."""
        return len(self.knew) == self.nodes

    @chance(within=9, reward=next_round)
    def all_know_in_time(self):
        """Every node has the update within nine rounds."""
        return len(self.knew) == self.nodes

    @expected(reward=caller_knows)
    def calls_with_news(self):
        """The number of calls by informed nodes until all are informed; in push mode, all but nodes - 1 are wasted."""
        return len(self.knew) == self.nodes
