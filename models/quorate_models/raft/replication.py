"""Raft log replication (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, sections 5.3
and 5.4). The second layer, built on `elections`.
"""

from __future__ import annotations

from quorate import Bound, Int, Map, Message, Node, Param, Record, Seq, action, require, within
from quorate_invariants.raft import log_matching, state_machine_safety
from quorate_models.raft.elections import Elections


class Replication(Elections):
    """A leader appends requests to its log, replicates them, and commits the entries that a majority stores.

    An AppendEntries call and its response are one step here; the `messages` layer adds delays.
    """

    values = Param(1, minimum=1, maximum=16, doc="different client requests")
    max_log = Bound(1, minimum=0, doc="maximum log length")

    Value = Node(values)
    # Log indices start at 1, as in the paper; 0 precedes the first entry
    Index = Int(0, max_log)
    Entry = Record(term=Elections.Term, value=Value)
    AppendEntries = Message(
        src=Elections.Server,
        dst=Elections.Server,
        term=Elections.Term,
        prev_index=Index,
        prev_term=Elections.Term,
        entries=Seq(Entry, max_log),
        commit=Index,
    )

    # Persistent (figure 2)
    log = Map(Elections.Server, Seq(Entry, max_log), init=(), durable=True)
    # Volatile
    commit_index = Map(Elections.Server, Index, init=0)
    # On leaders, for each server: the next index to send, and the highest index known to be replicated
    next_index = Map(Elections.Server, Map(Elections.Server, Int(1, max_log + 1)), init=1)
    match_index = Map(Elections.Server, Map(Elections.Server, Index), init=0)

    diagram_variables = Elections.diagram_variables | {
        log_matching: ["term", "role", "log"],
        state_machine_safety: ["term", "role", "log", "commit_index"],
    }

    # -- the leader

    @action(i=Elections.Server, v=Value)
    def client_request(self, i, v):
        """The leader appends a client request to its log (5.3)."""
        require(self.role[i] == self.Role.LEADER)
        within(len(self.log[i]) < self.max_log)
        self.log[i].append(self.entry(i, v))

    def entry(self, i, v):
        """Return the log entry that leader i creates for request v (5.3)."""
        return self.Entry(term=self.term[i], value=v)

    @action(i=Elections.Server, j=Elections.Server, n=Index)
    def append_entries(self, i, j, n):
        """A leader sends a server one or more entries from nextIndex on, or a heartbeat if none remain (5.2, 5.3)."""
        require(self.role[i] == self.Role.LEADER and self.may_talk(i, j))
        prev = self.next_index[i][j] - 1
        require(prev < n <= len(self.log[i]) or prev == n == len(self.log[i]))
        self.transmit(
            self.AppendEntries(
                src=i,
                dst=j,
                term=self.term[i],
                prev_index=prev,
                prev_term=self.log[i][prev - 1].term if prev > 0 else 0,
                entries=self.log[i][prev:n],
                commit=min(self.commit_index[i], n),
            )
        )

    @action(i=Elections.Server)
    def advance_commit_index(self, i):
        """A leader commits the highest entry that a majority stores, if it is from the current term (5.3, 5.4.2)."""
        require(self.role[i] == self.Role.LEADER)
        agreed = max(n for n in range(len(self.log[i]) + 1) if self.replicated(i, n))
        require(agreed > self.commit_index[i] and self.may_commit(i, agreed))
        self.commit_up_to(i, agreed)

    def commit_up_to(self, i, n):
        """Leader i commits its entries up to index n. Commit only here, so that the proof sees it."""
        self.commit_index[i] = n

    def replicated(self, i, n):
        """Return whether a majority stores the leader's entries up to index n (5.3)."""
        return self.has_majority(i, {j for j in self.Server if self.acknowledges(i, j, n)})

    def acknowledges(self, i, j, n):
        """Return whether leader i knows that server j, possibly itself, stores its entries up to index n."""
        return i == j or self.match_index[i][j] >= n

    def may_commit(self, i, n):
        """Return whether entry n is from the current term; only such entries commit by counting replicas (5.4.2)."""
        return self.log[i][n - 1].term == self.term[i]

    def on_answer(self, m, success):
        """Advance matchIndex on success, decrement nextIndex on failure, and ignore a stale response (5.3)."""
        i = m.src
        j = m.dst
        self.observe_term(i, self.term[j])
        if self.role[i] == self.Role.LEADER and self.term[i] == m.term:
            if success:
                self.note_match(i, j, m.prev_index + len(m.entries))
                self.next_index[i][j] = self.match_index[i][j] + 1
            else:
                self.next_index[i][j] = max(self.next_index[i][j] - 1, self.match_index[i][j] + 1)

    def note_match(self, i, j, n):
        """Record that server j stores the entries up to n; matchIndex increases monotonically (figure 2)."""
        self.match_index[i][j] = max(self.match_index[i][j], n)

    # -- the follower

    def on_append_entries(self, m, answered):
        """Append the call's entries, unless its term is stale or the consistency check fails (5.3; figure 2)."""
        j = m.dst
        self.observe_term(j, m.term)
        success = False
        if m.term == self.term[j]:
            # A candidate yields to the winner. The receiver cannot be a leader, because a term has only one
            require(self.role[j] != self.Role.LEADER)
            self.step_down(j)
            success = self.consistent(m)
        if success:
            self.take_in(m)
            self.commit_index[j] = max(self.commit_index[j], m.commit)
        if answered:
            self.on_answer(m, success)

    def consistent(self, m):
        """Return whether the receiver's log has an entry at prevLogIndex with prevLogTerm (consistency check, 5.3)."""
        log = self.log[m.dst]
        return m.prev_index == 0 or (m.prev_index <= len(log) and log[m.prev_index - 1].term == m.prev_term)

    def take_in(self, m):
        """Delete conflicting entries and append the missing ones, if any (5.3; figure 2, AppendEntries, 3 and 4)."""
        if not self.has_already(m):
            self.replace_log(m.dst, self.log[m.dst][: m.prev_index] + m.entries)

    def replace_log(self, j, entries):
        """Server j adopts a prefix of its leader's log. Replace a log only here, so that the proof sees it."""
        self.log[j] = entries

    def has_already(self, m):
        """Return whether the receiver's log already contains every entry of the call."""
        log = self.log[m.dst]
        return m.prev_index + len(m.entries) <= len(log) and all(
            log[m.prev_index + k].term == m.entries[k].term for k in range(len(m.entries))
        )

    # -- the network (added by a later layer)

    def transmit(self, m):
        """Deliver the call and its response immediately."""
        self.on_append_entries(m, True)

    # -- the log in elections

    def up_to_date(self, i, j):
        """Return whether candidate i's log is at least as up to date as server j's (5.4.1)."""
        mine = self.last_term(i)
        theirs = self.last_term(j)
        return mine > theirs or (mine == theirs and len(self.log[i]) >= len(self.log[j]))

    def last_term(self, i):
        """Return the term of the last entry in server i's log, or 0 if the log is empty."""
        return self.log[i][-1].term if len(self.log[i]) > 0 else 0

    def become_leader(self, i):
        """Also initialize each follower's nextIndex to just past the leader's last entry (5.3)."""
        super().become_leader(i)
        for j in self.Server:
            self.next_index[i][j] = len(self.log[i]) + 1 if j != i else 1

    def step_down(self, i):
        """Also reset nextIndex and matchIndex, which only a leader uses."""
        super().step_down(i)
        for j in self.Server:
            self.next_index[i][j] = 1
            self.match_index[i][j] = 0

    def lose_memory(self, i):
        """Also reset the commit index, which is volatile (figure 2)."""
        super().lose_memory(i)
        self.commit_index[i] = 0
