"""Durability properties of a Kafka partition (KIP-966; J. Vanlightly, "The Kafka Replication Protocol with KIP-966",
sections 2.4 and 5.2).

The model provides replicas `Broker`, each with a `log` and the leader that it `follows`; the controller's `leader`,
`isr` and `elr`; and `acknowledged`, the records acknowledged to producers.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, milestone, reachable, step_invariant


@invariant
@milestone("records {m.acknowledged} acknowledged")
@milestone("{m.leader} leads with log {m.log[b]}")
def acknowledged_kept(m: Any) -> bool:
    """The leader has all acknowledged records."""
    return all(is_complete(m, b) for b in m.Broker if m.leader == b)


@invariant
def candidates_complete(m: Any) -> bool:
    """Every in-sync or eligible leader replica has all acknowledged records."""
    return all(is_complete(m, b) for b in m.isr | m.elr)


@invariant
def candidate_left(m: Any) -> bool:
    """Some replica is electable, if fewer than min.insync.replicas brokers lose their logs (KIP-966)."""
    return len(m.isr | m.elr) > 0


@step_invariant
def acknowledged_grows(old: Any, new: Any) -> bool:
    """The sequence of acknowledged records is append-only."""
    return new.acknowledged[: len(old.acknowledged)] == old.acknowledged


@reachable
def deposed_leader(m: Any) -> bool:
    """A deposed leader still considers itself the leader after another replica has taken over."""
    return any(m.follows[b] == b and m.leader is not None and m.leader != b for b in m.Broker)


@reachable
def nobody_in_sync(m: Any) -> bool:
    """The ISR is empty, but an eligible leader replica remains."""
    return len(m.isr) == 0 and len(m.elr) > 0


def is_complete(m: Any, b: Any) -> bool:
    """True if a replica has all acknowledged records."""
    return m.log[b][: len(m.acknowledged)] == m.acknowledged
