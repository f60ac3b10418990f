"""A commit index on disk."""

from __future__ import annotations

from quorate import action, require
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol


class PersistentCommit(RaftFull):
    """A server stores its commit index, but need not sync it."""

    @action(i=Protocol.Server, n=Protocol.Index)
    def crash_with_commit_index(self, i, n):
        """A server crashes, and restarts with the commit index n from its disk."""
        require(self.snapshot_index[i] <= n <= min(self.commit_index[i], self.disk_index[i]))
        self.crash(i)
        self.commit_index[i] = n
