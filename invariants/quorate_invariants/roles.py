"""Properties of Paxos proposers and learners (Lamport, "Paxos Made Simple", 2001).

The model provides proposers, numbered from 1, with `phase`, `number`, `promises` and `latest`; learners with `heard`
and `learned`; and the quorum size `majority`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def numbers_are_distinct(m: Any) -> bool:
    """No two proposers use the same number (section 2.5)."""
    return all(p == q or m.number[p] == 0 or m.number[p] != m.number[q] for p in m.Proposer for q in m.Proposer)


@reachable
def value_taken_up(m: Any) -> bool:
    """A proposer adopts another proposer's value that acceptors reported (if there are several proposers)."""
    return m.proposers == 1 or any(
        m.phase[p] == m.Phase.PROPOSING and m.latest[p] is not None and m.latest[p].val != p for p in m.Proposer
    )


@reachable
def majorities_are_enough(m: Any) -> bool:
    """Every learner learns the value although no proposer or learner has heard from more than a bare majority."""
    return (
        all(m.learned[k] is not None for k in m.Learner)
        and all(len(m.promises[p]) <= m.majority for p in m.Proposer)
        and all(len(m.heard[k][n]) <= m.majority for k in m.Learner for n in m.Number)
    )
