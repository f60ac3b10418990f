"""Fast Paxos (Lamport, "Fast Paxos", Distributed Computing 19(2), 2006; Microsoft Research MSR-TR-2005-112).

Section numbers refer to the technical report. Its rounds are called ballots in other papers.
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
from quorate_invariants.consensus import agreement, value_chosen
from quorate_invariants.fast_rounds import (
    chosen_fast,
    collision_recovered,
    coordinators_never_stuck,
    picks_are_safe,
    recovered_without_asking,
)

# Broken variants check only these outcomes: the other properties would fail first and hide the consequence.
OUTCOME = [agreement, value_chosen, chosen_fast, collision_recovered]


class FastPaxos(Model):
    """In a fast round, acceptors vote directly on proposers' values, bypassing the coordinator.

    This saves a message delay when there is no contention. In a collision, acceptors vote for different values and
    possibly none reaches a quorum, so the coordinator of the next round picks one. It must pick any value that may have
    been chosen. That value is unique only if any two fast quorums and any quorum of a later round intersect (section
    3.1). For quorums defined by size, this requires 2 * fast_quorum + classic_quorum > 2 * acceptors; classic rounds
    also require 2 * classic_quorum > acceptors.

    The first `fast_rounds` rounds are fast and the rest classic; with no fast round, the states are exactly those of
    `paxos`. As in `paxos`, a coordinator is identified with its round and has no state. Proposers are implicit: any
    value may reach any acceptor at any time. A coordinator may start the next round with phase 1, or use the previous
    round's votes in place of promises (coordinated recovery, section 3.2).

    The default has 140,454 states; `rounds=3` has 14,505,958.
    """

    idea = "Paxos"

    acceptors = Param(4, minimum=1, maximum=64, doc="acceptors")
    values = Param(2, minimum=1, maximum=64, doc="values that may be proposed")
    rounds = Param(2, minimum=1, maximum=64, doc="rounds, numbered from 0")
    fast_rounds = Param(1, minimum=0, maximum=64, doc="rounds that are fast: the first ones")
    classic_quorum = Param(3, minimum=1, maximum=64, doc="acceptors that are a quorum in a classic round")
    fast_quorum = Param(3, minimum=1, maximum=64, doc="acceptors that are a quorum in a fast round")

    Acceptor = Node(acceptors)
    Value = Node(values)
    Round = Int(0, rounds - 1)
    Quorum = Set(Acceptor)
    Vote = Record(rnd=Round, val=Value)

    # Phase 1: the coordinator sends Prepare, and an acceptor replies with a promise and its latest vote.
    Prepare = Message(rnd=Round)
    Promise = Message(acc=Acceptor, rnd=Round, vote=Vote | None)
    # Phase 2: the coordinator requests votes for a value, or for any proposed value (None), and an acceptor votes.
    Accept = Message(rnd=Round, val=Value | None)
    Accepted = Message(acc=Acceptor, rnd=Round, val=Value)

    # An acceptor's highest round, or -1 (rnd), and its latest vote (vrnd and vval)
    promised = Map(Acceptor, Int(-1, rounds - 1), init=-1, durable=True)
    voted = Map(Acceptor, Vote | None, init=None, durable=True)
    network = Network(Prepare, Promise, Accept, Accepted, loss=False)  # all messages ever sent; none need arrive

    properties = [*OUTCOME, picks_are_safe, recovered_without_asking, coordinators_never_stuck]

    # The quorums are sized for four acceptors: with five, two fast quorums and a classic one need not intersect.
    more_acceptors = violates(picks_are_safe, found_at={"acceptors": 5})

    @action(r=Round)
    def prepare(self, r):
        """The coordinator of a round sends Prepare to the acceptors (phase 1a; section 2.2.1)."""
        self.network.send(self.Prepare(rnd=r))

    @receive(Prepare, a=Acceptor)
    def promise(self, m, a):
        """An acceptor promises not to vote in a lower round, and reports its latest vote (phase 1b; section 2.2.1)."""
        require(m.rnd > self.promised[a])
        self.promised[a] = m.rnd
        self.network.send(self.Promise(acc=a, rnd=m.rnd, vote=self.voted[a]))

    @action(r=Round, quorum=Quorum, v=Value)
    def propose(self, r, quorum, v):
        """After hearing from a quorum, the coordinator requests votes for a safe value (phase 2a; section 2.2.2)."""
        self.require_heard(r, quorum)
        require(not self.may_pick_any(r, quorum) or not self.is_fast(r))
        require(self.may_pick_any(r, quorum) or self.may_pick(r, quorum, v))
        self.network.send(self.Accept(rnd=r, val=v))

    @action(r=Round, quorum=Quorum)
    def propose_any(self, r, quorum):
        """The coordinator of a fast round finds every value safe, and lets acceptors vote for any (phase 2a; 3.1)."""
        self.require_heard(r, quorum)
        require(self.is_fast(r) and self.may_pick_any(r, quorum))
        self.network.send(self.Accept(rnd=r, val=None))

    @receive(Accept, a=Acceptor)
    def vote(self, m, a):
        """An acceptor votes for the requested value unless it has promised a higher round (phase 2b; section 2.2.1)."""
        require(m.val is not None and m.rnd >= self.promised[a])
        self.cast(a, m.rnd, m.val)

    @receive(Accept, a=Acceptor, v=Value)
    def vote_for_any(self, m, a, v):
        """In a fast round an acceptor votes for the first proposal that reaches it, once (phase 2b; section 3.1)."""
        require(m.val is None and m.rnd >= self.promised[a])
        require(self.voted[a] is None or self.voted[a].rnd < m.rnd)
        self.cast(a, m.rnd, v)

    def cast(self, a, r, v):
        """Record and send acceptor a's vote for value v in round r."""
        self.promised[a] = r
        self.voted[a] = self.Vote(rnd=r, val=v)
        self.network.send(self.Accepted(acc=a, rnd=r, val=v))

    # -- phase 1 reports

    def require_heard(self, r, quorum):
        """Require that the coordinator has heard from a quorum and has not yet requested votes in round r."""
        require(len(quorum) == self.quorum_size(r))
        require(not any(accept.rnd == r for accept in self.network.of(self.Accept)))
        require(all(self.hears(r, a) for a in quorum))

    def hears(self, r, a):
        """Return whether acceptor a promised round r or, equivalently, voted in a fast round r - 1 (section 3.2)."""
        return any(p.rnd == r and p.acc == a for p in self.network.of(self.Promise)) or any(
            v.rnd == r - 1 and v.acc == a and self.is_fast(v.rnd) for v in self.network.of(self.Accepted)
        )

    def reports(self, r, a, k, v):
        """Return whether the coordinator of round r knows that acceptor a voted for v in round k."""
        promise = self.Promise(acc=a, rnd=r, vote=self.Vote(rnd=k, val=v))
        return promise in self.network or (k == r - 1 and self.is_fast(k) and self.voted_in(a, k, v))

    def votes(self, r, quorum, k, v):
        """Count the quorum members that report a vote for v in round k."""
        return sum(1 for a in quorum if self.reports(r, a, k, v))

    def latest(self, r, quorum):
        """Return the highest round in which a quorum member reports a vote, or -1 (k in section 2.2.2)."""
        return max(
            (k for k in self.Round if k < r and any(self.votes(r, quorum, k, v) > 0 for v in self.Value)), default=-1
        )

    # -- value selection (sections 2.2.2 and 3.1)

    def may_pick_any(self, r, quorum):
        """Return whether every value is safe: none has votes, or several do and none can have been chosen."""
        k = self.latest(r, quorum)
        return k == -1 or (
            sum(1 for v in self.Value if self.votes(r, quorum, k, v) > 0) > 1
            and not any(self.may_be_chosen(r, quorum, k, v) for v in self.Value)
        )

    def may_pick(self, r, quorum, v):
        """Return whether v is the only value with votes in the latest reported round, or may have been chosen there."""
        k = self.latest(r, quorum)
        return self.votes(r, quorum, k, v) > 0 and (
            all(w == v or self.votes(r, quorum, k, w) == 0 for w in self.Value) or self.may_be_chosen(r, quorum, k, v)
        )

    def may_be_chosen(self, r, quorum, k, v):
        """Return whether the reports allow that a quorum voted for v in round k (O4 in section 2.2.2)."""
        return self.votes(r, quorum, k, v) + self.acceptors - len(quorum) >= self.quorum_size(k)

    # -- rounds

    def is_fast(self, r):
        """Return whether round r is fast."""
        return r < self.fast_rounds

    def quorum_size(self, r):
        """Return the quorum size of round r."""
        return self.fast_quorum if self.is_fast(r) else self.classic_quorum

    def voted_in(self, a, r, v):
        """Return whether acceptor a has voted for v in round r."""
        return self.Accepted(acc=a, rnd=r, val=v) in self.network

    @milestone("{v} chosen in round {r}")
    def chosen_in(self, r, v):
        """Return whether a quorum has voted for v in round r (section 2.2.1)."""
        return sum(1 for a in self.Acceptor if self.voted_in(a, r, v)) >= self.quorum_size(r)

    def chosen(self, v):
        """Return whether v is chosen in any round."""
        return any(self.chosen_in(r, v) for r in self.Round)


class MajorityIsFast(FastPaxos):
    """Fast rounds use simple majorities as quorums.

    Majorities intersect, so no fast round chooses two values. But if two of three acceptors report different votes
    after a collision, the coordinator cannot tell which value the third vote has chosen, and may pick either.
    """

    acceptors = Param(3, minimum=1, maximum=64, doc="acceptors")
    classic_quorum = Param(2, minimum=1, maximum=64, doc="acceptors that are a quorum in a classic round")
    fast_quorum = Param(2, minimum=1, maximum=64, doc="acceptors that are a quorum in a fast round")

    properties = OUTCOME
    expected = violates(agreement, found_at={"acceptors": 3, "fast_quorum": 2}, hidden_at={"fast_quorum": 3})


class PicksAnyReported(FastPaxos):
    """After a collision, the coordinator picks any value that received a vote in the latest round.

    This is the rule of classic Paxos, where all votes in a round are for one value. In a fast round, one of several
    values may have been chosen: the one that enough quorum members report. With three acceptors, a fast quorum is all
    of them, so no value can have been chosen in a collision.
    """

    properties = OUTCOME
    expected = violates(
        agreement,
        found_at={"acceptors": 4, "classic_quorum": 3, "fast_quorum": 3},
        hidden_at={"acceptors": 3, "classic_quorum": 2, "fast_quorum": 3},
    )

    def may_pick(self, r, quorum, v):
        """Return whether v has any reported vote in the latest round (violates section 3.1)."""
        return self.votes(r, quorum, self.latest(r, quorum), v) > 0
