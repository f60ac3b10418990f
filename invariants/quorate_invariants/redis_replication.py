"""Write safety properties of Redis Cluster (Redis Cluster Specification, "Write safety").

The model provides nodes `N` with their `data`; the writes that clients have `issued`; those `acknowledged` after
reaching `wait` replicas; and `serves(i)`, true if node i was the last to claim the slots. Each node also has an `owner`
and a `cut_off` flag, as in `quorate_invariants.redis_failover`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def acknowledged_write_kept(m: Any) -> bool:
    """The node that serves the slots, whose data eventually replaces all other copies, has every acknowledged write."""
    return all(w in m.data[i] for i in m.N for w in m.acknowledged if m.serves(i))


@reachable
def write_acknowledged(m: Any) -> bool:
    """A write is acknowledged."""
    return any(w in m.acknowledged for w in m.Write)


@reachable
def write_survives(m: Any) -> bool:
    """A write is acknowledged, and a promoted replica has it."""
    return any(w in m.data[i] and m.serves(i) and m.config_epoch[i] > 0 for i in m.N for w in m.acknowledged)
