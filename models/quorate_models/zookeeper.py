"""ZooKeeper, seen by one client (Hunt et al., "ZooKeeper: Wait-free Coordination for Internet-scale Systems", USENIX
ATC 2010, sections 2.3 and 4).
"""

from __future__ import annotations

from quorate import Bool, Int, Map, Model, Node, Option, Param, Set, Var, action, init, require, violates
from quorate_invariants.liveness_lemmas import committed_writes_survive_one_crash, one_crash_stops_one_server
from quorate_invariants.zookeeper import (
    answers_are_monotonic,
    applies_only_committed,
    can_read_last_write,
    crashed_servers_are_silent,
    followers_catch_up,
    fresh_after_sync,
    leader_comes,
    leader_has_every_write,
    never_back,
    on_a_majority,
    reads_are_fresh,
    server_is_not_behind_client,
    sync_covers_one_read,
    writes_any_time,
    writes_are_durable,
)


class ZooKeeper(Model):
    """Servers commit writes through a leader and a majority; a client reads from the one server it is connected to.

    That server may lag, so a read can be stale unless the client syncs first. Reads are always monotonic, even when the
    client's server crashes and the client connects to another.

    A history is represented by its length; `zab` shows that all servers apply writes in the same order. A crashed
    server stays down.
    """

    idea = "Service registries"

    servers = Param(3, minimum=1, maximum=5, doc="servers")
    writes = Param(2, minimum=1, maximum=4, doc="writes, by any clients")
    crashes = Param(1, minimum=0, maximum=5, doc="servers that may crash")
    syncs = Param(True, doc="whether the client syncs before each read")

    Server = Node(servers)
    History = Int(0, writes)

    up = Set(Server, init=...)
    crashes_left = Int(0, crashes, init=crashes)
    leader = Option(Server, init=None)
    applied = Map(Server, History, init=0)
    committed = Var(History, init=0)

    # The client: its server, the newest write it has seen, and the result of its last read (kept for one step)
    connected = Option(Server, init=None)
    seen = Var(History, init=0)
    answer = Option(History, init=None)
    synced = Bool(init=False)
    # The writes committed when the request began: at the sync, or otherwise at the read
    due = Var(History, init=0)

    properties = [never_back, on_a_majority, fresh_after_sync, leader_comes]
    lemmas = [one_crash_stops_one_server, committed_writes_survive_one_crash]

    # The surviving servers are not a majority
    most_are_down = violates(leader_comes, found_at={"crashes": 2, "syncs": False})

    @init()
    def all_up(self):
        """All servers are up."""
        self.up = set(self.Server)

    def majority(self, group):
        """Return whether the group contains more than half of all servers."""
        return 2 * len(group) > self.servers

    @action(fair="weak", s=Server)
    def elect(self, s):
        """A majority elects a server whose history is at least as long as any of theirs (section 4.2)."""
        require(self.leader is None and s in self.up and self.majority(self.up))
        require(all(self.applied[other] <= self.applied[s] for other in self.up))
        self.leader = s
        self.answer = None

    @action(quorum=Set(Server))
    def write(self, quorum):
        """The leader commits a write on a majority; the other servers receive it later (section 4.2)."""
        require(self.committed < self.writes)
        require(self.leader is not None and self.leader in quorum and quorum <= self.up and self.majority(quorum))
        require(all(self.applied[s] == self.committed for s in quorum))
        self.committed += 1
        for s in quorum:
            self.applied[s] = self.committed
        self.answer = None

    @action(fair="weak", fair_per=("s",), s=Server)
    def follow(self, s):
        """A lagging server applies the next write."""
        require(self.leader is not None and s in self.up and self.applied[s] < self.committed)
        self.applied[s] += 1
        self.answer = None

    @action(s=Server)
    def crash(self, s):
        """A server crashes, and the client loses its connection if it was connected to that server."""
        require(s in self.up and self.crashes_left > 0)
        self.crashes_left -= 1
        self.up.discard(s)
        if self.leader == s:
            self.leader = None
        if self.connected == s:
            self.connected = None
        self.answer = None

    @action(s=Server)
    def connect(self, s):
        """The client connects to a server (section 4.4)."""
        require(self.connected is None and s in self.up and self.accepts(s))
        self.connected = s
        self.synced = False
        self.answer = None

    def accepts(self, s):
        """Return whether server s has every write that the client has seen, and so accepts it (section 4.4)."""
        return self.applied[s] >= self.seen

    @action()
    def sync(self):
        """The client's server catches up with the leader (section 4.4)."""
        require(self.syncs and not self.synced and self.connected is not None and self.leader is not None)
        self.applied[self.connected] = self.committed
        self.synced = True
        self.due = self.committed
        self.answer = None

    @action()
    def read(self):
        """The client's server answers from its own copy (section 4.4)."""
        require(self.connected is not None and (self.synced or not self.syncs))
        if not self.syncs:
            self.due = self.committed
        self.answer = self.applied[self.connected]
        self.seen = self.applied[self.connected]
        self.synced = False


class Rules(ZooKeeper):
    """ZooKeeper checked against the rules for its servers, and against a separate record of the client's reads.

    `never_back` and `fresh_after_sync` rely on `seen` and `due`, so they miss a client that fails to update those.
    """

    last_answer = Var(ZooKeeper.History, init=0)
    # The writes committed at the last sync, until a read follows it
    committed_at_sync = Option(ZooKeeper.History, init=None)
    missed_write = Bool(init=False)

    properties = [
        *ZooKeeper.properties,
        leader_has_every_write,
        applies_only_committed,
        writes_are_durable,
        crashed_servers_are_silent,
        answers_are_monotonic,
        sync_covers_one_read,
        followers_catch_up,
        can_read_last_write,
    ]
    lemmas = [server_is_not_behind_client]

    def sync(self):
        """The client's server catches up with the leader."""
        super().sync()
        self.committed_at_sync = self.committed

    def read(self):
        """The client's server answers from its own copy."""
        super().read()
        due = self.committed if self.committed_at_sync is None else self.committed_at_sync
        self.last_answer = self.answer
        self.missed_write = self.syncs and self.last_answer < due  # pyright: ignore[reportOptionalOperand]
        self.committed_at_sync = None


class TrustsReads(ZooKeeper):
    """A client assumes that reads return the latest value, but its server may not have the last write yet."""

    properties = [*ZooKeeper.properties, reads_are_fresh]
    expected = violates(
        reads_are_fresh, found_at={"servers": 3, "syncs": False}, hidden_at={"servers": 3, "syncs": True}
    )


class ReconnectsAnywhere(ZooKeeper):
    """A server accepts a client that has seen newer writes than the server has, so reads go back in time."""

    expected = violates(never_back, found_at={"servers": 3, "syncs": False}, hidden_at={"crashes": 0, "syncs": False})

    def accepts(self, s):
        """Accept every client (violates section 4.4)."""
        return True


class CountsOnWrites(ZooKeeper):
    """A service assumes that it can always write, but writes block between a leader's crash and the next election."""

    properties = [*ZooKeeper.properties, writes_any_time]
    expected = violates(
        writes_any_time, found_at={"servers": 3, "crashes": 1, "syncs": False}, hidden_at={"crashes": 0, "syncs": False}
    )
