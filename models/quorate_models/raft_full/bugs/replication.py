"""Bugs in log replication and commitment."""

from __future__ import annotations

from quorate import Bool, Map, action, require, violates, within
from quorate_invariants.raft_full.rules import match_index_monotone
from quorate_invariants.raft_full.safety import leader_completeness, log_matching, no_acknowledged_write_lost
from quorate_models.raft_full.model import RaftFull
from quorate_models.raft_full.protocol import Role
from quorate_models.raft_full.rules import Rules


class MatchIndexGoesBack(Rules):
    """The leader takes matchIndex from every successful reply, so a delayed reply lowers it.

    Source: bakwc/PySyncObj#167 and zhebrak/raftos#25
    """

    expected = violates(match_index_monotone, found_at={"servers": 2, "max_term": 1, "duplication": False, "reads": 0})

    def advance_match_index(self, i, j, n):
        """Assign the index without comparing it."""
        self.match_index[i][j] = n
        self.next_index[i][j] = n + 1


class MatchesOwnLog(RaftFull):
    """After a successful reply, the leader assumes that the follower has its whole log.

    Source: dissertation, figure 3.1
    """

    expected = violates(no_acknowledged_write_lost, found_at={"max_term": 1, "late": 0, "reads": 0})

    def advance_match_index(self, i, j, n):
        """Use the leader's last index instead of the acknowledged one."""
        super().advance_match_index(i, j, len(self.log[i]))


class TrustsOldAcks(Rules):
    """A leader counts a delayed acknowledgment from one of its earlier terms.

    The follower may have overwritten those entries in between.

    Source: dissertation, 3.3
    """

    expected = violates(
        "only a success of the current term raises matchIndex",
        found_at={"servers": 2, "max_term": 3, "duplication": False, "reads": 0},
    )

    def is_current(self, m, role):
        """Let a leader accept a reply of any term."""
        return self.role[m.dst] == role and (role == Role.LEADER or m.term == self.current_term[m.dst])


class RollsBackWithoutConflict(RaftFull):
    """A follower deletes everything after prevLogIndex before it looks for a conflict, and so loses committed entries.

    In CCF, a stale rejection made the leader send a request with such a low index. Here a delayed request suffices.

    Source: microsoft/CCF#5991
    """

    expected = violates(no_acknowledged_write_lost, found_at={"max_term": 1, "duplication": False, "reads": 0})

    def append_new_entries(self, m):
        """Replace the suffix even if the log has all the entries."""
        self.replace_suffix(m.dst, m.prev_log_index, m.entries)


class AppendsAfterSteppingDown(RaftFull):
    """A deposed leader completes a pending append, and labels the entry with its successor's term.

    Source: camunda/camunda#5360
    """

    expected = violates(log_matching, found_at={"servers": 2, "late": 0, "reads": 0})

    was_deposed = Map(RaftFull.Server, Bool(), init=False)

    def become(self, i, role):
        """Also note that a leader has stepped down."""
        if self.role[i] == Role.LEADER:
            self.was_deposed[i] = True
        super().become(i, role)

    @action(i=RaftFull.Server, v=RaftFull.Value)
    def finish_append(self, i, v):
        """A former leader appends a command that it had queued."""
        require(self.was_deposed[i])
        within(len(self.log[i]) < self.max_log)
        self.was_deposed[i] = False
        self.log[i].append(self.Entry(term=self.current_term[i], value=v, config=None))


class CommitsOlderTerms(RaftFull):
    """A leader commits an entry of an earlier term by counting replicas, and a later leader lacks that entry.

    Source: dissertation, figure 3.7
    """

    expected = violates(leader_completeness, found_at={"max_term": 4, "late": 0, "reads": 0})

    def may_commit(self, i, n):
        """Ignore the entry's term."""
        return True
