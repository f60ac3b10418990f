"""Raft with ReadIndex reads, over TCP connections that can be reset.

The state machine is a counter. A leader notes its commit index, confirms its leadership with a round of heartbeats,
and then answers the read without writing to the log. AppendEntries carries the whole log, to keep the model short.

The bug: a new leader accepts reads before it has committed an entry of its own term, so its commit index can lag
behind a write that its predecessor acknowledged. With fixed=True, reads wait for that commit.
"""

from dataclasses import dataclass, field
from typing import Annotated, Literal, NamedTuple

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Param, Seq
from quorate import action, invariant, reachable, receive, require, within

Server = Node(3)
max_term = Bound(2)
max_writes = Bound(1)
max_reads = Bound(1)
Term = Int(0, max_term)
Index = Int(0, max_term + max_writes)
Count = Int(0, max_writes)
ReadId = Int(0, max_reads)


class Entry(NamedTuple):
    term: Annotated[int, Term]
    op: Literal["noop", "incr"]


Log = Seq(Entry, max_term + max_writes)


@dataclass
class PendingRead:
    id: Annotated[int, ReadId]
    index: Annotated[int, Index]
    at_least: Annotated[int, Count]  # history: the writes acknowledged before the read began
    acks: set[Server]


@dataclass
class Replica:
    role: Literal["follower", "candidate", "leader"] = "follower"
    term: Annotated[int, Term] = 0
    voted_for: Server | None = None
    votes: set[Server] = field(default_factory=set)
    log: Annotated[list[Entry], Log] = field(default_factory=list)
    commit: Annotated[int, Index] = 0
    read: PendingRead | None = None


def counter(entries):
    return sum(1 for e in entries if e.op == "incr")


def freshness(log):
    return (log[-1].term if log else 0, len(log))


def is_majority(servers):
    return 2 * len(servers) > len(list(Server))


class RaftReadIndex(Model):
    fixed = Param(False)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_term=Term, length=Index)
    Vote = Message(src=Server, dst=Server, term=Term)
    Append = Message(src=Server, dst=Server, term=Term, log=Log, commit=Index)
    Appended = Message(src=Server, dst=Server, term=Term, length=Index)
    Ping = Message(src=Server, dst=Server, term=Term, read=ReadId)
    Pong = Message(src=Server, dst=Server, term=Term, read=ReadId)
    network = Network(RequestVote | Vote | Append | Appended | Ping | Pong, order="fifo", capacity=2, when_full="prune")

    replicas = Map(Server, Replica, init=Replica())
    matched = Map(Server, Map(Server, Index), init=0)
    writes = Int(0, max_writes, init=0)
    reads = Int(0, max_reads, init=0)
    acknowledged = Int(0, max_writes, init=0)
    answered = Bool(init=False)
    stale = Bool(init=False)

    def accept(self, m):
        """Step down for a newer term. Return the recipient, or None if the message is out of date."""
        me = self.replicas[m.dst]
        if m.term > me.term:
            me.term, me.role, me.voted_for, me.votes, me.read = m.term, "follower", None, set(), None
        return me if m.term == me.term else None

    @action(s=Server)
    def campaign(self, s):
        me = self.replicas[s]
        require(me.role != "leader")
        within(me.term < self.max_term)
        me.term, me.role, me.voted_for, me.votes = me.term + 1, "candidate", s, {s}
        last_term, length = freshness(me.log)
        for p in Server:
            if p != s:
                self.network.send(self.RequestVote(src=s, dst=p, term=me.term, last_term=last_term, length=length))

    @receive(RequestVote)
    def on_request_vote(self, m):
        if (me := self.accept(m)) is None:
            return
        if me.voted_for is None and (m.last_term, m.length) >= freshness(me.log):
            me.voted_for = m.src
            self.network.send(self.Vote(src=m.dst, dst=m.src, term=m.term))

    @receive(Vote)
    def on_vote(self, m):
        me = self.accept(m)
        if me and me.role == "candidate":
            me.votes |= {m.src}
            if is_majority(me.votes):
                me.role = "leader"
                me.log.append(Entry(me.term, "noop"))
                for p in Server:
                    self.matched[m.dst][p] = 0

    @action(s=Server)
    def write(self, s):
        me = self.replicas[s]
        require(me.role == "leader")
        within(self.writes < self.max_writes)
        self.writes += 1
        me.log.append(Entry(me.term, "incr"))

    @action(s=Server, p=Server)
    def replicate(self, s, p):
        me = self.replicas[s]
        require(me.role == "leader" and p != s and self.matched[s][p] < len(me.log))
        self.network.send(self.Append(src=s, dst=p, term=me.term, log=list(me.log), commit=me.commit))

    @receive(Append)
    def on_append(self, m):
        if me := self.accept(m):
            me.role, me.log, me.commit = "follower", list(m.log), max(me.commit, m.commit)
            self.network.send(self.Appended(src=m.dst, dst=m.src, term=m.term, length=len(me.log)))

    @receive(Appended)
    def on_appended(self, m):
        me = self.accept(m)
        if me is None or me.role != "leader":
            return
        self.matched[m.dst][m.src] = m.length
        for n in range(len(me.log), me.commit, -1):
            holders = {m.dst} | {p for p, length in self.matched[m.dst].items() if length >= n}
            if me.log[n - 1].term == me.term and is_majority(holders):
                me.commit = n
                self.acknowledged = max(self.acknowledged, counter(me.log[:n]))
                break

    @action(s=Server)
    def begin_read(self, s):
        me = self.replicas[s]
        require(me.role == "leader" and me.read is None)
        if self.fixed:
            require(any(e.term == me.term for e in me.log[: me.commit]))
        within(self.reads < self.max_reads)
        self.reads += 1
        me.read = PendingRead(id=self.reads, index=me.commit, at_least=self.acknowledged, acks={s})
        for p in Server:
            if p != s:
                self.network.send(self.Ping(src=s, dst=p, term=me.term, read=self.reads))

    @receive(Ping)
    def on_ping(self, m):
        self.accept(m)
        self.network.send(self.Pong(src=m.dst, dst=m.src, term=self.replicas[m.dst].term, read=m.read))

    @receive(Pong)
    def on_pong(self, m):
        me = self.accept(m)
        if me is None or me.read is None or me.read.id != m.read:
            return
        me.read.acks.add(m.src)
        if is_majority(me.read.acks):
            self.answered = True
            self.stale |= counter(me.log[: me.read.index]) < me.read.at_least
            me.read = None

    @action(a=Server, b=Server)
    def reset_connection(self, a, b):
        require(a != b)
        self.network.clear(src=a, dst=b)
        self.network.clear(src=b, dst=a)

    @invariant
    def reads_are_fresh(self):
        """A read sees every write that was acknowledged before it began."""
        return not self.stale

    @invariant
    def committed_logs_agree(self):
        """Of any two committed logs, one is a prefix of the other."""
        prefixes = [r.log[: r.commit] for r in self.replicas.values()]
        longest = max(prefixes, key=len)
        return all(prefix == longest[: len(prefix)] for prefix in prefixes)

    @reachable
    def reads_and_writes(self):
        return self.answered and self.acknowledged > 0
