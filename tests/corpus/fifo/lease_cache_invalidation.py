"""Cache invalidation with leases (Gray and Cheriton), over connections that break.

A cache serves reads locally while its lease lasts. Before the origin applies a write, each
leaseholder must acknowledge an invalidation, or its lease must run out. Clocks do not drift.

Bug: a cache counts its lease from the arrival of the grant, not from the sending of its request.
After a slow reply, it trusts its copy for longer than the origin waits.
`no_stale_copy` should catch it.
"""

from dataclasses import dataclass
from typing import Annotated

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Party
from quorate import action, invariant, reachable, receive, require, within

Cache = Node(3)
lease_term = Param(2, minimum=1)
max_time = Bound(4)
max_writes = Bound(2)
Time = Int(0, max_time + lease_term)
Revision = Int(0, max_writes)


@dataclass
class Slot:
    connected: bool = True
    revision: Annotated[int | None, Revision | None] = None
    valid_until: Annotated[int, Time] = 0
    asked_at: Annotated[int | None, Time | None] = None


class LeasedCache(Model):
    fixed = Param(False)
    origin = Party()

    Fetch = Message(src=Cache, dst=origin)
    Data = Message(src=origin, dst=Cache, revision=Revision, leased=Bool())
    Write = Message(src=Cache, dst=origin)
    WriteDone = Message(src=origin, dst=Cache, revision=Revision)
    Invalidate = Message(src=origin, dst=Cache, revision=Revision)
    Invalidated = Message(src=Cache, dst=origin, revision=Revision)

    now = Int(0, max_time, init=0)
    caches = Map(Cache, Slot, init=Slot())
    writing = Map(Cache, Bool(), init=False)
    writes = Int(0, max_writes, init=0)

    revision = Int(0, max_writes, init=0)
    lease_until = Map(Cache, Time, init=0)
    pending = Int(0, max_writes, init=0)  # writes that wait for the leaseholders
    awaits_reply = Map(Cache, Bool(), init=False)

    network = Network(
        Fetch | Data | Write | WriteDone | Invalidate | Invalidated,
        order="fifo", capacity=3, when_full="prune",
    )

    def can_serve(self, c):
        return self.caches[c].revision is not None and self.now < self.caches[c].valid_until

    @action
    def tick(self):
        within(self.now < max_time)
        self.now += 1

    @action(c=Cache)
    def read_miss(self, c):
        me = self.caches[c]
        require(me.connected and me.asked_at is None and not self.can_serve(c))
        me.asked_at = self.now
        self.network.send(self.Fetch(src=c, dst=self.origin))

    @receive(Fetch)
    def on_fetch(self, m):
        leased = self.pending == 0  # no new leases while a write waits
        if leased:
            self.lease_until[m.src] = self.now + lease_term
        self.network.send(self.Data(src=self.origin, dst=m.src, revision=self.revision, leased=leased))

    @receive(Data)
    def on_data(self, m):
        me = self.caches[m.dst]
        if m.leased:
            start = me.asked_at if self.fixed else self.now
            me.revision, me.valid_until = m.revision, start + lease_term
        me.asked_at = None

    @action(c=Cache)
    def write(self, c):
        require(self.caches[c].connected and not self.writing[c])
        within(self.writes < max_writes)
        self.writes += 1
        self.writing[c] = True
        self.network.send(self.Write(src=c, dst=self.origin))

    def invalidate(self, c):
        if self.caches[c].connected and self.now < self.lease_until[c]:
            self.network.send(self.Invalidate(src=self.origin, dst=c, revision=self.revision))

    @receive(Write)
    def on_write(self, m):
        self.pending += 1
        self.awaits_reply[m.src] = True
        if self.pending == 1:
            for c in Cache:
                self.invalidate(c)

    @receive(Invalidate)
    def on_invalidate(self, m):
        me = self.caches[m.dst]
        me.revision, me.valid_until = None, 0
        self.network.send(self.Invalidated(src=m.dst, dst=self.origin, revision=m.revision))

    @receive(Invalidated)
    def on_invalidated(self, m):
        if m.revision == self.revision:  # a late answer must not cancel a newer lease
            self.lease_until[m.src] = 0

    @action
    def apply_writes(self):
        require(self.pending > 0 and all(until <= self.now for until in self.lease_until.values()))
        self.revision += self.pending
        self.pending = 0
        for c in Cache:
            if self.awaits_reply[c]:
                self.awaits_reply[c] = False
                self.network.send(self.WriteDone(src=self.origin, dst=c, revision=self.revision))

    @receive(WriteDone)
    def on_write_done(self, m):
        self.writing[m.dst] = False

    @action(c=Cache)
    def disconnect(self, c):
        """Requests in progress fail, but the lease stays in force at both ends."""
        me = self.caches[c]
        require(me.connected)
        me.connected, me.asked_at = False, None
        self.writing[c] = False
        self.awaits_reply[c] = False
        self.network.clear(src=c)
        self.network.clear(dst=c)

    @action(c=Cache)
    def reconnect(self, c):
        require(not self.caches[c].connected)
        self.caches[c].connected = True
        if self.pending > 0:
            self.invalidate(c)

    @invariant
    def no_stale_copy(self):
        """A cache that would answer a read has the origin's current revision."""
        return all(self.caches[c].revision == self.revision for c in Cache if self.can_serve(c))

    @reachable
    def all_cache_the_last_write(self):
        return self.revision == max_writes and all(self.can_serve(c) for c in Cache)
