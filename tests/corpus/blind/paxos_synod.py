"""Single-decree Paxos on three nodes, each of which is a proposer and an acceptor. A ballot is (round, node).

The bug: an acceptor that accepts a proposal without having seen its Prepare does not raise its promise. A delayed
Accept from a lower ballot then overwrites the vote, and a later proposer misses the chosen value. With fixed=True,
accepting a proposal also promises its ballot.
"""

from dataclasses import dataclass, field
from typing import Annotated, NamedTuple

from quorate import Bound, Int, Map, Message, Model, Network, Node, Option, Param, Set
from quorate import action, invariant, reachable, receive, require, within

N = 3
MAJORITY = N // 2 + 1
Server = Node(N, symmetric=False)
Value = Node(2)
max_round = Bound(1)


class Ballot(NamedTuple):
    round: Annotated[int, Int(0, max_round)]
    node: Annotated[int, Int(0, N - 1)]


class Proposal(NamedTuple):
    ballot: Ballot
    value: Value


NO_BALLOT = Ballot(0, 0)


@dataclass
class Acceptor:
    promised: Ballot = NO_BALLOT
    accepted: Proposal | None = None


@dataclass
class Proposer:
    ballot: Ballot = NO_BALLOT
    wanted: Value | None = None
    preparing: bool = False
    promisers: set[Server] = field(default_factory=set)
    reported: Annotated[set[Proposal], Set(Proposal)] = field(default_factory=set)


class Synod(Model):
    fixed = Param(False)

    Prepare = Message(src=Server, ballot=Ballot)
    Promise = Message(src=Server, dst=Server, ballot=Ballot, accepted=Option(Proposal))
    Accept = Message(src=Server, proposal=Proposal)
    Accepted = Message(src=Server, dst=Server, proposal=Proposal)
    network = Network(Prepare | Promise | Accept | Accepted)

    acceptors = Map(Server, Acceptor, init=Acceptor())
    proposers = Map(Server, Proposer, init=Proposer())
    acks = Map(Server, Set(Server), init=set())
    learned = Map(Server, Option(Value), init=None)
    requested = Set(Value, init=set())  # history
    voters = Map(Proposal, Set(Server), init=set())  # history

    @action(s=Server, v=Value)
    def propose(self, s, v):
        require(self.learned[s] is None)
        last = self.proposers[s].ballot
        within(last.round < self.max_round)
        ballot = Ballot(last.round + 1, s.index)
        self.proposers[s] = Proposer(ballot, wanted=v, preparing=True)
        self.acks[s].clear()
        self.requested.add(v)
        self.network.send(self.Prepare(src=s, ballot=ballot))

    @receive(Prepare, a=Server)
    def on_prepare(self, m, a):
        me = self.acceptors[a]
        require(m.ballot > me.promised)
        me.promised = m.ballot
        self.network.send(self.Promise(src=a, dst=m.src, ballot=m.ballot, accepted=me.accepted))

    @receive(Promise)
    def on_promise(self, m):
        me = self.proposers[m.dst]
        require(me.preparing and m.ballot == me.ballot)
        me.promisers.add(m.src)
        if m.accepted is not None:
            me.reported.add(m.accepted)
        if len(me.promisers) < MAJORITY:
            return
        latest = max(me.reported, key=lambda p: p.ballot, default=None)
        value = me.wanted if latest is None else latest.value
        me.preparing = False
        self.network.send(self.Accept(src=m.dst, proposal=Proposal(me.ballot, value)))

    @receive(Accept, a=Server)
    def on_accept(self, m, a):
        me = self.acceptors[a]
        require(m.proposal.ballot >= me.promised)
        me.accepted = m.proposal
        if self.fixed:
            me.promised = m.proposal.ballot
        self.voters[m.proposal].add(a)
        self.network.send(self.Accepted(src=a, dst=m.src, proposal=m.proposal))

    @receive(Accepted)
    def on_accepted(self, m):
        ballot, value = m.proposal
        require(ballot == self.proposers[m.dst].ballot)
        self.acks[m.dst].add(m.src)
        if len(self.acks[m.dst]) >= MAJORITY:
            self.learned[m.dst] = value

    def chosen(self):
        return {proposal.value for proposal, voters in self.voters.items() if len(voters) >= MAJORITY}

    @invariant
    def agreement(self):
        """At most one value is chosen."""
        return len(self.chosen()) <= 1

    @invariant
    def validity(self):
        """Only a requested value is chosen."""
        return self.chosen() <= self.requested

    @invariant
    def learns_only_chosen(self):
        """A node learns only a chosen value."""
        return set(self.learned.values()) - {None} <= self.chosen()

    @reachable
    def someone_learns(self):
        return any(v is not None for v in self.learned.values())
