"""Liveness properties of consensus (Lamport, "Paxos Made Simple", 2001, section 2.4).

The model provides `is_chosen()`, the `promises` and `votes` that each proposer has received, and the quorum size
`majority`. `proposers_never_stuck` needs the phase 1 quorum size `q1`, and Promise and Accept messages in a network
that retains every message.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually, reachable, recoverable


@eventually
def value_comes(m: Any) -> bool:
    """Some value is eventually chosen (Paxos Made Simple, sections 2.1 and 2.4)."""
    return m.is_chosen()


@recoverable
def value_possible(m: Any) -> bool:
    """From every reachable state, a value can still be chosen."""
    return m.is_chosen()


@reachable
def majority_is_enough(m: Any) -> bool:
    """A value is chosen although no proposer has more than a bare majority of promises or votes (2.2)."""
    return m.is_chosen() and all(len(m.promises[p]) <= m.majority and len(m.votes[p]) <= m.majority for p in m.Proposer)


@recoverable
def proposers_never_stuck(m: Any) -> bool:
    """A proposer with a quorum of promises can always still propose a value."""
    return all(
        sum(1 for a in m.Acceptor if any(p.bal == b and p.acc == a for p in m.network.of(m.Promise))) < m.q1
        or any(accept.bal == b for accept in m.network.of(m.Accept))
        for b in m.Ballot
    )
