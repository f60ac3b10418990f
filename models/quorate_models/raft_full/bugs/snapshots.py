"""Bugs in log compaction and InstallSnapshot."""

from __future__ import annotations

from quorate import require, violates, within
from quorate_invariants.raft_full.rules import commit_index_monotone
from quorate_invariants.raft_full.safety import log_matching, no_acknowledged_write_lost, state_machine_safety
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Role
from quorate_models.raft_full.rules import Rules


class AppendsCompactedEntriesAgain(RaftFull):
    """A follower skips the consistency check if prevLogIndex is 0, and appends the first entries after its snapshot.

    Source: willemt/raft#118, first bug
    """

    expected = violates(log_matching, found_at={"snapshots": True, "max_term": 1, "max_log": 2, "late": 0, "reads": 0})

    def handle_append_entries(self, m):
        """Assume that a request for the start of the log continues the snapshot."""
        j = m.dst
        if m.prev_log_index == 0 and self.snapshot_index[j] > 0 and self.is_current(m, Role.FOLLOWER):
            within(len(self.log[j]) + len(m.entries) <= self.max_log)
            self.replace_suffix(j, len(self.log[j]), m.entries)
            self.acknowledge(m, len(m.entries))
        else:
            super().handle_append_entries(m)


class MissingEntriesMatch(RaftFull):
    """A missing entry has term 0, so a heartbeat after an entry that the leader has compacted matches a shorter log.

    The follower then commits beyond the end of its log, where etcd panics.

    Source: etcd-io/raft@76f1249
    """

    expected = violates(state_machine_safety, found_at={"snapshots": True, "max_log": 2, "late": 0, "reads": 0})

    def append_entries(self, i, j, last):
        """Send a heartbeat even if the entry at prevLogIndex is compacted."""
        prev = self.next_index[i][j] - 1
        if prev >= self.snapshot_index[i]:
            super().append_entries(i, j, last)
            return
        require(self.role[i] == Role.LEADER and self.is_peer(i, j) and last == prev)
        self.send(
            self.AppendEntries(
                src=i,
                dst=j,
                term=self.current_term[i],
                prev_log_index=prev,
                prev_log_term=0,
                entries=(),
                leader_commit=self.commit_index[i],
            )
        )

    def has_entry(self, j, n, term):
        """Treat an index after the end of the log as an entry of term 0."""
        return term == 0 if n > len(self.log[j]) else super().has_entry(j, n, term)


class SnapshotKeepsConflicts(RaftFull):
    """A follower whose log conflicts with a snapshot keeps the entries after it.

    In openraft, they survived if the follower crashed before deleting them.

    Source: databendlabs/openraft@674e78aa
    """

    expected = violates(log_matching, found_at={"snapshots": True, "max_log": 2, "late": 0, "reads": 0})

    def restore_snapshot(self, m):
        """Replace only the entries that the snapshot covers."""
        self.log[m.dst] = m.data + self.log[m.dst][len(m.data) :]
        super().restore_snapshot(m)


class SnapshotDropsSuffix(RaftFull):
    """A snapshot replaces the whole log, including later entries that the follower has acknowledged.

    Source: dissertation, figure 5.3
    """

    expected = violates(
        no_acknowledged_write_lost,
        found_at={"snapshots": True, "max_term": 1, "max_log": 2, "duplication": False, "reads": 0},
    )

    def restore_snapshot(self, m):
        """Discard the log even if it has the snapshot's last entry."""
        self.replace_suffix(m.dst, 0, m.data)
        super().restore_snapshot(m)


class InstallsOldSnapshot(Rules):
    """A follower installs a snapshot that is behind its state machine, which undoes applied entries.

    Source: dissertation, 5.1
    """

    expected = violates(
        commit_index_monotone, found_at={"snapshots": True, "max_term": 1, "max_log": 2, "late": 0, "reads": 0}
    )

    def is_new_snapshot(self, m):
        """Compare with the follower's snapshot instead of its commit index."""
        return len(m.data) > self.snapshot_index[m.dst]
