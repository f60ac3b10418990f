"""Raft with single-server membership changes (Ongaro, "Consensus: Bridging Theory and Practice", 2014, chapter 4),
including the 2015 fix: a leader first commits an entry of its own term (Ongaro, "bug in single-server membership
changes", on the raft-dev list).
"""

from __future__ import annotations

from quorate import Bound, Int, Map, Message, Param, Record, Seq, Set, action, init, require, violates, within
from quorate_invariants import raft_witnesses
from quorate_invariants.raft import (
    change_committed,
    commit_monotone,
    election_safety,
    leader_append_only,
    leader_completeness,
    leader_elected,
    log_matching,
    match_monotone,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_models.raft.elections import Elections
from quorate_models.raft.replication import Replication


class Membership(Replication):
    """Log entries carry the cluster configuration, and each server uses the latest one in its log.

    A client request repeats the current configuration: its command is irrelevant here, and it serves as the first entry
    of a term. A leader never removes itself.

    The default has 224,334 states. servers=4 with members=3, changes=1 and max_log=2 has 1.9 M, and
    servers=4 with members=4, max_term=3, max_log=2 and crashes=0 has 10.7 M.
    """

    idea = "Raft"

    servers = Param(3, minimum=1, maximum=8, doc="servers that may be members")
    members = Param(2, minimum=1, maximum=8, doc="initial number of members")
    changes = Param(2, minimum=0, maximum=8, doc="maximum number of membership changes")
    max_log = Bound(3, minimum=0, doc="maximum log length")

    Entry = Record(term=Elections.Term, members=Set(Elections.Server))
    AppendEntries = Message(
        src=Elections.Server,
        dst=Elections.Server,
        term=Elections.Term,
        prev_index=Replication.Index,
        prev_term=Elections.Term,
        entries=Seq(Entry, Replication.max_log),
        commit=Replication.Index,
    )

    log = Map(Elections.Server, Seq(Entry, Replication.max_log), init=(), durable=True)
    # The initial configuration
    first = Set(Elections.Server, init=...)
    changed = Int(0, changes, init=0)

    properties = [
        election_safety,
        leader_append_only,
        log_matching,
        leader_completeness,
        state_machine_safety,
        one_vote_per_term,
        commit_monotone,
        match_monotone,
        leader_elected,
        change_committed,
        *raft_witnesses.OF_ALL_LAYERS,
    ]

    @init(group=Set(Elections.Server))
    def begin(self, group):
        """A subset of the servers forms the initial configuration (dissertation, 4.1)."""
        require(len(group) == min(self.members, self.servers))
        self.first = group

    @action(i=Elections.Server, j=Elections.Server)
    def change(self, i, j):
        """A leader adds or removes one server, once the previous change is committed (dissertation, 4.1)."""
        require(self.role[i] == self.Role.LEADER and j != i and self.changed < self.changes)
        require(self.config(i) == self.config_at(i, self.commit_index[i]) and self.may_change(i))
        within(len(self.log[i]) < self.max_log)
        members = self.config(i)
        self.changed += 1
        self.log[i].append(self.Entry(term=self.term[i], members=members - {j} if j in members else members | {j}))

    def may_change(self, i):
        """Return whether the leader has committed an entry of its own term (the 2015 fix)."""
        return self.commit_index[i] > 0 and self.log[i][self.commit_index[i] - 1].term == self.term[i]

    def config(self, i):
        """Return the latest configuration in server i's log, committed or not (dissertation, 4.1)."""
        return self.config_at(i, len(self.log[i]))

    def config_at(self, i, n):
        """Return the configuration at index n of server i's log."""
        return self.log[i][n - 1].members if n > 0 else self.first

    def entry(self, i, v):
        """Return an entry that keeps the current configuration."""
        return self.Entry(term=self.term[i], members=self.config(i))

    def has_majority(self, i, group):
        """Return whether the group contains a majority of server i's configuration (dissertation, 4.1)."""
        return 2 * len(group & self.config(i)) > len(self.config(i))

    def may_stand(self, i):
        """Let only members start an election (dissertation, 4.2.2)."""
        return i in self.config(i)

    def may_talk(self, i, j):
        """Call only members of the caller's configuration; any server responds (dissertation, 4.2.3)."""
        return i != j and j in self.config(i)


class ChangesBeforeItCommits(Membership):
    """A leader starts a membership change before it has committed an entry of its own term.

    The dissertation originally allowed this. One leader appends a change without replicating it; the next, elected by
    the old configuration, commits a different change. The first is then reelected by a majority of its own
    configuration, which need not intersect a majority of the other. Two terms, or one change, are not enough.
    """

    expected = violates(
        leader_completeness,
        found_at={"servers": 4, "members": 4, "changes": 2, "max_term": 3, "max_log": 1, "crashes": 0},
        hidden_at={"servers": 3, "members": 3, "changes": 1, "max_term": 3, "max_log": 1, "crashes": 0},
    )

    def may_change(self, i):
        """Allow a change at once (violates the 2015 fix)."""
        return True
