"""Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, section 5, cited by section).

An action-by-action translation of the TLA+ specification in Ongaro's dissertation ("Consensus: Bridging Theory and
Practice", 2014, appendix B), without its history variables, restarts, and message duplication and loss. The bounds are
a state constraint, so the counts of distinct and generated states match TLC's.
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
    constraint,
    receive,
    require,
    violates,
)
from quorate_invariants.raft import (
    election_safety,
    entry_committed,
    leader_append_only,
    leader_completeness,
    leader_elected,
    log_matching,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_invariants.raft_lemmas import (
    appends_match_the_logs,
    entries_are_of_elected_leaders,
    leaders_have_a_majority,
    leaders_have_their_entries,
    votes_are_counted_once,
    votes_were_given,
)
from quorate_invariants.raft_witnesses import committed_by_majority, majority_suffices

# The paper's guarantees and their consequences; the other properties describe rules that servers follow
PROMISES = [
    election_safety,
    leader_append_only,
    log_matching,
    leader_completeness,
    state_machine_safety,
    one_vote_per_term,
    leader_elected,
    entry_committed,
]


class RaftTla(Model):
    """Servers elect a leader, which replicates a log of client requests to them.

    Steps are fine-grained: a server votes for itself by sending itself a message, adopts a higher term and handles the
    message that carried it in separate steps, and repairs its log one entry at a time. Messages are delayed, and are
    reordered only if `max_messages` exceeds its default of 1.

    The default has 341,387 states. max_log=0 with max_messages=2 has 1.1 M,
    max_term=3 with values=2 has 12.7 M, max_term=4 has 101 M (5 GB),
    and servers=4 has 187 M (10 GB).
    """

    idea = "TLA+ ports"

    servers = Param(3, minimum=1, maximum=64, doc="servers in the cluster")
    values = Param(1, minimum=1, maximum=64, doc="different client requests")
    max_term = Bound(2, minimum=1, doc="the highest term; all begin in term 1")
    max_log = Bound(1, minimum=0, doc="maximum log length")
    max_messages = Bound(1, minimum=1, doc="distinct messages in flight at once; 1 means no reordering")

    majority = servers // 2 + 1

    class Role(Enum):
        """A server's role in its current term (section 5.1, figure 4)."""

        FOLLOWER = "follower"
        CANDIDATE = "candidate"
        LEADER = "leader"

    Server = Node(servers)
    Value = Node(values)
    # A step can exceed a bound by one before the constraint discards its state, so the types leave room. Terms and
    # indices start at 1; term 0 is the last term of an empty log, and index 0 precedes the first entry
    Term = Int(0, max_term + 1)
    Index = Int(0, max_log + 1)
    Entry = Record(term=Term, value=Value)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_term=Term, last_index=Index)
    Vote = Message(src=Server, dst=Server, term=Term, granted=Bool())
    AppendEntries = Message(
        src=Server, dst=Server, term=Term, prev_index=Index, prev_term=Term, entries=Seq(Entry, 1), commit=Index
    )
    Appended = Message(src=Server, dst=Server, term=Term, success=Bool(), match=Index)

    # Persistent (figure 2)
    term = Map(Server, Term, init=1, durable=True)
    voted_for = Map(Server, Server | None, init=None, durable=True)
    log = Map(Server, Seq(Entry, max_log + 1), init=(), durable=True)
    # Volatile
    role = Map(Server, Role, init=Role.FOLLOWER)
    commit_index = Map(Server, Index, init=0)
    # On candidates: the servers that responded in this term, and those that granted their vote
    responded = Map(Server, Set(Server), init=set())
    votes = Map(Server, Set(Server), init=set())
    # On leaders, for each server: the next index to send, and the highest index known to be replicated
    next_index = Map(Server, Map(Server, Int(1, max_log + 2)), init=1)
    match_index = Map(Server, Map(Server, Index), init=0)

    network = Network(RequestVote, Vote, AppendEntries, Appended, duplicates=False, capacity=max_messages + 1)

    properties = [*PROMISES, majority_suffices, committed_by_majority]
    diagram_variables = {election_safety: ["term", "voted_for", "role", "votes"]}
    lemmas = [
        votes_were_given,
        votes_are_counted_once,
        leaders_have_a_majority,
        entries_are_of_elected_leaders,
        leaders_have_their_entries,
        appends_match_the_logs,
    ]

    @constraint
    def bounds(self):
        """Terms, logs and messages stay within their bounds, and no two messages in flight are equal (CONSTRAINT)."""
        return (
            all(self.term[i] <= self.max_term and len(self.log[i]) <= self.max_log for i in self.Server)
            and len(self.network) <= self.max_messages
            and all(self.network.count(m) == 1 for m in self.network.of(self.RequestVote))
            and all(self.network.count(m) == 1 for m in self.network.of(self.Vote))
            and all(self.network.count(m) == 1 for m in self.network.of(self.AppendEntries))
            and all(self.network.count(m) == 1 for m in self.network.of(self.Appended))
        )

    # -- elections (section 5.2)

    @action(i=Server)
    def time_out(self, i):
        """A follower or candidate times out and starts an election (5.2; Timeout)."""
        require(self.role[i] != self.Role.LEADER)
        self.term[i] += 1
        self.role[i] = self.Role.CANDIDATE
        self.voted_for[i] = None
        self.responded[i] = set()
        self.votes[i] = set()

    @action(i=Server, j=Server)
    def request_vote(self, i, j):
        """A candidate requests a vote from a server, possibly itself, that has not responded yet (5.2; RequestVote)."""
        require(self.role[i] == self.Role.CANDIDATE and j not in self.responded[i])
        last_index = len(self.log[i])
        self.network.send(
            self.RequestVote(src=i, dst=j, term=self.term[i], last_term=self.last_term(i), last_index=last_index)
        )

    @receive(RequestVote)
    def on_request_vote(self, m):
        """A server votes for the first candidate with an up-to-date log (5.2, 5.4.1; HandleRequestVoteRequest)."""
        i = m.dst
        if m.term > self.term[i]:
            self.update_term(m)
        else:
            granted = m.term == self.term[i] and self.up_to_date(m) and self.voted_for[i] in (None, m.src)
            if granted:
                self.voted_for[i] = m.src
            self.network.send(self.Vote(src=i, dst=m.src, term=self.term[i], granted=granted))

    def up_to_date(self, m):
        """Return whether the candidate's log is at least as up to date as the voter's (5.4.1)."""
        last_term = self.last_term(m.dst)
        return m.last_term > last_term or (m.last_term == last_term and m.last_index >= len(self.log[m.dst]))

    @receive(Vote)
    def on_vote(self, m):
        """A server records a vote response unless it is stale (5.2; HandleRequestVoteResponse, DropStaleResponse)."""
        i = m.dst
        if m.term > self.term[i]:
            self.update_term(m)
        elif m.term == self.term[i]:
            self.responded[i].add(m.src)
            if m.granted:
                self.votes[i].add(m.src)

    @action(i=Server)
    def become_leader(self, i):
        """A candidate with the votes of a majority becomes leader (5.2; BecomeLeader)."""
        require(self.role[i] == self.Role.CANDIDATE and len(self.votes[i]) >= self.majority)
        self.role[i] = self.Role.LEADER
        for j in self.Server:
            self.next_index[i][j] = len(self.log[i]) + 1
            self.match_index[i][j] = 0

    # -- log replication (section 5.3)

    @action(i=Server, v=Value)
    def client_request(self, i, v):
        """The leader appends a client's value to its log (5.3; ClientRequest)."""
        require(self.role[i] == self.Role.LEADER)
        self.log[i].append(self.Entry(term=self.term[i], value=v))

    @action(i=Server, j=Server)
    def append_entries(self, i, j):
        """A leader sends a server its next entry, or a heartbeat if none remains (5.3; AppendEntries)."""
        require(self.role[i] == self.Role.LEADER and i != j)
        prev = self.next_index[i][j] - 1
        entries = self.log[i][prev : prev + 1]
        self.network.send(
            self.AppendEntries(
                src=i,
                dst=j,
                term=self.term[i],
                prev_index=prev,
                prev_term=self.log[i][prev - 1].term if prev > 0 else 0,
                entries=entries,
                commit=min(self.commit_index[i], prev + len(entries)),
            )
        )

    @receive(AppendEntries)
    def on_append_entries(self, m):
        """A server runs the consistency check, deletes conflicts and appends (5.3; HandleAppendEntriesRequest)."""
        i = m.dst
        if m.term > self.term[i]:
            self.update_term(m)
        elif m.term < self.term[i]:
            self.answer(m, False, 0)
        elif self.role[i] == self.Role.CANDIDATE:
            self.role[i] = self.Role.FOLLOWER
            self.keep(m)
        else:
            # The receiver cannot be a leader, because a term has only one
            require(self.role[i] == self.Role.FOLLOWER)
            self.replicate(m)

    def replicate(self, m):
        """Take one follower step: reject, acknowledge, delete the last entry on a conflict, or append (5.3)."""
        log = self.log[m.dst]
        if m.prev_index > 0 and (m.prev_index > len(log) or log[m.prev_index - 1].term != m.prev_term):
            self.answer(m, False, 0)
        elif len(m.entries) == 0 or (len(log) > m.prev_index and log[m.prev_index].term == m.entries[0].term):
            self.commit_index[m.dst] = m.commit
            self.answer(m, True, m.prev_index + len(m.entries))
        elif len(log) > m.prev_index:
            self.log[m.dst] = log[:-1]
            self.keep(m)
        else:
            self.log[m.dst].append(m.entries[0])
            self.keep(m)

    def answer(self, m, success, match):
        """Respond to AppendEntries with the highest index known to match the leader's log (5.3)."""
        self.network.send(self.Appended(src=m.dst, dst=m.src, term=self.term[m.dst], success=success, match=match))

    @receive(Appended)
    def on_appended(self, m):
        """A leader advances matchIndex or decrements nextIndex, and drops stale responses (5.3;
        HandleAppendEntriesResponse, DropStaleResponse).
        """
        i = m.dst
        if m.term > self.term[i]:
            self.update_term(m)
        elif m.term == self.term[i] and m.success:
            self.next_index[i][m.src] = m.match + 1
            self.match_index[i][m.src] = m.match
        elif m.term == self.term[i]:
            self.next_index[i][m.src] = max(self.next_index[i][m.src] - 1, 1)

    @action(i=Server)
    def advance_commit_index(self, i):
        """A leader commits the highest entry on a majority, if it is from its term (5.4.2; AdvanceCommitIndex)."""
        require(self.role[i] == self.Role.LEADER)
        agreed = max(n for n in range(len(self.log[i]) + 1) if self.replicated(i, n))
        if agreed > 0 and self.may_commit(i, agreed):
            self.commit_index[i] = agreed

    def replicated(self, i, n):
        """Return whether a majority, including the leader, stores the leader's entries up to index n (5.3)."""
        return sum(1 for j in self.Server if j == i or self.match_index[i][j] >= n) >= self.majority

    def may_commit(self, i, n):
        """Return whether entry n is from the current term; only such entries commit by counting replicas (5.4.2)."""
        return self.log[i][n - 1].term == self.term[i]

    # -- terms and messages (section 5.1)

    def last_term(self, i):
        """Return the term of the last entry in server i's log, or 0 if the log is empty."""
        return self.log[i][-1].term if len(self.log[i]) > 0 else 0

    def update_term(self, m):
        """Adopt the message's higher term, step down, and keep the message for a later step (5.1; UpdateTerm)."""
        self.term[m.dst] = m.term
        self.role[m.dst] = self.Role.FOLLOWER
        self.voted_for[m.dst] = None
        self.keep(m)

    def keep(self, m):
        """Put a received message back into the network for a later step."""
        self.network.send(m)


class VoteWithoutLog(RaftTla):
    """A server grants its vote without checking that the candidate's log is up to date.

    A leader can then be elected without an entry that was committed in the previous term. With two servers a majority
    is both, so every server has every committed entry.
    """

    properties = PROMISES

    expected = violates(
        leader_completeness, found_at={"servers": 3, "max_term": 3}, hidden_at={"servers": 2, "max_term": 3}
    )

    def up_to_date(self, m):
        """Treat every log as up to date (violates 5.4.1)."""
        return True


class DoubleVote(RaftTla):
    """A server does not record its vote, so it votes for every candidate of its term.

    With a single server there is only one candidate.
    """

    properties = PROMISES

    expected = violates(election_safety, found_at={"servers": 2}, hidden_at={"servers": 1})

    def on_request_vote(self, m):
        """A server responds to a vote request without checking its earlier vote (violates 5.2)."""
        if m.term > self.term[m.dst]:
            self.update_term(m)
        else:
            granted = m.term == self.term[m.dst] and self.up_to_date(m)
            self.network.send(self.Vote(src=m.dst, dst=m.src, term=self.term[m.dst], granted=granted))
