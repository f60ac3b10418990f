"""Replication between Eureka servers (Netflix/eureka: `AbstractInstanceRegistry`, `PeerAwareInstanceRegistryImpl`,
`InstanceResource`, `PeerEurekaNode` and `DiscoveryClient`).
"""

from __future__ import annotations

from enum import Enum

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Set,
    Var,
    action,
    init,
    receive,
    require,
    violates,
)
from quorate_invariants.eureka import (
    dead_are_evicted,
    evictions_are_limited,
    no_eviction_without_fault,
    one_period_repairs,
    renewals_last_one_period,
    statuses_converge,
    timestamp_identifies_status,
    timestamps_never_decrease,
)


class Status(Enum):
    """The status that an instance reports."""

    UP = "up"
    DOWN = "down"


class EurekaPeers(Model):
    """Instances register and renew their leases at any peer, which replicates each request to the other peers.

    Time advances in lease periods. In each period every live instance sends one heartbeat, which represents Eureka's
    three, and every message between peers arrives, in any order, or is lost. An instance's request and its response
    are one step. Self-preservation counts the renewed leases, where Eureka counts the heartbeats of the last minute.

    Cancellation, status overrides, the registry copy at startup and all caches are omitted.
    """

    idea = "Service registries"

    peers = Param(2, minimum=1, maximum=5, doc="Eureka servers")
    instances = Param(2, minimum=1, maximum=6, doc="service instances, registered from the start")
    percent = Param(40, minimum=0, maximum=99, doc="a peer evicts only if more of its leases are renewed; Eureka: 85")
    stamped = Param(True, doc="whether instances send their dirty timestamp in heartbeats, as the Java client does")
    changes = Bound(1, minimum=0, doc="maximum number of status changes")
    deaths = Bound(1, minimum=0, doc="maximum number of instances that die")
    faults = Bound(1, minimum=0, doc="maximum number of lost messages, restarts and partitions together")
    in_flight = Bound(2, minimum=1, doc="instances wait while this many messages are in transit")

    Peer = Node(peers)
    Instance = Node(instances, data=False)
    # An instance raises its dirty timestamp (lastDirtyTimestamp) with each change.
    Info = Record(status=Status, dirty=Int(0, changes))

    Register = Message(src=Peer, dst=Peer, instance=Instance, info=Info)
    Heartbeat = Message(src=Peer, dst=Peer, instance=Instance, info=Info)
    # The responses 404 and 409. NotFound repeats the heartbeat's entry, and Conflict carries the newer one.
    NotFound = Message(src=Peer, dst=Peer, instance=Instance, info=Info)
    Conflict = Message(src=Peer, dst=Peer, instance=Instance, info=Info | None)
    network = Network(Register | Heartbeat | NotFound | Conflict, duplicates=False, capacity=in_flight + 2 * peers)

    info = Map(Instance, Info, init=Info(status=Status.UP, dirty=0))
    alive = Set(Instance, init=...)
    registry = Map(Peer, Map(Instance, Info | None), init=...)
    # In the current period: the heartbeats still to be sent, the renewed leases, and whether there was a fault
    due = Set(Instance, init=...)
    renewed = Map(Peer, Set(Instance), init=set())
    disturbed = Bool(init=False)

    isolated = Var(Peer | None, init=None)
    faults_left = Int(0, faults, init=faults)

    properties = [
        timestamp_identifies_status,
        timestamps_never_decrease,
        evictions_are_limited,
        no_eviction_without_fault,
        one_period_repairs,
        statuses_converge,
        dead_are_evicted,
    ]

    # Self-preservation cannot distinguish many deaths from a partition, so it keeps the dead listed.
    most_are_dead = violates(dead_are_evicted, found_at={"deaths": 2, "changes": 0, "faults": 0})
    # Without timestamps in heartbeats, no peer notices that the only copy of a status change was lost.
    change_is_lost = violates(statuses_converge, found_at={"stamped": False, "deaths": 0, "faults": 2})

    @init()
    def all_registered(self):
        """Every instance is alive and registered at every peer."""
        self.alive = set(self.Instance)
        self.due = set(self.Instance)
        for p in self.Peer:
            for i in self.Instance:
                self.registry[p][i] = self.info[i]

    # -- Instances

    @action(i=Instance, p=Peer)
    def change_status(self, i, p):
        """An instance changes its status and registers again (InstanceInfoReplicator)."""
        require(i in self.alive and p != self.isolated and len(self.network) < self.in_flight)
        require(sum(self.info[j].dirty for j in self.Instance) < self.changes)
        status = Status.DOWN if self.info[i].status == Status.UP else Status.UP
        self.info[i] = self.Info(status=status, dirty=self.info[i].dirty + 1)
        self.register(p, i, self.info[i])

    @action(i=Instance, p=Peer, fair="weak")
    def heartbeat(self, i, p):
        """An instance sends a heartbeat. The answer is 404 if the peer's entry is missing or older (renewLease)."""
        require(i in self.due and len(self.network) < self.in_flight)
        self.due.discard(i)
        if p == self.isolated:
            return
        entry = self.registry[p][i]
        if entry is not None:
            self.renewed[p].add(i)
            for q in self.others(p):
                self.network.send(self.Heartbeat(src=p, dst=q, instance=i, info=entry))
        if entry is None or (self.stamped and entry.dirty < self.info[i].dirty):
            self.register_again(i, p)

    def register_again(self, i, p):
        """Register instance i after peer p answered its heartbeat with 404 (DiscoveryClient.renew)."""
        self.register(p, i, self.info[i])

    # -- Peers

    def register(self, p, i, info):
        """Store an instance's own registration, and replicate it. Replicated requests are not forwarded."""
        self.store(p, i, info)
        for q in self.others(p):
            self.network.send(self.Register(src=p, dst=q, instance=i, info=info))

    def store(self, p, i, info):
        """Start a new lease for instance i at peer p."""
        entry = self.registry[p][i]
        self.registry[p][i] = info if entry is None else self.resolve(entry, info)
        self.renewed[p].add(i)

    def resolve(self, entry, info):
        """Return the stored entry if its dirty timestamp is greater, and otherwise the received one."""
        return entry if entry.dirty > info.dirty else info

    @receive(Register, fair="weak")
    def handle_register(self, m):
        """A peer stores a replicated registration."""
        require(self.can_arrive(m))
        self.store(m.dst, m.instance, m.info)

    @receive(Heartbeat, fair="weak")
    def handle_heartbeat(self, m):
        """A peer renews the lease. It answers 404 if its entry is missing or older, and 409 if it is newer."""
        require(self.can_arrive(m))
        entry = self.registry[m.dst][m.instance]
        if entry is not None:
            self.renewed[m.dst].add(m.instance)
        if entry is None or entry.dirty < m.info.dirty:
            self.network.send(self.NotFound(src=m.dst, dst=m.src, instance=m.instance, info=m.info))
        elif entry.dirty > m.info.dirty:
            self.network.send(self.Conflict(src=m.dst, dst=m.src, instance=m.instance, info=self.conflict_body(entry)))

    def conflict_body(self, entry):
        """Return the body of a 409 response (PeerReplicationResource)."""
        return entry

    @receive(NotFound, fair="weak")
    def handle_not_found(self, m):
        """A peer registers the instance at the peer that answered 404 (PeerEurekaNode.heartbeat)."""
        require(self.can_arrive(m))
        self.network.send(self.Register(src=m.dst, dst=m.src, instance=m.instance, info=m.info))

    @receive(Conflict, fair="weak")
    def handle_conflict(self, m):
        """A peer adopts the newer entry from a 409 response (syncInstancesIfTimestampDiffers)."""
        require(self.can_arrive(m))
        if m.info is not None:
            self.store(m.dst, m.instance, m.info)

    @action(fair="weak")
    def end_period(self):
        """The lease period ends. Each peer evicts the leases that were not renewed, unless it is self-preserving."""
        require(self.period_is_over())
        for p in self.Peer:
            if not self.is_self_preserving(p):
                self.evict(p, self.listed(p) - self.renewed[p])
            self.renewed[p] = set()
        self.due = set(self.alive)
        self.disturbed = self.isolated is not None

    def period_is_over(self):
        """Return whether all heartbeats of this period have been sent, and all messages have arrived or are lost."""
        return len(self.due) == 0 and len(self.network) == 0

    def is_self_preserving(self, p):
        """Return whether peer p has too few renewals to trust its timeouts (isLeaseExpirationEnabled)."""
        return 100 * len(self.renewed[p]) <= self.percent * self.expected_renewals(p)

    def expected_renewals(self, p):
        """Return the number of leases at peer p (expectedNumberOfClientsSendingRenews)."""
        return len(self.listed(p))

    def evict(self, p, expired):
        """Remove expired leases from peer p. Evictions are not replicated."""
        for i in self.Instance:
            if i in expired:
                self.registry[p][i] = None

    def listed(self, p):
        """Return the instances in peer p's registry."""
        return {i for i in self.Instance if self.registry[p][i] is not None}

    def others(self, p):
        """Return the peers to which peer p replicates."""
        return [q for q in self.Peer if q != p]

    # -- Failures

    @action(i=Instance)
    def die(self, i):
        """An instance dies without cancelling its lease."""
        require(i in self.alive and self.instances - len(self.alive) < self.deaths)
        self.alive.discard(i)
        self.due.discard(i)

    @action(p=Peer)
    def restart(self, p):
        """A peer restarts with an empty registry."""
        self.count_fault()
        self.renewed[p] = set()
        for i in self.Instance:
            self.registry[p][i] = None

    @receive(Register | Heartbeat | NotFound | Conflict)
    def lost_in_transit(self, m):
        """A message is lost. A partition loses any number of them."""
        if self.can_arrive(m):
            self.count_fault()

    @action(p=Peer)
    def isolate(self, p):
        """A partition cuts a peer off from the instances and the other peers."""
        require(self.isolated is None)
        self.count_fault()
        self.isolated = p

    @action(fair="weak")
    def heal(self):
        """The partition heals."""
        require(self.isolated is not None)
        self.isolated = None

    def can_arrive(self, m):
        """Return whether no partition separates the sender from the receiver."""
        return self.isolated != m.src and self.isolated != m.dst

    def count_fault(self):
        """Use up one of the faults."""
        require(self.faults_left > 0)
        self.faults_left -= 1
        self.disturbed = True


class Rules(EurekaPeers):
    """Eureka replication with a property for the renewals that self-preservation counts."""

    properties = [*EurekaPeers.properties, renewals_last_one_period]


ONE_INSTANCE = {"instances": 1, "deaths": 0}


class OverwritesNewerStatus(EurekaPeers):
    """A late registration overwrites the status, but keeps the newer dirty timestamp (Netflix/eureka, issue 802).

    The timestamps then match everywhere, so no heartbeat repairs the status.
    """

    expected = violates(
        timestamp_identifies_status,
        found_at={**ONE_INSTANCE, "changes": 2, "faults": 0},
        hidden_at={**ONE_INSTANCE, "faults": 0},
    )

    def resolve(self, entry, info):
        """Combine the received status with the greater timestamp."""
        return self.Info(status=info.status, dirty=max(entry.dirty, info.dirty))


class TornRegistration(EurekaPeers):
    """After a 404, an instance reads its status and its dirty timestamp in two steps (Netflix/eureka, issue 1174).

    If the status changes in between, the instance registers the old status with the new timestamp.
    """

    status_read = Map(EurekaPeers.Instance, Status | None, init=None)

    expected = violates(timestamp_identifies_status, found_at=ONE_INSTANCE, hidden_at={**ONE_INSTANCE, "changes": 0})

    def register_again(self, i, p):
        """Read only the status."""
        self.status_read[i] = self.info[i].status

    @action(i=EurekaPeers.Instance, p=EurekaPeers.Peer, fair="weak")
    def finish_registration(self, i, p):
        """The instance reads its timestamp, and sends the registration."""
        status = self.status_read[i]
        require(status is not None and p != self.isolated and len(self.network) < self.in_flight)
        self.status_read[i] = None
        self.register(p, i, self.Info(status=status, dirty=self.info[i].dirty))

    def period_is_over(self):
        """Also wait for unfinished registrations."""
        return super().period_is_over() and all(self.status_read[i] is None for i in self.Instance)


class ConflictWithoutEntry(EurekaPeers):
    """A 409 response lacks the newer entry, so the stale peer cannot adopt it (Netflix/eureka, issue 933).

    An instance that sends its timestamp in heartbeats hides the bug, because it gets a 404 from the stale peer.
    """

    expected = violates(statuses_converge, found_at={**ONE_INSTANCE, "stamped": False}, hidden_at=ONE_INSTANCE)

    def conflict_body(self, entry):
        """Omit the body."""
        return None  # noqa: RET501 - the caller uses the value


class EvictionKeepsThreshold(EurekaPeers):
    """A peer still expects renewals for the leases that it has evicted (Netflix/eureka, issue 1266).

    An instance that is evicted and registers again counts twice. Self-preservation then starts after a single death.
    """

    # The count saturates, which keeps the model finite.
    evicted = Map(EurekaPeers.Peer, Int(0, EurekaPeers.instances), init=0)

    expected = violates(
        dead_are_evicted, found_at={"peers": 1, "changes": 0}, hidden_at={"peers": 1, "changes": 0, "faults": 0}
    )

    def evict(self, p, expired):
        """Also count the evicted leases."""
        super().evict(p, expired)
        self.evicted[p] = min(self.evicted[p] + len(expired), self.instances)

    def expected_renewals(self, p):
        """Include the evicted leases."""
        return super().expected_renewals(p) + self.evicted[p]


class IgnoresNotFound(EurekaPeers):
    """An instance only logs a 404, so a peer that lost its lease never lists it (line/armeria, pull request 3238)."""

    expected = violates(
        one_period_repairs, found_at={**ONE_INSTANCE, "changes": 0}, hidden_at={**ONE_INSTANCE, "faults": 0}
    )

    def register_again(self, i, p):
        """Do not register."""


class AlwaysEvicts(EurekaPeers):
    """Self-preservation is removed, so a partition empties a peer's registry. This is not a reported bug."""

    expected = violates(
        evictions_are_limited, found_at={"changes": 0, "deaths": 0}, hidden_at={"deaths": 0, "faults": 0}
    )

    def is_self_preserving(self, p):
        """Always trust the timeouts."""
        return False
