"""Lamport's distributed mutual exclusion, with logical clocks and a request queue at each process.

A process enters when its own request is first in its queue, and every other process has sent it
a message with a later timestamp than that request.

Bug: the queue is sorted by timestamp alone, so equal timestamps stay in order of arrival. Two
processes that ask at the same logical time each see themselves first.
`mutual_exclusion` should catch it.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Record, Seq
from quorate import action, invariant, reachable, receive, require, within

processes = Param(3)
Process = Node(processes, symmetric=False)
max_clock = Bound(12)
max_rounds = Bound(2)
Clock = Int(0, max_clock)
Ticket = Record(time=Clock, owner=Process)


class Mode(Enum):
    IDLE, WAITING, CRITICAL = range(3)


@dataclass
class Site:
    mode: Mode = Mode.IDLE
    clock: Annotated[int, Clock] = 0
    rounds: Annotated[int, Int(0, max_rounds)] = 0
    queue: Annotated[list, Seq(Ticket, processes)] = field(default_factory=list)


class LamportMutex(Model):
    fixed = Param(False)

    Request = Message(src=Process, dst=Process, time=Clock)
    Reply = Message(src=Process, dst=Process, time=Clock)
    Release = Message(src=Process, dst=Process, time=Clock)

    sites = Map(Process, Site, init=Site())
    last_heard = Map(Process, Map(Process, Clock), init=0)
    network = Network(Request | Reply | Release, order="fifo", capacity=3, when_full="prune")

    def tick(self, p, seen=0):
        time = max(self.sites[p].clock, seen) + 1
        within(time <= max_clock)
        self.sites[p].clock = time

    def hear(self, m):
        self.tick(m.dst, m.time)
        self.last_heard[m.dst][m.src] = m.time

    def enqueue(self, p, time, owner):
        me = self.sites[p]
        me.queue.append(Ticket(time=time, owner=owner))
        if self.fixed:
            me.queue.sort(key=lambda t: (t.time, t.owner.index))
        else:
            me.queue.sort(key=lambda t: t.time)

    def dequeue(self, p, owner):
        me = self.sites[p]
        me.queue = [t for t in me.queue if t.owner != owner]

    @action(p=Process)
    def request(self, p):
        me = self.sites[p]
        require(me.mode == Mode.IDLE)
        within(me.rounds < max_rounds)
        me.rounds += 1
        me.mode = Mode.WAITING
        self.tick(p)
        self.enqueue(p, me.clock, p)
        for other in Process:
            if other != p:
                self.network.send(self.Request(src=p, dst=other, time=me.clock))

    @receive(Request)
    def on_request(self, m):
        self.hear(m)
        self.enqueue(m.dst, m.time, m.src)
        self.network.send(self.Reply(src=m.dst, dst=m.src, time=self.sites[m.dst].clock))

    @receive(Reply)
    def on_reply(self, m):
        self.hear(m)

    @action(p=Process)
    def enter(self, p):
        me = self.sites[p]
        require(me.mode == Mode.WAITING)
        first = me.queue[0]
        require(first.owner == p)
        require(all(self.last_heard[p][other] > first.time for other in Process if other != p))
        me.mode = Mode.CRITICAL

    @action(p=Process)
    def release(self, p):
        me = self.sites[p]
        require(me.mode == Mode.CRITICAL)
        me.mode = Mode.IDLE
        self.tick(p)
        self.dequeue(p, p)
        for other in Process:
            if other != p:
                self.network.send(self.Release(src=p, dst=other, time=me.clock))

    @receive(Release)
    def on_release(self, m):
        self.hear(m)
        self.dequeue(m.dst, m.src)

    @invariant
    def mutual_exclusion(self):
        """At most one process is in the critical section."""
        return sum(site.mode == Mode.CRITICAL for site in self.sites.values()) <= 1

    @reachable
    def lock_changes_hands(self):
        return any(s.mode == Mode.CRITICAL for s in self.sites.values()) and any(
            s.mode == Mode.IDLE and s.rounds > 0 for s in self.sites.values()
        )
