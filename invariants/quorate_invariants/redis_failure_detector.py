"""Properties of the Redis Cluster failure detector (Redis Cluster Specification, "Failure detection").

The model provides nodes `N`. Those with `observes(i)` monitor one target node and keep a `Flag` for it in `flag[i]`.
`flagged_lately(i)` is true if primary i flagged the target within the validity period of a failure report, and
`crashed` if the target is permanently down. A witness is trivially true if the bound that it needs, `crashes` or
`partitions`, is 0.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, reachable, step_invariant


@step_invariant
def fail_by_recent_majority(old: Any, new: Any) -> bool:
    """A node is marked FAIL only if a majority of the primaries flagged it recently ("Failure detection").

    This constrains only the first observer to set FAIL; the others learn of it from a FAIL message.
    """
    return (
        any(old.flag[i] == old.Flag.FAIL for i in old.N)
        or not any(new.flag[i] == new.Flag.FAIL for i in new.N)
        or sum(1 for i in old.N if old.flagged_lately(i)) >= old.majority
    )


@reachable
def marked_fail(m: Any) -> bool:
    """Every observer marks the crashed target as FAIL."""
    return all_mark_fail(m) and (m.crashed or m.crashes == 0)


@reachable
def marked_in_error(m: Any) -> bool:
    """Every observer marks the target as FAIL although it is only partitioned."""
    return m.partitions == 0 or (all_mark_fail(m) and not m.crashed)


def all_mark_fail(m: Any) -> bool:
    """True if every observer has set the FAIL flag."""
    return all(m.flag[i] == m.Flag.FAIL for i in m.N if m.observes(i))


@eventually_always
def right_view_in_the_end(m: Any) -> bool:
    """Eventually every observer has FAIL for a crashed target and no flag otherwise ("Failure detection", liveness)."""
    return all(m.flag[i] == (m.Flag.FAIL if m.crashed else m.Flag.OK) for i in m.N if m.observes(i))
