"""Bugs that stop a Raft cluster from making progress. Each variant adds one to `Progress`."""

from __future__ import annotations

from quorate import Bool, Map, Set, action, require, violates
from quorate_invariants.raft_full.progress import (
    change_finishes,
    isolated_leader_steps_down,
    leader_is_elected,
    new_entry_is_committed,
    transfer_finishes,
)
from quorate_models.raft_full.progress import Progress
from quorate_models.raft_full.protocol import Membership, Role

# -- Elections


class DemandsLongerLog(Progress):
    """A voter demands both a last term and a log length at least as high as its own. Two survivors refuse each other.

    Source: databendlabs/openraft@a48a3282
    """

    expected = violates(leader_is_elected, found_at={"fault_entries": 2, "reads": 0})

    def is_up_to_date(self, m):
        """Compare the length even if the candidate's last term is higher (violates 3.6.1)."""
        return m.last_log_term >= self.last_log_term(m.dst) and m.last_log_index >= len(self.log[m.dst])


class WaitsAfterRestart(Progress):
    """A restarted server waits for a leader instead of campaigning. Here, the reported long wait is endless.

    Source: databendlabs/openraft@228077a6
    """

    expected = violates(leader_is_elected, found_at={"async_disk": True, "crashes": 1, "fault_terms": 1, "reads": 0})

    awaits_leader = Set(Progress.Server, init=set())

    def crash(self, i):
        """A server crashes and restarts."""
        super().crash(i)
        self.awaits_leader.add(i)

    def follow(self, m):
        """Also end the wait."""
        super().follow(m)
        self.awaits_leader.discard(m.dst)

    def may_campaign(self, i):
        """Return False during the wait."""
        return i not in self.awaits_leader and super().may_campaign(i)


class DropsStalePreVote(Progress):
    """A pre-vote for a lower term gets no reply, so the server with the best log never learns the current term.

    Source: etcd-io/raft@3c7359d
    """

    expected = violates(leader_is_elected, found_at={"pre_vote": True, "fault_terms": 3, "reads": 0})

    def handle_pre_vote(self, m):
        """A server ignores a pre-vote for a lower term, and answers any other."""
        if m.term >= self.current_term[m.dst]:
            super().handle_pre_vote(m)


class ChecksOneHalfOfJointQuorum(Progress):
    """CheckQuorum accepts either majority of a joint configuration, so a leader that cannot commit stays in office.

    Source: microsoft/CCF#7375
    """

    expected = violates(
        isolated_leader_steps_down,
        found_at={
            "servers": 2,
            "membership": Membership.JOINT,
            "check_quorum": True,
            "fault_terms": 1,
            "max_log": 5,
            "reads": 0,
        },
    )

    def hears_quorum(self, i):
        """Accept one majority instead of both (violates 4.3)."""
        group = self.responsive[i] | {i}
        return self.is_majority(group, self.config[i].voters) or self.is_majority(group, self.config[i].outgoing)


# -- Replication


class CommitStopsAtOlderTerm(Progress):
    """The leader's commit loop stops at an uncommitted entry of an older term, which then blocks all later entries.

    Source: zhebrak/raftos#30
    """

    expected = violates(new_entry_is_committed, found_at={"servers": 2, "reads": 0})

    def may_commit(self, i, n):
        """Test the first uncommitted entry instead of entry n (violates 3.6.2)."""
        return super().may_commit(i, self.commit_index[i] + 1)


class NeverStepsBack(Progress):
    """The leader does not lower nextIndex after a rejection, so a follower that is behind never catches up.

    Source: the rule of section 3.5
    """

    expected = violates(new_entry_is_committed, found_at={"servers": 2, "reads": 0})

    def decrement_next_index(self, i, j, follower_last):
        """Keep nextIndex."""


class HeartbeatUndoesBacktracking(Progress):
    """Each heartbeat restarts the search for a matching entry at the end of the log, so the search may never finish.

    Source: microsoft/CCF#3723
    """

    expected = violates(new_entry_is_committed, found_at={"servers": 2, "reads": 0})

    @action(i=Progress.Server, j=Progress.Server)
    def heartbeat_timer(self, i, j):
        """The leader's heartbeat timer fires, and it resumes from its last entry."""
        self.wait_for_network()
        require(self.role[i] == Role.LEADER and self.is_peer(i, j))
        self.next_index[i][j] = len(self.log[i]) + 1


# -- Snapshots


class StaysInSnapshotState(Progress):
    """The leader pauses replication until a follower acknowledges its last index, although the snapshot ends earlier.

    Source: etcd-io/raft#124
    """

    expected = violates(new_entry_is_committed, found_at={"snapshots": True, "fault_terms": 1, "reads": 0})

    pending_snapshot = Map(Progress.Server, Map(Progress.Server, Progress.Index), init=0)

    def become(self, i, role):
        """Also forget the pending snapshots."""
        super().become(i, role)
        for j in self.Server:
            self.pending_snapshot[i][j] = 0

    def install_snapshot(self, i, j):
        """The leader sends its snapshot, and expects it to cover the whole log."""
        super().install_snapshot(i, j)
        self.pending_snapshot[i][j] = len(self.log[i])

    def append_entries(self, i, j, last):
        """The leader sends entries, unless a snapshot is pending."""
        require(self.match_index[i][j] >= self.pending_snapshot[i][j])
        super().append_entries(i, j, last)


class RejectsConflictingSnapshot(Progress):
    """A follower rejects a snapshot that conflicts with its log, and the leader has nothing else to send.

    Source: willemt/raft#118 (WRaft 3 in the SandTable paper)
    """

    expected = violates(new_entry_is_committed, found_at={"snapshots": True, "fault_terms": 2, "reads": 0})

    def handle_install_snapshot(self, m):
        """A follower applies the consistency check to a snapshot (violates figure 5.3)."""
        n = len(m.data)
        if n <= len(self.log[m.dst]) and self.is_new_snapshot(m) and self.term_at(m.dst, n) != m.data[n - 1].term:
            self.follow(m)
            self.reject(m)
        else:
            super().handle_install_snapshot(m)


# -- Membership changes

TWO_SERVERS = {
    "servers": 2,
    "membership": Membership.SINGLE,
    "fault_terms": 1,
    "fault_entries": 2,
    "max_log": 6,
    "reads": 0,
}


class RepeatedAddBlocksChanges(Progress):
    """A request to add an existing voter marks a change as pending, and nothing clears the mark.

    Source: etcd-io/raft@141a265
    """

    expected = violates(change_finishes, found_at={**TWO_SERVERS, "changes": 2})

    has_pending_change = Map(Progress.Server, Bool(), init=False)

    def become(self, i, role):
        """Also clear the mark."""
        super().become(i, role)
        self.has_pending_change[i] = False

    def add_server(self, i, j):
        """The leader adds a voter. If it is one already, the leader returns early."""
        if j in self.config[i].voters:
            self.accept_change(i)
            self.has_pending_change[i] = True
        else:
            super().add_server(i, j)

    def accept_change(self, i):
        """Refuse a change while another one is pending."""
        require(not self.has_pending_change[i])
        super().accept_change(i)


class RetiresBeforeCommit(Progress):
    """A server stops as soon as its log has its own removal. The others need it to commit that removal.

    Source: microsoft/CCF#5973
    """

    expected = violates(leader_is_elected, found_at=TWO_SERVERS)

    def may_campaign(self, i):
        """Return True only for a voter (violates 4.2.2)."""
        return self.is_voter(i, i)

    def may_retire(self, i):
        """Return True without waiting for the commitment (violates 4.2.2)."""
        return not self.is_voter(i, i)


class IgnoresUnknownCandidate(Progress):
    """A server ignores a candidate that its own, outdated configuration lacks. No other survivor can win.

    Source: hashicorp/raft#472
    """

    expected = violates(
        leader_is_elected,
        found_at={"membership": Membership.SINGLE, "fault_terms": 1, "fault_entries": 2, "max_log": 5, "reads": 0},
    )

    def is_disruptive(self, m):
        """Also ignore a request from outside the configuration (violates 4.1)."""
        return not self.is_voter(m.dst, m.src) or super().is_disruptive(m)


# -- Leadership transfer


class TransferOutlivesLeadership(Progress):
    """A leader that is deposed during a transfer remembers it, and refuses all requests when it leads again.

    Source: hashicorp/raft#696
    """

    expected = violates(
        new_entry_is_committed, found_at={"transfer": True, "check_quorum": True, "fault_terms": 1, "reads": 0}
    )

    is_transferring = Map(Progress.Server, Bool(), init=False)

    def transfer_leadership(self, i, j):
        """The leader chooses a successor, and sets a flag that stepping down does not clear."""
        super().transfer_leadership(i, j)
        self.is_transferring[i] = True

    def abort_transfer(self, i):
        """The leader gives up a transfer."""
        super().abort_transfer(i)
        self.is_transferring[i] = False

    def accepts_requests(self, i):
        """Return False while the flag is set."""
        return not self.is_transferring[i] and super().accepts_requests(i)


class RefusesTransferTarget(Progress):
    """Servers that hear from the leader ignore the vote requests of its chosen successor too.

    Source: etcd-io/raft@36d7d43
    """

    expected = violates(
        transfer_finishes, found_at={"transfer": True, "check_quorum": True, "fault_terms": 0, "reads": 0}
    )

    def is_disruptive(self, m):
        """Ignore the permission to disrupt the leader (violates 4.2.3)."""
        return self.check_quorum and self.has_leader(m.dst)
