"""Raft as it is deployed (Ongaro, "Consensus: Bridging Theory and Practice", 2014; numbers are its sections).

This file has only the protocol. `safety.py` adds the safety properties, and `progress.py` the liveness properties.
Log indexes start at 1, as in the dissertation, so the entry at index n is `log[i][n - 1]`.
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
    Option,
    Param,
    Record,
    Seq,
    Set,
    action,
    init,
    receive,
    require,
    within,
)


class Role(Enum):
    """A server's state (3.3, 9.6)."""

    FOLLOWER, PRE_CANDIDATE, CANDIDATE, LEADER = range(4)


class Membership(Enum):
    """The permitted kind of configuration change."""

    FIXED = "fixed"
    SINGLE = "single"
    JOINT = "joint"


class Protocol(Model):
    """Elections and log replication, with optional features that parameters switch on."""

    servers = Param(3, minimum=1, maximum=16, doc="servers, including any outside the first configuration")
    values = Param(1, minimum=1, maximum=16, doc="different client commands")
    max_term = Bound(2, minimum=1, doc="highest term")
    max_log = Bound(1, minimum=0, doc="entries per log")
    late = Bound(1, minimum=0, doc="messages that are delayed at the same time")
    duplication = Param(True, doc="the network may duplicate a late message")
    crashes = Param(0, minimum=0, maximum=16, doc="crashes, each followed by a restart")

    async_disk = Param(False, doc="a crash loses the writes since the last sync (3.8, 10.2.1)")
    transfer = Param(False, doc="leadership transfer (3.10)")
    membership = Param(Membership.FIXED, doc="change one server at a time (4.1), or by joint consensus (4.3)")
    changes = Param(1, minimum=0, maximum=16, doc="requests to change the membership, unless it is fixed")
    learners = Param(False, doc="members that do not vote (4.2.1)")
    snapshots = Param(False, doc="log compaction and InstallSnapshot (5.1)")
    check_quorum = Param(False, doc="an isolated leader steps down (6.2), and a working one is not disrupted (4.2.3)")
    reads = Param(1, minimum=0, maximum=16, doc="ReadIndex reads (6.4)")
    pre_vote = Param(False, doc="poll the voters before an election (9.6)")

    Role = Role
    Membership = Membership
    Server = Node(servers)
    Value = Node(values)
    Term = Int(0, max_term)
    Index = Int(0, max_log)
    ReadId = Int(0, reads)
    # `outgoing` is C_old in a joint configuration, and is otherwise empty.
    Config = Record(voters=Set(Server), outgoing=Set(Server), learners=Set(Server))
    # An entry has either a client's command or a configuration.
    Entry = Record(term=Term, value=Option(Value), config=Option(Config))
    Entries = Seq(Entry, max_log)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_log_index=Index, last_log_term=Term, transfer=Bool())
    RequestVoteReply = Message(src=Server, dst=Server, term=Term, vote_granted=Bool())
    AppendEntries = Message(
        src=Server,
        dst=Server,
        term=Term,
        prev_log_index=Index,
        prev_log_term=Term,
        entries=Entries,
        leader_commit=Index,
    )
    # `index` is the last index that matches the leader's log. After a failure, it is the follower's last index.
    AppendEntriesReply = Message(src=Server, dst=Server, term=Term, success=Bool(), index=Index)
    TimeoutNow = Message(src=Server, dst=Server, term=Term)
    # `data` is the state machine, represented by the entries that it has applied. The reply is an AppendEntriesReply.
    InstallSnapshot = Message(src=Server, dst=Server, term=Term, data=Entries, last_config=Config)
    Heartbeat = Message(src=Server, dst=Server, term=Term, read_id=ReadId)
    HeartbeatReply = Message(src=Server, dst=Server, term=Term, read_id=ReadId)
    PreVote = Message(src=Server, dst=Server, term=Term, last_log_index=Index, last_log_term=Term)
    PreVoteReply = Message(src=Server, dst=Server, term=Term, vote_granted=Bool())

    Request = RequestVote | AppendEntries | TimeoutNow | InstallSnapshot | Heartbeat | PreVote
    Reply = RequestVoteReply | AppendEntriesReply | HeartbeatReply | PreVoteReply
    network = Network(Request | Reply, duplicates=False, loss=True, capacity=late + 1, late=late)

    # Persistent state (figure 3.1), as the server sees it in memory
    current_term = Map(Server, Term, init=0)
    voted_for = Map(Server, Option(Server), init=None)
    log = Map(Server, Entries, init=())
    # The copy on disk
    disk_term = Map(Server, Term, init=0)
    disk_vote = Map(Server, Option(Server), init=None)
    disk_index = Map(Server, Index, init=0)
    # The snapshot, also on disk. The compacted entries stay in `log`, but only to represent its state machine.
    snapshot_index = Map(Server, Index, init=0)
    snapshot_config = Map(Server, Config, init=...)

    # Volatile state. A server applies an entry as soon as it commits it, so lastApplied equals commitIndex.
    role = Map(Server, Role, init=Role.FOLLOWER)
    commit_index = Map(Server, Index, init=0)
    config = Map(Server, Config, init=...)
    # Volatile state of followers
    hears_leader = Map(Server, Bool(), init=False)
    # Volatile state of candidates
    votes = Map(Server, Set(Server), init=set())
    may_disrupt = Map(Server, Bool(), init=False)
    # Volatile state of leaders. `read_id` is 0 if no read is pending.
    next_index = Map(Server, Map(Server, Int(1, max_log + 1)), init=1)
    match_index = Map(Server, Map(Server, Index), init=0)
    transfer_target = Map(Server, Option(Server), init=None)
    responsive = Map(Server, Set(Server), init=set())
    read_id = Map(Server, ReadId, init=0)
    read_index = Map(Server, Index, init=0)
    read_acks = Map(Server, Set(Server), init=set())

    # Event counts for the whole cluster
    crashed = Int(0, crashes, init=0)
    changed = Int(0, changes, init=0)
    reads_begun = Int(0, reads, init=0)

    @init(voters=Set(Server), learners=Set(Server))
    def bootstrap(self, voters, learners):
        """All servers start with the same configuration (4.4), which omits servers only if they can be added."""
        require(len(voters) > 0 and voters.isdisjoint(learners))
        require(self.learners or not learners)
        require(self.membership != Membership.FIXED or all(i in voters or i in learners for i in self.Server))
        for i in self.Server:
            self.snapshot_config[i] = self.Config(voters=voters, outgoing=set(), learners=learners)
            self.config[i] = self.snapshot_config[i]

    # -- 3.3: Terms, roles and RPCs

    def update_term(self, i, term):
        """Adopt a higher term from a request or a reply, and become a follower."""
        if term > self.current_term[i]:
            self.current_term[i] = term
            self.voted_for[i] = None
            self.become(i, Role.FOLLOWER)
            self.write(i)

    def become(self, i, role):
        """Change the role, and reset the volatile state of the previous one."""
        self.role[i] = role
        self.hears_leader[i] = False
        self.votes[i] = set()
        self.may_disrupt[i] = False
        for j in self.Server:
            self.next_index[i][j] = 1
            self.match_index[i][j] = 0
        self.transfer_target[i] = None
        self.responsive[i] = set()
        self.read_id[i] = 0
        self.read_index[i] = 0
        self.read_acks[i] = set()

    def is_current(self, m, role):
        """Return True if a message is of its receiver's term, and the receiver has this role."""
        return m.term == self.current_term[m.dst] and self.role[m.dst] == role

    def send(self, m):
        """Send a message. The network may delay or lose it."""
        self.network.send(m)

    def reply(self, m):
        """Update stable storage before responding (figure 3.1)."""
        self.sync(m.src)
        self.send(m)

    @receive(Request | Reply)
    def duplicate(self, m):
        """The network duplicates a message."""
        require(self.duplication)
        within(len(self.network) < self.late)
        self.network.send(m)
        self.network.send(m)

    # -- 3.4, 3.6.1: Leader election

    @action(i=Server)
    def time_out(self, i):
        """A server's election timeout elapses."""
        require(self.role[i] != Role.LEADER and self.may_campaign(i))
        if self.pre_vote:
            self.start_pre_vote(i)
        else:
            self.start_election(i)

    def start_election(self, i):
        """Start a new term, and vote for oneself."""
        within(self.current_term[i] < self.max_term)
        self.current_term[i] += 1
        self.become(i, Role.CANDIDATE)
        self.grant_vote(i, i)
        self.sync(i)
        self.count_vote(i, i)

    @action(i=Server, j=Server)
    def request_vote(self, i, j):
        """A candidate asks for a vote, or asks again."""
        require(self.role[i] == Role.CANDIDATE and j != i and self.is_voter(i, j))
        self.send(
            self.RequestVote(
                src=i,
                dst=j,
                term=self.current_term[i],
                last_log_index=len(self.log[i]),
                last_log_term=self.last_log_term(i),
                transfer=self.may_disrupt[i],
            )
        )

    @receive(RequestVote)
    def handle_request_vote(self, m):
        """A server votes for at most one candidate per term. It does not consult its configuration (4.1)."""
        j = m.dst
        if self.is_disruptive(m):
            return
        self.update_term(j, m.term)
        granted = m.term == self.current_term[j] and self.may_vote(j, m.src) and self.is_up_to_date(m)
        if granted:
            self.grant_vote(j, m.src)
        self.reply(self.RequestVoteReply(src=j, dst=m.src, term=self.current_term[j], vote_granted=granted))

    def may_vote(self, j, candidate):
        """Return True unless the server has voted for another candidate in its term."""
        return self.voted_for[j] is None or self.voted_for[j] == candidate

    def is_up_to_date(self, m):
        """Return True if the candidate's log is at least as up-to-date as the voter's."""
        return (m.last_log_term, m.last_log_index) >= (self.last_log_term(m.dst), len(self.log[m.dst]))

    def grant_vote(self, j, candidate):
        """Record a vote in memory."""
        self.voted_for[j] = candidate

    @receive(RequestVoteReply)
    def handle_request_vote_reply(self, m):
        """A candidate counts a vote of its current election."""
        self.update_term(m.dst, m.term)
        if m.vote_granted and self.is_current(m, Role.CANDIDATE):
            self.count_vote(m.dst, m.src)

    def count_vote(self, i, voter):
        """Count a vote, and win the election with a quorum."""
        self.votes[i].add(voter)
        if self.is_quorum(i, self.votes[i]):
            self.become_leader(i)

    def become_leader(self, i):
        """Start to lead, and assume that every follower has the whole log."""
        self.become(i, Role.LEADER)
        for j in self.Server:
            if j != i:
                self.next_index[i][j] = len(self.log[i]) + 1

    # -- 3.5: Log replication

    def term_at(self, i, n):
        """Return the term of the entry at index n. A snapshot keeps the term of its last entry (5.1)."""
        assert n >= self.snapshot_index[i], "no access to a compacted entry"
        return self.log[i][n - 1].term if n > 0 else 0

    def entries_after(self, i, n, last):
        """Return the entries from index n + 1 to `last`."""
        assert n >= self.snapshot_index[i], "no access to a compacted entry"
        return self.log[i][n:last]

    def last_log_term(self, i):
        """Return the term of the last entry."""
        return self.term_at(i, len(self.log[i]))

    @action(i=Server, v=Value)
    def client_request(self, i, v):
        """The leader appends a command. This also represents the no-op with which a leader starts its term (6.4)."""
        require(self.accepts_requests(i))
        self.append_entry(i, self.Entry(term=self.current_term[i], value=v, config=None))

    def accepts_requests(self, i):
        """Return True for a leader that is not transferring its leadership (3.10)."""
        return self.role[i] == Role.LEADER and self.transfer_target[i] is None

    def append_entry(self, i, entry):
        """Append an entry to the leader's log. The leader may replicate it before it is on disk (10.2.1)."""
        within(len(self.log[i]) < self.max_log)
        self.log[i].append(entry)
        self.write(i)

    @action(i=Server, j=Server, last=Index)
    def append_entries(self, i, j, last):
        """The leader sends a batch of entries from nextIndex to `last`. An empty batch is a heartbeat."""
        require(self.role[i] == Role.LEADER and self.is_peer(i, j) and not self.needs_snapshot(i, j))
        prev = self.next_index[i][j] - 1
        require(prev <= last <= len(self.log[i]))
        self.send(
            self.AppendEntries(
                src=i,
                dst=j,
                term=self.current_term[i],
                prev_log_index=prev,
                prev_log_term=self.term_at(i, prev),
                entries=self.entries_after(i, prev, last),
                leader_commit=self.commit_index[i],
            )
        )

    @receive(AppendEntries)
    def handle_append_entries(self, m):
        """A follower accepts entries if it has the entry that precedes them (figure 3.1)."""
        j = m.dst
        last = m.prev_log_index + len(m.entries)
        self.follow(m)
        if m.term < self.current_term[j]:
            self.reject(m)
        elif self.precedes_snapshot(m):
            # A snapshot has only committed entries, so it matches the leader's log.
            self.acknowledge(m, self.snapshot_index[j])
        elif self.has_entry(j, m.prev_log_index, m.prev_log_term):
            self.append_new_entries(m)
            self.follow_commit_index(m, last)
            self.acknowledge(m, last)
        else:
            self.reject(m)

    def follow(self, m):
        """Recognize the sender as the leader, unless its term is stale."""
        self.update_term(m.dst, m.term)
        if m.term == self.current_term[m.dst]:
            self.become(m.dst, Role.FOLLOWER)
            self.hears_leader[m.dst] = self.check_quorum or self.pre_vote

    def has_entry(self, j, n, term):
        """Return True if the entry at index n exists and has this term: the consistency check."""
        return n <= len(self.log[j]) and self.term_at(j, n) == term

    def append_new_entries(self, m):
        """Store the entries, unless the log has them all: a late request must not delete the entries after it."""
        if not self.has_all_entries(m):
            self.replace_suffix(m.dst, m.prev_log_index, m.entries)

    def has_all_entries(self, m):
        """Return True if the follower's log already has every entry of the request."""
        log = self.log[m.dst]
        return m.prev_log_index + len(m.entries) <= len(log) and all(
            log[m.prev_log_index + k].term == m.entries[k].term for k in range(len(m.entries))
        )

    def replace_suffix(self, j, n, entries):
        """Replace everything after index n with these entries."""
        self.log[j] = self.log[j][:n] + entries
        self.disk_index[j] = min(self.disk_index[j], n)
        self.load_config(j)

    def follow_commit_index(self, m, last):
        """Commit what the leader has committed, up to `last`: later entries may conflict with the leader's."""
        self.commit_index[m.dst] = max(self.commit_index[m.dst], min(m.leader_commit, last))

    def acknowledge(self, m, n):
        """Reply that the log matches the leader's up to index n."""
        self.reply(self.AppendEntriesReply(src=m.dst, dst=m.src, term=self.current_term[m.dst], success=True, index=n))

    def reject(self, m):
        """Reply with a failure, and with the last index, which lets the leader skip back further."""
        j = m.dst
        n = len(self.log[j])
        self.reply(self.AppendEntriesReply(src=j, dst=m.src, term=self.current_term[j], success=False, index=n))

    @receive(AppendEntriesReply)
    def handle_append_entries_reply(self, m):
        """The leader updates a follower's progress. A late reply never takes it below matchIndex."""
        self.update_term(m.dst, m.term)
        if self.is_current(m, Role.LEADER):
            self.note_response(m)
            if m.success:
                self.advance_match_index(m.dst, m.src, m.index)
            else:
                self.decrement_next_index(m.dst, m.src, m.index)

    def advance_match_index(self, i, j, n):
        """Record that the follower has the leader's log up to index n."""
        self.match_index[i][j] = max(self.match_index[i][j], n)
        self.next_index[i][j] = max(self.next_index[i][j], n + 1)

    def decrement_next_index(self, i, j, follower_last):
        """Step back by at least one entry after a failed consistency check."""
        earlier = min(self.next_index[i][j] - 1, follower_last + 1)
        self.next_index[i][j] = max(earlier, self.match_index[i][j] + 1)

    # -- 3.5, 3.6.2: Commitment

    @action(i=Server, n=Index)
    def advance_commit_index(self, i, n):
        """The leader commits an entry that a quorum has on disk, and all entries before it."""
        require(self.role[i] == Role.LEADER and self.commit_index[i] < n <= len(self.log[i]))
        require(self.may_commit(i, n))
        require(self.is_quorum(i, {j for j in self.Server if self.durable_index(i, j) >= n}))
        self.commit(i, n)

    def may_commit(self, i, n):
        """Return True for an entry of the leader's term. Older ones are never committed by counting replicas."""
        return self.term_at(i, n) == self.current_term[i]

    def durable_index(self, i, j):
        """Return the last index that leader i knows to be on j's disk."""
        return self.disk_index[i] if j == i else self.match_index[i][j]

    def commit(self, i, n):
        """Commit and apply the entries up to index n, and acknowledge them to their clients."""
        self.commit_index[i] = n

    def has_committed_in_term(self, i):
        """Return True if the leader has committed an entry of its own term."""
        return self.term_at(i, self.commit_index[i]) == self.current_term[i]

    # -- 3.8: Persistence and restarts

    def write(self, i):
        """Write the persistent state. With `async_disk`, it reaches the disk only at the next sync."""
        if not self.async_disk:
            self.sync(i)

    def sync(self, i):
        """Wait until the persistent state is on disk."""
        self.disk_term[i] = self.current_term[i]
        self.disk_vote[i] = self.voted_for[i]
        self.disk_index[i] = len(self.log[i])

    @action(i=Server)
    def flush(self, i):
        """A server's pending writes reach its disk."""
        require(self.async_disk)
        self.sync(i)

    @action(i=Server)
    def crash(self, i):
        """A server crashes and restarts. To the others, a server that is down looks like a slow one."""
        require(self.crashed < self.crashes)
        self.crashed += 1
        self.restart(i)

    def restart(self, i):
        """Rebuild the server's state from its disk."""
        self.current_term[i] = self.disk_term[i]
        self.voted_for[i] = self.disk_vote[i]
        self.log[i] = self.log[i][: self.disk_index[i]]
        self.commit_index[i] = self.snapshot_index[i]
        self.become(i, Role.FOLLOWER)
        self.load_config(i)

    # -- 3.10: Leadership transfer

    @action(i=Server, j=Server)
    def transfer_leadership(self, i, j):
        """The leader chooses a successor, and stops accepting requests."""
        require(self.transfer and self.accepts_requests(i))
        require(j != i and j in self.config[i].voters)
        self.transfer_target[i] = j

    @action(i=Server, j=Server)
    def timeout_now(self, i, j):
        """The leader tells its successor to start an election, once the successor has the whole log."""
        require(self.transfer and self.role[i] == Role.LEADER and self.transfer_target[i] == j)
        require(self.match_index[i][j] == len(self.log[i]))
        self.send(self.TimeoutNow(src=i, dst=j, term=self.current_term[i]))

    @receive(TimeoutNow)
    def handle_timeout_now(self, m):
        """The successor starts an election without a pre-vote, and with permission to disrupt the leader (4.2.3)."""
        require(self.transfer)
        j = m.dst
        self.update_term(j, m.term)
        if m.term == self.current_term[j] and self.role[j] != Role.LEADER and self.may_campaign(j):
            self.start_election(j)
            self.may_disrupt[j] = self.check_quorum

    @action(i=Server)
    def abort_transfer(self, i):
        """The leader gives up a transfer after an election timeout, and accepts requests again."""
        require(self.transfer and self.transfer_target[i] is not None)
        self.transfer_target[i] = None

    # -- 4.1: Configurations

    def is_quorum(self, i, group):
        """Return True if the group is a quorum of i's configuration. A joint one needs two majorities (4.3)."""
        config = self.config[i]
        if self.membership == Membership.JOINT and config.outgoing:
            return self.is_majority(group, config.voters) and self.is_majority(group, config.outgoing)
        return self.is_majority(group, config.voters)

    def is_majority(self, group, voters):
        """Return True if the group includes more than half of these voters."""
        return 2 * len(group & voters) > len(voters)

    def is_voter(self, i, j):
        """Return True if j has a vote in i's configuration."""
        return j in self.config[i].voters or j in self.config[i].outgoing

    def is_peer(self, i, j):
        """Return True if i, as the leader, replicates its log to j."""
        return j != i and (self.is_voter(i, j) or j in self.config[i].learners)

    def config_at(self, i, n):
        """Return the latest configuration up to index n."""
        if self.membership == Membership.FIXED:
            return self.snapshot_config[i]
        log = self.log[i]
        latest = max((k + 1 for k in range(self.snapshot_index[i], n) if log[k].config is not None), default=0)
        return log[latest - 1].config if latest > 0 else self.snapshot_config[i]

    def load_config(self, i):
        """Use the latest configuration in the log, committed or not. This also undoes a change that was overwritten."""
        self.config[i] = self.config_at(i, len(self.log[i]))

    def is_config_committed(self, i):
        """Return True if the server knows that its configuration is committed."""
        if self.membership == Membership.FIXED:
            return True
        return all(self.log[i][k].config is None for k in range(self.commit_index[i], len(self.log[i])))

    def append_config(self, i, voters, outgoing, learners):
        """Append a configuration to the leader's log, and use it at once."""
        require(self.accepts_requests(i) and self.may_change_config(i))
        config = self.Config(voters=voters, outgoing=outgoing, learners=learners)
        self.append_entry(i, self.Entry(term=self.current_term[i], value=None, config=config))
        self.config[i] = config

    def may_change_config(self, i):
        """Return True if no other change can be in progress.

        A new leader may not know of a predecessor's single-server change. Committing an entry of its own term makes
        that change obsolete (Ongaro, "bug in single-server membership changes", raft-dev, 2015).
        """
        return self.is_config_committed(i) and (self.membership == Membership.JOINT or self.has_committed_in_term(i))

    def accept_change(self, i):
        """Accept an administrator's request for a change, unless a joint configuration is still in effect."""
        require(self.changed < self.changes and self.role[i] == Role.LEADER and not self.config[i].outgoing)
        self.changed += 1

    # -- 4.1, 4.2.1: Single-server changes and learners

    @action(i=Server, j=Server)
    def add_server(self, i, j):
        """The leader adds a voter."""
        require(self.membership == Membership.SINGLE)
        self.accept_change(i)
        old = self.config[i]
        require(j not in old.voters and self.may_promote(i, j))
        self.append_config(i, old.voters | {j}, set(), old.learners - {j})

    @action(i=Server, j=Server)
    def remove_server(self, i, j):
        """The leader removes a member, possibly itself, but not the last voter."""
        require(self.membership == Membership.SINGLE)
        self.accept_change(i)
        old = self.config[i]
        require((j in old.voters or j in old.learners) and len(old.voters - {j}) > 0)
        self.append_config(i, old.voters - {j}, set(), old.learners - {j})

    @action(i=Server, j=Server)
    def add_learner(self, i, j):
        """The leader adds a member that receives the log, but is not counted in any quorum."""
        require(self.learners and self.membership != Membership.FIXED)
        self.accept_change(i)
        old = self.config[i]
        require(j not in old.voters and j not in old.learners)
        self.append_config(i, old.voters, set(), old.learners | {j})

    def may_promote(self, i, j):
        """Return True if j may become a voter. With learners, it must first catch up."""
        return not self.learners or (j in self.config[i].learners and self.match_index[i][j] >= self.commit_index[i])

    # -- 4.2.2: Removing the leader

    def may_campaign(self, i):
        """Return True for a voter, and for a removed server that may be needed to commit its own removal."""
        return self.is_voter(i, i) or (i not in self.config[i].learners and not self.is_config_committed(i))

    @action(i=Server)
    def retire(self, i):
        """A leader that has removed itself steps down once the removal is committed."""
        require(self.membership != Membership.FIXED and self.role[i] == Role.LEADER and self.may_retire(i))
        self.become(i, Role.FOLLOWER)

    def may_retire(self, i):
        """Return True if the server knows that its removal is committed."""
        return not self.is_voter(i, i) and self.is_config_committed(i)

    # -- 4.2.3: Disruptive servers

    def has_leader(self, j):
        """Return True for a leader, and for a server that heard from one within the minimum election timeout."""
        return self.role[j] == Role.LEADER or self.hears_leader[j]

    def is_disruptive(self, m):
        """Return True for a vote request that is ignored, because it would depose a working leader."""
        return self.check_quorum and self.has_leader(m.dst) and not m.transfer

    @action(i=Server)
    def miss_heartbeats(self, i):
        """The minimum election timeout elapses without a message from the leader."""
        require((self.check_quorum or self.pre_vote) and self.hears_leader[i])
        self.hears_leader[i] = False

    # -- 4.3: Joint consensus

    @action(i=Server, voters=Set(Server))
    def enter_joint(self, i, voters):
        """The leader starts an arbitrary change, by appending C_old,new."""
        require(self.membership == Membership.JOINT)
        self.accept_change(i)
        old = self.config[i]
        require(len(voters) > 0 and voters != old.voters)
        require(all(self.may_promote(i, j) for j in voters if j not in old.voters))
        self.append_config(i, voters, old.voters, old.learners - voters)

    @action(i=Server)
    def leave_joint(self, i):
        """The leader appends C_new once C_old,new is committed."""
        require(self.membership == Membership.JOINT)
        joint = self.config[i]
        require(len(joint.outgoing) > 0)
        self.append_config(i, joint.voters, set(), joint.learners)

    # -- 5.1: Log compaction

    @action(i=Server, n=Index)
    def take_snapshot(self, i, n):
        """A server replaces its committed entries up to index n with a snapshot, once that is on disk."""
        require(self.snapshots and self.snapshot_index[i] < n <= self.commit_index[i])
        self.snapshot_config[i] = self.config_at(i, n)
        self.snapshot_index[i] = n
        self.sync(i)

    def needs_snapshot(self, i, j):
        """Return True if the leader has compacted the next entry for j."""
        return self.next_index[i][j] <= self.snapshot_index[i]

    def precedes_snapshot(self, m):
        """Return True if the follower has compacted the entries that it needs for a request's consistency check."""
        return m.prev_log_index < self.snapshot_index[m.dst]

    @action(i=Server, j=Server)
    def install_snapshot(self, i, j):
        """The leader sends its snapshot, in one chunk."""
        require(self.snapshots and self.role[i] == Role.LEADER and self.is_peer(i, j) and self.needs_snapshot(i, j))
        self.send(
            self.InstallSnapshot(
                src=i,
                dst=j,
                term=self.current_term[i],
                data=self.log[i][: self.snapshot_index[i]],
                last_config=self.snapshot_config[i],
            )
        )

    @receive(InstallSnapshot)
    def handle_install_snapshot(self, m):
        """A follower restores a snapshot, unless it has already committed those entries (figure 5.3)."""
        require(self.snapshots)
        self.follow(m)
        if m.term < self.current_term[m.dst]:
            self.reject(m)
        else:
            if self.is_new_snapshot(m):
                self.restore_snapshot(m)
            self.acknowledge(m, len(m.data))

    def is_new_snapshot(self, m):
        """Return True if the snapshot goes beyond the follower's committed entries."""
        return len(m.data) > self.commit_index[m.dst]

    def restore_snapshot(self, m):
        """Load a snapshot. The entries after it are kept only if the log has its last entry."""
        j = m.dst
        last_index = len(m.data)
        if not self.has_entry(j, last_index, m.data[last_index - 1].term):
            self.replace_suffix(j, 0, m.data)
        self.snapshot_index[j] = last_index
        self.snapshot_config[j] = m.last_config
        self.commit_index[j] = last_index
        self.load_config(j)

    # -- 6.2: CheckQuorum

    def note_response(self, m):
        """Record that a follower has responded to the leader."""
        if self.check_quorum:
            self.responsive[m.dst].add(m.src)

    @action(i=Server)
    def leader_time_out(self, i):
        """A leader steps down if an election timeout elapses without responses from a quorum."""
        require(self.check_quorum and self.role[i] == Role.LEADER)
        if self.hears_quorum(i):
            self.responsive[i] = set()
        else:
            self.become(i, Role.FOLLOWER)

    def hears_quorum(self, i):
        """Return True if a quorum has responded since the leader's last timeout."""
        return self.is_quorum(i, self.responsive[i] | {i})

    # -- 6.4: Read-only queries

    @action(i=Server)
    def begin_read(self, i):
        """The leader saves its commit index for a new read. Its previous read has been answered, or is abandoned."""
        require(self.reads > 0 and self.reads_begun < self.reads)
        require(self.role[i] == Role.LEADER and self.may_begin_read(i))
        self.reads_begun += 1
        self.read_id[i] = self.reads_begun
        self.read_index[i] = self.commit_index[i]
        self.read_acks[i] = {i}

    def may_begin_read(self, i):
        """Return True if the leader knows every entry that its predecessors committed."""
        return self.has_committed_in_term(i)

    @action(i=Server, j=Server)
    def heartbeat(self, i, j):
        """The leader asks a voter to confirm that it is still the leader."""
        require(self.reads > 0 and self.read_id[i] > 0 and j not in self.read_acks[i] and self.is_voter(i, j))
        self.send(self.Heartbeat(src=i, dst=j, term=self.current_term[i], read_id=self.read_id[i]))

    @receive(Heartbeat)
    def handle_heartbeat(self, m):
        """A follower replies with its term."""
        require(self.reads > 0)
        self.follow(m)
        self.reply(self.HeartbeatReply(src=m.dst, dst=m.src, term=self.current_term[m.dst], read_id=m.read_id))

    @receive(HeartbeatReply)
    def handle_heartbeat_reply(self, m):
        """The leader counts a confirmation."""
        require(self.reads > 0)
        self.update_term(m.dst, m.term)
        if self.is_current(m, Role.LEADER):
            self.note_response(m)
            if self.confirms_read(m):
                self.read_acks[m.dst].add(m.src)

    def confirms_read(self, m):
        """Return True if the reply is to a heartbeat that was sent after the pending read began."""
        return m.read_id == self.read_id[m.dst]

    def may_answer_read(self, i):
        """Return True if the leader may answer its pending read from its state machine at `read_index`."""
        return self.read_id[i] > 0 and self.is_quorum(i, self.read_acks[i])

    # -- 9.6: PreVote

    def start_pre_vote(self, i):
        """Find out whether an election could succeed, without changing the term or the vote."""
        within(self.current_term[i] < self.max_term)
        self.become(i, Role.PRE_CANDIDATE)
        self.count_pre_vote(i, i)

    @action(i=Server, j=Server)
    def request_pre_vote(self, i, j):
        """A pre-candidate asks whether a voter would vote for it in the next term."""
        require(self.pre_vote and self.role[i] == Role.PRE_CANDIDATE and j != i and self.is_voter(i, j))
        self.send(
            self.PreVote(
                src=i,
                dst=j,
                term=self.current_term[i] + 1,
                last_log_index=len(self.log[i]),
                last_log_term=self.last_log_term(i),
            )
        )

    @receive(PreVote)
    def handle_pre_vote(self, m):
        """A server answers without changing its state. A refusal has its own term, so the sender can catch up."""
        require(self.pre_vote)
        j = m.dst
        granted = self.grants_pre_vote(m)
        term = m.term if granted else self.current_term[j]
        self.send(self.PreVoteReply(src=j, dst=m.src, term=term, vote_granted=granted))

    def grants_pre_vote(self, m):
        """Return True if the server has no leader, and would vote for the sender in the proposed term."""
        return m.term > self.current_term[m.dst] and self.is_up_to_date(m) and not self.has_leader(m.dst)

    @receive(PreVoteReply)
    def handle_pre_vote_reply(self, m):
        """A pre-candidate counts a pre-vote. Its term is only a proposal, so it is not adopted."""
        require(self.pre_vote)
        i = m.dst
        if not m.vote_granted:
            self.update_term(i, m.term)
        elif self.role[i] == Role.PRE_CANDIDATE and m.term == self.current_term[i] + 1:
            self.count_pre_vote(i, m.src)

    def count_pre_vote(self, i, voter):
        """Count a pre-vote, and start the election with a quorum."""
        self.votes[i].add(voter)
        if self.is_quorum(i, self.votes[i]):
            self.start_election(i)
