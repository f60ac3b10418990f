"""Zab: discovery, synchronization and broadcast, over connections that break.

Leader election is an unreliable oracle: any server may try to lead, or connect to one that does.

Bug: during discovery, the new leader adopts the longest history, not the one with the highest
(current epoch, last zxid). An uncommitted proposal of an old epoch then replaces a committed one.
`total_order` should catch it.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Record, Seq
from quorate import action, invariant, reachable, receive, require, within

Server = Node(3)
max_epoch = Bound(3)
max_history = Bound(2)
Epoch = Int(0, max_epoch)
Length = Int(0, max_history)
Zxid = Record(epoch=Epoch, counter=Length)
History = Seq(Zxid, max_history)


class Phase(Enum):
    LOOKING, FOLLOWING, GATHERING, DISCOVERY, SYNC, BROADCAST = range(6)


@dataclass
class Peer:
    accepted_epoch: Annotated[int, Epoch] = 0
    current_epoch: Annotated[int, Epoch] = 0
    history: Annotated[list, History] = field(default_factory=list)
    delivered: Annotated[list, History] = field(default_factory=list)
    phase: Phase = Phase.LOOKING
    leader: Server | None = None
    connected: set[Server] = field(default_factory=set)
    learners: set[Server] = field(default_factory=set)  # have answered NewEpoch


class Zab(Model):
    fixed = Param(False)

    FollowerInfo = Message(src=Server, dst=Server, epoch=Epoch)
    NewEpoch = Message(src=Server, dst=Server, epoch=Epoch)
    AckEpoch = Message(src=Server, dst=Server, fresh=Bool(), current_epoch=Epoch, history=History)
    NewLeader = Message(src=Server, dst=Server, epoch=Epoch, history=History)
    Propose = Message(src=Server, dst=Server, zxid=Zxid)
    Ack = Message(src=Server, dst=Server, length=Length)
    Commit = Message(src=Server, dst=Server, length=Length)

    peers = Map(Server, Peer, init=Peer())
    network = Network(
        FollowerInfo | NewEpoch | AckEpoch | NewLeader | Propose | Ack | Commit,
        order="fifo", capacity=4, when_full="prune",
    )

    def is_leading(self, s):
        return self.peers[s].leader == s

    def close_connections(self, s):
        self.network.clear(src=s)
        self.network.clear(dst=s)
        for other in Server:
            self.peers[other].connected.discard(s)
            self.peers[other].learners.discard(s)
        me = self.peers[s]
        me.phase, me.leader = Phase.LOOKING, None
        me.connected.clear()
        me.learners.clear()

    @action(s=Server)
    def time_out(self, s):
        require(self.peers[s].phase != Phase.LOOKING)
        self.close_connections(s)

    @action(s=Server)
    def lead(self, s):
        me = self.peers[s]
        require(me.phase == Phase.LOOKING)
        me.phase, me.leader = Phase.GATHERING, s

    @action(s=Server, leader=Server)
    def follow(self, s, leader):
        me = self.peers[s]
        require(me.phase == Phase.LOOKING and self.is_leading(leader))
        me.phase, me.leader = Phase.FOLLOWING, leader
        self.network.send(self.FollowerInfo(src=s, dst=leader, epoch=me.accepted_epoch))

    # With three servers, the leader and any one follower are a quorum.
    @receive(FollowerInfo)
    def on_follower_info(self, m):
        me = self.peers[m.dst]
        me.connected.add(m.src)
        if me.phase == Phase.GATHERING:
            epoch = max(me.accepted_epoch, m.epoch) + 1
            within(epoch <= max_epoch)
            me.accepted_epoch, me.phase = epoch, Phase.DISCOVERY
        self.network.send(self.NewEpoch(src=m.dst, dst=m.src, epoch=me.accepted_epoch))

    @receive(NewEpoch)
    def on_new_epoch(self, m):
        me = self.peers[m.dst]
        if m.epoch < me.accepted_epoch:
            self.close_connections(m.dst)
            return
        fresh = m.epoch > me.accepted_epoch  # a repeated promise does not count for the quorum
        me.accepted_epoch = m.epoch
        self.network.send(self.AckEpoch(
            src=m.dst, dst=m.src, fresh=fresh, current_epoch=me.current_epoch, history=me.history
        ))

    @receive(AckEpoch)
    def on_ack_epoch(self, m):
        me = self.peers[m.dst]
        me.learners.add(m.src)
        if me.phase != Phase.DISCOVERY:
            self.send_history(m.dst, m.src)
        elif m.fresh:
            if self.fixed:  # histories of one epoch are prefixes of each other
                newer = (m.current_epoch, len(m.history)) > (me.current_epoch, len(me.history))
            else:
                newer = len(m.history) > len(me.history)
            if newer:
                me.history = list(m.history)
            me.current_epoch, me.phase = me.accepted_epoch, Phase.SYNC
            for follower in me.learners:
                self.send_history(m.dst, follower)

    def send_history(self, s, follower):
        me = self.peers[s]
        self.network.send(
            self.NewLeader(src=s, dst=follower, epoch=me.current_epoch, history=me.history)
        )

    @receive(NewLeader)
    def on_new_leader(self, m):
        me = self.peers[m.dst]
        me.current_epoch, me.history = m.epoch, list(m.history)
        self.network.send(self.Ack(src=m.dst, dst=m.src, length=len(me.history)))

    @action(s=Server)
    def propose(self, s):
        me = self.peers[s]
        require(me.phase == Phase.BROADCAST)
        within(len(me.history) < max_history)
        counter = 1 + sum(z.epoch == me.current_epoch for z in me.history)
        zxid = Zxid(epoch=me.current_epoch, counter=counter)
        me.history.append(zxid)
        for follower in me.learners:
            self.network.send(self.Propose(src=s, dst=follower, zxid=zxid))

    @receive(Propose)
    def on_propose(self, m):
        me = self.peers[m.dst]
        me.history.append(m.zxid)
        self.network.send(self.Ack(src=m.dst, dst=m.src, length=len(me.history)))

    @receive(Ack)
    def on_ack(self, m):
        me = self.peers[m.dst]
        me.phase = Phase.BROADCAST
        if m.length > len(me.delivered):
            self.deliver(m.dst, m.length)
            for follower in me.learners:
                self.network.send(self.Commit(src=m.dst, dst=follower, length=m.length))
        elif m.length > 0:  # a follower that is catching up
            self.network.send(self.Commit(src=m.dst, dst=m.src, length=m.length))

    @receive(Commit)
    def on_commit(self, m):
        self.deliver(m.dst, m.length)

    def deliver(self, s, length):
        me = self.peers[s]
        me.delivered.extend(me.history[len(me.delivered):length])

    @invariant
    def total_order(self):
        """All servers deliver the same transactions in the same order."""
        return all(
            x == y
            for a in Server
            for b in Server
            for x, y in zip(self.peers[a].delivered, self.peers[b].delivered)
        )

    @reachable
    def delivers_across_epochs(self):
        return any(
            len(p.delivered) >= 2 and p.delivered[0].epoch != p.delivered[1].epoch
            for p in self.peers.values()
        )
