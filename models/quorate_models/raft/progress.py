"""Liveness of log replication in Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014,
sections 5.3 and 5.6: a steady leader makes progress).
"""

from __future__ import annotations

from quorate import Bool, Set, action, leads_to, require, violates
from quorate_invariants.raft import election_safety, leader_elected
from quorate_invariants.raft_liveness import leader_comes, request_applied, requested
from quorate_models.raft_liveness import RaftLiveness


class Progress(RaftLiveness):
    """A client makes one request at any time, and the elected leader gets every server to apply it.

    Elections and their timing assumptions come from `raft-liveness`. Once there is a leader, its heartbeats prevent
    further elections. AppendEntries is weakly fair for each follower.
    """

    idea = "Raft"

    has_request = Bool(init=False)
    # The servers that have the entry in their logs, and the servers that have applied it
    has_entry = Set(RaftLiveness.Server, init=set())
    has_applied = Set(RaftLiveness.Server, init=set())

    request_leads_to_applied = leads_to(requested, request_applied)
    properties = [election_safety, leader_comes, leader_elected]

    nobody_leads = violates("request_leads_to_applied", found_at={"servers": 4})

    @action()
    def request(self):
        """A client makes its request, and retries until a leader accepts it (section 8)."""
        require(not self.has_request)
        self.has_request = True

    @action(fair="weak", i=RaftLiveness.Server)
    def append(self, i):
        """The leader appends the request to its log (5.3)."""
        require(self.role[i] == self.Role.LEADER and self.has_request)
        self.has_entry.add(i)

    @action(fair="weak", fair_per=("i", "j"), i=RaftLiveness.Server, j=RaftLiveness.Server)
    def append_entries(self, i, j):
        """The leader replicates the entry to a follower, which applies it if it is committed (5.3)."""
        require(self.role[i] == self.Role.LEADER and i in self.has_entry and i != j)
        self.has_entry.add(j)
        if i in self.has_applied:
            self.has_applied.add(j)

    @action(fair="weak", i=RaftLiveness.Server)
    def apply(self, i):
        """The leader applies the entry once a majority has it (5.3)."""
        require(self.role[i] == self.Role.LEADER and len(self.has_entry) >= self.majority)
        self.has_applied.add(i)


class RetriesNoMore(Progress):
    """A leader sends an entry once and does not retry if the call is lost.

    Section 5.3 requires retrying "indefinitely"; nothing else recovers a lost call. A single server makes no calls.
    """

    expected = violates("request_leads_to_applied", found_at={"servers": 2}, hidden_at={"servers": 1})

    @action(i=RaftLiveness.Server, j=RaftLiveness.Server)
    def append_entries(self, i, j):
        """The leader sends the entry without fairness, so it may never arrive (violates 5.3)."""
        super().append_entries(i, j)
