"""Lemmas that make the consistency of two-phase commit inductive (Gray & Lamport, "Consensus on Transaction Commit",
ACM TODS 31(1), 2006, section 3).

In addition to the requirements of `quorate_invariants.commit`, the model provides the transaction manager's `tm_state`
and `tm_prepared`, and Prepared, Commit and Abort messages in a network that retains every message.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant


@invariant
def orders_are_the_managers(m: Any) -> bool:
    """Commit and Abort messages match the transaction manager's decision.

    The manager decides once, and sends the message in the same step.
    """
    return (m.Commit() not in m.network or m.tm_state == m.TMState.COMMITTED) and (
        m.Abort() not in m.network or m.tm_state == m.TMState.ABORTED
    )


@invariant
def commit_needs_all_prepared(m: Any) -> bool:
    """The manager records only resource managers that sent Prepared, and commits only after recording them all.

    The commit action's guard establishes this, and neither `tm_prepared` nor the network ever shrinks.
    """
    return all(m.Prepared(rm=r) in m.network for r in m.tm_prepared) and (
        m.tm_state != m.TMState.COMMITTED or all(r in m.tm_prepared for r in m.RM)
    )


@invariant
def prepared_aborts_on_order_only(m: Any) -> bool:
    """A resource manager that sent Prepared is no longer working, and has aborted only if Abort was sent.

    Preparing gives up the right to abort unilaterally, and no action returns to the working state.
    """
    return all(
        m.rm_state[r] != m.RMState.WORKING and (m.rm_state[r] != m.RMState.ABORTED or m.Abort() in m.network)
        for r in m.RM
        if m.Prepared(rm=r) in m.network
    )


@invariant
def commits_on_order_only(m: Any) -> bool:
    """A resource manager has committed only if Commit was sent."""
    return all(m.rm_state[r] != m.RMState.COMMITTED or m.Commit() in m.network for r in m.RM)
