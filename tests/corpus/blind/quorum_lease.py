"""A leader lease granted by a majority of three nodes, with clocks that tick at the same rate.

A node asks everyone for the lease. A grantor promises not to grant it to anyone else for `duration` ticks. A node with
grants from a majority acts as the leader until its lease ends, and may renew it before then.

The bug: the holder counts its lease from the moment when the last grant arrives, so a slow reply makes it outlive the
grantors' promises. With fixed=True, it counts from the moment when it sent the request.
"""

from dataclasses import dataclass
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Option, Param
from quorate import action, invariant, reachable, receive, require, within

Server = Node(3)
duration = Param(2, minimum=1)
max_time = Bound(3)
Time = Int(0, max_time)
Deadline = Int(0, max_time + duration)


@dataclass(frozen=True)
class Promise:
    holder: Server
    until: Annotated[int, Deadline]


@dataclass
class Attempt:
    sent_at: Annotated[int, Time]  # also identifies the attempt
    grants: set[Server]


class QuorumLease(Model):
    fixed = Param(False)

    Request = Message(src=Server, dst=Server, sent_at=Time)
    Reply = Message(src=Server, dst=Server, sent_at=Time)
    network = Network(Request | Reply)

    now = Int(0, max_time, init=0)
    promise = Map(Server, Option(Promise), init=None)
    attempt = Map(Server, Option(Attempt), init=None)
    leads_until = Map(Server, Deadline, init=0)

    def leaders(self):
        return [s for s, until in self.leads_until.items() if self.now < until]

    def try_grant(self, grantor, holder):
        promise = self.promise[grantor]
        if promise and promise.holder != holder and self.now < promise.until:
            return False
        self.promise[grantor] = Promise(holder, until=self.now + self.duration)
        return True

    @action
    def time_passes(self):
        within(self.now < self.max_time)
        self.now += 1
        for s, promise in list(self.promise.items()):
            if promise and promise.until <= self.now:
                self.promise[s] = None

    @action(s=Server)
    def acquire_or_renew(self, s):
        previous = self.attempt[s]
        require(previous is None or previous.sent_at < self.now)
        require(self.try_grant(s, s))
        self.attempt[s] = Attempt(sent_at=self.now, grants={s})
        for peer in filter(lambda p: p != s, Server):
            self.network.send(self.Request(src=s, dst=peer, sent_at=self.now))

    @receive(Request)
    def on_request(self, m):
        if self.try_grant(m.dst, m.src):
            self.network.send(self.Reply(src=m.dst, dst=m.src, sent_at=m.sent_at))

    @receive(Reply)
    def on_reply(self, m):
        attempt = self.attempt[m.dst]
        require(attempt is not None and attempt.sent_at == m.sent_at)
        attempt.grants.add(m.src)
        if 2 * len(attempt.grants) > len(self.promise):
            start = attempt.sent_at if self.fixed else self.now
            self.leads_until[m.dst] = max(self.leads_until[m.dst], start + self.duration)
            self.attempt[m.dst] = None

    @action(s=Server)
    def step_down(self, s):
        require(s in self.leaders())
        self.leads_until[s] = 0
        self.attempt[s] = None

    @invariant
    def one_leader(self):
        """At most one node believes that it holds the lease."""
        return len(self.leaders()) <= 1

    @reachable
    def lease_changes_hands(self):
        return sum(until > 0 for until in self.leads_until.values()) >= 2
