"""Bugs in ReadIndex reads."""

from __future__ import annotations

from quorate import violates
from quorate_invariants.raft_full.safety import no_stale_read
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.rules import Rules


class ReadsLocally(RaftFull):
    """A leader answers a read from its own state, although another leader may have replaced it.

    Source: etcd-io/etcd#741
    """

    expected = violates(no_stale_read, found_at={"reads": 1, "max_log": 2, "late": 0})

    def may_answer_read(self, i):
        """Wait for no confirmation."""
        return self.read_id[i] > 0


class ReadQuorumTooSmall(RaftFull):
    """A read waits for one confirmation fewer than a majority.

    Source: databendlabs/openraft@d60f1e85
    """

    expected = violates(no_stale_read, found_at={"reads": 1, "max_log": 2, "late": 0})

    def may_answer_read(self, i):
        """Accept half of the voters, rounded down."""
        voters = self.config[i].voters
        return self.read_id[i] > 0 and len(self.read_acks[i] & voters) >= len(voters) // 2


class ReadsBeforeItCommits(RaftFull):
    """A new leader begins a read before it has committed an entry of its term, so its commit index may be behind.

    Source: dissertation, 6.4
    """

    expected = violates(no_stale_read, found_at={"servers": 2, "reads": 1, "late": 0})

    def may_begin_read(self, i):
        """Begin at once."""
        return True


class CountsOldHeartbeats(Rules):
    """A delayed reply to an earlier heartbeat confirms a read.

    In etcd, a retry reused the read's ID, so the leader could not tell the replies apart.

    Source: etcd-io/etcd#20418
    """

    expected = violates(
        "only a heartbeat sent after a read confirms it",
        found_at={"servers": 2, "reads": 2, "max_term": 1, "duplication": False},
    )

    def confirms_read(self, m):
        """Ignore the read's ID."""
        return self.read_id[m.dst] > 0
