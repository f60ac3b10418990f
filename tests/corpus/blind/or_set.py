"""A state-based observed-remove set without tombstones (ORSWOT), gossiped between three replicas.

Each add gets a dot (replica, counter). A replica keeps the live dots of each element, and a version vector of all the
dots that it has seen. A dot that is covered by the vector but is not live has been removed.

The bug: if both sides have an element, merge takes the union of their dots without asking whether either side has
removed some of them. A removed add comes back, and later keeps the element alive. With fixed=True, merge always
filters the dots.
"""

from itertools import combinations
from typing import Annotated, NamedTuple

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Set
from quorate import action, invariant, reachable, receive, require, within

Replica = Node(3)
Element = Node(1, data=True)
max_adds = Bound(2)


class Dot(NamedTuple):
    replica: Replica
    counter: Annotated[int, Int(1, max_adds)]


Clock = Map(Replica, Int(0, max_adds))
Entries = Map(Element, Set(Dot))


def unseen(dots, clock):
    return {dot for dot in dots if dot.counter > clock[dot.replica]}


def join(a, b):
    return {r: max(a[r], b[r]) for r in a}


class ObservedRemoveSet(Model):
    fixed = Param(False)

    # `removed` is history for the properties. The protocol never reads it.
    Gossip = Message(src=Replica, dst=Replica, clock=Clock, entries=Entries, removed=Set(Dot))
    network = Network(Gossip, duplicates=False, loss=True, capacity=2, when_full="prune")

    clock = Map(Replica, Clock, init=0)
    entries = Map(Replica, Entries, init=set())

    added = Map(Element, Set(Dot), init=set())  # history: every add
    removed = Map(Replica, Set(Dot), init=set())  # history: the adds that each replica knows to be cancelled

    def members(self, r):
        return {e for e, dots in self.entries[r].items() if dots}

    def observed(self, r, e):
        return self.added[e] - unseen(self.added[e], self.clock[r])

    @action(r=Replica, e=Element)
    def add(self, r, e):
        within(sum(len(dots) for dots in self.added.values()) < self.max_adds)
        self.removed[r] |= self.observed(r, e)  # the new dot supersedes them
        self.clock[r][r] += 1
        dot = Dot(r, self.clock[r][r])
        self.entries[r][e] = {dot}
        self.added[e].add(dot)

    @action(r=Replica, e=Element)
    def remove(self, r, e):
        require(e in self.members(r))
        self.removed[r] |= self.observed(r, e)
        self.entries[r][e] = set()

    @action(r=Replica, peer=Replica)
    def gossip(self, r, peer):
        require(peer != r and any(self.clock[r].values()))
        self.network.send(
            self.Gossip(
                src=r,
                dst=peer,
                clock=dict(self.clock[r]),
                entries={e: set(dots) for e, dots in self.entries[r].items()},
                removed=set(self.removed[r]),
            )
        )

    @receive(Gossip)
    def merge(self, m):
        r = m.dst
        for e in Element:
            ours, theirs = self.entries[r][e], m.entries[e]
            if ours and theirs and not self.fixed:
                keep = ours | theirs
            else:
                keep = (ours & theirs) | unseen(ours, m.clock) | unseen(theirs, self.clock[r])
            self.entries[r][e] = keep
        self.clock[r] = join(self.clock[r], m.clock)
        self.removed[r].update(m.removed)

    @invariant
    def add_wins_semantics(self):
        """An element is present exactly if the replica has seen an add of it, and no remove of that add."""
        for r in Replica:
            expected = {e for e in Element if self.observed(r, e) - self.removed[r]}
            if self.members(r) != expected:
                return False
        return True

    @invariant
    def strong_convergence(self):
        """Replicas that have seen the same operations have the same members."""
        return all(
            self.members(a) == self.members(b)
            for a, b in combinations(Replica, 2)
            if self.clock[a] == self.clock[b] and self.removed[a] == self.removed[b]
        )

    @reachable
    def concurrent_adds_meet(self):
        return any(len(dots) > 1 for entries in self.entries.values() for dots in entries.values())
