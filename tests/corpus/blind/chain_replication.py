"""Chain replication on three servers, over FIFO links, with a master that removes failed servers.

Writes enter at the head and flow to the tail, and acknowledgements flow back. Servers fail by stopping. The master
detects that reliably, and sends the new chain to the survivors, which ignore servers that they know to be removed.

The bug: when its successor changes, a server carries on with new writes, and does not first resend the ones that are
still unacknowledged. Whatever the failed server had not forwarded is skipped. With fixed=True, they are resent.
"""

from dataclasses import dataclass, field
from itertools import pairwise
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Seq, Set
from quorate import action, init, invariant, reachable, receive, require, within

N = 3
Server = Node(N, symmetric=False)
max_writes = Bound(2)
max_failures = Bound(1, maximum=N - 1)
SeqNo = Int(1, max_writes)
Chain = Seq(Server, N)


@dataclass
class Link:
    chain: Annotated[list[Server], Chain] = field(default_factory=list)
    history: Annotated[list[int], Seq(SeqNo, max_writes)] = field(default_factory=list)
    unacked: Annotated[list[int], Seq(SeqNo, max_writes)] = field(default_factory=list)

    def successor(self, me):
        return dict(pairwise(self.chain)).get(me)

    def predecessor(self, me):
        position = self.chain.index(me)
        return self.chain[position - 1] if position > 0 else None


class ChainReplication(Model):
    fixed = Param(False)

    Write = Message(src=Server, dst=Server, seq=SeqNo)
    Ack = Message(src=Server, dst=Server, seq=SeqNo)
    network = Network(Write | Ack, order="fifo", capacity=2 * max_writes, when_full="prune")

    servers = Map(Server, Link, init=Link())
    failed = Set(Server, init=set())
    chain = Seq(Server, N, init=list(Server))  # the master's
    issued = Int(0, max_writes, init=0)
    completed = Set(SeqNo, init=set())  # the writes that a tail has confirmed to the client

    @init()
    def start(self):
        for link in self.servers.values():
            link.chain = list(Server)

    def apply(self, s, seq):
        me = self.servers[s]
        me.history.append(seq)
        if (successor := me.successor(s)) is None:
            self.completed.add(seq)
            self.acknowledge(s, seq)
        else:
            me.unacked.append(seq)
            self.network.send(self.Write(src=s, dst=successor, seq=seq))

    def acknowledge(self, s, seq):
        me = self.servers[s]
        while me.unacked and me.unacked[0] <= seq:
            me.unacked.pop(0)
        if (predecessor := me.predecessor(s)) is not None:
            self.network.send(self.Ack(src=s, dst=predecessor, seq=seq))

    @action(s=Server)
    def client_write(self, s):
        require(s not in self.failed and self.servers[s].chain[0] == s)
        within(self.issued < self.max_writes)
        self.issued += 1
        self.apply(s, self.issued)

    @receive(Write | Ack)
    def deliver(self, m):
        me = self.servers[m.dst]
        if m.dst in self.failed or m.src not in me.chain:
            return
        if isinstance(m, self.Ack):
            self.acknowledge(m.dst, m.seq)
            return
        require(m.src == me.predecessor(m.dst))  # the connection waits until we have the new chain too
        if m.seq > max(me.history, default=0):
            self.apply(m.dst, m.seq)

    @action(s=Server)
    def fail(self, s):
        require(s not in self.failed)
        within(len(self.failed) < self.max_failures)
        self.failed.add(s)
        self.network.clear(dst=s)

    @action(s=Server)
    def master_removes(self, s):
        require(s in self.failed and s in self.chain)
        self.chain = [p for p in self.chain if p != s]

    @action(s=Server)
    def learn_chain(self, s):
        me = self.servers[s]
        require(s not in self.failed and list(me.chain) != list(self.chain))
        before = me.successor(s)
        me.chain = list(self.chain)
        after = me.successor(s)
        if after == before or not me.unacked:
            return
        if after is None:  # we are the tail now
            self.completed.update(me.unacked)
            self.acknowledge(s, me.unacked[-1])
        elif self.fixed:
            for seq in me.unacked:
                self.network.send(self.Write(src=s, dst=after, seq=seq))

    def live_histories(self):
        return [self.servers[s].history for s in self.chain if s not in self.failed]

    @invariant
    def update_propagation(self):
        """A server's history is a prefix of its predecessor's."""
        return all(earlier[: len(later)] == later for earlier, later in pairwise(self.live_histories()))

    @invariant
    def durability(self):
        """Every live server has every completed write."""
        return all(self.completed <= set(history) for history in self.live_histories())

    @reachable
    def completes_on_a_shorter_chain(self):
        return len(self.chain) < N and len(self.completed) == self.max_writes
