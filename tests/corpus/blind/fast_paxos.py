"""Fast Paxos for one decision, with three acceptors and one coordinator.

In round 0, clients send their values straight to the acceptors. After a collision or a timeout, the coordinator runs
a classic round, and proposes the most common value of the highest round that a majority reports.

The bug: a simple majority counts as a quorum in the fast round too, so recovery can see a tie and pick the value
that lost. With fixed=True, a fast quorum is three quarters of the acceptors, rounded up.
"""

import math
from collections import Counter, defaultdict
from dataclasses import dataclass
from typing import Annotated

from quorate import Bool, Bound, Int, Map, Message, Model, Network, Node, Option, Param, Set, Tuple
from quorate import action, invariant, reachable, receive, require, within

N = 3
FAST = 0
Acceptor = Node(N)
max_round = Bound(2)
Round = Int(0, max_round)
Value = Int(1, 2)


@dataclass(frozen=True, order=True)
class Vote:
    round: Annotated[int, Round]
    value: Annotated[int, Value]


def pick_value(votes):
    """The value that may have been chosen, or None if nobody in the quorum has voted."""
    if not votes:
        return None
    top = max(vote.round for vote in votes)
    counts = Counter(vote.value for vote in votes if vote.round == top)
    return min(counts, key=lambda value: (-counts[value], value))


class FastPaxos(Model):
    fixed = Param(False)

    Propose = Message(value=Value)
    Prepare = Message(round=Round)
    Promise = Message(src=Acceptor, round=Round, vote=Option(Vote))
    Accept = Message(vote=Vote)
    Voted = Message(src=Acceptor, vote=Vote)
    network = Network(Propose | Prepare | Promise | Accept | Voted)

    proposed = Set(Value, init=set())

    promised = Map(Acceptor, Round, init=FAST)
    last_vote = Map(Acceptor, Option(Vote), init=None)

    current = Int(0, max_round, init=FAST)
    recovering = Bool(init=False)
    replied = Set(Acceptor, init=set())
    reports = Map(Acceptor, Option(Vote), init=None)

    heard = Set(Tuple(Acceptor, Vote), init=set())  # by the learner

    def quorum(self, round):
        if round == FAST and self.fixed:
            return math.ceil(3 * N / 4)
        return N // 2 + 1

    def cast(self, a, vote):
        self.promised[a] = vote.round
        self.last_vote[a] = vote
        self.network.send(self.Voted(src=a, vote=vote))

    @action(value=Value)
    def propose(self, value):
        require(value not in self.proposed)
        self.proposed.add(value)
        self.network.send(self.Propose(value=value))

    @receive(Propose, a=Acceptor)
    def on_propose(self, m, a):
        require(self.promised[a] == FAST and self.last_vote[a] is None)
        self.cast(a, Vote(FAST, m.value))

    @action
    def start_recovery(self):
        require(len(self.proposed) > 0)
        within(self.current < self.max_round)
        self.current += 1
        self.recovering = True
        self.replied = set()
        self.reports = {a: None for a in Acceptor}
        self.network.send(self.Prepare(round=self.current))

    @receive(Prepare, a=Acceptor)
    def on_prepare(self, m, a):
        require(m.round > self.promised[a])
        self.promised[a] = m.round
        self.network.send(self.Promise(src=a, round=m.round, vote=self.last_vote[a]))

    @receive(Promise)
    def on_promise(self, m):
        require(self.recovering and m.round == self.current)
        self.replied.add(m.src)
        self.reports[m.src] = m.vote
        if len(self.replied) >= self.quorum(self.current):
            value = pick_value([vote for vote in self.reports.values() if vote]) or min(self.proposed)
            self.recovering = False
            self.network.send(self.Accept(vote=Vote(self.current, value)))

    @receive(Accept, a=Acceptor)
    def on_accept(self, m, a):
        require(m.vote.round >= self.promised[a])
        self.cast(a, m.vote)

    @receive(Voted)
    def on_voted(self, m):
        self.heard.add((m.src, m.vote))

    def winning_votes(self):
        voters = defaultdict(set)
        for acceptor, vote in self.heard:
            voters[vote].add(acceptor)
        return [vote for vote, who in voters.items() if len(who) >= self.quorum(vote.round)]

    @invariant
    def agreement(self):
        """The learner learns at most one value."""
        return len({vote.value for vote in self.winning_votes()}) <= 1

    @invariant
    def validity(self):
        """A learned value was proposed by a client."""
        return all(vote.value in self.proposed for vote in self.winning_votes())

    @reachable
    def fast_path_decides(self):
        return any(vote.round == FAST for vote in self.winning_votes())

    @reachable
    def recovery_decides(self):
        return any(vote.round > FAST for vote in self.winning_votes())
