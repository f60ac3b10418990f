"""Rumor mongering (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section 1.4),
and anti-entropy as its backup (section 1.5).
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Random, action, init, require, violates
from quorate_invariants.liveness_lemmas import counters_are_below_limit, rumour_has_a_source
from quorate_invariants.rumour import (
    all_are_hot,
    all_are_told,
    implements_rumours,
    implements_rumours_and_backup,
    left_out,
    nobody_forgets,
    rumour_dies,
)


class RumourMongering(Model):
    """One node has an update; infective nodes spread it to random partners until they lose interest.

    A node is susceptible (lacks the update), infective (spreads it) or removed (has it but no longer spreads it). Two
    choices determine when it stops (section 1.4): counter or coin, and blind (every contact counts) or feedback (only
    contacts with a node that already has the update count). An exchange is one step. The coin shows heads with
    probability 1/k.

    Partners and coins are random, so every pair that can make progress eventually does. The model expresses this as
    weak fairness for each pair; calls that change nothing, such as tails on an unnecessary contact, do not count.
    Reaching every node is not guaranteed (`RumoursAlone`) without the backup in `BackedUpRumours`.

    nodes=8 with k=5 has 5,764,760 states.
    """

    idea = "Gossip"

    class Direction(Enum):
        """The direction in which the rumor travels: from the caller, to the caller, or both (section 1.4)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    class Stopping(Enum):
        """The rule for losing interest: after k counted contacts, or on a coin toss (section 1.4)."""

        COUNTER = "counter"
        COIN = "coin"

    class Contacts(Enum):
        """The contacts that count: all (blind), or those with a node that has the update (feedback; section 1.4)."""

        BLIND = "blind"
        FEEDBACK = "feedback"

    class State(Enum):
        """A node's state, in the terms of epidemiology (section 1)."""

        SUSCEPTIBLE = "susceptible"
        INFECTIVE = "infective"
        REMOVED = "removed"

    nodes = Param(4, minimum=2, maximum=16, doc="nodes, one of which has the update")
    k = Param(2, minimum=1, maximum=8, doc="counted contacts after which a node stops spreading the rumor")
    direction = Param(Direction.PUSH, doc="push, pull or push-pull")
    stopping = Param(Stopping.COUNTER, doc="rule by which a node stops spreading the rumor")
    contacts = Param(Contacts.FEEDBACK, doc="contacts that count toward stopping")

    N = Node(nodes)

    state = Map(N, State, init=State.SUSCEPTIBLE)
    # The number of counted contacts of an infective node
    counted = Map(N, Int(0, k), init=0)

    properties = [rumour_dies, nobody_forgets, implements_rumours, all_are_hot, left_out]
    lemmas = [counters_are_below_limit]

    @init(i=N)
    def news(self, i):
        """One node has an update, which makes it infective (section 1.4)."""
        self.state[i] = self.State.INFECTIVE

    @action(fair="weak", fair_per=("i", "j"), i=N, j=Random(N), heads=Random(Bool(), {True: 1 / k}))
    def ring_up(self, i, j, heads):
        """Node i calls node j, and the rumor travels from i (push), to i (pull), or both ways (section 1.4).

        The coin is tossed up front, whether or not it is needed; with a counter it is fixed to heads.
        """
        require(i != j and (heads or self.stopping == self.Stopping.COIN))
        i_tells = self.direction != self.Direction.PULL and self.state[i] == self.State.INFECTIVE
        j_tells = self.direction != self.Direction.PUSH and self.state[j] == self.State.INFECTIVE
        require(i_tells or j_tells)
        i_knew = self.knows(i)
        j_knew = self.knows(j)
        if i_tells:
            self.tell(i, j, j_knew, heads)
        if j_tells:
            self.tell(j, i, i_knew, heads)

    def tell(self, i, j, knew, heads):
        """Pass the rumor from i to j: infect j if it is susceptible, and apply i's stopping rule (section 1.4)."""
        if not knew:
            self.state[j] = self.State.INFECTIVE
        if knew or self.contacts == self.Contacts.BLIND:
            if self.stopping == self.Stopping.COUNTER:
                self.counted[i] += 1
            if self.counted[i] == self.k or (self.stopping == self.Stopping.COIN and heads):
                self.state[i] = self.State.REMOVED
                self.counted[i] = 0

    def knows(self, i):
        """Return whether node i has the update."""
        return self.state[i] != self.State.SUSCEPTIBLE


class RumoursAlone(RumourMongering):
    """The design relies on rumors to reach every node, but all nodes can lose interest while one is still susceptible.

    This is inherent in rumor mongering: the paper calls the remaining nodes the residue (section 1.4), and no k
    eliminates it. With two nodes the second is always reached. With counter, feedback and k = 1, some node is missed
    with probability 1/4 for three nodes, 11/27 for four and 133/256 for five, regardless of the order of calls, because
    every infective node's call is equally likely to be unnecessary.
    """

    properties = [*RumourMongering.properties, all_are_told]
    expected = violates(all_are_told, found_at={"nodes": 3, "k": 1}, hidden_at={"nodes": 2})


class BackedUpRumours(RumourMongering):
    """Rumors reach most nodes quickly, and anti-entropy eventually reaches the rest (section 1.5).

    A node that receives the update through anti-entropy does not become infective (the conservative choice).
    """

    idea = "Gossip"

    properties = [rumour_dies, nobody_forgets, implements_rumours_and_backup, all_are_hot, all_are_told]
    lemmas = [counters_are_below_limit, rumour_has_a_source]

    @action(fair="weak", fair_per=("i", "j"), i=RumourMongering.N, j=RumourMongering.N)
    def anti_entropy(self, i, j):
        """Nodes i and j compare their data, and j receives the missing update from i (section 1.5)."""
        require(self.knows(i) and not self.knows(j))
        self.state[j] = self.State.REMOVED
