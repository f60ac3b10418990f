"""The order in which keys are expanded. Any order is sound, but this one expands most keys only once.

The *potential* of a key is the sum of the ranks of its views. It grows along most steps, so the key with the least one
has usually received all its predecessors. A key is expanded in two phases: the INNER steps may lead back to it, and are
repeated before the OUTER ones are taken.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small
from quorate.search.cover.joins.keys import JoinKey
from quorate.search.cover.joins.view_graph import ViewGraph

INNER, OUTER = 1, 2


@dataclass
class KeyBucket:
    """A queue, whose first keys are already `taken`."""

    keys: list[JoinKey] = field(default_factory=list)
    taken: Small = 0


@dataclass
class KeyFrontier:
    """The `size` phases that keys wait for, in `buckets` by priority. The views of the first `ranked_actors` count."""

    graph: ViewGraph
    ranked_actors: int
    buckets: list[KeyBucket] = field(default_factory=list)
    moved: list[JoinKey] = field(default_factory=list)
    lowest: int = 0
    size: int = 0

    def potential(self, key: JoinKey) -> int:
        if key.ranking != self.graph.ranking:
            key.ranking = self.graph.ranking
            key.potential = 0
            for actor in range(self.ranked_actors):
                key.potential += key.views[actor].rank
        return key.potential

    def push(self, key: JoinKey, phase: int) -> None:
        if key.waits & phase:
            return
        key.waits |= phase
        priority = 2 * self.potential(key) + (phase == OUTER)
        while len(self.buckets) <= priority:
            self.buckets.append(KeyBucket())
        self.buckets[priority].keys.append(key)
        self.size += 1
        if priority < self.lowest:
            self.lowest = priority

    def next_phase(self) -> int:
        """Return the phase of the key that `pop` must then be called for."""
        while not self.buckets[self.lowest].keys:
            self.lowest += 1
        return INNER + self.lowest % 2

    def pop(self, phase: int) -> JoinKey:
        bucket = self.buckets[self.lowest]
        key = bucket.keys[bucket.taken]
        bucket.taken += 1
        if bucket.taken == len(bucket.keys):
            bucket.keys.clear()
            bucket.taken = 0
        key.waits &= ~phase
        self.size -= 1
        return key

    def reorder(self) -> None:
        """Rank the views again, and sort the waiting keys by their new potentials. These change which steps are INNER,
        so each key starts with that phase, which OUTER always follows."""
        self.graph.rank()
        self.drain()
        for key in self.moved:
            self.push(key, INNER)

    def drain(self) -> None:
        """Move all waiting keys to `moved`."""
        self.moved.clear()
        while self.size:
            self.moved.append(self.pop(self.next_phase()))
