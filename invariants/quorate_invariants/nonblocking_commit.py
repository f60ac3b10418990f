"""Properties of nonblocking atomic commitment (Skeen, "Nonblocking Commit Protocols", SIGMOD 1981).

The model meets the requirements of `quorate_invariants.commit`, but uses the paper's resource manager states: WORKING,
WAITING, PRECOMMITTED, COMMITTED and ABORTED. The `coordinator` is WAITING, PRECOMMITTING, COMMITTED or ABORTED.
`crashed` records its crash, which `crashes` permits. The network is reliable.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def told_by_the_state(m: Any) -> bool:
    """A precommit implies that all voted yes and none aborted, and a commit implies that all have precommitted. The
    survivors can therefore decide from their own states (the nonblocking theorem)."""
    return (
        not any(m.rm_state[r] in (m.RMState.PRECOMMITTED, m.RMState.COMMITTED) for r in m.RM)
        or all(m.rm_state[r] not in (m.RMState.WORKING, m.RMState.ABORTED) for r in m.RM)
    ) and (
        not any(m.rm_state[r] == m.RMState.COMMITTED for r in m.RM)
        or all(m.rm_state[r] != m.RMState.WAITING for r in m.RM)
    )


@invariant
def told_in_phases(m: Any) -> bool:
    """No participant precommits until all have voted yes, and the coordinator commits only after all precommit.

    With this lemma, `consistent` and `told_by_the_state` are inductive."""
    told = (m.RMState.PRECOMMITTED, m.RMState.COMMITTED)
    if m.coordinator == m.Coordinator.COMMITTED:
        return all(m.rm_state[r] in told for r in m.RM)
    if m.coordinator == m.Coordinator.PRECOMMITTING:
        # After the coordinator crashes, the participants decide without it.
        return m.crashed or all(m.rm_state[r] not in (m.RMState.WORKING, m.RMState.ABORTED) for r in m.RM)
    return not any(m.rm_state[r] in told for r in m.RM)


@reachable
def committed_as_told(m: Any) -> bool:
    """All participants commit on the order of a live coordinator (phase 3)."""
    return not m.crashed and all(m.rm_state[r] == m.RMState.COMMITTED for r in m.RM)


@reachable
def aborted_as_told(m: Any) -> bool:
    """One participant votes no, and the others abort on the order of a live coordinator (phase 1)."""
    return (
        not m.crashed
        and m.coordinator == m.Coordinator.ABORTED
        and all(m.rm_state[r] == m.RMState.ABORTED for r in m.RM)
    )


@reachable
def committed_without_coordinator(m: Any) -> bool:
    """All participants commit although the coordinator crashed before committing (if crashes are allowed)."""
    return m.crashes == 0 or (
        m.crashed
        and m.coordinator == m.Coordinator.PRECOMMITTING
        and all(m.rm_state[r] == m.RMState.COMMITTED for r in m.RM)
    )
