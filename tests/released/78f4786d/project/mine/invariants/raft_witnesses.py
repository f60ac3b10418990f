"""Reachability properties that show Raft's invariants do not hold vacuously (Ongaro & Ousterhout, "In Search of an
Understandable Consensus Algorithm", 2014, sections 5.1 to 5.5).

In addition to the requirements of `invariants.raft`, the model provides the bounds `max_term` and `crashes`. A
property is trivially true if the bounds are too small for its witness.
"""

from __future__ import annotations

from typing import Any

from quorate import reachable


@reachable
def majority_suffices(m: Any) -> bool:
    """A server becomes leader with a bare majority of votes (5.2)."""
    return any(m.role[i] == m.Role.LEADER and len(m.votes[i]) == m.majority for i in m.Server)


@reachable
def committed_by_majority(m: Any) -> bool:
    """An entry is committed although a server lacks it, so one slow server does not block the rest (section 2)."""
    return len(m.Server) < 3 or any(m.commit_index[i] > len(m.log[j]) for i in m.Server for j in m.Server)


@reachable
def leader_after_crash(m: Any) -> bool:
    """Some server is leader after a crash (5.1: servers may fail)."""
    return m.crashes == 0 or (m.crashed > 0 and any(m.role[i] == m.Role.LEADER for i in m.Server))


@reachable
def two_leaders(m: Any) -> bool:
    """Two servers are leader at once, because the older leader has not yet seen the newer term (5.1)."""
    return no_second_leader(m) or any(
        m.role[i] == m.Role.LEADER and m.role[j] == m.Role.LEADER and m.term[i] < m.term[j]
        for i in m.Server
        for j in m.Server
    )


@reachable
def logs_conflict(m: Any) -> bool:
    """Two servers have conflicting entries at the same index (5.3)."""
    return no_second_leader(m) or any(
        len(m.log[i]) > 0 and len(m.log[j]) > 0 and m.log[i][0].term < m.log[j][0].term
        for i in m.Server
        for j in m.Server
    )


def no_second_leader(m: Any) -> bool:
    """True if the bounds allow only one term, or no majority that excludes the previous leader."""
    return m.max_term < 2 or len(m.Server) < 3


OF_ALL_LAYERS = (committed_by_majority, two_leaders, leader_after_crash)
"""The witnesses that apply to every Raft model, regardless of its network and membership."""
