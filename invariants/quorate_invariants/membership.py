"""Properties of gossip-based membership (van Renesse et al., "A Gossip-Style Failure Detection Service", Middleware
1998; Das et al., "SWIM", DSN 2002).

The model provides nodes `N`; `status[i]`, a `Status` of OUT, UP or DOWN; `started[i]`, the number of starts of node i;
and `view[i][k]`, i's `Entry` for k (an `incarnation` and a `left` flag) or None. `later(e, other)` is true if e
overrides the other entry, and `listed(i, k)` if i considers k a member.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable, step_invariant


@invariant
def news_of_oneself(m: Any) -> bool:
    """A live node lists itself, and no other node has a newer entry for it (SWIM, section 4.2)."""
    return all(
        m.listed(i, i) and not any(m.later(m.view[j][i], m.view[i][i]) for j in m.N)
        for i in m.N
        if m.status[i] == m.Status.UP
    )


@step_invariant
def view_monotone(old: Any, new: Any) -> bool:
    """While a node is up, its entries are replaced only by newer ones."""
    return all(
        not new.later(old.view[i][k], new.view[i][k])
        for i in old.N
        if old.status[i] == old.Status.UP == new.status[i]
        for k in old.N
    )


def starts(old: Any, new: Any, i: Any) -> bool:
    """True if node i starts its next incarnation with only itself in its view."""
    return (
        old.status[i] != old.Status.UP == new.status[i]
        and new.started[i] == old.started[i] + 1
        and all(
            new.view[i][k] == (old.Entry(incarnation=new.started[i], left=False) if k == i else None) for k in old.N
        )
    )


def stops(old: Any, new: Any, i: Any) -> bool:
    """True if node i stops and loses its view."""
    return (
        old.status[i] == old.Status.UP != new.status[i]
        and new.started[i] == old.started[i]
        and all(new.view[i][k] is None for k in old.N)
    )


def talks(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if nodes i and j are up and j keeps the newer of their entries for each node. If i is leaving, j records the
    departure instead as its entry for i."""
    return old.status[i] == old.Status.UP == old.status[j] and all(
        new.view[j][k]
        == (
            old.Entry(incarnation=old.started[i], left=True)
            if k == i and new.status[i] == old.Status.OUT
            else later_of(old, i, j, k)
        )
        for k in old.N
    )


def later_of(m: Any, i: Any, j: Any, k: Any) -> Any:
    """Return the newer of the entries that nodes i and j have for node k."""
    return m.view[i][k] if m.later(m.view[i][k], m.view[j][k]) else m.view[j][k]


def runs_on(old: Any, new: Any, i: Any) -> bool:
    """True if the status and incarnation of node i are unchanged."""
    return new.status[i] == old.status[i] and new.started[i] == old.started[i]


@step_invariant
def implements_membership(old: Any, new: Any) -> bool:
    """Every step is a start, a silent crash, a departure announced to one other node, or an exchange of views."""
    return any(
        (starts(old, new, i) or (stops(old, new, i) and new.status[i] == old.Status.DOWN))
        and all(k == i or (runs_on(old, new, k) and new.view[k] == old.view[k]) for k in old.N)
        for i in old.N
    ) or any(
        i != j
        and talks(old, new, i, j)
        and (
            (stops(old, new, i) and new.status[i] == old.Status.OUT)
            or (runs_on(old, new, i) and new.view[i] == new.view[j])
        )
        and runs_on(old, new, j)
        and all(k in (i, j) or (runs_on(old, new, k) and new.view[k] == old.view[k]) for k in old.N)
        for i in old.N
        for j in old.N
    )


@eventually_always
def known_at_last(m: Any) -> bool:
    """Once membership stops changing, every live node eventually lists every live node."""
    return all(m.listed(i, k) for i in m.N for k in m.N if m.status[i] == m.Status.UP == m.status[k])


@reachable
def all_are_up(m: Any) -> bool:
    """Every node lists every node as a member."""
    return all(m.listed(i, k) for i in m.N for k in m.N)
