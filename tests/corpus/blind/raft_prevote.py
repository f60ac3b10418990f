"""Raft elections with PreVote, heartbeats and restarts. Logs are left out.

A server first asks whether it could win the next term, and raises its term only when a majority says yes.

The bug: pre-votes and votes share one reply message, and a candidate does not look at the flag that tells them
apart. A late pre-vote, which binds its sender to nothing, is counted as a real vote. With fixed=True, it is dropped.
"""

from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Annotated

from quorate import Bound, Int, Map, Model, Network, Node, Param, Set
from quorate import action, invariant, reachable, receive, require, step_invariant, within

Server = Node(3)
max_term = Bound(2)
type Term = Annotated[int, Int(0, max_term)]


class Role(Enum):
    FOLLOWER = auto()
    PRE_CANDIDATE = auto()
    CANDIDATE = auto()
    LEADER = auto()


@dataclass(frozen=True)
class VoteRequest:
    src: Server
    dst: Server
    term: Term
    pre: bool


@dataclass(frozen=True)
class VoteReply:
    src: Server
    dst: Server
    term: Term
    pre: bool
    granted: bool


@dataclass(frozen=True)
class Heartbeat:
    src: Server
    dst: Server
    term: Term


@dataclass
class State:
    term: Term = 0
    voted_for: Server | None = None
    role: Role = Role.FOLLOWER
    leader: Server | None = None
    granted: set[Server] = field(default_factory=set)

    def become_follower(self, term, leader=None):
        if term > self.term:
            self.voted_for = None
        self.term = term
        self.role = Role.FOLLOWER
        self.leader = leader
        self.granted = set()


class RaftPreVote(Model):
    fixed = Param(False)

    servers = Map(Server, State, init=State())
    winners = Map(Int(1, max_term), Set(Server), init=set())  # history
    network = Network(VoteRequest | VoteReply | Heartbeat)

    def broadcast(self, kind, src, **fields):
        for dst in set(Server) - {src}:
            self.network.send(kind(src=src, dst=dst, **fields))

    @property
    def quorum(self):
        return len(self.servers) // 2 + 1

    @action(s=Server)
    def election_timeout(self, s):
        me = self.servers[s]
        require(me.role is not Role.LEADER)
        within(me.term < self.max_term)
        me.role, me.leader, me.granted = Role.PRE_CANDIDATE, None, {s}
        self.broadcast(VoteRequest, s, term=me.term + 1, pre=True)

    @receive(VoteRequest)
    def on_request(self, m):
        me = self.servers[m.dst]
        if m.pre:
            granted = m.term > me.term and me.leader is None
        else:
            if m.term > me.term:
                me.become_follower(m.term)
            granted = m.term == me.term and me.voted_for in {None, m.src}
            if granted:
                me.voted_for = m.src
        self.network.send(VoteReply(m.dst, m.src, m.term if granted else me.term, m.pre, granted))

    @receive(VoteReply)
    def on_reply(self, m):
        me = self.servers[m.dst]
        if not m.granted:
            if m.term > me.term:
                me.become_follower(m.term)
            return
        match me.role:
            case Role.PRE_CANDIDATE if m.pre and m.term == me.term + 1:
                me.granted.add(m.src)
                if len(me.granted) >= self.quorum:
                    self.campaign(m.dst)
            case Role.CANDIDATE if m.term == me.term:
                if self.fixed and m.pre:
                    return
                me.granted.add(m.src)
                if len(me.granted) >= self.quorum:
                    me.role, me.leader = Role.LEADER, m.dst
                    self.winners[me.term].add(m.dst)
                    self.broadcast(Heartbeat, m.dst, term=me.term)

    def campaign(self, s):
        term = self.servers[s].term + 1
        self.servers[s] = State(term=term, voted_for=s, role=Role.CANDIDATE, granted={s})
        self.broadcast(VoteRequest, s, term=term, pre=False)

    @receive(Heartbeat)
    def on_heartbeat(self, m):
        me = self.servers[m.dst]
        require(m.term >= me.term)
        me.become_follower(m.term, leader=m.src)

    @action(s=Server)
    def restart(self, s):
        """Only the term and the vote are on disk."""
        self.servers[s] = replace(self.servers[s], role=Role.FOLLOWER, leader=None, granted=set())

    @invariant
    def election_safety(self):
        """At most one server ever wins a term."""
        return max(map(len, self.winners.values())) <= 1

    @invariant
    def follows_the_winner(self):
        """A server follows only the winner of its current term."""
        return all(me.leader in self.winners[me.term] for me in self.servers.values() if me.leader is not None)

    @step_invariant
    def terms_never_decrease(old, new):
        return all(new.servers[s].term >= before.term for s, before in old.servers.items())

    @reachable
    def every_term_is_won(self):
        return all(self.winners.values())
