"""Liveness of Paxos: a value is eventually chosen (Lamport, "Paxos Made Simple", 2001, section 2.4).

An asynchronous system cannot guarantee this (Fischer, Lynch & Paterson, "Impossibility of Distributed Consensus with
One Faulty Process", 1985): two proposers can preempt each other forever. Lamport's solution is a distinguished
proposer, the only one to start ballots. The model assumes that one is elected, which requires timing assumptions.
"""

from __future__ import annotations

from quorate import Int, Map, Model, Node, Option, Param, Set, action, require, violates
from quorate_invariants.consensus_liveness import majority_is_enough, value_comes, value_possible


class PaxosLiveness(Model):
    """Proposers start higher and higher ballots until one gets votes from a majority.

    A request and its response are one step. Values are omitted, since `paxos` checks agreement. Ballot numbers are
    unbounded but only their order matters, so `rank` numbers the proposers' current ballots upward from 1. An
    acceptor's promise is stored as twice its ballot's rank, or as the odd number between two ranks if that ballot was
    abandoned.

    Eventually one proposer is distinguished. The others then start no new ballots but may continue their current ones.
    Only weak fairness is assumed: a request that stays answerable is eventually answered, and a proposer that stays
    able to start a ballot eventually starts one.
    """

    idea = "Paxos"

    proposers = Param(2, minimum=1, maximum=8, doc="proposers")
    acceptors = Param(3, minimum=1, maximum=16, doc="acceptors; any majority of them is a quorum")

    majority = acceptors // 2 + 1

    Proposer = Node(proposers)
    Acceptor = Node(acceptors)
    Rank = Int(0, proposers)

    rank = Map(Proposer, Rank, init=0)
    promised = Map(Acceptor, Int(0, 2 * proposers), init=0)
    promises = Map(Proposer, Set(Acceptor), init=set())
    votes = Map(Proposer, Set(Acceptor), init=set())
    distinguished = Option(Proposer, init=None)

    properties = [majority_is_enough, value_comes, value_possible]

    @action(fair="weak", p=Proposer)
    def distinguish(self, p):
        """One proposer becomes the distinguished proposer (section 2.4; the election is not modeled)."""
        require(self.distinguished is None)
        self.distinguished = p

    @action(fair="weak", fair_per=("p",), p=Proposer)
    def begin(self, p):
        """A proposer starts a ballot higher than all others, initially or after being preempted (section 2.4)."""
        require(not self.is_chosen() and self.may_begin(p))
        require(self.rank[p] == 0 or any(self.promised[a] > 2 * self.rank[p] for a in self.Acceptor))
        self.give_up(p)
        self.rank[p] = max(self.rank[q] for q in self.Proposer) + 1

    def may_begin(self, p):
        """Return whether no proposer other than p is distinguished (section 2.4)."""
        return self.distinguished in (None, p)

    def give_up(self, p):
        """Abandon proposer p's ballot and decrement the ranks above it."""
        given_up = self.rank[p]
        if given_up > 0:
            self.rank[p] = 0
            for q in self.Proposer:
                if self.rank[q] > given_up:
                    self.rank[q] -= 1
            for a in self.Acceptor:
                if self.promised[a] > 2 * given_up + 1:
                    self.promised[a] -= 2
                elif self.promised[a] >= 2 * given_up:
                    self.promised[a] = self.just_above(given_up - 1)
        self.promises[p] = set()
        self.votes[p] = set()

    def just_above(self, rank):
        """Return the encoding of a promise between `rank` and the next rank, or 0 if it is below all ballots."""
        return 2 * rank + min(rank, 1)

    @action(fair="weak", fair_per=("p", "a"), p=Proposer, a=Acceptor)
    def promise(self, p, a):
        """An acceptor that has promised only lower ballots promises the proposer's ballot (section 2.2, 1)."""
        require(self.promised[a] < 2 * self.rank[p] and a not in self.promises[p])
        self.promised[a] = 2 * self.rank[p]
        self.promises[p].add(a)

    @action(fair="weak", fair_per=("p", "a"), p=Proposer, a=Acceptor)
    def accept(self, p, a):
        """A proposer with promises from a majority requests and receives an acceptor's vote (section 2.2, 2)."""
        require(len(self.promises[p]) >= self.majority and a not in self.votes[p])
        require(self.promised[a] <= 2 * self.rank[p])
        self.promised[a] = 2 * self.rank[p]
        self.votes[p].add(a)

    def is_chosen(self):
        """Return whether a majority has voted in a single ballot."""
        return any(len(self.votes[p]) >= self.majority for p in self.Proposer)


class DuellingProposers(PaxosLiveness):
    """Proposers ignore the distinguished proposer, and each starts a higher ballot whenever it is preempted.

    They can preempt each other forever although every request is answered (section 2.4: "it's easy to construct a
    scenario"). Choosing a value always remains possible but never happens, even with a single acceptor.
    """

    # Omit majority_is_enough, which would fail first and hide the livelock.
    properties = [value_comes, value_possible]
    expected = violates(value_comes, found_at={"proposers": 2, "acceptors": 1}, hidden_at={"proposers": 1})

    def may_begin(self, p):
        """Always allow a new ballot (violates section 2.4)."""
        return True
