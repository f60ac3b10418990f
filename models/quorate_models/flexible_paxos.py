"""Flexible Paxos (Howard, Malkhi & Spiegelman, "Flexible Paxos: Quorum Intersection Revisited", 2016)."""

from __future__ import annotations

from quorate import Assume, Param, violates
from quorate_invariants.consensus import agreement
from quorate_models.paxos import Paxos


class FlexiblePaxos(Paxos):
    """Paxos with a separate quorum size for each phase, which is safe if q1 + q2 > acceptors.

    In phase 1, a proposer must learn of any value that may have been chosen, so every phase 1 quorum must intersect
    every phase 2 quorum. Quorums of the same phase need not intersect (section 3). The default is the paper's first
    example: with an even number of acceptors, half are enough for phase 2, which runs for every decision. The larger
    quorum is needed in phase 1, which runs only for a new leader (section 4.1). If `q1` and `q2` are both majorities,
    the states are exactly those of `paxos`.

    `ballots=3` has 2,135,473 states; `acceptors=5, q1=4, q2=2, ballots=3` has far more.
    """

    idea = "Paxos"

    acceptors = Param(4, minimum=1, maximum=64, doc="acceptors")
    q1 = Param(3, minimum=1, maximum=64, doc="acceptors that a proposer hears before it proposes: a quorum of phase 1")
    q2 = Param(2, minimum=1, maximum=64, doc="acceptors that must vote for what is chosen: a quorum of phase 2")

    quorums_intersect = Assume(q1 + q2, greater_than=acceptors)

    # q1 and q2 are sized for four acceptors.
    more_acceptors = violates(agreement, found_at={"acceptors": 5})


class QuorumsMiss(FlexiblePaxos):
    """q1 + q2 only equals the number of acceptors, so a phase 1 quorum and a phase 2 quorum can be disjoint.

    "Read one and write two of three" sounds safe, because any two phase 2 quorums intersect. But a proposer that hears
    from one acceptor can miss the votes of the other two.
    """

    acceptors = Param(3, minimum=1, maximum=64, doc="acceptors")
    q1 = Param(1, minimum=1, maximum=64, doc="acceptors that a proposer hears before it proposes")
    q2 = Param(2, minimum=1, maximum=64, doc="acceptors that must vote for what is chosen")

    expected = violates(agreement, found_at={"acceptors": 3, "q1": 1, "q2": 2}, hidden_at={"q1": 2, "q2": 2})
