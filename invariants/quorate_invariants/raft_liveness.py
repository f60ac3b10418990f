"""Liveness properties of Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm").

The model provides `Server` and `role[i]`, a `Role` that includes LEADER. Properties about voting also need `term`,
`voted_for`, the counted `votes`, the quorum size `majority`, and `spread`, the bound on the difference between terms.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually, eventually_always, reachable, recoverable


@reachable
def leads_in_an_old_term(m: Any) -> bool:
    """A server is leader while another is a candidate in a later term (if the remaining servers can form a
    majority)."""
    return len(m.Server) < 3 or any(
        m.role[i] == m.Role.LEADER and m.role[j] == m.Role.CANDIDATE and m.term[i] < m.term[j]
        for i in m.Server
        for j in m.Server
    )


@eventually
def leader_comes(m: Any) -> bool:
    """Some server eventually becomes leader (section 5.2)."""
    return any(m.role[i] == m.Role.LEADER for i in m.Server)


@recoverable
def leader_possible(m: Any) -> bool:
    """From every reachable state, some server can still become leader."""
    return any(m.role[i] == m.Role.LEADER for i in m.Server)


@eventually_always
def leader_stays(m: Any) -> bool:
    """Eventually there is always a leader (section 5.2)."""
    return any(m.role[i] == m.Role.LEADER for i in m.Server)


def requested(m: Any) -> bool:
    """A client has made a request."""
    return m.has_request


def request_applied(m: Any) -> bool:
    """Every server has applied the request (section 5.3)."""
    return all(i in m.has_applied for i in m.Server)


@eventually_always
def nobody_stays_behind(m: Any) -> bool:
    """Eventually there is always a leader, and no server's term is older than the leader's. Servers that the leader
    cannot reach learn its term from other servers (5.1)."""
    return any(m.role[i] == m.Role.LEADER and all(m.term[j] >= m.term[i] for j in m.Server) for i in m.Server)
