"""Scuttlebutt reconciliation (van Renesse, Dumitriu, Gough & Thomas, "Efficient Reconciliation and Flow Control for
Anti-Entropy Protocols", LADIS 2008), with the three messages and the generation numbers of Cassandra's gossip.
"""

from __future__ import annotations

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Var,
    action,
    init,
    receive,
    require,
    strong,
    violates,
    weak,
)
from quorate_invariants.scuttlebutt import (
    acks_are_faithful,
    all_catch_up,
    entries_are_claimed,
    entries_were_written,
    no_gap,
    owner_is_newest,
    replicas_converge,
    second_acks_are_faithful,
    versions_are_unique,
)


class Scuttlebutt(Model):
    """Nodes exchange digests, and answer them with deltas, over a network that delays, loses and duplicates messages.

    The protocol reconciles each node's key-value state separately, so the model follows the state of one owner, which
    every node replicates and relays. An entry is represented by its version. A delta is cut to the smallest size limit,
    one entry. A restart erases a node's memory, and the owner then starts a new generation.

    Any number of messages may be lost. Strong fairness states that a message that is sent again and again is eventually
    received, and that every node keeps calling every other node.
    """

    idea = "Gossip"

    nodes = Param(2, minimum=1, maximum=8, doc="nodes, one of which owns the state")
    keys = Param(2, minimum=1, maximum=8, doc="keys in the owner's state")
    max_version = Bound(2, minimum=1, doc="maximum number of writes in one generation")
    restarts = Bound(1, minimum=0, doc="maximum number of restarts of all nodes together")
    in_flight = Bound(2, minimum=1, doc="maximum number of messages in the network")

    N = Node(nodes)
    Key = Node(keys, prefix="k")
    Version = Int(0, max_version)
    Generation = Int(0, restarts)

    Digest = Record(generation=Generation, version=Version)
    Entry = Record(key=Key, version=Version)
    # The oldest entry above the version `after`. A generation without writes has none.
    Delta = Record(generation=Generation, after=Version, entry=Entry | None)

    Syn = Message(src=N, dst=N, digest=Digest)
    Ack = Message(src=N, dst=N, delta=Delta | None, request=Digest | None)
    Ack2 = Message(src=N, dst=N, delta=Delta)
    network = Network(Syn | Ack | Ack2, duplicates=False, loss=True, capacity=in_flight)

    owner = Var(N, init=...)
    # Generations are start times. The clock advances with each restart.
    clock = Var(Generation, init=0)
    # Each node's replica of the owner's state. entries[i][k] is the version of key k, or 0 if node i lacks the key.
    generation = Map(N, Generation, init=0)
    version = Map(N, Version, init=0)
    entries = Map(N, Map(Key, Version), init=0)

    properties = [no_gap, replicas_converge, all_catch_up]
    lemmas = [
        owner_is_newest,
        entries_are_claimed,
        entries_were_written,
        versions_are_unique,
        acks_are_faithful,
        second_acks_are_faithful,
    ]
    fairness = [
        strong("send_syn", per=("i", "j")),
        strong("handle_syn", per="m"),
        strong("handle_ack", per="m"),
        strong("handle_ack2", per="m"),
    ]

    @init(i=N)
    def choose_owner(self, i):
        """Any node may be the owner."""
        self.owner = i

    @action(i=N, k=Key)
    def write(self, i, k):
        """The owner writes a key, with a version above all earlier ones."""
        require(i == self.owner and self.version[i] < self.max_version)
        self.version[i] += 1
        self.entries[i][k] = self.version[i]

    @action(i=N)
    def restart(self, i):
        """Node i restarts with an empty state. The owner's versions start again, in a higher generation."""
        require(self.clock < self.restarts)
        self.clock += 1
        self.reset(i, self.clock if i == self.owner else 0)

    @action(i=N, j=N)
    def send_syn(self, i, j):
        """Node i starts a round by sending its digest to node j."""
        require(i != j)
        self.require_room()
        self.network.send(self.Syn(src=i, dst=j, digest=self.digest(i)))

    @receive(Syn, k=Key)
    def handle_syn(self, m, k):
        """The callee replies with a delta if it is ahead, and with a request if it is behind."""
        mine = self.digest(m.dst)
        if self.is_newer(mine, m.digest):
            delta = self.delta(m.dst, m.digest, k)
            require(self.is_stored(m.dst, delta.entry))
            self.network.send(self.Ack(src=m.dst, dst=m.src, delta=delta, request=None))
        elif self.is_newer(m.digest, mine):
            self.network.send(self.Ack(src=m.dst, dst=m.src, delta=None, request=mine))

    @receive(Ack, k=Key)
    def handle_ack(self, m, k):
        """The caller applies the delta, and answers the request."""
        if m.delta is not None:
            self.apply(m.dst, m.delta)
        elif m.request is not None and self.is_newer(self.digest(m.dst), m.request):
            delta = self.delta(m.dst, m.request, k)
            require(self.is_stored(m.dst, delta.entry))
            self.network.send(self.Ack2(src=m.dst, dst=m.src, delta=delta))

    @receive(Ack2)
    def handle_ack2(self, m):
        """The callee applies the delta that it requested."""
        self.apply(m.dst, m.delta)

    @receive(Syn | Ack | Ack2)
    def duplicate(self, m):
        """The network replaces a message with two copies."""
        self.network.send(m)
        self.require_room()
        self.network.send(m)

    def require_room(self):
        """Wait until the network can take another message. A reply needs no room, because it replaces a message."""
        require(len(self.network) < self.in_flight)

    def digest(self, i):
        """Return the generation and the highest version that node i holds."""
        return self.Digest(generation=self.generation[i], version=self.version[i])

    def is_newer(self, digest, other):
        """Compare two digests by generation, then by version."""
        if digest.generation != other.generation:
            return digest.generation > other.generation
        return digest.version > other.version

    def delta(self, i, digest, k):
        """Return node i's delta for an older digest. It is cut after the oldest missing entry, taken to have key k."""
        after = digest.version if digest.generation == self.generation[i] else 0
        oldest = min((self.entries[i][key] for key in self.Key if self.entries[i][key] > after), default=0)
        entry = None if oldest == 0 else self.Entry(key=k, version=oldest)
        return self.Delta(generation=self.generation[i], after=after, entry=entry)

    def is_stored(self, i, entry):
        """Return whether node i has this entry, if there is one. This selects the key of a delta."""
        return entry is None or self.entries[i][entry.key] == entry.version

    def apply(self, i, delta):
        """Apply a delta to node i's replica, unless it is obsolete."""
        if not self.accepts(i, delta):
            return
        if delta.generation > self.generation[i]:
            self.enter_generation(i, delta.generation)
        if delta.entry is not None and delta.entry.version > self.version[i]:
            self.entries[i][delta.entry.key] = delta.entry.version
            self.version[i] = delta.entry.version

    def accepts(self, i, delta):
        """Return whether a delta continues node i's replica without a gap, or starts a later generation."""
        if delta.generation == self.generation[i]:
            return delta.after <= self.version[i]
        return delta.generation > self.generation[i] and delta.after == 0

    def enter_generation(self, i, generation):
        """Discard what node i holds of the owner's earlier generation."""
        self.reset(i, generation)

    def reset(self, i, generation):
        """Give node i an empty state of this generation."""
        self.generation[i] = generation
        self.version[i] = 0
        for k in self.Key:
            self.entries[i][k] = 0


class EventualDelivery(Scuttlebutt):
    """Scuttlebutt over a network without a capacity that loses finitely many messages, for the proof of convergence.

    A message stays deliverable, any number of times, until it is lost. Weak fairness states that it is delivered if
    that would change something. The network then stops changing, which the proof rule needs.
    """

    losses = Bound(1, minimum=0, doc="maximum number of lost messages")

    network = Network(Scuttlebutt.Syn | Scuttlebutt.Ack | Scuttlebutt.Ack2, loss=False)  # only `lose` drops any
    lost = Int(0, losses, init=0)

    fairness = [
        weak("send_syn", per=("i", "j")),
        weak("handle_syn", per="m"),
        weak("handle_ack", per="m"),
        weak("handle_ack2", per="m"),
    ]

    @receive(Scuttlebutt.Syn | Scuttlebutt.Ack | Scuttlebutt.Ack2)
    def lose(self, m):
        """The network loses all copies of a message."""
        require(self.lost < self.losses)
        self.lost += 1
        self.network.discard(m)

    def require_room(self):
        """The network is never full."""


class AppliesObsoleteDelta(Scuttlebutt):
    """A node applies a delta without checking the version that it starts from (quickwit-oss/chitchat, issue 129).

    If the node's replica was reset after it sent its digest, the delta leaves a gap that no later digest reveals.
    """

    expected = violates(no_gap, found_at={"in_flight": 1}, hidden_at={"in_flight": 1, "restarts": 0})

    def accepts(self, i, delta):
        """Accept every delta that is not of an earlier generation."""
        return delta.generation >= self.generation[i]


class KeepsOldEntries(Scuttlebutt):
    """A node keeps the entries of the owner's earlier generation (scylladb/scylladb, issue 3798)."""

    expected = violates(no_gap, found_at={"in_flight": 1}, hidden_at={"in_flight": 1, "restarts": 0})

    def enter_generation(self, i, generation):
        """Adopt the generation without discarding any entry."""
        self.generation[i] = generation
        self.version[i] = 0


class RejectsDistantGeneration(Scuttlebutt):
    """A node treats a generation that is far ahead of the one that it knows as corrupt (CASSANDRA-10969).

    In Cassandra the limit was one year, so peers ignored a node that restarted after running for longer.
    """

    expected = violates(
        replicas_converge,
        found_at={"keys": 1, "max_version": 1, "restarts": 2, "in_flight": 1},
        hidden_at={"keys": 1, "max_version": 1, "in_flight": 1},
    )

    def accepts(self, i, delta):
        """Also reject a generation that is more than one ahead."""
        return delta.generation <= self.generation[i] + 1 and super().accepts(i, delta)


class PublishesOutOfOrder(Scuttlebutt):
    """The owner assigns a version and publishes the entry in two steps, so writes can overtake (CASSANDRA-6125).

    A peer that has received the later entry never asks for the earlier one.
    """

    # The last version assigned in this generation, and the version of each key's unpublished write
    assigned = Var(Scuttlebutt.Version, init=0)
    unpublished = Map(Scuttlebutt.Key, Scuttlebutt.Version, init=0)

    expected = violates(
        no_gap, found_at={"restarts": 0, "in_flight": 1}, hidden_at={"keys": 1, "restarts": 0, "in_flight": 1}
    )

    def write(self, i, k):
        """The owner assigns the next version to a write."""
        require(i == self.owner and self.assigned < self.max_version and self.unpublished[k] == 0)
        self.assigned += 1
        self.unpublished[k] = self.assigned

    @action(i=Scuttlebutt.N, k=Scuttlebutt.Key, fair="weak", fair_per=("k",))
    def publish(self, i, k):
        """The owner adds a write to the state that it gossips."""
        require(i == self.owner and self.unpublished[k] > 0)
        self.entries[i][k] = self.unpublished[k]
        self.version[i] = max(self.version[i], self.unpublished[k])
        self.unpublished[k] = 0

    def restart(self, i):
        """The owner also loses its unpublished writes."""
        super().restart(i)
        if i == self.owner:
            self.assigned = 0
            for k in self.Key:
                self.unpublished[k] = 0
