"""Single-decree Paxos (Lamport, "The Part-Time Parliament", 1998; "Paxos Made Simple", 2001, section 2).

The actions match Lamport's TLA+ module `Paxos` in the TLA+ Examples, so the state counts agree with TLC's.
"""

from __future__ import annotations

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Set,
    action,
    milestone,
    receive,
    require,
    violates,
)
from quorate_invariants.consensus import agreement, validity, value_chosen
from quorate_invariants.consensus_lemmas import (
    promises_tell_the_latest_vote,
    proposals_are_safe,
    votes_are_remembered,
    votes_follow_proposals,
)
from quorate_invariants.consensus_liveness import proposers_never_stuck


class Paxos(Model):
    """Acceptors choose at most one value, despite competing proposers and delayed, duplicated or lost messages.

    Proposers have no state: each is identified with one ballot. A value is chosen once a quorum of acceptors has
    accepted it in the same ballot. Learners are not modeled (see `paxos-roles`).

    `acceptors=5` has 701,505 states, `acceptors=4, ballots=3` has 2,135,473, `ballots=4` has 8,220,065, and
    `values=1, ballots=5` has 115,856,201.
    """

    idea = "TLA+ ports"

    acceptors = Param(3, minimum=1, maximum=64, doc="acceptors; any majority of them is a quorum")
    values = Param(2, minimum=1, maximum=64, doc="values that may be proposed")
    ballots = Param(2, minimum=1, maximum=64, doc="ballots, numbered from 0")

    majority = acceptors // 2 + 1
    # The quorum sizes of phase 1 and phase 2
    q1 = majority
    q2 = majority

    Acceptor = Node(acceptors)
    Value = Node(values)
    Ballot = Int(0, ballots - 1)
    Quorum = Set(Acceptor)
    Vote = Record(bal=Ballot, val=Value)

    # Phase 1 (messages "1a" and "1b"): a promise carries the acceptor's latest vote.
    Prepare = Message(bal=Ballot)
    Promise = Message(acc=Acceptor, bal=Ballot, vote=Vote | None)
    # Phase 2 (messages "2a" and "2b"): the proposer requests votes, and an acceptor votes.
    Accept = Message(bal=Ballot, val=Value)
    Accepted = Message(acc=Acceptor, bal=Ballot, val=Value)

    # An acceptor's highest ballot, or -1 (maxBal), and its latest vote (maxVBal and maxVal)
    promised = Map(Acceptor, Int(-1, ballots - 1), init=-1, durable=True)
    voted = Map(Acceptor, Vote | None, init=None, durable=True)
    network = Network(Prepare, Promise, Accept, Accepted, loss=False)  # all messages ever sent; none need arrive

    properties = [agreement, validity, value_chosen, proposers_never_stuck]
    lemmas = [votes_are_remembered, promises_tell_the_latest_vote, proposals_are_safe, votes_follow_proposals]

    @action(b=Ballot)
    def prepare(self, b):
        """The proposer of a ballot sends Prepare to the acceptors (Phase1a; Paxos Made Simple, section 2.2, 1 (a))."""
        self.network.send(self.Prepare(bal=b))

    @receive(Prepare, a=Acceptor)
    def promise(self, m, a):
        """An acceptor promises not to vote in a lower ballot and reports its latest vote (Phase1b; 2.2, 1 (b))."""
        require(m.bal > self.promised[a])
        self.promised[a] = m.bal
        self.network.send(self.Promise(acc=a, bal=m.bal, vote=self.voted[a]))

    @action(b=Ballot, quorum=Quorum, v=Value)
    def propose_any(self, b, quorum, v):
        """A proposer whose quorum of promises reports no vote proposes any value (Phase2a; section 2.2, 2 (a))."""
        self.require_promises(b, quorum)
        require(not any(p.bal == b and p.acc in quorum and p.vote is not None for p in self.network.of(self.Promise)))
        self.network.send(self.Accept(bal=b, val=v))

    @receive(Promise, quorum=Quorum)
    def propose_latest(self, m, quorum):
        """A proposer proposes the value of the highest-ballot vote in its quorum (Phase2a; section 2.2, 2 (a))."""
        self.require_promises(m.bal, quorum)
        require(m.acc in quorum and m.vote is not None and self.outranks(m, quorum))
        self.network.send(self.Accept(bal=m.bal, val=m.vote.val))  # pyright: ignore[reportOptionalMemberAccess]

    def require_promises(self, b, quorum):
        """Require that ballot b has promises from the quorum and no proposal yet (guard of Phase2a)."""
        require(len(quorum) == self.q1)
        require(not any(accept.bal == b for accept in self.network.of(self.Accept)))
        require(all(any(p.bal == b and p.acc == a for p in self.network.of(self.Promise)) for a in quorum))

    def outranks(self, m, quorum):
        """Return whether the vote in m has the highest ballot among the votes that the quorum reports."""
        return all(
            p.vote.bal <= m.vote.bal
            for p in self.network.of(self.Promise)
            if p.bal == m.bal and p.acc in quorum and p.vote is not None
        )

    @receive(Accept, a=Acceptor)
    def accept(self, m, a):
        """An acceptor votes unless it has promised a higher ballot (Phase2b; section 2.2, 2 (b))."""
        require(m.bal >= self.promised[a])
        self.promised[a] = m.bal
        self.vote(m, a)

    def vote(self, m, a):
        """Record acceptor a's vote and send Accepted (section 2.2, 2 (b))."""
        self.voted[a] = self.Vote(bal=m.bal, val=m.val)
        self.network.send(self.Accepted(acc=a, bal=m.bal, val=m.val))

    @milestone("{v} chosen in ballot {b}")
    def chosen(self, v):
        """Return whether a quorum has voted for v in a single ballot (TLA+ module Voting, ChosenAt)."""
        return any(
            sum(1 for a in self.Acceptor if self.Accepted(acc=a, bal=b, val=v) in self.network) >= self.q2
            for b in self.Ballot
        )

    def proposed(self, v):
        """Return whether v has been proposed in any ballot."""
        return any(m.val == v for m in self.network.of(self.Accept))


class ForgetfulAcceptor(Paxos):
    """An acceptor does not record its promise, so it can later vote in a lower ballot.

    The bug needs at least two ballots.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 2}, hidden_at={"ballots": 1})

    def promise(self, m, a):
        """An acceptor sends a promise without recording it (violates section 2.2, 1 (b))."""
        require(m.bal > self.promised[a])
        self.network.send(self.Promise(acc=a, bal=m.bal, vote=self.voted[a]))


class VotesBelowPromise(Paxos):
    """An acceptor records its promise but does not check it before voting.

    A delayed Accept from an old ballot then gets a vote that later proposers have not seen. The bug appears even with a
    single acceptor, which is a quorum alone, but needs at least two ballots.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 2}, hidden_at={"ballots": 1})

    def accept(self, m, a):
        """An acceptor votes for every Accept that it receives (violates section 2.2, 2 (b))."""
        self.promised[a] = max(self.promised[a], m.bal)
        self.vote(m, a)


class VoteIsNoPromise(Paxos):
    """An acceptor does not raise its promised ballot when it votes, so it can later vote in a lower ballot.

    This is easy to overlook in section 2.2 of the paper, where Prepare always precedes Accept. But an acceptor that
    missed the Prepare can still receive the Accept. A delayed Accept from a lower ballot then overwrites its vote, and
    the proposer of a third ballot sees only the lower vote. Two ballots are not enough to expose the bug.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 3}, hidden_at={"ballots": 2})

    def accept(self, m, a):
        """An acceptor votes without raising its promised ballot (violates Phase2b, which raises maxBal)."""
        require(m.bal >= self.promised[a])
        self.vote(m, a)


class IgnoresVotes(Paxos):
    """A proposer collects promises but proposes its own value, ignoring the reported votes.

    This is leader election without state transfer, a common bug in ad hoc quorum protocols. It appears even with a
    single acceptor, but needs at least two ballots.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 2}, hidden_at={"ballots": 1})

    def propose_any(self, b, quorum, v):
        """A proposer with a quorum of promises proposes any value (violates section 2.2, 2 (a))."""
        self.require_promises(b, quorum)
        self.network.send(self.Accept(bal=b, val=v))


class EarliestVote(Paxos):
    """A proposer adopts the lowest-ballot vote that its quorum reports instead of the highest.

    The bug needs three ballots, because the second ballot's proposer can see votes only from the first.
    """

    expected = violates(agreement, found_at={"ballots": 3}, hidden_at={"ballots": 2})

    def outranks(self, m, quorum):
        """Return whether the vote in m has the *lowest* ballot among those reported (violates section 2.2, 2 (a))."""
        return all(
            p.vote.bal >= m.vote.bal
            for p in self.network.of(self.Promise)
            if p.bal == m.bal and p.acc in quorum and p.vote is not None
        )


class SharedBallot(Paxos):
    """Several proposers use the same ballot number for different values.

    This happens when numbers come from a clock, or from a counter that resets on restart; the paper has proposers
    "choose their numbers from disjoint sets" (section 2.5). An acceptor cannot distinguish the proposers, so its one
    promise serves both and it votes for both. `sharers=1` is the correct protocol.
    """

    sharers = Param(2, minimum=1, maximum=64, doc="proposers that use the same ballot number")

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 1}, hidden_at={"sharers": 1})

    def require_promises(self, b, quorum):
        """Require a quorum of promises, but allow up to `sharers` proposals per ballot (violates section 2.5)."""
        require(len(quorum) == self.q1)
        require(sum(1 for accept in self.network.of(self.Accept) if accept.bal == b) < self.sharers)
        require(all(any(p.bal == b and p.acc == a for p in self.network.of(self.Promise)) for a in quorum))


class HalfIsEnough(Paxos):
    """Half of the acceptors count as a quorum, so two quorums need not intersect.

    The bug needs an even number of acceptors: half of an odd number, rounded up, is a majority.
    """

    expected = violates(agreement, found_at={"acceptors": 2, "ballots": 2}, hidden_at={"acceptors": 3})

    q1 = (Paxos.acceptors + 1) // 2
    q2 = q1


class PromisesLowerBallot(Paxos):
    """An acceptor answers every prepare, so a late one lowers its promise and lets it vote in the lower ballot.

    The bug needs at least two ballots.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 2}, hidden_at={"ballots": 1})

    def promise(self, m, a):
        """An acceptor promises without comparing ballots (violates section 2.2, 1 (b))."""
        self.promised[a] = m.bal
        self.network.send(self.Promise(acc=a, bal=m.bal, vote=self.voted[a]))


class RestartsEmpty(Paxos):
    """An acceptor keeps its promise and its vote in memory only, so after a restart it reports no vote.

    With one ballot only one value is proposed.
    """

    expected = violates(agreement, found_at={"acceptors": 3, "ballots": 2}, hidden_at={"ballots": 1})

    @action(a=Paxos.Acceptor)
    def restart(self, a):
        """An acceptor restarts without its promise and its vote (violates section 2.5, stable storage)."""
        self.promised[a] = -1
        self.voted[a] = None
