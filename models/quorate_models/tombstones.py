"""Deletion in a replicated store (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987,
section 2, "Deletion and death certificates"). A death certificate is commonly called a tombstone.
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Map, Model, Node, Param, Set, action, require, violates
from quorate_invariants.deletion import deleted_stays_deleted, deletion_spreads, litter_goes, stored_everywhere
from quorate_invariants.liveness_lemmas import (
    blank_before_the_store,
    receipts_are_true,
    tombstones_stay_until_all_have_one,
)


class Deletion(Model):
    """An item is stored, spreads among the replicas, and is deleted at one of them.

    Simply removing the item fails: anti-entropy would treat its absence as a missed update and restore it. So a
    tombstone replaces it, spreads like an update, and cancels every copy (section 2). To reclaim space, a replica drops
    the tombstone once it knows that every replica has received it, the first strategy of section 2 (Sarin & Lynch's
    protocol). For this, a tombstone carries the set of replicas known to have received it.

    An unavailable replica simply has no exchanges for a while; every pair eventually has one. An exchange is one step.
    The single item is stored only once; storing it again requires timestamps (`last-writer-wins`).

    replicas=5 has 212,925 states; replicas=6 has more than fifty million.
    """

    idea = "Replicated stores"

    class Entry(Enum):
        """A replica's entry for the item."""

        ABSENT = "absent"
        ITEM = "item"
        TOMBSTONE = "tombstone"

    replicas = Param(4, minimum=1, maximum=8, doc="replicas of the store")
    drops = Param(True, doc="whether tombstones are ever dropped")

    Replica = Node(replicas)

    stored = Bool(init=False)
    entry = Map(Replica, Entry, init=Entry.ABSENT)
    # For each replica, the replicas that it knows to have received the tombstone
    had = Map(Replica, Set(Replica), init=set())
    # History variable: the replicas that have ever received the tombstone
    told = Set(Replica, init=set())

    properties = [deleted_stays_deleted, deletion_spreads, litter_goes, stored_everywhere]
    lemmas = [receipts_are_true, tombstones_stay_until_all_have_one, blank_before_the_store]

    @action(r=Replica)
    def store(self, r):
        """The item is stored at replica r (section 1.1, Update)."""
        require(not self.stored)
        self.stored = True
        self.entry[r] = self.Entry.ITEM

    @action(r=Replica)
    def delete(self, r):
        """Replica r deletes the item by replacing it with a tombstone (section 2)."""
        require(self.entry[r] == self.Entry.ITEM)
        self.bury(r)

    @action(fair="weak", fair_per=("r", "s"), r=Replica, s=Replica)
    def meet(self, r, s):
        """Replicas r and s run anti-entropy: a tombstone cancels the item, and a missing item is copied (section 2)."""
        require(r != s and self.entry[r] != self.Entry.ABSENT)
        if self.entry[r] == self.Entry.TOMBSTONE or self.entry[s] == self.Entry.TOMBSTONE:
            self.bury(r)
            self.bury(s)
            both = self.had[r] | self.had[s]
            self.had[r] = both
            self.had[s] = set(both)
        else:
            self.entry[s] = self.Entry.ITEM

    def bury(self, r):
        """Store the tombstone at replica r and record that r has received it."""
        self.entry[r] = self.Entry.TOMBSTONE
        self.had[r].add(r)
        self.told.add(r)

    @action(r=Replica)
    def drop(self, r):
        """Replica r drops an expired tombstone (section 2)."""
        require(self.drops and self.entry[r] == self.Entry.TOMBSTONE and self.expired(r))
        self.entry[r] = self.Entry.ABSENT
        self.had[r] = set()

    def expired(self, r):
        """Return whether replica r knows that every replica has received the tombstone."""
        return self.had[r] == set(self.Replica)


class ExpiresByTime(Deletion):
    """A tombstone is dropped after a fixed time, even if some replicas have not received it.

    This is the simpler strategy of section 2, "a fixed period of time": a site that was down for longer than the
    threshold resurrects the item. Cassandra's `gc_grace_seconds` is such a threshold. Age is not modeled, so a
    tombstone may expire at any time.
    """

    expected = violates(deleted_stays_deleted, found_at={"replicas": 2}, hidden_at={"replicas": 2, "drops": False})

    def expired(self, r):
        """Let any tombstone expire (section 2, the fixed threshold)."""
        return True
