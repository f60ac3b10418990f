"""Bugs in persistence and restarts."""

from __future__ import annotations

from quorate import Bool, Map, violates
from quorate_invariants.raft_full.safety import election_safety, no_acknowledged_write_lost
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Membership

DISK = {"async_disk": True, "max_term": 1, "late": 0, "reads": 0}


class VotesBeforeSync(RaftFull):
    """A server sends its vote before it is on disk, and votes again after a crash.

    Source: dissertation, 3.8
    """

    expected = violates(election_safety, found_at={**DISK, "crashes": 1, "max_log": 0})

    def reply(self, m):
        """Send a vote without a sync."""
        if isinstance(m, self.RequestVoteReply):
            self.send(m)
        else:
            super().reply(m)


class AcksBeforeSync(RaftFull):
    """A follower acknowledges entries before they are on disk.

    Source: dissertation, 3.8
    """

    expected = violates(no_acknowledged_write_lost, found_at=DISK)

    def reply(self, m):
        """Send an acknowledgment without a sync."""
        if isinstance(m, self.AppendEntriesReply):
            self.send(m)
        else:
            super().reply(m)


class LoneVoterCommitsBeforeSync(RaftFull):
    """The only voter of a cluster acknowledges a write before it is on disk.

    Source: etcd-io/etcd#14370
    """

    # Unless the membership is fixed, the first configuration may have a single voter.
    expected = violates(no_acknowledged_write_lost, found_at={**DISK, "servers": 2, "membership": Membership.JOINT})

    def durable_index(self, i, j):
        """Count a lone voter's entries as soon as they are in memory."""
        return len(self.log[i]) if j == i and self.is_quorum(i, {i}) else super().durable_index(i, j)


class CompactsBeforeSnapshotSync(RaftFull):
    """A server deletes the compacted entries before its snapshot's metadata is on disk, so a crash loses both.

    SOFAJRaft then failed to start. Here the server restarts with an empty log.

    Source: sofastack/sofa-jraft#480
    """

    expected = violates(no_acknowledged_write_lost, found_at={**DISK, "snapshots": True, "crashes": 1})

    is_snapshot_unsynced = Map(RaftFull.Server, Bool(), init=False)

    def take_snapshot(self, i, n):
        """Leave the metadata in the page cache."""
        super().take_snapshot(i, n)
        self.is_snapshot_unsynced[i] = True

    def flush(self, i):
        """Also write the metadata."""
        super().flush(i)
        self.is_snapshot_unsynced[i] = False

    def restart(self, i):
        """Lose a snapshot without metadata, and the entries that continue it."""
        if self.is_snapshot_unsynced[i]:
            self.is_snapshot_unsynced[i] = False
            self.snapshot_index[i] = 0
            self.disk_index[i] = 0
        super().restart(i)


class RestoresOlderSnapshot(RaftFull):
    """A server that cannot load its latest snapshot restores an older one, and then needs entries that it has deleted.

    Here the older snapshot is the initial, empty one.

    Source: hashicorp/raft#85
    """

    expected = violates("no access to a compacted entry", found_at={**DISK, "snapshots": True, "crashes": 1})

    def restart(self, i):
        """Restore the empty state machine."""
        super().restart(i)
        self.commit_index[i] = 0

    def follow_commit_index(self, m, last):
        """Also read the entries to apply them, which the correct model leaves implicit."""
        self.entries_after(m.dst, self.commit_index[m.dst], last)
        super().follow_commit_index(m, last)
