"""Discovery, synchronization and broadcast in Zab. An epoch's leader also acts as one of its followers.

Source: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems" (DSN 2011).
"""

from enum import Enum

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class Phase(Enum):
    FOLLOWING, DISCOVERY, SYNCHRONIZATION, BROADCAST = range(4)


class Zab(Model):
    servers = Param(3, minimum=2)
    max_epoch = Bound(2, minimum=1)
    max_history = Bound(1, minimum=1)
    Server = Node(servers)
    Epoch = Int(0, max_epoch)
    Length = Int(0, max_history)
    Transactions = Seq(Epoch, max_history)  # a transaction is identified by its epoch and its position

    NewEpoch = Message(src=Server, epoch=Epoch)
    AckEpoch = Message(src=Server, dst=Server, epoch=Epoch, current=Epoch, history=Transactions)
    NewLeader = Message(src=Server, epoch=Epoch, history=Transactions)
    Propose = Message(src=Server, epoch=Epoch, position=Length)
    Ack = Message(src=Server, dst=Server, epoch=Epoch, length=Length)
    network = Network(NewEpoch, AckEpoch, NewLeader, Propose, Ack)

    phase = Map(Server, Phase, init=Phase.FOLLOWING)
    accepted_epoch = Map(Server, Epoch, init=0)
    current_epoch = Map(Server, Epoch, init=0)
    history = Map(Server, Transactions, init=())
    delivered = Map(Server, Transactions, init=())
    followers = Map(Server, Set(Server), init=set())
    acked = Map(Server, Map(Server, Length | None), init=None)

    def join(self, s, epoch):
        self.accepted_epoch[s] = epoch
        self.phase[s] = Phase.FOLLOWING
        self.followers[s] = set()
        self.acked[s] = dict.fromkeys(self.Server)

    @action(s=Server)
    def lead(self, s):
        within(self.accepted_epoch[s] < self.max_epoch)
        self.join(s, self.accepted_epoch[s] + 1)
        self.phase[s] = Phase.DISCOVERY
        self.followers[s].add(s)
        self.network.send(self.NewEpoch(src=s, epoch=self.accepted_epoch[s]))

    @receive(NewEpoch, s=Server)
    def on_new_epoch(self, m, s):
        require(m.epoch > self.accepted_epoch[s])
        self.join(s, m.epoch)
        current = self.current_epoch[s]
        self.network.send(self.AckEpoch(src=s, dst=m.src, epoch=m.epoch, current=current, history=self.history[s]))

    @receive(AckEpoch)
    def on_ack_epoch(self, m):
        s = m.dst
        require(self.phase[s] == Phase.DISCOVERY and m.epoch == self.accepted_epoch[s])
        self.followers[s].add(m.src)
        if (m.current, len(m.history)) > (self.current_epoch[s], len(self.history[s])):
            self.current_epoch[s] = m.current
            self.history[s] = list(m.history)
        if 2 * len(self.followers[s]) > self.servers:
            self.phase[s] = Phase.SYNCHRONIZATION
            self.current_epoch[s] = m.epoch
            self.network.send(self.NewLeader(src=s, epoch=m.epoch, history=self.history[s]))

    @receive(NewLeader, s=Server)
    def on_new_leader(self, m, s):
        require(m.epoch == self.accepted_epoch[s] and m.epoch > self.current_epoch[s])
        self.join(s, m.epoch)
        self.current_epoch[s] = m.epoch
        self.history[s] = list(m.history)
        self.network.send(self.Ack(src=s, dst=m.src, epoch=m.epoch, length=len(m.history)))

    @action(s=Server)
    def propose(self, s):
        require(self.phase[s] == Phase.BROADCAST)
        within(len(self.history[s]) < self.max_history)
        self.history[s].append(self.current_epoch[s])
        self.network.send(self.Propose(src=s, epoch=self.current_epoch[s], position=len(self.history[s])))

    @receive(Propose, s=Server)
    def on_propose(self, m, s):
        require(m.epoch == self.accepted_epoch[s] == self.current_epoch[s] and m.position == len(self.history[s]) + 1)
        self.history[s].append(m.epoch)
        self.network.send(self.Ack(src=s, dst=m.src, epoch=m.epoch, length=m.position))

    @receive(Ack)
    def on_ack(self, m):
        s = m.dst
        require(self.phase[s] in (Phase.SYNCHRONIZATION, Phase.BROADCAST) and m.epoch == self.accepted_epoch[s])
        require(self.acked[s][m.src] is None or self.acked[s][m.src] < m.length)
        self.acked[s][m.src] = m.length
        if 2 * (1 + sum(n is not None and n >= m.length for n in self.acked[s].values())) > self.servers:
            self.phase[s] = Phase.BROADCAST
            if m.length > len(self.delivered[s]):
                self.delivered[s] = self.history[s][: m.length]

    @invariant
    def total_order(self):
        """Of any two delivered sequences, one is a prefix of the other."""
        return all(a[: len(b)] == b[: len(a)] for a in self.delivered.values() for b in self.delivered.values())

    @reachable
    def two_leaders_deliver(self):
        return sum(len(self.delivered[s]) > 0 for s in self.Server) >= 2
