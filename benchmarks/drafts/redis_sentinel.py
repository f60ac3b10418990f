"""Failover authorization and configuration propagation in Redis Sentinel.

Source: "High availability with Redis Sentinel" in the Redis documentation, on quorums and configuration epochs.
Failure detection is unreliable, so a sentinel may find the master objectively down at any time.
"""

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    init,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class RedisSentinel(Model):
    sentinels = Param(3, minimum=2)
    instances = Param(3, minimum=2)
    quorum = Param(2, minimum=1)
    max_epoch = Bound(2, minimum=1)
    Sentinel = Node(sentinels)
    Instance = Node(instances)
    Epoch = Int(0, max_epoch)

    AskVote = Message(src=Sentinel, epoch=Epoch)
    Vote = Message(src=Sentinel, dst=Sentinel, epoch=Epoch)
    Hello = Message(current_epoch=Epoch, config_epoch=Epoch, master=Instance)
    network = Network(AskVote, Vote, Hello)

    current_epoch = Map(Sentinel, Epoch, init=0)
    leader_epoch = Map(Sentinel, Epoch, init=0)
    failover_epoch = Map(Sentinel, Epoch | None, init=None)
    votes = Map(Sentinel, Set(Sentinel), init=set())
    config_epoch = Map(Sentinel, Epoch, init=0)
    master = Map(Sentinel, Instance, init=...)

    @init(first=Instance)
    def monitor(self, first):
        for s in self.Sentinel:
            self.master[s] = first

    def is_authorized(self, s):
        return 2 * len(self.votes[s]) > self.sentinels and len(self.votes[s]) >= self.quorum

    def end_failover(self, s):
        self.failover_epoch[s] = None
        self.votes[s] = set()

    @action(s=Sentinel)
    def start_failover(self, s):
        require(self.failover_epoch[s] is None)
        within(self.current_epoch[s] < self.max_epoch)
        self.current_epoch[s] += 1
        self.leader_epoch[s] = self.current_epoch[s]
        self.failover_epoch[s] = self.current_epoch[s]
        self.votes[s] = {s}
        self.network.send(self.AskVote(src=s, epoch=self.current_epoch[s]))

    @action(s=Sentinel)
    def abort_failover(self, s):
        require(self.failover_epoch[s] is not None)
        self.end_failover(s)

    @receive(AskVote, s=Sentinel)
    def on_ask_vote(self, m, s):
        require(m.epoch >= self.current_epoch[s] and m.epoch > self.leader_epoch[s])
        self.current_epoch[s] = m.epoch
        self.leader_epoch[s] = m.epoch
        self.network.send(self.Vote(src=s, dst=m.src, epoch=m.epoch))

    @receive(Vote)
    def on_vote(self, m):
        require(self.failover_epoch[m.dst] == m.epoch)
        self.votes[m.dst].add(m.src)

    @action(s=Sentinel, replica=Instance)
    def promote(self, s, replica):
        require(self.is_authorized(s) and replica != self.master[s])
        self.master[s] = replica
        self.config_epoch[s] = self.failover_epoch[s]
        self.end_failover(s)

    @action(s=Sentinel)
    def say_hello(self, s):
        self.network.send(
            self.Hello(current_epoch=self.current_epoch[s], config_epoch=self.config_epoch[s], master=self.master[s])
        )

    @receive(Hello, s=Sentinel)
    def on_hello(self, m, s):
        self.current_epoch[s] = max(self.current_epoch[s], m.current_epoch)
        if m.config_epoch > self.config_epoch[s]:
            self.config_epoch[s] = m.config_epoch
            self.master[s] = m.master
            self.end_failover(s)

    @invariant
    def one_leader_per_epoch(self):
        """No two sentinels are authorized to fail over in the same epoch."""
        return all(
            self.failover_epoch[a] != self.failover_epoch[b]
            for a in self.Sentinel
            for b in self.Sentinel
            if a != b and self.is_authorized(a) and self.is_authorized(b)
        )

    @invariant
    def one_master_per_epoch(self):
        """Configurations with the same epoch name the same master."""
        return all(
            self.master[a] == self.master[b]
            for a in self.Sentinel
            for b in self.Sentinel
            if self.config_epoch[a] == self.config_epoch[b]
        )

    @reachable
    def last_failover_is_known_to_all(self):
        return all(self.config_epoch[s] == self.max_epoch for s in self.Sentinel)
