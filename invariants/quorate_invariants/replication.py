"""Properties of epidemic replication of versioned entries (Demers et al., "Epidemic Algorithms for Replicated Database
Maintenance", PODC 1987).

The model has nodes `N`, each of which owns one entry, and `known[i][k]`: the version of k's entry that node i holds.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, milestone, reachable, step_invariant


@step_invariant
@milestone("{i} falls back from version {old.known[i][k]} to {new.known[i][k]} of {k}'s entry")
def versions_monotone(old: Any, new: Any) -> bool:
    """A node's version of an entry never decreases (section 1.3: only a larger timestamp wins)."""
    return all(new.known[i][k] >= old.known[i][k] for i in new.N for k in new.N)


@step_invariant
def implements_anti_entropy(old: Any, new: Any) -> bool:
    """Every change is either an owner's update of its own entry or the result of one exchange."""
    return (
        all(new.known[i] == old.known[i] for i in new.N)
        or any(updates(old, new, i) for i in new.N)
        or any(resolves(old, new, i, j) for i in new.N for j in new.N if i != j)
    )


def updates(old: Any, new: Any, i: Any) -> bool:
    """True if the step is exactly one update of node i's own entry (section 1.1, Update)."""
    return all(
        new.known[j][k] == (old.known[j][k] + 1 if j == i and k == i else old.known[j][k]) for j in new.N for k in new.N
    )


def resolves(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if the step is exactly one exchange in which node i contacts node j. The newer versions go to j (push), to i
    (pull) or to both (push-pull; section 1.3, ResolveDifference)."""
    return all(
        new.known[n][k]
        == (
            max(old.known[i][k], old.known[j][k])
            if (n == i and new.mode != new.Mode.PUSH) or (n == j and new.mode != new.Mode.PULL)
            else old.known[n][k]
        )
        for n in new.N
        for k in new.N
    )


@invariant
def owner_is_ahead(m: Any) -> bool:
    """No node holds a newer version of an entry than its owner does."""
    return all(m.known[i][k] <= m.known[k][k] for i in m.N for k in m.N)


@reachable
def converged(m: Any) -> bool:
    """Reachability only: some run converges; `gossip:Convergence` checks that every fair run does.

    In the state to be reached, every entry has been updated and all nodes hold its owner's version (section 1.1).
    """
    return all(m.known[k][k] > 0 and m.known[i][k] == m.known[k][k] for i in m.N for k in m.N)


@eventually_always
@milestone("{i} lacks version {m.known[k][k]} of {k}'s entry")
def convergence(m: Any) -> bool:
    """Once updates stop, all nodes eventually hold the latest version of every entry, and keep it (section 1.1)."""
    return all(m.known[i][k] == m.known[k][k] for i in m.N for k in m.N)
