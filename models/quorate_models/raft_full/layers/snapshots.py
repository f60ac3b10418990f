"""Snapshots that overlap the log."""

from __future__ import annotations

from quorate import action, receive, require
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol, Role


class OverlappingSnapshots(RaftFull):
    """A server may keep entries that its snapshot covers, so `snapshot_index` is only its compaction point."""

    @action(i=Protocol.Server, j=Protocol.Server, n=Protocol.Index)
    def send_snapshot(self, i, j, n):
        """The leader sends a snapshot up to index n, which may be newer than its compaction point."""
        require(self.snapshots and self.role[i] == Role.LEADER and self.is_peer(i, j))
        require(n > 0 and self.snapshot_index[i] <= n <= self.commit_index[i])
        data = self.log[i][:n]
        config = self.config_at(i, n)
        self.send(self.InstallSnapshot(src=i, dst=j, term=self.current_term[i], data=data, last_config=config))

    @receive(Protocol.InstallSnapshot)
    def commit_by_snapshot(self, m):
        """A follower that has a snapshot's last entry commits it, and discards the snapshot."""
        require(self.snapshots and m.term >= self.current_term[m.dst] and self.is_new_snapshot(m))
        last = len(m.data)
        require(self.has_entry(m.dst, last, m.data[last - 1].term))
        self.follow(m)
        self.commit_index[m.dst] = last
        self.acknowledge(m, last)
