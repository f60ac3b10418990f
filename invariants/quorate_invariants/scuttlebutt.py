"""Properties of Scuttlebutt reconciliation (van Renesse, Dumitriu, Gough & Thomas, "Efficient Reconciliation and Flow
Control for Anti-Entropy Protocols", LADIS 2008), and the lemmas that prove them.

The model has nodes `N`, of which one is the `owner`, and keys `Key`. Node i holds the owner's state of `generation[i]`,
claims to have it up to `version[i]`, and stores `entries[i][k]`: the version of key k, or 0.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable


@invariant
def no_gap(m: Any) -> bool:
    """A replica of the current generation has every entry of the owner up to the version that it claims."""
    return all(
        m.entries[i][k] == m.entries[m.owner][k]
        for i in m.N
        for k in m.Key
        if m.generation[i] == m.generation[m.owner] and m.entries[m.owner][k] <= m.version[i]
    )


@eventually_always
def replicas_converge(m: Any) -> bool:
    """Once writes and restarts stop, all nodes eventually hold the owner's generation and entries, and keep them."""
    return all(m.generation[i] == m.generation[m.owner] and m.entries[i] == m.entries[m.owner] for i in m.N)


@reachable
def all_catch_up(m: Any) -> bool:
    """Every node has the owner's last possible version."""
    return all(m.generation[i] == m.generation[m.owner] and m.version[i] == m.max_version for i in m.N)


# -- lemmas


@invariant
def owner_is_newest(m: Any) -> bool:
    """No replica claims a later generation or version than the owner, whose generation is not in the future."""
    return m.generation[m.owner] <= m.clock and all(
        m.generation[i] < m.generation[m.owner]
        or (m.generation[i] == m.generation[m.owner] and m.version[i] <= m.version[m.owner])
        for i in m.N
    )


@invariant
def entries_are_claimed(m: Any) -> bool:
    """A node claims the versions of all its entries."""
    return all(m.entries[i][k] <= m.version[i] for i in m.N for k in m.Key)


@invariant
def entries_were_written(m: Any) -> bool:
    """A replica of the current generation has no later version of a key than the owner."""
    return all(
        m.entries[i][k] <= m.entries[m.owner][k] for i in m.N for k in m.Key if m.generation[i] == m.generation[m.owner]
    )


@invariant
def versions_are_unique(m: Any) -> bool:
    """No two entries of a node have the same version."""
    return all(
        k == other or m.entries[i][k] == 0 or m.entries[i][k] != m.entries[i][other]
        for i in m.N
        for k in m.Key
        for other in m.Key
    )


def is_faithful(m: Any, delta: Any) -> bool:
    """True if a delta is of an earlier generation, or has a write of the owner and skips none of its entries."""
    if delta.generation != m.generation[m.owner]:
        return bool(delta.generation < m.generation[m.owner])
    entry = delta.entry
    return entry is None or (
        entry.version <= m.entries[m.owner][entry.key]
        and all(k == entry.key or not delta.after < m.entries[m.owner][k] <= entry.version for k in m.Key)
    )


@invariant
def acks_are_faithful(m: Any) -> bool:
    """The delta of every Ack in the network is faithful."""
    return all(ack.delta is None or is_faithful(m, ack.delta) for ack in m.network.of(m.Ack))


@invariant
def second_acks_are_faithful(m: Any) -> bool:
    """The delta of every Ack2 in the network is faithful."""
    return all(is_faithful(m, ack.delta) for ack in m.network.of(m.Ack2))
