"""Single-decree Paxos whose promises do not say which ballot they answer (MyPaxos #18).

A proposer that timed out and retried counts a late promise of its old ballot for the new one.
"""

from enum import Enum, auto

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Record,
    Set,
    Var,
    action,
    invariant,
    receive,
    require,
)


class Phase(Enum):
    IDLE = auto()
    PREPARING = auto()
    ACCEPTING = auto()


class StalePromise(Model):
    fixed = Param(False)
    acceptors = Param(3)
    ballots = Param(3)

    Acceptor = Node(acceptors)
    Proposer = Node(2)  # each proposer wants its own name to be chosen
    Ballot = Int(1, ballots)
    Vote = Record(ballot=Ballot, value=Proposer)

    Prepare = Message(src=Proposer, ballot=Ballot)
    Promise = Message(src=Acceptor, dst=Proposer, ballot=Ballot, last=Option(Vote))
    Accept = Message(vote=Vote)
    network = Network(Prepare, Promise, Accept)

    last_ballot = Int(0, ballots, init=0)
    phase = Map(Proposer, Var(Phase), init=Phase.IDLE)
    ballot = Map(Proposer, Int(0, ballots), init=0)
    promises = Map(Proposer, Set(Acceptor), init=set())
    highest = Map(Proposer, Option(Vote), init=None)

    promised = Map(Acceptor, Int(0, ballots), init=0)
    votes = Map(Acceptor, Set(Vote), init=set())

    @property
    def majority(self):
        return self.acceptors // 2 + 1

    @action(p=Proposer)
    def prepare(self, p):
        """Start a round, or give up on the current one after a timeout."""
        require(self.last_ballot < self.ballots)
        self.last_ballot += 1
        self.phase[p] = Phase.PREPARING
        self.ballot[p] = self.last_ballot
        self.promises[p].clear()
        self.highest[p] = None
        self.network.send(self.Prepare(src=p, ballot=self.ballot[p]))

    @receive(Prepare, a=Acceptor, last=Option(Vote))
    def on_prepare(self, m, a, last):
        require(m.ballot > self.promised[a])
        # The last vote is an argument, because a `max` that may tie would make the action run in CPython.
        require(last is None or last in self.votes[a])
        require(all(last is not None and v.ballot <= last.ballot for v in self.votes[a]))
        self.promised[a] = m.ballot
        self.network.send(self.Promise(src=a, dst=m.src, ballot=m.ballot, last=last))

    @receive(Promise)
    def on_promise(self, m):
        p = m.dst
        require(self.phase[p] is Phase.PREPARING)
        if self.fixed and m.ballot != self.ballot[p]:
            return
        self.promises[p].add(m.src)
        if m.last and (not self.highest[p] or m.last.ballot > self.highest[p].ballot):
            self.highest[p] = m.last
        if len(self.promises[p]) >= self.majority:
            value = self.highest[p].value if self.highest[p] else p
            self.phase[p] = Phase.ACCEPTING
            self.network.send(self.Accept(vote=self.Vote(ballot=self.ballot[p], value=value)))

    @receive(Accept, a=Acceptor)
    def on_accept(self, m, a):
        require(m.vote.ballot >= self.promised[a])
        self.promised[a] = m.vote.ballot
        self.votes[a].add(m.vote)

    def chosen(self):
        cast = set().union(*self.votes.values())
        return {v.value for v in cast if sum(v in votes for votes in self.votes.values()) >= self.majority}

    @invariant
    def one_value(self):
        """At most one value is ever chosen."""
        return len(self.chosen()) <= 1
