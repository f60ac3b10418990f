"""Raft with pipelined AppendEntries, over connections that break.

The leader advances next_index as soon as it sends an entry, so several are in flight at a time.
A broken connection loses them, and the follower's next rejection moves next_index back.

Bug: on a successful reply, the leader sets match_index to next_index - 1, as it did before
pipelining was added. That counts entries that are still in flight.
`committed_on_a_majority` should catch it.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Record, Seq
from quorate import action, invariant, reachable, receive, require, within

servers = Param(3)
Server = Node(servers)
Command = Node(2)
max_term = Bound(3)
max_log = Bound(2)
Term = Int(0, max_term)
Index = Int(0, max_log)
Entry = Record(term=Term, command=Command)


class Role(Enum):
    FOLLOWER, CANDIDATE, LEADER = range(3)


@dataclass
class Peer:
    role: Role = Role.FOLLOWER
    term: Annotated[int, Term] = 0
    voted_for: Server | None = None
    votes: set[Server] = field(default_factory=set)
    log: Annotated[list, Seq(Entry, max_log)] = field(default_factory=list)
    commit: Annotated[int, Index] = 0

    def term_at(self, index):
        return self.log[index - 1].term if index > 0 else 0

    def observe(self, term):
        if term > self.term:
            self.term, self.role, self.voted_for = term, Role.FOLLOWER, None
            self.votes.clear()


class PipelinedRaft(Model):
    fixed = Param(False)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_index=Index, last_term=Term)
    Vote = Message(src=Server, dst=Server, term=Term, granted=Bool())
    Append = Message(
        src=Server, dst=Server, term=Term,
        prev_index=Index, prev_term=Term, entries=Seq(Entry, 1), commit=Index,
    )
    AppendReply = Message(src=Server, dst=Server, term=Term, success=Bool(), index=Index)

    peers = Map(Server, Peer, init=Peer())
    next_index = Map(Server, Map(Server, Int(1, max_log + 1)), init=1)
    match_index = Map(Server, Map(Server, Index), init=0)
    network = Network(
        RequestVote | Vote | Append | AppendReply, order="fifo", capacity=3, when_full="prune"
    )

    def is_majority(self, count):
        return 2 * count > servers

    @action(s=Server)
    def time_out(self, s):
        me = self.peers[s]
        require(me.role != Role.LEADER)
        within(me.term < max_term)
        me.term += 1
        me.role, me.voted_for, me.votes = Role.CANDIDATE, s, {s}
        for peer in Server:
            if peer != s:
                self.network.send(self.RequestVote(
                    src=s, dst=peer, term=me.term, last_index=len(me.log), last_term=me.term_at(len(me.log))
                ))

    @receive(RequestVote)
    def on_request_vote(self, m):
        me = self.peers[m.dst]
        me.observe(m.term)
        up_to_date = (m.last_term, m.last_index) >= (me.term_at(len(me.log)), len(me.log))
        granted = m.term == me.term and up_to_date and me.voted_for in (None, m.src)
        if granted:
            me.voted_for = m.src
        self.network.send(self.Vote(src=m.dst, dst=m.src, term=me.term, granted=granted))

    @receive(Vote)
    def on_vote(self, m):
        s = m.dst
        me = self.peers[s]
        me.observe(m.term)
        if me.role != Role.CANDIDATE or m.term != me.term or not m.granted:
            return
        me.votes.add(m.src)
        if self.is_majority(len(me.votes)):
            me.role = Role.LEADER
            for peer in Server:
                self.next_index[s][peer] = len(me.log) + 1
                self.match_index[s][peer] = 0

    @action(s=Server, command=Command)
    def client_request(self, s, command):
        me = self.peers[s]
        require(me.role == Role.LEADER)
        within(len(me.log) < max_log)
        me.log.append(Entry(term=me.term, command=command))

    @action(s=Server, peer=Server)
    def replicate(self, s, peer):
        """Send the next entry without waiting for replies, or a heartbeat if there is none."""
        me = self.peers[s]
        require(me.role == Role.LEADER and peer != s)
        prev = self.next_index[s][peer] - 1
        entries = me.log[prev:prev + 1]
        self.network.send(self.Append(
            src=s, dst=peer, term=me.term,
            prev_index=prev, prev_term=me.term_at(prev), entries=entries, commit=me.commit,
        ))
        self.next_index[s][peer] += len(entries)

    def reply(self, m, success, index):
        term = self.peers[m.dst].term
        self.network.send(self.AppendReply(src=m.dst, dst=m.src, term=term, success=success, index=index))

    @receive(Append)
    def on_append(self, m):
        me = self.peers[m.dst]
        me.observe(m.term)
        if m.term < me.term:
            self.reply(m, False, len(me.log))
            return
        me.role = Role.FOLLOWER
        if m.prev_index > len(me.log) or me.term_at(m.prev_index) != m.prev_term:
            self.reply(m, False, min(len(me.log), m.prev_index - 1))
            return
        last = m.prev_index + len(m.entries)
        if m.entries and (last > len(me.log) or me.term_at(last) != m.entries[0].term):
            del me.log[m.prev_index:]
            me.log.extend(m.entries)
        me.commit = max(me.commit, min(m.commit, last))
        self.reply(m, True, last)

    @receive(AppendReply)
    def on_append_reply(self, m):
        s, peer = m.dst, m.src
        me = self.peers[s]
        me.observe(m.term)
        if me.role != Role.LEADER or m.term != me.term:
            return
        if not m.success:
            retry = min(self.next_index[s][peer], m.index + 1)
            self.next_index[s][peer] = max(retry, self.match_index[s][peer] + 1)
            return
        matched = m.index if self.fixed else self.next_index[s][peer] - 1
        self.match_index[s][peer] = max(self.match_index[s][peer], matched)
        self.next_index[s][peer] = max(self.next_index[s][peer], matched + 1)
        copies = 1 + sum(self.match_index[s][p] >= matched for p in Server if p != s)
        if matched > me.commit and me.term_at(matched) == me.term and self.is_majority(copies):
            me.commit = matched

    @action(a=Server, b=Server)
    def break_connection(self, a, b):
        require(a != b)
        self.network.clear(src=a, dst=b)
        self.network.clear(src=b, dst=a)

    @invariant
    def committed_on_a_majority(self):
        """A majority stores every entry that some server considers committed."""
        return all(
            self.is_majority(sum(q.log[:p.commit] == p.log[:p.commit] for q in self.peers.values()))
            for p in self.peers.values()
        )

    @invariant
    def state_machine_safety(self):
        """No two servers commit different entries at one index."""
        return all(
            p.log[:min(p.commit, q.commit)] == q.log[:min(p.commit, q.commit)]
            for p in self.peers.values()
            for q in self.peers.values()
        )

    @reachable
    def all_commit_a_full_log(self):
        return all(p.commit == max_log for p in self.peers.values())
