"""Replication without waiting for replies (10.2.2)."""

from __future__ import annotations

from quorate import action, receive, require
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol, Role


class Pipelining(RaftFull):
    """A leader sends from any index, and a follower may skip a request."""

    @action(i=Protocol.Server, j=Protocol.Server, prev=Protocol.Index, last=Protocol.Index)
    def send_entries(self, i, j, prev, last):
        """The leader sends the entries after `prev`. This covers pipelining, and every kind of backtracking."""
        require(self.role[i] == Role.LEADER)
        self.next_index[i][j] = prev + 1
        self.append_entries(i, j, last)

    @receive(Protocol.AppendEntries | Protocol.InstallSnapshot)
    def acknowledge_commit_index(self, m):
        """A follower skips a request, such as an old one, and replies with its commit index."""
        require(m.term >= self.current_term[m.dst])
        self.follow(m)
        self.acknowledge(m, self.commit_index[m.dst])
