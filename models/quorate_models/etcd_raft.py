"""The differences between etcd's raft library and Raft: when a configuration takes effect, joint consensus, leadership
transfer and snapshots (go.etcd.io/raft, raft.go; names such as `hup` and MsgSnap refer to that file).
"""

from __future__ import annotations

from quorate import Bound, Int, Map, Param, Record, Seq, Set, action, init, require, violates, within
from quorate_invariants import raft_witnesses
from quorate_invariants.etcd_raft import change_in_force, joint_in_force, one_open_change
from quorate_invariants.raft import (
    commit_monotone,
    election_safety,
    leader_append_only,
    leader_completeness,
    log_matching,
    match_monotone,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_models.raft.elections import Elections


class EtcdRaft(Elections):
    """A new configuration takes effect on a server when the server *applies* its entry, not when it appends it.

    Servers may therefore be several configurations apart. Two rules keep their quorums intersecting: a leader proposes
    a change only after applying the previous one, and no server campaigns with a committed but unapplied change.

    Elections are as in `raft`. A leader may replicate to any server, including future and former voters, and finds the
    point where the logs diverge in one step. Its messages arrive immediately or never; responses are effectively
    delayed, since it may commit at any later time. Writes are durable immediately (`raft-disks` drops that assumption).
    Leases, reads and PreVote are omitted.

    The default has 2.8 M states. servers=4 with max_log=1 has 12.4 M.
    """

    idea = "Raft"

    servers = Param(3, minimum=1, maximum=16, doc="servers")
    members = Param(3, minimum=1, maximum=16, doc="voters at the start")
    max_log = Bound(2, minimum=1, doc="maximum log length")

    Index = Int(0, max_log)
    Voters = Set(Elections.Server)
    # `outgoing` is empty except in a joint configuration (ConfState)
    Config = Record(voters=Voters, outgoing=Voters)
    Entry = Record(term=Elections.Term, change=Config | None)

    log = Map(Elections.Server, Seq(Entry, max_log), init=(), durable=True)
    commit_index = Map(Elections.Server, Index, init=0, durable=True)
    # The active configuration, and the index of its entry
    config = Map(Elections.Server, Config, init=..., durable=True)
    applied = Map(Elections.Server, Index, init=0, durable=True)
    # Leader state: the highest index that each server has acknowledged (Progress.Match)
    match_index = Map(Elections.Server, Map(Elections.Server, Index), init=0)

    properties = [
        election_safety,
        leader_append_only,
        log_matching,
        leader_completeness,
        state_machine_safety,
        one_vote_per_term,
        commit_monotone,
        match_monotone,
        one_open_change,
        change_in_force,
        joint_in_force,
        *raft_witnesses.OF_ALL_LAYERS,
    ]

    @init(voters=Voters)
    def bootstrap(self, voters):
        """The initial voters know the configuration. Other servers start with none and learn it from the log."""
        require(len(voters) == min(self.members, self.servers))
        self.config = {i: self.Config(voters=voters if i in voters else set(), outgoing=set()) for i in self.Server}

    # -- elections

    def may_stand(self, i):
        """Return whether server i is a voter and has applied every change that it knows to be committed (`hup`)."""
        return i in self.voters(i) and not self.has_unapplied_change(i)

    def has_unapplied_change(self, i):
        """Return whether server i has a committed but unapplied change (`hasUnappliedConfChanges`)."""
        return any(self.holds_up(self.log[i][k]) for k in range(self.applied[i], self.commit_index[i]))

    def holds_up(self, entry):
        """Return whether an entry blocks campaigning until it is applied (ConfChange or ConfChangeV2)."""
        return entry.change is not None

    @action(i=Elections.Server, j=Elections.Server)
    def transfer_leadership(self, i, j):
        """A leader tells a fully caught-up voter to campaign immediately (MsgTransferLeader, MsgTimeoutNow)."""
        require(self.role[i] == self.Role.LEADER and self.may_talk(i, j) and self.term[j] == self.term[i])
        require(self.match_index[i][j] == len(self.log[i]) and self.may_take_over(j))
        self.stand(j)

    def may_take_over(self, j):
        """Return whether server j may campaign on request; the rule is the same as after a timeout (`hup`)."""
        return self.may_stand(j)

    def up_to_date(self, i, j):
        """Return whether candidate i's log is at least as up-to-date as server j's."""
        mine = self.last_term(i)
        theirs = self.last_term(j)
        return mine > theirs or (mine == theirs and len(self.log[i]) >= len(self.log[j]))

    def last_term(self, i):
        """Return the term of server i's last entry, or 0 if its log is empty."""
        return self.log[i][-1].term if len(self.log[i]) > 0 else 0

    def step_down(self, i):
        """Step down and clear the match indexes, which only a leader tracks."""
        super().step_down(i)
        for j in self.Server:
            self.match_index[i][j] = 0

    # -- configurations

    def voters(self, i):
        """Return the incoming and outgoing voters in server i's configuration."""
        return self.config[i].voters | self.config[i].outgoing

    def may_talk(self, i, j):
        """Return whether j is another voter in i's configuration. The recipient's configuration does not matter."""
        return i != j and j in self.voters(i)

    def has_majority(self, i, group):
        """Return whether a group is a quorum for server i; a joint configuration needs both majorities."""
        outgoing = self.config[i].outgoing
        return self.is_majority(group, self.config[i].voters) and (
            len(outgoing) == 0 or self.is_majority(group, outgoing)
        )

    def is_majority(self, group, voters):
        """Return whether a group contains a majority of the voters."""
        return 2 * len(group & voters) > len(voters)

    @action(i=Elections.Server, voters=Voters)
    def propose_change(self, i, voters):
        """A leader proposes new voters: directly if one is added or removed, otherwise through joint consensus."""
        now = self.config[i]
        require(self.may_propose_change(i) and len(now.outgoing) == 0 and len(voters) > 0 and voters != now.voters)
        is_simple = len(voters ^ now.voters) == 1
        self.append(i, self.Config(voters=voters, outgoing=set() if is_simple else now.voters))

    @action(i=Elections.Server)
    def leave_joint(self, i):
        """A leader proposes to leave the joint configuration."""
        require(self.may_propose_change(i) and len(self.config[i].outgoing) > 0)
        self.append(i, self.Config(voters=self.config[i].voters, outgoing=set()))

    def may_propose_change(self, i):
        """Return whether i has applied all changes in its log, even uncommitted (`pendingConfIndex` is stricter)."""
        return all(entry.change is None for entry in self.log[i][self.applied[i] :])

    @action(i=Elections.Server)
    def apply_change(self, i):
        """A server applies the next committed configuration change, after any delay (`ApplyConfChange`)."""
        waiting = [k for k in range(self.applied[i], self.commit_index[i]) if self.log[i][k].change is not None]
        require(len(waiting) > 0)
        self.config[i] = self.log[i][waiting[0]].change
        self.applied[i] = waiting[0] + 1

    # -- the log

    @action(i=Elections.Server)
    def propose(self, i):
        """A leader appends a request, or the empty entry of its term (MsgProp)."""
        self.append(i, None)

    def append(self, i, change):
        """Append an entry to leader i's log."""
        require(self.role[i] == self.Role.LEADER)
        within(len(self.log[i]) < self.max_log)
        self.log[i].append(self.Entry(term=self.term[i], change=change))

    @action(i=Elections.Server, j=Elections.Server, n=Index)
    def append_entries(self, i, j, n):
        """A leader sends a server the entries up to index n that it lacks (MsgApp), or none (MsgHeartbeat)."""
        require(n <= len(self.log[i]))
        self.reach(i, j, n)
        if self.log[j][:n] != self.log[i][:n]:
            self.log[j] = self.log[i][:n]
        self.commit_index[j] = max(self.commit_index[j], min(self.commit_index[i], n))

    @action(i=Elections.Server, j=Elections.Server, n=Index)
    def send_snapshot(self, i, j, n):
        """A leader sends a snapshot of its applied state and configuration at index n (MsgSnap, `restore`)."""
        require(self.commit_index[j] < n <= self.commit_index[i])
        require(all(entry.change is None for entry in self.log[i][self.applied[i] : n]))
        self.reach(i, j, n)
        self.commit_index[j] = n
        if self.log[j][:n] != self.log[i][:n]:
            self.log[j] = self.log[i][:n]
            for k in range(n):
                if self.log[i][k].change is not None:
                    self.config[j] = self.log[i][k].change
                    self.applied[j] = k + 1

    def reach(self, i, j, n):
        """Deliver a message from leader i: server j becomes its follower and acknowledges the log up to index n."""
        require(self.role[i] == self.Role.LEADER and i != j and self.term[j] <= self.term[i])
        self.observe_term(j, self.term[i])
        self.step_down(j)
        self.match_index[i][j] = max(self.match_index[i][j], n)

    @action(i=Elections.Server, n=Index)
    def advance_commit_index(self, i, n):
        """A leader commits up to an entry of its own term that a quorum has acknowledged (`maybeCommit`)."""
        require(self.role[i] == self.Role.LEADER and self.commit_index[i] < n <= len(self.log[i]))
        require(self.log[i][n - 1].term == self.term[i])
        require(self.has_majority(i, {j for j in self.Server if i == j or self.match_index[i][j] >= n}))
        self.commit_index[i] = n


class CampaignsWithOldVoters(EtcdRaft):
    """A server campaigns although it has not applied a change that it knows to be committed (etcd issue 7280).

    A server two changes behind wins a majority of the original voters, while a majority of the current voters elects
    another leader in the same term. One change is not enough, because consecutive configurations' quorums intersect.
    """

    expected = violates(election_safety, found_at={"max_log": 2}, hidden_at={"max_log": 1})

    def may_stand(self, i):
        """Let any voter campaign (unlike `hup`)."""
        return i in self.voters(i)


class TransfersToOldVoters(EtcdRaft):
    """A leadership transfer skips the check for unapplied changes (etcd issue 12133, second problem)."""

    expected = violates(election_safety, found_at={"max_log": 2}, hidden_at={"max_log": 1})

    def may_take_over(self, j):
        """Let any voter take over (unlike `hup`)."""
        return j in self.voters(j)


class OverlooksJointChanges(EtcdRaft):
    """The check for unapplied changes sees simple changes but not joint ones (etcd issue 12133, first problem)."""

    expected = violates(election_safety, found_at={"max_log": 2}, hidden_at={"max_log": 1})

    def holds_up(self, entry):
        """Ignore joint configurations (unlike `hasUnappliedConfChanges`)."""
        return entry.change is not None and len(entry.change.outgoing) == 0
