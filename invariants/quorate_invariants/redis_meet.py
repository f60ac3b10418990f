"""Properties of the Redis Cluster handshake (Redis Cluster Specification, "Node handshake").

The model provides nodes `N`; `link[i][j]`, the `Link` state of node i toward node j; and `joined(i, j)`, true if
administrator commands connect the two directly or transitively. It counts unanswered MEETs in `lost` (at most `losses`)
and pings from unknown nodes in `strayed` (at most `strays`).
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, leads_to, reachable


@invariant
def clusters_stay_apart(m: Any) -> bool:
    """A node knows only nodes that administrator commands have connected it to, directly or transitively."""
    return all(m.link[i][j] == m.Link.NONE or m.joined(i, j) for i in m.N for j in m.N)


def all_joined(m: Any) -> bool:
    """The administrator commands form a connected graph."""
    return all(m.joined(i, j) for i in m.N for j in m.N)


def all_known(m: Any) -> bool:
    """Every node knows every other: the cluster is a full mesh."""
    return all(m.link[i][j] == m.Link.KNOWN for i in m.N for j in m.N if i != j)


joined_becomes_mesh = leads_to(all_joined, all_known)


@reachable
def meshed_in_spite(m: Any) -> bool:
    """The cluster becomes a full mesh despite the maximum number of lost MEETs and stray pings."""
    return all_known(m) and m.lost == m.losses and m.strayed == m.strays
