"""Properties of Redis Cluster failover (Redis Cluster Specification, "Configuration handling, propagation, and
failovers").

The model provides nodes `N` with `current_epoch`, `config_epoch` and `owner`, the node that each considers the primary
of the slots. At most `failures` nodes fail. The `primaries` vote by sending `AuthAck` over the `network`, and `won(i,
epoch)` is true if replica i has a majority of their votes.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable, step_invariant


@invariant
def one_winner_per_epoch(m: Any) -> bool:
    """No two replicas win the election of one epoch ("Masters reply to replica vote request", rules 1 and 4)."""
    return not any(i != j and m.won(i, e) and m.won(j, e) for i in m.N for j in m.N for e in m.Epoch)


@invariant
def one_owner_per_config_epoch(m: Any) -> bool:
    """Nodes with the same config epoch agree on the owner of the slots ("Configuration epoch": new and unique)."""
    return all(m.owner[i] == m.owner[j] for i in m.N for j in m.N if m.config_epoch[i] == m.config_epoch[j])


@invariant
def config_epoch_known(m: Any) -> bool:
    """A node's config epoch never exceeds its current epoch ("Cluster current epoch": every packet carries both)."""
    return all(m.config_epoch[i] <= m.current_epoch[i] for i in m.N)


@step_invariant
def epochs_monotone(old: Any, new: Any) -> bool:
    """A node's epochs never decrease ("Cluster current epoch"; "Configuration epoch")."""
    return all(
        old.current_epoch[i] <= new.current_epoch[i] and old.config_epoch[i] <= new.config_epoch[i] for i in new.N
    )


def has_majority(m: Any, i: Any, epoch: int) -> bool:
    """True if a majority of all primaries has voted for a node in an epoch."""
    return 2 * sum(1 for v in m.N if m.AuthAck(src=v, dst=i, epoch=epoch) in m.network) > m.primaries


@reachable
def replica_promoted(m: Any) -> bool:
    """A replica wins an election and claims the slots (if failures are allowed)."""
    return m.failures == 0 or any(m.owner[i] == i and has_majority(m, i, m.config_epoch[i]) for i in m.N)


@reachable
def old_primary_demoted(m: Any) -> bool:
    """All nodes, including the failed primary, accept a promoted replica as owner ("How nodes rejoin the cluster")."""
    return any(all(m.owner[i] == k and m.config_epoch[i] > 0 for i in m.N) for k in m.N)


@eventually_always
def one_owner_in_the_end(m: Any) -> bool:
    """All nodes eventually agree on the slots' owner ("Hash slots configuration propagation": last failover wins)."""
    return any(all(m.owner[i] == k for i in m.N) for k in m.N)
