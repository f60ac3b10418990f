"""Zab, ZooKeeper's atomic broadcast (Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup
systems", DSN 2011). Step numbers are the paper's: f. for a follower, l. for the leader.
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Seq, Set, Var, action, require, violates
from quorate_invariants.zab import (
    all_have_every_transaction,
    committed_by_quorum,
    committed_grows,
    committed_in_last_epoch,
    committed_transaction_kept,
    earlier_epochs_committed_first,
    epoch_accepted_first,
    epochs_never_decrease,
    followers_match_leader,
    one_leader_per_epoch,
    zxids_are_unique,
)


class Zab(Model):
    """An elected leader synchronizes its followers with its history and then broadcasts transactions.

    Discovery is one step: as in ZooKeeper, the leader has the latest history in its quorum, so it need not fetch one.
    Each communication is one step. Any server may lose its connections at any time (`look`), and a crash also loses its
    pending work. A transaction is represented by the epoch in which it was proposed; its position in the history is the
    counter of its zxid.

    Five servers and two epochs give 2,146,875 states.
    """

    idea = "Zab"

    servers = Param(3, minimum=1, maximum=8, doc="servers; any majority of them is a quorum")
    max_epoch = Param(3, minimum=1, maximum=8, doc="no epoch begins beyond this one")
    transactions = Param(1, minimum=1, maximum=4, doc="transactions that a history may hold")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role."""

        LOOKING = "looking"
        FOLLOWING = "following"
        LEADING = "leading"

    Server = Node(servers)
    Epoch = Int(0, max_epoch)
    History = Seq(Epoch, transactions)

    role = Map(Server, Role, init=Role.LOOKING)
    leader = Map(Server, Server | None, init=None)
    established = Map(Server, Bool(), init=False)
    # The paper's f.p, f.a and h_f: the last epoch that a server accepted, the epoch whose history it has adopted, and
    # that history
    accepted_epoch = Map(Server, Epoch, init=0, durable=True)
    current_epoch = Map(Server, Epoch, init=0, durable=True)
    history = Map(Server, History, init=(), durable=True)
    # For the properties only: the longest committed history, and the epoch in which it was committed
    committed = Seq(Epoch, transactions, init=())
    committed_epoch = Var(Epoch, init=0)

    properties = [
        committed_transaction_kept,
        one_leader_per_epoch,
        committed_grows,
        committed_in_last_epoch,
        committed_by_quorum,
    ]

    def is_established(self, i):
        """Return whether server i is a leader whose history a quorum has adopted."""
        return self.role[i] == self.Role.LEADING and self.established[i]

    @action(i=Server)
    def look(self, i):
        """A server loses its leader or its quorum and returns to leader election (a timeout ends any phase)."""
        require(self.role[i] != self.Role.LOOKING and self.may_look(i))
        self.forget_role(i)

    def may_look(self, i) -> bool:
        """Return whether server i has no pending work to finish first."""
        return True

    def forget_role(self, i):
        """Reset server i's volatile state."""
        self.role[i] = self.Role.LOOKING
        self.leader[i] = None
        self.established[i] = False

    @action(i=Server, quorum=Set(Server))
    def discover(self, i, quorum):
        """A quorum elects the member with the latest history and joins a new epoch (phase 1, Discovery)."""
        require(i in quorum and len(quorum) >= self.majority)
        require(all(self.role[j] == self.Role.LOOKING and not self.better(j, i) for j in quorum))
        epoch = max(self.accepted_epoch[j] for j in quorum) + 1
        require(epoch <= self.max_epoch)
        for j in quorum:
            self.accepted_epoch[j] = epoch
            self.role[j] = self.Role.FOLLOWING
            self.leader[j] = i
        self.role[i] = self.Role.LEADING
        self.current_epoch[i] = epoch

    def better(self, j, i):
        """Return whether j's history is later than i's, by current epoch and then last zxid (phase 1, step l.1.2)."""
        if self.current_epoch[j] != self.current_epoch[i]:
            return self.current_epoch[j] > self.current_epoch[i]
        if self.last_epoch(j) != self.last_epoch(i):
            return self.last_epoch(j) > self.last_epoch(i)
        return len(self.history[j]) > len(self.history[i])

    def last_epoch(self, i):
        """Return the epoch of server i's last transaction, or 0 if it has none."""
        return self.history[i][-1] if len(self.history[i]) > 0 else 0

    @action(f=Server, i=Server)
    def join(self, f, i):
        """A late server joins a leader's epoch (phase 3, step l.3.3)."""
        require(self.role[f] == self.Role.LOOKING and self.role[i] == self.Role.LEADING)
        require(self.accepted_epoch[f] <= self.accepted_epoch[i])
        self.accepted_epoch[f] = self.accepted_epoch[i]
        self.role[f] = self.Role.FOLLOWING
        self.leader[f] = i

    def follows(self, f, i):
        """Return whether server f is connected to leader i and both are in the same epoch."""
        return (
            self.leader[f] == i
            and self.role[i] == self.Role.LEADING
            and self.accepted_epoch[f] == self.accepted_epoch[i]
        )

    @action(f=Server, i=Server)
    def synchronise(self, f, i):
        """A follower atomically adopts its leader's history and epoch (phase 2, step f.2.1)."""
        require(self.follows(f, i) and self.current_epoch[f] < self.accepted_epoch[f])
        self.take_over(f, i)

    def take_over(self, f, i):
        """Write the leader's history and epoch to the follower's disk atomically."""
        self.history[f] = list(self.history[i])
        self.current_epoch[f] = self.accepted_epoch[f]

    def is_synchronised(self, f, i):
        """Return whether server f is leader i, or follows i and has adopted its history."""
        return self.follows(f, i) and self.current_epoch[f] == self.accepted_epoch[f]

    @action(i=Server)
    def establish(self, i):
        """The leader commits its history once a quorum has adopted it, and broadcast begins (phase 2, step l.2.2)."""
        require(self.role[i] == self.Role.LEADING and not self.established[i])
        require(sum(1 for f in self.Server if self.is_synchronised(f, i)) >= self.majority)
        self.established[i] = True
        self.commit_history(i)

    @action(i=Server)
    def propose(self, i):
        """An established leader proposes a transaction and appends it to its own history (phase 3, step l.3.1)."""
        require(self.is_established(i) and len(self.history[i]) < self.transactions)
        self.history[i].append(self.accepted_epoch[i])

    @action(f=Server, i=Server)
    def accept(self, f, i):
        """A follower accepts the next transaction of its leader (phase 3, step f.3.1)."""
        require(self.is_synchronised(f, i) and self.is_established(i))
        require(len(self.history[f]) < len(self.history[i]))
        self.history[f].append(self.history[i][len(self.history[f])])

    @action(i=Server)
    def commit(self, i):
        """The leader commits its transactions once a quorum has accepted all of them (phase 3, step l.3.2)."""
        require(self.is_established(i) and len(self.history[i]) > len(self.committed))
        having = sum(1 for f in self.Server if self.is_synchronised(f, i) and self.history[f] == self.history[i])
        require(having >= self.majority)
        self.commit_history(i)

    def commit_history(self, i):
        """Record the leader's history as committed if it is longer than the recorded one."""
        if len(self.history[i]) > len(self.committed):
            self.committed = list(self.history[i])
            self.committed_epoch = self.accepted_epoch[i]


class Rules(Zab):
    """Zab checked against the rules of its three phases, which fail in fewer epochs than its guarantees do."""

    properties = [
        *Zab.properties,
        epochs_never_decrease,
        epoch_accepted_first,
        followers_match_leader,
        zxids_are_unique,
        earlier_epochs_committed_first,
        all_have_every_transaction,
    ]


class EpochBeforeHistory(Zab):
    """A follower writes the new epoch to disk before that epoch's history, and may crash in between.

    With an old history under a new epoch, it is elected over a server that has a committed transaction, and discards
    the transaction (ZOOKEEPER-4643; the paper writes both atomically, phase 2, step f.2.1). This takes three epochs:
    one for the transaction, one for the crash, and one for the election.
    """

    crashes = Param(1, minimum=0, maximum=4, doc="maximum number of crashes")

    crashed = Int(0, crashes, init=0)
    # The history that a follower has received but not yet written to disk
    received = Map(Zab.Server, Zab.History | None, init=None)

    # The other properties would fail first, as soon as the epoch is written
    properties = [committed_transaction_kept, one_leader_per_epoch, committed_grows, committed_in_last_epoch]

    expected = violates(
        committed_transaction_kept,
        found_at={"servers": 3, "max_epoch": 3, "transactions": 1, "crashes": 1},
        hidden_at={"max_epoch": 2},
    )

    def take_over(self, f, i):
        """Write only the epoch, and leave the history pending (violates phase 2, step f.2.1)."""
        self.current_epoch[f] = self.accepted_epoch[f]
        self.received[f] = list(self.history[i])

    def is_synchronised(self, f, i):
        """Also require that the history is on disk, since a follower acknowledges only then."""
        return super().is_synchronised(f, i) and self.received[f] is None

    def may_look(self, i):
        """Require a pending write to finish first; only a crash interrupts it."""
        return self.received[i] is None

    @action(f=Zab.Server)
    def write_history(self, f):
        """A follower writes the received history to disk."""
        require(self.received[f] is not None)
        self.history[f] = self.received[f]
        self.received[f] = None

    @action(i=Zab.Server)
    def crash(self, i):
        """A server crashes and restarts, losing any history that it has not yet written."""
        require(self.role[i] != self.Role.LOOKING and self.crashed < self.crashes)
        self.crashed += 1
        self.received[i] = None
        self.forget_role(i)
