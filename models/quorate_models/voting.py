"""The specifications that Paxos refines: consensus, and voting without messages (Lamport's TLA+ modules `Consensus` and
`Voting` in the TLA+ Examples, `PaxosHowToWinATuringAward`).

An action-by-action translation of the TLA+ modules, so state counts match TLC's.
"""

from __future__ import annotations

from quorate import Int, Map, Model, Node, Param, Record, Set, action, milestone, refines, require
from quorate_invariants.consensus import agreement, choice_is_final, value_chosen
from quorate_invariants.voting import choice_repeated, one_value_per_ballot, votes_follow_quorums
from quorate_models.paxos import Paxos


class Consensus(Model):
    """The specification of consensus: at most one value is ever chosen."""

    idea = "TLA+ ports"

    values = Param(3, minimum=1, maximum=64, doc="values that may be chosen")

    Value = Node(values)

    chosen_values = Set(Value, init=set())

    properties = [agreement, choice_is_final, value_chosen]

    @action(v=Value)
    def choose(self, v):
        """A value is chosen, if none has been yet (Consensus, Next)."""
        require(len(self.chosen_values) == 0)
        self.chosen_values = {v}

    def chosen(self, v):
        """Return whether the value is chosen."""
        return v in self.chosen_values


class Voting(Model):
    """Paxos without messages: acceptors vote in ballots and see each other's votes and promises directly.

    An acceptor votes only for a safe value: a quorum must show that no lower ballot has chosen, or can still choose,
    another value. In `paxos` the proposer establishes this with messages, and its votes map to votes of this model.

    `ballots=4` has 66,657 states; `ballots=6` has far more.
    """

    idea = "TLA+ ports"

    acceptors = Param(3, minimum=1, maximum=64, doc="acceptors; any majority of them is a quorum")
    values = Param(2, minimum=1, maximum=64, doc="values that may be voted for")
    ballots = Param(3, minimum=1, maximum=64, doc="ballots, numbered from 0")

    majority = acceptors // 2 + 1

    Acceptor = Node(acceptors)
    Value = Node(values)
    Ballot = Int(0, ballots - 1)
    Quorum = Set(Acceptor)
    Vote = Record(bal=Ballot, val=Value)

    votes = Map(Acceptor, Set(Vote), init=set())
    promised = Map(Acceptor, Int(-1, ballots - 1), init=-1)

    properties = [agreement, choice_is_final, one_value_per_ballot, votes_follow_quorums, value_chosen, choice_repeated]

    @action(a=Acceptor, b=Ballot)
    def promise(self, a, b):
        """An acceptor spontaneously promises not to vote below a ballot (IncreaseMaxBal)."""
        require(b > self.promised[a])
        self.promised[a] = b

    @action(a=Acceptor, b=Ballot, v=Value, quorum=Quorum, c=Int(-1, ballots - 1), witness=Acceptor | None)
    def vote(self, a, b, v, quorum, c, witness):
        """An acceptor votes once in a ballot, for a safe value that agrees with the other votes in it (VoteFor).

        The evidence of safety is a quorum, the highest ballot c below b in which a member voted (or -1), and, if there
        is such a ballot, a member that voted for the value in it.
        """
        require(self.promised[a] <= b and not any(vote.bal == b for vote in self.votes[a]))
        require(all(vote.val == v for x in self.Acceptor if x != a for vote in self.votes[x] if vote.bal == b))
        require(len(quorum) == self.majority and c < b and self.shows_safe(quorum, b, v, c, witness))
        self.votes[a].add(self.Vote(bal=b, val=v))
        self.promised[a] = b

    def shows_safe(self, quorum, b, v, c, witness):
        """Return whether the quorum has promised b, a member voted for v in c, and none voted between (ShowsSafeAt)."""
        return (
            all(self.promised[a] >= b for a in quorum)
            and (c == -1) == (witness is None)
            and (witness is None or (witness in quorum and self.Vote(bal=c, val=v) in self.votes[witness]))
            and not any(c < vote.bal < b for a in quorum for vote in self.votes[a])
        )

    def chosen(self, v):
        """Return whether a quorum has voted for the value in some ballot (the definition of `chosen`)."""
        return any(self.chosen_in(b, v) for b in self.Ballot)

    @milestone("{v} chosen in ballot {b}")
    def chosen_in(self, b, v):
        """Return whether a quorum has voted for the value in ballot b (ChosenAt)."""
        return sum(1 for a in self.Acceptor if self.Vote(bal=b, val=v) in self.votes[a]) >= self.majority


class VotingChooses(Voting):
    """`Voting` refines `Consensus`: each of its steps is a `Consensus` step or a stuttering step.

    This is a theorem of the module Voting: `Spec => C!Spec`.
    """

    properties = []

    def as_consensus(self):
        """Map the state to the set of chosen values."""
        return {"chosen_values": {v for v in self.Value if self.chosen(v)}}

    refines_consensus = refines(Consensus, as_consensus)


class PaxosVotes(Paxos):
    """Paxos refines `Voting`, although its acceptors communicate only through messages.

    This is a theorem of the module Paxos: `Spec => V!Spec`.
    """

    properties = []

    def as_voting(self):
        """Map the state to `Voting`: an acceptor's votes are the Accepted messages that it has sent."""
        votes = {
            a: {self.Vote(bal=m.bal, val=m.val) for m in self.network.of(self.Accepted) if m.acc == a}
            for a in self.Acceptor
        }
        return {"votes": votes, "promised": self.promised}

    refines_voting = refines(Voting, as_voting)
