"""Membership by gossip: nodes that join, leave, crash and restart (van Renesse, Minsky & Hayden, "A Gossip-Style
Failure Detection Service", Middleware 1998, section 2; Das, Gupta & Motivala, "SWIM", DSN 2002, section 4).
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Record, action, require, violates
from quorate_invariants.liveness_lemmas import incarnations_have_started, running_node_lists_its_incarnation
from quorate_invariants.membership import (
    all_are_up,
    implements_membership,
    known_at_last,
    news_of_oneself,
    view_monotone,
)


class Membership(Model):
    """Each node keeps a membership list and merges it with other nodes' lists by anti-entropy.

    An entry has an incarnation number, which increases each time the node starts, and a flag that marks a departure.
    The higher incarnation wins; within one incarnation, the departure wins (SWIM, section 4.2). A leaving node notifies
    one peer. A crashing node notifies none and loses its list, but keeps its start count on disk. A starting node lists
    only itself. All addresses are known in advance; membership is not.

    There is no failure detector, so crashed nodes stay listed. Because starts are counted, starting, leaving and
    crashing are actions of the model rather than injected faults. Every pair of nodes that stay up eventually exchanges
    lists.

    Larger: nodes=4 has 2,354,847 states.
    """

    idea = "Gossip"

    class Status(Enum):
        """The actual status of a node."""

        OUT = "out"
        UP = "up"
        DOWN = "down"

    nodes = Param(3, minimum=2, maximum=8, doc="nodes that may be members")
    starts = Param(2, minimum=1, maximum=4, doc="maximum number of starts of a node")

    N = Node(nodes)
    Entry = Record(incarnation=Int(1, starts), left=Bool())

    status = Map(N, Status, init=Status.OUT)
    started = Map(N, Int(0, starts), init=0, durable=True)
    # view[i][k] is i's entry for k
    view = Map(N, Map(N, Entry | None), init=None)

    properties = [news_of_oneself, view_monotone, implements_membership, known_at_last, all_are_up]
    lemmas = [incarnations_have_started, running_node_lists_its_incarnation]

    @action(i=N)
    def join(self, i):
        """Node i joins, for the first time or after leaving (van Renesse et al., section 2)."""
        require(self.status[i] == self.Status.OUT)
        self.start(i)

    @action(i=N)
    def restart(self, i):
        """Node i restarts after a crash, in a later incarnation (van Renesse et al., section 2)."""
        require(self.status[i] == self.Status.DOWN)
        self.start(i)

    def start(self, i):
        """Start node i in a new incarnation, listing only itself."""
        require(self.started[i] < self.starts)
        self.started[i] += 1
        self.status[i] = self.Status.UP
        self.view[i][i] = self.Entry(incarnation=self.incarnation(i), left=False)

    def incarnation(self, i):
        """Return the incarnation number of node i (SWIM, section 4.2)."""
        return self.started[i]

    @action(i=N, j=N)
    def leave(self, i, j):
        """Node i leaves and notifies node j (SWIM, section 4: voluntary departures are disseminated)."""
        require(i != j and self.status[i] == self.Status.UP and self.status[j] == self.Status.UP)
        self.view[i][i] = self.Entry(incarnation=self.incarnation(i), left=True)
        self.learn(j, self.view[i])
        self.stop(i, self.Status.OUT)

    @action(i=N)
    def crash(self, i):
        """Node i crashes without notifying any other node."""
        require(self.status[i] == self.Status.UP)
        self.stop(i, self.Status.DOWN)

    def stop(self, i, status):
        """Stop node i and clear its list."""
        self.status[i] = status
        for k in self.N:
            self.view[i][k] = None

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def exchange(self, i, j):
        """Nodes i and j exchange their lists (van Renesse et al., section 2: the lists are merged)."""
        require(i != j and self.status[i] == self.Status.UP and self.status[j] == self.Status.UP)
        mine = self.view[i]
        theirs = dict(self.view[j])
        self.learn(j, mine)
        self.learn(i, theirs)

    def learn(self, i, offered):
        """Merge the offered entries into node i's list, keeping the later of each."""
        for k in self.N:
            if self.later(offered[k], self.view[i][k]):
                self.view[i][k] = offered[k]

    def listed(self, i, k):
        """Return whether node i lists node k as a member."""
        entry = self.view[i][k]
        return entry is not None and not entry.left

    def later(self, e, other):
        """Return whether entry e overrides another entry for the same node (SWIM, section 4.2)."""
        if e is None or other is None:
            return e is not None
        if e.incarnation != other.incarnation:
            return e.incarnation > other.incarnation
        return e.left and not other.left


class ForgetsIncarnation(Membership):
    """A node does not persist its incarnation number, so it always starts in incarnation 1.

    When it leaves and rejoins, its peers still record that incarnation 1 has left, which overrides the node's own
    entry. The node cannot rejoin, and even learns from its peers that it has left.
    """

    # Omit the refinement property, which would fail first and hide the consequence.
    properties = [news_of_oneself, view_monotone, known_at_last, all_are_up]
    expected = violates(news_of_oneself, found_at={"nodes": 2, "starts": 2}, hidden_at={"nodes": 2, "starts": 1})

    def incarnation(self, i):
        """Always return the first incarnation (violates SWIM, section 4.2)."""
        return 1
