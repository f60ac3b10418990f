"""Properties of Zab (Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup systems", 2011).

The model provides `Server`, `history`, the longest history ever `committed`, and its `committed_epoch`.
`is_established(i)` is true if server i is a leader whose history a quorum has adopted.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, milestone, reachable, step_invariant


@invariant
@milestone("{m.committed} committed in epoch {m.committed_epoch}")
@milestone("{i} leads epoch {m.accepted_epoch[i]} with history {m.history[i]}")
def committed_transaction_kept(m: Any) -> bool:
    """An established leader has every transaction committed in its epoch or earlier (primary integrity)."""
    return all(
        m.history[i][: len(m.committed)] == m.committed
        for i in m.Server
        if m.is_established(i) and m.committed_epoch <= m.accepted_epoch[i]
    )


@invariant
def one_leader_per_epoch(m: Any) -> bool:
    """No two servers are established leaders in the same epoch (phase 1: epochs are unique)."""
    return not any(
        i != j and m.is_established(i) and m.is_established(j) and m.accepted_epoch[i] == m.accepted_epoch[j]
        for i in m.Server
        for j in m.Server
    )


@step_invariant
def committed_grows(old: Any, new: Any) -> bool:
    """The sequence of committed transactions is append-only (total order)."""
    return new.committed[: len(old.committed)] == old.committed


@reachable
def committed_in_last_epoch(m: Any) -> bool:
    """A transaction is committed, and a leader is established in the last epoch."""
    return len(m.committed) > 0 and any(m.is_established(i) and m.accepted_epoch[i] == m.max_epoch for i in m.Server)


@reachable
def committed_by_quorum(m: Any) -> bool:
    """A transaction is committed in the epoch that proposed it, although some server has not accepted that epoch (if a
    quorum is smaller than the ensemble)."""
    return m.majority == len(m.Server) or (
        len(m.committed) > 0
        and m.committed[len(m.committed) - 1] == m.committed_epoch
        and any(m.accepted_epoch[j] < m.committed_epoch for j in m.Server)
    )
