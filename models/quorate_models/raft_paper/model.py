"""Raft as in Figure 2 of Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014).

Names and section numbers are the paper's, except that `src` is a message's candidateId or leaderId. Each action and
handler is one atomic step. `require` is a condition of the protocol, and `within` only bounds the search.
"""

from __future__ import annotations

from enum import Enum

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Seq,
    Set,
    action,
    after_step,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
    within,
)


class RaftPaper(Model):
    """Figure 2 of the Raft paper: servers restart, and messages are delayed, reordered, duplicated or lost."""

    idea = "Raft"

    # Majorities are counted when a reply arrives, so a single server would make no progress.
    servers = Param(3, minimum=2, doc="servers in the cluster")
    commands = Param(1, minimum=1, doc="different commands that clients send")
    max_term = Bound(2, minimum=1, doc="no election starts beyond this term")
    max_log = Bound(2, minimum=0, doc="maximum log length")
    restarts = Param(True, doc="servers restart, any number of times")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role in its current term (section 5.1)."""

        FOLLOWER = "follower"
        CANDIDATE = "candidate"
        LEADER = "leader"

    Server = Node(servers)
    Command = Node(commands)
    Term = Int(0, max_term)
    Index = Int(0, max_log)
    Entry = Record(term=Int(1, max_term), command=Command)
    Log = Seq(Entry, max_log)

    # Persistent state on all servers. `restart` keeps it, and `durable` makes an injected crash keep it too.
    current_term = Map(Server, Term, init=0, durable=True)
    voted_for = Map(Server, Server | None, init=None, durable=True)
    log = Map(Server, Log, init=[], durable=True)
    # Volatile state on all servers, on candidates and on leaders
    role = Map(Server, Role, init=Role.FOLLOWER)
    commit_index = Map(Server, Index, init=0)
    votes = Map(Server, Set(Server), init=set())
    next_index = Map(Server, Map(Server, Int(1, max_log + 1)), init=1)
    match_index = Map(Server, Map(Server, Index), init=0)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_log_index=Index, last_log_term=Term)
    VoteReply = Message(src=Server, dst=Server, term=Term, vote_granted=Bool())
    AppendEntries = Message(
        src=Server, dst=Server, term=Term, prev_log_index=Index, prev_log_term=Term, entries=Log, leader_commit=Index
    )
    # The paper's RPC layer pairs a reply with its request. Here, a success names the last index that matches.
    AppendReply = Message(src=Server, dst=Server, term=Term, success=Bool(), match_index=Index)
    # A sent message can be received at any later time, more than once or never.
    network = Network(RequestVote, VoteReply, AppendEntries, AppendReply)

    # -- All servers

    def term_at(self, i, index):
        """Return the term of the entry at `index` in the log of i. Indexes start at 1, and 0 has term 0."""
        return self.log[i][index - 1].term if index > 0 else 0

    def is_quorum(self, group):
        """Return whether a set of servers is a majority. The lemmas count in this way too."""
        return len(group) >= self.majority

    def update_term(self, i, term):
        """Convert to follower if a request or reply has a higher term (5.1)."""
        if term > self.current_term[i]:
            self.current_term[i] = term
            self.voted_for[i] = None
            self.role[i] = self.Role.FOLLOWER

    @action(i=Server)
    def restart(self, i):
        """A server restarts as a follower (5.2). Its other volatile state is reinitialized before its next use."""
        require(self.restarts)
        self.role[i] = self.Role.FOLLOWER
        self.commit_index[i] = 0

    # -- Leader election

    @action(i=Server)
    def start_election(self, i):
        """A follower or candidate times out, votes for itself and requests the other votes (5.2)."""
        require(self.role[i] != self.Role.LEADER)
        within(self.current_term[i] < self.max_term)
        self.current_term[i] += 1
        self.role[i] = self.Role.CANDIDATE
        self.voted_for[i] = i
        self.votes[i] = {i}
        last = len(self.log[i])
        for j in self.Server:
            if j != i:
                self.network.send(self.RequestVote(i, j, self.current_term[i], last, self.term_at(i, last)))

    @receive(RequestVote)
    def on_request_vote(self, m):
        """A server grants one vote per term, to a candidate whose log is up to date (5.2, 5.4)."""
        i = m.dst
        self.update_term(i, m.term)
        granted = m.term == self.current_term[i] and self.voted_for[i] in (None, m.src) and self.is_up_to_date(m)
        if granted:
            self.voted_for[i] = m.src
        self.network.send(self.VoteReply(i, m.src, self.current_term[i], granted))

    def is_up_to_date(self, m):
        """Return whether the candidate's log is at least as up to date as the receiver's (5.4.1)."""
        last = len(self.log[m.dst])
        return (m.last_log_term, m.last_log_index) >= (self.term_at(m.dst, last), last)

    @receive(VoteReply)
    def on_vote_reply(self, m):
        """A candidate counts a vote of its current term (5.2)."""
        i = m.dst
        self.update_term(i, m.term)
        if self.role[i] == self.Role.CANDIDATE and m.term == self.current_term[i] and m.vote_granted:
            self.count_vote(i, m.src)

    def count_vote(self, i, voter):
        """Add a vote, and become leader with the votes of a majority (5.2)."""
        self.votes[i].add(voter)
        if self.is_quorum(self.votes[i]):
            self.role[i] = self.Role.LEADER
            self.next_index[i] = dict.fromkeys(self.Server, len(self.log[i]) + 1)
            self.match_index[i] = dict.fromkeys(self.Server, 0)

    # -- Log replication

    @action(i=Server, command=Command)
    def client_request(self, i, command):
        """A leader appends a client's command to its log (5.3)."""
        require(self.role[i] == self.Role.LEADER)
        within(len(self.log[i]) < self.max_log)
        self.log[i].append(self.Entry(self.current_term[i], command))

    @action(i=Server, j=Server, count=Index)
    def append_entries(self, i, j, count):
        """A leader sends `count` entries, starting at nextIndex. With none, the request is a heartbeat (5.2, 5.3)."""
        require(self.role[i] == self.Role.LEADER and j != i)
        prev = self.next_index[i][j] - 1
        require(prev + count <= len(self.log[i]))
        entries = self.log[i][prev : prev + count]
        self.network.send(
            self.AppendEntries(i, j, self.current_term[i], prev, self.term_at(i, prev), entries, self.commit_index[i])
        )

    @receive(AppendEntries)
    def on_append_entries(self, m):
        """A server accepts the entries of its current leader, if they continue its log (5.1, 5.3)."""
        i = m.dst
        self.update_term(i, m.term)
        if m.term == self.current_term[i] and self.role[i] == self.Role.CANDIDATE:
            self.role[i] = self.Role.FOLLOWER
        if m.term < self.current_term[i] or not self.has_previous_entry(m):
            self.network.send(self.AppendReply(i, m.src, self.current_term[i], success=False, match_index=0))
            return
        self.append_new_entries(m)
        last_new = m.prev_log_index + len(m.entries)
        # commitIndex "increases monotonically", even if a request ends before it.
        self.commit_index[i] = max(self.commit_index[i], min(m.leader_commit, last_new))
        self.network.send(self.AppendReply(i, m.src, self.current_term[i], success=True, match_index=last_new))

    def has_previous_entry(self, m):
        """Return whether the receiver's log has an entry at prevLogIndex whose term is prevLogTerm (5.3)."""
        return m.prev_log_index <= len(self.log[m.dst]) and self.term_at(m.dst, m.prev_log_index) == m.prev_log_term

    def append_new_entries(self, m):
        """Delete a conflicting entry and all that follow it, and append the entries that the log lacks (5.3)."""
        i, prev = m.dst, m.prev_log_index
        for k in range(len(m.entries)):
            if prev + k >= len(self.log[i]) or self.log[i][prev + k].term != m.entries[k].term:
                self.log[i][prev + k :] = m.entries[k:]
                break

    @receive(AppendReply)
    def on_append_reply(self, m):
        """A leader records a follower's progress, or steps back one entry after any rejection (5.3)."""
        i, j = m.dst, m.src
        self.update_term(i, m.term)
        if self.role[i] != self.Role.LEADER or m.term < self.current_term[i]:
            return
        if m.success:
            self.match_index[i][j] = max(self.match_index[i][j], m.match_index)
            self.next_index[i][j] = self.match_index[i][j] + 1
            self.advance_commit_index(i)
        else:
            self.next_index[i][j] = max(self.next_index[i][j] - 1, 1)

    def advance_commit_index(self, i):
        """Commit the entries up to the highest index n that allows it (5.3, 5.4)."""
        old, last = self.commit_index[i], len(self.log[i])
        self.commit_index[i] = max((n for n in range(old + 1, last + 1) if self.may_commit(i, n)), default=old)

    def may_commit(self, i, n):
        """Return whether a majority has stored entry n, and its replicas count (5.3, 5.4)."""
        replicas = {j for j in self.Server if j == i or self.match_index[i][j] >= n}
        return self.is_quorum(replicas) and self.may_count_replicas(i, n)

    def may_count_replicas(self, i, n):
        """Return whether entry n is of the current term. Figure 8 shows why older ones do not count (5.4.2)."""
        return self.term_at(i, n) == self.current_term[i]

    # -- The properties of Figure 3

    # No restart or step-down may hide a violation, so each server keeps two records. The protocol does not read them.
    # The server's current term if it has won that term, and the entries that it has ever committed as a leader
    won = Map(Server, Term, init=0, durable=True)
    committed = Map(Server, Log, init=[], durable=True)

    @after_step(i=Server)
    def record(self, i):
        """Record what server i has won and committed, whichever step did it."""
        if self.role[i] == self.Role.LEADER:
            self.won[i] = self.current_term[i]
            known = len(self.committed[i])
            if known < self.commit_index[i] <= len(self.log[i]):
                self.committed[i] += self.log[i][known : self.commit_index[i]]
        elif self.won[i] < self.current_term[i]:
            self.won[i] = 0

    def leaders(self):
        """Return the servers that are leaders, of any term."""
        return {i for i in self.Server if self.role[i] == self.Role.LEADER}

    def stores(self, i, k, entry):
        """Return whether the log of i has this entry at position k. Positions start at 0."""
        return k < len(self.log[i]) and self.log[i][k] == entry

    @invariant
    def election_safety(self):
        """At most one leader is elected in a term, even one after the other (5.2)."""
        return all(i == j for i in self.Server for j in self.Server if self.won[i] == self.won[j] != 0)

    @step_invariant
    def leader_append_only(self, after):
        """No step of a leader overwrites or deletes an entry of its log (5.3)."""
        return all(after.log[i][: len(self.log[i])] == self.log[i] for i in self.leaders() & after.leaders())

    @invariant
    def log_matching(self):
        """Two logs that have an entry with the same index and term are identical up to that entry (5.3)."""
        return all(
            self.log[i][: k + 1] == self.log[j][: k + 1]
            for i in self.Server
            for j in self.Server
            for k in range(min(len(self.log[i]), len(self.log[j])))
            if self.log[i][k].term == self.log[j][k].term
        )

    @invariant
    def leader_completeness(self):
        """A leader has every entry that was ever committed in its term or in an earlier one (5.4)."""
        return all(
            self.stores(i, k, self.committed[j][k])
            for i in self.leaders()
            for j in self.Server
            if self.current_term[j] <= self.current_term[i]
            for k in range(len(self.committed[j]))
        )

    @invariant
    def state_machine_safety(self):
        """A server applies its log up to commitIndex, and no leader ever committed another entry there (5.4.3)."""
        return all(
            self.stores(i, k, self.committed[j][k])
            for i in self.Server
            for j in self.Server
            for k in range(min(self.commit_index[i], len(self.committed[j])))
        )

    @reachable
    def all_servers_commit(self):
        """In some run, every server commits a full log (5.3)."""
        return all(self.commit_index[i] == self.max_log for i in self.Server)
