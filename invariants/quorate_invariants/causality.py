"""Properties of replication with version vectors (Parker et al., "Detection of Mutual Inconsistency in Distributed
Systems", IEEE TSE 9(3), 1983).

The model provides `Replica`, the number of `writes` per replica, and `holds[r]`, the versions stored at replica r. A
version has a `vector` and its true causal history, `knows`: a set of `Write` records, each identified by its replica
(`by`) and sequence `number`.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable, step_invariant


@step_invariant
def nothing_lost(old: Any, new: Any) -> bool:
    """A write never disappears from the causal history of a replica's versions (section 3: no update is lost)."""
    return all(
        any(w in later.knows for later in new.holds[r]) for r in old.Replica for v in old.holds[r] for w in v.knows
    )


@invariant
def vectors_tell(m: Any) -> bool:
    """One version vector dominates another if and only if its causal history includes the other's."""
    return all(
        all(v.vector[k] <= w.vector[k] for k in m.Replica) == (v.knows <= w.knows)
        for r in m.Replica
        for s in m.Replica
        for v in m.holds[r]
        for w in m.holds[s]
    )


@invariant
def siblings_compete(m: Any) -> bool:
    """The versions stored at a replica are pairwise concurrent: there are no false conflicts."""
    return all(v == w or not v.knows <= w.knows for r in m.Replica for v in m.holds[r] for w in m.holds[r])


@reachable
def conflict_kept(m: Any) -> bool:
    """A replica has two siblings."""
    return any(len(m.holds[r]) > 1 for r in m.Replica)


@reachable
def all_in_one(m: Any) -> bool:
    """A replica has a version whose causal history includes every possible write."""
    return any(len(v.knows) == len(m.Replica) * m.writes for r in m.Replica for v in m.holds[r])


@eventually_always
def all_agree(m: Any) -> bool:
    """All replicas eventually and permanently store the same versions."""
    return all(m.holds[r] == m.holds[s] for r in m.Replica for s in m.Replica)
