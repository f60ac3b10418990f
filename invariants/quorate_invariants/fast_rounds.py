"""Properties of fast rounds in Paxos (Lamport, "Fast Paxos", 2006).

The model provides acceptors with `promised`; Prepare, Promise, Accept and Accepted messages in a network that retains
every message; `quorum_size(round)`; and the predicates `is_fast(round)`, `voted_in(acceptor, round, value)` and
`chosen_in(round, value)`, which holds when a quorum has voted for the value in that round.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable, recoverable


@invariant
def picks_are_safe(m: Any) -> bool:
    """No value but the one picked in a round has been or might yet be chosen in a lower one (section 2.2.2, CP)."""
    return not any(
        v != accept.val and choosable(m, r, v)
        for accept in m.network.of(m.Accept)
        for r in m.Round
        if r < accept.rnd
        for v in m.Value
    )


def choosable(m: Any, r: int, v: Any) -> bool:
    """True if a quorum has voted for the value in a round, or still may."""
    return sum(
        1
        for a in m.Acceptor
        if m.voted_in(a, r, v) or (m.promised[a] <= r and not any(m.voted_in(a, r, w) for w in m.Value))
    ) >= m.quorum_size(r)


@recoverable
def coordinators_never_stuck(m: Any) -> bool:
    """A coordinator that has heard from a quorum can always still pick a value."""
    return all(
        sum(1 for a in m.Acceptor if heard(m, r, a)) < m.quorum_size(r)
        or any(accept.rnd == r for accept in m.network.of(m.Accept))
        for r in m.Round
    )


def heard(m: Any, r: int, a: Any) -> bool:
    """True if an acceptor has sent a promise for round r, or has voted in a fast round r - 1."""
    return any(p.acc == a and p.rnd == r for p in m.network.of(m.Promise)) or any(
        v.acc == a and v.rnd == r - 1 and m.is_fast(v.rnd) for v in m.network.of(m.Accepted)
    )


@reachable
def recovered_without_asking(m: Any) -> bool:
    """A classic round chooses a value without phase 1, using the votes of the preceding fast round (3.2)."""
    return any(
        not m.is_fast(r) and m.Prepare(rnd=r) not in m.network and m.chosen_in(r, v) for r in m.Round for v in m.Value
    )


@reachable
def chosen_fast(m: Any) -> bool:
    """A value is chosen in a fast round: two message delays after it was proposed (section 3.1)."""
    return any(m.is_fast(r) and m.chosen_in(r, v) for r in m.Round for v in m.Value)


@reachable
def collision_recovered(m: Any) -> bool:
    """Acceptors vote for different values in a fast round, and a later classic round chooses one (section 3.2)."""
    return any(
        m.is_fast(r)
        and not m.is_fast(k)
        and m.chosen_in(k, v)
        and all(any(m.voted_in(a, r, w) for a in m.Acceptor) for w in m.Value)
        for r in m.Round
        for k in m.Round
        for v in m.Value
        if r < k
    )
