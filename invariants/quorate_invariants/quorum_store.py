"""Properties of a store with read and write quorums (Gifford, "Weighted Voting for Replicated Data", SOSP 1979;
DeCandia et al., "Dynamo", SOSP 2007, section 4.5).

The model provides `Replica`; `stored[r]`, the version at replica r; `begun`, the newest version that a client has
started to write, sent as Put in a network that retains every message; and `acks[v]`, the replicas that acknowledged
version v. One read at a time is active (`reading`) and collects `answers[r]` until `R` replicas have responded.
`result` is the last read's value, and `at_least` is the newest version whose write had completed when that read began.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable


@invariant
def no_stale_read(m: Any) -> bool:
    """A read returns a version at least as new as the last write completed before it began (Gifford, section 2)."""
    return m.result is None or m.result >= m.at_least


@invariant
def never_invents(m: Any) -> bool:
    """A replica stores only versions that a client has started to write."""
    return all(m.stored[r] <= m.begun for r in m.Replica)


@reachable
def fresh_read(m: Any) -> bool:
    """A read from exactly R replicas returns a completed write that some replica still lacks."""
    return (
        m.result is not None
        and m.result == m.at_least
        and any(m.stored[r] < m.result for r in m.Replica)
        and sum(1 for r in m.Replica if m.answers[r] is not None) == m.R
    )


@eventually_always
def all_catch_up(m: Any) -> bool:
    """All replicas eventually and permanently store the same version (DeCandia et al., sections 4.1 and 4.7)."""
    return all(m.stored[r] == m.stored[s] for r in m.Replica for s in m.Replica)
