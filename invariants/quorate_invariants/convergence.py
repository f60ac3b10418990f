"""Properties of a multi-writer replicated register (Shapiro et al., "Conflict-free Replicated Data Types", SSS 2011,
section 2).

The model provides `Replica`; `holds[r]`, the write that determines replica r's value, or None; `received[r]`, the
writes delivered to r, each with a timestamp `time` and a writer `by`; and `clocks`, which is `Clocks.OWN` or
`Clocks.SHARED`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable, step_invariant


@invariant
def converges(m: Any) -> bool:
    """Replicas that have received the same writes have the same value (strong convergence)."""
    return all(m.received[r] != m.received[s] or m.holds[r] == m.holds[s] for r in m.Replica for s in m.Replica)


@step_invariant
def takes_what_is_newer(old: Any, new: Any) -> bool:
    """The timestamp of a replica's value never decreases."""
    return all(
        old.holds[r] is None or (new.holds[r] is not None and new.holds[r].time >= old.holds[r].time)
        for r in old.Replica
    )


@invariant
def holds_the_latest(m: Any) -> bool:
    """A replica holds the received write with the highest timestamp, with ties going to the highest replica number (RFC
    677; Shapiro et al., INRIA 7506, 2011, specification 8)."""
    return all(
        m.holds[r] in m.received[r]
        and all(
            w.time < m.holds[r].time or (w.time == m.holds[r].time and w.by <= m.holds[r].by) for w in m.received[r]
        )
        if len(m.received[r]) > 0
        else m.holds[r] is None
        for r in m.Replica
    )


@reachable
def clash_resolved(m: Any) -> bool:
    """Every replica has received the same conflicting writes, which have equal timestamps unless clocks are shared."""
    return all(
        m.received[r] == m.received[s]
        and any(
            w.by != v.by and (w.time == v.time or m.clocks == m.Clocks.SHARED)
            for w in m.received[r]
            for v in m.received[s]
        )
        for r in m.Replica
        for s in m.Replica
    )
