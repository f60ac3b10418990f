# Command: quorate prove a05_raft_election.py:Proof -p fixed=True --k 1 --workers 1
"""Raft leader election, as our service does it.

Bug: a candidate counts votes that were granted in an earlier term.
"""

from collections import Counter
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Optional

from quorate import Int, Map, Model, Node, Param, Var, action, invariant, require

CLUSTER_SIZE = 3
MAX_TERM = 2
NodeId = Node(CLUSTER_SIZE)
Term = Int(0, MAX_TERM)


class Role(Enum):
    FOLLOWER = auto()
    CANDIDATE = auto()
    LEADER = auto()


@dataclass
class Server:
    role: Role = Role.FOLLOWER
    term: Term = 0
    voted_for: Optional[NodeId] = None
    votes: set[NodeId] = field(default_factory=set)

    def step_down(self, term):
        self.role = Role.FOLLOWER
        self.term = term
        self.voted_for = None
        self.votes.clear()


@dataclass(frozen=True)
class RequestVote:
    sender: NodeId
    to: NodeId
    term: Term


@dataclass(frozen=True)
class VoteGranted:
    sender: NodeId
    to: NodeId
    term: Term


class Election(Model):
    fixed = Param(False)

    servers = Map(NodeId, Server, init=Server())
    in_flight = Var(set[RequestVote | VoteGranted], init=set())

    @action(n=NodeId)
    def election_timeout(self, n):
        server = self.servers[n]
        require(server.role != Role.LEADER and server.term < MAX_TERM)
        server.role = Role.CANDIDATE
        server.term += 1
        server.voted_for = n
        server.votes = {n}
        for peer in self.servers:
            if peer != n:
                self.in_flight.add(RequestVote(n, peer, server.term))

    @action(msg=RequestVote | VoteGranted)
    def deliver(self, msg):
        require(msg in self.in_flight)
        self.in_flight.remove(msg)
        server = self.servers[msg.to]
        if msg.term > server.term:
            server.step_down(msg.term)
        if isinstance(msg, RequestVote):
            if msg.term == server.term and server.voted_for in (None, msg.sender):
                server.voted_for = msg.sender
                self.in_flight.add(VoteGranted(msg.to, msg.sender, msg.term))
        elif server.role == Role.CANDIDATE:
            if self.fixed and msg.term != server.term:
                return
            server.votes.add(msg.sender)
            if len(server.votes) > CLUSTER_SIZE // 2:
                server.role = Role.LEADER

    @invariant
    def one_leader_per_term(self):
        leaders = Counter(s.term for s in self.servers.values() if s.role == Role.LEADER)
        return all(count == 1 for count in leaders.values())


# The proof. The model above is unchanged.


def voted(m, v, c, t):
    return VoteGranted(v, c, t) in m.in_flight or (m.servers[c].term == t and v in m.servers[c].votes)


@invariant
def votes_are_remembered(m):
    return all(m.servers[v].term > t or (m.servers[v].term == t and m.servers[v].voted_for == c)
               for v in NodeId for c in NodeId for t in Term if voted(m, v, c, t))


@invariant
def one_vote_per_term(m):
    return all(c == d for v in NodeId for c in NodeId for d in NodeId for t in Term
               if voted(m, v, c, t) and voted(m, v, d, t))


@invariant
def leaders_have_majorities(m):
    return all(len(s.votes) > CLUSTER_SIZE // 2 for s in m.servers.values() if s.role == Role.LEADER)


class Proof(Election):
    lemmas = [votes_are_remembered, one_vote_per_term, leaders_have_majorities]
