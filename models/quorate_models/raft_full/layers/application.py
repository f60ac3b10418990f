"""A state machine that lags behind the commit index."""

from __future__ import annotations

from quorate import Map, action, require
from quorate_invariants.raft_full import application
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol


class DelayedApplication(RaftFull):
    """A server applies its committed entries in steps of their own. Snapshots and reads wait for them."""

    last_applied = Map(Protocol.Server, Protocol.Index, init=0)
    # The state machine, represented by the entries that it has applied
    state_machine = Map(Protocol.Server, Protocol.Entries, init=())

    properties = [*RaftFull.properties, *application.PROPERTIES]

    @action(i=Protocol.Server, n=Protocol.Index)
    def apply_entries(self, i, n):
        """A server applies a page of committed entries, up to index n."""
        require(self.last_applied[i] < n <= self.commit_index[i])
        self.state_machine[i] = self.state_machine[i] + self.entries_after(i, self.last_applied[i], n)
        self.last_applied[i] = n

    def take_snapshot(self, i, n):
        """A server replaces its applied entries up to index n with a snapshot."""
        require(n <= self.last_applied[i])
        super().take_snapshot(i, n)

    def restore_snapshot(self, m):
        """Also replace the state machine."""
        super().restore_snapshot(m)
        self.load_state_machine(m.dst)

    def restart(self, i):
        """Also lose the state machine."""
        super().restart(i)
        self.load_state_machine(i)

    def load_state_machine(self, i):
        """Reset the state machine to the server's snapshot."""
        self.state_machine[i] = self.log[i][: self.snapshot_index[i]]
        self.last_applied[i] = self.snapshot_index[i]

    def may_answer_read(self, i):
        """Return True if the read is confirmed, and the state machine has reached its index."""
        return super().may_answer_read(i) and self.last_applied[i] >= self.read_index[i]

    @action(i=Protocol.Server, n=Protocol.Index)
    def answer_read(self, i, n):
        """The leader answers its pending read, whose index is n."""
        require(self.reads > 0 and self.may_answer_read(i) and n == self.read_index[i])
        self.read_id[i] = 0
        self.read_index[i] = 0
        self.read_acks[i] = set()
