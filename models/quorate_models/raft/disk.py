"""Raft with asynchronous disk writes (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 10.2.1: writing
to the leader's disk in parallel).
"""

from __future__ import annotations

from quorate import Map, action, require, violates
from quorate_invariants import raft_witnesses
from quorate_invariants.raft import (
    commit_monotone,
    election_safety,
    leader_append_only,
    leader_completeness,
    leader_elected,
    log_matching,
    match_monotone,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_invariants.raft_clients import (
    acknowledged_durable,
    applied_is_committed,
    machines_agree,
    write_acknowledged,
)
from quorate_invariants.raft_disk import answered_when_written, committed_before_written
from quorate_invariants.raft_witnesses import logs_conflict
from quorate_models.raft.state_machine import StateMachines


class Disks(StateMachines):
    """A leader replicates entries to its followers while it writes them to its own disk.

    The leader counts itself toward a majority only for entries on its disk. A follower writes before it responds. A
    crash loses unwritten entries; terms and votes are persisted before they are sent.
    """

    idea = "Raft"

    # Length of the log prefix that is on disk
    written = Map(StateMachines.Server, StateMachines.Index, init=0, durable=True)

    properties = [
        election_safety,
        leader_append_only,
        log_matching,
        leader_completeness,
        state_machine_safety,
        machines_agree,
        applied_is_committed,
        one_vote_per_term,
        commit_monotone,
        match_monotone,
        acknowledged_durable,
        answered_when_written,
        leader_elected,
        write_acknowledged,
        committed_before_written,
        *raft_witnesses.OF_ALL_LAYERS,
        logs_conflict,
    ]

    @action(i=StateMachines.Server)
    def write(self, i):
        """A server flushes its log to disk (dissertation, 10.2.1)."""
        require(self.written[i] < len(self.log[i]))
        self.written[i] = len(self.log[i])

    def acknowledges(self, i, j, n):
        """Count the leader itself only for entries on its disk (dissertation, 10.2.1)."""
        return self.written[i] >= n if i == j else super().acknowledges(i, j, n)

    def take_in(self, m):
        """Append the entries and write them to disk before responding (5.3; figure 2)."""
        super().take_in(m)
        self.written[m.dst] = len(self.log[m.dst])

    def lose_memory(self, i):
        """Also lose the entries that are not on disk (figure 2)."""
        super().lose_memory(i)
        self.log[i] = self.log[i][: self.written[i]]


class CountsItselfTooSoon(Disks):
    """A leader counts itself toward a majority for entries that it has not written to disk.

    A single voter is a majority: it commits at once, responds to the client, and loses the write in a crash. etcd's
    library had this bug: a single voter reported an entry as committed while it was still to be written.
    """

    expected = violates(
        acknowledged_durable,
        found_at={"servers": 1, "max_term": 1, "crashes": 1},
        hidden_at={"servers": 1, "max_term": 1, "crashes": 0},
    )

    def acknowledges(self, i, j, n):
        """Count the leader's in-memory copy (violates the dissertation, 10.2.1)."""
        return i == j or super().acknowledges(i, j, n)
