"""Anti-entropy on a ring (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section
1.3): the worst-case number of exchanges until every node has every update.
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Map, Model, Node, Param, Set, action, init, require, violates
from quorate_invariants.dissemination import bound_is_tight, told_in_time


class RingGossip(Model):
    """Each node starts with its own update and calls its successor on the ring once per round.

    With n nodes, the tight bounds on the number of exchanges are:

    * Calls in order, 1 to n. Push: 2n - 2; the first n - 1 calls bring all updates to node n, and the next n - 1 spread
      them. Push-pull: 2n - 3; node n - 1 is complete as soon as node n is. Pull: n(n - 2) + 2; an update moves backward
      one node per round, so node 1's update reaches node n in round 1 and node 2 in round n - 1.
    * Calls in any order, chosen per round. Push and pull: n(n - 1); an update advances at least one node per round, and
      in the worst case exactly one, finishing with the last call of round n - 1. Push-pull: n(n - 1)/2 for odd n,
      because an update travels both ways; n * n/2 - 1 for even n, because the opposite node can receive it from either
      side.

    The search verifies the bound for a given n: every execution meets it, and some execution misses it with one
    exchange fewer (`fewer=1`). nodes=8 with push has 1,097,149 states.
    """

    idea = "Gossip"

    class Mode(Enum):
        """The direction in which updates travel between caller and callee (section 1.3)."""

        PUSH = "push"
        PULL = "pull"
        PUSH_PULL = "push-pull"

    class Order(Enum):
        """The order of the calls within a round."""

        IN_TURN = "in-turn"
        ANY = "any"

    nodes = Param(5, minimum=2, maximum=8, doc="nodes, each with an update that the others do not have")
    mode = Param(Mode.PUSH_PULL, doc="direction of updates in an exchange")
    order = Param(Order.ANY, doc="order in which the nodes call in a round")
    fewer = Param(0, minimum=0, maximum=1, doc="number of exchanges removed from the bound")

    N = Node(nodes, symmetric=False)

    has = Map(N, Set(N), init=set())
    # The nodes that have called in this round
    called = Set(N, init=set())
    conversations = Int(0, nodes * nodes, init=0)

    properties = [told_in_time, bound_is_tight]

    # The bound is tight
    one_call_less = violates(told_in_time, found_at={"fewer": 1})

    @init()
    def own_updates(self):
        """Every node starts with only its own update."""
        for i in self.N:
            self.has[i].add(i)

    @action(i=N, j=N)
    def resolve_difference(self, i, j):
        """Node i calls its successor j, once per round, and they exchange updates (section 1.3)."""
        require(self.conversations < self.bound())
        require(j.index == (i.index + 1) % self.nodes and i not in self.called)
        require(self.order == self.Order.ANY or i.index == len(self.called))
        mine = self.has[i]
        theirs = self.has[j]
        if self.mode != self.Mode.PULL:
            self.has[j] = theirs | mine
        if self.mode != self.Mode.PUSH:
            self.has[i] = mine | theirs
        self.conversations += 1
        self.called.add(i)
        if len(self.called) == self.nodes:
            self.called = set()

    def bound(self):
        """Return the number of exchanges after which every node must have every update."""
        n = self.nodes
        if self.order == self.Order.IN_TURN:
            if self.mode == self.Mode.PULL:
                return n * (n - 2) + 2 - self.fewer
            return (2 * n - 2 if self.mode == self.Mode.PUSH else 2 * n - 3) - self.fewer
        if self.mode == self.Mode.PUSH_PULL:
            return (n * (n - 1) // 2 if n % 2 == 1 else n * n // 2 - 1) - self.fewer
        return n * (n - 1) - self.fewer
