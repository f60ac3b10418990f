# Command: quorate prove c06_raft_election_safety.py:Proof -p fixed=True --k 1 --workers 1 --only election_safety
"""Raft, from Figure 2 of the paper. Log indices start at 1; an entry is its term.

Bug: RequestVote skips the up-to-date check.
"""

from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated

from quorate import Bool, Int, Map, Message, Model, Network, Node, Option, Param, Seq
from quorate import action, invariant, receive, require

N, MAX_TERM, MAX_LOG = 3, 2, 1
Server = Node(N)
Term = Int(0, MAX_TERM)
Index = Int(0, MAX_LOG)
Role = Enum("Role", "FOLLOWER CANDIDATE LEADER")


@dataclass
class State:
    currentTerm: Annotated[int, Term] = 0
    votedFor: Server | None = None
    log: Annotated[list[int], Seq(Term, MAX_LOG)] = field(default_factory=list)
    commitIndex: Annotated[int, Index] = 0
    role: Role = Role.FOLLOWER
    votes: set[Server] = field(default_factory=set)
    nextIndex: Annotated[dict, Map(Server, Int(1, MAX_LOG + 1))] = field(default_factory=lambda: {s: 1 for s in Server})
    matchIndex: Annotated[dict, Map(Server, Index)] = field(default_factory=lambda: {s: 0 for s in Server})

    def term_at(self, index):
        return self.log[index - 1] if index else 0


class Raft(Model):
    fixed = Param(False)

    RequestVote = Message(src=Server, dst=Server, term=Term, lastLogIndex=Index, lastLogTerm=Term)
    VoteReply = Message(src=Server, dst=Server, term=Term, voteGranted=Bool())
    AppendEntries = Message(src=Server, dst=Server, term=Term, prevLogIndex=Index, prevLogTerm=Term,
                            entries=Seq(Term, MAX_LOG), leaderCommit=Index)
    AppendReply = Message(src=Server, dst=Server, term=Term, success=Bool(), matchIndex=Index)
    net = Network(RequestVote, VoteReply, AppendEntries, AppendReply)

    state = Map(Server, State, init=State())

    def server(self, m):
        """Rules for all servers: a higher term converts to follower."""
        s = self.state[m.dst]
        if m.term > s.currentTerm:
            s.currentTerm, s.votedFor, s.role = m.term, None, Role.FOLLOWER

    def reply(self, m, success, matchIndex):
        self.net.send(self.AppendReply(src=m.dst, dst=m.src, term=self.state[m.dst].currentTerm,
                                       success=success, matchIndex=matchIndex))

    @action(i=Server)
    def election_timeout(self, i):
        s = self.state[i]
        require(s.role != Role.LEADER and s.currentTerm < MAX_TERM)
        s.currentTerm += 1
        s.role, s.votedFor, s.votes = Role.CANDIDATE, i, {i}
        for j in set(Server) - {i}:
            self.net.send(self.RequestVote(src=i, dst=j, term=s.currentTerm,
                                           lastLogIndex=len(s.log), lastLogTerm=s.term_at(len(s.log))))

    @receive(RequestVote)
    def on_request_vote(self, m):
        self.server(m)
        s = self.state[m.dst]
        up_to_date = (m.lastLogTerm, m.lastLogIndex) >= (s.term_at(len(s.log)), len(s.log))
        grant = m.term == s.currentTerm and s.votedFor in (None, m.src) and (up_to_date or not self.fixed)
        if grant:
            s.votedFor = m.src
        self.net.send(self.VoteReply(src=m.dst, dst=m.src, term=s.currentTerm, voteGranted=grant))

    @receive(VoteReply)
    def on_vote_reply(self, m):
        self.server(m)
        s = self.state[m.dst]
        if s.role == Role.CANDIDATE and m.term == s.currentTerm and m.voteGranted:
            s.votes.add(m.src)
            if len(s.votes) > N // 2:
                s.role = Role.LEADER
                s.nextIndex = dict.fromkeys(Server, len(s.log) + 1)
                s.matchIndex = dict.fromkeys(Server, 0)

    @action(i=Server)
    def client_command(self, i):
        s = self.state[i]
        require(s.role == Role.LEADER and len(s.log) < MAX_LOG)
        s.log.append(s.currentTerm)

    @action(i=Server, j=Server)
    def replicate(self, i, j):
        s = self.state[i]
        require(s.role == Role.LEADER and i != j)
        prev = s.nextIndex[j] - 1
        self.net.send(self.AppendEntries(src=i, dst=j, term=s.currentTerm, prevLogIndex=prev,
                                         prevLogTerm=s.term_at(prev), entries=s.log[prev:], leaderCommit=s.commitIndex))

    @receive(AppendEntries)
    def on_append_entries(self, m):
        self.server(m)
        s = self.state[m.dst]
        if m.term < s.currentTerm or m.prevLogIndex > len(s.log) or s.term_at(m.prevLogIndex) != m.prevLogTerm:
            self.reply(m, success=False, matchIndex=0)
            return
        s.role = Role.FOLLOWER
        for index, term in enumerate(m.entries, start=m.prevLogIndex + 1):
            if index > len(s.log) or s.term_at(index) != term:
                s.log[index - 1:] = [term]
        last_new = m.prevLogIndex + len(m.entries)
        s.commitIndex = max(s.commitIndex, min(m.leaderCommit, last_new))
        self.reply(m, success=True, matchIndex=last_new)

    @receive(AppendReply)
    def on_append_reply(self, m):
        self.server(m)
        s = self.state[m.dst]
        if s.role != Role.LEADER or m.term != s.currentTerm:
            return
        if not m.success:
            s.nextIndex[m.src] = max(1, s.nextIndex[m.src] - 1)
            return
        s.matchIndex[m.src] = max(s.matchIndex[m.src], m.matchIndex)
        s.nextIndex[m.src] = s.matchIndex[m.src] + 1
        n = sorted(len(s.log) if j == m.dst else s.matchIndex[j] for j in Server)[(N - 1) // 2]
        if n > s.commitIndex and s.term_at(n) == s.currentTerm:
            s.commitIndex = n

    @invariant
    def state_machine_safety(self):
        return all(x == y for a in self.state.values() for b in self.state.values()
                   for x, y in zip(a.log[:a.commitIndex], b.log[:b.commitIndex]))


# The proof. The model above is unchanged.


def voted(m, v, c, t):
    s = m.state[c]
    return (m.VoteReply(src=v, dst=c, term=t, voteGranted=True) in m.net
            or (s.role != Role.FOLLOWER and s.currentTerm == t and v in s.votes))


@invariant
def votes_are_remembered(m):
    return all(m.state[v].currentTerm > t or (m.state[v].currentTerm == t and m.state[v].votedFor == c)
               for v in Server for c in Server for t in Term if voted(m, v, c, t))


@invariant
def one_vote_per_term(m):
    return all(c == d for v in Server for c in Server for d in Server for t in Term
               if voted(m, v, c, t) and voted(m, v, d, t))


@invariant
def leaders_have_majorities(m):
    return all(len(s.votes) > N // 2 for s in m.state.values() if s.role == Role.LEADER)


class Proof(Raft):
    lemmas = [votes_are_remembered, one_vote_per_term, leaders_have_majorities]

    @invariant
    def election_safety(self):
        return all(i == j for i, a in self.state.items() for j, b in self.state.items()
                   if a.role == b.role == Role.LEADER and a.currentTerm == b.currentTerm)
