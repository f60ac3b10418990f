"""Raft's state machines and responses to clients (Ongaro & Ousterhout, "In Search of an Understandable Consensus
Algorithm", 2014, sections 2, 5.3 and 8). The third layer, built on `replication`.
"""

from __future__ import annotations

from quorate import Map, Seq, action, require
from quorate_models.raft.replication import Replication


class StateMachines(Replication):
    """Servers apply committed entries in order, and a leader responds to the client after applying an entry.

    A state machine is the sequence of applied entries. It is volatile and is rebuilt from the log after a crash.
    """

    machine = Map(Replication.Server, Seq(Replication.Entry, Replication.max_log), init=())
    # The writes acknowledged to clients, in order
    acknowledged = Seq(Replication.Entry, Replication.max_log, init=())

    @action(i=Replication.Server)
    def apply(self, i):
        """A server applies its next committed entry; a leader responds to the client (5.3; figure 2, all servers)."""
        n = len(self.machine[i])
        require(n < self.commit_index[i])
        self.machine[i].append(self.log[i][n])
        if self.role[i] == self.Role.LEADER and n == len(self.acknowledged):
            self.acknowledged.append(self.log[i][n])

    def lose_memory(self, i):
        """Also reset the state machine, which is volatile."""
        super().lose_memory(i)
        self.machine[i] = ()
