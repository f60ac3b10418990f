"""Kafka partition replication: in-sync replicas, the high watermark, and leader election by the controller (KIP-903,
KIP-966; J. Vanlightly, "The Kafka Replication Protocol with KIP-966").
"""

from __future__ import annotations

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Party,
    Record,
    Seq,
    Set,
    Var,
    Version,
    action,
    init,
    receive,
    require,
    violates,
)
from quorate_invariants.kafka import (
    acknowledged_grows,
    acknowledged_kept,
    candidate_left,
    candidates_complete,
    deposed_leader,
    nobody_in_sync,
)
from quorate_invariants.kafka_rules import (
    broker_recovers,
    enough_candidates,
    enough_copies,
    fetch_offset_matches,
    high_watermark_agrees,
    leader_epochs_monotone,
    leader_in_sync,
    log_acknowledged,
    logs_match,
    one_leader_per_epoch,
)


class Kafka(Model):
    """Followers fetch from the leader, which acknowledges a record when all in-sync replicas (ISR) have it.

    The controller fences an unresponsive broker, removes it from the ISR, and elects a new leader if needed. Brokers
    learn of this late, so a deposed leader stays active for a while. The model is Kafka in KRaft mode with eligible
    leader replicas (ELR), the default for new clusters since 4.1. A record is represented by the leader epoch in which
    it was written; its log position is its offset.

    The controller, really a Raft cluster, is one reliable node. A fenced broker may return immediately; downtime is
    modeled as taking no steps. A request that the controller would reject because the partition state has changed is
    dropped at the time of the change. Reassignment, unclean elections and transactions are omitted.

    Leader epochs grow without limit but need no bound. The default has 13.6 M states.
    """

    idea = "Kafka"

    replicas = Param(3, minimum=1, maximum=8, doc="brokers that replicate the partition")
    min_isr = Param(2, minimum=1, maximum=8, doc="min.insync.replicas")
    records = Param(1, minimum=1, maximum=4, doc="records that a log may hold")
    losses = Param(1, minimum=0, maximum=4, doc="times that a broker may lose its log")

    Broker = Node(replicas)
    controller = Party()
    LeaderEpoch = Version((replicas + 1) * (records + 2))
    BrokerEpoch = Int(0, losses)
    Offset = Int(0, records)
    Log = Seq(LeaderEpoch, records)
    Fetch = Record(leader_epoch=LeaderEpoch, offset=Offset)

    # A leader's request to add a follower to the ISR, with the broker epoch in which the follower caught up (KIP-903)
    AlterPartition = Message(src=Broker, joins=Broker, broker_epoch=BrokerEpoch)
    network = Network(AlterPartition, duplicates=False, capacity=1)

    # Controller state. Like the ISR, the ELR hold every acknowledged record (KIP-966).
    leader = Var(Broker | None, init=...)
    leader_epoch = Var(LeaderEpoch, init=0)
    isr = Set(Broker, init=...)
    elr = Set(Broker, init=set())
    broker_epoch = Map(Broker, BrokerEpoch, init=0)

    # Broker state: the leader that each broker follows (possibly itself), and that leader's epoch
    follows = Map(Broker, Broker | None, init=...)
    epoch = Map(Broker, LeaderEpoch, init=0)
    log = Map(Broker, Log, init=())
    # Leader state
    known_isr = Map(Broker, Set(Broker), init=set())
    high_watermark = Map(Broker, Offset, init=0)
    # The last fetch of each follower, as its leader knows it
    fetched = Map(Broker, Fetch, init=Fetch(leader_epoch=0, offset=0))

    # History variable: the records acknowledged to producers
    acknowledged = Var(Log, init=())

    properties = [
        acknowledged_kept,
        candidates_complete,
        candidate_left,
        acknowledged_grows,
        deposed_leader,
        nobody_in_sync,
    ]
    # The guarantee holds only if fewer than `min_isr` brokers lose their logs.
    too_many_lose = violates(candidate_left, found_at={"losses": 2})

    @init(leader=Broker, isr=Set(Broker))
    def established(self, leader, isr):
        """The partition starts with a leader and an ISR of at least the minimum size."""
        require(leader in isr and len(isr) >= min(self.min_isr, self.replicas))
        self.leader = leader
        self.isr = isr
        self.follows = {b: leader for b in self.Broker}  # noqa: C420 (an edit would invalidate stored searches)
        self.known_isr[leader] = isr

    # -- the controller

    @action(b=Broker)
    def fence(self, b):
        """The controller fences an unresponsive broker, which leaves the ISR and loses any leadership."""
        require(b in self.isr)
        self.remove(b, set())

    @action(b=Broker)
    def restart_uncleanly(self, b):
        """A broker restarts without its log (unflushed, or on a failed disk) and registers with a new broker epoch."""
        require(sum(self.broker_epoch.values()) < self.losses)
        self.log[b] = ()
        self.broker_epoch[b] += 1
        self.remove(b, {b})
        self.follow(b, self.leader, self.leader_epoch)

    def remove(self, b, unclean):
        """Remove broker b from the ISR and from leadership, and from the ELR if it is in `unclean`."""
        if b in self.isr | self.elr:
            self.change_isr(self.isr - {b}, unclean)
        if self.leader == b:
            self.leader = None

    def change_isr(self, isr, unclean):
        """Set the ISR. Below `min_isr` nothing is acknowledged, so departing brokers join the ELR (KIP-966)."""
        self.elr = set() if len(isr) >= self.min_isr else (self.elr | self.isr) - isr - unclean
        self.isr = isr
        for m in self.network.of(self.AlterPartition):
            self.network.discard(m)

    @action(b=Broker)
    def elect(self, b):
        """The controller elects a leader from the ISR, or from the ELR if the ISR is empty."""
        require(self.leader is None and b in (self.isr if len(self.isr) > 0 else self.elr))
        if b not in self.isr:
            self.change_isr({b}, set())
        self.leader = b
        self.leader_epoch = self.LeaderEpoch.new()
        self.follow(b, b, self.leader_epoch)
        self.known_isr[b] = self.isr

    @receive(AlterPartition)
    def alter_partition(self, m):
        """The controller adds a follower to the ISR and informs the leader."""
        if self.is_current(m):
            self.change_isr(self.isr | {m.joins}, set())
            self.known_isr[m.src] = self.isr

    def is_current(self, m):
        """Return whether the follower has not restarted since it caught up (KIP-903)."""
        return m.broker_epoch == self.broker_epoch[m.joins]

    # -- the brokers

    @action(b=Broker, leader=Broker)
    def learn_leader(self, b, leader):
        """A broker learns of a newer leader."""
        require(self.leads(leader) and self.epoch[leader] > self.epoch[b])
        self.follow(b, leader, self.epoch[leader])

    @action(b=Broker)
    def learn_isr(self, b):
        """A leader learns that the controller has changed the ISR."""
        require(self.leader == b and self.known_isr[b] != self.isr)
        self.known_isr[b] = self.isr
        self.advance_high_watermark(b)

    def follow(self, b, leader, epoch):
        """Make broker b follow a leader, possibly itself, and reset its leader state."""
        self.follows[b] = leader
        self.epoch[b] = epoch
        self.known_isr[b] = set()
        self.high_watermark[b] = 0

    def leads(self, b):
        """Return whether broker b believes that it is the leader."""
        return self.follows[b] == b

    @action(b=Broker)
    def produce(self, b):
        """A leader appends a record, if the ISR is large enough (acks=all)."""
        require(self.leads(b) and len(self.known_isr[b]) >= self.min_isr and len(self.log[b]) < self.records)
        self.log[b].append(self.epoch[b])
        self.advance_high_watermark(b)

    @action(leader=Broker, b=Broker)
    def answer_fetch(self, leader, b):
        """A follower in the leader's epoch reports its offset and fetches a record, or truncates a diverged log."""
        require(b != leader and self.leads(leader))
        require(self.follows[b] == leader and self.epoch[b] == self.epoch[leader])
        end = len(self.log[b])
        if self.log[b] != self.log[leader][:end]:
            self.log[b] = self.log[b][: max(n for n in range(end) if self.log[b][:n] == self.log[leader][:n])]
        else:
            self.fetched[b] = self.Fetch(leader_epoch=self.epoch[b], offset=end)
            self.advance_high_watermark(leader)
            if self.may_join(leader, b):
                self.network.send(self.AlterPartition(src=leader, joins=b, broker_epoch=self.broker_epoch[b]))
            self.log[b] = self.log[leader][: end + 1]

    def advance_high_watermark(self, b):
        """Raise the high watermark to the lowest offset among current and joining ISR members, if `min_isr` is met."""
        end = min(self.end_offset(b, f) for f in self.known_isr[b] | self.joining(b))
        if len(self.known_isr[b]) >= self.min_isr and end > self.high_watermark[b]:
            self.high_watermark[b] = end
            if end > len(self.acknowledged):
                self.acknowledged = self.log[b][:end]

    def joining(self, b):
        """Return the followers that leader b has asked to add to the ISR; the controller may already have agreed."""
        return {m.joins for m in self.network.of(self.AlterPartition) if m.src == b}

    def end_offset(self, leader, b):
        """Return broker b's log end offset as known to the leader."""
        if b == leader:
            return len(self.log[b])
        return self.fetched[b].offset if self.fetched[b].leader_epoch == self.epoch[leader] else 0

    def may_join(self, leader, b):
        """Return whether b has all records of earlier epochs and below the high watermark, and may join the ISR."""
        inherited = sum(1 for epoch in self.log[leader] if epoch < self.epoch[leader])
        is_in_sync = self.end_offset(leader, b) >= max(inherited, self.high_watermark[leader])
        is_heard = self.leader == leader and self.known_isr[leader] == self.isr and len(self.network) == 0
        return is_in_sync and is_heard and b not in self.isr


class Rules(Kafka):
    """Kafka with lemmas on leader epochs, logs and the high watermark, which expose errors at smaller bounds."""

    properties = [
        *Kafka.properties,
        high_watermark_agrees,
        enough_copies,
        enough_candidates,
        leader_in_sync,
        one_leader_per_epoch,
        logs_match,
        leader_epochs_monotone,
        fetch_offset_matches,
        log_acknowledged,
        broker_recovers,
    ]


class StaleBrokerJoins(Kafka):
    """A follower catches up, loses its log, and still joins the ISR (KAFKA-14617, KIP-903).

    The leader's request predates the restart, which the controller cannot detect, so it may later elect the empty
    broker. Since Kafka 3.5, the request includes the broker epoch.
    """

    properties = [acknowledged_kept]
    expected = violates(acknowledged_kept, found_at={"losses": 1}, hidden_at={"losses": 0})

    def is_current(self, m):
        """Accept any broker epoch (violates KIP-903)."""
        return True


class LastReplicaStanding(Kafka):
    """The last in-sync replica loses its log and is reelected, so the other replicas truncate their records (KIP-966).

    Without ELR, the last replica always stays in the ISR, because no other replica is known to be complete.
    """

    properties = [acknowledged_kept]
    expected = violates(acknowledged_kept, found_at={"losses": 1}, hidden_at={"losses": 0})

    def change_isr(self, isr, unclean):
        """Keep the last replica in the ISR, and keep the ELR empty (violates KIP-966)."""
        super().change_isr(isr if len(isr) > 0 else self.isr, self.isr | self.elr)
