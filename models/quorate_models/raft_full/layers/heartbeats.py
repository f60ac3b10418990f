"""Heartbeats that carry a commit index, but no log position."""

from __future__ import annotations

from quorate import Message, Network, action, receive, require
from quorate_invariants.raft_full import proof
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Protocol, Role

Server, Term, Index = Protocol.Server, Protocol.Term, Protocol.Index


class CommitsByHeartbeat(RaftFull):
    """A leader sends heartbeats at any time, and they let a follower commit the entries that it has acknowledged."""

    Heartbeat = Message(src=Server, dst=Server, term=Term, read_id=Protocol.ReadId, commit=Index)
    # Each declaration that names the old message is repeated with the new one.
    Request = (
        Protocol.RequestVote
        | Protocol.AppendEntries
        | Protocol.TimeoutNow
        | Protocol.InstallSnapshot
        | Heartbeat
        | Protocol.PreVote
    )
    network = Network(
        Request | Protocol.Reply, duplicates=False, loss=True, capacity=Protocol.late + 1, late=Protocol.late
    )

    lemmas = proof.lemmas_for(Heartbeat)

    @action(i=Server, j=Server, commit=Index)
    def heartbeat(self, i, j, commit):
        """The leader sends a heartbeat. It has no consistency check, so it commits nothing beyond matchIndex."""
        require(self.role[i] == Role.LEADER and self.is_peer(i, j))
        require(commit <= self.commit_limit(i, j))
        self.send(self.Heartbeat(src=i, dst=j, term=self.current_term[i], read_id=self.read_id[i], commit=commit))

    def commit_limit(self, i, j):
        """Return the last committed index at which j's log is known to match the leader's."""
        return min(self.match_index[i][j], self.commit_index[i])

    @receive(Request | Protocol.Reply)
    def duplicate(self, m):
        """The network duplicates a message."""
        super().duplicate(m)

    @receive(Heartbeat)
    def handle_heartbeat(self, m):
        """A follower commits, and replies with its term."""
        j = m.dst
        self.follow(m)
        if m.term == self.current_term[j]:
            self.commit_index[j] = max(self.commit_index[j], m.commit)
        self.reply(self.HeartbeatReply(src=j, dst=m.src, term=self.current_term[j], read_id=m.read_id))

    def handle_heartbeat_reply(self, m):
        """The leader notes a response, which may confirm a read."""
        self.update_term(m.dst, m.term)
        if self.is_current(m, Role.LEADER):
            self.note_response(m)
            if m.read_id > 0 and self.confirms_read(m):
                self.read_acks[m.dst].add(m.src)

    @receive(Protocol.AppendEntries | Heartbeat)
    def depose_stale_leader(self, m):
        """A server tells an old leader its term, in a reply that acknowledges no entry."""
        require(m.term < self.current_term[m.dst])
        self.acknowledge(m, 0)
