"""Raft leader election and log replication, one entry per AppendEntries, on a lossy network.

The bug: the leader commits the median match index whatever the term of that entry. An entry from an earlier term
can be on a majority and still be overwritten (Figure 8 of the Raft paper). With fixed=True, the leader counts
replicas only for entries of its own term.
"""

from dataclasses import dataclass, field
from enum import Enum
from itertools import combinations
from typing import Annotated

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Option, Param, Seq, Set, Tuple
from quorate import action, invariant, reachable, receive, require, within

Server = Node(3)
max_term = Bound(4)
max_log = Bound(2)
Term = Int(0, max_term)
Index = Int(0, max_log)


class Role(Enum):
    FOLLOWER, CANDIDATE, LEADER = range(3)


@dataclass
class Peer:
    role: Role = Role.FOLLOWER
    term: Annotated[int, Term] = 0
    voted_for: Server | None = None
    votes: set[Server] = field(default_factory=set)
    log: Annotated[list[int], Seq(Term, max_log)] = field(default_factory=list)  # the term of each entry
    commit: Annotated[int, Index] = 0

    def term_at(self, index):
        return self.log[index - 1] if index else 0

    def last(self):
        return self.term_at(len(self.log)), len(self.log)

    def observe(self, term):
        if term > self.term:
            self.term, self.role, self.voted_for = term, Role.FOLLOWER, None
            self.votes.clear()


class RaftCommitRule(Model):
    fixed = Param(False)

    RequestVote = Message(src=Server, dst=Server, term=Term, last_term=Term, last_index=Index)
    Vote = Message(src=Server, dst=Server, term=Term)
    Append = Message(
        src=Server, dst=Server, term=Term, prev_index=Index, prev_term=Term, entry=Option(Term), commit=Index
    )
    AppendReply = Message(src=Server, dst=Server, term=Term, ok=Bool(), index=Index)
    network = Network(RequestVote | Vote | Append | AppendReply)

    peers = Map(Server, Peer, init=Peer())
    next_index = Map(Server, Map(Server, Int(1, max_log + 1)), init=1)
    match_index = Map(Server, Map(Server, Index), init=0)
    committed = Set(Tuple(Index, Term, Term), init=set())  # history: index, the entry's term, the committing term

    def others(self, s):
        return [p for p in Server if p != s]

    @action(s=Server)
    def time_out(self, s):
        me = self.peers[s]
        require(me.role != Role.LEADER)
        within(me.term < self.max_term)
        me.term += 1
        me.role, me.voted_for, me.votes = Role.CANDIDATE, s, {s}
        last_term, last_index = me.last()
        for p in self.others(s):
            self.network.send(self.RequestVote(src=s, dst=p, term=me.term, last_term=last_term, last_index=last_index))

    @receive(RequestVote)
    def on_request_vote(self, m):
        me = self.peers[m.dst]
        me.observe(m.term)
        if m.term == me.term and me.voted_for in (None, m.src) and (m.last_term, m.last_index) >= me.last():
            me.voted_for = m.src
            self.network.send(self.Vote(src=m.dst, dst=m.src, term=me.term))

    @receive(Vote)
    def on_vote(self, m):
        me = self.peers[m.dst]
        require(me.role == Role.CANDIDATE and m.term == me.term)
        me.votes.add(m.src)
        if len(me.votes) > len(self.peers) // 2:
            me.role = Role.LEADER
            self.next_index[m.dst] = {p: len(me.log) + 1 for p in Server}
            self.match_index[m.dst] = dict.fromkeys(Server, 0)

    @action(s=Server)
    def client_request(self, s):
        me = self.peers[s]
        require(me.role == Role.LEADER)
        within(len(me.log) < self.max_log)
        me.log.append(me.term)

    @action(s=Server, p=Server)
    def replicate(self, s, p):
        me = self.peers[s]
        require(me.role == Role.LEADER and p != s)
        prev = self.next_index[s][p] - 1
        entry = me.log[prev] if prev < len(me.log) else None
        self.network.send(
            self.Append(
                src=s, dst=p, term=me.term, prev_index=prev, prev_term=me.term_at(prev), entry=entry, commit=me.commit
            )
        )

    @receive(Append)
    def on_append(self, m):
        me = self.peers[m.dst]

        def reply(ok, index):
            self.network.send(self.AppendReply(src=m.dst, dst=m.src, term=me.term, ok=ok, index=index))

        me.observe(m.term)
        if m.term < me.term:
            reply(False, 0)
            return
        me.role = Role.FOLLOWER
        if m.prev_index > len(me.log) or me.term_at(m.prev_index) != m.prev_term:
            reply(False, m.prev_index)
            return
        index = m.prev_index
        if m.entry is not None:
            index += 1
            if len(me.log) >= index and me.term_at(index) != m.entry:
                del me.log[index - 1 :]
            if len(me.log) < index:
                me.log.append(m.entry)
        me.commit = max(me.commit, min(m.commit, index))
        reply(True, index)

    @receive(AppendReply)
    def on_append_reply(self, m):
        s, me = m.dst, self.peers[m.dst]
        me.observe(m.term)
        if me.role != Role.LEADER or m.term != me.term:
            return
        match = self.match_index[s]
        if m.ok:
            match[m.src] = max(match[m.src], m.index)
            self.next_index[s][m.src] = match[m.src] + 1
            self.advance_commit(s)
        elif m.index == self.next_index[s][m.src] - 1:
            self.next_index[s][m.src] = max(match[m.src] + 1, m.index)

    def advance_commit(self, s):
        me = self.peers[s]
        matches = sorted([len(me.log), *(self.match_index[s][p] for p in self.others(s))], reverse=True)
        median = matches[len(matches) // 2]
        if self.fixed and me.term_at(median) != me.term:
            return
        while me.commit < median:
            me.commit += 1
            self.committed.add((me.commit, me.term_at(me.commit), me.term))

    @invariant
    def election_safety(self):
        """A term has at most one leader."""
        terms = [p.term for p in self.peers.values() if p.role == Role.LEADER]
        return len(terms) == len(set(terms))

    @invariant
    def leader_completeness(self):
        """A committed entry is in the log of every leader of a later term."""
        return all(
            index <= len(p.log) and p.term_at(index) == term
            for index, term, committed_in in self.committed
            for p in self.peers.values()
            if p.role == Role.LEADER and p.term > committed_in
        )

    @invariant
    def state_machine_safety(self):
        """Committed prefixes never disagree."""
        return all(
            x == y
            for a, b in combinations(self.peers.values(), 2)
            for x, y in zip(a.log[: a.commit], b.log[: b.commit])
        )

    @reachable
    def follower_commits(self):
        return any(p.commit > 0 and p.role == Role.FOLLOWER for p in self.peers.values())
