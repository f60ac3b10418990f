"""Read-only queries in Raft that bypass the log (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.4:
processing read-only queries more efficiently; Ongaro & Ousterhout, 2014, section 8).
"""

from __future__ import annotations

from quorate import Int, Option, Param, Set, action, require, violates
from quorate_invariants import raft_witnesses
from quorate_invariants.raft import (
    commit_monotone,
    election_safety,
    leader_append_only,
    leader_completeness,
    leader_elected,
    match_monotone,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_invariants.raft_clients import (
    acknowledged_durable,
    applied_is_committed,
    leader_deposed_unknowing,
    linearizable_reads,
    machines_agree,
    read_of_a_write,
    read_while_parted,
    write_acknowledged,
)
from quorate_invariants.raft_witnesses import logs_conflict
from quorate_models.raft.state_machine import StateMachines


class Reads(StateMachines):
    """A client reads from a leader's state machine and must see every write that any client has seen before.

    The leader records its commit index as the read index, confirms its leadership with a majority, waits until it has
    applied the read index, and responds. One client reads at a time, and the writes it sees count as acknowledged.

    The network may split in two. Working links deliver messages instantly, so without a partition a leader learns at
    once that another has been elected.

    The default has 347,649 states; max_log=2 with crashes=0 has 2.6 M.
    """

    idea = "Raft"

    partitions = Param(1, minimum=0, maximum=4, doc="maximum number of partitions")
    reads = Param(1, minimum=0, maximum=4, doc="maximum number of answered reads")

    # The servers that are partitioned from the others
    away = Set(StateMachines.Server, init=set())
    parted = Int(0, partitions, init=0)
    # The pending read: its leader, the number of writes acknowledged at its start, the read index, the confirmations
    reader = Option(StateMachines.Server, init=None)
    known_then = Int(0, StateMachines.max_log, init=0)
    read_index = Int(0, StateMachines.max_log, init=0)
    confirmed = Set(StateMachines.Server, init=set())
    answered = Int(0, reads, init=0)

    properties = [
        election_safety,
        leader_append_only,
        leader_completeness,
        state_machine_safety,
        machines_agree,
        applied_is_committed,
        one_vote_per_term,
        commit_monotone,
        match_monotone,
        acknowledged_durable,
        linearizable_reads,
        leader_elected,
        write_acknowledged,
        read_of_a_write,
        read_while_parted,
        leader_deposed_unknowing,
        *raft_witnesses.OF_ALL_LAYERS,
        logs_conflict,
    ]

    @action(i=StateMachines.Server)
    def ask(self, i):
        """A leader starts a read, taking its commit index as the read index (dissertation, 6.4, steps 1 and 2)."""
        require(self.reader is None and self.answered < self.reads)
        require(self.role[i] == self.Role.LEADER and self.may_read(i))
        self.reader = i
        self.known_then = len(self.acknowledged)
        self.read_index = self.commit_index[i]
        self.confirmed = {i}

    @action(i=StateMachines.Server, j=StateMachines.Server)
    def confirm(self, i, j):
        """A heartbeat response confirms the leader or reveals a higher term (dissertation, 6.4, step 3)."""
        require(i == self.reader and j not in self.confirmed and self.may_talk(i, j))
        self.observe_term(i, self.term[j])
        if self.reader == i:
            self.observe_term(j, self.term[i])
            self.confirmed.add(j)

    @action(i=StateMachines.Server)
    def answer(self, i):
        """The leader has applied the read index and responds to the client (dissertation, 6.4, steps 4 and 5)."""
        require(i == self.reader and self.may_answer(i))
        self.answered += 1
        if len(self.machine[i]) > len(self.acknowledged):
            self.acknowledged = list(self.machine[i])
        self.forget_read()

    def may_read(self, i):
        """Return whether the leader has committed in its term, so its commit index is current (6.4, step 1)."""
        return self.commit_index[i] > 0 and self.log[i][self.commit_index[i] - 1].term == self.term[i]

    def may_answer(self, i):
        """Return whether a majority has confirmed the leader and it has applied the read index (6.4, steps 3 and 4)."""
        return self.has_majority(i, self.confirmed) and len(self.machine[i]) >= self.read_index

    def forget_read(self):
        """Clear the pending read."""
        self.reader = None
        self.known_then = 0
        self.read_index = 0
        self.confirmed = set()

    def step_down(self, i):
        """Also abandon the server's pending read."""
        super().step_down(i)
        if self.reader == i:
            self.forget_read()

    # -- the network

    @action(side=Set(StateMachines.Server))
    def partition(self, side):
        """At most half of the servers are partitioned from the others (5.2)."""
        require(self.parted < self.partitions and len(self.away) == 0)
        require(len(side) > 0 and 2 * len(side) <= self.servers)
        self.parted += 1
        self.away = side

    @action()
    def heal(self):
        """The partition heals."""
        require(len(self.away) > 0)
        self.away = set()

    def may_talk(self, i, j):
        """Return whether two servers are on the same side of the partition."""
        return i != j and (i in self.away) == (j in self.away)

    def become_leader(self, i):
        """Also send heartbeats at once, so that reachable servers adopt the new term (5.2; figure 2, leaders)."""
        super().become_leader(i)
        for j in self.Server:
            if self.may_talk(i, j):
                self.observe_term(j, self.term[i])


class AnswersAlone(Reads):
    """A leader serves a read without confirming with a majority that it is still the leader.

    A partitioned leader does not know that the others have elected a new leader and committed a write. This takes two
    entries: one that the old leader commits so that it may serve reads, and one that it misses.
    """

    properties = [linearizable_reads, leader_elected, write_acknowledged, read_of_a_write]
    expected = violates(
        linearizable_reads,
        found_at={"servers": 3, "max_term": 2, "max_log": 2, "crashes": 0, "partitions": 1},
        hidden_at={"servers": 3, "max_term": 2, "max_log": 2, "crashes": 0, "partitions": 0},
    )

    def may_answer(self, i):
        """Skip the leadership confirmation (violates the dissertation, 6.4, step 3)."""
        return len(self.machine[i]) >= self.read_index


class ReadsBeforeItCommits(Reads):
    """A new leader records the read index before it has committed an entry of its own term.

    Its log has every committed entry, but its commit index may lag. A majority confirms it, and its response omits an
    acknowledged write. With one term, the only leader has committed the write itself.
    """

    expected = violates(
        linearizable_reads,
        found_at={"servers": 2, "max_term": 2, "max_log": 1, "crashes": 0, "partitions": 0},
        hidden_at={"servers": 2, "max_term": 1, "max_log": 1, "crashes": 0, "partitions": 0},
    )

    def may_read(self, i):
        """Let any leader serve reads (violates the dissertation, 6.4, step 1)."""
        return True
