"""The naming service of Nacos 2 (alibaba/nacos: `DistroClientDataProcessor`, `ConnectionBasedClientManager` and
`ConnectionBasedClient`): Distro for ephemeral instances, and a replicated log for persistent ones.
"""

from __future__ import annotations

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
    Seq,
    Set,
    Var,
    action,
    init,
    receive,
    require,
    violates,
)
from quorate_invariants.distro import (
    ephemeral_converges,
    log_is_on_a_majority,
    no_expiry_without_fault,
    one_responsible_server,
    persistent_converges,
    persistent_follows_log,
    persistent_stays_writable,
    responsible_server_is_current,
    revision_identifies_data,
)


class NacosDistro(Model):
    """The server that holds a client's connection is responsible for its ephemeral instance, and syncs it to the rest.

    The responsible server also verifies the revision of each copy, and a copy that is not verified expires. After a
    failure, the client may connect to any server and register again. Distro treats each connection separately, so the
    model has one client with one service. A verification is one step, and waits for the syncs that precede it.

    A persistent write reaches a majority in one step, in place of Raft. HTTP clients, which are assigned to servers by
    hash, are omitted, as are health checks and subscribers. Unlike Nacos 2.5.2, a server that loads a snapshot skips
    its own clients (see `SnapshotOverwritesOwnClient`).
    """

    idea = "Service registries"

    servers = Param(3, minimum=1, maximum=5, doc="Nacos servers")
    addresses = Param(1, minimum=1, maximum=4, doc="addresses that an instance may have")
    attempts = Param(2, minimum=1, maximum=36, doc="consecutive failed verifications that expire a copy; Nacos: 36")
    writes = Bound(1, minimum=0, doc="maximum number of ephemeral registrations and deregistrations")
    max_log = Bound(1, minimum=0, doc="maximum number of persistent registrations and deregistrations")
    faults = Bound(1, minimum=0, doc="maximum number of lost messages, disconnects, restarts and partitions together")

    majority = servers // 2 + 1

    Server = Node(servers)
    Address = Node(addresses, data=True)
    Connection = Int(0, faults)
    Data = Record(address=Address | None, revision=Int(0, writes + 1))
    Entry = Record(address=Address, registered=Bool())

    # A sync without data deletes the connection.
    Sync = Message(src=Server, dst=Server, connection=Connection, data=Data | None)
    network = Network(Sync, duplicates=False, capacity=(writes + 2 * faults + 1) * (servers - 1) + 1)

    # The client: the instance that it wants registered, its latest connection, and its server while it is connected
    wanted = Var(Address | None, init=...)
    connection = Var(Connection, init=0)
    server = Var(Server | None, init=...)

    # Distro: each server's data, the connections that it is responsible for, and the age of its copies in verifications
    ephemeral = Map(Server, Map(Connection, Data | None), init=None)
    native = Map(Server, Set(Connection), init=set())
    age = Map(Server, Map(Connection, Int(0, attempts)), init=0)
    loading = Set(Server, init=set())

    # The acknowledged persistent writes, and on each server's disk the number applied and the resulting instances
    log = Seq(Entry, max_log + 1, init=())
    applied = Map(Server, Int(0, max_log), init=0)
    persistent = Map(Server, Set(Address), init=set())

    isolated = Var(Server | None, init=None)
    writes_left = Int(0, writes, init=writes)
    faults_left = Int(0, faults, init=faults)

    properties = [
        responsible_server_is_current,
        one_responsible_server,
        revision_identifies_data,
        no_expiry_without_fault,
        ephemeral_converges,
        persistent_follows_log,
        log_is_on_a_majority,
        persistent_stays_writable,
        persistent_converges,
    ]
    diagram_variables = {responsible_server_is_current: ["ephemeral", "wanted"]}

    # Persistent instances give up availability: two separated servers have no majority.
    no_majority = violates(persistent_stays_writable, found_at={"servers": 2, "writes": 0})
    # Syncs can overtake each other, and they do not renew a copy. Frequent writes can therefore make it expire.
    frequent_writes = violates(no_expiry_without_fault, found_at={"servers": 2, "writes": 3, "max_log": 0, "faults": 0})

    @init(s=Server, address=Address)
    def registered(self, s, address):
        """The client is connected to a server, and every server has its ephemeral instance."""
        self.wanted = address
        self.accept(s)
        for t in self.Server:
            self.ephemeral[t][0] = self.Data(address=address, revision=0)

    # -- The client

    @action(s=Server, address=Address | None)
    def publish(self, s, address):
        """The client registers its ephemeral instance with a new address, or deregisters it."""
        require(s == self.server and address != self.wanted and self.writes_left > 0)
        self.writes_left -= 1
        self.wanted = address
        self.update(s, self.connection, address)

    @action(s=Server)
    def reconnect(self, s):
        """The client opens a new connection and registers again. This step is not fair: the client may have died."""
        require(self.server is None)
        self.connection += 1
        self.accept(s)
        if self.wanted is not None:
            self.update(s, self.connection, self.redo_address())

    def redo_address(self):
        """Return the address that the client registers after it reconnects (RedoScheduledTask)."""
        return self.wanted

    # -- Distro

    def accept(self, s):
        """Make server s responsible for the client's latest connection."""
        self.server = s
        self.native[s].add(self.connection)
        self.ephemeral[s][self.connection] = self.Data(address=None, revision=0)

    def update(self, s, c, address):
        """Apply a write at the responsible server, which answers without waiting for the syncs."""
        self.ephemeral[s][c] = self.Data(address=address, revision=self.ephemeral[s][c].revision + 1)
        self.sync_to_all(s, c)

    def sync_to_all(self, s, c):
        """Send server s's data of connection c, or its deletion, to the other servers (syncToAllServer)."""
        for t in self.Server:
            if t != s:
                self.network.send(self.Sync(src=s, dst=t, connection=c, data=self.ephemeral[s][c]))

    @receive(Sync, fair="weak")
    def handle_sync(self, m):
        """A server replaces or deletes its copy, without comparing revisions (processData)."""
        require(self.can_reach(m.src, m.dst))
        if m.data is None:
            self.remove(m.dst, m.connection)
        else:
            self.store(m.dst, m.connection, m.data)

    def store(self, s, c, data):
        """Replace server s's copy of connection c (upgradeClient)."""
        self.ephemeral[s][c] = data

    def remove(self, s, c):
        """Remove connection c from server s (clientDisconnected)."""
        self.ephemeral[s][c] = None
        self.native[s].discard(c)
        self.age[s][c] = 0

    @action(s=Server, t=Server, c=Connection, fair="weak")
    def verify(self, s, t, c):
        """The responsible server sends its revision. A match renews the copy, and a mismatch triggers a sync."""
        require(c in self.native[s] and s not in self.loading and self.can_reach(s, t))
        require(not any(m.dst == t and m.connection == c for m in self.network.of(self.Sync)))
        copy = self.ephemeral[t][c]
        if copy is not None:
            self.age[t][c] = min(self.age[t][c] + 1, self.attempts)
        if copy is not None and self.matches(copy, self.ephemeral[s][c]):
            self.age[t][c] = 0
        else:
            self.network.send(self.Sync(src=s, dst=t, connection=c, data=self.ephemeral[s][c]))

    def matches(self, copy, original):
        """Return whether a copy passes verification (verifyClient)."""
        return copy.revision == original.revision

    @action(s=Server, c=Connection, fair="weak")
    def expire(self, s, c):
        """A server drops a copy whose verifications keep failing or have stopped (ExpiredClientCleaner)."""
        require(self.ephemeral[s][c] is not None and c not in self.native[s])
        is_orphan = not any(c in self.native[t] and self.can_reach(t, s) for t in self.Server)
        require(is_orphan or self.age[s][c] == self.attempts)
        self.remove(s, c)

    @action(s=Server, c=Connection, fair="weak")
    def close(self, s, c):
        """The responsible server notices that a connection is broken, and deletes it everywhere."""
        require(c in self.native[s] and (self.server is None or c != self.connection))
        self.remove(s, c)
        self.sync_to_all(s, c)

    @action(s=Server, t=Server, fair="weak")
    def load_snapshot(self, s, t):
        """A restarted server copies the ephemeral data of another server (processSnapshot)."""
        require(s in self.loading and self.can_reach(s, t))
        self.loading.discard(s)
        for c in self.Connection:
            if self.ephemeral[t][c] is not None and self.takes_from_snapshot(s, c):
                self.store(s, c, self.ephemeral[t][c])

    def takes_from_snapshot(self, s, c):
        """Skip the clients that have connected to server s since its restart."""
        return c not in self.native[s]

    # -- Persistent instances

    @action(leader=Server, quorum=Set(Server), address=Address)
    def commit(self, leader, quorum, address):
        """The most up-to-date server of a majority registers a persistent instance, or deregisters it."""
        require(len(self.log) < self.max_log and leader in quorum and len(quorum) >= self.majority)
        require(all(s == leader or self.can_reach(leader, s) for s in quorum))
        require(all(self.applied[s] <= self.applied[leader] for s in quorum))
        entry = self.Entry(address=address, registered=address not in self.persistent[leader])
        members = [s for s in self.Server if s in quorum]
        for s in members:
            if self.applied[s] < self.applied[leader]:
                self.install_snapshot(s, leader)
        for s in members:
            self.apply(s, entry)
        self.log.append(entry)

    def apply(self, s, entry):
        """Apply the next log entry at server s."""
        self.applied[s] += 1
        if entry.registered:
            self.persistent[s].add(entry.address)
        else:
            self.persistent[s].discard(entry.address)

    @action(s=Server, t=Server, fair="weak")
    def catch_up(self, s, t):
        """A server that has missed persistent writes gets a snapshot from a server that is ahead."""
        require(self.can_reach(s, t) and self.applied[s] < self.applied[t])
        self.install_snapshot(s, t)

    def install_snapshot(self, s, t):
        """Replace server s's persistent instances with those of server t."""
        self.applied[s] = self.applied[t]
        self.persistent[s] = set(self.persistent[t])

    # -- Failures

    @action
    def disconnect(self):
        """The client's connection breaks."""
        require(self.server is not None)
        self.count_fault()
        self.server = None

    @action(s=Server)
    def restart(self, s):
        """A server restarts without its connections and its ephemeral data."""
        self.count_fault()
        self.loading.add(s)
        for c in self.Connection:
            self.remove(s, c)
        if self.server == s:
            self.server = None

    @receive(Sync)
    def lost_in_transit(self, m):
        """A sync is lost. A partition loses any number of them."""
        if self.can_reach(m.src, m.dst):
            self.count_fault()

    @action(s=Server)
    def isolate(self, s):
        """A partition cuts a server off from the other servers, but not from the client."""
        require(self.isolated is None)
        self.count_fault()
        self.isolated = s

    @action(fair="weak")
    def heal(self):
        """The partition heals."""
        require(self.isolated is not None)
        self.isolated = None

    def can_reach(self, s, t):
        """Return whether s and t are different servers that no partition separates."""
        return s != t and self.isolated != s and self.isolated != t

    def count_fault(self):
        """Use up one of the faults."""
        require(self.faults_left > 0)
        self.faults_left -= 1


EPHEMERAL = {"servers": 2, "addresses": 2, "max_log": 0}


class VerifiesWithoutRevision(NacosDistro):
    """Verification checks only that a copy exists, so a stale copy is never repaired (alibaba/nacos, issue 9210)."""

    expected = violates(ephemeral_converges, found_at=EPHEMERAL, hidden_at={**EPHEMERAL, "faults": 0})

    def matches(self, copy, original):
        """Accept every copy."""
        return True


class KeepsOldRevision(NacosDistro):
    """A sync updates the address in an existing copy, but not its revision (alibaba/nacos, issue 10056).

    Every verification then fails, until the copy expires although the client is connected.
    """

    expected = violates(
        no_expiry_without_fault, found_at={**EPHEMERAL, "faults": 0}, hidden_at={**EPHEMERAL, "writes": 0}
    )

    def store(self, s, c, data):
        """Set the revision only in a new copy."""
        copy = self.ephemeral[s][c]
        self.ephemeral[s][c] = data if copy is None else self.Data(address=data.address, revision=copy.revision)


class SnapshotOverwritesOwnClient(NacosDistro):
    """A restarted server overwrites a client's registration with an older snapshot (alibaba/nacos, issue 15857).

    The server is responsible for this client, so verification spreads the old data instead of repairing it.
    """

    expected = violates(responsible_server_is_current, found_at=EPHEMERAL, hidden_at={**EPHEMERAL, "faults": 0})

    def takes_from_snapshot(self, s, c):
        """Take every connection."""
        return True


class RedoesOldAddress(NacosDistro):
    """After it reconnects, the client registers an address that it has since replaced (alibaba/nacos, issue 5831)."""

    first_address = Var(NacosDistro.Address | None, init=None)

    expected = violates(responsible_server_is_current, found_at=EPHEMERAL, hidden_at={**EPHEMERAL, "faults": 0})

    def publish(self, s, address):
        """The client keeps its first address in its cache."""
        if self.first_address is None:
            self.first_address = self.wanted
        super().publish(s, address)

    def redo_address(self):
        """Return the cached address."""
        return self.wanted if self.first_address is None else self.first_address


class AnnouncesExpiry(NacosDistro):
    """A server that is not responsible for a client deletes it everywhere when its own copy expires.

    This removes the rule that only the responsible server syncs. Issue 5169 of alibaba/nacos reports a similar
    deletion for HTTP clients.
    """

    expected = violates(responsible_server_is_current, found_at=EPHEMERAL, hidden_at={**EPHEMERAL, "faults": 0})

    def expire(self, s, c):
        """A server drops a copy, and syncs the deletion."""
        super().expire(s, c)
        self.sync_to_all(s, c)


class SnapshotKeepsDeregistered(NacosDistro):
    """A lagging server adds the persistent instances of a snapshot, but removes none (alibaba/nacos, issue 10406)."""

    expected = violates(
        persistent_follows_log, found_at={"writes": 0, "max_log": 2, "faults": 0}, hidden_at={"writes": 0}
    )

    def install_snapshot(self, s, t):
        """Merge the snapshot into server s's instances."""
        self.applied[s] = self.applied[t]
        self.persistent[s] |= self.persistent[t]
