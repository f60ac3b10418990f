"""Writes in Redis Cluster, and the failovers that lose them (Redis Cluster Specification, "Write safety")."""

from __future__ import annotations

from quorate import Int, Map, Node, Param, Set, action, require, violates
from quorate_invariants.redis_election_rules import election_rules, owner_was_elected
from quorate_invariants.redis_failover import (
    config_epoch_known,
    epochs_monotone,
    one_owner_in_the_end,
    one_owner_per_config_epoch,
    replica_promoted,
)
from quorate_invariants.redis_replication import (
    acknowledged_by_enough,
    acknowledged_write_kept,
    primary_keeps_writes,
    same_data_in_the_end,
    write_acknowledged,
    write_survives,
    writes_come_from_primary,
)
from quorate_models.redis_failover import RedisFailover


class RedisReplication(RedisFailover):
    """A client writes to the primary, which replicates to its replicas; a replica may be promoted in a failover.

    A write is acknowledged once `wait` replicas have it, as if the client sent WAIT after it. If all replicas must have
    it, no failover loses it, but no write is acknowledged while a replica is partitioned. Redis itself does not wait
    (`wait` = 0, the variant `Asynchronous`). Waiting for only some replicas is also unsafe, because voters make no
    effort to select the best replica ("Masters reply to replica vote request", rule 5).

    A node's data is a set of writes, and replication copies the set; full and partial resynchronization are not
    distinguished. The timeout after which a partitioned primary refuses writes is omitted.

    Two replicas that must both have two writes give 619,064 states.
    """

    idea = "Redis Cluster"

    replicas = Param(1, minimum=0, maximum=16, doc="replicas of the first primary")
    writes = Param(1, minimum=1, maximum=16, doc="writes that clients make")
    wait = Param(1, minimum=0, maximum=16, doc="replicas that must have a write before it counts as acknowledged")

    Write = Node(writes)

    data = Map(RedisFailover.N, Set(Write), init=set())
    issued = Set(Write, init=set())
    acknowledged = Set(Write, init=set())

    properties = [
        acknowledged_write_kept,
        write_acknowledged,
        write_survives,
        one_owner_per_config_epoch,
        replica_promoted,
        one_owner_in_the_end,
    ]

    # WAIT 1 covers one replica, and the other may be promoted
    more_replicas = violates(acknowledged_write_kept, found_at={"replicas": 2})

    def serves(self, i):
        """Return whether node i claims the slots and no node has a greater config epoch (last failover wins)."""
        return self.owner[i] == i and not any(self.config_epoch[j] > self.config_epoch[i] for j in self.N)

    @action(i=RedisFailover.N, w=Write)
    def write(self, i, w):
        """A client writes to a node that believes it owns the slots, even a partitioned one ("Write safety")."""
        require(self.owner[i] == i and w not in self.issued)
        self.issued.add(w)
        self.data[i].add(w)

    @action(fair="weak", fair_per=("i",), i=RedisFailover.N)
    def replicate(self, i):
        """A replica copies its primary's data ("Write safety": asynchronous replication)."""
        require(self.owner[i] != i and self.in_shard(i) and not self.cut_off[i])
        require(not self.cut_off[self.owner[i]] and self.owner[self.owner[i]] == self.owner[i])
        self.data[i] = set(self.data[self.owner[i]])

    @action(fair="weak", fair_per=("i", "w"), i=RedisFailover.N, w=Write)
    def acknowledge(self, i, w):
        """The primary acknowledges a write to the client once enough replicas have it (WAIT)."""
        require(self.owner[i] == i and w in self.data[i])
        having = sum(1 for j in self.N if j != i and self.owner[j] == i and w in self.data[j])
        require(having >= self.wait)
        self.acknowledged.add(w)


class Rules(RedisReplication):
    """Redis Cluster writes with properties for the rules of replication, WAIT and elections."""

    properties = [
        *RedisReplication.properties,
        acknowledged_by_enough,
        writes_come_from_primary,
        primary_keeps_writes,
        same_data_in_the_end,
        config_epoch_known,
        epochs_monotone,
        *election_rules,
        owner_was_elected,
    ]


class Asynchronous(RedisReplication):
    """A write is acknowledged as soon as the primary has it, which is the Redis default.

    The primary is partitioned before the write reaches a replica, and the replica is promoted without it. This is by
    design: "there is always a window of time when it is possible to lose writes".
    """

    wait = Param(0, minimum=0, maximum=16, doc="replicas that must have a write before it counts as acknowledged")

    expected = violates(
        acknowledged_write_kept,
        found_at={"primaries": 3, "replicas": 1, "wait": 0, "max_epoch": 1},
        hidden_at={"wait": 1},
    )


class RestartsEmpty(RedisReplication):
    """A primary without persistence restarts before its failure is detected and serves an empty data set.

    Its replicas then copy the empty data set, so waiting for them did not help (Redis documentation, "Replication",
    section "Safety of replication when master has persistence turned off").
    """

    restarts = Param(1, minimum=0, maximum=4, doc="maximum number of restarts of a primary with an empty data set")
    restarted = Int(0, restarts, init=0)

    expected = violates(acknowledged_write_kept, found_at={"restarts": 1, "max_epoch": 1}, hidden_at={"restarts": 0})

    @action(i=RedisFailover.N)
    def restart_empty(self, i):
        """A primary restarts and loses all its data."""
        require(self.owner[i] == i and self.restarted < self.restarts)
        self.restarted += 1
        self.data[i] = set()
