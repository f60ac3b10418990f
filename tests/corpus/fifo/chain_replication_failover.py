"""Chain replication with fail-stop servers and a master that repairs the chain.

Writes enter at the head, and the tail answers the client. When a middle server fails, its
successor tells its new predecessor how far it got, and the predecessor sends the rest.

Bug: the predecessor forwards new writes to its new successor before that handshake. The
successor skips the writes that died with the middle server, and later drops them as duplicates.
`update_propagation` should catch it.
"""

from dataclasses import dataclass, field
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Party, Seq, Set, Var
from quorate import action, invariant, reachable, receive, require, within

Server = Node(3, symmetric=False)
max_writes = Bound(3)
Value = Int(1, max_writes)
SeqNo = Int(0, max_writes)


@dataclass
class Link:
    alive: bool = True
    history: Annotated[list[int], Seq(Value, max_writes)] = field(default_factory=list)
    last_seq: Annotated[int, SeqNo] = 0
    stable: Annotated[int, SeqNo] = 0  # known to have reached the tail
    handshaking: bool = False


class ChainReplication(Model):
    fixed = Param(False)
    master = Party()
    client = Party()

    Write = Message(src=client, dst=Server, value=Value)
    Reply = Message(src=Server, dst=client, value=Value)
    Update = Message(src=Server, dst=Server, seq=SeqNo, value=Value)
    Ack = Message(src=Server, dst=Server, seq=SeqNo)
    Resume = Message(src=Server, dst=Server, last_seq=SeqNo, stable=SeqNo)
    Config = Message(src=master, dst=Server, members=Set(Server))
    NewHead = Message(src=master, dst=client, head=Server)

    servers = Map(Server, Link, init=Link())
    view = Map(Server, Set(Server), init=set(Server))
    members = Set(Server, init=set(Server))
    client_head = Var(Server, init=Server[0])
    written = Int(0, max_writes, init=0)
    confirmed = Set(Value, init=set())
    network = Network(
        Write | Reply | Update | Ack | Resume | Config | NewHead,
        order="fifo", capacity=3, when_full="prune",
    )

    def predecessor(self, s):
        return max((p for p in self.view[s] if p < s), default=None)

    def successor(self, s):
        return min((p for p in self.view[s] if p > s), default=None)

    @action
    def write(self):
        within(self.written < max_writes)
        self.written += 1
        self.network.send(self.Write(src=self.client, dst=self.client_head, value=self.written))

    @receive(Reply)
    def on_reply(self, m):
        self.confirmed.add(m.value)

    @receive(NewHead)
    def on_new_head(self, m):
        self.client_head = m.head

    def apply(self, s, seq, value):
        me = self.servers[s]
        me.history.append(value)
        me.last_seq = seq
        successor = self.successor(s)
        if successor is None:
            self.network.send(self.Reply(src=s, dst=self.client, value=value))
            self.stabilize(s, seq)
        elif not (self.fixed and me.handshaking):
            self.network.send(self.Update(src=s, dst=successor, seq=seq, value=value))

    def stabilize(self, s, seq):
        me = self.servers[s]
        if seq > me.stable:
            me.stable = seq
            predecessor = self.predecessor(s)
            if predecessor is not None:
                self.network.send(self.Ack(src=s, dst=predecessor, seq=seq))

    @receive(Write)
    def on_write(self, m):
        me = self.servers[m.dst]
        if me.alive and self.predecessor(m.dst) is None:
            self.apply(m.dst, me.last_seq + 1, m.value)

    @receive(Update)
    def on_update(self, m):
        me = self.servers[m.dst]
        if me.alive and m.src == self.predecessor(m.dst) and m.seq > me.last_seq:
            self.apply(m.dst, m.seq, m.value)

    @receive(Ack)
    def on_ack(self, m):
        if self.servers[m.dst].alive and m.src == self.successor(m.dst):
            self.stabilize(m.dst, m.seq)

    @action(s=Server)
    def crash(self, s):
        require(self.servers[s].alive)
        require(sum(link.alive for link in self.servers.values()) > 1)
        self.servers[s].alive = False
        self.network.clear(src=s)
        self.network.clear(dst=s)

    @action(s=Server)
    def remove_failed(self, s):
        require(s in self.members and not self.servers[s].alive)
        was_head = s == min(self.members)
        self.members.remove(s)
        for member in self.members:
            self.network.send(self.Config(src=self.master, dst=member, members=self.members))
        if was_head:
            self.network.send(self.NewHead(src=self.master, dst=self.client, head=min(self.members)))

    @receive(Config)
    def on_config(self, m):
        s = m.dst
        me = self.servers[s]
        if not me.alive:
            return
        old_predecessor, old_successor = self.predecessor(s), self.successor(s)
        self.view[s] = set(m.members)
        predecessor, successor = self.predecessor(s), self.successor(s)
        if predecessor is not None and predecessor != old_predecessor:
            self.network.send(self.Resume(src=s, dst=predecessor, last_seq=me.last_seq, stable=me.stable))
        if successor != old_successor:
            me.handshaking = successor is not None
            if successor is None:  # the new tail completes the pending writes
                for value in me.history[me.stable:]:
                    self.network.send(self.Reply(src=s, dst=self.client, value=value))
                self.stabilize(s, me.last_seq)

    @receive(Resume)
    def on_resume(self, m):
        s = m.dst
        me = self.servers[s]
        if not me.alive or m.src not in self.view[s]:
            return
        require(m.src == self.successor(s))  # not read until our own Config has arrived
        me.handshaking = False
        for seq, value in enumerate(me.history, start=1):
            if seq > m.last_seq:
                self.network.send(self.Update(src=s, dst=m.src, seq=seq, value=value))
        self.stabilize(s, m.stable)

    @invariant
    def update_propagation(self):
        """The history of a live server is a prefix of the history of each live server before it."""
        return all(
            self.servers[b].history == self.servers[a].history[:len(self.servers[b].history)]
            for a in Server
            for b in Server
            if a < b and self.servers[a].alive and self.servers[b].alive
        )

    @invariant
    def confirmed_writes_survive(self):
        """Every live server has every write that the client saw confirmed."""
        return all(v in link.history for v in self.confirmed for link in self.servers.values() if link.alive)

    @reachable
    def all_confirmed_despite_failure(self):
        return len(self.confirmed) == max_writes and Server[1] not in self.members
