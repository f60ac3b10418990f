"""The safety properties of `raft-full`, and the record of the execution that they read."""

from __future__ import annotations

from quorate import Map, Set, Var, init
from quorate_invariants.raft_full import safety
from quorate_models.raft_full.protocol import Protocol, Role


class Safety(Protocol):
    """The protocol with a record of every term, which no server reads and no crash erases."""

    # For each term: the servers that were elected, the leader's log, and the last index that the leader committed
    elected = Map(Protocol.Term, Set(Protocol.Server), init=set())
    leader_log = Map(Protocol.Term, Protocol.Entries, init=())
    committed = Map(Protocol.Term, Protocol.Index, init=0)
    # The last index that any leader had committed when a server's pending read began
    read_must_see = Map(Protocol.Server, Protocol.Index, init=0)
    first_config = Var(Protocol.Config, init=...)

    properties = [
        safety.election_safety,
        safety.leader_append_only,
        safety.log_matching,
        safety.leader_completeness,
        safety.state_machine_safety,
        safety.no_stale_read,
        safety.no_acknowledged_write_lost,
    ]

    # Diagrams draw the servers' own state, not the record that the properties read.
    diagram_variables = {
        safety.election_safety: ["current_term", "role", "voted_for"],
        safety.leader_append_only: ["current_term", "role", "log"],
        safety.log_matching: ["current_term", "role", "log"],
        safety.leader_completeness: ["current_term", "role", "log", "commit_index"],
        safety.state_machine_safety: ["current_term", "role", "log", "commit_index"],
        safety.no_stale_read: ["current_term", "role", "log", "commit_index", "read_index"],
        safety.no_acknowledged_write_lost: ["current_term", "role", "log", "commit_index", "disk_index"],
    }

    @init(voters=Set(Protocol.Server), learners=Set(Protocol.Server))
    def bootstrap(self, voters, learners):
        """Also record the first configuration."""
        super().bootstrap(voters, learners)
        self.first_config = self.Config(voters=voters, outgoing=set(), learners=learners)

    def become(self, i, role):
        """Also record an election."""
        super().become(i, role)
        self.read_must_see[i] = 0
        if role == Role.LEADER:
            self.elected[self.current_term[i]].add(i)
            self.leader_log[self.current_term[i]] = list(self.log[i])

    def append_entry(self, i, entry):
        """Also record the entry."""
        super().append_entry(i, entry)
        self.leader_log[self.current_term[i]] = list(self.log[i])

    def commit(self, i, n):
        """Also record the commitment."""
        super().commit(i, n)
        self.committed[self.current_term[i]] = n

    def begin_read(self, i):
        """The leader saves its commit index for a new read."""
        super().begin_read(i)
        self.read_must_see[i] = max(self.committed[t] for t in self.Term)
