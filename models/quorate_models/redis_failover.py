"""Failover in Redis Cluster: electing a replica to take over a primary's slots, and propagating the result (Redis
Cluster Specification, "Configuration handling, propagation, and failovers").
"""

from __future__ import annotations

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    action,
    init,
    receive,
    require,
    violates,
)
from quorate_invariants.redis_election_rules import election_rules, owner_was_elected, second_failover
from quorate_invariants.redis_failover import (
    config_epoch_known,
    epochs_monotone,
    old_primary_demoted,
    one_owner_in_the_end,
    one_owner_per_config_epoch,
    one_winner_per_epoch,
    replica_promoted,
)


class RedisFailover(Model):
    """A primary is partitioned, the other primaries elect one of its replicas, and the old primary rejoins.

    The model covers the slots of one primary, initially n1. The next nodes are its replicas, and the remaining nodes
    are the primaries of other slots, which vote. No node of the shard votes, because its primary is partitioned and the
    others are candidates. A majority still counts all primaries, so with three, both others must vote.

    The failure detector (`redis-failure-detector`) is omitted: all nodes see a node as FAIL exactly while it is
    partitioned. A candidate may count its votes after the partition has healed. Requests and votes are messages that
    may be delayed, duplicated or lost. A heartbeat and its UPDATE response are one step, because their contents are
    ordered by epoch and a delayed one would be ignored. Voting rule 4, a timing rule, is omitted: it avoids a second
    election, and safety does not depend on it.

    The limits are model parameters, not search bounds: no election starts beyond `max_epoch`. With three replicas the
    model has 329,705 states.
    """

    idea = "Redis Cluster"

    primaries = Param(3, minimum=1, maximum=16, doc="primaries that serve slots; the first of them may fail")
    replicas = Param(2, minimum=0, maximum=16, doc="replicas of the first primary")
    failures = Param(1, minimum=0, maximum=8, doc="maximum number of times that a node of the shard is isolated")
    max_epoch = Param(2, minimum=1, maximum=8, doc="no election starts beyond this epoch")

    majority = primaries // 2 + 1
    nodes = primaries + replicas

    N = Node(nodes, symmetric=False)
    Epoch = Int(0, max_epoch)

    AuthRequest = Message(src=N, epoch=Epoch, primary=N, config_epoch=Epoch)  # FAILOVER_AUTH_REQUEST
    AuthAck = Message(src=N, dst=N, epoch=Epoch)  # FAILOVER_AUTH_ACK

    current_epoch = Map(N, Epoch, init=0, durable=True)
    last_vote_epoch = Map(N, Epoch, init=0, durable=True)
    # Each node's view of the slots' owner and of the owner's config epoch
    owner = Map(N, N, init=..., durable=True)
    config_epoch = Map(N, Epoch, init=0, durable=True)
    # The epoch of a replica's current election, or 0 if it has none
    auth_epoch = Map(N, Epoch, init=0)
    # State of the network, not of the node
    cut_off = Map(N, Bool(), init=False, durable=True)
    failed = Int(0, failures, init=0)
    network = Network(AuthRequest, AuthAck, loss=False)  # all messages ever sent, from which votes are counted

    properties = [
        one_winner_per_epoch,
        one_owner_per_config_epoch,
        config_epoch_known,
        epochs_monotone,
        replica_promoted,
        old_primary_demoted,
        one_owner_in_the_end,
    ]

    @init(first=N)
    def configured(self, first):
        """Every node knows the first node as the owner of the slots."""
        require(first.index == 0)
        self.owner = {i: first for i in self.N}  # noqa: C420 (an edit would invalidate stored searches)

    def in_shard(self, i):
        """Return whether node i is the first primary or one of its replicas; the other nodes are voting primaries."""
        return i.index <= self.replicas

    @action(i=N)
    def fail(self, i):
        """A node of the shard is partitioned from all others, which flag it as FAIL ("Failure detection")."""
        require(self.in_shard(i) and not self.cut_off[i] and self.failed < self.failures)
        self.failed += 1
        self.cut_off[i] = True

    @action(fair="weak", fair_per=("i",), i=N)
    def rejoin(self, i):
        """A node becomes reachable again, with its old configuration ("How nodes rejoin the cluster")."""
        require(self.cut_off[i])
        self.cut_off[i] = False

    @action(fair="weak", fair_per=("i",), i=N)
    def stand(self, i):
        """A replica whose primary is in FAIL state asks the primaries for votes ("Replica election and promotion")."""
        require(self.in_shard(i) and not self.cut_off[i] and self.cut_off[self.owner[i]])
        require(self.current_epoch[i] < self.last_election())
        self.current_epoch[i] += 1
        self.auth_epoch[i] = self.current_epoch[i]
        self.network.send(
            self.AuthRequest(
                src=i, epoch=self.current_epoch[i], primary=self.owner[i], config_epoch=self.config_epoch[i]
            )
        )

    def last_election(self):
        """Return the highest epoch in which an election may start."""
        return self.max_epoch

    @receive(AuthRequest, fair="weak", fair_per=("m", "v"), v=N)
    def on_auth_request(self, m, v):
        """A primary votes, or ignores the request ("Masters reply to replica vote request")."""
        require(not self.in_shard(v))
        self.observe_epoch(v, m.epoch)
        if self.may_vote(m, v):
            self.last_vote_epoch[v] = m.epoch
            self.network.send(self.AuthAck(src=v, dst=m.src, epoch=self.current_epoch[v]))

    def may_vote(self, m, v):
        """Return whether primary v grants the vote ("Masters reply to replica vote request", rules 1, 2, 3 and 7)."""
        return (
            m.epoch > self.last_vote_epoch[v]
            and m.epoch >= self.current_epoch[v]
            and self.cut_off[m.primary]
            and m.config_epoch >= self.config_epoch[v]
        )

    def won(self, i, epoch):
        """Return whether replica i requested votes in the epoch and a majority has sent them."""
        asked = any(m.src == i and m.epoch == epoch for m in self.network.of(self.AuthRequest))
        votes = sum(1 for v in self.N if self.AuthAck(src=v, dst=i, epoch=epoch) in self.network)
        return asked and votes >= self.majority

    @action(fair="weak", fair_per=("i",), i=N)
    def promote(self, i):
        """A replica with the votes of a majority claims the slots, with the epoch of its election as config epoch
        ("Replica election and promotion")."""
        require(not self.cut_off[i] and self.won(i, self.auth_epoch[i]))
        self.claim(i, self.auth_epoch[i])

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def heartbeat(self, i, j):
        """Node j learns from i's ping or pong, or replies with an UPDATE ("Hash slots configuration propagation")."""
        require(i != j and not self.cut_off[i] and not self.cut_off[j])
        self.observe_epoch(j, self.current_epoch[i])
        if self.owner[i] == i:
            self.learn(j, i, self.config_epoch[i])
        if self.in_shard(i) and self.config_epoch[i] < self.config_epoch[j]:
            self.observe_epoch(i, self.current_epoch[j])
            self.learn(i, self.owner[j], self.config_epoch[j])

    def observe_epoch(self, i, epoch):
        """Adopt a greater current epoch ("Cluster current epoch")."""
        self.current_epoch[i] = max(self.current_epoch[i], epoch)

    def learn(self, i, owner, config_epoch):
        """Adopt the owner if its config epoch is greater; a node of the shard becomes the owner's replica ("Hash slots
        configuration propagation", rule 2).
        """
        if config_epoch > self.config_epoch[i]:
            self.owner[i] = owner
            self.config_epoch[i] = config_epoch
            self.auth_epoch[i] = 0

    def claim(self, i, epoch):
        """Make replica i the primary that serves the slots."""
        self.owner[i] = i
        self.config_epoch[i] = epoch
        self.auth_epoch[i] = 0


class Rules(RedisFailover):
    """Redis Cluster failover with properties for the specification's rules on requests, votes and promotion.

    The failed primary does not vote, so a quorum that is too small can still elect only one replica per epoch. These
    properties detect such an error where it occurs.
    """

    properties = [*RedisFailover.properties, *election_rules, owner_was_elected, second_failover]


class ForgetfulVoter(RedisFailover):
    """A primary loses its last vote epoch on restart, so it can vote twice in one epoch.

    A vote must be persisted before it is sent. One restart is not enough: a majority counts all primaries, but the
    failed primary does not vote, so any two majorities share at least two voters.
    """

    restarts = Param(2, minimum=0, maximum=4, doc="maximum number of restarts of voting primaries")
    restarted = Int(0, restarts, init=0)

    expected = violates(one_winner_per_epoch, found_at={"restarts": 2, "max_epoch": 1}, hidden_at={"restarts": 1})

    @action(v=RedisFailover.N)
    def restart_voter(self, v):
        """A voting primary restarts and loses its last vote epoch ("Masters reply to replica vote request", rule 1)."""
        require(not self.in_shard(v) and self.restarted < self.restarts)
        self.restarted += 1
        self.last_vote_epoch[v] = 0


class AnswersOldRequests(RedisFailover):
    """A primary grants a request from an old epoch and labels the vote with its own current epoch.

    The candidate has since started an election in that epoch and counts the vote there, while the primary can still
    vote for another replica. The specification uses this example to motivate rule 3.
    """

    expected = violates(one_winner_per_epoch, found_at={"max_epoch": 2}, hidden_at={"max_epoch": 1})

    def may_vote(self, m, v):
        """Also grant requests from epochs older than the voter's (violates rule 3)."""
        return m.epoch > self.last_vote_epoch[v] and self.cut_off[m.primary] and m.config_epoch >= self.config_epoch[v]


class CountsOldVotes(RedisFailover):
    """A candidate counts delayed votes from its previous election toward the current one.

    Another replica may hold the actual majority for this epoch, and both claim the slots with the same config epoch.
    """

    expected = violates(one_owner_per_config_epoch, found_at={"max_epoch": 2}, hidden_at={"max_epoch": 1})

    def promote(self, i):
        """A replica claims the slots with votes from any epoch (violates "Replica election and promotion")."""
        require(not self.cut_off[i] and self.auth_epoch[i] > 0 and any(self.won(i, e) for e in self.Epoch))
        self.claim(i, self.auth_epoch[i])
